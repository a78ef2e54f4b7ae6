# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The long tests, in parts that should take 20 minutes at most. ``make thorough PART=3`` runs one of them."""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from tests.lab.runner import stages
from tests.lab.runner import workspace as ws
from tests.lab.runner.job import Job

OLDEST, NEWEST = "1.28.15", "1.37.3"  # the oldest Kubernetes that the README names, and the newest available one
KILL_SHARES = 4
NETWORK_FAULTS = "409- or 429- or 500- or reset- or slow- or far- or -cut-"
HOURLY, RESTORES = (
    "test_hourly.py",
    "test_restore.py or test_released.py or test_series",
)  # in tests/integration/backup
REBUILDS = "test_history.py or test_random_series.py"
LIVES = "test_lives.py"
BUCKETS = "test_company_buckets.py"  # `make e2e` runs it; with the product it shows no more, and takes far longer
# Files of tests/e2e. The part `connections` runs all that no other part names, so a new one is not missed.
FILES = {
    "volumes": ("volumes", "dynamic_storage", "growing", "fingerprints", "expansion", "storage_limit"),
    "lost-pods": ("replace_node", "highest_pod", "check_mode", "lower_pod", "two_runs", "hopeless_waits"),
    "manual": ("docs",),
    "fleets": ("awx", "rollout", "adopt", "update", "brakes"),
    "security": ("secure", "no_secret", "switch_security", "backup", "backup_schedule"),
    "rebuild-logins": ("rebuild", "rebuild_released", "rebuild_damaged"),
    "workers": ("workers",),
    "no-harm": ("no_harm",),
    "long-names": ("long_names", "lost_cluster"),
}
ELSEWHERE = (
    *stages.ALONE,
    "installation",
    "small_cluster",
    "migrations",
    "real_awx",
    "time_series",
    "rebuild_with_devices",
    "power_failure",
    "damaged_store",
    "large_backups",
    "snapshots",
)
COMPILES = "the first run compiles for 10 to 30 minutes"
PRODUCT = "needs the product's images"
BINARY = "needs the product's binary: KAIWUDB_KWBASE=PATH"


@dataclass(frozen=True)
class Part:
    """Some of the long tests. ``not_by_commit`` is a reason why ``PART=commit`` never chooses them."""

    name: str
    steps: tuple[Callable[[Job], None], ...]
    not_by_commit: str = ""

    def __call__(self, job: Job) -> None:
        for step in self.steps:
            step(job)


def on_cluster(name: str, *steps: Callable[[Job], None], not_by_commit: str = "") -> Part:
    return Part(name, (stages.lab, *steps), not_by_commit)


def kind_tests(*names: str) -> Callable[[Job], None]:
    return partial(stages.long_behaviour, names=names)


def faults(name: str, *arguments: object) -> Part:
    return on_cluster(f"faults-{name}", partial(stages.fault_matrix, arguments=arguments))


def list_other_kind_tests() -> list[str]:
    named = {*ELSEWHERE, *(name for names in FILES.values() for name in names)}
    found = (path.stem.removeprefix("test_") for path in stages.KIND_TESTS.glob("test_*.py"))
    return sorted(name for name in found if name not in named)


