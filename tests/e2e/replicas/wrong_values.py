# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Provokes the fault of KWDB that gives devices the values of others."""

import time
from datetime import datetime, timezone

from tests.e2e.replicas.cluster import NAME
from tests.e2e.replicas.readings import TABLE
from tests.support.kind.kindlab import until
from tests.support.kind.lostnodes import kill_container

INTERVAL = "ts.wal.checkpoint_interval"


def kill_and_await_restart(site, pod):
    def count_restarts():
        return site.place.get("pod", pod)["status"]["containerStatuses"][0]["restartCount"]

    before = count_restarts()
    kill_container(site.place.get("pod", pod))
    until("a new container", lambda: count_restarts() > before)
    site.await_calm()


def mix_up_devices(site, ordinals, *, adds_rows=False):
    readings = site.readings
    readings.execute(f"SET CLUSTER SETTING {INTERVAL} = '10m'")
    time.sleep(65)  # the running interval ends first, and the database tells that only in its log
    for _write in range(10):
        readings.write([datetime.now(timezone.utc).isoformat(timespec="milliseconds")])
    for device in range(80, 100):
        if adds_rows:  # no other device has a row of this moment
            readings.execute(f"INSERT INTO {TABLE} VALUES (now(), 1, {device})")
        readings.execute(f"DELETE FROM {TABLE} WHERE device = {device}")
        del readings.totals[device]
    for ordinal in ordinals:
        kill_and_await_restart(site, f"{NAME}-{ordinal}")
    readings.execute(f"SET CLUSTER SETTING {INTERVAL} = DEFAULT")
