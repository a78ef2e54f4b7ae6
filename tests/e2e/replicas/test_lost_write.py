# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""On the real database: a killed node loses its last writes, and no other replica has these rows."""

import time
from datetime import datetime, timezone

import pytest

from tests.e2e.replicas.cluster import LOST_WRITE, NAME, Site
from tests.e2e.replicas.readings import TABLE
from tests.e2e.replicas.schedule import Schedule
from tests.e2e.replicas.wrong_values import kill_and_await_restart
from tests.support.kind.controller_image import build_python_image
from tests.support.kind.kindlab import IMAGE, KWBASE, is_ready, temporary_place, until

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("series"),
    pytest.mark.part("replicas-faults"),
    pytest.mark.needs("docker", "real", "busybox", "psql"),
]


@pytest.fixture
def place(tmp_path):
    with temporary_place(tmp_path) as own:
        yield own


def copy_replicas_of_first_node(site):
    """Move the replicas of the second and third node to the last two. Drained nodes send no copies."""
    leaving = {node: pod for node, pod in site.list_pods_by_node().items() if pod in (f"{NAME}-1", f"{NAME}-2")}
    for pod in leaving.values():
        site.readings.execute("SELECT count(lease_holder) FROM kwdb_internal.ranges")
        site.place.exec(pod, *KWBASE, "node", "drain", "--insecure", check=False)
    site.place.exec(f"{NAME}-0", *KWBASE, "node", "decommission", *map(str, leaving), "--wait=none", "--insecure")

    def have_left():
        return not any(nodes & leaving.keys() for nodes, _learners in site.readings.read_placement().values())

    until("the replicas have moved", have_left, 300, 1)


def lose_last_write(site, is_lost=None):
    """Kill the first node after a write. Try several times, because a checkpoint may come between the two."""
    readings = site.readings

    def lacks_rows():
        return readings.execute(f"SELECT count(*) FROM {TABLE}")[0][0] < readings.count

    for _attempt in range(4):
        readings.write([datetime.now(timezone.utc).isoformat(timespec="milliseconds")])
        kill_and_await_restart(site, f"{NAME}-0")
        if (is_lost or lacks_rows)():
            return
    pytest.skip("this release does not lose its last write")


def test_equal_counts_are_no_proof_if_all_replicas_come_from_a_crashed_node(place):
    site = Site(place, IMAGE, seed=1)
    readings = site.readings
    readings.write_history(10_000)
    readings.execute("SET CLUSTER SETTING kv.allocator.ts_consider_rebalance.enabled = false")
    site.must_play("scale", replicas=5)
    began = time.time()
    lose_last_write(site, lambda: site.check_replicas()["answer"] == "damaged")

    copy_replicas_of_first_node(site)
    check = site.check_replicas()
    assert (check["answer"], check["rows"] < readings.count) == ("unknown", True)
    assert check["crashes"]

    readings.send_again(began)
    site.accept_values()
    assert (site.check_replicas()["answer"], readings.find_wrong_devices()) == ("equal", [])


def test_backup_and_alert_know_of_a_lost_write_after_a_restart(place, tmp_path):
    site = Site(place, IMAGE, seed=1, replicas=1, single_node=True)
    readings = site.readings
    backup = {"backup_location": tmp_path / "backups", "backup_keep": 1}
    began = time.time()
    readings.write([datetime.now(timezone.utc).isoformat(timespec="milliseconds")])
    site.must_play("backup", **backup)
    lose_last_write(site)

    assert LOST_WRITE in site.must_play("restart")
    assert "stays, because it may have rows" in site.must_play("backup", **backup)
    restored = site.must_play("restore", backup_location=backup["backup_location"], restore_databases=f"{NAME}=copy")
    assert "not restored: perhaps the last rows from before a crash" in restored
    has_succeeded, output = site.run(site.build_command("status", alert=True))
    assert (has_succeeded, LOST_WRITE in output) == (False, True)

    readings.send_again(began)
    site.accept_values()
    output = site.must_play("backup", **backup)
    assert ("deleted backup" in output, "stays" in output) == (True, False)
    assert (site.check_replicas()["answer"], readings.find_wrong_devices()) == ("equal", [])


def test_scheduled_backups_know_of_a_lost_write_after_a_change_of_durability(place, tmp_path):
    build_python_image("python:3.13", tmp_path / "root")
    site = Site(place, IMAGE, seed=1, replicas=1, single_node=True)
    site.readings.write_history(1_000)
    schedule = Schedule(site)
    [before] = schedule.list_backups()
    lose_last_write(site)
    assert f"backup {before} stays, because a node has started" in schedule.back_up()

    site.options["durability"] = "fast"
    assert LOST_WRITE in site.must_play("deploy")
    assert f"backup {before} stays, because it may have rows" in schedule.back_up()
    site.accept_values()
    assert LOST_WRITE not in schedule.back_up()
    assert len(schedule.list_backups()) == 1


def test_kept_volumes_know_of_a_lost_write(place):
    site = Site(place, IMAGE, seed=1, replicas=1, single_node=True, deletion_protection=False)
    lose_last_write(site)
    site.must_play("remove")
    assert LOST_WRITE in site.must_play("deploy")
    assert site.check_replicas()["answer"] == "unknown"
    site.accept_values()
    assert site.check_replicas()["answer"] == "equal"


def test_clean_stops_raise_no_alarm_but_the_crash_of_a_deleted_pod_does(place):
    site = Site(place, IMAGE, seed=1, replicas=1, single_node=True)
    pod = f"{NAME}-0"
    with site.readings.writing():
        for playbook in ("restart", "stop", "start"):
            assert LOST_WRITE not in site.must_play(playbook)
    assert (site.check_replicas()["answer"], site.readings.find_wrong_devices()) == ("equal", [])

    lose_last_write(site)
    place.kubectl("delete", "pod", pod)
    until("a new pod is ready", lambda: (new := place.get("pod", pod)) and is_ready(new), 300, 1)
    site.await_calm()
    assert site.check_replicas()["crashes"]


def test_restart_reports_a_kill_at_the_end_of_the_grace_period(place):
    site = Site(place, IMAGE, seed=1, replicas=1, single_node=True, termination_grace_period=6)
    with site.readings.writing():
        output = site.must_play("restart")
    if LOST_WRITE not in output and not site.readings.find_wrong_devices():
        pytest.skip("this release does not lose its last write")
    assert LOST_WRITE in output


def test_discarded_write_ahead_log_is_reported_in_the_default_mode(place):
    site = Site(place, IMAGE, seed=1, replicas=1, single_node=True, durability="fast")
    execute = site.readings.execute
    execute(f"CREATE TABLE {NAME}.narrow (ts TIMESTAMPTZ NOT NULL, v INT) TAGS (d INT NOT NULL) PRIMARY TAGS (d)")
    execute(f"INSERT INTO {NAME}.narrow VALUES " + ",".join(f"(1700000000001,1,{device})" for device in range(1, 61)))
    kill_and_await_restart(site, f"{NAME}-0")
    if execute(f"SELECT count(*) FROM {NAME}.narrow")[0][0] == 60:
        pytest.skip("this release can parse its write-ahead log")
    assert site.check_replicas()["crashes"]
