# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Adoption of a cluster that was not created by the collection: its options are read from its objects, and no pod restarts.

This is also true if a run is killed.
"""

import copy
import json
import re
from contextlib import suppress
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.adopted_options import (
    build_inventory_variables,
    derive_options_from_cluster,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import pod_template
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.allowed_values import (
    parse_requested_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.certificates import FILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import FORMER
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.spec import resolve_spec
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import adopt as state_adopt
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import revisions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult, KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import encode_secret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster_adopt import AdoptTask

from tests.support.cluster.factories import JOURNAL, LABELS, NAMES, POD_LABELS, live, spec, statefulset
from tests.support.cluster.runs import failure, killed, refused, run_once
from tests.support.cluster.world import World
from tests.support.failures import Killed
from tests.support.samples import sample_cases

COMMAND = (
    "exec /kaiwudb/bin/kwbase start --logtostderr --insecure --advertise-host $(hostname -f) --http-addr 0.0.0.0 --join kw-0.kw,kw-1.kw,kw-2.kw "
    "--cache 25% --max-sql-memory 25% --store /data --max-offset=250ms --attrs=$(cat /attrs)"
)
# The pod template as the API server returns it.
TEMPLATE = {
    "metadata": {"creationTimestamp": None, "labels": {"app": "kw"}},
    "spec": {
        "containers": [
            {
                "name": "db", "image": "kwdb/kwdb:3.2.1", "imagePullPolicy": "IfNotPresent", "command": ["/bin/bash", "-ecx", COMMAND],
                "env": [
                    {"name": "TZ", "value": "Asia/Shanghai"}, {"name": "HOST_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.hostIP"}}},
                ],
                "ports": [{"name": "grpc", "containerPort": 26257}, {"name": "http", "containerPort": 8080}],
                "resources": {"requests": {"cpu": "2", "memory": "4Gi"}},
                "volumeMounts": [{"name": "datadir", "mountPath": "/data"}, {"name": "attrs", "mountPath": "/attrs"}],
            },
            {"name": "logs", "image": "logs:1"},
        ],
        "volumes": [{"name": "datadir", "persistentVolumeClaim": {"claimName": "datadir"}}, {"name": "attrs", "configMap": {"name": "attrs"}}],
        "nodeSelector": {"disk": "ssd"}, "restartPolicy": "Always", "dnsPolicy": "ClusterFirst", "schedulerName": "default-scheduler",
        "securityContext": {}, "terminationGracePeriodSeconds": 60,
    },
}  # fmt: skip


@pytest.fixture
def world(clock):
    """Create a cluster that somebody has made by hand, without the collection's labels and names."""
    made = World(clock)
    del made.objects["ConfigMap", "kw-journal"], made.objects["ServiceAccount", "kw"], made.objects["Secret", "kw-app"]
    for (kind, name), item in made.objects.items():
        if kind != "Node":
            kept = item["metadata"].get("labels", {}).get("controller-revision-hash")
            item["metadata"]["labels"] = {"app": "kw", **({"controller-revision-hash": kept} if kept else {})}
            item["metadata"].pop("annotations", None)
        if kind == "Pod":
            item["spec"]["volumes"] = [{"name": "datadir", "persistentVolumeClaim": {"claimName": f"datadir-{name}"}}]
        if kind == "Service":
            item["spec"]["selector"] = {"app": "kw"}
            item["spec"]["ports"] = [{"name": "grpc", "port": 26257, "targetPort": "grpc"}]
        if kind == "PersistentVolumeClaim":
            item["spec"]["volumeName"] = f"db.{name.removeprefix('datadir-')}"
    live = made["StatefulSet/kw"]
    live["spec"].update(template=copy.deepcopy(TEMPLATE), selector={"matchLabels": {"app": "kw"}})
    made["PodDisruptionBudget/kw-budget"]["spec"]["selector"] = {"matchLabels": {"app": "kw"}}
    # The revision of the template that the adoption writes.
    made.blueprints["StatefulSet"]["kw"]["status"]["updateRevision"] = "r2"
    return made


def derive_adoption(world, **requested):
    return derive_options_from_cluster(state_adopt.read_foreign_cluster(world, NAMES), requested)


def edit_command(world, old, new):
    world.container["command"][2] = COMMAND.replace(old, new)


