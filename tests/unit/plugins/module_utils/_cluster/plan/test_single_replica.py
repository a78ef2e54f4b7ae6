# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Clusters with a single replica of all data: refused operations, confirmation and plan of a restart, warnings, and
gates that accept single replicas.
"""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates import disruption
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.maintenance import plan_kube_node_drain
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.single_replica import (
    describe_risks_of_single_copy,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.result import classify_replication_state
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.ranges import Range
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_decommission import (
    DecommissionTask,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_replace import ReplaceTask

from tests.support.cluster.factories import (
    JOURNAL,
    NEW,
    OLD,
    WORKERS,
    claim,
    engine_health,
    ids,
    kube_node,
    live,
    observed,
    plan,
    refusal,
    row,
    spec,
    statefulset,
    step_of,
    store_annotation,
    unready_pods,
)
from tests.support.cluster.runs import KW, context, refused

ONE = spec(single_replica=True)
# As in the database: system ranges on node 1, time series ranges on other nodes, and zones that request 5, 3 and 1 replicas.
RANGES = [Range(1, "", frozenset({1}), 5), Range(58, "plant.m", frozenset({2}), 1), Range(59, "plant.m", frozenset({3}), 3)]  # fmt: skip


def single_replica_cluster(*, down=0, **more):
    """Return a settled cluster with a single replica of all data.

    Args:
        down: The number of a node that is not live.
    """
    nodes = [row(number, number - 1, start_mode="start-single-replica", is_live=number != down, is_available=number != down)
             for number in (1, 2, 3)]  # fmt: skip
    return live(options=ONE, **{"nodes": nodes, **more})


def test_new_single_replica_cluster_uses_start_single_replica():
    zones = [kube_node(f"w{number}", zone=f"z{number}") for number in (1, 2, 3)]
    assert "initialize" in ids(plan(observed(), zones, single_replica=True))
    command = statefulset(ONE)["spec"]["template"]["spec"]["containers"][0]["command"]
    assert command[:2] == ["/kaiwudb/bin/kwbase", "start-single-replica"]
    assert any(item.startswith("--join=") for item in command) and any("--brpc-addr" in item for item in command)


def test_single_replica_cluster_refuses_to_scale_in():
    error = refusal(single_replica_cluster(sts=statefulset(ONE, replicas=4)), replicas=3)
    assert error.reason == "single_replica" and "4 → 3" in error.msg and "restore" in error.msg


def test_scale_out_of_a_single_replica_cluster_says_that_only_new_tables_use_the_added_node():
    assert "new tables only" in step_of(plan(single_replica_cluster(), replicas=4), "scale_out/kw-3").title


@pytest.mark.parametrize(
    ("requested", "operation", "change"),
    [({"image": NEW}, "upgrade", f"{OLD} → {NEW}"), ({"cache": "1GiB"}, "reconfigure", "cache")],
)
def test_single_replica_cluster_restarts_all_pods_together_after_confirmation(requested, operation, change):
    made = plan(single_replica_cluster(), **requested)
    stop = step_of(made, "full_stop/kw")
    assert stop.title.startswith(f"{change}: THE WHOLE CLUSTER STOPS")
    assert (stop.operation, stop.requested) == (operation, True)
    assert not [step.id for step in made.steps if step.kind in ("upgrade", "reconfigure", "revert")]
    error = refusal(single_replica_cluster(down=2), **requested, confirm="")
    assert error.facts["option"] == "confirm" and "stop all 3" in error.msg


def test_larger_storage_restarts_single_replica_pods_after_confirmation():
    size = {"resources": {"requests": {"storage": "10Gi"}}}
    snapshot = single_replica_cluster(extra=[{**claim(at, **store_annotation(at)), "spec": size} for at in range(3)])
    assert "rebind/kw-2" in ids(plan(snapshot, storage_size="200Gi"))
    error = refusal(snapshot, storage_size="200Gi", confirm="")
    assert error.facts["option"] == "confirm" and "restart 3 nodes" in error.msg
    assert "stop all 3" in refusal(snapshot, storage_size="200Gi", cache="1GiB", confirm="").msg


def test_single_replica_cluster_warns_to_stop_applications_before_its_pod_is_evicted():
    made = plan_kube_node_drain(ONE, single_replica_cluster(), "w2", WORKERS[1], 3600)
    assert ids(made) == ["cordon/w2", "evict/kw-1"] and "applications" in made.steps[1].title


def test_single_replica_cluster_refuses_pause_after():
    facts = refusal(single_replica_cluster(), image=NEW, pause_after=1).facts
    assert facts == {"option": "pause_after", "resumable": False}


def test_single_replica_cluster_restarts_without_confirmation_if_all_pods_are_down():
    dead = [row(number + 1, number, is_live=False, is_available=False) for number in range(3)]
    state = single_replica_cluster(pods=unready_pods(), nodes=dead)
    assert "full_stop/kw" in ids(plan(state, cache="1GiB", confirm=""))


def test_interrupted_restart_of_a_single_replica_cluster_continues_without_confirmation():
    begun = replace(JOURNAL, switching={"kind": "full_stop", "template": {}, "options": "{}"})
    made = plan(single_replica_cluster(journal=begun), confirm="")
    assert ids(made) == ["full_stop/kw"] and "was interrupted" in made.steps[0].title and not made.steps[0].requested


def test_single_replica_cluster_without_a_backup_schedule_gets_a_warning():
    wanted = {"backup_schedule": "daily 02:30", "backup_options": {"location": "s3://b/c"}}
    settled = plan(single_replica_cluster())
    assert ids(settled) == [] and any("backups" in text for text in settled.warnings)
    assert not plan(single_replica_cluster(), **wanted).warnings and not plan().warnings


def test_gates_accept_single_replicas_even_if_zones_request_more():
    gates = disruption.check_before_disruption(single_replica_cluster(), engine_health(RANGES), None)
    assert {"ranges_underreplicated", "ranges_unavailable"} <= {gate.name for gate in gates if gate.holds}
    assert classify_replication_state(engine_health(RANGES), single_replica_cluster()) == "whole"


def test_dead_node_of_a_single_replica_cluster_makes_its_ranges_unavailable():
    """The database's own metric, ranges_unavailable, is 0 in this case."""
    found = engine_health(RANGES).assess_replication(single_replica_cluster(down=2))
    assert [item.id for item in found.unavailable] == [58] and not found.underreplicated
    assert classify_replication_state(engine_health(RANGES), single_replica_cluster(down=2)) == "unavailable"


def test_single_replica_cluster_refuses_to_replace_or_decommission_a_node():
    for task in (ReplaceTask(KW, node="1", lost=True), DecommissionTask(KW, node="1", state="decommissioned")):
        with refused("single_replica"):
            task.plan(context(None, single_replica_cluster(), ONE))


def test_status_describes_the_risks_only_for_a_single_replica_cluster():
    assert "3 nodes" in describe_risks_of_single_copy(single_replica_cluster())
    assert describe_risks_of_single_copy(live()) == ""
