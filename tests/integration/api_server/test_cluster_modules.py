# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The cluster's modules against a real kube-apiserver without nodes: their requests, refusals and writes.

The Kubernetes nodes are only objects and no controller runs, so pods are never created. Everything up to the first wait
for pods is real. Modules run in the process of the tests, from their arguments to the JSON that they print.
"""

import itertools
import json
import time
from dataclasses import replace
from functools import partial

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import manifests, volume_manifests
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.allowed_values import (
    parse_requested_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.diff import find_differences
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.options import OPTIONS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.spec import resolve_spec
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES

from tests import REPO
from tests.support.background import repeating
from tests.support.typed import BAD

pytestmark = pytest.mark.subjects("core", "lock", "removal")

IMAGE = "kwdb/kwdb:3.2.1"
OBJECTS = [
    "create/ServiceAccount/kw",
    "create/Service/kw",
    "create/Service/kw-public",
    "create/PodDisruptionBudget/kw-budget",
    "create/Secret/kw-app",
]
VOLUMES = ["volume/kw-0", "volume/kw-1", "volume/kw-2"]
CREATED = [*OBJECTS, *VOLUMES, "create/StatefulSet/kw"]


@pytest.fixture
def cluster(plain_api, api_namespace, workers, call):
    """Return a function that runs kaiwudb_cluster, or another `module`, for the cluster kw in a new namespace."""

    def run(*, check=False, module="kaiwudb_cluster", **options):
        base = {"kubeconfig": str(plain_api.kubeconfig), "name": "kw", "namespace": api_namespace}
        if module in ("kaiwudb_cluster", "kaiwudb_local_volume") and options.get("state") != "absent":
            base |= {"image": IMAGE, "local_pv_prepare": "none"}
            base |= {"security": "insecure"} if module == "kaiwudb_cluster" else {}
        return call(module, base | options, check=check)

    return run


@pytest.fixture
def sent(plain_api):
    """Return `sent()`, which returns the administrator's requests since its last call or the begin of the test."""
    mark = plain_api.audit.mark()

    def take_new_requests():
        nonlocal mark
        found, mark = plain_api.audit.take(mark, user="kubernetes-admin")
        return found

    return take_new_requests


def describe_writes(requests):
    """Return verb and resource of the requests that can change something."""
    return [f"{item.verb} {item.resource}" for item in requests if item.kind not in ("read", "dry_run")]


def build_spec(namespace, **options):
    asked = {"name": "kw", "namespace": namespace, "image": IMAGE, "security": "insecure", **options}
    return resolve_spec(parse_requested_options(asked), None)


# ---- input

# One wrong value for each option. The list extra_args may have any text.
INVALID = {option: value for option, value, *_rest in reversed(BAD) if option != "extra_args"}
INVALID |= {"ca_certificate": "ca.crt", "ca_key": "ca.key"}


def test_invalid_option_is_refused_before_any_request(cluster, sent):
    cases = [
        *(({option: value}, option) for option, value in INVALID.items()),
        ({"replicas": 1}, "replicas"), ({"replicas": "0"}, "replicas"), ({"replicas": 5, "single_node": "true"}, "replicas"),
        ({"name": "kwbase"}, "name"), ({"engine": "bini", "brpc_port": 1}, "brpc_port"), ({"state": "absent"}, "confirm"),
        ({"state": "absent", "confirm": "another"}, "confirm"), ({"module": "kaiwudb_local_volume", "storage_size": "-1Gi"}, "storage_size"),
        ({"module": "kaiwudb_cluster_info", "name": "A"}, "name"),
        *(({"module": "kaiwudb_node_decommission", "node": node}, "node") for node in ("other-3", "kw-9-3", "kw-", "kw", "id=", "id=x", "-1", "3.0")),
    ]  # fmt: skip
    sent()
    for options, option in cases:
        failed = cluster(**options)
        assert (failed.get("reason"), failed.get("option"), failed["resumable"]) == ("invalid_option", option, False)
    assert "state" in cluster(state="gone")["msg"] and cluster(name=None)["failed"]
    assert sent() == []


