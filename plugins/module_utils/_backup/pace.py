# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Progress messages of long operations, at most one every few seconds."""

from __future__ import annotations

import threading
import time
import typing as t

from .._common.times import format_rounded_duration
from .._common.wording import pluralize

MESSAGE_INTERVAL = 10.0  # seconds between messages
_ESTIMATE_SECONDS = 60.0  # earlier, the preparations would make an estimate far too long


class ProgressReporter:
    """A reporter of progress that omits messages which follow too soon."""

    def __init__(self, say: t.Callable[[str], None]) -> None:
        self._say = say
        self._began = self._last_report = time.monotonic()

    def report_if_due(self, text: str, done: float, total: float) -> None:
        """Report `text` with the estimated time left, at most once in `MESSAGE_INTERVAL` seconds.

        `total` is 0 if the amount of work is not known.
        """
        now = time.monotonic()
        if now - self._last_report < MESSAGE_INTERVAL:
            return
        self._last_report = now
        if total > done > 0 and (done >= total / 10 or now - self._began >= _ESTIMATE_SECONDS):
            text += f", {format_rounded_duration((now - self._began) * (total / done - 1))} left"
        self._say(text)


class Progress(ProgressReporter):
    """Progress on a known number of things, such as `5 of 90 rows loaded`."""

    def __init__(self, say: t.Callable[[str], None], total: int, noun: str, verb: str) -> None:
        super().__init__(say)
        self._done, self._total, self._noun, self._verb = 0, total, noun, verb
        self._lock = threading.Lock()

    def add_to_done_count(self, number: int = 1) -> None:
        with self._lock:
            self._done += number

    def report_progress(self) -> None:
        """Report how many things are done, at most once in `MESSAGE_INTERVAL` seconds."""
        self.report_if_due(
            f"{self._done} of {pluralize(self._total, self._noun)} {self._verb}", self._done, self._total
        )
