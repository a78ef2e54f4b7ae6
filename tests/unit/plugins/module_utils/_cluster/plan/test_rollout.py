# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The plan for a new image, new options or edited pods: which pods restart in which order, and when it has the
steps pre-pull, preserve and finalize.
"""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.cluster_version import (
    check_before_finalizing_upgrade,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.rollout import (
    changed_template_options,
    find_pods_down_after_image_edit,
    list_outdated_pods,
    restart_id_to_continue,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import RestartStep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import (
    Kind,
    Trait,
    parse_step_id,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import revisions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal, Operation

from tests.support.cluster.factories import (
    JOURNAL,
    NEW,
    NEXT_MINOR,
    OLD,
    THIRD_NODE_DEAD,
    cluster_with_builds,
    engine_health,
    ids,
    index_by_name,
    journal_during,
    live,
    mid_upgrade,
    observed,
    plan,
    pod,
    refusal,
    remaining_ids,
    row,
    spec,
    spec_for,
    statefulset,
    step_of,
    uninitialized,
    unready_pods,
    updated_statefulset,
    with_managed_fields,
    without_engine,
)
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import killed, run_once

DOWN = ["upgrade/kw-2", "upgrade/kw-1", "upgrade/kw-0"]
CHANGED = ["reconfigure/kw-2", "reconfigure/kw-1", "reconfigure/kw-0"]
HELD = replace(JOURNAL, unfinalized={"version": "20.1-3", "image": OLD, "since": "09:00", "who": "ann"})
LATEST = "kwdb/kwdb:latest"  # an image without a version
PULLED = {"image": NEW, "nodes": ["w1", "w2", "w3"]}
EVERYTHING = ["scale_out", "scale_in", "upgrade", "reconfigure", "finalize"]


def cluster_with_build(build, **more):
    return cluster_with_builds(build, build, build, **more)


def upgraded_cluster(image=NEXT_MINOR, journal=HELD):
    """Return a cluster in which all pods run the new release, and the cluster version is still the old one."""
    return cluster_with_build(f"V{image.rpartition(':')[2]}", image=image, journal=journal)


def journal_holding(**fields):
    """Return a journal that holds back the cluster version, with other fields than those of HELD."""
    return replace(HELD, unfinalized={**HELD.unfinalized, **fields})


def cluster_of_engine(engine, image):
    return live(options=spec(engine=engine, image=image), nodes=[row(1, 0, build=f"V{image.rpartition(':')[2]}")])


BINI = ("bini", "bini/bini:release2.0")  # nobody knows its versions
WIDER = {"image": NEW, "replicas": 4}
ONCE = live(options=spec(restart_id="20261124"))
SMALL = live(options=spec(cpu="0.5", memory="1024Mi"))
TWO_PODS = live(pods=[pod(0), pod(2)])
HALF = replace(mid_upgrade(), journal=JOURNAL)  # a canary that was held
UNDER_WAY = mid_upgrade(pulled=PULLED)
FIRST = replace(mid_upgrade(), journal=journal_during("upgrade", "upgrade/kw-2", image=NEW))
RECONFIGURING = journal_during("reconfigure", CHANGED[0], origin={"image": OLD, "options": spec().options_to_record()})
MORE = spec(memory="4Gi")
UNSEEN = live(options=MORE, sts=statefulset(MORE, partition=3, is_observed=False), journal=RECONFIGURING)
OVER_QUOTA = live(sts=updated_statefulset(2, memory="64Gi"), pods=[pod(0), pod(1)], nodes=THIRD_NODE_DEAD)


@pytest.mark.parametrize(
    ("state", "asked", "steps", "later"),
    [
        (live(), {"restart_id": "20261124"}, CHANGED, []),
        (ONCE, {"restart_id": "20261124"}, [], []),  # the same text restarts nothing
        (ONCE, {}, [], []),
        (ONCE, {"restart_id": "20261125"}, CHANGED, []),
        (SMALL, {"cpu": "500m", "memory": "1Gi"}, [], []),  # the same in other words
        (SMALL, {"cpu": "501m"}, CHANGED, []),
        (live(4), {"image": NEW, "replicas": 3}, ["scale_in/kw-3", "prepull", *DOWN], []),
        (live(), WIDER, ["volume/kw-3", "prepull", *DOWN, "scale_out/kw-3"], []),
        (UNDER_WAY, {}, DOWN[1:], []),
        (UNDER_WAY, {"image": NEW}, DOWN[1:], []),
        (UNDER_WAY, {"image": OLD}, ["prepull", "upgrade/kw-2"], []),
        (live(), {"image": NEW, "pre_pull": False}, DOWN, []),
        (cluster_of_engine(*BINI), {"cache": "1GiB"}, CHANGED, []),  # the image stays, so its cluster version does
        (live(1, options=spec(single_node=True)), {"image": NEXT_MINOR}, ["prepull", "upgrade/kw-0"], []),
        # A missing pod restarts in its turn. If it were skipped, two pods would restart without gates between them.
        (TWO_PODS, {"image": NEW}, ["prepull", *DOWN], []),
        (TWO_PODS, {}, ["settle"], []),
        (replace(OVER_QUOTA, journal=RECONFIGURING), {"memory": "4Gi"}, CHANGED, []),  # the new value brings it back
        # The controller has not seen the new template yet.
        (UNSEEN, {"memory": "4Gi"}, CHANGED, []),
        # A canary.
        *(
            (live(), {"image": NEW, "pause_after": count}, ["prepull", *DOWN[: count or 3]], DOWN[count or 3 :])
            for count in (0, 1, 2, 3, 9)
        ),
        (live(), {"cache": "1GiB", "pause_after": 1}, CHANGED[:1], CHANGED[1:]),
        (live(pods=[pod(0), pod(1)]), {"image": NEW, "pause_after": 1}, ["prepull", DOWN[0]], DOWN[1:]),
        # Pods that are already new count, so the same run restarts no second one.
        (HALF, {"image": NEW, "pause_after": 1}, [], DOWN[1:]),
        (HALF, {"image": NEW, "pause_after": 2}, ["prepull", DOWN[1]], DOWN[2:]),
        (HALF, {"image": NEW, "pause_after": 3}, ["prepull", *DOWN[1:]], []),
        (FIRST, {"image": NEW, "pause_after": 1}, DOWN[:1], DOWN[1:]),  # the restart under way is completed
        (HALF, {}, ["prepull", *DOWN[1:]], []),  # without pause_after it goes on
        (HALF, {"image": OLD}, ["prepull", "upgrade/kw-2"], []),  # the old image restarts only the new pod
        # A scale out comes after the rest of the canary. A node that leaves is not counted.
        (live(), {**WIDER, "pause_after": 1}, ["volume/kw-3", "prepull", DOWN[0]], [*DOWN[1:], "scale_out/kw-3"]),
        (live(4), {"image": NEW, "replicas": 3, "pause_after": 1}, ["scale_in/kw-3", "prepull", DOWN[0]], DOWN[1:]),
    ],
)
def test_plan_restarts_only_outdated_pods(state, asked, steps, later):
    found = plan(state, **asked)
    assert (ids(found), remaining_ids(found), found.held) == (steps, later, bool(later))


def test_upgrade_restarts_pods_from_the_highest_ordinal_down():
    found = plan(image=NEW)
    assert ids(found) == ["prepull", *DOWN] and found.headline == f"kw: upgrade {OLD} → {NEW}, 4 steps"
    assert found.changes == {"StatefulSet/kw image": (OLD, NEW)}
    title = f"node 3: {OLD} → {NEW}"
    assert found.steps[1] == RestartStep(
        Kind.UPGRADE,
        "kw-2",
        title=title,
        operation=OperationName.UPGRADE,
        requested=True,
        pod="kw-2",
        pre_pull=("w1", "w2", "w3"),
    )
    assert all(
        step.has(Trait.DISRUPTIVE) and step.requested and step.operation == "upgrade" for step in found.steps[1:]
    )
    assert not found.steps[0].has(Trait.DISRUPTIVE) and found.steps[0].operation == "upgrade"


def test_changed_options_restart_pods_one_by_one():
    found = plan(cache="1GiB", memory="2Gi")
    assert ids(found) == CHANGED
    title = "node 3: memory, cache"
    assert found.steps[0] == RestartStep(
        *parse_step_id(CHANGED[0]),
        title=title,
        operation=OperationName.RECONFIGURE,
        requested=True,
        pod="kw-2",
        options=("memory", "cache"),
    )
    assert found.changes == {"StatefulSet/kw cache": (".25", "1GiB"), "StatefulSet/kw memory": (None, "2Gi")}
    both = plan(image=NEW, cache="1GiB")
    assert ids(both) == ["prepull", *DOWN] and step_of(both, "upgrade/kw-2").options == ("cache",)
    assert both.changes == {"StatefulSet/kw image": (OLD, NEW), "StatefulSet/kw cache": (".25", "1GiB")}


def test_image_that_a_policy_rewrites_in_the_statefulset_causes_no_restart():
    """Kyverno rewrites images in pods and in StatefulSets."""
    mirror = f"mirror.example/{OLD}"
    journal = JOURNAL.record_image_rewritten_by_policy(OLD, mirror)
    state = live(options=spec(image=mirror), journal=journal)
    assert state.image == OLD and Journal.from_configmap({"data": journal.to_configmap_data()}) == journal
    assert ids(plan(state, image=OLD)) == ids(plan(state)) == []
    assert ids(plan(state, image=NEW)) == ["prepull", *DOWN]
    assert ids(plan(replace(state, journal=JOURNAL), image=OLD)) != [], "where nobody has told it, it is another image"
    assert journal.record_image_rewritten_by_policy(mirror, mirror) == JOURNAL, "somebody asks for the mirror itself"


def test_rollout_restarts_the_pods_with_an_outdated_revision():
    state = live(sts=updated_statefulset(0))
    assert [step.title for step in plan(state).steps] == [f"node {number}: new template" for number in (3, 2, 1)]
    state.statefulset["metadata"]["generation"] += 1
    assert list_outdated_pods(spec(), state) == [], "the controller has not seen the template, so its status is old"
    assert list_outdated_pods(spec(), observed()) == []


def edited_pod(ordinal, **how):
    return pod(ordinal, image="nowhere/kwdb:3.2.1", **{"ready": False, **how})


def test_rollout_plan_deletes_edited_pods_that_are_down_without_gates():
    """Two of three pods are down, so the engine does not answer, and no gate could pass."""
    found = plan(without_engine(live(pods=[pod(0), edited_pod(1), edited_pod(2)])))
    assert ids(found) == ["delete/Pod/kw-1", "delete/Pod/kw-2", "settle"]
    assert step_of(found, "delete/Pod/kw-1").uid == "pod-1" and " kw-1, kw-2 serve " in found.steps[2].title


@pytest.mark.parametrize("how", [{}, {"ready": True}, {"deleting": True}, {"revision": "r0"}], ids=str)
def test_rollout_restarts_a_pod_with_an_edited_image_behind_gates_unless_it_is_certainly_down(how):
    """The engine reports its node as live. In a pod of an older template, another image means an upgrade."""
    state = live(pods=[pod(0), edited_pod(1, **how), pod(2)])
    assert ids(plan(state))[-1] == ("upgrade/kw-1" if "revision" in how else "reconfigure/kw-1")
    assert find_pods_down_after_image_edit(state) == []


def test_rollout_plan_assumes_no_manual_image_edit_before_the_controller_has_seen_the_new_template():
    unseen = statefulset(spec(image=NEW), is_observed=False)
    assert find_pods_down_after_image_edit(live(sts=unseen, pods=[pod(0), pod(1), pod(2, ready=False)])) == []
    assert find_pods_down_after_image_edit(observed()) == []


MIRROR = "registry.local/kwdb@sha256:" + "a" * 64


def test_image_that_a_webhook_rewrites_in_pods_causes_no_restart():
    settled = live(pods=[with_managed_fields(pod(number, image=MIRROR)) for number in range(3)])
    assert ids(plan(settled)) == ids(plan(settled, image=OLD)) == []
    pods = [with_managed_fields(pod(number, image=MIRROR, ready=number != 1)) for number in range(3)]
    assert find_pods_down_after_image_edit(live(pods=pods)) == []
    assert check_before_finalizing_upgrade(settled, engine_health(), (3, 2, 1))[-1].holds, "all run the same release"
    found = plan(settled, image=NEW)
    assert ids(found) == ["prepull", *DOWN] and found.steps[1].title == f"node 3: {OLD} → {NEW}"


@pytest.mark.parametrize("editor", ["kubectl-edit", "Mozilla"])
def test_image_that_a_user_edits_in_a_pod_causes_a_restart(editor):
    """This also applies if a webhook had rewritten the image before."""
    pods = [with_managed_fields(pod(0)), with_managed_fields(pod(1, image=MIRROR), editor), with_managed_fields(pod(2))]
    found = plan(live(pods=pods), image=OLD, operations=["reconfigure"])  # no upgrade is asked for, so none is refused
    assert ids(found) == ["reconfigure/kw-1"]
    assert found.steps[0].title.startswith(f"node 2: {MIRROR} → {OLD}, ")
    untouched, applied = with_managed_fields(pod(1)), with_managed_fields(pod(1))
    applied["metadata"]["managedFields"][0]["operation"] = "Apply"  # an apply lists the container too
    edited = [with_managed_fields(pod(1), editor), applied, pod(1)]
    assert all(map(revisions.has_edited_image, edited)) and not revisions.has_edited_image(untouched)


@pytest.mark.parametrize("held", [False, True])
def test_change_of_options_is_no_upgrade_although_a_webhook_rewrites_images(held):
    """Pods of the previous template have the same image, but its name does not show this."""
    pods = [with_managed_fields(pod(at, image=MIRROR, revision=name)) for at, name in enumerate(("r1", "r1", "r2"))]
    journal = RECONFIGURING.end_operation("10:00", "held") if held else RECONFIGURING
    state = live(sts=updated_statefulset(2, cpu="2"), pods=pods, journal=journal)
    assert [step for step in ids(plan(state)) if step != "reconfigure/kw-2"] == CHANGED[1:]


def test_missing_pod_restarts_in_its_turn_during_an_upgrade():
    half = plan(UNDER_WAY.with_replaced_objects(Pod=index_by_name(pod(0), pod(2, image=NEW, revision="r2"))))
    assert ids(half) == ["upgrade/kw-1", "upgrade/kw-0"] and half.steps[0].title == f"node 2: no pod → {NEW}"


DOWN_ON_NEW = pod(1, image=NEW, revision="r2", ready=False, waiting=("CrashLoopBackOff", ""), restarts=4)


def cluster_with_crashed_pod(middle=DOWN_ON_NEW, sts=None):
    """Return a cluster in the middle of an upgrade: the highest pod serves with the new image, and the next one does not start."""
    return live(
        sts=sts or updated_statefulset(1, image=NEW),
        pods=[pod(0), *([middle] if middle else []), pod(2, image=NEW, revision="r2")],
        nodes=[row(1, 0), row(2, 1, is_live=False, is_available=False), row(3, 2, build="V3.2.2")],
        journal=replace(journal_during("upgrade", "upgrade/kw-1", image=NEW), pulled=PULLED),
    )


@pytest.mark.parametrize(
    ("state", "image"),
    [
        (cluster_with_crashed_pod(), OLD),
        (cluster_with_crashed_pod(), "kwdb/kwdb:3.2.3"),
        (cluster_with_crashed_pod(None), OLD),
        (cluster_with_crashed_pod(sts=statefulset(spec(), partition=3)), OLD),  # the template is written already
    ],
)
def test_change_of_the_image_plans_to_revert_a_crashing_second_pod_before_other_pods_restart(state, image):
    """While the second pod is down, the gates prevent a restart of the first one."""
    found = plan(state, image=image)
    assert [step for step in ids(found) if step != "prepull"][:2] == ["revert/kw-1", "upgrade/kw-2"]
    step = step_of(found, "revert/kw-1")
    assert (step.pod, step.operation, step.ordinal, step.options) == ("kw-1", "upgrade", 1, ())


def test_missing_first_pod_is_not_reverted_while_it_is_below_the_partition():
    state = mid_upgrade().with_replaced_objects(Pod=index_by_name(pod(1), pod(2, image=NEW, revision="r2")))
    assert ids(plan(state, image=OLD, pre_pull=False))[:2] == ["upgrade/kw-2", "upgrade/kw-0"]


def test_down_pod_is_not_reverted_if_the_upgrade_continues_or_it_has_the_old_revision():
    assert ids(plan(cluster_with_crashed_pod())) == DOWN[1:]
    assert "revert/kw-1" not in ids(plan(live(pods=[pod(0), pod(1, ready=False), pod(2)]), image=NEW))


def test_plan_for_a_new_image_has_a_pre_pull_step_for_each_kubernetes_node_with_pods():
    step = step_of(plan(image=NEW), "prepull")
    assert step.title == f"run {NEW} once on w1, w2, w3"
    assert step.kube_node_by_pod == {"kw-0": "w1", "kw-1": "w2", "kw-2": "w3"} and not step.pod
    assert step_of(plan(image=NEW, pause_after=1), "prepull") == step, "also for the pods that follow a canary"
    pods = [pod(0), pod(1), pod(2)]
    pods[1]["spec"]["nodeName"] = "w1"
    shared = plan(live(pods=pods, options=spec(anti_affinity="preferred")), image=NEW)
    assert sorted(step_of(shared, "prepull").kube_node_by_pod.values()) == ["w1", "w3"]
    assert step_of(shared, DOWN[0]).pre_pull == ("w1", "w3")
    del pods[1]["spec"]["nodeName"]
    assert step_of(plan(live(pods=pods), image=NEW), "prepull").kube_node_by_pod == {"kw-0": "w1", "kw-2": "w3"}


@pytest.mark.parametrize(
    ("pulled", "again"),
    [
        ({}, True), (None, True), ({"image": NEW}, True), ({"image": OLD, "nodes": ["w1", "w2", "w3"]}, True), (PULLED, False),
        ({"image": NEW, "nodes": ["w1", "w2"]}, False), ({"image": NEW, "nodes": ["w2", "w3"]}, True),
    ],
)  # fmt: skip
def test_continued_upgrade_plans_the_pre_pull_again_only_if_a_node_lacks_the_image(pulled, again):
    """kw-0 and kw-1 have not been restarted yet, and are on w1 and w2."""
    found = plan(mid_upgrade(pulled=pulled), image=NEW)
    assert ("prepull" in ids(found)) is again
    assert step_of(found, "upgrade/kw-1").pre_pull == ("w1", "w2"), "its gate still asks what was proven"


@pytest.mark.parametrize(
    ("state", "image", "held"),
    [
        (live(), NEW, False),  # both have cluster version 20.1-3
        (live(), NEXT_MINOR, True),  # the cluster version of 3.3 is unknown
        (cluster_with_build("V3.2.2-28-gabc"), NEXT_MINOR, True),
        (cluster_with_build(None), NEXT_MINOR, True),  # the image tag shows the running release
        (without_engine(live()), NEXT_MINOR, True),
        (without_engine(live()), NEW, False),
        (cluster_with_build("V3.3.0"), NEXT_MINOR, False),  # the same release
        (cluster_with_build("V3.4.0"), NEXT_MINOR, False),  # an older release raises nothing
        (live(), LATEST, True),  # the release is unknown
        (live(), f"kwdb/kwdb@sha256:{'a' * 64}", True),
        (cluster_with_build("V3.3.0"), "kwdb/kwdb:3.3.1", True),
        # The running release counts, not that of the template.
        (live(sts=updated_statefulset(3, image=NEXT_MINOR)), NEXT_MINOR, True),
        (cluster_of_engine(*BINI), "bini/bini:release2.1", True),
        (cluster_of_engine("kwdb2", "kwdb/kwdb:2.0.4"), "kwdb/kwdb:2.1.0", True),  # 20.1 and 20.1-1
        (cluster_of_engine("kwdb2", "kwdb/kwdb:2.2.0"), "kwdb/kwdb:2.2.2", False),  # 20.1-1 both
        (live(journal=HELD), NEXT_MINOR, False),  # a killed run already holds it
        (live(1, options=spec(single_node=True)), NEXT_MINOR, False),
    ],
)
def test_upgrade_that_may_raise_the_cluster_version_has_step_preserve_before_the_restarts(state, image, held):
    found = plan(state, image=image)
    assert [name for name in ids(found) if name not in DOWN] == ["prepull", *(["preserve"] if held else [])]
    if held:
        step = step_of(found, "preserve")
        assert step.operation == "upgrade" and not step.has(Trait.DISRUPTIVE) and remaining_ids(found) == ["finalize"]


@pytest.mark.parametrize(("done", "steps"), [(False, ["preserve", *DOWN, "finalize"]), (True, [*DOWN, "finalize"])])
def test_rollout_plans_the_step_that_holds_back_the_cluster_version_if_a_killed_run_only_recorded_it(done, steps):
    """Otherwise, the cluster version would rise by itself after the last pod."""
    operation = Operation("upgrade", step="preserve", image=NEXT_MINOR)
    journal = replace(journal_holding(set=done), operation=operation, pulled={**PULLED, "image": NEXT_MINOR})
    found = plan(live(journal=journal), image=NEXT_MINOR)
    assert [*ids(found), *remaining_ids(found)] == steps


def test_finalize_runs_last_and_only_if_it_is_allowed():
    found = plan(image=NEXT_MINOR)
    assert remaining_ids(found) == ["finalize"]
    assert found.headline == f"kw: upgrade {OLD} → {NEXT_MINOR}, 5 steps", "what may not run is not announced"
    allowed = plan(image=NEXT_MINOR, operations=EVERYTHING)
    assert ids(allowed) == ["prepull", "preserve", *DOWN, "finalize"] and allowed.remaining == ()
    with_more = plan(image=NEXT_MINOR, replicas=4, operations=EVERYTHING)
    assert ids(with_more)[-2:] == ["scale_out/kw-3", "finalize"], "last of all"
    canary = plan(image=NEXT_MINOR, pause_after=1, operations=EVERYTHING)
    assert ids(canary) == ["prepull", "preserve", "upgrade/kw-2"], "nothing is finalised while it is held"


@pytest.mark.parametrize(
    ("state", "asked", "steps", "later"),
    [
        (upgraded_cluster(), {}, [], ["finalize"]),
        (upgraded_cluster(), {"operations": ["finalize"]}, ["finalize"], []),
        (upgraded_cluster(journal=JOURNAL), {}, [], []),
        # Other steps run all the same.
        (replace(upgraded_cluster(), nodes=THIRD_NODE_DEAD), {}, ["settle"], ["finalize"]),
        (upgraded_cluster(journal=replace(HELD, operation=Operation("reconfigure"))), {}, ["close"], ["finalize"]),
        # After a rollback, the hold is only released.
        (live(journal=HELD), {}, ["release"], []),
        (live(journal=HELD), {"operations": ["scale_out"]}, [], ["release"]),
        (upgraded_cluster(LATEST, journal_holding(image=LATEST)), {}, ["release"], []),
        (replace(mid_upgrade(NEXT_MINOR), journal=HELD), {"image": OLD}, ["prepull", "upgrade/kw-2", "release"], []),
    ],
)
def test_rollout_plan_holds_back_the_cluster_version_until_finalize_or_a_rollback(state, asked, steps, later):
    found = plan(state, **asked)
    assert (ids(found), remaining_ids(found)) == (steps, later)
    assert steps or (found.headline, found.has_writing_steps) == ("kw: nothing to do", False)


def test_rollout_only_releases_the_hold_if_the_new_release_has_the_same_cluster_version():
    (step,) = plan(upgraded_cluster(NEW), operations=EVERYTHING).steps
    assert (step.id, step.operation, step.is_upgrade_undone, step.has(Trait.DISRUPTIVE)) == (
        "release",
        "upgrade",
        True,
        False,
    )
    assert "20.1-3" in step.title


@pytest.mark.parametrize(("image", "held"), [(NEW, "20.1-1"), (NEXT_MINOR, "20.1-3"), (LATEST, "20.1-3")])
def test_rollout_ends_with_finalize_if_the_cluster_version_of_the_new_release_is_higher_or_unknown(image, held):
    (step,) = plan(upgraded_cluster(image, journal_holding(version=held)), operations=EVERYTHING).steps
    assert (step.id, step.operation, step.has(Trait.DISRUPTIVE)) == ("finalize", "finalize", True)
    assert not step.is_upgrade_undone


def test_paused_rollout_of_new_options_allows_a_scale_out_but_no_other_options():
    held = live(sts=updated_statefulset(2, cpu="2"), pods=[pod(0), pod(1), pod(2, revision="r2")])
    for same_options in ({}, {"cpu": "2"}):
        found = plan(held, operations=["scale_out"], replicas=4, **same_options)
        assert ids(found) == ["volume/kw-3", "scale_out/kw-3"] and remaining_ids(found) == CHANGED[1:]
    for other_options in ({"cpu": "3"}, {"memory": "4Gi"}):
        assert refusal(held, operations=["scale_out"], **other_options).facts["step"] == "reconfigure/kw-2"


@pytest.mark.parametrize("pods", [[], unready_pods()])
@pytest.mark.parametrize("asked", [{"image": NEXT_MINOR}, {"cache": "1GiB"}, {"image": NEXT_MINOR, "pause_after": 1}])
def test_uninitialized_cluster_gets_the_new_template_at_once(pods, asked):
    """This also applies if no pod could be created yet."""
    fresh = uninitialized(pods)
    found = plan(fresh, **asked)
    assert ids(found) == ["create/StatefulSet/kw", "initialize"] and found.remaining == ()
    assert found.changes == {"StatefulSet/kw image": (OLD, asked.get("image", OLD))}
    assert refusal(fresh, operations=["initialize"], **asked).facts["step"] == "create/StatefulSet/kw"


def test_security_is_an_ordinary_template_option_of_a_rollout_before_the_initialization():
    fresh = uninitialized([])
    assert changed_template_options(spec_for(fresh, security="generated", ui="nodeport"), fresh) == ["security"]
    assert "security/kw" not in ids(plan(fresh, security="generated"))


def test_upgrade_is_complete_though_a_webhook_renames_the_image(clock, monkeypatch):
    """Otherwise, every later run would find another image than the requested one, and restart all pods again."""
    world = LivingWorld(clock)
    patch = world.patch

    def patch_and_rename_image(kind, name, namespace, body, **how):
        for change in body if isinstance(body, list) else ():
            if change["path"].endswith("/image"):
                change["value"] = f"mirror.example/{change['value']}"
        return patch(kind, name, namespace, body, **how)

    monkeypatch.setattr(world, "patch", patch_and_rename_image)
    run_once(world, options={"image": NEW})
    assert world.images() == {f"mirror.example/{NEW}"} and run_once(world, options={"image": NEW})["steps"] == []


@pytest.mark.exhaustive
def test_interrupted_rolling_restart_is_continued_under_a_new_restart_id_and_restarts_each_pod_once(clock):
    """Playbook restart names each restart by its time, so a second run asks for another one."""
    first, second, later = ({"restart_id": f"2026-12-22T20:{minute}:00Z"} for minute in ("00", "05", "59"))
    whole = LivingWorld(clock)
    run_once(whole, options=first)
    told = []
    for at in range(1, whole.write_count - 1):  # after the last two writes, the restart is complete
        world = LivingWorld(clock)
        before, had = world.uids(), set()
        world.after_request = lambda world=world, had=had: had.update(world.uids().items())
        with killed(world, at):
            run_once(world, options=first)
        told += run_once(world, options=second)["progress"]
        assert sorted(pod for pod, _uid in had - before.items()) == sorted(before), at
    assert any(first["restart_id"] in line for line in told)
    assert len(run_once(world, options=later)["steps"]) == 3, "the next restart is another one"


EARLIER, LATER = "2026-12-22T20:00:00Z", "2026-12-22T20:05:00Z"


@pytest.mark.parametrize(
    ("operation", "recorded_since", "requested", "continued"),
    [
        pytest.param("reconfigure", "10:00", LATER, EARLIER, id="interrupted"),
        pytest.param("reconfigure", None, LATER, EARLIER, id="killed-before-it-recorded-the-id"),
        pytest.param("reconfigure", "09:00", LATER, "", id="id-of-a-completed-restart"),
        pytest.param("reconfigure", "10:00", "ticket-7", "", id="id-chosen-by-the-user"),
        pytest.param("upgrade", "10:00", LATER, "", id="other-operation"),
    ],
)
def test_restart_keeps_the_id_of_an_interrupted_restart(operation, recorded_since, requested, continued):
    journal = journal_during(operation, since="10:00")
    if recorded_since:
        journal = replace(journal, options={"restart_id": EARLIER}, given={"restart_id": {"since": recorded_since}})
    state = live(options=spec(restart_id=EARLIER), journal=journal)
    assert restart_id_to_continue({"restart_id": requested}, state) == continued


def test_pod_with_an_edited_image_restarts_with_all_others_if_options_change():
    state = without_engine(live(pods=[pod(0), pod(1), edited_pod(2)]))
    assert list_outdated_pods(spec_for(state, cache="1GiB"), state) == ["kw-2", "kw-1", "kw-0"]
