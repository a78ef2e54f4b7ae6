# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Put random faults into a copy of the collection, one at a time, and count how many the unit tests notice.

    random_faults.py [--seed N] [--count 60]

Only lines of plugins/ that a unit test reaches get a fault. A test that hangs has noticed it. The tests run without
network and can write only to /tmp, because faulty code can do anything. Needs Linux.
"""

from __future__ import annotations

import argparse
import ast
import json
import os
import random
import re
import shutil
import subprocess
import sys
import tempfile
import typing as t
from collections import defaultdict
from pathlib import Path
from types import CodeType

import pytest

from tests.tools.faults_in_source import Fault, list_faults

ROOT = Path(__file__).resolve().parents[2]
COVERAGE = "coverage.json"  # for each file and line, the test files that reach it
IMPORT = "import"  # stands for the test file if a line runs when its file is imported
SANDBOX = (
    "unshare", "--map-root-user", "--net", "--mount", "--pid", "--fork", "--kill-child", "sh", "-c",
    'ip link set lo up && mount --bind /tmp /tmp && mount -o remount,bind,ro / && cd "$PWD" && "$@"; exit $?', "-",
)  # fmt: skip
MAX_TEST_SECONDS = 60
Coverage = dict[str, dict[str, list[str]]]


class CoverageRecorder:
    """A plugin for pytest that records which test files reach each line of plugins/."""

    def __init__(self) -> None:
        self.test_file, self.plugins = IMPORT, str(Path("plugins").resolve())
        self.coverage: Coverage = defaultdict(lambda: defaultdict(list))
        sys.monitoring.use_tool_id(sys.monitoring.COVERAGE_ID, "tests.tools.random_faults")
        sys.monitoring.register_callback(sys.monitoring.COVERAGE_ID, sys.monitoring.events.LINE, self.record_line)
        sys.monitoring.set_events(sys.monitoring.COVERAGE_ID, sys.monitoring.events.LINE)

    def record_line(self, code: CodeType, line: int) -> object:
        if code.co_filename.startswith(self.plugins):
            reached_by = IMPORT if code.co_name == "<module>" else self.test_file
            self.coverage[code.co_filename][str(line)].append(reached_by)
        return sys.monitoring.DISABLE

    def pytest_runtest_logstart(self, nodeid: str) -> None:
        if self.test_file != (test_file := nodeid.partition("::")[0]):
            self.test_file = test_file
            sys.monitoring.restart_events()

    def pytest_sessionfinish(self) -> None:
        Path(COVERAGE).write_text(json.dumps(self.coverage), encoding="utf-8")


def pytest_configure(config: pytest.Config) -> None:
    config.pluginmanager.register(CoverageRecorder())


def find_failing_test(copy: Path, tests: t.Iterable[str], *options: str) -> str:
    """Run these tests in the copy, and return the first one that fails; "" if all pass."""
    home = str(copy.parents[2])
    env = dict.fromkeys(("HOME", "TMPDIR", "ANSIBLE_HOME", "ANSIBLE_COLLECTIONS_PATH", "KAIWUDB_COLLECTIONS"), home)
    env["ANSIBLE_REMOTE_TMP"] = home  # its default ignores HOME
    command = [sys.executable, "-m", "pytest", "-xq", "-m", "not (exhaustive or thorough)", "--tb=no"]
    command += ["-o", f"faulthandler_timeout={MAX_TEST_SECONDS}", "-o", "faulthandler_exit_on_timeout=true"]
    ended = subprocess.run(
        [*SANDBOX, *command, *options, *tests],
        cwd=copy, env=os.environ | env, capture_output=True, text=True, check=False,
    )  # fmt: skip
    if failed := re.search(r"(?m)^(?:FAILED|ERROR) (?:\S*/)?(test_[^\s[]+)", ended.stdout):
        return failed[1]
    if "Timeout (" in ended.stderr:
        return "a test hangs"
    if ended.returncode not in (pytest.ExitCode.OK, pytest.ExitCode.NO_TESTS_COLLECTED):
        return f"pytest ends with code {ended.returncode}: {ended.stderr[-200:]!r}"
    return ""


def list_test_files(copy: Path) -> list[str]:
    files = [*copy.glob("tests/unit/**/test_*.py"), *copy.glob("tests/simulation/test_*.py")]
    return sorted(str(file.relative_to(copy)) for file in files)


def try_fault(copy: Path, path: Path, fault: Fault, tests_by_line: t.Mapping[str, list[str]]) -> str:
    """Put the fault into the file for a moment, and return the test that notices it; "" if none does."""
    reaching_line = set(tests_by_line[str(fault.node.lineno)])
    reaching_file = {test for tests in tests_by_line.values() for test in tests}
    all_tests = set(list_test_files(copy))
    # Any test may depend on a constant. The most likely ones run first.
    candidates = all_tests if IMPORT in reaching_line else reaching_line
    tests = sorted(candidates, key=lambda test: (path.stem not in test, test not in reaching_file, test))
    source = path.read_text(encoding="utf-8")
    path.write_text(fault.apply(source), encoding="utf-8")
    failed = find_failing_test(copy, tests[:2]) or (find_failing_test(copy, tests[2:]) if tests[2:] else "")
    path.write_text(source, encoding="utf-8")
    return failed


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--seed", type=int, default=random.randrange(10_000))
    parser.add_argument("--count", type=int, default=60)
    args = parser.parse_args()
    with tempfile.TemporaryDirectory(dir="/tmp") as home:
        copy = Path(home, "ansible_collections", "kaiwudb", "kubernetes")
        shutil.copytree(ROOT, copy, ignore=shutil.ignore_patterns(".git", ".lab", "__pycache__"))
        if failed := find_failing_test(copy, list_test_files(copy), "-p", "tests.tools.random_faults"):
            sys.exit(f"Even without a fault: {failed}")
        coverage: Coverage = json.loads((copy / COVERAGE).read_text(encoding="utf-8"))
        faults = [
            (Path(file), fault)
            for file, lines in sorted(coverage.items())
            for fault in list_faults(ast.parse(Path(file).read_text(encoding="utf-8")))
            if str(fault.node.lineno) in lines
        ]
        noticed = 0
        for path, fault in random.Random(args.seed).sample(faults, args.count):
            test = try_fault(copy, path, fault, coverage[str(path)])
            noticed += bool(test)
            print(f"{path.relative_to(copy)}:{fault.node.lineno}\t{fault}\t{test or 'MISSED'}", flush=True)
    print(f"{noticed} of {args.count} faults noticed (seed {args.seed}; {len(faults)} are possible)")


if __name__ == "__main__":
    main()
