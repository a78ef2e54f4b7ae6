# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""One run of a stage: it starts commands, writes their output to a log, and collects what passed and failed."""

from __future__ import annotations

import shutil
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple
from xml.etree import ElementTree

import workspace as ws

OUTCOMES = PASSED, FAILED, SKIPPED = "passed", "failed", "skipped"


class Check(NamedTuple):
    """One test or command. ``why`` explains why it failed or was skipped."""

    name: str
    outcome: str
    why: str = ""


@dataclass
class Job:
    """A stage while it runs, and its result."""

    name: str
    echo: bool = False  # whether to show the output of its commands
    nice: int = 0  # how far their priority is lowered
    seconds: float = 0.0
    checks: list[Check] = field(default_factory=list)

    @property
    def log(self) -> Path:
        return ws.LOGS / f"{self.name}.log"

    def count(self, outcome: str) -> int:
        return sum(check.outcome == outcome for check in self.checks)

    def run(self, *argv: object, **options: Any) -> int:
        """Run a command and return its exit code."""
        return ws.run(["nice", "-n", self.nice, *argv], self.log, echo=self.echo, **options)

    def check(self, name: str, *argv: object, **options: Any) -> None:
        """Run a command as one check, which passes if its exit code is 0."""
        code = self.run(*argv, **options)
        self.checks.append(Check(name, FAILED, self._explain(code)) if code else Check(name, PASSED))

    def require(self, name: str, *argv: object, **options: Any) -> None:
        """Run a command that the rest of the stage needs. Raise StageError if it fails."""
        if code := self.run(*argv, **options):
            raise ws.StageError(f"{name}: {self._explain(code)}")

    def install_package(self, program: str, package: str) -> None:
        """Install a Debian package if its program is missing. Wait if another process is installing packages."""
        if not shutil.which(program):
            install = f"apt-get -o DPkg::Lock::Timeout=300 install -qy --no-install-recommends {package}"
            self.run("sh", "-c", f"{install} || {{ apt-get update -q && {install}; }}", seconds=300)

    def install_go_program(self, package: str, *options: str) -> None:
        self.require(f"build {package}", "go", "install", *options, package, env={"GOBIN": ws.BIN}, seconds=900)

    def build_go_program(self, name: str, source: Path, *arguments: str) -> None:
        argv = ["go", "build", "-trimpath", "-o", ws.BIN / name, *arguments]
        self.require(f"build {name}", *argv, cwd=source, env={"CGO_ENABLED": "0"}, seconds=2400)

    def pytest(
        self,
        *arguments: object,
        python: ws.Python | None = None,
        from_source: bool = False,
        env: Mapping[str, str] | None = None,
        seconds: float = 1200,
    ) -> None:
        """Run pytest, with a check for each test. It tests the installed collection, unless ``from_source`` is set."""
        python, junit, lab = python or ws.first(), self.log.with_suffix(".xml"), ws.HERE.parent
        cwd, collections = (ws.sync_tree(), ws.TREE) if from_source else (ws.REPO, ws.COLLECTIONS)
        if not from_source:
            ws.install(ws.first(), self.log)
        junit.unlink(missing_ok=True)
        variables = {
            **ws.ansible_env(python),
            "PYTHONPATH": f"{collections}:{ws.REPO}:{lab}:{lab / 'apiserver'}:{ws.HERE}",
            "KAIWUDB_COLLECTIONS": collections,
            "KAIWUDB_LAB_BIN": ws.BIN,
            **(env or {}),
        }
        # With -v the log shows the finished tests, even if the stage is ended early.
        options = ["-v", "-p", "no:cacheprovider", "--color=no", f"--junitxml={junit}"]
        code = self.run(
            python.bin / "python", "-m", "pytest", *options, *arguments, cwd=cwd, env=variables, seconds=seconds
        )
        self.add_junit_results("pytest", code, [junit] if junit.exists() else [])

    def add_junit_results(self, program: str, code: int, files: Iterable[Path]) -> None:
        """Add a check for each test in JUnit files, and a failed one if the exit code shows a failure that they lack."""
        checks = [_read_test_case(case) for file in sorted(files) for case in ElementTree.parse(file).iter("testcase")]
        if code > 1 or (code and all(check.outcome != FAILED for check in checks)):
            checks.append(Check(program, FAILED, self._explain(code)))
        self.checks += checks

    def _explain(self, code: int) -> str:
        return f"exit code {code}: {ws.tail_of(self.log, 6)}"


def _read_test_case(case: ElementTree.Element) -> Check:
    name = "::".join(filter(None, (case.get("classname"), case.get("name"))))
    for tag, outcome in (("failure", FAILED), ("error", FAILED), ("skipped", SKIPPED)):
        if (found := case.find(tag)) is not None:
            return Check(name, outcome, found.get("message") or found.text or "")
    return Check(name, PASSED)
