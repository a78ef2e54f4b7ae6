# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""One run of a stage: it starts commands, writes their output to a log, and collects what passed and failed."""

from __future__ import annotations

import json
import math
import time
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple
from xml.etree import ElementTree

from tests.lab.runner import workspace as ws

OUTCOMES = PASSED, FAILED, SKIPPED = "passed", "failed", "skipped"
BEGUN = "begun"  # what outcomes.py records before a test


class Check(NamedTuple):
    """One test or command. ``why`` explains why it failed or was skipped."""

    name: str
    outcome: str
    why: str = ""
    text: str = ""  # the whole report of a failure
    ended: float = 0.0  # as a time.monotonic() value


class MarkedTest(NamedTuple):
    """A test with the arguments of its markers."""

    id: str
    subjects: list[str]
    needs: list[str]
    parts: list[str]

    @property
    def file(self) -> str:
        return self.id.partition("::")[0]


@dataclass
class Job:
    """A stage while it runs, and its result."""

    name: str
    echo: bool = False  # whether to show the output of its commands
    nice: int = 0  # how far their priority is lowered
    has_cluster: bool = False  # whether an earlier stage has created it
    end: float = math.inf  # tests that still run at this time.monotonic() count as skipped, and do not fail
    least_seconds: float = 0.0  # raises the time limit of each command, for a part that is known to take long
    seconds: float = 0.0
    checks: list[Check] = field(default_factory=list)

    @property
    def log(self) -> Path:
        return ws.LOGS / f"{self.name}.log"

    def count(self, outcome: str) -> int:
        return sum(check.outcome == outcome for check in self.checks)

    def perform(self, stage: Callable[[Job], None]) -> None:
        """Run the stage and print its counts. An exception becomes a failed check."""
        self.log.unlink(missing_ok=True)
        started = time.monotonic()
        try:
            stage(self)
        except Exception as error:
            self.checks.append(Check(self.name, FAILED, f"{type(error).__name__}: {error}"))
        self.seconds = time.monotonic() - started
        if self.count(FAILED) and not self.echo:
            print(f"--- end of {self.log.relative_to(ws.REPO)}\n{ws.tail_of(self.log)}\n---")
        print(f"{self.name}: {format_counts(self)} in {format_duration(self.seconds)}", flush=True)

    def run(self, *argv: object, seconds: float = 1800, **options: Any) -> int:
        """Run a command and return its exit code."""
        limit = max(seconds, self.least_seconds)
        return ws.run(["nice", "-n", self.nice, *argv], self.log, echo=self.echo, seconds=limit, **options)

    def check(self, name: str, *argv: object, **options: Any) -> None:
        """Run a command as one check, which passes if its exit code is 0."""
        if code := self.run(*argv, **options):
            self.checks.append(Check(name, FAILED, self._explain(code)))
            if not self.echo:  # the output of later commands would hide the reason
                print(f"--- {name}\n{ws.tail_of(self.log)}\n---", flush=True)
        else:
            self.checks.append(Check(name, PASSED))

    def require(self, name: str, *argv: object, **options: Any) -> None:
        """Run a command that the rest of the stage needs. Raise StageError if it fails."""
        if code := self.run(*argv, **options):
            raise ws.StageError(f"{name}: {self._explain(code)}")

    def collect(self, *selection: object) -> list[MarkedTest]:
        """Return the tests that pytest selects with these arguments."""
        catalogue = self.log.with_suffix(".json")
        argv = [ws.first().bin / "pytest", "--collect-only", "-qq", f"--catalogue={catalogue}", *selection]
        ws.require(argv, self.log, env=ws.ansible_env(ws.first()))
        return [MarkedTest(**test) for test in json.loads(catalogue.read_text(encoding="utf-8"))]

    def pytest(
        self,
        *arguments: object,
        python: ws.Python | None = None,
        from_source: bool = False,
        env: Mapping[str, str] | None = None,
        seconds: float = 1200,
    ) -> None:
        """Run pytest, with a check for each test. It tests the installed collection, unless ``from_source`` is set."""
        python = python or ws.first()
        variables = {**ws.ansible_env(python), **(env or {})}
        if not from_source:
            ws.install(ws.first(), self.log)
            variables["KAIWUDB_COLLECTIONS"] = str(ws.COLLECTIONS)
        outcomes = self.log.with_suffix(".jsonl")
        outcomes.unlink(missing_ok=True)
        # With -v the log shows the finished tests, even if the stage is ended early.
        options = ["-v", "--color=no", "--durations=10", "-p", "tests.lab.runner.outcomes", f"--outcomes={outcomes}"]
        code = self.run(python.bin / "python", "-m", "pytest", *options, *arguments, env=variables, seconds=seconds)
        lines = outcomes.read_text(encoding="utf-8").splitlines() if outcomes.exists() else []
        records = [Check(**json.loads(line)) for line in lines]
        checks = [check for check in records if check.outcome != BEGUN]
        if code == ws.TIMED_OUT and time.monotonic() >= self.end:
            self.checks += [check for check in checks if check.ended < self.end]
            self.checks += _list_unfinished_tests(records, self.end)
        else:
            self._add_checks("pytest", code, checks)
        if code not in (0, 1):  # pytest may not have come to its own report
            report = "".join(f"\n___ {check.name}\n{check.text}\n" for check in checks if check.text)
            with self.log.open("a", encoding="utf-8") as log:
                log.write(report)
            if self.echo:
                print(report)

    def add_junit_results(self, program: str, code: int, files: Iterable[Path]) -> None:
        cases = [case for file in sorted(files) for case in ElementTree.parse(file).iter("testcase")]
        self._add_checks(program, code, [_read_test_case(case) for case in cases])

    def _add_checks(self, program: str, code: int, checks: list[Check]) -> None:
        """Add the checks, and a failed one if the exit code shows a failure that they lack."""
        self.checks += checks
        if code > 1 or (code and all(check.outcome != FAILED for check in checks)):
            self.checks.append(Check(program, FAILED, self._explain(code)))

    def _explain(self, code: int) -> str:
        cause = "it took too long" if code == ws.TIMED_OUT else f"exit code {code}"
        return f"{cause}: {ws.tail_of(self.log, 6)}"


def _list_unfinished_tests(records: Iterable[Check], end: float) -> list[Check]:
    """Return a skipped check for each test that was running at the time ``end``."""
    last_records = {check.name: check for check in records if check.ended < end}
    return [
        Check(check.name, SKIPPED, f"begun, but unfinished after {format_duration(end - check.ended)}; it may hang")
        for check in last_records.values()
        if check.outcome == BEGUN
    ]


def format_duration(seconds: float) -> str:
    return f"{round(seconds) // 60} min {round(seconds) % 60:02d} s"


def format_counts(*jobs: Job) -> str:
    return ", ".join(f"{sum(job.count(outcome) for job in jobs)} {outcome}" for outcome in OUTCOMES)


def _read_test_case(case: ElementTree.Element) -> Check:
    name = "::".join(filter(None, (case.get("classname"), case.get("name"))))
    for tag, outcome in (("failure", FAILED), ("error", FAILED), ("skipped", SKIPPED)):
        if (found := case.find(tag)) is not None:
            return Check(name, outcome, found.get("message") or found.text or "")
    return Check(name, PASSED)
