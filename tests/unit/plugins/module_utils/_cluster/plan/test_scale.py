# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Plans that change the number of nodes, also after `kubectl scale` and with stores of nodes that left."""

import re
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.scale import plan_recommissioning
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import NodeStep, ScaleOutStep, Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Operation

from tests.support.cluster.factories import (
    JOURNAL,
    NEW,
    RETIRED,
    claim,
    ids,
    journal_during,
    live,
    observed,
    plan,
    pod,
    refusal,
    removed_row,
    row,
    spec,
    spec_for,
    statefulset,
    step_of,
    store_annotation,
    volume,
)
from tests.support.cluster.single_steps import THREE_ROWS
from tests.support.cluster.volume_factories import DYNAMIC

SCALING_IN = replace(JOURNAL, leaving={"pods": ["kw-3"], "replicas": 3})


def refusal_of_retired_store(state, **requested):
    """Check that the plan is refused because of the store of kw-3, and return the message."""
    error = refusal(state, **requested)
    assert (error.reason, error.facts) == ("store_retired", {"node": "kw-3", "resumable": False})
    return error.msg


def test_scale_out_adds_nodes_one_by_one():
    found = plan(replicas="5")
    assert ids(found) == ["volume/kw-3", "volume/kw-4", "scale_out/kw-3", "scale_out/kw-4"]
    assert found.changes["StatefulSet/kw spec.replicas"] == (3, 5)
    assert [step.title for step in found.steps[2:]] == ["replicas 3 → 4", "replicas 4 → 5"]


def test_interrupted_scale_out_is_completed_and_continued():
    pods = [pod(0), pod(1), pod(2), pod(3, ready=False)]
    journal = journal_during("scale_out", "scale_out/kw-3", replicas=5)
    found = plan(live(4, pods=pods, nodes=THREE_ROWS, extra=[volume(4, "w5")], journal=journal), replicas=5)
    assert ids(found) == ["scale_out/kw-3", "scale_out/kw-4"], "the step under way is seen through"
    title = "was interrupted, and is completed now"
    assert found.steps[0] == ScaleOutStep(
        Kind.SCALE_OUT, "kw-3", title=title, operation=OperationName.SCALE_OUT, pod="kw-3"
    )


@pytest.mark.parametrize(
    ("storage", "what", "goes"),
    [("local", "volume db.kw-3", ["reuse/kw-3", "volume/kw-3"]), ("dynamic", "claim datadir-kw-3", ["drop/kw-3"])],
)
def test_scale_out_plan_refuses_the_store_of_a_node_that_left_unless_option_volumes_clears_it(storage, what, goes):
    kept = claim(3, **RETIRED) if storage == "dynamic" else volume(3, "w4", uid="old", **RETIRED)
    state = live(options=spec(storage=storage), extra=[kept])
    assert re.search(f"{what} .*2026-11-23T09:30:00Z", refusal_of_retired_store(state, replicas=4))
    for policy in ("archive", "wipe"):
        found = plan(state, replicas=4, volumes=policy)
        assert ids(found) == [*goes, "scale_out/kw-3"]
        assert (step_of(found, goes[0]).policy, step_of(found, goes[0]).decommissioned_id) == (policy, None)
    if storage == "local":
        refusal_of_retired_store(state, replicas=4, volumes="delete")
    else:
        assert ids(plan(state, replicas=4, volumes="delete")) == ["drop/kw-3", "scale_out/kw-3"]


def cluster_scaled_in_by_hand(storage="local", *, noted=True, **more):
    """Return a cluster after playbook decommission and `kubectl scale`. The store of node 4 has no mark."""
    notes = store_annotation(3) if noted else {}
    kept = [claim(3, **notes), *([volume(3, "w4", uid="claim-3", **notes)] if storage == "local" else [])]
    rows = [*THREE_ROWS, removed_row(4, 3)]
    return live(3, **{"options": spec(storage=storage), "extra": kept, "nodes": rows, **more})


