# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A restore or rebuild ends only after a checkpoint, and loads its rows again if a node crashes before that."""

from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import Names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery.crash_watch import CrashWatch

from tests.support.cluster.runs import KW, run_once
from tests.support.cluster.series_world import INTERVAL, SeriesWorld
from tests.support.failures import fails_with

FORBIDDEN = KubeError(403, "Forbidden", "pods is forbidden")


class Restore:
    """The end of a restore, which notes its warnings, and when it has loaded the rows again."""

    def __init__(self, world):
        self.clock = world.clock
        self.warnings = []
        self.repeated_at = []
        task = Mock(client=world, names=Names(KW["name"], KW["namespace"]), call=ModuleCall())
        task.warn = self.warnings.append
        self.watch = CrashWatch(task, Mock(tables=[]))
        self.watch.ignore_earlier_crashes()

    def load_again(self):
        self.repeated_at.append(self.clock.now)

    def finish(self):
        """Return the seconds of waiting."""
        began = self.clock.now
        self.watch.secure_rows(self.load_again)
        self.watch.end_restore()
        return self.clock.now - began


@pytest.fixture
def world(clock):
    world = SeriesWorld(clock)
    run_once(world)
    world.checkpoint_due = clock.now + 40
    return world


def test_restore_waits_for_the_next_checkpoint(world):
    restore = Restore(world)
    assert 38 < restore.finish() < 46
    assert (restore.warnings, restore.repeated_at) == ([], [])


def test_rows_are_loaded_and_secured_again_after_a_crash(world):
    restore = Restore(world)
    world.kill(2)
    restore.finish()
    [repeated_at] = restore.repeated_at
    assert world.clock.now - repeated_at > 50
    assert restore.warnings == []


def test_crash_is_noticed_although_the_first_reading_of_the_log_fails(world, monkeypatch):
    restore = Restore(world)
    world.kill(2)
    log = world.series_logs[2]
    run_script = log.run_script
    failures = iter([True])
    monkeypatch.setattr(
        log, "run_script", lambda text: "" if "TSClose" in text and next(failures, False) else run_script(text)
    )
    restore.finish()
    assert (len(restore.repeated_at), list(failures)) == (1, [])


def test_restore_fails_if_a_node_goes_down_and_stays_so(world):
    restore = Restore(world)
    world.disk_dies(1)
    world.settle()
    with fails_with("timeout", "kw-1 is down, and may have lost loaded rows"):
        restore.finish()


def test_node_that_was_down_before_is_not_waited_for(world):
    world.disk_dies(1)
    world.settle()
    restore = Restore(world)
    assert restore.finish() < 70
    assert (restore.warnings, restore.repeated_at) == ([], [])


def test_restore_fails_with_the_repair_if_the_crash_has_left_a_replica_short(world):
    restore = Restore(world)
    world.kill(2)
    world.empty.add((1, 2))
    with fails_with("replicas_equal", "the restore has loaded all rows, but kw-1 (node 2) is damaged"):
        restore.finish()


def test_continued_restore_checks_the_replicas_although_its_first_run_has_secured_the_rows(world):
    continued = Restore(world)
    world.kill(2)
    world.empty.add((1, 2))
    with fails_with("replicas_equal", "kw-1 (node 2) is damaged"):
        continued.watch.end_restore()


def test_rebuild_checks_the_replicas_without_a_crash_unless_that_is_waived(world):
    rebuild = Restore(world)
    world.empty.add((1, 2))
    rebuild.watch.end_rebuild(waive=["replicas_equal"])
    with fails_with(
        "replicas_equal", "run the rebuild again after the repair. It has loaded all rows, but kw-1 (node 2) is damaged"
    ):
        rebuild.watch.end_rebuild(waive=[])


def test_rebuild_warns_if_it_may_not_read_the_cluster(world):
    rebuild = Restore(world)
    rebuild.watch.task.client = Mock(get=Mock(side_effect=FORBIDDEN), list=Mock(side_effect=FORBIDDEN))
    rebuild.watch.end_rebuild(waive=[])
    [warning] = rebuild.warnings
    assert "the replicas are not checked, because" in warning


def test_restore_gives_up_if_a_node_keeps_crashing(world):
    restore = Restore(world)
    restore.load_again = lambda: world.kill(2)
    world.kill(2)
    with fails_with("container_crash", "kw-1 keeps crashing"):
        restore.finish()


def test_earlier_crash_and_clean_restart_repeat_nothing(world):
    world.kill(1)
    restore = Restore(world)
    world.series_logs[2].closes().starts()
    restore.finish()
    assert (restore.warnings, restore.repeated_at) == ([], [])


@pytest.mark.parametrize(
    ("hinder", "why", "longest_wait"),
    [
        (lambda world: world.settings.update({INTERVAL: "1h0m0s"}), f"{INTERVAL} is 1h0m0s", 1),
        (lambda world: setattr(world, "release", "3.0.0"), "this release does not log them", 1),
        (lambda world: setattr(world, "watch", Mock(side_effect=FORBIDDEN)), "this account may not watch pods", 1),
        (
            lambda world: setattr(world, "checkpoint_due", world.clock.now + 999),
            "it has waited for kw-0, kw-1, kw-2 for 180 s",
            190,
        ),
    ],
)
def test_restore_warns_if_it_sees_no_checkpoint(world, hinder, why, longest_wait):
    restore = Restore(world)
    hinder(world)
    assert restore.finish() < longest_wait
    [warning] = restore.warnings
    assert f"because {why}. Keep the backup" in warning
