# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Measures what a command costs: the CPU time of all its processes, elapsed time and memory."""

from __future__ import annotations

import os
import subprocess
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path


class Unmeasured(AssertionError):
    """Raised if a row cannot be measured. The message says why."""


@dataclass(frozen=True)
class Cost:
    """The cost of a command.

    `cpu` and `wall` are in seconds. `memory` is the maximal resident set of the largest process in MB, shared memory
    included. `own` is the memory in MB that the largest child shares with no other process, if that was measured.
    """

    cpu: float
    wall: float
    memory: float
    own: float = 0.0
    output: str = ""


def measure(command: Sequence[object], env: Mapping[str, str], log: Path, *, children: bool = False) -> Cost:
    """Run a command to its end, and return its cost. Raise Unmeasured if it fails.

    The kernel adds the CPU time of all children that were waited for, as Ansible does with its workers. `children`:
    whether to measure the memory of the children while they run. This slows them down, so all other results are 0 or
    meaningless then.
    """
    with log.open("wb") as file:
        began = time.monotonic()
        process = subprocess.Popen(list(map(str, command)), env=env, stdin=subprocess.DEVNULL, stdout=file, stderr=file)
        own = 0.0
        while children and process.poll() is None:
            own = max(own, *(read_private_memory(pid) for pid in children_of(process.pid)), 0.0)
            time.sleep(0.02)
        if children:
            code, usage = process.returncode, None
        else:
            _pid, status, usage = os.wait4(process.pid, 0)
            code = process.returncode = os.waitstatus_to_exitcode(status)
        wall = time.monotonic() - began
    output = log.read_text(errors="replace")
    if code:
        raise Unmeasured(f"exit code {code} of {' '.join(map(str, command))[:200]}: {output[-1500:]}")
    if usage is None:
        return Cost(0, wall, 0, own, output)
    return Cost(usage.ru_utime + usage.ru_stime, wall, usage.ru_maxrss / 1024, own, output)


def cheapest(costs: Iterable[Cost]) -> Cost:
    """Return the run with the least CPU time, because other load on the machine can only add to it."""
    return min(costs, key=lambda cost: cost.cpu)


def children_of(pid: int) -> Iterator[int]:
    with suppress(OSError):
        for task in Path(f"/proc/{pid}/task").iterdir():
            yield from map(int, (task / "children").read_text().split())


def list_process_tree(pid: int) -> list[int]:
    """Return the process and all its descendants, children before their parents."""
    return [*(each for child in children_of(pid) for each in list_process_tree(child)), pid]


def read_private_memory(pid: int) -> float:
    """Return the memory in MB that this process shares with no other."""
    with suppress(OSError):
        lines = Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()
        return sum(int(line.split()[1]) for line in lines if line.startswith("Private_")) / 1024
    return 0.0
