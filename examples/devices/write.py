# SPDX-License-Identifier: Apache-2.0
"""Stores what 3,000 devices measure once a second, also while the database nodes restart.

PGHOST, PGUSER and so on say where."""

import itertools
import os
import random
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timezone

from psycopg import InternalError, OperationalError
from psycopg_pool import ConnectionPool

DEVICES = int(os.environ.get("DEVICES", "3000"))
ROWS = 1000  # in one INSERT; one INSERT for each row would be far slower
SECONDS = 30  # for which rows are collected: the database works for each device in an INSERT
INSERT = "INSERT INTO measurements (ts, temperature, pressure, device, hall) VALUES "

pool = ConnectionPool(
    max_lifetime=1800,
    check=ConnectionPool.check_connection,
    kwargs={"autocommit": True, "connect_timeout": 5},
    open=True,
)
workers = ThreadPoolExecutor(4)  # as many as the pool has connections


def store(rows):
    """Returns when the database has stored the rows. A row that is stored twice replaces
    itself, because time and device are the same: so it is safe to try again."""
    values = ", ".join(["(%s, %s, %s, %s, %s)"] * len(rows))
    for attempt in itertools.count(1):
        try:
            with pool.connection() as connection:
                connection.execute(INSERT + values, [value for row in rows for value in row])
                return
        except OperationalError:  # a node restarts, or the connection is lost
            time.sleep(0.5)
        except InternalError as error:  # XXUUU is also the code of faults that last
            if "failed to send RPC" not in str(error) or attempt > 120:
                raise
            time.sleep(0.5)


def measure():
    now = datetime.now(timezone.utc)
    return [
        (now, random.gauss(20, 5), random.gauss(1, 0.1), f"device-{number}", f"hall-{number % 10}")
        for number in range(DEVICES)
    ]


def collect():
    """Returns the rows of the next seconds, those of each device next to each other."""
    rows = []
    for _second in range(SECONDS):
        time.sleep(1 - time.time() % 1)
        rows += measure()
    return sorted(rows, key=lambda row: row[3])


rows = collect()
while True:
    storing = workers.map(store, [rows[first : first + ROWS] for first in range(0, len(rows), ROWS)])
    next_rows = collect()
    list(storing)
    print(f"{len(rows)} rows stored", flush=True)
    rows = next_rows
