# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Upgrades with a snapshot, their return after a failure, and the end of the snapshot."""

import re
from copy import deepcopy
from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.snapshot import (
    StoreSpace,
    explain_lack_of_room,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import CLOSED
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.growth import DiskForecast
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.snapshot import Method, Snapshot, Stage
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.snapshot_lines import (
    format_snapshot_lines,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import READ_ONLY_SETTING
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_cluster

from tests.support.cluster.factories import JOURNAL, live
from tests.support.cluster.living_world import BEFORE_NEW_ROWS as OLD
from tests.support.cluster.living_world import BROKEN
from tests.support.cluster.living_world import NEW_ROWS as NEW
from tests.support.cluster.runs import failure, killed, refused, run_once
from tests.support.cluster.snapshot_runs import BACK, UP, assert_serves_with_all_rows, build_world_maker, stage_of
from tests.support.cluster.snapshot_world import GIB

UP_TO_BROKEN = {**UP, "image": BROKEN}


@pytest.fixture
def make_world(clock, monkeypatch):
    return build_world_maker(clock, monkeypatch)


@pytest.mark.parametrize(
    ("has_reflinks", "text"),
    [
        (
            True,
            "reflinks: up to 20.0 GiB on each disk, as the database replaces its files; adds about 10 s of downtime",
        ),
        (False, "plain copy: 20.0 GiB on each disk; adds about 2 min of downtime at 200 MB/s"),
    ],
)
def test_plan_names_method_space_and_downtime(make_world, has_reflinks, text):
    world = make_world()
    world.has_reflinks = has_reflinks
    result = run_once(world, options=UP, check=True)
    assert text in "\n".join(result["plan_lines"])
    assert "cannot be undone" not in str(result["warnings"])
    assert world.writes == []


@pytest.mark.parametrize(
    ("prepare", "text"),
    [
        (lambda world: setattr(world, "free", 30 * GIB), "needs 20.0 GiB, but only 15.0 GiB are left"),
        (lambda world: world.settings.pop(READ_ONLY_SETTING), "no read-only mode"),
        (lambda world: world.settings.update({READ_ONLY_SETTING: "true"}), "Somebody has made"),
        (lambda world: world.disk_dies(1), "all nodes to serve"),
    ],
)
def test_impossible_snapshot_is_refused_before_any_write(make_world, prepare, text):
    world = make_world()
    prepare(world)
    with refused("snapshot_possible", text, untouched=world):
        run_once(world, options=UP)


def test_stores_on_one_disk_need_room_together_and_get_that_of_an_earlier_copy():
    stores = [StoreSpace(f"kw-{ordinal}", "w1 1", False, 20, 60, 100) for ordinal in range(3)]
    assert "needs 60 B" in explain_lack_of_room(stores, None)
    assert not explain_lack_of_room(stores, Snapshot(stage=Stage.KEPT, method=Method.COPY, size=10))
    assert not explain_lack_of_room([store._replace(disk=store.pod) for store in stores], None)


def test_killed_upgrade_continues_and_can_be_rolled_back(make_world, kill_at_each_write):
    for _at, world in kill_at_each_write(make_world, lambda world: run_once(world, options=UP)):
        run_once(world, options=UP)
        assert_serves_with_all_rows(world, NEW)
        assert stage_of(world) == "kept" and len(world.copies) == 3


def test_killed_upgrade_can_be_called_off(make_world, kill_at_each_write):
    for _at, world in kill_at_each_write(make_world, lambda world: run_once(world, options=UP)):
        run_once(world, options=BACK)
        assert_serves_with_all_rows(world, OLD)
        assert not world.copies


def upgrade_to_broken_image(world):
    error = failure(run_once, world, options=UP_TO_BROKEN)
    assert (error.reason, error.facts.get("rolled_back")) == ("container_crash", True), error.msg


def test_failed_upgrade_returns_by_itself_even_if_it_is_killed(make_world, kill_at_each_write):
    def run(world):
        try:
            run_once(world, options=UP_TO_BROKEN)
        except TaskError:
            return

    for _at, world in kill_at_each_write(make_world, run):
        upgrade_to_broken_image(world)
        assert_serves_with_all_rows(world, OLD)
        assert not world.copies and not stage_of(world)


@pytest.mark.parametrize("is_killed", [False, True])
@pytest.mark.parametrize("image", [OLD, NEW])
def test_failed_upgrade_keeps_the_stores_to_which_a_direct_client_has_written(make_world, image, is_killed):
    world = make_world()
    world.backups.late_writes, world.failing_pod = ["shop.pumps"], ("kw-2", NEW)
    if is_killed:
        with killed(world, after=lambda: world.images() == {NEW}):
            run_once(world, options=UP)
    with pytest.raises(TaskError, match=r"may have written.*decide on the rollback.*=kw   Streams"):
        run_once(world, options=UP)
    assert (world.images(), stage_of(world)) == ({NEW}, "kept")

    world.backups.late_writes = []
    if image == NEW:
        world.failing_pod = None
        del world.objects["Pod", "kw-2"]
        world.settle()
    run_once(world, options={"image": image})
    assert_serves_with_all_rows(world, image)
    assert bool(world.backups.saved) == (image == OLD)


@pytest.mark.parametrize("is_killed", [False, True])
def test_failed_upgrade_keeps_the_new_stores_if_serving_nodes_do_not_tell_of_writes(make_world, is_killed):
    world = make_world()
    world.failing_pod = ("kw-2", NEW)
    world.backups.list_changed_tables = Mock(side_effect=TaskError("query timed out", "timeout"))
    if is_killed:
        with killed(world, after=lambda: world.images() == {NEW}):
            run_once(world, options=UP)
    assert "have written" in failure(run_once, world, options={**UP, "wait_timeout": 900}).msg
    assert world.backups.list_changed_tables.call_args.args[1] == 900
    assert (world.images(), stage_of(world)) == ({NEW}, "kept")
    run_once(world, options=BACK)
    assert_serves_with_all_rows(world, OLD)


def test_failed_upgrade_returns_if_the_majority_crashes_while_it_is_asked(make_world):
    world = make_world()

    def crash(*_arguments):
        world.objects["Pod", "kw-1"]["status"] = deepcopy(world.objects["Pod", "kw-2"]["status"])
        raise TaskError("query timed out", "timeout")

    world.failing_pod, world.backups.list_changed_tables = ("kw-2", NEW), crash
    assert "No row is lost, unless" in failure(run_once, world, options=UP).msg
    assert_serves_with_all_rows(world, OLD)


def test_snapshot_stays_if_a_mended_image_completes_the_upgrade(make_world, kill_at_each_write):
    def fail_after_a_write():
        world = make_world()
        world.backups.late_writes, world.failing_pod = ["shop.pumps"], ("kw-2", NEW)
        failure(run_once, world, options=UP)
        world.backups.late_writes = []
        world.writes.clear()
        return world

    mended = {**UP, "image": "mended/kwdb:3.2.2"}
    for _at, world in kill_at_each_write(fail_after_a_write, lambda world: run_once(world, options=mended)):
        run_once(world, options=mended)
        assert_serves_with_all_rows(world, mended["image"])
        run_once(world, options=BACK)
        assert_serves_with_all_rows(world, OLD)


def test_headline_counts_the_steps_that_let_clients_in_and_start_streams(make_world):
    world = make_world()
    world.backups.late_writes, world.failing_pod = ["shop.pumps"], ("kw-2", NEW)
    failure(run_once, world, options=UP)
    result = run_once(world, options=BACK, check=True)
    assert {"open", "streams"} <= set(result["steps"])
    assert f", {len(result['steps'])} steps" in result["plan_lines"][0]


def test_upgrade_names_its_risk_before_and_the_next_commands_after(make_world):
    world, lines = make_world(), []
    run_once(world, options=UP, show=lines.append)
    assert re.search(f"Stop such clients first.*have stopped.*finalize deletes.*{OLD} rolls back", " ".join(lines))


def test_upgrade_does_not_return_by_itself_after_somebody_has_let_clients_write(make_world):
    world = make_world()
    with killed(world, after=lambda: world.images() == {NEW}):
        run_once(world, options=UP)
    world.settings[READ_ONLY_SETTING] = "false"
    world.settle()
    world.disk_dies(0)
    assert "Clients may have written" in failure(run_once, world, options={**UP, "wait_timeout": 30}).msg
    assert world.images() == {NEW} and world.rows == world.acknowledged


def test_old_release_starts_again_if_the_copy_fails(make_world):
    world = make_world()
    world.failing_action = "take"
    with refused("volume_prepare", "could not be taken: No space left"):
        run_once(world, options=UP)
    assert_serves_with_all_rows(world, OLD)


@pytest.mark.parametrize("image", [OLD, NEW])
def test_services_that_a_role_creates_or_repairs_during_an_upgrade_open_at_its_end(make_world, image):
    world = make_world()
    with killed(world, after=lambda: world.images() == {NEW}):
        run_once(world, options=UP)
    changes = {"outside": "nodeport", "service_type": "NodePort"}
    run_once(world, options={"image": NEW, "operations": ["reconfigure"], "defer": True, **changes})
    assert CLOSED in world.get("Service", "kw-outside")["spec"]["selector"] and not world.is_service_open
    run_once(world, options={"image": image})
    assert CLOSED not in world.get("Service", "kw-outside")["spec"]["selector"] and world.is_service_open
    assert world.rows == world.acknowledged


@pytest.mark.parametrize(("image", "count"), [("kwdb/kwdb:3.3.0", 1), (NEW, 0)])
def test_untested_release_is_named_once_and_gets_the_proposal_of_a_snapshot(make_world, image, count):
    world = make_world()
    world.series = []
    for expected in (count, 0):
        result = run_once(world, options={"image": image})
        said = str([result["progress"], result["warnings"]])
        assert (said.count("is untested"), said.count("set upgrade_snapshot to true")) == (expected, expected)


@pytest.mark.parametrize(
    ("options", "snapshot_of"),
    [
        ({"operations": ["finalize"]}, None),
        ({"image": "kwdb/kwdb:3.2.3", "upgrade_offline": True}, None),
        ({**UP, "image": "kwdb/kwdb:3.2.3"}, NEW),
    ],
)
def test_finalize_and_the_next_upgrade_delete_the_snapshot(make_world, options, snapshot_of):
    world = make_world(upgraded=True)
    assert "discard" in run_once(world, options=options)["steps"]
    assert world.journal.snapshot.get("image") == snapshot_of
    assert {copy.release for copy in world.copies.values()} == {snapshot_of} - {None}
    assert run_once(world, options=options)["steps"] == []


def test_removal_keeps_no_snapshot_and_no_mixture(make_world):
    remove = {"deletion_protection": False, "volumes": "retain"}
    world = make_world(upgraded=True)
    run_once(world, kaiwudb_cluster.RemovalTask, remove)
    assert not world.copies
    world = make_world(upgraded=True)
    with killed(world, after=lambda: stage_of(world) == "returning"):
        run_once(world, options=BACK)
    with refused("interrupted"):
        run_once(world, kaiwudb_cluster.RemovalTask, remove)


def test_warning_without_a_snapshot_comes_before_the_first_step_only(make_world):
    result = run_once(make_world(), options={"image": NEW, "upgrade_offline": True})
    assert "cannot be undone" in result["progress"][0] and "upgrade_snapshot" in result["progress"][0]
    assert "cannot be undone" not in str(result["warnings"])


@pytest.mark.parametrize(
    ("method", "disks", "warning"),
    [
        (Method.COPY, DiskForecast(300, 150, 50, written_per_day=30), ""),
        (Method.COPY, DiskForecast(300, 45, 85), "a disk is 85 % full"),
        (Method.COPY, DiskForecast(300, 150, 50, seconds_until_full=5 * 86400), "full in 5 days"),
        (Method.REFLINKS, DiskForecast(300, 90, 70, written_per_day=30), "full in 3 days"),
        (Method.VOLUME_SNAPSHOTS, DiskForecast(300, 45, 85), ""),
    ],
)
def test_status_warns_before_the_snapshot_fills_a_disk(method, disks, warning):
    snapshot = Snapshot(stage=Stage.KEPT, method=method, image=OLD, since="2026-01-01T00:00:00Z", replicas=3, size=70)
    lines = format_snapshot_lines(live(journal=replace(JOURNAL, snapshot=snapshot.to_journal())), disks)
    assert f"snapshot of {OLD}" in lines[0] and "days old" in lines[0] and "70 B" in lines[0]
    assert [warning in line for line in lines[2:]] == ([True] if warning else [])
