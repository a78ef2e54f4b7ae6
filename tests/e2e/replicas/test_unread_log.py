# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""On the real database: a node has wrong values, but its log cannot be read."""

import re

import pytest

from tests.e2e.replicas.cluster import NAME, Site
from tests.e2e.replicas.readings import COLUMNS, TABLE
from tests.e2e.replicas.wrong_values import mix_up_devices
from tests.support.kind.kindlab import IMAGE, on_node, temporary_place

OTHER_TABLE = "works.pumps"
pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("series", "backups"),
    pytest.mark.part("replicas-faults"),
    pytest.mark.needs("docker", "real"),
]


@pytest.fixture
def place(tmp_path):
    with temporary_place(tmp_path) as own:
        yield own


def rename_in_store(place, old, new):
    store = place.directory(NAME, 0)
    on_node(place.kube_node_of_volume(NAME, 0), "mv", f"{store}/{old}", f"{store}/{new}")


def back_up_before_and_after_fault(place):
    """Return the site, the option for the location, and the names of both backups. No finding is stored."""
    site = Site(place, IMAGE, seed=1)
    site.readings.write_history(10_000)
    site.readings.execute("CREATE TS DATABASE works")
    site.readings.execute(f"CREATE TABLE {OTHER_TABLE} {COLUMNS}")
    site.readings.execute(f"INSERT INTO {OTHER_TABLE} VALUES (now(), 1, 1)")
    location = {"backup_location": place.home / "backups"}
    site.must_play("backup", **location)
    mix_up_devices(site, [0])
    if site.check_replicas()["answer"] == "equal":
        pytest.skip("this release does not mix up devices")
    rename_in_store(place, "logs", "hidden")
    output = site.must_play("backup", backup_keep=1, **location)
    assert (f"could not read the log of {NAME}-0" in output, "deleted backup" in output) == (True, False)
    rename_in_store(place, "hidden", "logs")
    [good, wrong] = sorted(path.parent.name for path in location["backup_location"].rglob("manifest.json"))
    return site, location, good, wrong


def assert_latest_is_refused(site, playbook, good, **options):
    has_succeeded, output = site.run(site.build_command(playbook, **options))
    assert (has_succeeded, f"kaiwudb_restore_backup={good}" in output) == (False, True)


def read_totals(site, table):
    rows = site.readings.execute(f"SELECT device, count(reading), sum(reading) FROM {table} GROUP BY device")
    return {device: (count, total) for device, count, total in rows}


def test_good_backup_stays_and_the_later_one_stays_suspect_after_the_repair(place):
    site, location, good, wrong = back_up_before_and_after_fault(place)
    assert_latest_is_refused(site, "verify_backup", good, verify_namespace=place.namespace, **location)

    site.must_play("replace_node", node=f"{NAME}-0")
    assert_latest_is_refused(site, "restore", good, restore_tables=f"{TABLE}={TABLE}_latest", **location)
    assert "IT MAY HAVE WRONG VALUES" in site.must_play("status", **location)
    assert re.search(rf"{wrong} .*INCOMPLETE", site.must_play("backups", **location))
    site.must_play("backup", **location)
    assert [path.parent.name for path in location["backup_location"].rglob("suspect-*.json")] == [wrong]

    place.patch("configmap", f"{NAME}-journal", {"data": {"suspect-periods": None}})
    output = site.must_play("restore", restore_tables=f"{TABLE}={TABLE}_wrong", restore_backup=wrong, **location)
    assert f"backup {wrong} may have wrong or too few values in {TABLE}" in output
    output = site.must_play("restore", restore_tables=f"{TABLE}={TABLE}_latest", **location)
    assert "may have wrong" not in output
    assert read_totals(site, f"{TABLE}_latest") == site.readings.totals


def test_restore_finds_the_fault_of_a_dropped_table_in_the_logs_and_doubts_the_others_too(place):
    site, location, good, _wrong = back_up_before_and_after_fault(place)
    site.readings.execute(f"DROP TABLE {TABLE}")
    assert_latest_is_refused(site, "restore", good, restore_tables=TABLE, **location)
    assert_latest_is_refused(site, "restore", good, restore_tables=f"{OTHER_TABLE}={OTHER_TABLE}_latest", **location)


@pytest.mark.parametrize("is_stopped", [False, True])
def test_rebuild_refuses_the_suspect_backup_of_a_removed_cluster(place, is_stopped):
    site, location, good, _wrong = back_up_before_and_after_fault(place)
    if is_stopped:
        site.must_play("stop")
    output = site.must_play("remove", deletion_protection=False, volumes="wipe")
    assert ("has marked 1 backup" in output, "cannot read the logs" in output) == (True, is_stopped)
    assert_latest_is_refused(site, "rebuild", good, **location)


def hide_log_of_extra_rows(place):
    """Return a site whose first node has extra rows, and a new log that does not show their cause."""
    site = Site(place, IMAGE, seed=1)
    site.readings.write_history(10_000)
    mix_up_devices(site, [0], adds_rows=True)
    if site.check_replicas()["answer"] == "equal":
        pytest.skip("this release does not mix up devices")
    rename_in_store(place, "logs", "hidden")
    has_succeeded, output = site.run(site.build_command("restart"))
    assert (has_succeeded, "its log is incomplete" in output) == (False, True)
    return site


def test_extra_rows_are_blamed_on_their_node_once_its_old_log_is_back(place):
    site = hide_log_of_extra_rows(place)
    store = place.directory(NAME, 0)
    on_node(place.kube_node_of_volume(NAME, 0), "sh", "-c", 'cp "$1"/hidden/TsEngine.*.log "$1/logs"', "sh", store)
    assert [node["pod"] for node in site.check_replicas()["nodes"]] == [f"{NAME}-0"]
    site.must_play("replace_node", node=f"{NAME}-0")
    assert (site.check_replicas()["answer"], site.readings.find_wrong_devices()) == ("equal", [])


def test_sound_nodes_are_not_replaced_for_extra_rows_whose_log_is_lost(place):
    site = hide_log_of_extra_rows(place)
    has_succeeded, output = site.run(site.build_command("replace_node", node=f"{NAME}-1"))
    assert (has_succeeded, "Replace no node before" in output) == (False, True)
    site.must_play("replace_node", node=f"{NAME}-0", waive="replicas_equal")
    assert (site.check_replicas()["answer"], site.readings.find_wrong_devices()) == ("equal", [])