def adopted_spec(world):
    return resolve_spec({"name": "kw", "namespace": "db"}, derive_adoption(world).options)


def adopt(world, **how):
    return run_once(world, lambda requested: AdoptTask(requested, world), **how)


def pod_uids(world):
    return {name: item["metadata"]["uid"] for (kind, name), item in world.objects.items() if kind == "Pod"}


# ---- reading


def test_adoption_derives_options_from_the_existing_objects(world):
    adoption = derive_adoption(world)
    own_container = {
        "name": "kaiwudb", "env": [{"name": "HOST_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.hostIP"}}}],
        "volumeMounts": [{"name": "attrs", "mountPath": "/attrs"}],
    }  # fmt: skip
    overrides = {
        "containers": [own_container, {"name": "logs", "image": "logs:1"}],
        "volumes": [{"name": "attrs", "configMap": {"name": "attrs"}}],
    }
    assert adoption.options == {
        "image": "kwdb/kwdb:3.2.1", "replicas": 3, "engine": "kwdb", "security": "insecure", "cache": "25%", "max_sql_memory": "25%",
        "extra_args": ["--max-offset=250ms"], "env": {"TZ": "Asia/Shanghai"}, "node_selector": {"disk": "ssd"}, "pod_labels": {"app": "kw"},
        "resources": {"requests": {"cpu": "2", "memory": "4Gi"}}, "termination_grace_period": 60, "run_as": "image", "anti_affinity": "preferred",
        "storage": "local", "storage_class": "kaiwudb-local", "storage_size": "10Gi", "local_path": "/var/lib/kaiwudb",
        "image_pull_policy": "IfNotPresent", "service_type": "ClusterIP", "pod_overrides": {"spec": overrides},
    }  # fmt: skip
    (unsupported,) = adoption.unsupported
    assert unsupported.startswith("--attrs=$(cat /attrs) ") and adoption.obstacles == []


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ("start ", "start-single-node ", {"single_node": True, "single_replica": None}),
        ("start ", "start-single-replica ", {"single_node": None, "single_replica": True}),
        ("/kaiwudb/bin/kwbase", "/opt/kwbase", {"binary": "/opt/kwbase"}),
        ("0.0.0.0", ":81 --port 5432 --brpc-addr=:7", {"http_port": 81, "sql_port": 5432, "brpc_port": 7}),
    ],
)
def test_adoption_derives_start_mode_binary_and_ports_from_the_command(world, old, new, expected):
    edit_command(world, old, new)
    options = derive_adoption(world).options
    assert {name: options.get(name) for name in expected} == expected


@pytest.mark.parametrize("flag", ["cache", "max-sql-memory"])
def test_size_that_a_shell_computes_is_listed_as_not_kept(world, flag):
    edit_command(world, f"--{flag} 25%", f"--{flag} $(expr $MIB / 4)MiB")
    adoption = derive_adoption(world)
    assert flag.replace("-", "_") not in adoption.options
    assert adoption.unsupported[0].startswith(f"--{flag}=$(expr $MIB / 4)MiB ")


def test_adoption_keeps_the_users_metadata_and_pod_fields_but_not_those_of_helm(world):
    template = world["StatefulSet/kw"]["spec"]["template"]
    template["metadata"]["labels"] |= {"helm.sh/chart": "kw-1", "app.kubernetes.io/name": "kaiwudb"}
    template["metadata"]["annotations"] = {"team": "orders", "meta.helm.sh/release-name": "kw"}
    own_fields = {"serviceAccountName": "db", "dnsPolicy": "Default", "affinity": {"nodeAffinity": {"a": 1}}}
    template["spec"] |= {**own_fields, "affinity": {"nodeAffinity": {"a": 1}, "podAntiAffinity": {"b": 2}}}
    options = derive_adoption(world).options
    assert (options["pod_labels"], options["pod_annotations"]) == ({"app": "kw"}, {"team": "orders"})
    assert options["pod_overrides"]["spec"].items() >= own_fields.items()


@pytest.mark.parametrize(("kind", "node_port"), [("NodePort", 30257), ("LoadBalancer", None)])
def test_adoption_derives_type_and_sql_node_port_from_the_public_service(world, kind, node_port):
    ports = [{"port": 8080, "nodePort": 30080}, {"port": 26257, "nodePort": 30257}, {"port": 27257}]
    world["Service/kw-public"]["spec"] |= {"type": kind, "ports": ports}
    options, _unsupported, obstacles = derive_adoption(world)
    assert (options["service_type"], options.get("sql_node_port"), obstacles) == (kind, node_port, [])


