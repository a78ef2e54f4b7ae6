# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Check mode in eight states of a cluster: it writes nothing, and its plan has the same steps as the real run afterwards.

Each test continues where the last one ended. "Killed" means SIGKILL to ansible and all its descendants.
"""

import pytest

from tests.support.kind.kindlab import UPGRADE_IMAGE, VOLUMES, until

pytestmark = [pytest.mark.subjects("core", "scaling", "lock"), pytest.mark.part("lost-pods")]

A, B = "ka", "kb"  # two clusters, because this is the fastest way to reach all states
# Allow more database nodes than Kubernetes nodes, so that a scale-out has two steps and can stop between them.
SPREAD = {"anti_affinity": "preferred"}


def check_then_run(place, name, **how):
    """Run check mode and then the real run. Check that the first writes nothing and that both have the same steps."""
    foreseen = place.good(name, check=True, **how)
    assert foreseen.writes == [], "check mode wrote"
    assert [step["id"] for step in foreseen.data["plan"]["steps"]] == foreseen.steps
    done = place.good(name, **how)
    assert done.steps == foreseen.steps
    assert done.data["changed"] == foreseen.data["changed"]
    return done


def read_replicas(place, name):
    return int(place.get("statefulset", name)["spec"]["replicas"])


def test_1_check_mode_predicts_the_steps_for_a_missing_cluster(place):
    done = check_then_run(place, A, operations=["create"], **SPREAD)
    assert f"create/StatefulSet/{A}" in done.steps and f"volume/{A}-2" in done.steps
    assert done.data["remaining"] == ["initialize"]
    assert len(place.pods(A)) == 3


@pytest.mark.thorough
def test_2_check_mode_predicts_the_steps_if_only_volumes_exist(place):
    made = check_then_run(place, B, module=VOLUMES)
    assert made.steps == [f"volume/{B}-{ordinal}" for ordinal in range(3)]
    gone = check_then_run(place, B, module=VOLUMES, state="absent", volumes="wipe", confirm=B)
    assert gone.steps == ["remove/volumes"] and not place.volume(B, 0)
    check_then_run(place, B, module=VOLUMES)
    done = check_then_run(place, B, operations=["create"])
    assert f"create/StatefulSet/{B}" in done.steps
    assert not [step for step in done.steps if step.startswith("volume/")]


def test_3_check_mode_predicts_the_initialization(place):
    assert check_then_run(place, A, **SPREAD).steps == ["initialize"]
    assert place.ready(A, 3)


@pytest.mark.needs("simulated")
@pytest.mark.thorough
def test_4_check_mode_predicts_the_steps_after_a_killed_initialization(place):
    """The run was killed after `init` and before the journal was updated."""
    # Queries of this pod hang, so that the run can be killed after `init` and before the journal is updated.
    place.exec(f"{B}-1", "sh", "-c", "mkdir -p /kaiwudb/lab && touch /kaiwudb/lab/cli-hang")
    assert place.kill_when(B, "a pod is ready", lambda: place.ready_count(B))
    place.exec(f"{B}-1", "rm", "/kaiwudb/lab/cli-hang")
    assert place.journal(B)["initializing"] and not place.journal(B)["initialized"]
    assert check_then_run(place, B).steps == ["initialize"]
    assert place.journal(B)["initialized"] and not place.journal(B)["operation"]


def test_5_check_mode_predicts_no_step_if_nothing_needs_to_change(place):
    assert check_then_run(place, A, **SPREAD).steps == []


def test_6_check_mode_predicts_the_steps_after_a_killed_scale_out(place):
    """The run was killed after it had requested the first of two new pods."""
    assert place.kill_when(A, "there are four replicas", lambda: read_replicas(place, A) == 4, replicas="5", **SPREAD)
    until("pod 3 runs", lambda: place.ready(A, 4), 60)
    assert check_then_run(place, A, replicas="5", **SPREAD).steps == [f"scale_out/{A}-3", f"scale_out/{A}-4"]
    assert place.ready(A, 5)


@pytest.mark.needs("simulated")
@pytest.mark.thorough
def test_7_check_mode_predicts_the_steps_after_a_killed_decommission(place):
    """The run was killed while the first of two nodes was moving its replicas."""
    how = {"replicas": "3", **SPREAD}
    place.await_gates(A, **how)
    place.sql(A, "SET CLUSTER SETTING lab.replica_move_interval = '20s'")
    assert place.kill_when(A, "a node leaves", lambda: place.row_of(A, 4).get("is_decommissioning") == "true", **how)
    assert read_replicas(place, A) == 5
    foreseen = place.good(A, check=True, **how)
    assert foreseen.writes == []
    assert place.row_of(A, 4)["gossiped_replicas"] != "0", "the decommission was over before it was looked at"
    place.sql(A, "SET CLUSTER SETTING lab.replica_move_interval = '100ms'")
    done = check_then_run(place, A, volumes="wipe", **how)
    assert done.steps == foreseen.steps == [f"scale_in/{A}-4", f"scale_in/{A}-3"]
    assert read_replicas(place, A) == 3 and not place.volume(A, 3)


@pytest.mark.thorough
def test_8_check_mode_predicts_the_steps_after_a_killed_upgrade(place):
    """The run was killed after it had upgraded the first pod."""
    how = {"image": UPGRADE_IMAGE, **SPREAD}
    place.await_gates(A, **how)
    assert place.kill_when(A, "the second pod's turn", lambda: read_partition(place, A) == 1, **how)
    until("every pod is ready again", lambda: place.ready(A, 3), 90)
    assert place.images(A)[2] == UPGRADE_IMAGE != place.images(A)[0]
    place.await_gates(A, **how)
    done = check_then_run(place, A, **how)
    assert done.steps[-1] == f"upgrade/{A}-0" and f"upgrade/{A}-2" not in done.steps
    assert place.images(A) == [UPGRADE_IMAGE] * 3
    assert place.good(A, image=None, **SPREAD).writes == []


def read_partition(place, name):
    rolling = place.get("statefulset", name)["spec"]["updateStrategy"].get("rollingUpdate") or {}
    return rolling.get("partition")


@pytest.mark.thorough
def test_check_mode_predicts_the_steps_of_a_removal(place):
    for name in (A, B):
        done = check_then_run(place, name, state="absent", confirm=name, volumes="wipe", deletion_protection="false")
        assert "remove/statefulset" in done.steps and "remove/volumes" in done.steps
        assert place.pods(name) == {} and not place.volume(name, 0)
        assert place.good(name, state="absent", confirm=name).writes == []


def test_rights_in_the_rbac_example_are_sufficient(place):
    """All tests above ran with the rights of examples/rbac, and no request lacked a right."""
    asked = list(place.audit.since(place.born, user=place.user))
    assert len([request for request in asked if request.kind == "write"]) > 30
    refused = [str(request) for request in asked if request.lacks_right]
    # This one is optional: with it, a wrong cluster_domain is noticed early.
    assert [request for request in refused if "configmaps kube-system/coredns" not in request] == []
