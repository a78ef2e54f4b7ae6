# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""On the real database: the power fails at seeded random moments while devices write, and all rows are compared by value.

Each cluster loses power twice: before any restart, and after that first one. Even seeds run the older release, odd ones
the newer. KAIWUDB_POWER_SEEDS=15 makes that 30 failures of all machines, and 10 of one.
"""

import os
import random
import time
from contextlib import ExitStack, suppress

import psycopg
import pytest

from tests.support.kind.kindlab import IMAGE, UPGRADE_IMAGE, temporary_place, until
from tests.support.kind.plant import NAME, Plant
from tests.support.kind.power import Writers, disks_for_volumes, without_power

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.independent,
    pytest.mark.subjects("series"),
    pytest.mark.part("power"),
    pytest.mark.needs("alone", "docker", "real"),
]
SEEDS = int(os.environ.get("KAIWUDB_POWER_SEEDS", "2"))
LATEST_MOMENT = 75  # seconds; the database writes a checkpoint every minute
KNOWN_LOSS = {"3.2.1": 20}  # by release: it can lose rows of the last statement, whatever its settings are


@pytest.fixture
def deploy(tmp_path):
    """Return a function that creates a production cluster whose devices have all written once."""
    with ExitStack() as disks, temporary_place(tmp_path) as place:
        disks.enter_context(disks_for_volumes(place.local_path))

        def create(seed, **options):
            plant = Plant(place, **{"image": (IMAGE, UPGRADE_IMAGE)[seed % 2], **options})
            plant.play("deploy")
            plant.create_table()
            plant.hand_out_logins()
            writers = Writers(plant, seed)
            with plant.connect() as connection:
                writers.write(connection, range(writers.devices))
            until("every range has three replicas", lambda: is_replicated(plant), 300, 2)
            return plant, writers

        yield create


def is_replicated(plant):
    return not plant.sql("SELECT range_id FROM kwdb_internal.ranges_no_leases WHERE array_length(replicas, 1) < 3")


def list_machines(plant):
    return [plant.place.kube_node_of_volume(NAME, ordinal) for ordinal in range(3)]


def count_lost_rows_once_serving(plant, writers, ready=3):
    """Wait until the cluster takes a row and answers, and count. Raise AssertionError if it does not within 4 minutes."""

    def count():
        with suppress(psycopg.Error):
            return plant.place.ready_count(NAME) >= ready and plant.try_to_write() and [writers.count_lost_rows()]

    return until("the cluster serves", count, 240, 2)[0]


def cut_all_twice(plant, writers, seed):
    """Yield the number of lost rows after each failure of all machines."""
    for moment in random.Random(seed).sample(range(2, LATEST_MOMENT), 2):
        with ExitStack() as outage, writers.writing():
            time.sleep(moment)
            outage.enter_context(without_power(list_machines(plant), plant.place.local_path))
        lost = count_lost_rows_once_serving(plant, writers)
        print(f"power failure of all, seed {seed}, after {moment} s: {lost} of {len(writers.acknowledged)} rows lost")
        yield lost


@pytest.mark.parametrize("seed", range(SEEDS))
def test_failure_of_all_machines_loses_no_more_than_the_release_is_known_to(deploy, seed):
    plant, writers = deploy(seed)
    assert max(cut_all_twice(plant, writers, seed)) <= KNOWN_LOSS.get(plant.options["image"].rpartition(":")[2], 0)
    assert "every node syncs rows of time series" in plant.play("status")


@pytest.mark.parametrize("seed", range(max(1, SEEDS // 3)))
def test_failure_of_one_machine_loses_no_row(deploy, seed):
    """Count during the second outage, too: then the node that lost power first has to answer for its rows."""
    plant, writers = deploy(seed)
    chance, counts = random.Random(seed), []
    for machine in chance.sample(list_machines(plant), 2):
        with writers.writing():
            time.sleep(moment := chance.randrange(2, LATEST_MOMENT))
            with without_power([machine], plant.place.local_path):
                counts.append(count_lost_rows_once_serving(plant, writers, ready=2))
        counts.append(count_lost_rows_once_serving(plant, writers))
        print(f"power failure of one, seed {seed}, after {moment} s: {counts[-2:]} of {len(writers.acknowledged)} lost")
    assert counts == [0, 0, 0, 0]


def test_control_with_the_defaults_of_the_database_loses_rows_or_stays_down(deploy):
    plant, writers = deploy(0, durability="fast")
    assert "a power failure can lose the last minute" in plant.play("status")
    with pytest.raises(AssertionError, match=r"rows are lost|the cluster serves"):
        assert not any(cut_all_twice(plant, writers, 0)), "rows are lost"