@pytest.mark.parametrize(
    ("options", "reason", "says"),
    [
        ({"context": "nowhere"}, "configinvalid", "nowhere"),
        ({"expect_server": "https://another.example:6443"}, "wrongserver", "https://another.example:6443"),
        ({"kubeconfig": "/nonexistent/kubeconfig"}, "configinvalid", "/nonexistent/kubeconfig"),
    ],
)
def test_api_server_other_than_expect_server_is_refused_before_any_request(cluster, sent, options, reason, says):
    failed = cluster(**options)
    assert failed["failed"] and failed["reason"].endswith(reason) and says in failed["msg"], failed
    assert sent() == []


def test_api_server_that_matches_expect_server_is_accepted(plain_api, cluster):
    done = cluster(check=True, expect_server=plain_api.url)
    assert not done.get("failed") and done["server"] == plain_api.url and done["context"] == "plain"


def test_unreachable_server_is_reported_within_15_seconds(cluster, plain_api):
    begun = time.monotonic()
    failed = cluster(kubeconfig=None, host="https://127.0.0.1:1", api_key="secret-token-1", validate_certs=False)
    assert failed["failed"] and "127.0.0.1:1" in failed["msg"] and failed["resumable"] and time.monotonic() - begun < 15
    assert "secret-token-1" not in json.dumps(failed)


# ---- check mode


def test_check_mode_for_a_missing_cluster_writes_nothing(cluster, sent, api_namespace):
    found = cluster(check=True, replicas="3")
    assert found["steps"] == [step["id"] for step in found["plan"]["steps"]] == [*CREATED, "initialize"]
    assert found["changed"] and not found["in_progress"] and found["remaining"] == []
    assert found["diff"]["before"] == ""
    assert f"PersistentVolume/{api_namespace}.kw-0: 10Gi on w1\n" in found["diff"]["after"]
    assert found["plan_lines"][0] == f"kw: create 3 nodes of {IMAGE} in {api_namespace}"
    requests = sent()
    tried = sum(item.kind == "dry_run" for item in requests)
    assert tried == len(CREATED) + 3, "every object, a pod, a claim, and one for what all pods request"
    assert describe_writes(requests) == []
    assert found["requests"] == {"reads": len(requests) - tried, "writes": 0, "execs": 0, "dry_runs": tried}


@pytest.mark.parametrize("check", [True, False])
@pytest.mark.parametrize(
    ("options", "says"),
    [
        ({"pod_labels": {"team": "a b"}}, "a valid label must be"),
        ({"pod_annotations": {"a b": "c"}}, "a b"),
        ({"env": {"A=B": "x"}}, "A=B"),
        ({"service_annotations": {"a b": "c"}}, "a b"),
        ({"priority_class": "none-such"}, "none-such"),
        ({"resources": {"limits": {"cpu": "much"}}}, "quantit"),
        ({"pod_overrides": {"spec": {"nonsense": 1}}}, "nonsense"),
        ({"pod_overrides": {"spec": {"containers": [{"name": "kaiwudb", "nonsense": 1}]}}}, "nonsense"),
        ({"tolerations": [{"operator": "Magic"}]}, "Magic"),
    ],
)
def test_option_that_the_api_server_refuses_is_reported_before_any_write(cluster, sent, admin, options, says, check):
    failed = cluster(check=check, max_runtime=1, **options)
    assert failed.get("reason") == "invalid_option" and failed["option"] == next(iter(options)), failed
    assert says in failed["msg"], failed
    assert describe_writes(sent()) == []


def test_objects_are_validated_before_their_namespace_exists(cluster, sent):
    """The API server validates the objects in another namespace, because their own does not exist yet."""
    how = {"namespace": "not-there-yet", "create_namespace": True}
    assert cluster(check=True, **how)["steps"][0] == "create/Namespace/not-there-yet"
    failed = cluster(**how, max_runtime=1, pod_labels={"team": "a b"})
    assert failed.get("option") == "pod_labels", failed
    assert describe_writes(sent()) == []


