# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""``make thorough PART=changed``: runs the tests that concern a change, the nearest first, until one fails or the time is over."""

from __future__ import annotations

import os
import subprocess
import time
from collections import Counter, defaultdict
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from itertools import groupby

from tests.lab.runner import csi, database, needs, stages
from tests.lab.runner import workspace as ws
from tests.lab.runner.job import FAILED, SKIPPED, Check, Job, MarkedTest
from tests.lab.runner.subjects import measure_nearness

DEFAULT_MINUTES = "30"
LANES = 3  # tests on a cluster mostly wait


def _git(*arguments: str) -> list[str]:
    """Return the lines that git prints; none if it fails."""
    done = subprocess.run(["git", *arguments], cwd=ws.REPO, capture_output=True, text=True, check=False)
    return [] if done.returncode else done.stdout.splitlines()


def list_changed_files(base: str) -> list[str]:
    """Return the files that differ from ``base``. Without one: what is not pushed yet, or else the last commit."""
    if not base.strip("0"):  # GitHub names forty zeros as the commit before a first push
        base = ""
    if base and not _git("merge-base", base, "HEAD"):
        raise ws.StageError(f"BASE={base} is no commit of this clone; name one, such as BASE=origin/main")
    untracked = _git("ls-files", "--others", "--exclude-standard")
    candidates = [base] if base else ["@{upstream}", "origin/main", "HEAD", "HEAD~"]
    for commit in candidates:
        if files := _git("diff", "--name-only", "--merge-base", commit):
            return files + untracked
    return untracked


def collect_long_tests(job: Job) -> list[MarkedTest]:
    """Return the tests of the long folders, and others that have subjects because they have long variants."""
    tests = job.collect("tests/integration", "tests/e2e", "tests/simulation", "tests/unit")
    return [test for test in tests if test.subjects or test.file.startswith(stages.LONG_FOLDERS)]


def explain_obstacle(test: MarkedTest) -> str:
    """Return why a test is left to its part; an empty text if it can run."""
    if "real" in test.needs and not database.is_real():
        return "needs the real database (KAIWUDB_IMAGE)"
    if "simulated" in test.needs and database.is_real():
        return "needs the simulated database"
    if {"cloud", "laptop", "real_awx"}.intersection(test.needs):
        return "needs another lab"
    if "csi" in test.needs and csi.describe_missing_image():
        return "needs the images of the CSI driver"
    if any(name in needs.BUILDS and not (ws.BIN / name).exists() for name in test.needs):
        return "needs a long compilation"
    return ""


def group_nearest_first(tests: Sequence[MarkedTest], changed_files: Sequence[str]) -> list[list[MarkedTest]]:
    """Return the tests that concern a change. Those of one file with the same subjects and parts run together."""
    groups = defaultdict(list)
    for test in tests:
        groups[test.file, tuple(test.subjects), tuple(test.parts)].append(test)
    # Among equally near tests, those with faults come last, because one file of them can take all the time.
    with_faults = ("tests/e2e/faults/", "tests/e2e/replicas/")
    shorter_first = sorted(groups.values(), key=lambda group: group[0].file.startswith(with_faults))
    measured = [(measure_nearness(group[0].file, group[0].subjects, changed_files), group) for group in shorter_first]
    return [group for nearness, group in sorted(measured, key=lambda pair: -pair[0]) if nearness]


def _run_group(whole: Job, end: float, number: int, group: Sequence[MarkedTest]) -> None:
    if time.monotonic() > end or whole.count(FAILED):
        return
    name = group[0].file.removeprefix("tests/").removesuffix(".py").replace("/", "-")
    job = Job(f"changed-{number}-{name}", has_cluster=True, end=end)
    print(f"{job.name}: begins\n", end="", flush=True)  # in one piece, because lanes begin at once

    def run_tests(job: Job) -> None:
        env = needs.provide(job, {need for test in group for need in test.needs})
        job.pytest("--exitfirst", *(test.id for test in group), env=env, seconds=end - time.monotonic())

    job.perform(run_tests)
    whole.checks += job.checks


def run_changed(job: Job) -> None:
    minutes = os.environ.get("MINUTES") or DEFAULT_MINUTES
    if not minutes.isdecimal():
        raise ws.StageError(f"MINUTES={minutes} is no whole number; write MINUTES=30, or MINUTES=0 to list the tests")
    files = list_changed_files(os.environ.get("BASE", ""))
    tests = [test for group in group_nearest_first(collect_long_tests(job), files) for test in group]
    print(f"changed files: {len(files)}; tests that concern them: {len(tests)}; MINUTES={minutes}", flush=True)
    groups = group_nearest_first([test for test in tests if not explain_obstacle(test)], files)
    if int(minutes) and groups:
        needs.provide(job, {"cluster"}.intersection(need for group in groups for test in group for need in test.needs))
        run_group = partial(_run_group, job, time.monotonic() + 60 * int(minutes))
        for is_alone, numbered in groupby(enumerate(groups, 1), key=lambda pair: "alone" in pair[1][0].needs):
            with ThreadPoolExecutor(1 if is_alone else LANES) as lanes:
                try:
                    list(lanes.map(lambda pair: run_group(*pair), numbered))
                except BaseException:
                    ws.end_all_commands()  # or the pool would wait for them
                    raise
    ended = {check.name for check in job.checks}
    cause = "a nearer test has failed" if job.count(FAILED) else "no time"
    left_out = Counter(
        (test.file, test.parts[-1], explain_obstacle(test) or cause) for test in tests if test.id not in ended
    )
    for (file, part, why), count in left_out.items():
        job.checks.append(Check(f"{count} of {file}", SKIPPED, f"left out: {why}; make thorough PART={part}"))
