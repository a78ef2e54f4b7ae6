# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A cluster of 3.2.1 to which devices write, for the tests of snapshots and rollbacks."""

import re
import shlex
from contextlib import contextmanager

from tests.lab.runner import database
from tests.support.devices import Devices
from tests.support.kind.kindlab import REPO, temporary_place, until
from tests.support.kind.plant import NAME, Plant
from tests.support.kind.snapshot_storage import list_volumes, plain_disks

OLD, NEW = database.list_pair()
TABLE = "(ts TIMESTAMPTZ NOT NULL, reading FLOAT8) TAGS (device INT NOT NULL) PRIMARY TAGS (device)"
SNAPSHOT = "kaiwudb.kubernetes.snapshot"
UPGRADE = {"image": NEW, "upgrade_snapshot": True}
ROLL_BACK = {"image": OLD, "confirm": NAME}
SINGLE_NODE = {"single_node": True, "replicas": 1}


@contextmanager
def plant_with_devices(home, storage=plain_disks, release=REPO, **more):
    """Yield an insecure cluster of the old release, and the devices that write to it.

    `release` is the collection that runs the playbooks.
    """
    with temporary_place(home, release=release) as place, storage(place) as options:
        if release != REPO:
            place.collections = release.parents[2]
        unused = dict.fromkeys(
            ("outside", "outside_port", "outside_hosts", "databases", "users", "grants", "backup_key")
        )
        plant = Plant(place, **unused, **options, image=OLD, security="insecure", service_type="NodePort")
        plant.options |= {"waive": ["ranges_steady"], **more}
        plant.play("deploy")
        plant.sql(
            f"CREATE TS DATABASE plant; CREATE TABLE plant.meters {TABLE}; CREATE TABLE plant.history {TABLE};"
            "INSERT INTO plant.history VALUES ('2026-01-01', 1, 1), ('2026-01-02', 2, 1);"
            "CREATE DATABASE shop; CREATE TABLE shop.pumps (id INT PRIMARY KEY, state STRING);"
            "CREATE TABLE shop.halls (id INT PRIMARY KEY); INSERT INTO shop.pumps VALUES (1, 'old')"
        )
        if not more.get("single_node"):
            place.await_full_replication(NAME)
        devices = Devices(place.addresses(f"{NAME}-public")[0], "plant.meters")
        devices.start()
        try:
            yield plant, devices
        finally:
            devices.finish()


def assert_serves_with_all_values(plant, devices, image):
    written = len(devices.moments)
    until("the devices write", lambda: len(devices.moments) > written + 5, 120)
    sent, lost = devices.compare()
    print(f"{image}: {lost} of {sent} values lost, longest pause of the devices {devices.longest_gap:.0f} s")
    devices.longest_gap = 0.0
    assert lost == 0
    assert plant.place.images(NAME) == [image] * plant.options.get("replicas", 3)


def assert_no_snapshot_is_left(place):
    assert not place.journal(NAME)["snapshot"]
    for pod in place.pods(NAME):
        assert SNAPSHOT not in place.exec(pod, "ls", "/kaiwudb/deploy/kaiwudb-container")


def assert_only_volumes_of_pods_are_left(place):
    """Check that a rollback with VolumeSnapshots leaves nothing to pay for, now or when the claims are deleted."""
    count = len(place.pods(NAME))
    until("the VolumeSnapshots are deleted", lambda: not place.get("volumesnapshots"), pause=1)
    until("the other volumes are deleted", lambda: len(list_volumes(place)) == count)
    assert len(place.get("persistentvolumeclaims")) == count
    assert {volume["spec"]["persistentVolumeReclaimPolicy"] for volume in list_volumes(place)} == {"Delete"}


def run_printed_command(place, output, introduction):
    """Run the command that a playbook has printed after these words."""
    pattern = rf'{introduction}: ansible-playbook (.*? kaiwudb\.kubernetes\.\w+( -e [^\s"]+)*)'
    command = re.search(pattern, " ".join(output.split()))
    assert command, output
    print(place.playbook(*shlex.split(command[1]), seconds=900))


def list_capacities(place):
    return [claim["status"]["capacity"]["storage"] for claim in place.get("persistentvolumeclaims")]
