# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Devices whose values all differ, and the ledger of what the database has acknowledged."""

import random
import threading
import time
from contextlib import contextmanager
from datetime import datetime, timedelta, timezone

import psycopg

from tests.support.background import repeating
from tests.support.local_cluster import until
from tests.support.workload.client import Session

TABLE = "plant.meters"
COLUMNS = "(ts TIMESTAMPTZ NOT NULL, reading INT8) TAGS (device INT NOT NULL) PRIMARY TAGS (device)"
DEVICES = 100
_RANDOM_REPLICA = "kv.kvserver.qps_ts_follower_read_threshold"
_READS = 30  # which miss one of three replicas once in 190,000 times
_RANGES = (
    "SELECT range_id, replicas, learner_replicas FROM kwdb_internal.ranges_no_leases WHERE range_type = 'TS_RANGE'"
)


class Readings:
    """Writes random readings, and keeps their number and sum for each device."""

    def __init__(self, addresses, seed):
        self.addresses, self.random = addresses, random.Random(seed)
        self.totals = dict.fromkeys(range(DEVICES), (0, 0))
        self._turn = threading.Lock()
        self._writer = Session(addresses, 60.0)
        self._sent = []  # each INSERT with its Unix time

    @property
    def count(self):
        return sum(count for count, _sum in self.totals.values())

    def execute(self, statement, session=None):
        """Repeat a statement until the database answers. A repeated reading replaces itself."""
        session = session or Session(self.addresses, 60.0)

        def attempt():
            try:
                return [session.execute(statement)]
            except psycopg.Error:
                return None

        return until(f"an answer to {statement[:60]}", attempt, 1500, 0.5)[0]

    def write(self, moments):
        rows = [(moment, self.random.getrandbits(36), device) for device in self.totals for moment in moments]
        values = ",".join(f"('{moment}',{reading},{device})" for moment, reading, device in rows)
        with self._turn:
            self.execute(statement := f"INSERT INTO {TABLE} VALUES {values}", self._writer)
            self._sent.append((time.time(), statement))
            for _moment, reading, device in rows:
                count, total = self.totals[device]
                self.totals[device] = count + 1, total + reading

    def send_again(self, since):
        """Repeat what was written since this Unix time, as devices with a buffer can."""
        with self._turn:
            for statement in (statement for at, statement in self._sent if at >= since):
                self.execute(statement, self._writer)

    def write_history(self, rows):
        """Write so many rows, a minute apart, up to yesterday."""
        end = datetime.now(timezone.utc).replace(microsecond=0) - timedelta(days=1)
        for first in range(0, rows // DEVICES, 100):
            self.write([end - timedelta(minutes=minute) for minute in range(first, first + 100)])

    def writing(self):
        """Let each device write about twice a second during the block."""
        return repeating(lambda: self.write([datetime.now(timezone.utc).isoformat(timespec="milliseconds")]), 0.5)

    def read_placement(self, session=None):
        """Return the nodes with the replicas of each range, and those that are receiving it."""
        rows = self.execute(_RANGES, session)
        return {number: (set(nodes), set(learners or ())) for number, nodes, learners in rows}

    @contextmanager
    def _reading_random_replicas(self):
        self.execute(f"SET CLUSTER SETTING {_RANDOM_REPLICA} = 0.000001")
        try:
            yield
        finally:
            self.execute(f"SET CLUSTER SETTING {_RANDOM_REPLICA} = DEFAULT")

    def find_wrong_devices(self):
        """Return the devices for which some replica has other values than the ledger, or cannot be read.

        A replica that moves or catches up gives short answers too, so a difference counts only if it stays.
        """
        with self._turn, self._reading_random_replicas():
            wrong = self._compare_with_random_replicas()
            for _again in range(2):
                time.sleep(20 * bool(wrong))
                wrong = wrong and wrong & self._compare_with_random_replicas()
        return sorted(wrong)

    def _compare_with_random_replicas(self):
        session, wrong = Session(self.addresses, 60.0), set()
        for _read in range(_READS):
            try:
                rows = session.execute(f"SELECT device, count(reading), sum(reading) FROM {TABLE} GROUP BY device")
            except psycopg.Error:
                rows = []
            found = {device: (count, total) for device, count, total in rows}
            wrong |= {device for device in self.totals if found.get(device) != self.totals[device]}
        return wrong
