# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The long tests, in parts. The marker ``part`` says which tests a part has."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any
from unittest import mock

from tests.lab.runner import database, needs, stages
from tests.lab.runner import workspace as ws
from tests.lab.runner.job import Job

OLDEST, NEWEST = "1.28.15", "1.37.3"  # the oldest Kubernetes that the README names, and the newest available one
KILL_SHARES = 4
COMPILES = "the first run compiles for 10 to 30 minutes"
REAL = "on the real database"
NEEDS_AWX = "on the real database; needs a running AWX"
# Of a whole run on two cores, with the cluster and the programs in place. Other tests ran beside most of them.
# A part may take twice as long before it is ended.
MINUTES = {
    "ansible-test-sanity": 27, "ansible-test-units": 22, "automation": 30, "backups-others": 25, "backups-restores": 75, "cert-manager": 7,
    "cloud-services": 8, "cloud-walk": 19, "cloud-zones": 9, "conformance": 2, "crowd": 16, "faults-api-server": 6, "faults-control": 23,
    "faults-kill-2": 16, "faults-kill-3": 18, "faults-mistakes": 17, "faults-network": 19, "faults-pods": 21, "faults-scaling": 10, "faults-upgrading": 10,
    "faults-workers": 10, "flux": 10, "histories-api-server": 35, "histories-kind": 15, "local": 14, "lost-pods": 16, "manual": 42, "migrations": 33,
    "move-in": 18, "newest-kubernetes": 25, "no-harm": 22, "nodes": 21, "oldest-kubernetes": 27, "pairs": 48, "scenarios": 25, "security": 15,
    "snapshots-faults": 21, "sql-client": 6, "workers": 20,
}  # fmt: skip


@dataclass(frozen=True)
class Part:
    """Some of the long tests."""

    name: str
    steps: Sequence[Callable[[Job], None]]
    note: str = ""

    def __call__(self, job: Job) -> None:
        image = os.environ.get("KAIWUDB_IMAGE") or (database.PRODUCT[0] if self.note.startswith(REAL) else "")
        job.least_seconds = 2 * 60 * MINUTES.get(self.name, 0)
        with mock.patch.dict(os.environ, KAIWUDB_IMAGE=image):
            print(f"{self.name}: {database.describe()}", flush=True)
            for step in self.steps:
                step(job)


def marked(name: str, *options: object, note: str = "", **how: Any) -> Part:
    """Return the part of the tests that have its name in their marker. ``options`` are pytest's."""
    selection = [*stages.LONG_FOLDERS, f"--part={name}"]
    return Part(name, [partial(stages.run_marked, selection=selection, options=options, **how)], note)


def faults(name: str, *options: object, share: str = "") -> Part:
    step = partial(stages.faults, selection=[f"--part=faults-{name}"], options=options)
    return Part(f"faults-{name}{share}", [step])


def nodes(job: Job) -> None:
    """Run the tests that change Kubernetes nodes, then those for which a cluster of one node replaces the usual one."""
    for markers in ("not laptop", "laptop"):
        stages.run_marked(job, ["tests/e2e", "--part=nodes", "-m", markers])
    needs.create_cluster(job)


def other_kubernetes(job: Job, version: str) -> None:
    """Test the modules, the demo and an upgrade on another Kubernetes. It stays until a stage needs the usual one."""
    env = {"KAIWUDB_LAB_KUBERNETES": version}
    job.require("install the usual kubectl", ws.KIND / "kubernetes", seconds=3600)
    job.require(f"create Kubernetes {version}", ws.KIND / "up", env=env, seconds=5400)
    if (found := ws.kubernetes_version()) != f"v{version}":
        raise ws.StageError(f"the cluster has Kubernetes {found}")
    job.has_cluster = True
    needs.load_images(job)
    stages.modules(job, env=env)
    stages.demo(job, env)
    stages.run_marked(job, ["tests/e2e/test_lower_pod.py"])


