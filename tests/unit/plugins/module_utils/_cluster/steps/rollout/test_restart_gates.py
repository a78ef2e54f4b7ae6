# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Which gates the restart of a pod has, also for the later pods, and the gates image_pullable and
template_expected.
"""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates import disruption
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.gate import (
    mark_waived_gates,
    select_failed_gates,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import MaintenanceStep, RestartStep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import maintenance
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout import restart_gates

from tests.support.cluster.factories import (
    JOURNAL,
    NEW,
    OLD,
    THIRD_NODE_DEAD,
    WORKERS,
    claim,
    engine_health,
    gate_names,
    kube_node,
    live,
    mid_upgrade,
    pod,
    row,
    spec,
    statefulset,
    unready_pods,
    updated_statefulset,
    without_engine,
)
from tests.support.cluster.single_steps import context_with_settings


def upgrade_step(*pre_pull, pod="kw-2"):
    return RestartStep(Kind.UPGRADE, pod, title="x", operation=OperationName.UPGRADE, pod=pod, pre_pull=pre_pull)


STEP = upgrade_step()


def gates_before(state, step=STEP):
    """Return the gates before a restart with a new image."""
    return restart_gates.gates_before_restart(context_with_settings(state, image=NEW), step)


def failing_gates(state, step=STEP):
    return gate_names(select_failed_gates(gates_before(state, step)))


@pytest.mark.parametrize(
    ("nodes", "image", "value", "holds", "missing"),
    [
        (["w1", "w2", "w3"], NEW, "3 of 3", True, ""),
        (["w1", "w2", "w3", "w9"], NEW, "3 of 3", True, ""),
        (["w1", "w3"], NEW, "2 of 3", False, "w2"),
        ([], NEW, "0 of 3", False, "w1, w2, w3"),
        (["w1", "w2", "w3"], OLD, "0 of 3", False, "w1, w2, w3"),
    ],
)
def test_gate_image_pullable_waits_until_the_image_has_run_on_every_node(nodes, image, value, holds, missing):
    state = live(journal=replace(JOURNAL, pulled={"image": image, "nodes": nodes}))
    found = gates_before(state, upgrade_step("w1", "w2", "w3"))[-1]
    assert (found.name, found.value, found.limit, found.holds) == ("image_pullable", value, "all", holds)
    assert found.makes_run_wait is not holds
    assert holds or f" {missing} " in found.sentence


def test_restart_of_a_healthy_pod_has_exactly_these_gates():
    common = gate_names(disruption.check_before_disruption(live(), engine_health()))
    expected = [*common, "claims_kept", "nodes_caught_up", "place_kept", "version_path"]
    assert gate_names(gates_before(live())) == expected
    assert gate_names(gates_before(live(), upgrade_step("w3"))) == [*expected, "image_pullable"]


@pytest.mark.parametrize("down", [pod(2, ready=False), None])
def test_restart_of_a_pod_that_is_down_needs_no_health_gates(down):
    """Its own failure is the reason for the incomplete ranges, so its restart makes nothing worse."""
    pods = [pod(0), pod(1), *([down] if down else [])]
    state = live(pods=pods, nodes=THIRD_NODE_DEAD)
    assert gate_names(gates_before(state, upgrade_step("w3"))) == ["version_path", "image_pullable"]
    assert failing_gates(state) == []
    assert "nodes_live" in failing_gates(state, upgrade_step(pod="kw-1"))


def test_restart_of_several_pods_needs_health_gates_if_only_one_of_them_is_down():
    state = live(pods=[pod(0), pod(1)], nodes=THIRD_NODE_DEAD)
    assert "nodes_live" in failing_gates(state, replace(STEP, batch=("kw-2", "kw-1")))


def test_restart_of_an_unready_pod_needs_health_gates_while_its_node_is_live():
    """kw-0 is dead, and the kubelet of kw-2 does not answer. The end of kw-2 would stop the second of three nodes."""
    state = live(pods=[pod(0), pod(1), pod(2, ready=False)], nodes=[row(1, 0, is_live=False), row(2, 1), row(3, 2)])
    assert "nodes_live" in failing_gates(state)
    assert "nodes_live" in failing_gates(state, replace(STEP, kind=Kind.REVERT, subject="kw-2"))


def test_restart_gates_let_only_a_crashing_pod_restart_while_the_engine_does_not_answer():
    """A new template may be the only way to repair pods that crash. For pods that run, it is unknown which ranges need them."""
    pods = unready_pods()
    assert failing_gates(without_engine(live(pods=pods))) == ["engine_answers"]
    pods[2] = pod(2, ready=False, waiting=("CrashLoopBackOff", ""), restarts=5)
    relational = replace(JOURNAL, operation=Operation(name="upgrade", has_series=False))
    assert gate_names(gates_before(without_engine(live(pods=pods, journal=relational)))) == ["version_path"]


def test_terminating_pod_needs_health_gates_until_the_new_template_is_written():
    stopping = [pod(0), pod(1), pod(2, ready=False, deleting=True)]
    nodes = [row(1, 0, is_live=False), row(2, 1), row(3, 2, is_draining=True)]
    assert "nodes_live" in failing_gates(live(pods=stopping, nodes=nodes))
    state = live(sts=updated_statefulset(2, image=NEW), pods=stopping, nodes=nodes)
    assert failing_gates(state) == [], "this operation ended it, and only waits for it"


@pytest.mark.parametrize(("sts", "failed"), [(None, ["place_kept"]), (updated_statefulset(2, image=NEW), [])])
def test_restart_gates_check_the_later_pods_too_until_the_new_template_is_written(sts, failed):
    """From then on, any pod that ends starts with the new template."""
    for node, expected in (("w1", failed), ("w2", failed), ("w3", ["place_kept"])):
        ctx = context_with_settings(live(sts=sts), image=NEW)
        ctx.client.put(kube_node(node, cordoned=True))
        gates = restart_gates.gates_before_restart(ctx, replace(STEP, later_pods=("kw-1", "kw-0")))
        assert gate_names(select_failed_gates(gates)) == expected


def test_restart_has_no_gates_if_the_pod_already_has_the_new_template():
    state = replace(mid_upgrade(), nodes=THIRD_NODE_DEAD)
    assert gates_before(state) == [], "kw-2 has the new template already"
    assert "nodes_live" in failing_gates(state, upgrade_step(pod="kw-1"))


def test_restart_gates_are_only_engine_answers_and_claims_kept_if_the_database_does_not_answer():
    assert gate_names(gates_before(without_engine(live()))) == ["engine_answers", "claims_kept"]


def context_and_reconfigure_step(state, **requested):
    ctx = context_with_settings(state, **requested)
    options = tuple(name for name in requested if name != "image")
    return ctx, RestartStep(
        Kind.RECONFIGURE, "kw-2", title="x", operation=OperationName.RECONFIGURE, pod="kw-2", options=options
    )


def cluster_with_edited_template(change, **options):
    """Return a cluster whose pod template was changed by hand, or written by an older version of the collection."""
    made = statefulset(spec(**options))
    change(made["spec"]["template"])
    return live(options=spec(**options), sts=made)


def template_gate(change, **options):
    """Return the gate template_expected before another `cache` for a cluster with a changed template."""
    ctx, step = context_and_reconfigure_step(cluster_with_edited_template(change, **options), cache="1GiB")
    (found,) = restart_gates.check_no_unrequested_template_changes(ctx, step)
    return found


@pytest.mark.parametrize(
    "requested",
    [
        {"cache": "1GiB"}, {"memory": "2Gi"}, {"cpu": "2", "memory": "2Gi"}, {"env": {"A": "1"}}, {"restart_id": "1"}, {"pod_labels": {"a": "b"}},
        {"extra_args": ["--x"]}, {"anti_affinity": "preferred"}, {"termination_grace_period": 9}, {"pre_stop_seconds": 0},
        {"tolerations": [{"operator": "Exists"}]},
        {"node_selector": {"a": "b"}}, {"pod_overrides": {"spec": {"hostNetwork": True}}}, {"cache": "1GiB", "image": NEW},
    ],
)  # fmt: skip
def test_gate_template_expected_accepts_changes_that_the_options_cause(requested):
    ctx, step = context_and_reconfigure_step(live(), **requested)
    (found,) = restart_gates.check_no_unrequested_template_changes(ctx, step)
    assert (found.name, found.holds, found.limit) == ("template_expected", True, "0 others")
    assert found.value.startswith("0 of ") and not found.value.endswith(" of 0"), "something does change"
    assert ctx.client.sent == [("dry run", "StatefulSet", "kw")]


def test_alias_of_the_account_is_no_unexpected_template_change():
    ctx, step = context_and_reconfigure_step(live(), pod_overrides={"spec": {"serviceAccountName": "own"}})
    ctx.client.validate = lambda obj: obj["spec"]["template"]["spec"].update(serviceAccount="own")
    assert restart_gates.check_no_unrequested_template_changes(ctx, step)[0].holds


def test_changed_value_of_an_option_is_no_unexpected_template_change():
    ctx, step = context_and_reconfigure_step(live(options=spec(memory="2Gi", cache="1GiB")), memory="4Gi")
    assert restart_gates.check_no_unrequested_template_changes(ctx, step)[0].holds


def test_restart_is_refused_if_it_would_revert_manual_changes():
    def edit_by_hand(template):
        template["spec"]["containers"][0]["livenessProbe"]["periodSeconds"] = 99
        template["spec"]["hostNetwork"] = True

    found = template_gate(edit_by_hand)
    assert (found.value, found.holds) == ("2 of 3", False)
    assert "spec.containers[0].livenessProbe.periodSeconds, spec.hostNetwork." in found.sentence
    assert mark_waived_gates([found], ["template_expected"])[0].waived


@pytest.mark.parametrize("options", [{}, {"run_as": "restricted"}, {"security": "generated"}])
@pytest.mark.parametrize("nothing", [{}, None])
def test_gate_template_expected_accepts_a_template_of_an_earlier_collection_release(options, nothing):
    """They had other probes, no group for root, no /tmp, no policy for the owner of files, and a start script of one line."""

    def render_like_earlier_release(template):
        pod = template["spec"]
        container = pod["containers"][0]
        container["readinessProbe"] |= {"periodSeconds": 2, "failureThreshold": 2}
        if options.get("security"):
            copy = "(umask 077; cp -f /etc/kaiwudb.kubernetes/certificates/* /kaiwudb/certs/) || exit 1"
            container["command"][2] = f'{copy}; exec "$@"'
        pod["securityContext"] = {"fsGroup": 1000} if options else nothing
        container["volumeMounts"] = [item for item in container["volumeMounts"] if item["mountPath"] != "/tmp"]
        pod["volumes"] = [item for item in pod.get("volumes", ()) if item["name"] != "kaiwudb-tmp"] or nothing

    found = template_gate(render_like_earlier_release, **options)
    assert found.holds, found.sentence


@pytest.mark.parametrize(("count", "says"), [(5, "added4. "), (7, "added4 …. ")])
def test_gate_template_expected_shortens_a_long_list_of_unexpected_changes(count, says):
    def add_fields(template):
        template["spec"].update({f"added{number}": 1 for number in range(count)})

    found = template_gate(add_fields)
    assert found.value == f"{count} of {count + 1}" and says in found.sentence and "added5" not in found.sentence


def test_gate_template_expected_accepts_defaults_that_the_api_server_adds():
    def add_defaults(template):
        template["spec"]["dnsPolicy"] = "ClusterFirst"
        template["spec"]["containers"][0]["terminationMessagePath"] = "/dev/termination-log"

    ctx, step = context_and_reconfigure_step(cluster_with_edited_template(add_defaults), cache="1GiB")
    ctx.client.validate = lambda obj: add_defaults(obj["spec"]["template"])
    assert restart_gates.check_no_unrequested_template_changes(ctx, step)[0].holds


def test_template_is_not_checked_without_options_or_after_it_was_written():
    ctx, step = context_and_reconfigure_step(live(), cache="1GiB")
    assert restart_gates.check_no_unrequested_template_changes(ctx, replace(step, options=())) == []
    ctx = context_with_settings(live(options=spec(cache="1GiB")), cache="1GiB")
    assert restart_gates.check_no_unrequested_template_changes(ctx, step) == [] and ctx.client.sent == []


@pytest.mark.parametrize(
    ("expected", "path", "covers"),
    [
        ("spec.a", "spec.a", True), ("spec.a", "spec.a.b", True), ("spec.a.b", "spec.a", True), ("spec.a", "spec.a[0].b", True),
        ("spec.a[0].b", "spec.a", True),
        ("spec.a", "spec.ab", False), ("spec.ab", "spec.a", False), ("spec.a[1]", "spec.a[10]", False), ("spec.a[1].b", "spec.a[10].b", False),
        ("spec.a.b", "spec.a.c", False),
    ],
)  # fmt: skip
def test_gate_for_unexpected_template_changes_matches_field_paths_that_are_equal_or_nested(expected, path, covers):
    assert restart_gates._paths_overlap(expected, path) is covers


HOST_PATH = {"hostPath": {"path": "/tmp/a"}}


@pytest.mark.parametrize(
    ("volume", "nodes", "fails"), [(HOST_PATH, 2, True), (HOST_PATH, 1, False), ({"csi": {}}, 2, False)]
)
@pytest.mark.parametrize("gates_of", [restart_gates.gates_before_restart, maintenance.gates_before_eviction])
def test_gate_claims_kept_fails_for_a_single_node_that_could_move_without_its_volume(volume, nodes, fails, gates_of):
    """The volumes of some storage classes are a directory on whichever Kubernetes node the pod starts."""
    only = spec(single_node=True, storage="dynamic", replicas=1)
    ctx = context_with_settings(live(1, options=only, extra=[{**claim(0), "spec": {"volumeName": "pv"}}]), image=NEW)
    for node in WORKERS[:nodes]:
        ctx.client.put(node)
    ctx.client.get = lambda kind, *_how: {"spec": volume} if kind == "PersistentVolume" else None
    kind = RestartStep if gates_of is restart_gates.gates_before_restart else MaintenanceStep
    gates = gates_of(ctx, kind(Kind.UPGRADE, "kw-0", title="", pod="kw-0"))
    assert ("claims_kept" in gate_names(select_failed_gates(gates))) is fails
