# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulates measuring devices that write into a time series table."""

from __future__ import annotations

import threading
import time
from datetime import datetime, timezone

import psycopg
from lab import PATIENCE, check

from workload.client import Session, describe_error

DEVICES = 10
PAUSE = 0.2  # seconds


class Devices(threading.Thread):
    """Writes the readings 1, 2, 3 … for each device. A reading is repeated until the database has acknowledged it."""

    def __init__(self, address: str, table: str) -> None:
        super().__init__(daemon=True)
        self._session, self._table = Session([address], 5.0), table
        self._finishing, self._readings, self._last_error = threading.Event(), 0, ""

    def run(self) -> None:
        while not self._finishing.wait(PAUSE):
            moment = datetime.now(timezone.utc).isoformat(" ", "milliseconds")
            rows = ", ".join(f"('{moment}', {self._readings + 1}, {device})" for device in range(DEVICES))
            self._insert(rows)
            self._readings += 1

    def _insert(self, rows: str) -> None:
        """Send rows until they are acknowledged. A time series keeps only one row for each device and time."""
        while True:
            try:
                self._session.execute(f"INSERT INTO {self._table} VALUES {rows}")
                return
            except psycopg.Error as error:
                self._last_error = describe_error(error)
                time.sleep(PAUSE)

    def finish(self) -> int:
        """Stop the devices and return the last reading of each, which is also how many it has sent."""
        check(self.is_alive(), "the devices ended early")
        self._finishing.set()
        self.join(PATIENCE)
        check(not self.is_alive(), f"the devices cannot write: {self._last_error}")
        return self._readings