@pytest.mark.parametrize(("noted", "address"), [(False, 3), (True, None)], ids=["by-address", "by-store-identity"])
@pytest.mark.parametrize(("storage", "what"), [("local", "volume db.kw-3"), ("dynamic", "claim datadir-kw-3")])
def test_scale_out_plan_refuses_an_unmarked_store_of_a_node_that_left(storage, what, noted, address):
    state = cluster_scaled_in_by_hand(storage, noted=noted, nodes=[*THREE_ROWS, removed_row(4, address)])
    assert re.search(f"{what} .*node 4", refusal_of_retired_store(state, replicas=4))
    found = plan(state, replicas=4, volumes="archive")
    assert ids(found) == [*(["reuse/kw-3", "volume/kw-3"] if storage == "local" else ["drop/kw-3"]), "scale_out/kw-3"]
    assert step_of(found, ids(found)[0]).decommissioned_id == 4 and found.steps[-1].title == "replicas 3 → 4"


@pytest.mark.parametrize(
    "more",
    [
        {"nodes": [*THREE_ROWS, removed_row(4, 3, is_decommissioning=False)]},
        {"nodes": [*THREE_ROWS, removed_row(9, 3), row(4, is_live=False)]},
        {"extra": [volume(3, "w4")]},
    ],
    ids=["decommission not complete", "earlier node at the same address decommissioned", "no store identity recorded"],
)
def test_scale_out_uses_a_store_whose_node_was_not_decommissioned(more):
    assert ids(plan(cluster_scaled_in_by_hand(**more), replicas=4)) == ["scale_out/kw-3"]


LEAVING_FOUR = (*THREE_ROWS, row(4, 3, is_decommissioning=True))


def cluster_scaled_out_by_hand(rows=LEAVING_FOUR, storage="dynamic", **more):
    """Return a cluster in which `kubectl scale` has brought back a removed pod, which has mounted its old claim."""
    kept = claim(3, **store_annotation(3), **(RETIRED if storage == "dynamic" else {}))
    place = [volume(3, "w4", uid="claim-3", **store_annotation(3), **RETIRED)] if storage == "local" else []
    return live(4, options=spec(storage=storage, replicas=4), extra=[kept, *place], nodes=rows, **more)


@pytest.mark.parametrize(("storage", "what"), [("dynamic", "claim datadir-kw-3"), ("local", "volume db.kw-3")])
def test_plan_refuses_a_pod_that_a_manual_scale_out_brought_back_with_the_store_of_a_removed_node(storage, what):
    state = cluster_scaled_out_by_hand(storage=storage)
    for requested in ({}, {"replicas": 4}, {"replicas": 5}, {"image": NEW}, {"volumes": "wipe"}):
        message = refusal_of_retired_store(state, **requested)
        assert all(part in message for part in (what, "node 4", "replicas=3", "kaiwudb_node_state=active"))
    assert ids(plan(state, replicas=3)) == ["scale_in/kw-3"], "the way back"
    assert ids(plan(cluster_scaled_out_by_hand([*LEAVING_FOUR[:3], row(4, 3)], storage))) == [], "put back"


@pytest.mark.parametrize("journal", [SCALING_IN, replace(JOURNAL, replacing={"kw-3": {"who": "ann"}})])
def test_plan_after_kubectl_scale_accepts_the_store_of_a_node_that_left_during_its_scale_in_or_replacement(journal):
    assert "scale_in/kw-3" not in ids(plan(cluster_scaled_out_by_hand(journal=journal), replicas=4))


def test_refusal_of_a_removed_node_below_the_highest_ordinal_advises_only_to_recommission_it():
    retired = [claim(3, **store_annotation(3), **RETIRED)]
    state = live(5, options=spec(**DYNAMIC, replicas=5), nodes=[*LEAVING_FOUR, row(5, 4)], extra=retired)
    assert "kaiwudb_node_state=active" in refusal(state).msg and "replicas=" not in refusal(state).msg


