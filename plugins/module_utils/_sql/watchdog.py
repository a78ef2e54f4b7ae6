# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Notices that a statement gets no answer."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager


class Watchdog:
    """A thread that calls `on_timeout` once if a watched block takes too long. It runs during its `with` block.

    It serves a whole session, because starting a timer takes as long as a short statement.
    """

    def __init__(self, seconds: float, on_timeout: Callable[[], None]) -> None:
        self._seconds = seconds
        self._on_timeout = on_timeout
        self._deadline: float | None = None
        self._stopped = threading.Event()

    def __enter__(self) -> None:
        self._stopped.clear()
        self._thread = threading.Thread(target=self._wait_for_timeout, daemon=True, name="kaiwudb-watchdog")
        self._thread.start()

    def __exit__(self, *_exc: object) -> None:
        self._stopped.set()
        self._thread.join()

    @contextmanager
    def watch(self) -> Iterator[None]:
        self._deadline = time.monotonic() + self._seconds
        try:
            yield
        finally:
            self._deadline = None

    def _wait_for_timeout(self) -> None:
        remaining = self._seconds
        while remaining > 0:
            if self._stopped.wait(min(remaining, threading.TIMEOUT_MAX)):
                return
            deadline = self._deadline
            remaining = self._seconds if deadline is None else deadline - time.monotonic()
        self._on_timeout()
