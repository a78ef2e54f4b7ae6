# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Nodes that crash on their own files are told from other crashes, and get the cure that keeps most data."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.damaged_stores import has_damaged_store
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.finding_lines import (
    format_damaged_store_lines,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.observed_findings import (
    list_observed_findings,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import find_crash_cause

from tests.support.cluster.factories import NEW, engine_health, live, pod, ranges, spec
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import KW, context

# From KWDB 3.2.1, after a power failure.
LOG = """panic: failed create tsEngine, err: open TSEngineImpl Error!
could not open tsengine instance
gitee.com/kwbasedb/kwbase/pkg/tse.(*TsEngine).Open
\t/go/src/gitee.com/kwbasedb/kwbase/pkg/tse/tsengine.go:565
"""


def crashing(restarts=3):
    return pod(1, ready=False, waiting=("CrashLoopBackOff", ""), restarts=restarts)


@pytest.mark.parametrize(
    ("pods", "log", "is_damaged"),
    [
        ([crashing()], LOG, True),
        ([crashing()], "double free or corruption (!prev)", True),
        ([crashing()], 'pebble: MANIFEST name "garbage" is malformed', True),
        ([crashing()], "Assertion `col_len == value_slice.len' failed.", True),
        ([crashing(1)], LOG, False),
        ([pod(1, restarts=3)], LOG, False),
        ([crashing()], "ERROR: unknown flag: --cash", False),
        ([crashing()], f"No space left on device\n{LOG}", False),
        ([crashing(), pod(2, image=NEW, revision="r2")], "unable to put data: PutData Error!", False),
    ],
)
def test_store_counts_as_damaged_only_if_nothing_else_explains_repeated_crashes(pods, log, is_damaged):
    assert has_damaged_store(live(pods=pods, nodes=[]), "kw-1", log) is is_damaged


@pytest.mark.parametrize(
    ("cluster", "health", "damaged", "playbooks"),
    [
        (live(), engine_health(), [], []),
        (live(), engine_health(), ["kw-1"], ["replace_node"]),
        (live(), None, ["kw-1"], ["replace_node"]),  # the others may still be starting
        (live(), None, ["kw-1", "kw-2"], ["remove", "rebuild"]),
        (live(5), engine_health(ranges((1, 2, 3))), ["kw-2", "kw-3"], ["replace_node", "replace_node"]),
        (live(5), engine_health(ranges((2, 3, 4))), ["kw-2", "kw-3"], ["remove", "rebuild"]),
        (live(options=spec(single_replica=True)), None, ["kw-1"], ["remove", "rebuild"]),
    ],
)
def test_cure_is_a_rebuild_only_if_a_range_has_lost_its_majority(cluster, health, damaged, playbooks):
    findings = list_observed_findings(context(Client(Clock()), cluster), health, damaged)
    commands = format_damaged_store_lines(findings)[1:]
    assert [command.split()[1].rpartition(".")[2] for command in commands] == playbooks
    assert all("kaiwudb_volumes=archive" in command for command in commands if "rebuild" not in command)


def test_status_prints_the_cause_and_the_cure(clock):
    world = LivingWorld(clock)
    world.disk_dies(1)
    world["Pod/kw-1"]["status"], world.pod_logs["kw-1"] = crashing()["status"], LOG
    text = "\n".join(read_cluster_info(world, KW, ModuleCall("ann", "r1"))["status"])
    assert "  damaged  kw-1: the database crashes on its own files" in text
    assert "replace_node -e kaiwudb_node=kw-1 -e kaiwudb_volumes=archive -e kaiwudb_kubernetes_node=w2" in text


def test_cause_of_a_crash_ends_before_its_stack_trace():
    assert find_crash_cause(LOG)[0].endswith("Error! could not open tsengine instance")
