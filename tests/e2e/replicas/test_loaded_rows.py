# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""On the real database: a crash during or right after a restore, rebuild or rollback loses none of the loaded rows."""

import csv
import json
from contextlib import contextmanager

import pytest

from tests.e2e.replicas.cluster import NAME, Site, find_printed_repair
from tests.e2e.replicas.readings import TABLE
from tests.e2e.replicas.wrong_values import kill_and_await_restart, mix_up_devices
from tests.support.kind.kindlab import IMAGE, Process, temporary_place, until
from tests.support.kind.lostnodes import kill_container
from tests.support.kind.rollbacks import OLD, ROLL_BACK, UPGRADE

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("series"),
    pytest.mark.part("replicas-faults"),
    pytest.mark.needs("docker", "real", "busybox", "psql"),
]
WAITING = "waiting for a checkpoint"
CRASHED = "has crashed, so the rows of time series are compared again"
ROWS = [(1, device, f"hall {device}") for device in range(1, 61)]


@contextmanager
def single_node(home, image):
    with temporary_place(home) as place:
        options = {"backup_location": str(home / "backups"), "deletion_protection": False}
        yield Site(place, image, seed=1, replicas=1, single_node=True, **options)


def write_rows(site):
    """Fill a table that loses rows in a crash on 3.2.1."""
    columns = "(ts TIMESTAMPTZ NOT NULL, v INT) TAGS (d INT NOT NULL, hall VARCHAR(20)) PRIMARY TAGS (d)"
    site.readings.execute(f"CREATE TABLE {NAME}.narrow {columns}")
    values = ",".join(str((1700000000001, *row)) for row in ROWS)
    site.readings.execute(f"INSERT INTO {NAME}.narrow VALUES {values}")


@pytest.fixture
def site(tmp_path):
    """Yield a single node with a backup of the rows."""
    with single_node(tmp_path, IMAGE) as site:
        write_rows(site)
        site.must_play("backup")
        yield site


def read_rows(site, database):
    lines = site.place.sql(NAME, f"SELECT v, d, hall FROM {database}.narrow ORDER BY d").splitlines()[1:]
    return [(int(value), int(device), hall) for value, device, hall in csv.reader(lines)]


def play_with_crash(site, playbook, *, in_wait, **options):
    """Kill the node when the run begins this wait for a checkpoint. Return the output of the run."""
    process = Process(site.build_command(playbook, **options), site.place.environment(), site.place.home)
    try:
        until("the wait", lambda: process.output.count(WAITING) >= in_wait or not process.running, 600, 0.1)
        kill_container(site.place.get("pod", f"{NAME}-0"))
        until("the end of the run", lambda: not process.running, 900)
    finally:
        print(process.output)
        if process.running:
            process.kill()
    assert "failed=0" in process.output
    return process.output


def test_restored_rows_survive_a_crash_after_the_run_and_one_during_it(site):
    assert CRASHED not in site.must_play("restore", restore_databases=f"{NAME}=after")
    kill_and_await_restart(site, f"{NAME}-0")
    assert read_rows(site, "after") == ROWS

    assert CRASHED in play_with_crash(site, "restore", in_wait=1, restore_databases=f"{NAME}=during")
    assert read_rows(site, "during") == ROWS


def test_rebuilt_history_survives_a_crash_during_the_run(site):
    site.must_play("remove", volumes="wipe")
    assert CRASHED in play_with_crash(site, "rebuild", in_wait=2)
    assert read_rows(site, NAME) == ROWS


@pytest.mark.needs("pair")
def test_newer_rows_survive_a_crash_during_a_rollback(tmp_path):
    with single_node(tmp_path, OLD) as site:
        site.must_play("upgrade", **UPGRADE, waive="ranges_steady")
        write_rows(site)
        assert CRASHED in play_with_crash(site, "upgrade", in_wait=1, **ROLL_BACK, waive="ranges_steady")
        assert read_rows(site, NAME) == ROWS


def reopen_last_phase_of_rebuild(place):
    """Leave the record of a run that was killed just before its end."""
    record = json.loads(place.get("configmap", f"{NAME}-rebuild")["data"]["rebuild"])
    place.patch("configmap", f"{NAME}-rebuild", {"data": {"rebuild": json.dumps(record | {"phase": "deploy"})}})


def test_continued_rebuild_fails_until_the_suspect_node_is_repaired(tmp_path):
    with temporary_place(tmp_path) as place:
        site = Site(place, IMAGE, seed=1, backup_location=str(tmp_path / "backups"), deletion_protection=False)
        site.readings.write_history(10_000)
        site.must_play("backup")
        site.must_play("remove", volumes="wipe")
        assert "replicas equal" in site.must_play("rebuild")
        site.readings.addresses[:] = place.addresses(f"{NAME}-public")
        site.await_calm()
        mix_up_devices(site, [0])
        if site.check_replicas()["answer"] == "equal":
            pytest.skip("this release does not mix up devices")
        reopen_last_phase_of_rebuild(place)
        for _run in range(2):
            has_succeeded, output = site.run(site.build_command("rebuild"))
            assert (has_succeeded, "run the rebuild again after the repair" in output) == (False, True)
        assert site.run(find_printed_repair(output))[0]
        assert "replicas equal" in site.must_play("rebuild")
        assert site.readings.find_wrong_devices() == []


def test_repair_of_a_rebuilt_single_node_restores_the_backup_of_the_rebuild(tmp_path):
    with single_node(tmp_path, IMAGE) as site:
        site.readings.write_history(10_000)
        saved_totals = dict(site.readings.totals)
        site.must_play("backup")
        site.must_play("remove", volumes="wipe")
        site.must_play("rebuild")
        site.readings.addresses[:] = site.place.addresses(f"{NAME}-public")
        mix_up_devices(site, [0])
        reopen_last_phase_of_rebuild(site.place)
        has_succeeded, output = site.run(site.build_command("rebuild"))
        if "replicas suspect" not in output:
            pytest.skip("this release does not mix up devices")
        assert not has_succeeded
        assert not site.run(site.build_command("backup"))[0]  # the new cluster's only backup is suspect
        assert site.run(find_printed_repair(output))[0]
        rows = site.readings.execute(
            f"SELECT device, count(reading), sum(reading) FROM {TABLE}_restored GROUP BY device"
        )
        assert {device: (count, total) for device, count, total in rows} == saved_totals
        site.accept_values()
        site.must_play("rebuild")