def test_plan_for_more_nodes_deletes_the_claim_of_a_removed_node_before_it_creates_the_statefulset():
    """Otherwise, its pod would start with the data of a decommissioned node. The operations of the role statefulset allow this."""
    state = observed(*[claim(ordinal) for ordinal in range(3)], claim(3, **RETIRED))
    made = ids(plan(state, **DYNAMIC, replicas=4, operations=["create", "reconfigure"], volumes="delete"))
    assert made.index("drop/kw-3") < made.index("create/StatefulSet/kw")


def test_scale_in_removes_the_highest_ordinals_one_by_one():
    found = plan(live(5), replicas=3)
    assert ids(found) == ["scale_in/kw-4", "scale_in/kw-3"]
    title = "node 5 leaves, volume db.kw-4: retain"
    wanted = Step(
        Kind.SCALE_IN,
        "kw-4",
        title=title,
        operation=OperationName.SCALE_IN,
        requested=True,
        pod="kw-4",
        policy="retain",
        local=True,
    )
    assert found.steps[0] == wanted and found.changes == {"StatefulSet/kw spec.replicas": (5, 3)}
    claims = plan(live(4, options=spec(replicas=4, **DYNAMIC)), replicas=3, volumes="delete")
    assert claims.steps[0].title == "node 4 leaves, claim: delete"


def test_plan_recommissions_the_leaving_node_if_the_old_replicas_are_requested():
    found = plan(live(4, nodes=LEAVING_FOUR, journal=SCALING_IN), replicas=4, image=NEW)
    title = "node 4 was leaving and now stays"
    assert found.steps[0] == NodeStep(
        Kind.RECOMMISSION, "kw-3", title=title, operation=OperationName.SCALE_IN, requested=True, pod="kw-3", node_id=4
    )


def test_plan_back_to_the_old_number_of_nodes_only_closes_a_scale_in_that_had_not_begun():
    """The node had not begun to leave, so there is nothing to recommission. But the next run must not remove it."""
    state = live(4, journal=SCALING_IN)
    found = plan(state, replicas=4)
    assert ids(found) == ["close"] and "kw-3" in found.steps[0].title
    assert ids(plan(state)) == ["scale_in/kw-3"], "who only runs again goes on"


def test_scale_out_is_refused_until_an_interrupted_scale_in_is_complete():
    """Playbook deploy may scale out, but not in. Without this check, kw-3 would start with a store that is to be retired."""
    under_way = replace(journal_during("scale_in", "scale_in/kw-3", replicas=3), leaving=SCALING_IN.leaving)
    state = cluster_scaled_in_by_hand(journal=under_way)
    assert ids(plan(state, replicas=4)) == ["scale_in/kw-3", "scale_out/kw-3"]
    error = refusal(state, replicas=4, operations=["create", "initialize", "reconfigure", "scale_out"])
    assert "scale_in/kw-3" in error.msg and "playbook scale," in error.msg
    assert error.facts == {"step": "scale_out/kw-3", "node": "kw-3", "resumable": False}
    other = replace(state, journal=replace(under_way, operation=Operation("upgrade", "ben", step="upgrade/kw-1")))
    assert refusal(other, replicas=4).reason == "store_retired", "no run continues the scale-in"
    assert ids(plan(other, replicas=3))[-1] == "scale_in/kw-3"


@pytest.mark.parametrize("old", [[], [volume(3, "w4", **RETIRED)]])
def test_pod_added_by_kubectl_scale_gets_a_volume(old):
    """Its claim stays Pending until the collection creates a volume for it."""
    pods = [*(pod(number) for number in range(3)), pod(3, ready=False, unschedulable="unbound claims")]

    def state(phase, **more):
        waiting = {**claim(3), "status": {"phase": phase}}
        return live(4, extra=[waiting, *old], without=[] if old else ["PersistentVolume/db.kw-3"], **more)

    found = plan(state("Pending", pods=pods), replicas=4, volumes="wipe")
    assert ids(found) == [*(["reuse/kw-3"] if old else []), "volume/kw-3", "settle", "record"]
    assert found.steps[-3].operation == "reconfigure"
    assert "volume/kw-3" not in ids(plan(state("Bound"), replicas=4))


