# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""On the real database: a node has wrong values, but a backup cannot read its log."""

import re

import pytest

from tests.e2e.replicas.cluster import NAME, Site
from tests.e2e.replicas.readings import TABLE
from tests.e2e.replicas.wrong_values import mix_up_devices
from tests.support.kind.kindlab import IMAGE, on_node

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("series", "backups"),
    pytest.mark.part("replicas-faults"),
    pytest.mark.needs("docker", "real"),
]


def rename_in_store(place, old, new):
    store = place.directory(NAME, 0)
    on_node(place.kube_node_of_volume(NAME, 0), "mv", f"{store}/{old}", f"{store}/{new}")


def test_good_backup_stays_and_a_restore_of_the_later_one_warns(place):
    site = Site(place, IMAGE, seed=1)
    site.readings.write_history(10_000)
    location = {"backup_location": place.home / "backups"}
    site.must_play("backup", **location)
    mix_up_devices(site, [0])
    if site.check_replicas()["answer"] == "equal":
        pytest.skip("this release does not mix up devices")
    rename_in_store(place, "logs", "hidden")
    output = site.must_play("backup", backup_keep=1, **location)
    assert (f"could not read the log of {NAME}-0" in output, "deleted backup" in output) == (True, False)
    rename_in_store(place, "hidden", "logs")
    site.must_play("status")
    output = site.must_play("restore", restore_tables=f"{TABLE}={TABLE}_restored", **location)
    assert re.search(rf"backup \S+ may have wrong values in {TABLE}", output)
    output = site.must_play("verify_backup", verify_namespace=place.namespace, **location)
    assert re.search(rf"backup \S+ may have wrong values in {TABLE}", output)
    assert not list(location["backup_location"].rglob("verified-*.json"))