@pytest.mark.parametrize(
    ("store", "inside"), [("/data/store", "store"), ("path=/data/a/b,size=80%", "a/b"), ("/data", None), ("data", None)]
)
def test_adopted_store_in_a_subdirectory_of_the_volume_is_mounted_by_subpath(world, store, inside):
    edit_command(world, "/data", store)
    spec = adopted_spec(world)
    pod = pod_template.build_pod_template(spec, PROFILES["kwdb"], supports_sleep_action=True)["spec"]
    mounts = {item["name"]: item.get("subPath") for item in pod["containers"][0]["volumeMounts"]}
    assert mounts["datadir"] == inside


def test_inventory_variables_from_an_adoption_result_in_the_same_options(world):
    spec = adopted_spec(world)
    variables = json.loads(json.dumps(build_inventory_variables(spec)))  # through a file
    requested = {name.removeprefix("kaiwudb_"): value for name, value in variables.items()}
    again = resolve_spec(parse_requested_options(requested), spec.options_to_record())
    assert again.options_to_record() == spec.options_to_record() and variables["kaiwudb_image"] == "kwdb/kwdb:3.2.1"


def test_adoption_never_shows_a_password_in_the_pods_environment(world):
    world.container["env"].append({"name": "DB_PASSWORD", "value": "hunter2x"})
    result = adopt(world)
    assert "hunter2x" not in str(result) and "kaiwudb_env" not in result["variables"]
    assert any(line.startswith("not shown: kaiwudb_env") for line in result["found"])
    later = run_once(world)
    assert "DB_PASSWORD" in str(later["plan"]["kept"]) and "hunter2x" not in str(later) and later["steps"] == []


def test_cluster_with_a_volume_of_a_provisioner_is_adopted_as_dynamic_storage(world):
    world["PersistentVolume/db.kw-1"]["metadata"]["annotations"] = {"pv.kubernetes.io/provisioned-by": "x"}
    options = derive_adoption(world).options
    assert options["storage"] == "dynamic" and "local_path" not in options


# ---- refusals


@pytest.mark.parametrize(
    ("path", "value", "obstacle"),
    [
        ("StatefulSet kw spec volumeClaimTemplates 0 metadata name", "data", "called data, not datadir"),
        ("StatefulSet kw spec serviceName", "db", "Service is db"),
        ("StatefulSet kw spec ordinals", {"start": 1}, " 1"),
        ("StatefulSet kw spec replicas", 2, "2 pods"),
        ("StatefulSet kw spec replicas", 1, "1 pod"),
        ("StatefulSet kw spec template spec containers 0 command 2", f"{COMMAND} -s /data", "data .* only"),
        ("StatefulSet kw metadata ownerReferences", [{"kind": "Kwdb", "name": "x"}], "Kwdb x"),
        ("StatefulSet kw spec template spec containers 0 volumeMounts 0 mountPath", "/x", "data .* only"),
        ("Service kw spec clusterIP", "10.0.0.1", "not headless"),
        ("Service kw-public spec selector", {"app": "web"}, "Service kw-public belongs"),
        ("Service kw-public spec ports", [{"port": 5432}], "port 5432"),
        ("Pod kw-1 status conditions", [], "kw-1 .* ready"),
        ("Pod kw-1 metadata labels controller-revision-hash", "r0", "kw-1 .* newest"),
    ],
)
def test_cluster_with_an_obstacle_to_adoption_is_refused_without_changes(world, path, value, obstacle):
    world.settle = lambda: None
    kind, name, *keys, last = path.split(" ")
    item = world[f"{kind}/{name}"]
    for key in keys:
        item = item[int(key) if key.isdigit() else key]
    item[int(last) if last.isdigit() else last] = value
    error = failure(adopt, world)
    assert error.reason == "not_adoptable" and world.writes == []
    assert any(re.search(obstacle, text) for text in error.facts["obstacles"])


def test_adoption_with_a_wrong_cluster_domain_is_refused(world):
    wanted_and_actual = r"\(1\) [^(]*kw-0.kw.db.svc.other.local:26257.*kw-0.kw.db.svc.cluster.local:26257"
    with refused("not_adoptable", wanted_and_actual, untouched=world):
        adopt(world, options={"cluster_domain": "other.local"})


