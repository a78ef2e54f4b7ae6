# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""On the real database: the power fails at seeded random moments while devices write, and all rows are compared by value.

Each flush of a disk takes 2 ms. KAIWUDB_POWER_FAILURES=30 is the run that proves a release for the mode `journal`.
"""

import os
import random
import time
from contextlib import ExitStack, suppress

import psycopg
import pytest

from tests.support.kind.kindlab import UPGRADE_IMAGE, temporary_place, until
from tests.support.kind.plant import NAME, Plant
from tests.support.kind.power import Writers, disks_for_volumes

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.independent,
    pytest.mark.subjects("series"),
    pytest.mark.part("power"),
    pytest.mark.needs("alone", "docker", "real"),
]
FAILURES = int(os.environ.get("KAIWUDB_POWER_FAILURES", "6"))
EARLY = (0, 8)  # seconds after the cluster serves again; the kernel has not yet written the files of the start
LATE = (10, 65)  # the database writes a checkpoint every minute


@pytest.fixture
def deploy(tmp_path):
    """Return a function that creates a production cluster whose devices have all written once."""
    with ExitStack() as stack, temporary_place(tmp_path) as place:

        def create(mount_options, **options):
            disks = stack.enter_context(disks_for_volumes(place.local_path, mount_options))
            plant = Plant(place, image=UPGRADE_IMAGE, **options)
            plant.play("deploy")
            plant.create_table()
            plant.hand_out_logins()
            writers = Writers(plant, seed=0)
            with plant.connect() as connection:
                writers.write(connection, range(writers.devices))
            until("every range has three replicas", lambda: is_replicated(plant), 300, 2)
            return plant, writers, disks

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

    return until("the cluster serves", count, 240, 1)[0]


def cut_all(plant, writers, disks, failures):
    """Cut the power of all machines again and again, every second time soon after their start. Yield the lost rows."""
    chance, machines = random.Random(0), list_machines(plant)
    started = time.monotonic()
    with writers.writing():
        for number in range(failures):
            time.sleep(chance.uniform(*(EARLY if number % 2 else LATE)))
            uptime = time.monotonic() - started
            with disks.without_power(machines):
                started = time.monotonic()
            lost = count_lost_rows_once_serving(plant, writers)
            print(
                f"power failure of all, {uptime:.0f} s after a start: {lost} of {len(writers.acknowledged)} rows lost"
            )
            yield lost


def cut_each(plant, writers, disks):
    """Cut the power of one machine after the other. Yield the lost rows while the others have to answer for it."""
    for machine in list_machines(plant):
        with writers.writing(), disks.without_power([machine]):
            lost = count_lost_rows_once_serving(plant, writers, ready=2)
        print(f"power failure of {machine}: {lost} of {len(writers.acknowledged)} rows lost")
        yield lost
        yield count_lost_rows_once_serving(plant, writers)


def test_journal_loses_no_row_of_known_and_new_devices(deploy):
    plant, writers, disks = deploy("data=journal", durability="journal")
    writers.share_with_new_device = 0.1
    assert not any(cut_all(plant, writers, disks, FAILURES))
    assert not any(cut_each(plant, writers, disks))
    until("the last node has the level", lambda: "not in force" not in plant.play("status"), 120, 1)


def test_sync_loses_no_row_of_known_devices(deploy):
    plant, writers, disks = deploy("data=ordered")
    with writers.writing():  # they send more than this disk takes
        until("status names the disk", lambda: "WAITED FOR THE DISK" in plant.play("status"), 120, 1)
    assert not any(cut_all(plant, writers, disks, FAILURES // 3))
    assert not any(cut_each(plant, writers, disks))
    until("the last node has the level", lambda: "acknowledges them (sync)" in plant.play("status"), 120, 1)


def count_history_lost_after_starts(plant, writers, disks):
    """Write rows of an older partition. Then cut the power soon after each start, and yield how many of them are lost."""
    machines = list_machines(plant)
    writers.acknowledged = {
        (ts, value, device) for ts, value, _other_value, device, _site in plant.write_history([24 * 30])
    }
    for level in (3, 2):  # each change writes a checkpoint
        plant.sql(f"SET CLUSTER SETTING ts.wal.wal_level = {level}")
    disks.run(machines, 'sync -f "$1"')
    for _number in range(1 + FAILURES // 3):
        with disks.without_power(machines):
            started = time.monotonic()
        lost = count_lost_rows_once_serving(plant, writers)
        print(
            f"power failure of all: {lost} older rows lost, counted {time.monotonic() - started:.0f} s after the start"
        )
        yield lost


def test_fast_keeps_older_partitions(deploy):
    assert not any(count_history_lost_after_starts(*deploy("data=ordered", durability="fast")))


def test_control_with_the_defaults_of_the_database_loses_older_partitions_or_stays_down(deploy):
    cluster = deploy("data=ordered", durability="fast", settings={"ts.force_sync_file.enabled": False})
    with pytest.raises(AssertionError, match=r"rows are lost|the cluster serves"):
        assert not any(count_history_lost_after_starts(*cluster)), "rows are lost"
