# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""On the real database: three of five nodes have wrong values, and most ranges have only one sound replica.

The first victim has no replica of these ranges. If it were replaced first, its new node would attract copies from the
two others, in the place of the sound ones. A backup is the first to notice them, and fails. The one after the
repairs has the right values.
"""

from contextlib import suppress

import psycopg
import pytest

from tests.e2e.replicas.cluster import NAME, Site, find_printed_repair, playbook_of
from tests.e2e.replicas.readings import TABLE
from tests.e2e.replicas.wrong_values import mix_up_devices
from tests.support.kind.kindlab import IMAGE, until
from tests.support.workload.client import Session

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("replacement", "series", "backups"),
    pytest.mark.part("replicas-faults"),
    pytest.mark.needs("docker", "real"),
]
VICTIMS = (0, 3, 4)  # ordinals, in the order of their deaths
FIRST_RANGE, OTHER_RANGES = (0, 1, 2), (1, 3, 4)
REBALANCING = "kv.allocator.ts_consider_rebalance.enabled"
MOST_REPAIRS = 6


def place_replicas(site):
    """Move each replica that is out of place once. Return whether none was."""
    node_of = {pod: node for node, pod in site.list_pods_by_node().items()}
    is_in_place = True
    for index, (number, (nodes, _learners)) in enumerate(sorted(site.readings.read_placement().items())):
        wanted = {node_of[f"{NAME}-{ordinal}"] for ordinal in (OTHER_RANGES if index else FIRST_RANGE)}
        is_in_place &= nodes == wanted
        for old, new in zip(nodes - wanted, wanted - nodes, strict=False):
            with suppress(psycopg.Error):
                Session(site.readings.addresses, 30.0).execute(f"SELECT relocate_range({number}, {old}, {new})")
    return is_in_place


def test_printed_repairs_keep_the_last_sound_replicas(place):
    site = Site(place, IMAGE, seed=1)
    site.must_play("scale", replicas=5)
    site.readings.execute(f"SET CLUSTER SETTING {REBALANCING} = false")
    site.readings.write_history(10_000)
    backups = {"backup_location": place.home / "backups", "backup_keep": 1}
    assert "could not read" not in site.must_play("backup", **backups)
    until("the replicas are in place", lambda: place_replicas(site), 300, 2)
    mix_up_devices(site, VICTIMS)
    if not (wrong := site.readings.find_wrong_devices()):
        pytest.skip("this release does not mix up devices")
    print(f"{len(wrong)} devices have wrong values")
    has_succeeded, output = site.run(site.build_command("backup", **backups))
    assert (has_succeeded, "is suspect" in output, "deleted backup" in output) == (False, True, False)
    site.readings.execute(f"SET CLUSTER SETTING {REBALANCING} = DEFAULT")
    for _repair in range(MOST_REPAIRS):
        print(site.readings.read_placement(), flush=True)
        command = find_printed_repair(site.run(site.build_command("status"))[1])
        if not command or playbook_of(command) != "replace_node":
            break
        site.run(command)
        site.await_calm()
    assert (site.readings.find_wrong_devices(), command) == ([], None)
    site.must_play("backup", **backups)
    site.must_play("restore", backup_location=backups["backup_location"], restore_tables=f"{TABLE}={TABLE}_restored")
    totals = site.readings.execute(f"SELECT device, count(reading), sum(reading) FROM {TABLE}_restored GROUP BY device")
    assert {device: (count, total) for device, count, total in totals} == site.readings.totals