@pytest.mark.parametrize("size", [0, 1, 2])
def test_deploy_requires_replicas_if_kubectl_scale_set_an_invalid_number(size):
    """`kubectl scale` accepts any size."""
    shrunk = live(size, options=spec(), sts=statefulset(spec(), replicas=size))
    assert ids(plan(shrunk, replicas=3))[-1] == "scale_out/kw-2"
    assert refusal(shrunk).facts["option"] == "replicas"


def test_nodes_removed_by_kubectl_scale_start_again_together():
    """`kubectl scale` to 0 leaves five stores, and no node can serve alone. A sixth node is new and joins after them."""
    kept = [claim(number) for number in range(5)] + [volume(number, uid=f"claim-{number}") for number in range(5)]
    none = live(0, options=spec(replicas=5), sts=statefulset(spec(replicas=5), replicas=0), extra=kept)
    found = plan(none, replicas=6, anti_affinity="preferred")
    outs = [step for step in found.steps if isinstance(step, ScaleOutStep)]
    assert [step.replicas for step in outs] == [5, 5, 5, 5, 5, 6]
    assert outs[0].title.startswith("replicas 0 → 5, ") and outs[5].title == "replicas 5 → 6"
    left_over = plan(live(3, extra=[claim(3, **RETIRED)]), replicas=5, volumes="wipe")
    assert [step.replicas for step in left_over.steps if isinstance(step, ScaleOutStep)] == [4, 5]


def node_history(*operations):
    return {"history": tuple(Operation(name, pod=name_of_pod) for name, name_of_pod in operations)}


@pytest.mark.parametrize(
    ("journal", "requested", "stays"),
    [
        ({}, {"replicas": 4}, True),
        ({}, {}, False),
        ({"replacing": {"kw-3": {"who": "ann"}}}, {"replicas": 4}, False),
        (node_history(("decommission", "kw-3"), ("recommission", "kw-2")), {"replicas": 4}, False),
        (node_history(("decommission", "kw-3"), ("recommission", "kw-3")), {"replicas": 4}, True),
    ],
)
def test_node_that_leaves_for_an_unknown_reason_is_recommissioned_if_replicas_include_it(journal, requested, stays):
    state = live(4, nodes=LEAVING_FOUR, journal=replace(JOURNAL, **journal))
    steps = plan_recommissioning(spec_for(state, **requested), state)
    expected = [("recommission/kw-3", "scale_in", False)] if stays else []
    assert [(step.id, step.operation, step.requested) for step in steps] == expected


def test_node_that_left_long_ago_is_not_recommissioned_if_kubectl_adds_its_pod_again():
    nodes = [*LEAVING_FOUR[:3], replace(LEAVING_FOUR[3], is_live=False)]
    state = live(4, nodes=nodes, without=["PersistentVolumeClaim/datadir-kw-3"])
    assert plan_recommissioning(spec_for(state, replicas=4), state) == []


def test_leaving_node_is_recommissioned_before_a_lost_statefulset_is_created_again():
    (step,) = plan_recommissioning(spec(replicas=4), live(4, nodes=LEAVING_FOUR, without=["StatefulSet/kw"]))
    assert (step.pod, step.operation) == ("kw-3", "create")


def test_scale_in_needs_no_confirmation_for_nodes_that_are_leaving_already():
    state = live(5, journal=replace(JOURNAL, leaving={"pods": ["kw-4"], "replicas": 4}))
    (warning,) = plan(state, replicas=3, confirm=None).warnings
    assert "(kw-3)" in warning and "kaiwudb_confirm=1" in warning
