# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Run stages of the tests.

    run STAGE...               some stages
    run test                   the stages of `make test`, which need only Python
    run e2e                    the stages of `make e2e`, which need a cluster or other programs
    run thorough PART...       parts of the long tests, by number or name; `all`; or `commit`, which lets git's HEAD choose
    run parts                  the list of these parts
    run molecule SCENARIO...   Molecule scenarios, by default all, on the real database if its image can be pulled

A single stage shows its output. Several stages show one line each, and the end of the log of those that failed. Logs
are in .lab/log. The exit code is 1 if anything failed.
"""

from __future__ import annotations

import signal
import sys
import threading
import time
from collections.abc import Sequence

from tests.lab.runner import database, parts, preflight
from tests.lab.runner import workspace as ws
from tests.lab.runner.job import FAILED, OUTCOMES, PASSED, Check, Job
from tests.lab.runner.stages import ROLE_SCENARIOS, SCENARIOS, STAGES

RUNNABLE = {**STAGES, **{f"part-{part.name}": part for part in parts.PARTS}}
LIMIT = 70 * 60  # seconds for `make test` or `make e2e`; stages that have not ended by then fail
# Groups run one after the other; in a group, lanes of stages run at the same time, with their priority lowered by the
# number. Stages that measure times on the cluster have it to themselves.
Group = Sequence[tuple[int, list[str]]]
TEST = ([(0, ["units"]), (0, ["typing", "lint"]), (0, ["histories", "sanity"])],)
E2E_PROGRAMS = ("actionlint", "faketime", "go", "jq", "openssl", "prometheus", "promtool", "psql", "versitygw")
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


def format_duration(seconds: float) -> str:
    return f"{round(seconds) // 60} min {round(seconds) % 60:02d} s"


def format_counts(*jobs: Job) -> str:
    return ", ".join(f"{sum(job.count(outcome) for job in jobs)} {outcome}" for outcome in OUTCOMES)


def run_jobs(jobs: Sequence[Job]) -> None:
    """Run stages one after the other, also after a failure."""
    for job in jobs:
        job.log.unlink(missing_ok=True)
        started = time.monotonic()
        try:
            RUNNABLE[job.name](job)
        except Exception as error:
            job.checks.append(Check(job.name, FAILED, f"{type(error).__name__}: {error}"))
        job.seconds = time.monotonic() - started
        if job.count(FAILED) and not job.echo:
            print(f"--- end of {job.log.relative_to(ws.REPO)}\n{ws.tail_of(job.log)}\n---")
        print(f"{job.name}: {format_counts(job)} in {format_duration(job.seconds)}", flush=True)


def run_groups(groups: Sequence[Group]) -> list[Job]:
    ws.deadline = time.monotonic() + LIMIT
    jobs: list[Job] = []
    for group in groups:
        if any(job.name in ("lab", "install") and job.count(FAILED) for job in jobs):
            break  # the other groups need the cluster and the collection
        lanes = [[Job(name, nice=nice) for name in names] for nice, names in group]
        threads = [threading.Thread(target=run_jobs, args=[lane], daemon=True) for lane in lanes]
        for thread in threads:
            thread.start()
        for thread, lane in zip(threads, lanes, strict=True):
            thread.join()
            jobs += lane
    return jobs


def print_report(jobs: Sequence[Job], seconds: float, may_use_cluster: bool) -> None:
    """Print failed and skipped tests, a table of the stages, what they ran on, and the totals."""
    for job in jobs:
        for name, outcome, why, _text in job.checks:
            if outcome != PASSED:
                print(f"{outcome.upper():8}{job.name}: {name} ({' '.join(why.split())[:300]})")
    print(f"\n{'stage':<28}{''.join(f'{outcome:>9}' for outcome in OUTCOMES)}   took")
    for job in jobs:
        print(f"{job.name:<28}{''.join(f'{job.count(each):>9}' for each in OUTCOMES)}   {format_duration(job.seconds)}")
    print(f"\nran on {ws.first()}")
    if any(job.name in ("units", "part-modules", "part-local") for job in jobs):
        print(f"units and part-modules ran on {ws.python('newer') or 'the same: no newer Python was found'}")
    if may_use_cluster and (version := ws.kubernetes_version()):
        print(f"cluster: Kubernetes {version}, {' and '.join(ws.cluster_env()[name] for name in database.VARIABLES)}")
    print(f"took {format_duration(seconds)}\n{format_counts(*jobs)}")


def main(names: list[str]) -> int:
    started = time.monotonic()
    if names == ["parts"]:
        print(parts.format_list())
        return 0
    if names[:1] == ["thorough"]:
        names = [f"part-{part.name}" for word in names[1:] for part in parts.select(word)]
        print(f"running {', '.join(names)}", flush=True)
    if names[:1] == ["molecule"]:
        print(database.choose(), flush=True)
        if main(["lab-images"]):
            return 1
        names = [f"molecule-{name}" for name in names[1:] or SCENARIOS]
    if names == ["test"]:
        if not ws.find_pythons():
            raise ws.StageError(ws.NO_PYTHON)
        print("Running linters, mypy, the unit tests and generated histories. Their logs are in .lab/log.", flush=True)
        jobs = run_groups(TEST)
    elif names == ["e2e"]:
        preflight.prepare_machine(E2E_PROGRAMS)
        print("Running the tests on a cluster and five Molecule scenarios. Their logs are in .lab/log.", flush=True)
        jobs = run_groups(E2E)
    elif names and all(name in RUNNABLE for name in names):
        jobs = [Job(name, echo=len(names) == 1) for name in names]
        run_jobs(jobs)
    else:
        print(
            f"usage: run test | e2e | thorough PART... | parts | molecule SCENARIO... | {' | '.join(STAGES)}",
            file=sys.stderr,
        )
        return 2
    if names not in (["install"], ["lab-images"]):  # they only prepare other stages
        print_report(jobs, time.monotonic() - started, may_use_cluster=names != ["test"])
    return 1 if any(job.count(FAILED) for job in jobs) else 0


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that the commands are ended at exit
    try:
        sys.exit(main(sys.argv[1:]))
    except ws.StageError as error:
        sys.exit(f"run: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
