# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A restore or rebuild ends only after a checkpoint, and loads its rows again if a node crashes before that."""

from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import Names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery.checkpoints import watch_for_crashes

from tests.support.cluster.runs import KW, run_once
from tests.support.cluster.series_world import INTERVAL, SeriesWorld

FORBIDDEN = KubeError(403, "Forbidden", "pods is forbidden")


class Restore:
    """The end of a restore, which notes its warnings, and when it has loaded the rows again."""

    def __init__(self, world):
        self.clock = world.clock
        self.warnings = []
        self.repeated_at = []
        task = Mock(client=world, names=Names(KW["name"], KW["namespace"]), call=ModuleCall())
        task.warn = self.warnings.append
        self.secure_rows = watch_for_crashes(task)

    def finish(self):
        """Return the seconds of waiting."""
        began = self.clock.now
        self.secure_rows(lambda: self.repeated_at.append(self.clock.now))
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
    assert restore.warnings == [
        "kw: kw-1 has crashed while rows were loaded. Run playbook status to check its replicas."
    ]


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
        (lambda world: setattr(world, "checkpoint_due", world.clock.now + 999), "it has waited for 180 s in vain", 190),
    ],
)
def test_restore_warns_if_it_sees_no_checkpoint(world, hinder, why, longest_wait):
    restore = Restore(world)
    hinder(world)
    assert restore.finish() < longest_wait
    [warning] = restore.warnings
    assert f"because {why}. Keep the backup" in warning
