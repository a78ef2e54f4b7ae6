# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Upgrades with a snapshot, their return after a failure, and rollbacks."""

import re
from copy import deepcopy
from dataclasses import replace
from functools import cache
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
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import sql_objects
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import READ_ONLY_SETTING
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_cluster

from tests.support.cluster.factories import JOURNAL, live
from tests.support.cluster.living_world import BEFORE_NEW_ROWS as OLD
from tests.support.cluster.living_world import BROKEN
from tests.support.cluster.living_world import NEW_ROWS as NEW
from tests.support.cluster.runs import KW, failure, killed, list_printed_options, refused, run_in_calls, run_once
from tests.support.cluster.snapshot_world import GIB, SnapshotWorld
from tests.support.cluster.world import Stream

UP = {"image": NEW, "upgrade_snapshot": True}
UP_TO_BROKEN = {**UP, "image": BROKEN}
BACK = {"image": OLD}
WAIVED = {**BACK, "waive": ["rollback_backup"]}


@pytest.fixture
def make_world(clock, monkeypatch):
    monkeypatch.setattr(kaiwudb_cluster, "open_newer_rows", lambda _options, ctx: ctx.client.backups)

    @cache
    def make(upgraded):
        world = SnapshotWorld(clock)
        world.settings["ts.wal.wal_level"] = "0"
        world.streams = {"hourly": Stream({1, 2, 3})}
        world.has_copying_client = True
        if upgraded:
            run_once(world, options=UP)
        world.writes.clear()
        return world

    return lambda upgraded=False: deepcopy(make(upgraded), {id(clock): clock})


def stage_of(world):
    return world.journal.snapshot.get("stage")


def assert_serves_with_all_rows(world, image):
    assert world.images() == {image} and world.ranges_whole()
    assert world.rows == world.acknowledged and not world.is_read_only and world.is_service_open
    assert world.settings["ts.wal.wal_level"] == "0" and world.streams["hourly"].nodes
    assert run_once(world, options={"image": image})["steps"] == []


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


@pytest.mark.parametrize(("image", "count"), [("kwdb/kwdb:3.3.0", 1), (NEW, 0)])
def test_untested_release_is_named_once_and_gets_the_proposal_of_a_snapshot(make_world, image, count):
    world = make_world()
    world.series = []
    for expected in (count, 0):
        result = run_once(world, options={"image": image})
        said = str([result["progress"], result["warnings"]])
        assert (said.count("is untested"), said.count("set upgrade_snapshot to true")) == (expected, expected)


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


def test_rollback_fails_at_its_end_if_the_inventory_cannot_be_applied(make_world, monkeypatch):
    world = make_world(upgraded=True)
    monkeypatch.setattr(sql_objects, "apply_sql_changes", Mock(side_effect=TaskError("no such table", "not_found")))
    monkeypatch.setattr(sql_objects, "plan_sql_objects", lambda *_arguments: ([], ()))
    with refused("not_found", "has brought back the rows, but not all that the inventory declares"):
        run_once(world, options={**BACK, "databases": [{"name": "shop"}]})
    assert world.images() == {OLD} and world.rows == world.acknowledged and not world.is_read_only
