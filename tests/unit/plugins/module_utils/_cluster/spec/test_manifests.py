# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The manifests of pods, Services, volumes and other objects for each option, and differences that are due to an
earlier release.
"""

import json

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.lock import build_lock_lease
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import manifests, volume_manifests
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.diff import merge_overrides
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import KEPT_BY_ARGO
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.options import OPTIONS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.pod_template import (
    ROOT_SECURITY,
    find_differences_due_to_earlier_release,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES

from tests.support.cluster.factories import LABELS, NAMES, OLD, POD_LABELS, spec

HOST = "kw.db.svc.cluster.local"
RESTART_ID = "kaiwudb.kubernetes/restart-id"
ONE_PER_NODE = {"labelSelector": {"matchLabels": POD_LABELS}, "topologyKey": "kubernetes.io/hostname"}


def statefulset(of=None, sleep_action=True):
    of = of or spec()
    return manifests.build_statefulset(of, PROFILES[of.engine], supports_sleep_action=sleep_action)


def template(**requested):
    return statefulset(spec(**requested))["spec"]["template"]


def pod_spec(**requested):
    return template(**requested)["spec"]


def container_of(**requested):
    return pod_spec(**requested)["containers"][0]


def cluster_objects(**requested):
    of = spec(**requested)
    built = manifests.build_cluster_objects(of, PROFILES[of.engine])
    return {f"{item['kind']}/{item['metadata']['name']}": item for item in built}


# ---- objects beside the StatefulSet


def test_default_options_give_two_services_a_disruption_budget_and_a_service_account():
    found = cluster_objects()
    sql = {"name": "sql", "port": 26257, "targetPort": 26257, "protocol": "TCP"}
    http = {"name": "http", "port": 8080, "targetPort": 8080, "protocol": "TCP"}
    brpc = {"name": "brpc", "port": 27257, "targetPort": 27257, "protocol": "TCP"}
    headless = {"clusterIP": "None", "publishNotReadyAddresses": True}
    assert found["Service/kw"]["spec"] == {**headless, "selector": POD_LABELS, "ports": [sql, http, brpc]}
    assert found["Service/kw-public"]["spec"] == {"type": "ClusterIP", "selector": POD_LABELS, "ports": [sql, http]}
    budget = found["PodDisruptionBudget/kw-budget"]["spec"]
    broken = {"unhealthyPodEvictionPolicy": "AlwaysAllow"}  # otherwise, a node with a broken pod could not be drained
    assert budget == {"maxUnavailable": 1, "selector": {"matchLabels": POD_LABELS}, **broken}
    assert found["ServiceAccount/kw"]["automountServiceAccountToken"] is False
    for item in found.values():
        assert item["metadata"]["namespace"] == "db" and item["metadata"]["labels"] == LABELS
    assert found["Service/kw-public"]["metadata"]["annotations"] == KEPT_BY_ARGO


def test_service_options_set_types_ports_and_annotations():
    found = cluster_objects(service_type="NodePort", sql_node_port=30257, service_annotations={"a": "b"}, sql_port=1, http_port=2, brpc_port=3,
                            ui="nodeport", ui_node_port=30080)  # fmt: skip
    public = found["Service/kw-public"]
    assert public["spec"]["type"] == "NodePort" and public["metadata"]["annotations"] == {**KEPT_BY_ARGO, "a": "b"}
    assert [(port["port"], port.get("nodePort")) for port in public["spec"]["ports"]] == [(1, 30257), (2, None)]
    assert [port["port"] for port in found["Service/kw"]["spec"]["ports"]] == [1, 2, 3]
    assert found["Service/kw-ui"]["spec"] == {
        "type": "NodePort", "selector": POD_LABELS,
        "ports": [{"name": "http", "port": 2, "targetPort": 2, "protocol": "TCP", "nodePort": 30080}]}  # fmt: skip


@pytest.mark.parametrize("engine", ["kwdb2", "bini"])
def test_engine_without_brpc_gets_no_brpc_port(engine):
    found = cluster_objects(engine=engine)["Service/kw"]["spec"]["ports"]
    assert [port["name"] for port in found] == ["sql", "http"]
    container = container_of(engine=engine)
    assert [port["name"] for port in container["ports"]] == ["sql", "http"]
    assert not any("brpc" in word for word in container["command"])


@pytest.mark.parametrize("has_backups", [False, True])
def test_network_policy_opens_sql_to_the_given_clients_and_to_backup_pods(has_backups):
    clients = [{"ipBlock": {"cidr": "192.0.2.0/24"}}]
    policy = cluster_objects(security="generated", sql_clients=clients, backup_schedule="hourly" * has_backups)
    nodes, sql = policy["NetworkPolicy/kw"]["spec"]["ingress"]
    assert nodes["from"] == [{"podSelector": {"matchLabels": POD_LABELS}}]
    assert [[port["port"] for port in rule["ports"]] for rule in (nodes, sql)] == [[26257, 27257], [26257]]
    assert sql["from"] == clients + [{"podSelector": {"matchLabels": NAMES.backup_selector}}] * has_backups


# ---- StatefulSet


def test_statefulset_has_given_replicas_and_storage():
    made = statefulset(spec(replicas=5, storage_size="7Gi", storage_class="mine"))
    template = made["spec"].pop("template")
    assert template["metadata"] == {"labels": {**LABELS, "app.kubernetes.io/component": "database"}}
    claim = {"metadata": {"name": "datadir", "labels": LABELS, "annotations": KEPT_BY_ARGO},
             "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "7Gi"}}, "storageClassName": "mine"}}  # fmt: skip
    own_volumes = {"app.kubernetes.io/name": "kaiwudb", "app.kubernetes.io/instance": "kw"}
    claim["spec"]["selector"] = {"matchLabels": {**own_volumes, "kaiwudb.kubernetes/namespace": "db"}}
    assert made["spec"] == {
        "replicas": 5, "serviceName": "kw", "podManagementPolicy": "Parallel", "selector": {"matchLabels": POD_LABELS},
        "updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"partition": 0}}, "volumeClaimTemplates": [claim],
    }  # fmt: skip
    options = json.loads(made["metadata"]["annotations"]["kaiwudb.kubernetes/options"])
    assert options["storage_size"] == "7Gi" and list(options) == sorted(options)
    [provisioned] = statefulset(spec(storage="dynamic"))["spec"]["volumeClaimTemplates"]
    assert provisioned["spec"].keys() == {"accessModes", "resources"}


def test_default_options_give_the_expected_pod_spec():
    made = pod_spec()
    container = made.pop("containers")[0]
    assert made == {
        "serviceAccountName": "kw", "automountServiceAccountToken": False, "enableServiceLinks": False, "terminationGracePeriodSeconds": 120,
        "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [ONE_PER_NODE]}},
        "securityContext": {"fsGroup": 0, "fsGroupChangePolicy": "OnRootMismatch"},
    }  # fmt: skip
    assert container == {
        "name": "kaiwudb", "image": OLD, "imagePullPolicy": "IfNotPresent",
        "command": [
            "/kaiwudb/bin/kwbase", "start", "--logtostderr", "--insecure", "--listen-addr=0.0.0.0:26257",
            f"--advertise-addr=$(POD_NAME).{HOST}:26257", "--http-addr=0.0.0.0:8080", "--brpc-addr=0.0.0.0:27257",
            "--store=/kaiwudb/deploy/kaiwudb-container", "--cache=.25", "--max-sql-memory=.25",
            f"--join=kw-0.{HOST}:26257,kw-1.{HOST}:26257,kw-2.{HOST}:26257"],
        "env": [{"name": "POD_NAME", "valueFrom": {"fieldRef": {"apiVersion": "v1", "fieldPath": "metadata.name"}}},
                {"name": "LD_LIBRARY_PATH", "value": "/kaiwudb/lib"},
                {"name": "KWBASE_SKIP_ENABLING_DIAGNOSTIC_REPORTING", "value": "true"}],
        "ports": [{"name": "sql", "containerPort": 26257, "protocol": "TCP"}, {"name": "http", "containerPort": 8080, "protocol": "TCP"},
                  {"name": "brpc", "containerPort": 27257, "protocol": "TCP"}],
        "startupProbe": {"httpGet": {"path": "/health", "port": "http", "scheme": "HTTP"}, "periodSeconds": 1, "timeoutSeconds": 5, "failureThreshold": 1800},
        "livenessProbe": {"httpGet": {"path": "/health", "port": "http", "scheme": "HTTP"}, "periodSeconds": 10, "timeoutSeconds": 10, "failureThreshold": 6},
        "readinessProbe": {"httpGet": {"path": "/health?ready=1", "port": "http", "scheme": "HTTP"}, "periodSeconds": 1, "timeoutSeconds": 5,
                           "failureThreshold": 4},
        "volumeMounts": [{"name": "datadir", "mountPath": "/kaiwudb/deploy/kaiwudb-container"}],
        "lifecycle": {"preStop": {"sleep": {"seconds": 5}}},
    }  # fmt: skip


def test_read_only_root_file_system_gets_writable_tmp():
    def volumes_at_tmp(**requested):
        made = pod_spec(**requested)
        names = [item["name"] for item in made["containers"][0]["volumeMounts"] if item["mountPath"] == "/tmp"]
        assert names == [item["name"] for item in made.get("volumes", ()) if item["name"] in names]
        return names

    mounted = {"name": "kaiwudb", "volumeMounts": [{"name": "tmp", "mountPath": "/tmp"}]}
    own = {"containers": [mounted], "volumes": [{"name": "tmp", "emptyDir": {}}]}
    assert volumes_at_tmp(run_as="restricted") == volumes_at_tmp(security="generated") == ["kaiwudb-tmp"]
    assert volumes_at_tmp(container_security_context={"readOnlyRootFilesystem": True}) == ["kaiwudb-tmp"]
    assert volumes_at_tmp(run_as="restricted", pod_overrides={"spec": own}) == ["tmp"]


def test_certificates_and_zones_are_mounted_read_only():
    pod = pod_spec(security="generated", locality="zone")
    mounts = pod["containers"][0]["volumeMounts"]
    assert [mount["name"] for mount in mounts if mount.get("readOnly")] == ["topology", "certificates"]
    assert {"name": "certificates", "secret": {"secretName": "kw-certificates", "defaultMode": 0o400}} in pod["volumes"]


@pytest.mark.parametrize(
    ("live", "desired", "is_old"),
    [(None, ROOT_SECURITY, True), (None, {"fsGroup": 7}, False), ({"fsGroup": 7}, ROOT_SECURITY, False)],
)
def test_only_a_missing_default_security_context_is_due_to_an_earlier_release(live, desired, is_old):
    assert bool(find_differences_due_to_earlier_release({"spec.securityContext": (live, desired)})) is is_old


@pytest.mark.parametrize(("live_path", "is_old"), [("/scratch", True), ("/edited", False)])
def test_mount_that_an_earlier_release_replaced_by_its_name_may_return(live_path, is_old):
    live = [{"name": "topology", "mountPath": live_path}]
    desired = [{"name": "topology", "mountPath": path} for path in ("/topology", "/scratch")]
    assert bool(find_differences_due_to_earlier_release({"volumeMounts": (live, desired)})) is is_old


def test_restricted_pod_meets_the_pod_security_standard_and_has_a_read_only_image():
    assert container_of(run_as="restricted")["securityContext"] == {
        "runAsNonRoot": True, "runAsUser": 1000, "runAsGroup": 1000, "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]}, "seccompProfile": {"type": "RuntimeDefault"}, "readOnlyRootFilesystem": True,
    }  # fmt: skip
    # With the group of root, the kubelet would not give this user the files that root created.
    files = {"fsGroup": 1000, "fsGroupChangePolicy": "OnRootMismatch"}
    assert pod_spec(run_as="restricted")["securityContext"].items() >= files.items()


def test_join_list_does_not_depend_on_number_of_replicas():
    """Otherwise, a scale out would change the pod template and restart every pod."""
    assert template(replicas=9) == template()


def test_container_in_the_manifest_of_a_single_node_has_no_join_list():
    command = container_of(single_node=True)["command"]
    assert command[1] == "start-single-node" and not any(word.startswith(("--join", "--brpc-addr")) for word in command)


def test_pre_stop_runs_sleep_command_if_server_has_no_sleep_action():
    container = statefulset(spec(pre_stop_seconds=7), sleep_action=False)["spec"]["template"]["spec"]["containers"][0]
    assert container["lifecycle"] == {"preStop": {"exec": {"command": ["sleep", "7"]}}}
    assert "lifecycle" not in container_of(pre_stop_seconds=0)


@pytest.mark.parametrize("amounts", [{"cpu": "2", "memory": "1Gi"}, {"memory": "1Gi"}])
def test_cpu_and_memory_become_requests_and_limits_unless_resources_are_given(amounts):
    assert container_of(**amounts)["resources"] == {"requests": amounts, "limits": amounts}
    assert container_of(**amounts, resources={"requests": {"cpu": "1"}})["resources"] == {"requests": {"cpu": "1"}}


def test_option_engine_decides_binary_data_path_and_privileges():
    old = container_of(engine="kwdb2")
    assert old["securityContext"] == {"privileged": True} and old["command"][0] == "/kaiwudb/bin/kwbase"
    own = {"runAsUser": 0}
    assert container_of(engine="kwdb2", container_security_context=own)["securityContext"] == own
    bini = container_of(engine="bini")
    assert bini["command"][0] == "/bini/bini" and bini["volumeMounts"][0]["mountPath"] == "/bini/data"
    assert [entry["name"] for entry in bini["env"]] == ["POD_NAME"] and "securityContext" not in bini


def with_container(**fields):
    """Return the part of a pod template that has these fields of the database container."""
    return {"spec": {"containers": [{"name": "kaiwudb", **fields}]}}


# For each option a value, and what the pod template then has: words of the start command, or fields.
CHANGES = {
    "engine": ("kwdb2", with_container(securityContext={"privileged": True})),
    "image": ("x:9", with_container(image="x:9")),
    "image_pull_policy": ("Always", with_container(imagePullPolicy="Always")),
    "image_pull_secrets": (["a", "b"], {"spec": {"imagePullSecrets": [{"name": "a"}, {"name": "b"}]}}),
    "binary": ("/b", ["/b"]),
    "single_node": (True, ["start-single-node"]),
    "single_replica": (True, ["start-single-replica"]),
    "cpu": ("2", with_container(resources={"limits": {"cpu": "2"}})),
    "memory": ("1Gi", with_container(resources={"requests": {"memory": "1Gi"}})),
    "resources": ({"limits": {"cpu": "1"}}, with_container(resources={"limits": {"cpu": "1"}})),
    "durability": ("sync", ["/bin/sh"]),
    "cache": ("64MiB", ["--cache=64MiB"]),
    "max_sql_memory": ("65MiB", ["--max-sql-memory=65MiB"]),
    "extra_args": (["--a", "--b"], ["--a", "--b"]),
    "env": ({"A": 1}, with_container(env=[{"name": "A", "value": "1"}])),
    "sql_port": (5, ["--listen-addr=0.0.0.0:5", f"--advertise-addr=$(POD_NAME).{HOST}:5", f"--join=kw-0.{HOST}:5,kw-1.{HOST}:5,kw-2.{HOST}:5"]),
    "http_port": (6, ["--http-addr=0.0.0.0:6"]),
    "brpc_port": (7, ["--brpc-addr=0.0.0.0:7"]),
    "cluster_domain": ("c.d", ["--advertise-addr=$(POD_NAME).kw.db.svc.c.d:26257",
                               "--join=kw-0.kw.db.svc.c.d:26257,kw-1.kw.db.svc.c.d:26257,kw-2.kw.db.svc.c.d:26257"]),
    "anti_affinity": ("preferred", {"spec": {"affinity": {"podAntiAffinity": {
        "preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "podAffinityTerm": ONE_PER_NODE}]}}}}),
    "locality": ("zone", {"spec": {"volumes": [{"name": "topology", "configMap": {"name": "kw-topology", "optional": True}}]}}),
    "node_selector": ({"a": "b"}, {"spec": {"nodeSelector": {"a": "b"}}}),
    "tolerations": ([{"operator": "Exists"}], {"spec": {"tolerations": [{"operator": "Exists"}]}}),
    "pod_labels": ({"a": "b", "app.kubernetes.io/name": "ignored"}, {"metadata": {"labels": {"a": "b", **POD_LABELS}}}),
    "pod_annotations": ({"a": "b"}, {"metadata": {"annotations": {"a": "b"}}}),
    "restart_id": ("1", {"metadata": {"annotations": {RESTART_ID: "1"}}}),
    "run_as": ("restricted", with_container(securityContext={"runAsNonRoot": True})),
    "pod_security_context": ({"fsGroup": 1}, {"spec": {"securityContext": {"fsGroup": 1}}}),
    "container_security_context": ({"runAsUser": 1}, with_container(securityContext={"runAsUser": 1})),
    "priority_class": ("high", {"spec": {"priorityClassName": "high"}}),
    "pre_stop_seconds": (9, with_container(lifecycle={"preStop": {"sleep": {"seconds": 9}}})),
    "termination_grace_period": (8, {"spec": {"terminationGracePeriodSeconds": 8}}),
    "pod_overrides": ({"spec": {"hostNetwork": True}}, {"spec": {"hostNetwork": True}}),
}  # fmt: skip


@pytest.mark.parametrize("option", CHANGES)
def test_each_pod_option_shows_up_in_the_pod_template(option):
    value, expected = CHANGES[option]
    if isinstance(expected, list):
        assert set(expected) <= set(container_of(**{option: value})["command"]) - set(container_of()["command"])
    else:
        changed, usual = template(**{option: value}), template()
        assert merge_overrides(changed, expected) == changed and merge_overrides(usual, expected) != usual


def test_port_options_change_the_ports_of_the_container():
    ports = container_of(sql_port=5, http_port=6, brpc_port=7)["ports"]
    assert [port["containerPort"] for port in ports] == [5, 6, 7]


def test_every_option_that_changes_the_pod_template_is_tested():
    assert set(CHANGES) == {option.name for option in OPTIONS if option.scope == "template"}


def test_restart_id_changes_only_its_annotation_even_if_the_user_has_set_that():
    made = template(restart_id="1", pod_annotations={"a": "b", RESTART_ID: "mine"})
    assert made["metadata"].pop("annotations") == {"a": "b", RESTART_ID: "1"}
    assert made == template()


# ---- volumes


def test_local_volume_is_bound_to_its_node_and_claim():
    of = spec(storage_size="7Gi", local_path="/data")
    assert volume_manifests.build_local_volume(of, 2, "w3", "the-id") == {
        "apiVersion": "v1", "kind": "PersistentVolume",
        "metadata": {"name": "db.kw-2", "labels": {**LABELS, "kaiwudb.kubernetes/namespace": "db"},
                     "annotations": {**KEPT_BY_ARGO, "kaiwudb.kubernetes/cluster-id": "the-id"}},
        "spec": {
            "capacity": {"storage": "7Gi"}, "accessModes": ["ReadWriteOnce"], "volumeMode": "Filesystem", "persistentVolumeReclaimPolicy": "Retain",
            "storageClassName": "kaiwudb-local",
            "claimRef": {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "namespace": "db", "name": "datadir-kw-2"},
            "local": {"path": "/data/db.kw-2"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [
                {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["w3"]}]}]}}},
    }  # fmt: skip
    assert volume_manifests.build_local_volume(of, 2, "w3")["metadata"]["annotations"] == KEPT_BY_ARGO


def test_manifest_of_the_claim_for_wiping_a_volume_names_that_volume():
    volume = volume_manifests.build_local_volume(spec(storage_size="7Gi"), 2, "w3")
    made = volume_manifests.build_claim_for_wiping_volume(NAMES, 2, volume, "now")
    assert made["metadata"]["name"] == "datadir-kw-2"
    assert made["metadata"]["annotations"] == {**KEPT_BY_ARGO, "kaiwudb.kubernetes/wiping": "now"}
    assert made["spec"] == {
        "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "7Gi"}}, "storageClassName": "kaiwudb-local", "volumeName": "db.kw-2",
    }  # fmt: skip


def test_journal_configmap_lock_lease_and_namespace_have_the_expected_manifests():
    assert manifests.build_journal_configmap(NAMES, {"journal": "{}"}) == {
        "apiVersion": "v1", "kind": "ConfigMap", "data": {"journal": "{}"},
        "metadata": {"name": "kw-journal", "namespace": "db", "labels": LABELS, "annotations": KEPT_BY_ARGO},
    }  # fmt: skip
    made, times = build_lock_lease(NAMES, "ann/1", "now", 20), {"acquireTime": "now", "renewTime": "now"}
    assert made["metadata"]["name"] == "kw-lock"
    assert made["spec"] == {"holderIdentity": "ann/1", **times, "leaseDurationSeconds": 20}
    made_for = {"name": "db", "annotations": {"kaiwudb.kubernetes/made-for": "kw"}}
    assert manifests.build_namespace(spec()) == {"apiVersion": "v1", "kind": "Namespace", "metadata": made_for}


@pytest.mark.parametrize(
    ("options", "group"),
    [
        ({"pod_security_context": {"supplementalGroups": [7]}}, 1000),  # user 1000 could not read its key without it
        ({"pod_security_context": {"fsGroup": 7}}, 7),
        ({"pod_security_context": {"runAsNonRoot": True}, "run_as": "image"}, None),
        ({"container_security_context": {"runAsUser": 7}}, 1000),
        ({"container_security_context": {"allowPrivilegeEscalation": False}}, 0),  # it runs as root
    ],
)
def test_group_of_the_files_suits_the_user_of_the_container(options, group):
    assert pod_spec(security="generated", **options)["securityContext"].get("fsGroup") == group