def test_adoption_is_refused_when_the_database_does_not_answer(world):
    world.exec = lambda *_what, **_how: ExecResult(1, "", "ERROR: cannot dial server.")
    with refused("engine_unreachable", untouched=world):
        adopt(world)


def test_adoption_keeps_old_statefulset_if_the_new_one_is_denied(world):
    def deny(obj):
        if obj["kind"] == "StatefulSet":
            raise KubeError(403, "Forbidden", 'admission webhook "policy" denied the request: no such labels')

    world.validate = deny
    with refused("api_refused", "no such labels", untouched=world):
        adopt(world)


def test_adoption_without_the_right_to_delete_the_statefulset_is_refused(world):
    world.can_i = lambda *right: right[:2] != ("delete", "statefulsets")
    with refused("forbidden", untouched=world, missing=["delete statefulsets"]):
        adopt(world)


def test_adoption_refuses_secure_cluster_without_a_secret_with_all_certificates(world):
    edit_command(world, "--insecure", "--certs-dir=/certs")
    error = failure(adopt, world)
    assert (error.reason, error.facts["resumable"], world.writes) == ("certificates_missing", False, [])
    assert all(name in error.msg for name in FILES)


@pytest.mark.parametrize(
    ("requested", "read", "chosen"),
    [({}, {"passwords", "own"}, "own"), ({"certificates_secret": "unused"}, {"unused"}, "unused")],
)
def test_adoption_uses_the_given_secret_or_the_mounted_one_with_all_certificates(world, requested, read, chosen):
    edit_command(world, "--insecure", "--certs-dir=/certs")
    volumes = world["StatefulSet/kw"]["spec"]["template"]["spec"]["volumes"]
    volumes += [{"name": name, "secret": {"secretName": name}} for name in ("passwords", "own")]
    for name, files in (("passwords", ["password"]), ("own", FILES), ("unused", FILES)):
        world.put({"kind": "Secret", "metadata": {"name": name}, "data": encode_secret(dict.fromkeys(files, "text"))})
    found_cluster = state_adopt.read_foreign_cluster(world, NAMES, **requested)
    options = derive_options_from_cluster(found_cluster, requested).options
    assert set(found_cluster.secrets) == read
    assert options.items() >= {"security": "provided", "network_policy": False, "certificates_secret": chosen}.items()


def test_adoption_checks_the_certificates_in_the_secret_of_a_secure_cluster(world):
    edit_command(world, "--insecure", "--certs-dir=/certs")
    world.put({"kind": "Secret", "metadata": {"name": "own"}, "data": encode_secret(dict.fromkeys(FILES, "text"))})
    with refused("certificates_invalid", "Secret own", untouched=world):
        adopt(world, options={"certificates_secret": "own"})


def test_single_pod_that_joins_no_other_node_can_be_adopted(world):
    world["StatefulSet/kw"]["spec"]["replicas"] = 1
    edit_command(world, "--join kw-0.kw,kw-1.kw,kw-2.kw", "")
    assert derive_adoption(world).obstacles == []


def test_adoption_is_refused_when_the_cluster_is_missing_or_ambiguous(world):
    assert state_adopt.read_name_of_only_cluster(world, "db") == "kw"
    web = copy.deepcopy(world["StatefulSet/kw"])
    web["metadata"]["name"] = "web"
    web["spec"]["template"]["spec"]["containers"][0]["command"] = ["nginx"]
    world.objects["StatefulSet", "web"] = web
    assert state_adopt.read_name_of_only_cluster(world, "db") == "kw"
    for name, reason, words in (("x", "no_cluster", "StatefulSet x .*: kw; .*: web"), ("web", "not_kaiwudb", "")):
        with refused(reason, words):
            state_adopt.read_foreign_cluster(world, replace(NAMES, name=name))
    world.objects["StatefulSet", "second"] = {**world["StatefulSet/kw"], "metadata": {"name": "second"}}
    with refused("several_clusters", clusters=["kw", "second"]):
        state_adopt.read_name_of_only_cluster(world, "db")


# ---- adoption


MAX_WRITES = 51


