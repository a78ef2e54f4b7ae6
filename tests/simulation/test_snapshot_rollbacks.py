# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Rollbacks to a snapshot, giving them up, and the ways on from each stage."""

from copy import deepcopy
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.snapshot import Method, Snapshot, Stage
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import sql_objects
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import READ_ONLY_SETTING
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult

from tests.support.cluster.living_world import BEFORE_NEW_ROWS as OLD
from tests.support.cluster.living_world import NEW_ROWS as NEW
from tests.support.cluster.runs import KW, killed, list_printed_options, refused, run_in_calls, run_once
from tests.support.cluster.snapshot_runs import BACK, UP, assert_serves_with_all_rows, build_world_maker, stage_of

WAIVED = {**BACK, "waive": ["rollback_backup"]}


@pytest.fixture
def make_world(clock, monkeypatch):
    return build_world_maker(clock, monkeypatch)


@pytest.mark.parametrize("check", [False, True])
def test_sparse_table_is_refused_before_any_write(make_world, check):
    world = make_world(upgraded=True)
    world.backups.sparse = ["plant.wide"]
    with refused("rollback_backup", "plant.wide", untouched=world):
        run_once(world, options=BACK, check=check)


def test_sparse_table_of_the_last_moment_leaves_the_new_release_serving(make_world):
    world = make_world(upgraded=True)
    world.backups.list_sparse_tables = lambda: ["plant.wide"] * world.is_read_only
    with pytest.raises(TaskError, match="sparse"):
        run_once(world, options=BACK)
    assert (world.images(), world.is_read_only) == ({NEW}, False)


def test_rollback_is_refused_if_a_client_writes_past_the_last_backup(make_world):
    world = make_world(upgraded=True)
    world.backups.late_writes = ["shop.pumps"]
    with pytest.raises(TaskError, match="go on writing"):
        run_once(world, options=BACK)
    assert (world.images(), world.is_read_only) == ({NEW}, False)
    run_once(world, options=BACK)
    assert world.backups.late_writes == []
    assert_serves_with_all_rows(world, OLD)


def test_rollback_fails_until_each_device_has_its_tags(make_world):
    world = make_world(upgraded=True)
    world.backups.refused_devices = ["plant.meters has 1 device with other tags"]
    with pytest.raises(TaskError, match="1 device with other tags"):
        run_once(world, options=BACK)
    world.backups.refused_devices = []
    run_once(world, options=BACK)
    assert_serves_with_all_rows(world, OLD)


def test_rollback_lists_its_losses_before_it_is_confirmed(make_world):
    world = make_world(upgraded=True)
    with refused("invalid_option", "Time series keep their rows.*changed or new: shop.pumps", untouched=world):
        run_once(world, options={**BACK, "confirm": None})


def test_killed_rollback_continues_whoever_scales_the_statefulset(make_world, kill_at_each_write):
    for _at, world in kill_at_each_write(
        lambda: make_world(upgraded=True), lambda world: run_once(world, options=BACK)
    ):
        world["StatefulSet/kw"]["spec"]["replicas"] = 3
        world.settle()
        run_once(world, options=BACK)
        assert_serves_with_all_rows(world, OLD)
        assert not world.copies and not stage_of(world)


def test_killed_rollback_can_be_given_up_until_clients_write_to_the_old_release(make_world, kill_at_each_write):
    for _at, world in kill_at_each_write(
        lambda: make_world(upgraded=True), lambda world: run_once(world, options=BACK)
    ):
        if stage_of(world) == "loading":
            with refused("interrupted", "rollback of kw .* is unfinished"):
                run_once(world, options={"image": NEW})
        elif stage_of(world) not in ("spent", None):
            run_once(world, options={"image": NEW})
            assert_serves_with_all_rows(world, NEW)


def kill_in_stage(make_world, stage):
    """Return a world whose run was killed in this stage, with the database read-only or stopped."""
    if stage is Stage.GIVING_UP:
        world, options = kill_in_stage(make_world, Stage.RETURNED), {"image": NEW}
    elif Snapshot(stage=stage, method=Method.COPY).is_rolling_back:
        world, options = make_world(upgraded=True), BACK
    else:
        world, options = make_world(), UP
    with killed(world, after=lambda: stage_of(world) == stage and world.is_read_only):
        run_once(world, options=options)
    return world


@pytest.mark.parametrize("stage", [stage for stage in Stage if stage is not Stage.SPENT])
@pytest.mark.exhaustive
def test_each_printed_command_leads_from_each_stage_to_a_serving_database(make_world, stage):
    start = kill_in_stage(make_world, stage)
    [warning] = (line for line in read_cluster_info(start, KW, ModuleCall("ann"))["status"] if "NO CLIENT" in line)
    commands = list_printed_options(warning)
    assert commands
    for options in commands:
        world = deepcopy(start, {id(start.clock): start.clock})
        run_once(world, options={"confirm": None, "operations": ["upgrade"], **options})
        assert_serves_with_all_rows(world, options["image"])


@pytest.mark.parametrize("image", [OLD, NEW])
@pytest.mark.parametrize("stage", [Stage.TAKING, Stage.TRYING, Stage.RETURNED, Stage.LOADING])
def test_deploy_does_not_end_green_while_clients_are_shut_out(make_world, stage, image):
    world = kill_in_stage(make_world, stage)
    with pytest.raises(TaskError, match=r"is unfinished.*To complete"):
        run_once(world, options={"image": image, "operations": ["create", "reconfigure"]})