def test_options_given_as_strings_or_empty_strings_are_accepted(cluster):
    needed = ("name", "namespace", "image", "security", "local_pv_prepare")
    empty = {option.name: "" for option in OPTIONS if option.name not in needed}
    assert cluster(check=True, **empty)["steps"] == [*CREATED, "initialize"]
    single = cluster(check=True, single_node="true", replicas="1")
    assert single["steps"] == [*OBJECTS, "volume/kw-0", "create/StatefulSet/kw", "remember"]
    four = cluster(check=True, operations="create,initialize", anti_affinity="preferred", replicas="4")
    assert four["steps"][-3:] == ["volume/kw-3", "create/StatefulSet/kw", "initialize"]


def test_run_refused_for_missing_nodes_namespace_or_cluster_writes_nothing(cluster, sent, plain_api, admin):
    admin.delete("Namespace", plain_api.namespace("on-its-way-out"))  # no controller deletes it
    sent()
    too_few = cluster(replicas=4)
    assert too_few["reason"] == "no_node" and "4 Kubernetes nodes" in too_few["msg"]
    dynamic = cluster(replicas=4, storage="dynamic")
    assert dynamic["reason"] == "no_node" and dynamic["msg"] == too_few["msg"]
    assert cluster(local_nodes="w1,w2,ghost")["msg"].count("ghost") == 1
    for namespace in ("is-not-there", "on-its-way-out"):
        assert cluster(namespace=namespace)["reason"] == "namespace_missing"
    assert cluster(operations=["upgrade"])["reason"] == "no_cluster"
    assert describe_writes(sent()) == []


def test_missing_cluster_is_no_error_for_status_and_removal(cluster, sent):
    found = cluster(module="kaiwudb_cluster_info")
    assert (found["exists"], found["changed"], found["nodes"], found["plan"]) == (False, False, [], None)
    gone = cluster(state="absent", confirm="kw", volumes="wipe")
    assert not gone["changed"] and gone["steps"] == [] and not gone.get("failed"), gone
    node = cluster(module="kaiwudb_node_decommission", node="0")
    assert node["reason"] == "no_cluster"
    assert describe_writes(sent()) == []


# ---- missing permissions, and objects of other owners


def test_missing_write_permissions_are_reported_before_any_write(plain_api, cluster, api_user):
    rules = yaml.safe_load((REPO / "examples/rbac/role.yml").read_text())["rules"]
    for rule in rules:
        if set(rule["resources"]) & {"statefulsets", "leases"}:
            rule["verbs"] = [verb for verb in rule["verbs"] if verb not in ("create", "patch", "delete", "update")]
    reads = {"apiGroups": [""], "resources": ["persistentvolumes", "nodes"], "verbs": ["get", "list", "watch"]}
    user = api_user(rules, [reads])
    mark = plain_api.audit.mark()
    failed = cluster(kubeconfig=str(user))
    assert failed["reason"] == "forbidden" and "examples/rbac" in failed["msg"], failed
    assert {"create leases", "patch leases", "patch statefulsets", "patch persistentvolumes"} <= set(failed["missing"])
    assert "patch persistentvolumes cluster-wide" in failed["msg"] and "patch services" not in failed["msg"]
    assert [item for item in plain_api.audit.since(mark) if item.kind != "read" and "serviceaccount" in item.user] == []


def test_missing_read_permission_is_reported(cluster, api_user, api_namespace):
    failed = cluster(kubeconfig=str(api_user([{"apiGroups": [""], "resources": ["services"], "verbs": ["list"]}])))
    assert failed["failed"] and failed["reason"].endswith("forbidden"), failed
    assert "verb 'list' on resource 'statefulsets.apps'" in failed["msg"] and api_namespace in failed["msg"]