def assert_adopted(world, before):
    """Check that the cluster was adopted completely, and still has the same pods."""
    assert pod_uids(world) == before
    assert not [item for item in world.writes if "Pod/" in item and not item.startswith("patch")]
    live = world["StatefulSet/kw"]["spec"]
    assert live["selector"] == {"matchLabels": POD_LABELS} and live["updateStrategy"]["rollingUpdate"]["partition"] == 0
    for ordinal in range(3):
        labels = world[f"Pod/kw-{ordinal}"]["metadata"]["labels"]
        assert labels == {**LABELS, **POD_LABELS, "app": "kw", "controller-revision-hash": "r2"}
    assert world.journal.cluster_id and world.journal.initialized
    assert not world.journal.recreate and not world.journal.operation
    # The ports must keep their names. Otherwise the Service would have no endpoints for a moment.
    assert [port["name"] for port in world["Service/kw-public"]["spec"]["ports"]] == ["grpc", "http"]
    world.writes.clear()
    assert run_once(world)["steps"] == [] and adopt(world)["steps"] == [] and world.writes == []


def test_check_mode_of_an_adoption_describes_the_cluster_and_writes_nothing(world):
    world["PersistentVolume/db.kw-0"]["metadata"]["name"] = "disk-0"
    result = adopt(world, check=True)
    assert "maxUnavailable" not in result["diff"]["after"], "the budget already has the value that the collection sets"
    assert world.writes == [] and result["steps"][:2] == ["label/kw", "adopt/kw"] and result["steps"][-1] == "remember"
    assert {step["operation"] for step in result["plan"]["steps"]} <= {"adopt", "", None}
    assert "adopt 3 pods" in result["plan"]["headline"] and result["variables"]["kaiwudb_cache"] == "25%"
    _statefulset, services, claims, _budget, ports, flags, resources, not_kept = result["found"]
    assert services.endswith("kw (headless, 26257), kw-public (ClusterIP, 26257)") and "kw-0 on disk-0" in claims
    assert ports.endswith("grpc 26257, http 8080") and "--cache 25%" in flags and "4Gi" in resources
    assert not_kept.startswith("not kept: --attrs")


def test_running_cluster_is_adopted_without_pod_restarts(world):
    before, old = pod_uids(world), world["StatefulSet/kw"]
    old["spec"]["persistentVolumeClaimRetentionPolicy"] = {"whenDeleted": "Delete"}
    old["spec"]["volumeClaimTemplates"][0]["metadata"]["labels"] = {"app": "kw"}
    world["PersistentVolume/db.kw-0"]["spec"]["persistentVolumeReclaimPolicy"] = "Delete"
    result = adopt(world)
    assert result["steps"][:2] == ["label/kw", "adopt/kw"] and 25 < world.write_count <= MAX_WRITES
    assert any("restarted" in line for line in result["progress"])
    new = world["StatefulSet/kw"]
    assert new["metadata"]["uid"] != old["metadata"]["uid"]
    assert "persistentVolumeClaimRetentionPolicy" not in new["spec"]
    assert new["spec"]["volumeClaimTemplates"][0]["metadata"]["labels"] == {"app": "kw", **LABELS}
    assert world["PersistentVolume/db.kw-0"]["spec"]["persistentVolumeReclaimPolicy"] == "Retain"
    assert_adopted(world, before)


def test_adoption_deletes_only_the_orphaned_revisions_of_the_old_statefulset(world):
    world["StatefulSet/kw"]["status"]["updateRevision"] = "kw-old"
    for name in pod_uids(world):
        world[f"Pod/{name}"]["metadata"]["labels"]["controller-revision-hash"] = "kw-old"
    for name, owners in (("kw-old", []), ("kw-older", []), ("kw-new", [{"name": "kw"}]), ("web-old", [])):
        world.put({"kind": "ControllerRevision", "metadata": {"name": name, "ownerReferences": owners}})
    adopt(world)
    assert [name for kind, name in world.objects if kind == "ControllerRevision"] == ["kw-new", "web-old"]


def test_interrupted_adoption_does_not_label_pods_twice(world):
    with killed(world, after="apply StatefulSet/kw"):
        adopt(world)
    world.clock.now += 90.0
    adopt(world)
    assert world.writes.count("patch Pod/kw-0") == 2, "once for its labels, and once for its revision"


