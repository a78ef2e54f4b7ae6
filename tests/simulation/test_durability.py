# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Option `durability` in whole runs: which mode a cluster gets, and that it stays in force."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.durability import (
    choose_mode,
    list_setting_changes,
    warn_of_overriding_settings,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.power_failure import Syncing
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import InputError, Refusal, TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import start_command
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.durability import (
    ATOMICITY,
    SETTINGS,
    SYNC_FILES,
    WAL_LEVEL,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import RemovalTask, SleepTask
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery.preparation import keep_former_durability

from tests.support.cluster.factories import live, pod, spec, uninitialized
from tests.support.cluster.living_world import BEFORE_NEW_ROWS, NEW_ROWS, LivingWorld
from tests.support.cluster.runs import killed, run_once
from tests.support.cluster.snapshot_world import SnapshotWorld
from tests.support.cluster.stories import NEW
from tests.support.cluster.world import SERIES_DEFAULTS

PROVEN = NEW | {"image": "kwdb/kwdb:3.2.2"}
JOURNALED = "ext4 rw,data=journal"


def create_world(clock, mount="xfs rw", **arguments):
    world = LivingWorld(clock, **arguments)
    world.settings |= SERIES_DEFAULTS
    world.mounts = dict.fromkeys(("w1", "w2", "w3", "w4"), mount)
    return world


def deploy(clock, mount=JOURNALED, **options):
    world = create_world(clock, mount, empty=True)
    return world, run_once(world, options=PROVEN | options)


def mode_of(world):
    """Return the mode that is in force, also after a restart; None if there is none."""
    modes = (mode for mode, values in SETTINGS.items() if (SERIES_DEFAULTS | values).items() <= world.settings.items())
    return next((mode for mode in modes if mode == "fast" or start_command.has_sync_script(world.container)), None)


@pytest.mark.parametrize(
    ("mount", "options", "mode", "words"),
    [
        (JOURNALED, {}, "journal", "durability is journal, because the data is on ext4 with data=journal"),
        (JOURNALED, {"image": "kwdb/kwdb:3.3.0"}, "sync", "journal was not tested with KWDB 3.3.0"),
        (JOURNALED, {"image": "kwdb/kwdb:3.3.0", "durability": "journal"}, "journal", "a power failure may lose rows"),
        (JOURNALED, {"image": "kwdb/kwdb:3.2.1", "durability": "journal"}, "journal", "Use KWDB 3.2.2."),
        (JOURNALED, {"image": "kwdb/kwdb:3.2.1"}, "sync", "can lose the writes of its last minute"),
        (JOURNALED, {"single_replica": True}, "sync", "the data has no copies"),
        (JOURNALED, {"durability": "sync"}, "sync", "a sync takes 2.0 ms, which allows about 500 rows a second"),
        (JOURNALED, {"profile": "trial"}, "fast", "durability is fast"),
        ("ext4 rw", {}, "sync", "the data of kw-0, kw-1, kw-2 is on ext4 without data=journal"),
    ],
)
def test_new_cluster_gets_a_mode_says_why_and_measures_only_once(clock, mount, options, mode, words):
    world, result = deploy(clock, mount, **options)
    assert mode_of(world) == mode
    assert words in str([result["progress"], result["warnings"]])
    assert run_once(world, options=PROVEN | options | {"strict": True})["steps"] == []
    assert world.disk_measurements == 3


@pytest.mark.exhaustive
def test_killed_first_deploy_ends_with_the_same_mode(clock, kill_at_each_write):
    for _write, world in kill_at_each_write(
        lambda: create_world(clock, JOURNALED, empty=True), lambda world: run_once(world, options=PROVEN)
    ):
        clock.now += 60  # the lock of the killed run ends
        run_once(world, options=PROVEN)
        assert mode_of(world) == "journal"


@pytest.mark.parametrize("cure", ["sync", "auto"])
def test_journal_on_other_volumes_is_refused_before_the_initialisation(clock, cure):
    world = create_world(clock, empty=True)
    with pytest.raises(Refusal, match="is on xfs"):
        run_once(world, options=PROVEN | {"durability": "journal"})
    assert not world.initialized
    run_once(world, options=PROVEN | {"durability": cure})
    assert mode_of(world) == "sync"


@pytest.mark.parametrize(
    ("mount", "kernel", "durability", "mode", "words"),
    [
        ("overlay rw", "6.1.0", "auto", "sync", "kw-0, kw-1, kw-2 is on overlay, which may be erased"),
        ("tmpfs rw", "6.1.0", "fast", "fast", "is on tmpfs, which may be erased"),
        (JOURNALED, "4.19.90-52.ky10", "auto", "sync", "under Linux 4.19.90-52.ky10, so after a crash"),
        (JOURNALED, "5.4.0", "journal", "journal", "Use Linux 5.10 or later"),
        (JOURNALED, "5.10.0", "auto", "journal", ""),
        ("ext4 rw", "3.10.0", "auto", "sync", ""),
    ],
)
def test_deploy_and_status_warn_of_a_mount_that_endangers_the_stores(clock, mount, kernel, durability, mode, words):
    world = create_world(clock, mount, empty=True)
    world.kernel = kernel
    deployed = run_once(world, options=PROVEN | {"durability": durability})
    assert mode_of(world) == mode
    status = read_cluster_info(world, {"name": "kw", "namespace": "db"}, ModuleCall())["status"]
    for texts in (deployed["warnings"], status):
        assert [words in text for text in texts if "the data of kw-0" in text] == ([True] if words else [])


def test_auto_chooses_sync_if_atomicity_is_declared_or_in_force(clock):
    declared = spec(settings={ATOMICITY: True})
    assert ATOMICITY in choose_mode(declared, uninitialized(), Syncing(SERIES_DEFAULTS, {}))[1]
    world = create_world(clock, JOURNALED, empty=True)
    world.settings[ATOMICITY] = "true"
    run_once(world, options=PROVEN)
    assert mode_of(world) == "sync"
    with pytest.raises(InputError, match=ATOMICITY):
        run_once(world, options={"durability": "journal"}, check=True)


def test_journal_is_refused_for_a_single_node_which_has_no_raft_log(clock):
    with pytest.raises(InputError, match="journal needs a cluster with copies"):
        deploy(clock, single_node=True, replicas=1, durability="journal")


def test_switch_to_journal_needs_the_mount_in_every_pod_and_restarts_none(clock):
    world, _result = deploy(clock, durability="sync")
    pods = world.uids()
    world.mounts["w2"] = "ext4 rw"
    with pytest.raises(Refusal, match="kw-1 is on ext4 without"):
        run_once(world, options={"durability": "journal"})
    assert run_once(world)["steps"] == []
    world.mounts["w2"] = JOURNALED
    run_once(world, options={"durability": "journal"})
    assert (mode_of(world), world.uids()) == ("journal", pods)


def test_switch_to_journal_is_refused_while_a_pod_cannot_show_its_mount(clock):
    world, _result = deploy(clock, durability="sync")
    world.node_dies("w3")
    with pytest.raises(Refusal, match="mount of kw-2, which cannot be read"):
        run_once(world, options={"durability": "journal"})


def test_kept_volumes_that_do_not_suit_journal_keep_syncing(clock):
    world, _result = deploy(clock, "xfs rw")
    run_once(world, RemovalTask, {"deletion_protection": False})
    with pytest.raises(Refusal, match="is on xfs"):
        run_once(world, options=PROVEN | {"durability": "journal"})
    assert mode_of(world) == "sync"


def test_added_node_without_the_mount_fails_every_run_until_it_is_cured(clock):
    world, _result = deploy(clock)
    world.mounts["w4"] = "xfs rw"
    for options in ({"replicas": 4, "operations": ("scale_out",)}, {}):
        with pytest.raises(TaskError, match=r"all steps are done.*kw-3 is on xfs"):
            run_once(world, options=options)
    assert not world.journal.operation
    run_once(world, options={"durability": "sync"})
    assert mode_of(world) == "sync"


@pytest.mark.parametrize("options", [{}, {"durability": "fast"}, {"durability": "auto"}])
def test_cluster_of_an_earlier_release_syncs_its_files_after_an_update_without_a_restart(clock, options):
    world = create_world(clock)
    [step] = run_once(world, options=options)["plan"]["steps"]
    assert (step["id"], step["update"], mode_of(world)) == ("durability", True, "fast")


def test_durability_changes_in_both_directions(clock):
    world = create_world(clock)
    assert run_once(world, options={"durability": "sync"})["steps"][:2] == ["durability", "reconfigure/kw-2"]
    assert mode_of(world) == "sync"
    run_once(world, options={"durability": "fast"})
    assert (mode_of(world), start_command.has_sync_script(world.container)) == ("fast", False)
    run_once(world, options={"forget": ("durability",)})
    assert mode_of(world) == "sync"


def test_killed_change_is_completed_or_taken_back_by_a_plain_run(clock, kill_at_each_write):
    for _write, world in kill_at_each_write(
        lambda: create_world(clock), lambda world: run_once(world, options={"durability": "sync"})
    ):
        clock.now += 60
        run_once(world)
        assert mode_of(world) == ("sync" if start_command.has_sync_script(world.container) else "fast")


@pytest.mark.parametrize("mode", ["journal", "sync", "fast"])
def test_mode_that_is_not_in_force_is_drift_and_gets_mended(clock, mode):
    world, _result = deploy(clock, durability=mode)
    world.settings |= SERIES_DEFAULTS
    assert run_once(world, options={"operations": ("reconfigure",)})["steps"] == []  # as role ui, without the settings
    [step] = run_once(world)["plan"]["steps"]
    assert not step.get("update")
    assert mode_of(world) == mode


def test_upgrade_sets_the_mode_that_it_records(clock):
    world = create_world(clock)
    run_once(world, options={"image": NEW_ROWS, "durability": "sync", "operations": ("upgrade",)})
    assert mode_of(world) == "sync"


def test_rollback_keeps_a_mode_that_was_chosen_after_the_snapshot(clock):
    world = SnapshotWorld(clock)
    world.settings |= SERIES_DEFAULTS
    run_once(world, options={"image": NEW_ROWS, "upgrade_snapshot": True})
    run_once(world, options={"durability": "sync"})
    run_once(world, options={"image": BEFORE_NEW_ROWS, "waive": ["rollback_backup"]})
    assert mode_of(world) == "sync"


def test_rollback_that_is_given_up_keeps_the_mode_of_the_newer_stores(clock):
    world = SnapshotWorld(clock)
    world.settings |= SERIES_DEFAULTS
    for options in ({"durability": "sync"}, {"image": NEW_ROWS, "upgrade_snapshot": True}, {"durability": "fast"}):
        run_once(world, options=options)
    with killed(world, after=lambda: world.journal.snapshot["stage"] == "returned"):
        run_once(world, options={"image": BEFORE_NEW_ROWS, "waive": ["rollback_backup"]})
    run_once(world, options={"image": NEW_ROWS})
    assert mode_of(world) == "fast"


def test_mode_changes_in_the_run_that_brings_a_deleted_statefulset_back(clock):
    world, _result = deploy(clock, durability="sync")
    world.delete("StatefulSet", "kw", "db")
    run_once(world, options=PROVEN | {"durability": "journal"})
    assert mode_of(world) == "journal"


def test_mount_that_has_lost_its_option_is_named_by_start_and_holds_up_no_repair(clock):
    world, _result = deploy(clock)
    run_once(world, SleepTask, state="stopped")
    world.mounts["w1"] = "ext4 rw"
    assert "kw-0 is on ext4 without" in str(run_once(world, SleepTask, state="started")["warnings"])
    world.settings[SYNC_FILES] = "false"
    with pytest.raises(TaskError, match="all steps are done"):
        run_once(world)
    assert world.settings[SYNC_FILES] == "true"


def test_plan_names_the_settings_that_it_corrects_beside_an_unfit_mount(clock):
    world, _result = deploy(clock)
    world.mounts["w1"] = "ext4 rw"
    world.settings |= SERIES_DEFAULTS
    diff = str(run_once(world, check=True)["diff"])
    assert (SYNC_FILES in diff, WAL_LEVEL in diff) == (True, False)


def test_added_node_whose_mount_cannot_be_read_fails_the_run(clock):
    world, _result = deploy(clock)
    world.mounts["w4"] = ""
    with pytest.raises(TaskError, match="mount of kw-3, which cannot be read"):
        run_once(world, options={"replicas": 4})


@pytest.mark.parametrize("mount", [JOURNALED, "xfs rw"])
def test_start_fails_if_a_node_crashes_just_after_it_was_ready(clock, monkeypatch, mount):
    world, _result = deploy(clock, mount)
    run_once(world, SleepTask, state="stopped")
    answer = world._answer_about_disk

    def crash_when_asked(name, script):
        if name != "kw-2" or "mounts" not in script:
            return answer(name, script)
        world["Pod/kw-2"]["status"] = pod(2, ready=False, exit_code=2)["status"]
        monkeypatch.setattr(world, "settle", lambda: None)  # its kubelet would start the database again
        return ""

    monkeypatch.setattr(world, "_answer_about_disk", crash_when_asked)
    with pytest.raises(TaskError, match="pod kw-2 has crashed after it was ready"):
        run_once(world, SleepTask, state="started")


def test_stopped_cluster_does_not_take_journal_unchecked(clock):
    world, _result = deploy(clock, "xfs rw", durability="fast")
    run_once(world, SleepTask, state="stopped")
    run_once(world, options={"durability": "journal", "pod_labels": {"team": "plant"}})
    run_once(world, SleepTask, state="started")
    assert not start_command.has_sync_script(world.container)
    with pytest.raises(Refusal, match="is on xfs"):
        run_once(world, options={"durability": "journal"})


def test_declared_setting_wins():
    options = spec(durability="sync", settings={WAL_LEVEL.upper(): None})
    assert list_setting_changes(options, Journal(), SERIES_DEFAULTS) == {SYNC_FILES: ("false", "true")}


@pytest.mark.parametrize(
    ("mode", "settings", "count"),
    [
        ("sync", {WAL_LEVEL: 2}, 1),
        ("sync", {WAL_LEVEL: 1, SYNC_FILES: True}, 0),
        ("fast", {SYNC_FILES: None}, 1),
        ("sync", {"ts.raftlog_combine_wal.enabled": True, "ts.raft_log.sync_period": "10s"}, 2),
        ("sync", {"ts.raftlog_combine_wal.enabled": None, "ts.raft_log.sync_period": "0s"}, 0),
    ],
)
def test_declared_setting_that_defeats_the_mode_gets_a_warning(mode, settings, count):
    assert len(warn_of_overriding_settings(spec(durability=mode, settings=settings), live())) == count


def test_level_of_an_adopted_cluster_stays(clock):
    world = create_world(clock)
    world.settings[WAL_LEVEL] = "1"
    run_once(world, options={"durability": "auto"})
    assert world.settings[WAL_LEVEL] == "1"


def test_checkpoint_that_outlasts_the_statement_is_waited_for(clock):
    world, _result = deploy(clock)
    late = [
        ExecResult(1, "", 'ERROR: setting updated but timed out waiting to read new value\nFailed running "sql"')
    ] * 2
    run = world.exec
    world.exec = lambda *call, **limit: late.pop() if late and "SET CLUSTER" in call[3][-1] else run(*call, **limit)
    run_once(world, options={"durability": "sync"})
    assert (late, mode_of(world)) == ([], "sync")


@pytest.mark.parametrize("profile", ["production", "trial"])
@pytest.mark.parametrize("mode", ["journal", "sync", "fast"])
def test_deploy_on_kept_volumes_keeps_the_former_mode(clock, mode, profile):
    world, _result = deploy(clock, durability=mode, profile=profile)
    run_once(world, RemovalTask, {"deletion_protection": False})
    result = run_once(world, options=PROVEN | {"profile": profile})
    assert mode_of(world) == mode
    assert f"durability is {mode}, because" in str(result["progress"])


@pytest.mark.parametrize(
    ("requested", "saved", "durability"),
    [
        ({}, SETTINGS["sync"], "sync"),
        ({}, SETTINGS["journal"], "auto"),
        ({}, {"diagnostics.reporting.enabled": "false"}, "fast"),
        ({}, {}, None),
        ({"durability": "journal"}, SETTINGS["fast"], "journal"),
    ],
)
def test_rebuild_keeps_the_mode_of_the_backup_unless_the_user_chooses(requested, saved, durability):
    rows = [{"name": name, "value": value} for name, value in saved.items()]
    assert keep_former_durability(requested, rows).get("durability") == durability
