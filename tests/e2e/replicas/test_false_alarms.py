# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""On the real database: no check calls a replica of a healthy cluster damaged or suspect, whatever its users do."""

import itertools
from collections import Counter
from datetime import datetime, timedelta, timezone

import pytest

from tests.e2e.replicas.cluster import Site
from tests.e2e.replicas.readings import COLUMNS
from tests.support.background import repeating
from tests.support.kind.kindlab import IMAGE, until

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("series", "status"),
    pytest.mark.part("replicas-healthy"),
    pytest.mark.needs("real"),
]
CHECKS = 200


def list_changes():
    """Yield statements without end: late rows, overwritten ones, deletions, and rows that are about to expire."""
    for number in itertools.count():
        now, device = datetime.now(timezone.utc), number % 40
        late = ",".join(f"('{now - timedelta(hours=hour):%F %H:00}',{number},{device})" for hour in range(200))
        yield f"INSERT INTO plant.changing VALUES {late}"
        yield f"INSERT INTO plant.expiring VALUES {','.join(f'(now(),{number},{each})' for each in range(40))}"
        if number % 7 == 0:
            yield f"DELETE FROM plant.changing WHERE device = {(device + 20) % 40}"
        if number % 5 == 0:
            yield f"DELETE FROM plant.changing WHERE device = {device} AND ts < '{now - timedelta(hours=100)}'"


def test_no_check_of_a_healthy_cluster_has_a_finding(place):
    site, checks, changes = Site(place, IMAGE, seed=1), [], list_changes()
    site.readings.execute(f"CREATE TABLE plant.changing {COLUMNS}")
    site.readings.execute(f"CREATE TABLE plant.expiring {COLUMNS} RETENTIONS 60s")
    site.readings.write_history(200_000)
    site.await_calm()
    with (
        site.readings.writing(),
        repeating(lambda: site.readings.execute(next(changes)), 0.5),
        repeating(lambda: checks.append(site.check_replicas()), 0.5),
    ):
        site.must_play("scale", replicas=5)
        site.must_play("restart")
        site.must_play("scale", replicas=3)
        site.must_play("restart")
        until(f"{CHECKS} checks", lambda: sum(map(bool, checks)) >= CHECKS, 2400, 1)
    print(
        Counter(check.get("answer") for check in checks),
        Counter(gap for check in checks for gap in check.get("gaps", ())),
    )
    assert [check for check in checks if check.get("nodes")] == []
    assert sum(check.get("answer") == "equal" for check in checks) > CHECKS / 2
