# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Adoption of a cluster that was not created by the collection: its options are read from its objects, and no pod restarts.

This is also true if a run is killed.
"""

from __future__ import annotations

import copy
import json
from contextlib import suppress
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import pod_template
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.adopted_options import (
    Adoption,
    build_inventory_variables,
    derive_options_from_cluster,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.allowed_values import (
    parse_requested_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.certificates import FILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import FORMER
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.spec import Spec, resolve_spec
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import adopt as state_adopt
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import revisions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult, KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import encode_secret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster_adopt import AdoptTask
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.factories import (
    JOURNAL,
    LABELS,
    NAMES,
    POD_LABELS,
    live,
    spec,
    statefulset,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.fakes import Clock
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.runs import failure, go, refused
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.world import Killed, World

Object = dict[str, Any]
COMMAND = (
    "exec /kaiwudb/bin/kwbase start --logtostderr --insecure --advertise-host $(hostname -f) --http-addr 0.0.0.0 --join kw-0.kw,kw-1.kw,kw-2.kw "
    "--cache 25% --max-sql-memory 25% --store /data --max-offset=250ms --attrs=$(cat /attrs)"
)
# The pod template as the API server returns it.
TEMPLATE: Object = {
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
def world(clock: Clock) -> World:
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
    made.made["StatefulSet"]["kw"]["status"]["updateRevision"] = "r2"
    return made


def derive_adoption(world: World, **asked: Any) -> Adoption:
    return derive_options_from_cluster(state_adopt.read_foreign_cluster(world, NAMES), asked)  # type: ignore[arg-type]


def database_container(world: World) -> Any:
    return world["StatefulSet/kw"]["spec"]["template"]["spec"]["containers"][0]


def adopted_spec(world: World) -> Spec:
    return resolve_spec({"name": "kw", "namespace": "db"}, derive_adoption(world).options)


def adopt(world: World, **how: Any) -> Object:
    return go(world, lambda asked: AdoptTask(asked, world), **how)  # type: ignore[arg-type,return-value]


def pod_uids(world: World) -> dict[str, str]:
    return {name: item["metadata"]["uid"] for (kind, name), item in world.objects.items() if kind == "Pod"}


# ---- reading


def test_adoption_derives_options_from_the_existing_objects(world: World) -> None:
    adoption = derive_adoption(world)
    expected = {
        "image": "kwdb/kwdb:3.2.1", "replicas": 3, "engine": "kwdb", "security": "insecure", "cache": "25%", "max_sql_memory": "25%",
        "extra_args": ["--max-offset=250ms"], "env": {"TZ": "Asia/Shanghai"}, "node_selector": {"disk": "ssd"}, "pod_labels": {"app": "kw"},
        "resources": {"requests": {"cpu": "2", "memory": "4Gi"}}, "termination_grace_period": 60, "run_as": "image", "anti_affinity": "preferred",
        "storage": "local", "storage_size": "10Gi", "local_path": "/var/lib/kaiwudb",
    }  # fmt: skip
    assert {name: adoption.options.get(name) for name in expected} == expected
    (unsupported,) = adoption.unsupported
    assert unsupported.startswith("--attrs=$(cat /attrs) ")
    assert adoption.obstacles == []


def test_adopted_sidecar_and_extra_mounts_stay_in_later_pod_templates(world: World) -> None:
    spec = adopted_spec(world)
    pod = pod_template.build_pod_template(spec, PROFILES[spec.engine], supports_sleep_action=True)["spec"]
    database, sidecar = pod["containers"]
    assert sidecar == {"name": "logs", "image": "logs:1"}
    assert pod["volumes"] == [{"name": "attrs", "configMap": {"name": "attrs"}}]
    mounts = {item["name"]: item.get("mountPath") for item in database["volumeMounts"]}
    assert mounts == {"datadir": "/kaiwudb/deploy/kaiwudb-container", "attrs": "/attrs"}
    assert {"name": "HOST_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.hostIP"}}} in database["env"]


@pytest.mark.parametrize(
    ("store", "inside"), [("/data/store", "store"), ("path=/data/a/b,size=80%", "a/b"), ("/data", None)]
)
def test_store_in_a_subdirectory_of_the_volume_is_mounted_by_subpath(
    world: World, store: str, inside: str | None
) -> None:
    database_container(world)["command"][2] = COMMAND.replace("/data", store)
    spec = adopted_spec(world)
    pod = pod_template.build_pod_template(spec, PROFILES["kwdb"], supports_sleep_action=True)["spec"]
    mounts = {item["name"]: item.get("subPath") for item in pod["containers"][0]["volumeMounts"]}
    assert mounts["datadir"] == inside


def test_inventory_variables_from_an_adoption_result_in_the_same_options(world: World) -> None:
    spec = adopted_spec(world)
    variables = json.loads(json.dumps(build_inventory_variables(spec)))  # through a file
    asked = {name.removeprefix("kaiwudb_"): value for name, value in variables.items()}
    again = resolve_spec(parse_requested_options(asked), spec.options_to_record())
    assert again.options_to_record() == spec.options_to_record() and variables["kaiwudb_image"] == "kwdb/kwdb:3.2.1"


def test_password_in_the_pods_environment_is_never_shown(world: World) -> None:
    database_container(world)["env"].append({"name": "DB_PASSWORD", "value": "hunter2x"})
    result = adopt(world)
    assert "hunter2x" not in str(result) and "kaiwudb_env" not in result["variables"]
    assert any(line.startswith("not shown: kaiwudb_env") for line in result["found"])
    later = go(world)
    assert "DB_PASSWORD" in str(later["plan"]["kept"]) and "hunter2x" not in str(later) and later["steps"] == []


def test_volumes_of_a_storage_class_are_adopted_as_dynamic_storage(world: World) -> None:
    for ordinal in range(3):
        volume = world[f"PersistentVolume/db.kw-{ordinal}"]
        volume["metadata"]["annotations"] = {"pv.kubernetes.io/provisioned-by": "x"}
    options = derive_adoption(world).options
    assert options["storage"] == "dynamic" and "local_path" not in options


# ---- refusals


@pytest.mark.parametrize(
    ("path", "value", "obstacle"),
    [
        ("StatefulSet kw spec volumeClaimTemplates 0 metadata name", "data", "claims are called data"),
        ("StatefulSet kw spec serviceName", "db", "headless Service is db"),
        ("StatefulSet kw spec ordinals", {"start": 1}, " 1"),
        ("StatefulSet kw spec replicas", 2, "2 pods"),
        ("StatefulSet kw metadata ownerReferences", [{"kind": "Kwdb", "name": "x"}], "Kwdb x"),
        ("StatefulSet kw spec template spec containers 0 volumeMounts 0 mountPath", "/x", "data is not only"),
        ("Service kw spec clusterIP", "10.0.0.1", "Service kw is not headless"),
        ("Service kw-public spec selector", {"app": "web"}, "Service kw-public belongs"),
        ("Service kw-public spec ports", [{"port": 5432}], "port 5432"),
        ("Pod kw-1 status conditions", [], "kw-1 is not ready"),
        ("Pod kw-1 metadata labels controller-revision-hash", "r0", "kw-1 does not have the newest"),
    ],
)
def test_cluster_with_an_obstacle_to_adoption_is_refused_without_changes(
    world: World, path: str, value: Any, obstacle: str
) -> None:
    world.settle = lambda: None  # type: ignore[method-assign]
    kind, name, *keys, last = path.split(" ")
    item = world[f"{kind}/{name}"]
    for key in keys:
        item = item[int(key) if key.isdigit() else key]
    item[last] = value
    error = failure(adopt, world)
    assert error.reason == "not_adoptable" and world.writes == []
    assert obstacle in " ".join(error.facts["obstacles"])


def test_adoption_with_a_wrong_cluster_domain_is_refused(world: World) -> None:
    with refused(
        "not_adoptable", "kw-0.kw.db.svc.other.local:26257.*kw-2.kw.db.svc.other.local:26257", untouched=world
    ):
        adopt(world, asked={"cluster_domain": "other.local"})


def test_adoption_is_refused_when_the_database_does_not_answer(world: World) -> None:
    world.exec = lambda *_what, **_how: ExecResult(1, "", "ERROR: cannot dial server.")  # type: ignore[method-assign]
    with refused("engine_unreachable", untouched=world):
        adopt(world)


def test_adoption_keeps_old_statefulset_if_the_new_one_is_denied(world: World) -> None:
    def deny(obj: Object) -> None:
        if obj["kind"] == "StatefulSet":
            raise KubeError(403, "Forbidden", 'admission webhook "policy" denied the request: no such labels')

    world.refused = deny
    with refused("api_refused", "no such labels", untouched=world):
        adopt(world)


def test_adoption_refuses_secure_cluster_without_a_secret_with_all_certificates(world: World) -> None:
    database_container(world)["command"][2] = COMMAND.replace("--insecure", "--certs-dir=/certs")
    error = failure(adopt, world)
    assert error.reason == "certificates_missing" and world.writes == []
    assert all(name in error.msg for name in FILES)


def test_adoption_finds_the_mounted_secret_with_all_certificates(world: World) -> None:
    database_container(world)["command"][2] = COMMAND.replace("--insecure", "--certs-dir=/certs")
    mounted = world["StatefulSet/kw"]["spec"]["template"]["spec"]["volumes"]
    for name, files in (("passwords", ["password"]), ("own", FILES), ("unused", FILES)):
        mounted.extend([{"name": name, "secret": {"secretName": name}}] if name != "unused" else [])
        data = encode_secret(dict.fromkeys(files, "text"))
        world.objects["Secret", name] = {"kind": "Secret", "metadata": {"name": name}, "data": data}
    for asked, secret in (({}, "own"), ({"certificates_secret": "unused"}, "unused")):
        found_cluster = state_adopt.read_foreign_cluster(world, NAMES, **asked)  # type: ignore[arg-type]
        assert set(found_cluster.secrets) == ({"unused"} if asked else {"passwords", "own"})
        options = derive_options_from_cluster(found_cluster, asked).options
        found = [options.get(name) for name in ("security", "network_policy", "certificates_secret")]
        assert found == ["provided", False, secret]


def test_adoption_is_refused_when_the_cluster_is_missing_or_ambiguous(world: World) -> None:
    assert state_adopt.read_name_of_only_cluster(world, "db") == "kw"  # type: ignore[arg-type]
    web = copy.deepcopy(world["StatefulSet/kw"])
    web["metadata"]["name"] = "web"
    web["spec"]["template"]["spec"]["containers"][0]["command"] = ["nginx"]
    world.objects["StatefulSet", "web"] = web
    assert state_adopt.read_name_of_only_cluster(world, "db") == "kw"  # type: ignore[arg-type]
    for name, reason, words in (("x", "no_cluster", "StatefulSet x .*: kw; .*: web"), ("web", "not_kaiwudb", "")):
        with refused(reason, words):
            state_adopt.read_foreign_cluster(world, type(NAMES)(name, "db"))  # type: ignore[arg-type]
    world.objects["StatefulSet", "second"] = {**world["StatefulSet/kw"], "metadata": {"name": "second"}}
    with refused("several_clusters", clusters=["kw", "second"]):
        state_adopt.read_name_of_only_cluster(world, "db")  # type: ignore[arg-type]


# ---- adoption


MAX_WRITES = 45


def assert_adopted(world: World, before: dict[str, str]) -> None:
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
    assert go(world)["steps"] == [] and adopt(world)["steps"] == [] and world.writes == []


def test_check_mode_of_an_adoption_reports_steps_and_variables_and_writes_nothing(world: World) -> None:
    result = adopt(world, check=True)
    assert world.writes == [] and result["steps"][:2] == ["label/kw", "adopt/kw"] and result["steps"][-1] == "remember"
    assert result["variables"]["kaiwudb_cache"] == "25%"
    assert any(line.startswith("not kept: --attrs") for line in result["found"])


def test_running_cluster_is_adopted_without_pod_restarts(world: World) -> None:
    before = pod_uids(world)
    assert adopt(world)["steps"][:2] == ["label/kw", "adopt/kw"]
    assert 25 < world.calls <= MAX_WRITES
    assert_adopted(world, before)


# Before the journal records the adoption, only the same command can continue it: deploy would find a StatefulSet of another owner.
@pytest.mark.parametrize(
    ("at", "after"), [*((at, "adopt") for at in range(1, MAX_WRITES + 1)), *((at, "deploy") for at in range(14, 26))]
)
def test_adoption_killed_at_any_write_is_completed_by_the_next_run(world: World, at: int, after: str) -> None:
    """Deploy can continue the adoption too, once the old StatefulSet is being deleted."""
    before, world.deadly = pod_uids(world), at
    with suppress(Killed):
        adopt(world)
        assert world.calls < at
    world.dead, world.deadly = False, 0
    world.clock.now += 90.0
    if after == "deploy":
        go(world)
    adopt(world)
    assert_adopted(world, before)


def test_services_never_lose_their_pods_while_adoption_changes_labels(world: World) -> None:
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
    missing: list[str] = []

    def record_services_that_lack_pods() -> None:
        pods = [item["metadata"]["labels"] for (kind, _name), item in world.objects.items() if kind == "Pod"]
        for name in ("sql", "kw", "kw-public"):
            selector = world[f"Service/{name}"]["spec"]["selector"]
            missing.extend([name] * any(not selector.items() <= labels.items() for labels in pods))

    world.meanwhile = record_services_that_lack_pods
    adopt(world)
    assert missing == []
    template = world["StatefulSet/kw"]["spec"]["template"]["metadata"]["labels"]
    assert world["Service/sql"]["spec"]["selector"].items() <= template.items()


@pytest.mark.parametrize(
    ("command", "found"),
    [
        pytest.param(["/kaiwudb/bin/kwbase", "start-single-node"], True, id="program"),
        pytest.param(["/opt/db", "start", "--insecure"], True, id="flags"),
        (["nginx", "start"], False),
    ],
)
def test_adoption_recognizes_kaiwudb_by_program_or_flags(command: list[str], found: bool) -> None:
    template = {"spec": {"containers": [{"name": "main", "command": command}]}}
    assert state_adopt.runs_kaiwudb({"spec": {"template": template}}) is found


def test_adopted_pods_count_as_created_from_the_newest_template() -> None:
    newer = statefulset(spec())
    newer["status"]["updateRevision"] = "r2"
    former = {"metadata": {"annotations": {FORMER: "r1"}}}
    for recreate, is_newest in ((former, True), ({}, False)):
        observed = live(sts=newer, journal=replace(JOURNAL, recreate=recreate))
        assert revisions.has_newest_template(observed, observed.pods["kw-0"]) is is_newest