BY_FILE = ("-n", "4", *stages.FILE_BY_FILE)
BY_FAULT = ("-n", "4", "--dist", "loadgroup")
THREE_AT_ONCE = ("-n", "3", "--dist", "worksteal")
PARTS = (
    marked("volumes", *BY_FILE),
    marked("lost-pods", *BY_FILE),
    marked("manual", seconds=3600),
    *(marked(name, *BY_FILE) for name in ("fleets", "security", "rebuild-logins")),
    marked("workers"),
    marked("no-harm"),
    marked("long-names", *BY_FILE),
    marked("connections", *BY_FILE),
    Part("nodes", [nodes]),
    marked("installation"),
    marked("scenarios"),
    marked("crowd", "-s", seconds=3600),
    *(faults("kill", "-n", 4, "--every", KILL_SHARES, "--start", n, share=f"-{n}") for n in range(1, KILL_SHARES + 1)),
    faults("network", *BY_FAULT),
    faults("pods", *BY_FAULT),
    faults("workers"),
    faults("api-server"),
    *(faults(name, *THREE_AT_ONCE) for name in ("scaling", "upgrading", "mistakes", "control")),
    Part("modules", [partial(stages.modules, which="older", markers="")]),
    Part("local", [partial(stage, markers="thorough") for stage in (stages.units, stages.harness, stages.backup)]),
    marked("histories-api-server", "-s", seconds=3600),
    marked("histories-kind", "-rP"),
    Part("ansible-test-sanity", stages.SLOW_SANITY_TESTS),
    Part("ansible-test-units", [partial(stages.ansible_test, arguments="units")]),
    marked("automation", "-s", seconds=4800, env={"KAIWUDB_SLICES": "200/4"}),
    marked("cert-manager", *BY_FILE),
    *(marked(f"cloud-{name}", "-xs") for name in ("walk", "zones", "services")),
    marked("flux", note=COMPILES, seconds=2400),
    Part("oldest-kubernetes", [partial(other_kubernetes, version=OLDEST)], COMPILES),
    Part("newest-kubernetes", [partial(other_kubernetes, version=NEWEST)], COMPILES),
    *(
        marked(f"backups-{name}", "-o", "tmp_path_retention_policy=failed", note=REAL)  # the stores take 9 GB
        for name in ("hourly", "restores", "rebuilds", "lives", "others")
    ),
    marked("backups-values", "-s", note=REAL, seconds=5400),
    *(marked(name, note=REAL) for name in ("streams-restarts", "streams-nodes")),
    marked("power", "-s", note=REAL, seconds=5400),
    marked("damaged-stores", note=REAL),
    marked("replicas-faults", "-s", note=REAL, seconds=10800),
    marked("replicas-healthy", "-s", note=REAL, seconds=7200),
    marked("failing-pair", note=REAL),
    marked("snapshots-kills", "-rP", seconds=3600),
    marked("snapshots-faults", *THREE_AT_ONCE, seconds=3600),
    marked("snapshots-driver", "-rP", note=REAL, seconds=3600),
    marked("snapshots-product", "-rP", note=REAL, seconds=3600),
    marked("migrations", note=REAL),
    marked("pairs", "-s", note=REAL, seconds=7200),
    marked("real-awx", "-rP", "--exitfirst", note=NEEDS_AWX, seconds=7200),
    marked("large-backups", "-rP", note=REAL, seconds=3600),
    marked("rebuild-devices", note=REAL),
    marked("devices", "-s", note=REAL, seconds=3600),
    marked("roles"),
    marked("conformance"),
    marked("sql-client", note=REAL),
    marked("move-in", "-s", note=REAL),
    marked("accidents", "-rP", "-n", "2", seconds=5400),
)


def select(word: str) -> list[str]:
    """Return the names of the parts with this number, this name or this beginning of a name."""
    if word in ("changed", "commit"):
        return ["changed"]
    chosen = [
        part.name
        for number, part in enumerate(PARTS, 1)
        if word in (str(number), part.name, "all") or part.name.startswith(f"{word}-")
    ]
    if not chosen:
        raise ws.StageError(f"there is no part {word!r}; give `changed`, a number or a name:\n{format_list()}")
    return chosen


def format_list() -> str:
    minutes = {name: f"{count} min" for name, count in MINUTES.items()}
    return "\n".join(
        f"{number:>2}  {part.name:<22}{minutes.get(part.name, ''):>6}  {part.note}".rstrip()
        for number, part in enumerate(PARTS, 1)
    )