@pytest.mark.parametrize(("stage", "image", "other"), [("checking", NEW, OLD), ("returned", OLD, NEW)])
def test_stores_that_somebody_has_opened_for_clients_are_not_replaced(make_world, stage, image, other):
    world = make_world(upgraded=True)
    with killed(world, after=lambda: stage_of(world) == stage and world.images() == {image}):
        run_once(world, options=BACK)
    world.settings[READ_ONLY_SETTING] = "false"
    with refused("interrupted", "has let clients write"):
        run_once(world, options={"image": other})


def test_rollback_is_given_up_only_with_a_waiver_if_the_old_release_has_served_and_is_silent(make_world):
    world = make_world(upgraded=True)
    with killed(world, after=lambda: stage_of(world) == "returned" and world.images() == {OLD}):
        run_once(world, options=BACK)
    world.exec = Mock(return_value=ExecResult(1, "", "cannot dial server: connection refused"))
    with refused("rollback_backup", "no node can confirm that it is still read-only"):
        run_once(world, options={"image": NEW})
    assert run_once(world, options={**WAIVED, "image": NEW}, check=True)["steps"][0] == "give_up/kw"


def test_rollback_is_given_up_only_with_a_waiver_if_the_search_for_writes_fails(make_world):
    world = make_world(upgraded=True)
    with killed(world, after=lambda: stage_of(world) == "returned" and world.images() == {OLD}):
        run_once(world, options=BACK)
    world.backups.list_changed_tables = Mock(side_effect=TaskError("query timed out", "timeout"))
    with refused("rollback_backup", "query timed out.*any relational table may have changed"):
        run_once(world, options={"image": NEW})
    run_once(world, options={**WAIVED, "image": NEW})
    assert_serves_with_all_rows(world, NEW)


def test_new_pods_do_not_hide_that_the_old_release_has_served(make_world):
    world = make_world(upgraded=True)
    with killed(world, after=lambda: stage_of(world) == "returned" and world.images() == {OLD}):
        run_once(world, options=BACK)
    world.clock.now += 3600
    for ordinal in range(3):
        world.disk_dies(ordinal)
        del world.objects["Pod", f"kw-{ordinal}"]
    world.settle()
    with refused("rollback_backup", "no node can confirm that it is still read-only"):
        run_once(world, options={"image": NEW})


def test_check_mode_notices_a_missing_copy(make_world):
    world = make_world(upgraded=True)
    del world.copies[1]
    with refused("snapshot", "copy of kw-1 is missing", untouched=world):
        run_once(world, options=BACK, check=True)


def test_upgrade_and_rollback_work_in_short_calls(make_world):
    world = make_world()
    world.helper_seconds = 20
    for options in (UP, BACK):
        result, calls = run_in_calls(world, options=options, seconds=3)
        assert calls > 3
        assert_serves_with_all_rows(world, options["image"])
    assert "The newer state is in backup /backups/kw-1/1" in str(result["warnings"])


def test_rollback_without_a_backup_needs_a_waiver(make_world):
    world = make_world(upgraded=True)
    world.backups.location = None
    with refused("rollback_backup", "backup_location is not set.*ALL THAT WAS WRITTEN since", untouched=world):
        run_once(world, options=BACK)
    run_once(world, options=WAIVED)
    assert world.images() == {OLD} and world.rows < world.acknowledged and not world.is_read_only


def test_writers_come_back_if_the_last_backup_fails(make_world):
    world = make_world(upgraded=True)
    world.after_request = lambda: setattr(world.backups, "failure", "the bucket is full" if world.is_read_only else "")
    with refused("destination", "bucket is full.*Nothing was rolled back"):
        run_once(world, options=BACK)
    assert world.images() == {NEW} and not world.is_read_only


def test_no_store_returns_if_one_copy_is_lost_during_the_rollback(make_world):
    world = make_world(upgraded=True)
    world.after_request = lambda: world.copies.pop(1, None) if world.is_read_only else None
    with refused("snapshot", "the copy of kw-1 is missing"):
        run_once(world, options=BACK)
    assert world.images() == {NEW} and world.rows == world.acknowledged and not world.is_read_only


def test_cluster_without_time_series_goes_back_with_all_its_data(make_world):
    world = make_world(upgraded=True)
    world.series = []
    steps = run_once(world, options=BACK)["steps"]
    assert "upgrade/kw-0" in steps and "discard" in steps and not world.backups.saved
    assert_serves_with_all_rows(world, OLD)


def test_new_node_ends_the_way_back_and_its_plan_says_so(make_world):
    world = make_world(upgraded=True)
    assert "no rollback to the snapshot" in str(run_once(world, options={"replicas": 4}, check=True)["plan_lines"])
    run_once(world, options={"replicas": 4})
    with refused("version_path", "cannot be used: scale_out/kw-3"):
        run_once(world, options=BACK)


def test_rollback_fails_at_its_end_if_the_inventory_cannot_be_applied(make_world, monkeypatch):
    world = make_world(upgraded=True)
    monkeypatch.setattr(sql_objects, "apply_sql_changes", Mock(side_effect=TaskError("no such table", "not_found")))
    monkeypatch.setattr(sql_objects, "plan_sql_objects", lambda *_arguments: ([], ()))
    with refused("not_found", "has brought back the rows, but not all that the inventory declares"):
        run_once(world, options={**BACK, "databases": [{"name": "shop"}]})
    assert world.images() == {OLD} and world.rows == world.acknowledged and not world.is_read_only
