# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Runs the module behind a proxy, and kills it at a chosen request.

The module runs without Ansible, which makes a run faster. ``AnsibleRun`` runs a whole play instead.
"""

from __future__ import annotations

import itertools
import json
import os
import signal
import subprocess
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from tests.e2e.faults.proxy import Action, Proxy, Request, Reset
from tests.support.kind import kindlab
from tests.support.kind.kindlab import Place
from tests.support.kind.processes import parse_task_result

COUNTED = ("write", "exec")
MODULE = "ansible_collections.kaiwudb.kubernetes.plugins.modules.kaiwudb_cluster"
SECONDS = 240.0  # longer than any operation of these tests on a busy machine

_serial = itertools.count(1)

Start = Callable[[Place, dict[str, Any]], "ModuleRun | AnsibleRun"]


@dataclass
class Answer:
    """The result of a run. ``victim`` is the request at which it was killed, or None."""

    code: int
    data: dict[str, Any]
    text: str
    seconds: float
    requests: list[Request] = field(default_factory=list)
    victim: Request | None = None

    @property
    def good(self) -> bool:
        """Whether the run succeeded and reached its goal."""
        return self.victim is None and self.code == 0 and not self.data.get("in_progress", True)

    @property
    def counted(self) -> list[Request]:
        """The requests at which a run can be killed: writes and exec."""
        return [request for request in self.requests if request.sort in COUNTED]

    @property
    def writes(self) -> list[Request]:
        return [request for request in self.requests if request.sort == "write"]

    @property
    def why(self) -> str:
        """A line that says how the run ended."""
        if self.victim:
            return f"killed at {self.victim}"
        said = self.data.get("msg") or self.text.strip()[-600:]
        return f"exit code {self.code}, {self.data.get('reason') or 'no reason'} at {self.data.get('step')}: {said}"

    @property
    def changes(self) -> str:
        """What a run that should have had nothing to do has done; "" if it succeeded without a write."""
        if self.good and not self.writes:
            return ""
        return f"{self.why}, steps {self.data.get('steps')}, wrote {[str(item) for item in self.writes]}"

    def details(self) -> dict[str, Any]:
        """Return what is needed to analyse the run afterwards."""
        requests = [f"{item} {item.query.get('command', '')} {item.status}" for item in self.counted]
        return {"why": self.why, "seconds": self.seconds, "answer": self.data, "text": self.text, "requests": requests}


class Kill:
    """Kills a run when the server has done a certain request, before the run gets the answer.

    From then on no request of the run reaches the server, not even on another connection. A kill at any moment between
    this request and the next one would leave the same state, because a run keeps nothing on its own machine.
    """

    def __init__(self, number: int) -> None:
        self.number = number
        self.end: Callable[[], None] = lambda: None
        self.victim: Request | None = None
        self._target: Request | None = None
        self._seen = 0
        self._lock = threading.Lock()

    def arm(self, proxy: Proxy, end: Callable[[], None]) -> None:
        """Register with the proxy. ``end`` kills the run."""
        self.end = end
        proxy.on_request, proxy.on_answer = self._on_request, self._on_answer

    def _on_request(self, request: Request) -> Action | None:
        with self._lock:
            if self.victim:
                return Reset("before")
            if request.sort in COUNTED:
                self._seen += 1
                if self._seen == self.number:
                    self._target = request
        return None

    def _on_answer(self, request: Request) -> None:
        if request is self._target:
            self._kill_at(request)

    def _kill_at(self, request: Request) -> None:
        with self._lock:
            self.victim = request
        self.end()


class KillInside(Kill):
    """Kills a run while an engine command with these words hangs in its pod. ``hang`` makes the command hang."""

    def __init__(
        self, words: tuple[str, ...], hang: Callable[[Request], None], seen: Callable[[Request], bool]
    ) -> None:
        super().__init__(0)
        self.words, self.hang, self.seen = words, hang, seen

    def _on_request(self, request: Request) -> Action | None:
        if super()._on_request(request):
            return Reset("before")
        command = request.query.get("command", [])
        if self._target is None and request.sort == "exec" and all(word in command for word in self.words):
            self._target = request
            self.hang(request)
            threading.Thread(target=self._kill_once_it_hangs, args=(request,), daemon=True).start()
        return None

    def _kill_once_it_hangs(self, request: Request) -> None:
        kindlab.until(f"{' '.join(self.words)} runs in {request.name}", lambda: self.seen(request), 10, 0.1)
        self._kill_at(request)


def run(
    place: Place, name: str, *, kill: Kill | None = None, start: Start | None = None, seconds: float = SECONDS, **options: Any
) -> Answer:  # fmt: skip
    """Run the module to its end, with all requests through a proxy. Options that are None are left out."""
    began = time.monotonic()
    with Proxy(place.kubeconfig) as proxy:
        sure = {"name": name, "confirm": name}  # confirms the removal of nodes
        given = {**place.defaults, **sure, **options, "host": proxy.url, "api_key": read_token(place.kubeconfig)}
        running = (start or ModuleRun)(place, {key: value for key, value in given.items() if value is not None})
        if kill:
            kill.arm(proxy, running.kill)
        try:
            code, text = running.wait(seconds)
        except subprocess.TimeoutExpired:
            running.kill()
            code, text = -1, f"did not end within {seconds:g} s; the last requests: {proxy.requests[-3:]}"
        seconds = time.monotonic() - began
        return Answer(code, _parse_result(text), text, seconds, list(proxy.requests), kill and kill.victim)


@cache
def read_token(kubeconfig: Path) -> str:
    """Return the bearer token of a kubeconfig with only one user."""
    return yaml.safe_load(kubeconfig.read_text(encoding="utf-8"))["users"][0]["user"]["token"]


class ModuleRun:
    """The module as a process without Ansible."""

    def __init__(self, place: Place, arguments: dict[str, Any]) -> None:
        file = place.home / f"arguments-{next(_serial)}.json"
        file.write_text(json.dumps({"ANSIBLE_MODULE_ARGS": arguments}), encoding="utf-8")
        environment = place.environment(PYTHONPATH=str(place.collections))
        del environment["K8S_AUTH_KUBECONFIG"]
        self._process = subprocess.Popen(
            [environment["ANSIBLE_PYTHON_INTERPRETER"], "-m", MODULE, str(file)],
            env=environment, cwd=place.home, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            start_new_session=True,
        )  # fmt: skip

    def kill(self) -> None:
        """Kill its process group and wait for its end."""
        with suppress(ProcessLookupError):
            os.killpg(self._process.pid, signal.SIGKILL)
        self._process.wait(10)

    def wait(self, seconds: float) -> tuple[int, str]:
        """Return the exit code and the output. Raise TimeoutExpired if it takes longer."""
        text, _none = self._process.communicate(timeout=seconds)
        return self._process.returncode, text


class AnsibleRun:
    """A whole play with all its processes."""

    def __init__(self, place: Place, arguments: dict[str, Any]) -> None:
        given = dict.fromkeys(place.defaults) | arguments
        self._process = place.start(given.pop("name"), **given)

    def kill(self) -> None:
        self._process.kill()

    def wait(self, seconds: float) -> tuple[int, str]:
        end = time.monotonic() + seconds
        while self._process.running:
            if time.monotonic() > end:
                raise subprocess.TimeoutExpired("ansible", seconds)
            time.sleep(0.1)
        return (2 if "FAILED!" in self._process.output else 0), self._process.output


def _parse_result(text: str) -> dict[str, Any]:
    """Return the module's result: the last line that is a JSON object, or what Ansible has printed of it."""
    for line in reversed(text.splitlines()):
        if line.startswith("{"):
            with suppress(ValueError):
                return json.loads(line)
    with suppress(AssertionError, ValueError):
        return dict(parse_task_result(text))
    return {}
