# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Directories of local volumes that the user must create."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.volumes import missing_directories
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import CLUSTER_ID

from tests.support.cluster.factories import (
    ID,
    RETIRED,
    live,
    observed,
    plan,
    pod,
    row,
    spec,
    store_annotation,
    volume,
    without_engine,
)
from tests.support.cluster.single_steps import THREE_ROWS
from tests.support.cluster.volume_factories import DYNAMIC


def test_plan_lists_new_directories_that_the_user_must_create():
    found = plan(replicas="5", local_pv_prepare="ssh", local_path="/data/db").to_module_result()["new_volumes"]
    assert found == [{"node": f"w{number + 1}", "directory": f"/data/db/db.kw-{number}"} for number in (3, 4)]
    retired = live(extra=[volume(3, "w4", uid="old", **RETIRED)])
    reused = plan(retired, replicas=5, volumes="archive", local_pv_prepare="ssh").directories_of_new_volumes()
    assert [item["node"] for item in reused] == ["w5"], "a store put aside leaves its directory behind"
    moved = plan(retired, replicas=4, volumes="archive", local_path="/data/db")
    assert moved.directories_of_new_volumes() == [{"node": "w4", "directory": "/data/db/db.kw-3"}]


def state_with_missing_directory(*rows, **annotations):
    """Return a cluster with a volume whose directory does not exist, so that its pod cannot mount it."""
    pods = [pod(number, ready=number != 3) for number in range(4)]
    return live(4, pods=pods, nodes=[*THREE_ROWS, *rows], extra=[volume(3, "w4", uid="claim-3", **annotations)])


@pytest.mark.parametrize("annotations", [{}, {CLUSTER_ID: ID}])
def test_plan_lists_the_directory_of_an_existing_volume_that_never_had_a_node(annotations):
    found = plan(state_with_missing_directory(**annotations), local_pv_prepare="ssh").to_module_result()
    assert found["new_volumes"] == []
    assert found["waiting_volumes"] == [{"node": "w4", "directory": "/var/lib/kaiwudb/db.kw-3"}]


@pytest.mark.parametrize(
    ("state", "nodes"),
    [
        (state_with_missing_directory(row(4, 3, is_live=False)), []),  # an empty directory would hide the loss
        (state_with_missing_directory(row(4, 3, is_live=False, is_decommissioning=True)), ["w4"]),  # of another volume
        (state_with_missing_directory(**store_annotation(3)), []),
        (state_with_missing_directory(**RETIRED), []),
        (without_engine(state_with_missing_directory()), []),  # it is unknown who has joined
    ],
)
def test_directory_is_not_listed_as_missing_if_it_may_have_had_data(state, nodes):
    found = missing_directories.list_possibly_missing_directories(spec(replicas=4), state)
    assert [item["node"] for item in found] == nodes


def test_new_cluster_lists_the_directories_of_local_volumes_that_were_created_in_advance():
    beforehand = observed(volume(0, "w1"), volume(1, "w2"))
    assert [item["node"] for item in plan(beforehand).waiting] == ["w1", "w2"] and plan().waiting == ()
    assert missing_directories.list_possibly_missing_directories(spec(**DYNAMIC), beforehand) == []


def test_remedy_for_a_missing_directory_depends_on_whether_it_had_data():
    where = "/var/lib/kaiwudb/db.kw-3 on w4"
    for prepare in ("ssh", "pod"):
        wanted = spec(replicas=4, local_pv_prepare=prepare)
        advice = missing_directories.describe_missing_directory_remedy(wanted, state_with_missing_directory(), "kw-3")
        assert where in advice and ("prepare_nodes" in advice) is (prepare == "ssh")
    lost = state_with_missing_directory(**store_annotation(3))
    advice = missing_directories.describe_missing_directory_remedy(wanted, lost, "kw-3")
    assert advice.startswith(where) and "node 4" in advice and "replace_node, kaiwudb_node=kw-3" in advice
    for other in ("kw.volume-3", "kw-9", "x"):
        assert where not in missing_directories.describe_missing_directory_remedy(wanted, lost, other)
    alone = spec(single_node=True)
    single = live(1, options=alone, nodes=[row(1, 0)], extra=[volume(0, "w1", **store_annotation(0))])
    assert "replace_node" not in missing_directories.describe_missing_directory_remedy(alone, single, "kw-0")
