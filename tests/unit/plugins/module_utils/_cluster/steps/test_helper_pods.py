# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Helper pods: what they inherit from the database's pods, and how they are created and deleted."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import store_identity, verdict
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import helper_pods
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout import pre_pull
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.volumes import directories
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import LABELS, POD_LABELS, live, spec
from tests.support.cluster.runs import context, refused
from tests.support.cluster.single_steps import context_and_server, helper_pod
from tests.support.cluster.volume_factories import with_metadata
from tests.support.cluster.world import World


@pytest.mark.parametrize(
    ("requested", "binary"),
    [
        ({"engine": "kwdb"}, "/kaiwudb/bin/kwbase"),
        ({"engine": "kwdb2"}, "/kaiwudb/bin/kwbase"),
        ({"engine": "bini"}, "/bini/bini"),
        ({"engine": "kwdb", "binary": "/opt/kw"}, "/opt/kw"),
    ],
)
def test_helper_pod_that_pre_pulls_an_image_runs_it_once_and_mounts_nothing(requested, binary):
    of = spec(image="x:2", image_pull_policy="Always", image_pull_secrets=["s"], **requested)
    made = pre_pull.build_pre_pull_pod(of, PROFILES[requested["engine"]], 2, "w7")
    body, labels = made["spec"], {**LABELS, "app.kubernetes.io/component": "pull"}
    assert (made["kind"], made["apiVersion"]) == ("Pod", "v1")
    assert made["metadata"] == {"name": "kw.pull-2", "namespace": "db", "labels": labels}
    assert not POD_LABELS.items() <= labels.items(), "a Service would send traffic to this pod"  # pylint: disable=unnecessary-negation
    assert (body["nodeName"], body["restartPolicy"], body["tolerations"]) == ("w7", "Never", [{"operator": "Exists"}])
    assert body["imagePullSecrets"] == [{"name": "s"}] and body["terminationGracePeriodSeconds"] == 1
    assert body["automountServiceAccountToken"] is body["enableServiceLinks"] is False
    (container,) = body["containers"]
    assert (container["image"], container["imagePullPolicy"]) == ("x:2", "Always")
    assert container["command"] == [binary, "version"]
    library = [] if requested["engine"] == "bini" else [{"name": "LD_LIBRARY_PATH", "value": "/kaiwudb/lib"}]
    assert container.get("env", []) == library
    assert not {"volumes", "volumeMounts", "securityContext"} & {*body, *container}


MANY_POD_OPTIONS = {
    "resources": {"requests": {"cpu": "4", "memory": "32Mi"}, "limits": {"cpu": "4", "memory": "8Gi"}},
    "pod_labels": {"team": "orders", "app.kubernetes.io/component": "mine"},
    "pod_annotations": {"sidecar.istio.io/inject": "false"},
    "restart_id": "7",
    "run_as": "restricted",
    "pod_overrides": {"spec": {"securityContext": {"seLinuxOptions": {"level": "s0:c1"}}}},
}


def test_helper_pods_inherit_metadata_and_security_context_of_database_pods():
    of = spec(**MANY_POD_OPTIONS)
    for made in (pre_pull.build_pre_pull_pod(of, PROFILES["kwdb"], 2, "w7"), directories.build_wipe_pod(of, 2, None)):
        work = made["spec"]["containers"][0]
        assert made["metadata"]["annotations"] == {"sidecar.istio.io/inject": "false"}
        assert made["metadata"]["labels"] == {**LABELS, "team": "orders", "app.kubernetes.io/component": work["name"]}
        share = {"requests": {"cpu": "10m", "memory": "32Mi"}, "limits": {"cpu": "500m", "memory": "512Mi"}}
        assert work["resources"] == share
        assert work["securityContext"]["runAsNonRoot"] and work["securityContext"]["runAsUser"] == 1000
        files = {"fsGroup": 1000, "fsGroupChangePolicy": "OnRootMismatch"}
        assert made["spec"]["securityContext"] == {**files, "seLinuxOptions": {"level": "s0:c1"}}
        assert made["spec"]["readinessGates"]


def test_helper_pod_for_a_directory_runs_as_root_without_privilege_escalation():
    made = directories.build_directory_pod(spec(**MANY_POD_OPTIONS), 2, "w7", "/data/db.kw-2", "erase")
    own = made["spec"]["containers"][0]["securityContext"]
    assert own.pop("seLinuxOptions") == {"level": "s0:c1", "type": "spc_t"}
    assert own == {"runAsUser": 0, "allowPrivilegeEscalation": False, "seccompProfile": {"type": "RuntimeDefault"}}
    assert made["spec"]["securityContext"] == {"seLinuxOptions": {"level": "s0:c1"}}


PLACES = [directories.DataDirectory(index, f"w{index + 1}", f"/var/lib/kaiwudb/db.kw-{index}") for index in range(3)]


def look_into_directories(world, count, **requested):
    return directories.run_script_in_directories(context(world, live(), spec(**requested)), PLACES[:count], "look", "x")


@pytest.mark.parametrize("quota", [1, 2, 3])
def test_helper_pods_run_one_after_another_if_a_quota_has_no_room_for_all(world, quota):
    world.quota, world.helper_seconds, world.mesh = quota, 7.0, True
    assert look_into_directories(world, 3) == dict.fromkeys(PLACES, store_identity.UNKNOWN)
    assert not [name for kind, name in world.objects if kind == "Pod" and "volume" in name]
    world.quota = 0
    with pytest.raises(KubeError, match="exceeded quota"):
        look_into_directories(world, 3)


