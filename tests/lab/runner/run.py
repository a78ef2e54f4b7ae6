# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Runs the stages of the tests for the Makefile, whose head lists them.

A single stage shows its output. Several stages show one line each, and the end of the log of those that failed. Logs
are in .lab/log. The exit code is 1 if anything failed.
"""

from __future__ import annotations

import os
import signal
import sys
import threading
import time
from collections import Counter
from collections.abc import Sequence

from tests.lab.runner import database, parts, preflight, programs
from tests.lab.runner import workspace as ws
from tests.lab.runner.changed import run_changed
from tests.lab.runner.job import FAILED, OUTCOMES, SKIPPED, Job, format_counts, format_duration
from tests.lab.runner.stages import ROLE_SCENARIOS, SCENARIOS, STAGES

RUNNABLE = {**STAGES, **{f"part-{part.name}": part for part in parts.PARTS}, "part-changed": run_changed}
LIMIT = 70 * 60  # seconds for `make test` or `make e2e`; stages that have not ended by then fail
# Groups run one after the other; in a group, lanes of stages run at the same time, with their priority lowered by the
# number. Stages that measure times on the cluster have it to themselves.
Group = Sequence[tuple[int, list[str]]]
TEST = ([(0, ["units"]), (0, ["style", "typing"])],)
CHECKS = ([(0, ["exhaustive", "older-units"]), (0, ["lint", "sanity"])],)
E2E_PROGRAMS = (
    "actionlint",
    "faketime",
    "go",
    "jq",
    "openssl",
    "prometheus",
    "promtool",
    "psql",
    "shellcheck",
    "versitygw",
)
E2E = (
    [(0, ["lab"]), (0, ["install", "workflows", "engine"])],
    [(0, ["behaviour-nodes"]), (5, ["modules"]), (0, ["conformance"])],
    [(0, ["harness", "behaviour", "faults"])],
    [
        (0, ["demo"]),
        (0, [f"molecule-{name}" for name in ROLE_SCENARIOS[:3]]),
        (0, [f"molecule-{name}" for name in ROLE_SCENARIOS[3:]]),
        (0, ["backup", "bench"]),
    ],
)


def run_jobs(jobs: Sequence[Job]) -> None:
    """Run stages one after the other, also after a failure."""
    for job in jobs:
        job.perform(RUNNABLE[job.name])


def run_groups(groups: Sequence[Group]) -> list[Job]:
    ws.deadline = time.monotonic() + LIMIT
    jobs: list[Job] = []
    for group in groups:
        if any(job.name in ("lab", "install") and job.count(FAILED) for job in jobs):
            break  # the other groups need the cluster and the collection
        lanes = [[Job(name, nice=nice, has_cluster=True) for name in names] for nice, names in group]
        threads = [threading.Thread(target=run_jobs, args=[lane], daemon=True) for lane in lanes]
        for thread in threads:
            thread.start()
        for thread, lane in zip(threads, lanes, strict=True):
            thread.join()
            jobs += lane
    return jobs


def print_report(jobs: Sequence[Job], seconds: float, may_use_cluster: bool) -> None:
    """Print skipped tests by file, failed tests, a table of the stages, what they ran on, and the totals."""
    for job in jobs:
        skipped = Counter(
            (check.name.partition("::")[0], check.why) for check in job.checks if check.outcome == SKIPPED
        )
        rows = [(SKIPPED, f"{count} of {file}" if count > 1 else file, why) for (file, why), count in skipped.items()]
        rows += [(FAILED, check.name, check.why) for check in job.checks if check.outcome == FAILED]
        for outcome, name, why in rows:
            print(f"{outcome.upper():8}{job.name}: {name} ({' '.join(why.split())[:300]})")
    print(f"\n{'stage':<28}{''.join(f'{outcome:>9}' for outcome in OUTCOMES)}   took")
    for job in jobs:
        print(f"{job.name:<28}{''.join(f'{job.count(each):>9}' for each in OUTCOMES)}   {format_duration(job.seconds)}")
    core = os.environ.get("CORE")
    print(f"\nran on {ws.python_with_core(core) if core else ws.first()}")
    if older := [job.name for job in jobs if job.name in ("older-units", "part-modules")]:
        print(f"{' and '.join(older)} ran on {ws.python('older') or 'the same: no older Python was found'}")
    if may_use_cluster and (version := ws.kubernetes_version()):
        print(f"cluster: Kubernetes {version}")
    print(f"took {format_duration(seconds)}\n{format_counts(*jobs)}")


def main(names: list[str]) -> int:
    started = time.monotonic()
    if names == ["parts"]:
        print(parts.format_list())
        return 0
    if names[:1] == ["venv"]:  # for scripts: the directory of the environment `first` or `older`
        print((ws.python(*names[1:]) or ws.first()).venv)
        return 0
    if names[:1] == ["thorough"]:
        names = [f"part-{part}" for word in names[1:] for part in parts.select(word)]
        print(f"running {', '.join(names)}", flush=True)
    if names[:1] == ["molecule"]:
        print(database.choose(), flush=True)
        names = [f"molecule-{name}" for name in names[1:] or SCENARIOS]
    if names in (["test"], ["checks"]):
        programs.install([programs.PYTHON])
        groups = TEST if names == ["test"] else CHECKS
        stages = ", ".join(name for _nice, lane in groups[0] for name in lane)
        print(f"Running the stages {stages}. Their logs are in .lab/log.", flush=True)
        jobs = run_groups(groups)
    elif names == ["e2e"]:
        preflight.prepare_machine(E2E_PROGRAMS)
        print("Running the tests on a cluster and five Molecule scenarios. Their logs are in .lab/log.", flush=True)
        print(database.describe(), flush=True)
        jobs = run_groups(E2E)
    elif names and all(name in RUNNABLE for name in names):
        jobs = [Job(name, echo=len(names) == 1) for name in names]
        run_jobs(jobs)
    else:
        raise ws.StageError(f"there is no stage {' '.join(names)!r}; there are {', '.join(STAGES)}")
    if names not in (["install"], ["lab-images"]):  # they only prepare other stages
        print_report(jobs, time.monotonic() - started, may_use_cluster=names not in (["test"], ["checks"]))
    return 1 if any(job.count(FAILED) for job in jobs) else 0


if __name__ == "__main__":
    signal.signal(signal.SIGINT, signal.default_int_handler)  # or the commands of a background run would ignore it
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that the commands are ended at exit
    try:
        sys.exit(main(sys.argv[1:]))
    except ws.StageError as error:
        sys.exit(f"run: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