@pytest.mark.parametrize(
    ("kind", "name", "body"),
    [
        ("Service", "kw", {"spec": {"clusterIP": "None", "ports": [{"port": 1}]}}),
        ("ServiceAccount", "kw", {}),
        ("PodDisruptionBudget", "kw-budget", {"spec": {"maxUnavailable": 1}}),
        ("Secret", "kw-app", {"data": {"token": "dGhlaXJz"}}),
    ],
)
def test_run_is_refused_if_an_unrelated_object_has_the_name_of_a_cluster_object(
    cluster, admin, sent, api_namespace, kind, name, body
):
    api = "policy/v1" if kind == "PodDisruptionBudget" else "v1"
    metadata = {"name": name, "namespace": api_namespace}
    admin.create({"apiVersion": api, "kind": kind, "metadata": metadata, **body})
    sent()
    failed = cluster()
    assert failed["reason"] == "foreign_object" and f"{kind} {name} " in failed["msg"], failed
    assert describe_writes(sent()) == []


def test_run_is_refused_if_an_unrelated_volume_has_the_name_of_a_cluster_volume(cluster, admin, sent, api_namespace):
    made = volume_manifests.build_local_volume(build_spec(api_namespace), 1, "w1")
    made["metadata"]["labels"] = {"somebody": "else"}
    admin.create(made)
    sent()
    assert cluster()["reason"] == "foreign_object"
    assert describe_writes(sent()) == []
    admin.delete("PersistentVolume", made["metadata"]["name"])


# ---- creation, up to the wait for pods


@pytest.fixture
def created(plain_api, api_namespace, workers, as_far, admin):
    """Yield the result of a run that has created the cluster's objects and waits for pods, which never start."""
    yield as_far(
        "create/StatefulSet/kw", kubeconfig=str(plain_api.kubeconfig), name="kw", namespace=api_namespace, image=IMAGE,
        security="insecure", local_pv_prepare="none", operations=["create"], ui="nodeport", cpu="0.5", memory="1024Mi",
    )  # fmt: skip
    for ordinal in range(3):
        admin.delete("PersistentVolume", f"{api_namespace}.kw-{ordinal}")


STEPS = [*OBJECTS[:3], "create/Service/kw-ui", *OBJECTS[3:], *VOLUMES, "create/StatefulSet/kw"]


def test_created_objects_equal_their_manifests(created, admin, api_namespace):
    assert created["in_progress"] and created["changed"] and not created.get("failed"), created
    assert created["at"] == "create/StatefulSet/kw" and [*created["steps"], created["at"]] == STEPS
    assert created["remaining"] == ["initialize"]
    chosen = {"cache": "auto", "max_sql_memory": "auto", "durability": "auto"}  # for a new cluster
    of = build_spec(api_namespace, ui="nodeport", cpu="0.5", memory="1024Mi", local_pv_prepare="none", **chosen)
    profile = PROFILES["kwdb"]
    # From 1.30 on, Kubernetes has a sleep action for preStop.
    sleeps = int(admin.server_version()["minor"].rstrip("+")) >= 30
    wanted = [
        *manifests.build_cluster_objects(of, profile),
        manifests.build_statefulset(replace(of, guards_namespace=True), profile, supports_sleep_action=sleeps),
        *(volume_manifests.build_local_volume(of, ordinal, f"w{ordinal + 1}") for ordinal in range(3)),
    ]
    for item in wanted:
        live = admin.get(item["kind"], item["metadata"]["name"], item["metadata"].get("namespace"))
        content = {key: value for key, value in item.items() if key not in ("apiVersion", "kind")}
        assert live and find_differences(content, live) == {}, item["metadata"]["name"]
    assert admin.get("Lease", "kw-lock", api_namespace)
    operation = json.loads(admin.get("ConfigMap", "kw-journal", api_namespace)["data"]["journal"])["operation"]
    assert operation.items() >= {"name": "create", "step": STEPS[-1], "image": IMAGE, "replicas": 3}.items()


def test_second_run_with_the_same_options_changes_no_object(created, cluster, sent):
    sent()
    again = cluster(operations=["create"], max_runtime=1, ui="nodeport", cpu="500m", memory="1Gi")
    assert again["in_progress"] and again["steps"] == [] and again["at"] == "create/StatefulSet/kw", again
    assert set(describe_writes(sent())) <= {"patch leases", "patch configmaps", "create leases"}


