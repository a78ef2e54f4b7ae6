# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Steps that create, repair and delete Services, Secrets and other objects; refusal of foreign objects; setting
option paused; the warning about an open HTTP port.
"""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import KEPT_BY_ARGO
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import objects

from tests.support.cluster.factories import LABELS, NEW, ids, live, observed, plan, plan_of, pod, refusal, spec, step_of
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.runs import context, run_once
from tests.support.cluster.single_steps import existing_objects
from tests.support.cluster.volume_factories import with_metadata


def test_edited_service_is_repaired_with_a_minimal_patch():
    state = live()
    state.objects["Service"]["kw-public"]["spec"]["selector"]["app.kubernetes.io/instance"] = "other"
    found, path = plan(state), "spec.selector.app.kubernetes.io/instance"
    assert [(step.id, step.title) for step in found.steps] == [("repair/Service/kw-public", path)]
    patch = step_of(found, "repair/Service/kw-public").patch
    assert patch == {"spec": {"selector": {"app.kubernetes.io/instance": "kw"}}}
    diff = {"before": f"Service/kw-public {path}: other\n", "after": f"Service/kw-public {path}: kw\n"}
    assert found.build_ansible_diff() == diff


@pytest.mark.parametrize(("target", "steps"), [("sql", []), ("http", ["repair/Service/kw-public"])])
def test_repair_of_a_service_leaves_a_renamed_port_and_a_correct_target_name_alone(target, steps):
    cluster = live()
    cluster.objects["Service"]["kw-public"]["spec"]["ports"][0] |= {"name": "grpc", "targetPort": target}
    assert ids(plan(cluster)) == steps


def test_namespace_that_somebody_created_meanwhile_is_no_error(clock):
    server = Client(clock, *existing_objects(observed()))
    objects.create_object(context(server), Step(Kind.CREATE, "Namespace/db", title=""))
    assert server.writes == ["create Namespace/db"]


@pytest.mark.parametrize(("minor", "action"), [("29", "exec"), ("30", "sleep")])
def test_statefulset_is_created_with_the_sleep_action_if_the_server_has_kubernetes_1_30_or_later(clock, minor, action):
    client = Client(clock)
    client.server_version = lambda: {"major": "1", "minor": minor}
    (container,) = objects.build_statefulset(context(client), spec())["spec"]["template"]["spec"]["containers"]
    assert list(container["lifecycle"]["preStop"]) == [action]


def create_statefulset(clock, cluster, **requested):
    """Do the step on a server whose controller creates new pods at the next watch. Return context and server."""
    server = Client(clock, *existing_objects(cluster))
    ctx = context(server, cluster, spec(**requested))
    new_pods = [with_metadata(pod(ordinal, image=ctx.spec.image), uid="new") for ordinal in range(3)]
    server.deletes_slowly, server.on_watch = True, lambda: list(map(server.put, new_pods))
    ctx.refresh_observed_state = ctx.refresh_objects
    objects.create_object(ctx, Step(Kind.CREATE, "StatefulSet/kw", title=""))
    return ctx, server


def test_creation_of_the_statefulset_object_includes_its_claims_and_waits_until_its_pods_run(clock):
    ctx, server = create_statefulset(clock, observed())
    claims = [f"create PersistentVolumeClaim/datadir-kw-{ordinal}" for ordinal in range(3)]
    assert server.writes == [*claims, "apply StatefulSet/kw"]
    assert server.objects["StatefulSet", "kw"]["spec"]["updateStrategy"]["rollingUpdate"]["partition"] == 0
    assert len(ctx.observed.pods) == 3 and ctx.handover.lines[-1].endswith("3 pods running")


@pytest.mark.parametrize(
    ("cluster", "partition"),
    [
        (live(without=["StatefulSet/kw"]), 3),
        (live(journal=Journal(), nodes=[], pods=[pod(ordinal, ready=False) for ordinal in range(3)]), 0),
        (live(journal=Journal(), nodes=[], pods=[]), 0),
    ],
    ids=["statefulset-lost", "never-initialised", "no-pods-yet"],
)
def test_new_statefulset_replaces_pods_of_an_old_image_at_once_only_before_initialization(clock, cluster, partition):
    ctx, server = create_statefulset(clock, cluster, image=NEW)
    assert server.objects["StatefulSet", "kw"]["spec"]["updateStrategy"]["rollingUpdate"]["partition"] == partition
    assert "apply StatefulSet/kw" in server.writes
    assert ctx.observed.pods["kw-0"]["metadata"]["uid"] == ("pod-0" if partition else "new")


def test_uninitialised_statefulset_of_an_earlier_release_keeps_its_claim_template(clock):
    cluster = live(journal=Journal(), nodes=[], pods=[])
    del cluster.statefulset["spec"]["volumeClaimTemplates"][0]["spec"]["selector"]
    _ctx, server = create_statefulset(clock, cluster, image=NEW)
    assert "apply StatefulSet/kw" in server.writes
    assert "selector" not in server.objects["StatefulSet", "kw"]["spec"]["volumeClaimTemplates"][0]["spec"]


def test_run_that_sets_or_ends_option_paused_says_so_in_its_progress(world):
    for is_paused, words in ((True, "paused:"), (False, "no longer")):
        assert any(words in line for line in run_once(world, options={"paused": is_paused})["progress"])


def test_planned_repair_of_an_edited_secret_shows_its_labels_but_not_its_data():
    state = live()
    secret = state.objects["Secret"]["kw-app"]
    secret["metadata"]["labels"]["app.kubernetes.io/name"] = "other"
    secret["data"]["host"] = "b3RoZXI="
    assert plan(state).changes == {
        "Secret/kw-app metadata.labels.app.kubernetes.io/name": ("other", "kaiwudb"),
        "Secret/kw-app data.host": ("(not shown)", "(hidden, changed)"),
    }


def test_ui_service_is_created_and_deleted():
    assert ids(plan(ui="nodeport")) == ["create/Service/kw-ui", "repair/StatefulSet/kw", "answer/kw-ui"]
    assert ids(plan_of(spec(ui="nodeport"), observed()))[-1] == "answer/kw-ui"
    with_ui = live(options=spec(ui="nodeport"))
    assert ids(plan(with_ui)) == []
    closing = plan(with_ui, ui="none")
    assert ids(closing) == ["delete/Service/kw-ui", "repair/StatefulSet/kw"]
    assert closing.changes["Service/kw-ui"] == ("present", None) and closing.steps[0].requested


def cluster_with_edited_pod(claim_name="datadir-kw-1"):
    edited = with_metadata(pod(1), labels={"app": "edited"})
    edited["spec"]["volumes"] = [
        {"name": "config", "configMap": {"name": "x"}},
        {"name": "datadir", "persistentVolumeClaim": {"claimName": claim_name}},
    ]
    return live(pods=[pod(0), pod(2)], strays={"kw-1": edited})


def test_repair_step_gives_a_pod_its_labels_back_if_it_mounts_a_claim_of_the_cluster():
    found = plan(cluster_with_edited_pod())
    assert ids(found) == ["repair/Pod/kw-1", "settle"]
    step, labels = step_of(found, "repair/Pod/kw-1"), {**LABELS, "app.kubernetes.io/component": "database"}
    assert (step.operation, step.pod, step.patch) == ("reconfigure", "kw-1", {"metadata": {"labels": labels}})


@pytest.mark.parametrize("claim_name", ["datadir-kw-10", "datadir-kw-2", "other", ""])
def test_pod_with_a_name_of_the_cluster_is_refused_as_a_foreign_object_instead_of_being_repaired(claim_name):
    error = refusal(cluster_with_edited_pod(claim_name))
    assert error.reason == "foreign_object" and "Pod kw-1" in error.msg


@pytest.mark.parametrize(
    ("requested", "options"),
    [
        ({"ui": "nodeport"}, "ui"),
        ({"service_type": "LoadBalancer"}, "service_type"),
        ({"http_clients": [{"ipBlock": {"cidr": "192.0.2.0/24"}}]}, "http_clients"),
        ({"ui": "nodeport", "service_type": "NodePort"}, "ui, service_type"),
        ({"outside": "nodeport"}, None),
        ({"ui": "nodeport", "engine": "bini", "image": "bini:release2.0"}, None),
    ],
)
def test_plan_warns_of_options_that_open_the_http_port(requested, options):
    found = [line for line in plan_of(spec(**requested, confirm="kw"), observed()).warnings if "HTTP port" in line]
    assert [f"({options})" in line for line in found] == ([] if options is None else [True])


def test_argo_cd_annotations_are_added_only_to_new_objects(world):
    """Otherwise, an update of the collection would cause a step for each object of each cluster."""
    for item in world.objects.values():
        for mark in KEPT_BY_ARGO:
            (item["metadata"].get("annotations") or {}).pop(mark, None)
    assert run_once(world)["steps"] == []
    del world.objects["Service", "kw-public"]
    run_once(world)
    assert world["Service/kw-public"]["metadata"]["annotations"].items() >= KEPT_BY_ARGO.items()


class ServerThatReplacesPods(Client):
    """A server that replaces each deleted pod at once. While kw-0 has the old template, no other pod can be scheduled."""

    def delete(self, kind, name, namespace=None, **_how):
        crowded = self.objects["Pod", "kw-0"]["metadata"]["uid"] == "pod-0" and name != "kw-0"
        super().delete(kind, name)
        made = pod(int(name[-1]), unschedulable="anti-affinity" if crowded else "", ready=False)
        self.put(with_metadata(made, uid=f"new-{len(self.sent)}"))
        return True


def test_statefulset_is_created_again_with_its_unschedulable_pods_if_a_new_cluster_relaxes_anti_affinity():
    """The scheduler would not retry them for minutes."""
    old = spec(storage="dynamic")
    pods = [pod(0, ready=False), *(pod(number, unschedulable="anti-affinity") for number in (1, 2))]
    cluster = live(options=old, pods=pods, nodes=[], journal=Journal())
    client = ServerThatReplacesPods(Clock(), *existing_objects(cluster))
    wanted = {"anti_affinity": "preferred", "operations": ("create", "reconfigure")}
    assert "create/StatefulSet/kw" in run_once(client, options=wanted)["steps"]
    ended = [name for verb, kind, name in client.sent if (verb, kind) == ("delete", "Pod")]
    assert sorted(ended) == ["kw-0", "kw-1", "kw-1", "kw-2", "kw-2"]