@pytest.mark.parametrize(
    ("kind", "allowed"), [("Container", {}), ("Pod", {"requests": {"cpu": "2"}, "limits": {"cpu": "2"}})]
)
def test_helper_pod_gets_other_resources_if_a_limit_range_refuses_its_own(world, kind, allowed):
    """A LimitRange has defaults for containers. For pods it has none, so the pod requests as much as a database pod."""

    def create_within_limits(pod, **how):
        if pod["spec"]["containers"][0]["resources"] != allowed:
            why = f'pods "x" is forbidden: minimum cpu usage per {kind} is 100m, but request is 10m'
            raise KubeError(403, "Forbidden", why)
        return World.create(world, pod, **how)

    world.create = create_within_limits
    look_into_directories(world, 1, cpu="2")
    assert [write for write in world.writes if write.startswith("create")] == ["create Pod/kw.volume-0"]


def test_progress_does_not_count_helper_pods_as_database_pods(clock):
    ctx, _client = context_and_server(live(), clock)
    wanted = {f"kw.volume-{n}": directories.build_directory_pod(ctx.spec, n, "w1", f"/d/{n}", "make") for n in (0, 1)}
    verdicts = iter([verdict.Verdict.not_yet("it starts")] * 3)
    helper_pods.run_helper_pods(ctx, wanted, lambda *_pod: next(verdicts, verdict.DONE), "volume/kw-0", str)
    assert "1 of 2 helper pods done" in " ".join(ctx.handover.lines)


def run_one_helper_pod(ctx, read_result=lambda _name: None):
    wanted = {"kw.volume-0": directories.build_directory_pod(ctx.spec, 0, "w1", "/var/lib/kaiwudb/db.kw-0", "make")}
    helper_pods.run_helper_pods(ctx, wanted, lambda *_pod: verdict.DONE, "volume/kw-0", read_result)


@pytest.mark.parametrize(
    "labels",
    [
        {"app.kubernetes.io/instance": "kw-volume", "app.kubernetes.io/component": "database"},
        {"app.kubernetes.io/instance": "kw-volume"},
        {"app.kubernetes.io/component": "database"},
        {"app.kubernetes.io/managed-by": "Helm"},
    ],
)
def test_foreign_pod_with_the_name_of_a_helper_pod_is_not_deleted(clock, labels):
    """This also holds if the foreign pod appears while the helper pod runs."""
    ctx, client = context_and_server(live(), clock, helper_pod("kw.volume-0", **labels))
    with refused("foreign_object"):
        run_one_helper_pod(ctx)
    del client.objects["Pod", "kw.volume-0"]
    run_one_helper_pod(ctx, lambda _name: client.put(helper_pod("kw.volume-0", **labels)) and None)
    assert client.writes == ["create Pod/kw.volume-0"]


def test_helper_pod_of_another_active_run_is_not_deleted(clock):
    """It has the same name as the helper pod of the run that lost the lock, and may be erasing a volume."""
    ctx, client = context_and_server(live(), clock)
    theirs = with_metadata(helper_pod("kw.volume-0"), annotations={"kaiwudb.kubernetes/run": "another"})
    run_one_helper_pod(ctx, lambda _name: client.put(theirs) and None)
    assert client.writes == ["create Pod/kw.volume-0"]


def test_helper_pod_of_a_killed_run_is_deleted_and_created_again(clock):
    ctx, client = context_and_server(live(), clock, helper_pod("kw.volume-0"))
    run_one_helper_pod(ctx)
    deletion = "delete Pod/kw.volume-0 by force"
    assert client.writes == [deletion, "create Pod/kw.volume-0", deletion]
    assert "kw.volume-0" in ctx.handover.lines[0]


@pytest.mark.parametrize(
    ("node", "action", "is_reused"), [("w1", "make", True), ("w2", "make", False), ("w1", "look", False)]
)
def test_helper_pod_of_an_earlier_call_is_reused_only_with_the_same_node_and_command(clock, node, action, is_reused):
    earlier = directories.build_directory_pod(spec(), 0, node, "/var/lib/kaiwudb/db.kw-0", action)
    earlier["metadata"]["annotations"] = {"kaiwudb.kubernetes/run": "r1"}
    ctx, client = context_and_server(live(), clock, earlier)
    run_one_helper_pod(ctx)
    assert ("create Pod/kw.volume-0" not in client.writes) is is_reused


def test_helper_pod_is_deleted_after_an_error(clock):
    ctx, client = context_and_server(live(), clock)
    with pytest.raises(ZeroDivisionError):
        run_one_helper_pod(ctx, lambda _name: 1 / 0)
    assert client.writes == ["create Pod/kw.volume-0", "delete Pod/kw.volume-0 by force"]


def test_helper_pod_is_not_sent_again_if_it_was_refused_for_another_reason_than_its_resources(clock):
    ctx, client = context_and_server(live(options=spec(cpu="2")), clock)
    client.fail["create", "Pod"] = KubeError(403, "Forbidden", "violates PodSecurity")
    with pytest.raises(KubeError):
        run_one_helper_pod(ctx)
    assert client.sent.count(("create", "Pod", "kw.volume-0")) == 1


def test_helper_pods_fail_if_the_quota_has_no_room_left_after_the_first_one(world):
    world.quota = 1
    world.after_request = lambda: setattr(world, "quota", 0 if world.writes else 1)
    with pytest.raises(KubeError, match="exceeded quota"):
        look_into_directories(world, 2)
