# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A pytest plugin that writes each outcome to a file at once. pytest's own reports are lost if it has to be killed."""

from __future__ import annotations

import json
import time
from pathlib import Path

import pytest


class Recorder:
    def __init__(self, path: Path) -> None:
        self.path = path

    def pytest_runtest_logstart(self, nodeid: str) -> None:
        self.write(name=nodeid, outcome="begun")

    def pytest_runtest_logreport(self, report: pytest.TestReport | pytest.CollectReport) -> None:
        if report.passed and report.when != "call":
            return
        why = "" if report.passed else report.longreprtext
        if isinstance(report.longrepr, tuple):  # file, line and reason of a skip
            why = report.longrepr[-1].removeprefix("Skipped: ")
        elif crash := getattr(report.longrepr, "reprcrash", None):
            why = crash.message
        text = f"{report.longreprtext}\n{report.capstdout}{report.capstderr}" if report.failed else ""
        self.write(name=report.nodeid, outcome=report.outcome, why=why, text=text)

    pytest_collectreport = pytest_runtest_logreport

    def write(self, **check: str) -> None:
        with self.path.open("a", encoding="utf-8") as file:
            print(json.dumps({**check, "ended": time.monotonic()}), file=file)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--outcomes", type=Path, help="file that gets a line of JSON for each test")


def pytest_configure(config: pytest.Config) -> None:
    if not hasattr(config, "workerinput"):  # the workers of xdist report to their controller
        config.pluginmanager.register(Recorder(config.getoption("outcomes")))
