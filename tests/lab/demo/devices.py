# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulates measuring devices: ``devices.py ADDRESS TABLE``.

The readings of each device are 1, 2, 3 and so on. A reading is repeated until the database has acknowledged it. SIGTERM
ends the program. Then it prints the last acknowledged reading.
"""

from __future__ import annotations

import signal
import sys
import threading
import time
from datetime import datetime, timezone
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import psycopg

from workload.client import Session, Watchdog, describe_error

DEVICES = 10
PAUSE = 0.2  # seconds


def main() -> None:
    address, table = sys.argv[1:]
    stopped = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopped.set())
    session = Session([address], 5.0, Watchdog())
    reading = 0
    while not stopped.wait(PAUSE):
        moment = datetime.now(timezone.utc).isoformat(" ", "milliseconds")
        rows = ", ".join(f"('{moment}', {reading + 1}, {device})" for device in range(DEVICES))
        while not try_insert(session, f"INSERT INTO {table} VALUES {rows}"):
            time.sleep(PAUSE)
        reading += 1
    print(reading)


def try_insert(session: Session, statement: str) -> bool:
    """Return whether the database has acknowledged the rows.

    They may be sent again, because a time series keeps only one row for each device and time.
    """
    try:
        session.execute(statement)
    except psycopg.Error as error:
        print(describe_error(error), file=sys.stderr, flush=True)
        return False
    return True


if __name__ == "__main__":
    main()
