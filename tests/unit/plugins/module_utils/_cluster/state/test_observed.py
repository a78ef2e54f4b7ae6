# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What follows from the observed state of a cluster: its members, pods that are down, replicas, id, and the options
in annotations, pods and claims.
"""

import json
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import STOPPED
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal, Operation

from tests.support.cluster.factories import (
    ID,
    JOURNAL,
    NEW,
    OLD,
    claim,
    live,
    observed,
    pod,
    removed_row,
    row,
    spec,
    statefulset,
    volume,
    without_engine,
)

OPTIONS, PAUSED = "kaiwudb.kubernetes/options", "kaiwudb.kubernetes/paused"


def test_node_belongs_to_the_pod_with_exactly_its_address_and_port():
    state = live(11)
    assert [item.id for pod in ("kw-1", "kw-10") for item in state.all_database_nodes_of(pod)] == [2, 11]
    assert state.database_node_of("kw-11") is None and state.database_node_of("nonsense") is None
    assert live(sql_port=26258).database_node_of("kw-0") is None


@pytest.mark.parametrize(
    ("rows", "reported", "chosen"),
    [
        ([removed_row(4, 3), row(5, 3)], {}, 5), ([row(5, 3), removed_row(4, 3)], {}, 5),
        ([row(4, 3), row(5, 3)], {}, 5), ([row(4, 3), row(5, 3)], {"kw-3": 4}, 4),
        ([row(4, 3), removed_row(5, 3)], {"kw-3": 5}, 5), ([row(4, 3), row(5, 3)], {"kw-3": 99}, 5),
    ],
)  # fmt: skip
def test_pod_with_two_nodes_at_its_address_gets_the_one_it_reports_else_the_newest_live_one(rows, reported, chosen):
    assert live(4, nodes=[row(1, 0), *rows], ids=reported).database_node_of("kw-3").id == chosen


UNSCHEDULED = {**pod(2, ready=False, unschedulable="no room"), "spec": {"containers": [{"name": "kaiwudb"}]}}


@pytest.mark.parametrize(
    ("last", "node", "down"),
    [
        (pod(2), row(3, 2), False), (pod(2), row(3, 2, is_live=False), False), (pod(2), None, False),
        (pod(2, ready=False), row(3, 2), False), (pod(2, ready=False), row(3, 2, is_available=False), False),
        (pod(2, ready=False), row(3, 2, is_live=False), True), (pod(2, ready=False), row(3), True), (pod(2, ready=False), None, True),
        (None, row(3, 2), True), (pod(2, deleting=True), row(3, 2), False), (pod(2, deleting=True), row(3, 2, is_live=False), True),
    ],
)  # fmt: skip
def test_observed_pod_is_certainly_down_only_if_kubernetes_and_the_database_agree(last, node, down):
    pods, nodes = filter(None, (pod(0), pod(1), last)), filter(None, (row(1, 0), row(2, 1), node))
    assert live(pods=[*pods], nodes=[*nodes]).is_certainly_down("kw-2") is down


@pytest.mark.parametrize(
    ("last", "down"),
    [
        (pod(2), False), (pod(2, ready=False), False), (None, True), (UNSCHEDULED, True),
        (pod(2, ready=False, exit_code=1), True), (pod(2, ready=False, waiting=("CrashLoopBackOff", "")), True),
        (pod(2, ready=False, phase="Failed"), True),
        pytest.param({**pod(2, ready=False), "status": {"phase": "Pending"}}, False, id="kubelet-has-not-reported"),
    ],
)  # fmt: skip
def test_observed_state_tells_from_its_container_whether_a_pod_is_down_if_no_node_answers(last, down):
    pods = filter(None, (pod(0), pod(1), last))
    assert without_engine(live(pods=[*pods])).is_certainly_down("kw-2") is down


def test_observed_state_counts_an_unready_pod_as_certainly_down_before_the_initialization():
    never = without_engine(live(pods=[pod(number, ready=False) for number in range(3)], journal=Journal()))
    assert not never.initialized and never.is_certainly_down("kw-2")


@pytest.mark.parametrize(
    ("rows", "members", "in_service"),
    [
        pytest.param([row(2, 1, is_live=False, is_available=False)], [1, 2], [1], id="dead"),
        pytest.param([row(3, 2, is_decommissioning=True)], [1, 3], [1], id="leaving"),
        pytest.param([row(3, 2), removed_row(4, 3), removed_row(5), removed_row(6, 2)], [1, 3], [1, 3], id="removed"),
        pytest.param([row(4, 3, is_decommissioning=True)], [1], [1], id="still-live-in-gossip-without-its-pod"),
        pytest.param([row(9, 7)], [1, 9], [1, 9], id="outside-the-statefulset"),
    ],
)
def test_dead_and_leaving_nodes_are_members_but_decommissioned_ones_are_not(rows, members, in_service):
    state = live(nodes=[row(1, 0), *rows])
    assert [item.id for item in state.member_nodes()] == members
    assert [item.id for item in state.live_nodes()] == in_service


@pytest.mark.parametrize(
    ("last", "live_still", "member"),
    [
        pytest.param(pod(3, ready=False, deleting=True), False, False, id="pod-is-being-deleted"),
        pytest.param(pod(3, ready=False), False, False, id="pod-is-not-ready"),
        pytest.param(pod(3), False, True, id="pod-still-counts-as-ready"),
        pytest.param(pod(3, ready=False, deleting=True), True, True, id="still-leaving"),
    ],
)
def test_dead_decommissioned_node_is_no_member_although_its_pod_exists(last, live_still, member):
    rows = [row(1, 0), row(2, 1), row(3, 2), row(4, 3, is_decommissioning=True, is_live=live_still)]
    state = live(4, pods=[pod(0), pod(1), pod(2), last], nodes=rows)
    assert (4 in [item.id for item in state.member_nodes()]) is member


@pytest.mark.parametrize(
    ("leaving", "replicas"),
    [
        ({"pods": ["kw-3", "kw-4"], "replicas": 3}, 3),
        ({"pods": ["kw-4"], "replicas": 3}, 3),
        pytest.param({"pods": ["kw-5"], "replicas": 3}, 5, id="pods-have-left"),
        ({"pods": [], "replicas": 3}, 5),
        ({"replicas": 3}, 5),
        pytest.param({"pods": ["kw-4"]}, 5, id="target-is-unknown"),
        pytest.param({"pods": ["kw-0", "kw-1"], "replicas": 1}, 5, id="target-would-keep-a-leaving-pod"),
        pytest.param({"pods": ["kw-1"], "replicas": 1}, 1, id="down-to-one"),
        pytest.param({"pods": ["kw-4"], "replicas": -1}, 5, id="target-is-negative"),
        ({}, 5),
    ],
)
def test_observed_replicas_are_the_target_of_an_interrupted_scale_in(leaving, replicas):
    """The target also stays if another operation ran in between."""
    for operation in (Operation(), Operation("scale_in", replicas=3), Operation("upgrade", replicas=7)):
        state = live(5, journal=replace(JOURNAL, leaving=leaving, operation=operation))
        assert state.options_in_force["replicas"] == replicas


@pytest.mark.parametrize("note", [None, "", "{not json", "[]", "null", "7", "{}", '"text"'])
@pytest.mark.parametrize("options", [{}, {"cache": "1GiB", "security": "insecure"}])
def test_options_come_from_the_journal_if_the_annotation_is_lost(note, options):
    edited = statefulset(spec())
    edited["metadata"]["annotations"] = None if note is None else {OPTIONS: note}
    state = live(sts=edited, journal=replace(JOURNAL, options=options))
    assert state.stored_options == options and state.options_in_force == {**options, "image": OLD, "replicas": 3}


def test_options_in_the_annotation_override_those_in_the_journal():
    journal = replace(JOURNAL, options={"cache": "1GiB"})
    known = live(5, options=spec(replicas=5, cache="2GiB"), journal=journal).options_in_force
    assert (known["cache"], known["image"], known["replicas"]) == ("2GiB", OLD, 5)


JOURNAL_WITH_OPTIONS = replace(JOURNAL, options=spec(cache="1GiB").options_to_record())


def test_options_of_a_lost_statefulset_come_from_its_pods_and_the_journal():
    state = observed(pod(0, image=NEW), pod(1), pod(10), journal=JOURNAL_WITH_OPTIONS)
    known = state.options_in_force
    # the image of the lowest pod, and the number of replicas from the highest ordinal
    assert (known["cache"], known["image"], known["replicas"]) == ("1GiB", NEW, 11)
    assert state.replicas == 0 and state.statefulset is None


@pytest.mark.parametrize(
    ("ordinals", "single", "replicas"),
    [([0], True, 1), ([0], False, 3), ([0, 1], False, 3), ([2], False, 3), ([0, 1, 2, 3], False, 4), ([3], False, 4)],
)
def test_cluster_that_lost_its_statefulset_has_at_least_three_replicas(ordinals, single, replicas):
    """Some of its pods may be deleted too, and a cluster never has two nodes."""
    kept = replace(JOURNAL, options=spec(single_node=single).options_to_record())
    assert observed(*map(pod, ordinals), journal=kept).options_in_force["replicas"] == replicas


@pytest.mark.parametrize(
    ("notes", "made"),
    [({"kaiwudb.kubernetes/made-for": "kw"}, True), ({"kaiwudb.kubernetes/made-for": "kw-2"}, False), (None, False)],
)
def test_observed_state_tells_from_an_annotation_whether_the_namespace_was_created_for_the_cluster(notes, made):
    assert observed(namespace={"metadata": {"name": "db", "annotations": notes}}).owns_namespace is made
    assert not observed(has_namespace=False).owns_namespace and not observed(namespace={}).owns_namespace


@pytest.mark.parametrize(
    ("pods", "journal"),
    [
        pytest.param([], JOURNAL_WITH_OPTIONS, id="no-pods"),
        pytest.param([pod(0)], JOURNAL, id="journal-without-options"),
        pytest.param([pod(0)], replace(JOURNAL, options={"cache": "1GiB"}), id="journal-with-some-options"),
    ],
)
def test_options_are_unknown_without_statefulset_if_pods_or_journal_options_are_missing(pods, journal):
    assert observed(*pods, journal=journal).options_in_force is None


@pytest.mark.parametrize(
    ("notes", "paused"),
    [(None, ""), ({}, ""), ({OPTIONS: "{}"}, ""), ({PAUSED: "by ann"}, "by ann"), ({PAUSED: ""}, "somebody")],
)
def test_pause_annotation_tells_who_paused_the_cluster(notes, paused):
    marked = statefulset(spec())
    marked["metadata"]["annotations"] = notes
    assert live(sts=marked).paused_by == paused
    assert observed().paused_by == ""


@pytest.mark.parametrize(
    ("switching", "stopped_since"),
    [({}, "20:00 by ann"), ({"settings": {"a": "1"}}, "")],
    ids=["stopped-by-a-user", "stopped-for-a-moment-by-another-operation"],
)
def test_observed_state_of_a_stopped_cluster_has_its_replicas_and_the_time_of_the_stop(switching, stopped_since):
    stopped = statefulset(spec(), replicas=0)
    stopped["metadata"]["annotations"][STOPPED] = json.dumps({"replicas": 3, "since": "20:00", "who": "ann"})
    state = live(sts=stopped, pods=[], journal=replace(JOURNAL, switching=switching))
    assert (state.replicas, state.stopped_since) == (3, stopped_since)
    assert live().stopped_since == ""


@pytest.mark.parametrize(("name", "options"), [("remove", {"image": OLD}), ("create", {})])
def test_observed_state_has_the_options_of_an_unfinished_operation_only_if_it_is_a_removal(name, options):
    journal = Journal(operation=Operation(name, options={"image": OLD}))
    assert observed(journal=journal).options_of_unfinished_removal == options
    assert observed(journal=Journal(operation=Operation(name))).options_of_unfinished_removal == {}


def test_observed_cluster_id_comes_from_volumes_if_the_journal_is_lost():
    stamp = {"kaiwudb.kubernetes/cluster-id": "stamped"}
    assert observed().cluster_id is None
    assert observed(claim(0), claim(1, **stamp)).cluster_id == "stamped"
    assert observed(volume(2, **stamp)).cluster_id == "stamped"
    assert observed(volume(2, **stamp), journal=JOURNAL).cluster_id == ID


@pytest.mark.parametrize(
    ("state", "initialized"),
    [
        (observed(), False), (observed(pod(0, ready=False)), False), (observed(nodes=[]), False), (observed(pod(0)), True),
        (observed(nodes=[row(1, 0)]), True), (observed(journal=Journal(initialized={"at": "t"})), True), (observed(journal=Journal(cluster_id="x")), True),
        (observed(journal=Journal(initializing={"since": "t"})), False), (observed(pod(0, deleting=True)), False),
    ],
)  # fmt: skip
def test_cluster_is_initialized_if_a_pod_serves_or_the_journal_says_so(state, initialized):
    assert state.initialized is initialized


def test_claims_of_local_volumes_are_not_mistaken_for_dynamic_storage():
    local = live(extra=[{**claim(ordinal), "spec": {"volumeName": f"db.kw-{ordinal}"}} for ordinal in range(3)])
    assert local.options_from_claims == {} and live().options_from_claims == {}
