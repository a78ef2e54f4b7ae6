# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulates measuring devices that write into a table with the columns ts, reading and device."""

from __future__ import annotations

import threading
import time
from datetime import datetime, timezone

import psycopg

from tests.support.workload.client import Session, describe_error

DEVICES = 10
PAUSE = 0.2  # seconds


class Devices(threading.Thread):
    """Writes the readings 1, 2, 3 … for each device. A reading is repeated until the database has acknowledged it.

    Each reading uses a new connection, so that a Service spreads them over all nodes. A repeated reading replaces
    itself: in a time series by INSERT, in a relational table by UPSERT.
    """

    def __init__(self, address: str, table: str, verb: str = "INSERT") -> None:
        super().__init__(daemon=True)
        self._address, self._table, self._verb = address, table, verb
        self._finishing = threading.Event()
        self.moments: list[datetime] = []  # of the acknowledged readings
        self.longest_gap = 0.0  # seconds without an acknowledgement
        self.last_error = ""

    def run(self) -> None:
        session = Session([self._address], 5.0)
        while not self._finishing.wait(PAUSE):
            now = datetime.now(timezone.utc)
            moment, began = now.replace(microsecond=now.microsecond // 1000 * 1000), time.monotonic()
            rows = ", ".join(f"('{moment}', {len(self.moments) + 1}, {device})" for device in range(DEVICES))
            while not self._write(session, rows):
                if self._finishing.wait(PAUSE):
                    return
            self.moments.append(moment)
            self.longest_gap = max(self.longest_gap, time.monotonic() - began)

    def format_write(self, rows: str) -> str:
        return f"{self._verb} INTO {self._table} VALUES {rows}"

    def _write(self, session: Session, rows: str) -> bool:
        try:
            session.execute(self.format_write(rows))
        except psycopg.Error as error:
            self.last_error = describe_error(error)
            return False
        session.drop()
        return True

    def finish(self) -> None:
        self._finishing.set()
        self.join()

    def compare(self) -> tuple[int, int]:
        """Return how many values were acknowledged, and how many of them the database does not have as they were sent."""
        sent = {
            (moment, number, device) for number, moment in enumerate(self.moments[:], 1) for device in range(DEVICES)
        }
        session = Session([self._address], 60.0)
        found = set(session.execute(f"SELECT ts, reading, device FROM {self._table}"))
        session.drop()
        return len(sent), len(sent - found)