def test_change_of_an_immutable_option_is_refused_without_a_write(created, cluster, sent):
    sent()
    for options in (
        {"storage_size": "5Gi"}, {"storage": "dynamic"}, {"sql_port": 5}, {"single_node": True, "replicas": 1}, {"engine": "kwdb2"},
    ):  # fmt: skip
        failed = cluster(**options)
        refused = (failed["reason"], failed.get("option"), failed["resumable"])
        assert refused == ("invalid_option", next(iter(options)), False), failed
    shown = cluster(module="kaiwudb_cluster_info")
    assert shown["exists"] and shown["ranges"] is None
    assert (shown["cluster"]["replicas"], shown["cluster"]["initialized"]) == (3, False)
    assert [node["pod"] for node in shown["nodes"]] == ["kw-0", "kw-1", "kw-2"] and "initialize" in shown["drift"]
    assert [volume["kubernetes_node"] for volume in shown["volumes"]] == ["w1", "w2", "w3"]
    removal = cluster(check=True, state="absent", confirm="kw", volumes="delete")
    parts = ("statefulset", "claims", "volumes", "objects", "journal")
    assert removal["steps"] == [f"remove/{part}" for part in parts], removal
    assert describe_writes(sent()) == []


def test_run_is_refused_while_another_one_renews_its_lock(created, cluster, admin, sent, api_namespace):
    seconds = itertools.cycle(range(60))

    def renew_lock():
        spec = {"holderIdentity": "awx-job-4711 on awx-7/run", "acquireTime": "2026-11-23T09:40:00.000000Z"}
        spec["renewTime"] = f"2026-11-23T09:41:{next(seconds):02}.000000Z"
        admin.patch("Lease", "kw-lock", api_namespace, {"spec": spec})

    with repeating(renew_lock, 0.3):
        begun = time.monotonic()
        refused = cluster(operations=["create"], max_runtime=30)
        waited = time.monotonic() - begun
    assert refused["reason"] == "locked" and refused["holder"] == "awx-job-4711 on awx-7" and waited < 10, refused
    assert set(describe_writes(sent())) == {"patch leases"}
    assert "2026-11-23T09:40:00" in refused["msg"] and "create/StatefulSet/kw" in refused["msg"]


# ---- module kaiwudb_local_volume


def test_module_local_volume_creates_and_deletes_only_volumes(cluster, admin, sent, api_namespace):
    volumes = partial(cluster, module="kaiwudb_local_volume")
    names = [f"{api_namespace}.kw-{ordinal}" for ordinal in range(3)]
    assert volumes(check=True, storage_size="7Gi")["steps"] == VOLUMES
    planned = volumes(check=True, image=None, local_pv_prepare="ssh", local_path="/data")["plan"]["new_volumes"]
    assert [entry["directory"] for entry in planned] == [f"/data/{name}" for name in names]
    assert {entry["node"] for entry in planned} == {"w1", "w2", "w3"}
    assert describe_writes(sent()) == []
    made = volumes(storage_size="7Gi")
    assert made["steps"] == VOLUMES and made["changed"] and not made["in_progress"], made
    assert [item for item in describe_writes(sent()) if "persistentvolumes" in item] == ["patch persistentvolumes"] * 3
    again = volumes(storage_size="7Gi")
    assert not again["changed"] and again["steps"] == [] and describe_writes(sent()) == []
    assert cluster(check=True, storage_size="7Gi")["steps"] == [*OBJECTS, "create/StatefulSet/kw", "initialize"]
    going = volumes(state="absent", confirm="kw", volumes="delete", remote_call={"seconds": 5})
    assert going.get("in_progress") and going["at"] == "remove/volumes", going
    for name in names:  # no controller runs that would remove the volumes' finalizers
        assert admin.get("PersistentVolume", name)["metadata"]["deletionTimestamp"]
        admin.patch("PersistentVolume", name, None, {"metadata": {"finalizers": None}})
    sent()
    assert not volumes(state="absent", confirm="kw", volumes="delete")["changed"]
    assert describe_writes(sent()) == []
