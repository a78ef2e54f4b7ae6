# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Runs on a SeriesWorld."""

from contextlib import contextmanager

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import SleepTask
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_replace import ReplaceTask

from tests.support.cluster.runs import KW, list_printed_options, run_once
from tests.support.cluster.series_world import SeriesWorld

GATE = "replicas_equal"
START = {"task_class": SleepTask, "state": "started"}
SCALE_IN = {"replicas": 3, "volumes": "wipe"}
STOP = {"task_class": SleepTask, "state": "stopped"}
OFFLINE_UPGRADE = {"options": {"image": "kwdb/kwdb:3.2.2", "upgrade_offline": True, "pre_pull": False}}
PROOF = "replicas equal: equal row counts in all 6 ranges of 1 time series (6,000 rows), and no fault in the logs of"


def read_status(world):
    return read_cluster_info(world, KW, ModuleCall(who="ann", run_id="s"), {}, checks_replicas=True)


def repair(world, pod, **options):
    return run_once(world, ReplaceTask, options, node=pod, kubernetes_node="", lost=False)


def follow_repair(world, message):
    [options] = list_printed_options(message)
    return repair(world, options["node"])


def accept_values(world, seconds_ago=0):
    moment = format_utc(world.clock.time() - seconds_ago)
    world["ConfigMap/kw-journal"]["data"]["wrong-values-accepted-until"] = moment


def with_empty_replica(clock, node=2, **arguments):
    world = SeriesWorld(clock, **arguments)
    world.empty.add((1, node))
    return world


def with_unnoticed_kill(clock):
    world = SeriesWorld(clock)
    world.series_logs[1].starts(tables_with_deleted_devices=[78])
    return world


@contextmanager
def pod_down(world):
    """Keep kw-1 from serving during the block."""
    world.crashing.add(world.mounted[world.uids()["kw-1"]])
    world.settle()
    yield
    world.crashing.clear()
    world.settle()
