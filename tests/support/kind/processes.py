# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Runs ansible in a process beside the test, and reads the result of its task."""

from __future__ import annotations

import importlib
import json
import multiprocessing
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from multiprocessing import forkserver
from pathlib import Path
from typing import TYPE_CHECKING, Any
from unittest import mock

from tests.support.background import signal_process_tree

if TYPE_CHECKING:
    from tests.lab.apiserver.audit import Request

Object = dict[str, Any]


@dataclass
class Result:
    """The result of one task.

    `seconds` is the duration of the whole ansible process, and `output` everything that it printed.
    """

    data: Object
    output: str
    seconds: float
    requests: list[Request] = field(default_factory=list)

    @property
    def failed(self) -> bool:
        return bool(self.data.get("failed"))

    @property
    def steps(self) -> list[str]:
        return list(self.data.get("steps") or ())

    @property
    def msg(self) -> str:
        return str(self.data.get("msg", ""))

    @property
    def writes(self) -> list[str]:
        return [str(request) for request in self.requests if request.kind == "write"]

    def count(self, kind: str) -> int:
        return sum(request.kind == kind for request in self.requests)


# Imported once for all runs, because imports take three fifths of the time of a run that has nothing to do.
FORKS = multiprocessing.get_context("forkserver")
FORKS.set_forkserver_preload([
    "ansible.cli.adhoc", "ansible.executor.task_queue_manager", "ansible.plugins.callback.minimal", "ansible.plugins.connection.local",
    "ansible.plugins.inventory", "ansible.plugins.strategy.linear", "cryptography.x509", "kubernetes.client", "kubernetes.config", "psycopg",
    "websocket",
])  # fmt: skip
_constants: dict[str, str] = {}  # the environment that Ansible read when the fork server imported it


def _run_ansible(argv: list[str], environment: dict[str, str], cwd: Path, log: Path) -> None:
    """Run the program ansible in a forked process, which has already imported it."""
    os.setsid()
    os.chdir(cwd)
    os.environ.clear()
    os.environ.update(environment)
    for name, mode, numbers in ((os.devnull, os.O_RDONLY, (0,)), (log, os.O_WRONLY, (1, 2))):
        opened = os.open(name, mode)
        for number in numbers:
            os.dup2(opened, number)
    # The fork server imports the main program. If that imports the collection, Ansible's own loader would not find it.
    for name in [name for name in sys.modules if name.partition(".")[0] == "ansible_collections"]:
        del sys.modules[name]
    sys.argv = argv
    importlib.import_module("ansible.cli.adhoc").main(argv)


class Forked:
    """An ansible process that is forked with everything imported.

    It has those methods of subprocess.Popen that are used here.
    """

    def __init__(self, argv: Sequence[str], environment: dict[str, str], cwd: Path, log: Path) -> None:
        with mock.patch.dict(os.environ, environment):
            forkserver.ensure_running()
        self._process = FORKS.Process(target=_run_ansible, args=(list(argv), environment, cwd, log))
        self._process.start()
        self.pid = self._process.pid or 0

    @staticmethod
    def can(environment: dict[str, str]) -> bool:
        """Return whether this environment is the one that Ansible read when it was imported.

        If Ansible was not imported yet, remember this environment for the import.
        """
        read = {name: value for name, value in environment.items() if name.startswith(("ANSIBLE_", "LD_", "PYTHON"))}
        _constants.update({} if _constants else read)
        return read == _constants

    def poll(self) -> int | None:
        return self._process.exitcode

    def wait(self, seconds: float) -> None:
        self._process.join(seconds)
        if self.poll() is None:
            raise subprocess.TimeoutExpired("ansible", seconds)


class Process:
    """An ansible run in the background."""

    def __init__(self, argv: Sequence[str], environment: dict[str, str], cwd: Path) -> None:
        self.started = time.monotonic()
        self.log = Path(tempfile.mkstemp(dir=cwd, prefix="run-", suffix=".log")[1])
        self._process: Forked | subprocess.Popen[bytes]
        if Path(argv[0]).name == "ansible" and Forked.can(environment):
            self._process = Forked(argv, environment, cwd, self.log)
            return
        with self.log.open("wb") as log:
            streams: Object = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            self._process = subprocess.Popen(argv, env=environment, cwd=cwd, start_new_session=True, **streams)

    @property
    def running(self) -> bool:
        return self._process.poll() is None

    @property
    def output(self) -> str:
        return self.log.read_text(errors="replace")

    def kill(self) -> None:
        """Send SIGKILL to ansible and all its descendants."""
        self.sleep()  # so that none of them starts another process meanwhile
        signal_process_tree(self._process.pid, signal.SIGKILL)
        self._process.wait(10)

    def sleep(self) -> None:
        """Stop all processes of the run until `wake` is called, as if the machine was suspended."""
        signal_process_tree(self._process.pid, signal.SIGSTOP)

    def wake(self) -> None:
        signal_process_tree(self._process.pid, signal.SIGCONT)

    def wait(self, seconds: float = 300) -> Result:
        try:
            self._process.wait(seconds)
        except subprocess.TimeoutExpired:
            self.kill()
            raise AssertionError(f"ansible did not end within {seconds:g} s:\n{self.output[-3000:]}") from None
        return Result(parse_task_result(self.output), self.output, time.monotonic() - self.started)


def parse_task_result(output: str) -> Object:
    """Return the task's result from the output of ansible, which has the form HOST | STATE => JSON."""
    found = re.search(r"^localhost \| (SUCCESS|CHANGED|FAILED!|UNREACHABLE!) => (?=\{)", output, re.MULTILINE)
    assert found, f"no result in what ansible printed:\n{output[-3000:]}"
    # Earlier releases take all values of `env` for secrets, so ansible-core 2.22 masks the word true.
    text = output[found.end() :].replace('": $REDACTED$', '": true')
    data: Object = json.JSONDecoder().raw_decode(text)[0]
    return {**data, "failed": found[1] in ("FAILED!", "UNREACHABLE!")}
