# SPDX-License-Identifier: GPL-3.0-or-later
"""Counts statements and errors by phase. The time is always an argument, in seconds of a monotonic clock."""

from __future__ import annotations

import threading
from collections import Counter
from dataclasses import dataclass, field
from typing import Any


@dataclass
class Phase:
    """The figures of a phase. Times are in seconds."""

    name: str
    acknowledged: int = 0
    reads: int = 0
    wrong_reads: list[str] = field(default_factory=list)
    first_attempts_failed: int = 0
    retries_failed: int = 0
    longest_gap: float = 0.0
    errors: Counter[str] = field(default_factory=Counter)


class Recorder:
    """Counts for several threads.

    A gap between two acknowledgements that begins in one phase and ends in the next counts in both.
    """

    def __init__(self, now: float) -> None:
        self._lock = threading.Lock()
        self._phases = [Phase("before")]
        self._last = now

    def switch(self, name: str, now: float) -> dict[str, Any]:
        """Begin a new phase and return the figures of the previous one."""
        with self._lock:
            ended = self._extend_gap(now)
            self._phases.append(Phase(name))
            return vars(ended)

    def finish(self, now: float) -> list[Phase]:
        """End the last phase and return all phases."""
        with self._lock:
            self._extend_gap(now)
            return self._phases

    def current(self) -> dict[str, Any]:
        """Return the figures of the current phase."""
        return dict(vars(self._phases[-1]))

    def acknowledged(self, now: float) -> None:
        """Count an acknowledged row."""
        with self._lock:
            self._extend_gap(now).acknowledged += 1
            self._last = now

    def read(self, wrong: str | None = None) -> None:
        """Count a row that was read. `wrong` is its key if it was missing or damaged."""
        with self._lock:
            phase = self._phases[-1]
            phase.reads += 1
            if wrong is not None:
                phase.wrong_reads.append(wrong)

    def failed(self, error: str, *, retry: bool) -> None:
        """Count a failed attempt."""
        with self._lock:
            phase = self._phases[-1]
            phase.errors[error] += 1
            if retry:
                phase.retries_failed += 1
            else:
                phase.first_attempts_failed += 1

    def _extend_gap(self, now: float) -> Phase:
        """Count the time since the last acknowledgement in the current phase, and return that phase."""
        phase = self._phases[-1]
        phase.longest_gap = max(phase.longest_gap, now - self._last)
        return phase