# Before the journal records the adoption, only the same command can continue it: deploy would find a StatefulSet of another owner.
@pytest.mark.parametrize(
    ("at", "after"),
    [
        *sample_cases((pytest.param(at, "adopt") for at in range(1, MAX_WRITES + 1)), 4),
        *sample_cases((pytest.param(at, "deploy") for at in range(14, 26)), 2),
    ],
)
def test_adoption_killed_at_any_write_is_completed_by_the_next_run(world, at, after):
    """Deploy can continue the adoption too, once the old StatefulSet is being deleted."""
    before, world.kill_at = pod_uids(world), at
    with suppress(Killed):
        adopt(world)
        assert world.write_count < at
    world.was_killed, world.kill_at = False, 0
    world.clock.now += 90.0
    if after == "deploy":
        run_once(world)
    adopt(world)
    assert_adopted(world, before)


def test_services_never_lose_their_pods_while_adoption_changes_labels(world):
    chart = {"app.kubernetes.io/name": "kwdb", "app.kubernetes.io/instance": "orders"}
    for (kind, _name), item in world.objects.items():
        if kind == "Pod":
            item["metadata"]["labels"].update(chart)
        if kind == "Service":
            item["spec"]["selector"] = dict(chart)
    world["StatefulSet/kw"]["spec"]["template"]["metadata"]["labels"] = dict(chart)
    world["StatefulSet/kw"]["spec"]["selector"] = {"matchLabels": dict(chart)}
    world.objects["Service", "sql"] = copy.deepcopy(world["Service/kw-public"])
    world["Service/sql"]["metadata"]["name"] = "sql"
    missing = []

    def record_services_that_lack_pods():
        pods = [item["metadata"]["labels"] for (kind, _name), item in world.objects.items() if kind == "Pod"]
        for name in ("sql", "kw", "kw-public"):
            selector = world[f"Service/{name}"]["spec"]["selector"]
            missing.extend([name] * any(not selector.items() <= labels.items() for labels in pods))

    world.after_request = record_services_that_lack_pods
    adopt(world)
    assert missing == []
    template = world["StatefulSet/kw"]["spec"]["template"]["metadata"]["labels"]
    assert world["Service/sql"]["spec"]["selector"].items() <= template.items()


@pytest.mark.parametrize(
    ("command", "found"),
    [("/kaiwudb/bin/kwbase start-single-node", True), ("/opt/db start --insecure", True), ("nginx start", False)],
)
def test_adoption_recognizes_kaiwudb_by_program_or_flags(command, found):
    template = {"spec": {"containers": [{"name": "main", "command": command.split()}]}}
    assert state_adopt.runs_kaiwudb({"spec": {"template": template}}) is found


def test_adopted_pods_count_as_created_from_the_newest_template():
    newer = statefulset(spec())
    newer["status"]["updateRevision"] = "r2"
    former = {"metadata": {"annotations": {FORMER: "r1"}}}
    for recreate, is_newest in ((former, True), ({}, False)):
        observed = live(sts=newer, journal=replace(JOURNAL, recreate=recreate))
        assert revisions.has_newest_template(observed, observed.pods["kw-0"]) is is_newest


@pytest.mark.parametrize("phase", ["Running", "Pending"])
def test_adoption_leaves_the_budget_and_service_of_other_pods_alone(world, phase):
    world["StatefulSet/kw"]["metadata"]["annotations"] = {"team": "plant"}
    world.put({"kind": "Pod", "metadata": {"name": "web", "labels": {"app": "kw"}}, "status": {"phase": phase}})
    with refused("not_adoptable", "kw-budget protects other pods", untouched=world):
        adopt(world)
    del world.objects["PodDisruptionBudget", "kw-budget"]
    world.put(
        {
            "kind": "PodDisruptionBudget",
            "metadata": {"name": "all"},
            "spec": {"selector": {"matchLabels": {"app": "kw"}}},
        }
    )
    world.put({"kind": "Service", "metadata": {"name": "kw-ui"}, "spec": {"selector": {"app": "web"}}})
    assert "PodDisruptionBudget all stays" in str(adopt(world)["warnings"])
    assert world.has("PodDisruptionBudget/all")
    assert "labels" not in world["Service/kw-ui"]["metadata"]
    assert world["StatefulSet/kw"]["metadata"]["annotations"]["team"] == "plant"
