# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""On the real database: `status` recognises damaged stores, and the commands that it prints end the outage."""

import re
import shlex

import pytest

from tests.support.kind.kindlab import on_node, until
from tests.support.kind.plant import NAME, Plant

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("replacement", "series"),
    pytest.mark.part("damaged-stores"),
    pytest.mark.needs("docker", "real"),
]
# What a power failure can leave of a file that was never synced. Both 3.2.1 and 3.2.2 crash on it at every start.
EMPTY_A_FILE = ': > "$1/kwbase.start_mode"'


@pytest.fixture(scope="module")
def plant(place):
    plant = Plant(place)
    plant.play("deploy")
    plant.create_table()
    plant.hand_out_logins()
    return plant


@pytest.fixture(scope="module")
def rows(plant):
    written = plant.write_history(range(2))
    lacking = "SELECT range_id FROM kwdb_internal.ranges_no_leases WHERE array_length(replicas, 1) < 3"
    until("every range has three replicas", lambda: not plant.sql(lacking), 300, 2)
    plant.play("backup")
    return set(written)


def damage_and_cure(plant, ordinals):
    """Damage the stores of these pods, run the commands that `status` prints, and return their playbooks."""
    place = plant.place
    stores = {place.directory(NAME, ordinal): place.kube_node_of_volume(NAME, ordinal) for ordinal in ordinals}
    for directory, worker in stores.items():
        on_node(worker, "sh", "-c", EMPTY_A_FILE, "sh", directory)
    pods = [f"{NAME}-{ordinal}" for ordinal in ordinals]
    place.kubectl("delete", "pod", *pods, "--grace-period=1")

    def read_cure():
        status = plant.play("status")
        return f"damaged  {', '.join(pods)}:" in status and re.findall(
            r"^ +ansible-playbook (.*)", status, re.MULTILINE
        )

    commands = until("status names the damaged stores", read_cure, 300, 5)
    for command in commands:
        print(place.playbook(*shlex.split(command), seconds=900))
    for directory, worker in stores.items():
        assert on_node(worker, "sh", "-c", 'ls -d "$1"?*/tsdb', "sh", directory), "the old store is kept"
    return [re.search(r"kaiwudb\.kubernetes\.(\w+)", command)[1] for command in commands]


def read_rows(plant):
    with plant.connect() as connection:
        connection.execute("SET extra_float_digits = 3")
        return set(connection.execute("SELECT * FROM measurements").fetchall())


def test_one_damaged_store_is_replaced(plant, rows):
    assert damage_and_cure(plant, [1]) == ["replace_node"]
    assert read_rows(plant) == rows
    assert "3 of 3 nodes live" in plant.play("status")


def test_majority_of_damaged_stores_is_rebuilt_from_the_backup(plant, rows):
    assert damage_and_cure(plant, [0, 2]) == ["remove", "rebuild"]
    assert read_rows(plant) == rows
    assert "every node syncs" in plant.play("status")
