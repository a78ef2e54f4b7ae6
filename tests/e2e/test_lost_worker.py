# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A Kubernetes node is lost, or was installed again under another name. Its database node moves to another one, and no row may be missing.

A Kubernetes node is lost by stopping its container.
"""

from contextlib import contextmanager

import pytest

from tests.support.kind.kindlab import kubectl, on_node
from tests.support.kind.lostnodes import (
    NAME,
    assert_all_rows_exist,
    assert_node_was_replaced,
    expect_refused_replacement,
    replace_node,
    stopped_worker,
)

pytestmark = [pytest.mark.subjects("replacement"), pytest.mark.part("nodes"), pytest.mark.needs("alone", "docker")]


@pytest.fixture
def place(bank):
    return bank


@contextmanager
def renamed_worker(worker):
    """Change the worker's hostname label, as after a new installation.

    It still runs pods, but not those whose volume is bound to the old name.
    """
    label = "kubernetes.io/hostname"
    kubectl("label", "node", worker, f"{label}={worker}-anew", "--overwrite")
    try:
        yield
    finally:
        kubectl("label", "node", worker, f"{label}={worker}", "--overwrite")


@pytest.mark.thorough
def test_node_on_a_stopped_machine_is_replaced_only_if_confirmed_as_lost(place):
    before, where = place.node_id(NAME, 2), place.kube_node_of_volume(NAME, 2)
    with stopped_worker(where):
        word = expect_refused_replacement(place, "process_ended", 2)
        assert word.writes == [] and where in word.msg and "lost=true" in word.msg
        result = replace_node(place, 2, lost="true")
        assert result.data["loss"]["kind"] == "node_silent" and place.kube_node_of_volume(NAME, 2) != where
        assert_all_rows_exist(place)
    on_node(where, "rm", "-rf", place.directory(NAME, 2))  # the worker came back with the disk that counted as lost
    assert_node_was_replaced(place, 2, before)


@pytest.mark.thorough
def test_node_on_a_deleted_kubernetes_node_is_replaced_without_confirmation(place):
    before, where = place.node_id(NAME, 2), place.kube_node_of_volume(NAME, 2)
    with stopped_worker(where):
        kubectl("delete", "node", where)
        place.await_dead(NAME, 2)
        assert replace_node(place, 2).data["loss"]["kind"] == "node_gone"
        assert place.kube_node_of_volume(NAME, 2) != where
        assert_all_rows_exist(place)
    on_node(where, "rm", "-rf", place.directory(NAME, 2))  # as if the disk was lost with the worker
    assert_node_was_replaced(place, 2, before)


@pytest.mark.thorough
def test_pod_whose_kubernetes_node_was_renamed_is_replaced(place):
    before, where, pod = place.node_id(NAME, 2), place.kube_node_of_volume(NAME, 2), f"{NAME}-2"
    with renamed_worker(where):
        place.kubectl("delete", "pod", pod, "--grace-period=1")
        place.await_dead(NAME, 2)
        assert not place.pods(NAME)[pod]["spec"].get("nodeName")
        result = replace_node(place, 2)
        assert result.data["loss"]["kind"] == "unschedulable" and "affinity" in result.data["loss"]["text"]
        assert place.kube_node_of_volume(NAME, 2) != where
    on_node(where, "rm", "-rf", place.directory(NAME, 2))  # the old store was not deleted
    assert_node_was_replaced(place, 2, before)