KILL, MATRIX, MISTAKES = (
    stages.FAULTS / name for name in ("kill/test_kill.py", "test_faults.py", "test_misoperations.py")
)
BY_FAULT = ("-n", "4", "--dist", "loadgroup")
THREE_AT_ONCE = ("-n", "3", "--dist", "worksteal")
PARTS = (
    *(on_cluster(name, kind_tests(*names)) for name, names in FILES.items()),
    on_cluster("connections", kind_tests(*list_other_kind_tests())),
    on_cluster("nodes", partial(stages.behaviour_nodes, thorough=True), stages.laptop),
    on_cluster("installation", kind_tests("installation")),
    on_cluster("scenarios", partial(stages.molecule, scenarios=stages.LONG_SCENARIOS)),
    on_cluster("crowd", stages.crowd),
    *(
        faults(f"kill-{start}", KILL, "-n", "4", "--every", KILL_SHARES, "--start", start)
        for start in range(1, KILL_SHARES + 1)
    ),
    faults("network", MATRIX, *BY_FAULT, "-k", NETWORK_FAULTS),
    faults("pods", MATRIX, *BY_FAULT, "-k", f"not ({NETWORK_FAULTS} or whole-)"),
    faults("workers", MATRIX, "-k", "whole- and not api-server"),  # these two disturb every other test
    faults("api-server", MATRIX, "-k", "whole-api-server"),
    faults("scaling", MISTAKES, *THREE_AT_ONCE, "-k", "scaling/"),
    faults("upgrading", MISTAKES, *THREE_AT_ONCE, "-k", "upgrading/"),
    faults("mistakes", MISTAKES, *THREE_AT_ONCE, "-k", "not (scaling/ or upgrading/)"),
    faults("control", stages.FAULTS, *THREE_AT_ONCE, *(f"--ignore={path}" for path in (KILL, MATRIX, MISTAKES))),
    on_cluster("modules", partial(stages.modules, which="newer")),
    Part("local", tuple(partial(stage, marker="thorough") for stage in (stages.units, stages.harness, stages.backup))),
    Part("histories-api-server", (partial(stages.histories, site="api_server"),)),
    on_cluster("histories-kind", partial(stages.histories, site="kind")),
    Part("ansible-test-sanity", stages.SLOW_SANITY_TESTS),
    Part("ansible-test-units", (partial(stages.ansible_test, arguments="units"),)),
    on_cluster("automation", stages.rulebook, stages.slices),
    on_cluster("cert-manager", stages.cert_manager),
    *(Part(f"cloud-{name}", (partial(stages.cloud, name=name),)) for name in ("walk", "zones", "services")),
    on_cluster("flux", stages.flux, not_by_commit=COMPILES),
    Part("oldest-kubernetes", (partial(stages.lab_on, version=OLDEST),), COMPILES),
    Part("newest-kubernetes", (partial(stages.lab_on, version=NEWEST),), COMPILES),
    *(
        Part(f"backups-{name}", (partial(stages.backup_on_product, words=words),), BINARY)
        for name, words in (
            ("hourly", HOURLY),
            ("restores", RESTORES),
            ("rebuilds", REBUILDS),
            ("lives", LIVES),
            ("others", f"not ({HOURLY} or {RESTORES} or {REBUILDS} or {LIVES} or {BUCKETS})"),
        )
    ),
    *(
        on_cluster(
            f"streams-{name}", partial(stages.on_product, name="time_series", words=words), not_by_commit=PRODUCT
        )
        for name, words in (("restarts", "not node"), ("nodes", "node"))
    ),
    on_cluster("power", partial(stages.on_product, name="power_failure"), not_by_commit=PRODUCT),
    on_cluster("damaged-stores", partial(stages.on_product, name="damaged_store"), not_by_commit=PRODUCT),
    on_cluster("failing-pair", partial(stages.on_product, name="failing_pair"), not_by_commit=PRODUCT),
    on_cluster("snapshots-kills", partial(stages.snapshots, words="killed or damaged"), not_by_commit=COMPILES),
    on_cluster(
        "snapshots-product",
        partial(stages.snapshots, words="not (killed or damaged)", needs_product=True),
        not_by_commit=PRODUCT,
    ),
    on_cluster("migrations", partial(stages.on_product, name="migrations"), not_by_commit=PRODUCT),
    on_cluster("real-awx", stages.real_awx, not_by_commit="needs the product and a real AWX"),
    on_cluster("large-backups", stages.large_backups, not_by_commit=PRODUCT),
    on_cluster("rebuild-devices", stages.rebuild_with_devices, not_by_commit=PRODUCT),
    on_cluster("devices", stages.devices, not_by_commit=PRODUCT),
)


def select(word: str) -> list[Part]:
    """Return the parts with this number, this name or this beginning of a name; for ``commit``, that of git's HEAD."""
    if word == "commit":
        candidates = [part for part in PARTS if not part.not_by_commit]
        commit = subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=ws.REPO, text=True)
        return [candidates[int(commit, 16) % len(candidates)]]
    chosen = [
        part
        for number, part in enumerate(PARTS, 1)
        if word in (str(number), part.name, "all") or part.name.startswith(f"{word}-")
    ]
    if not chosen:
        raise ws.StageError(f"there is no part {word!r}; give a number or a name:\n{format_list()}")
    return chosen


def format_list() -> str:
    lines = (f"{number:>2}  {part.name:<20}{part.not_by_commit}" for number, part in enumerate(PARTS, 1))
    return "\n".join(line.rstrip() for line in lines)
