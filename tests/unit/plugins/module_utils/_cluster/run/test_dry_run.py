# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The dry run before the first write: objects that the API server, a policy, a LimitRange or a quota would refuse."""

import json
from contextlib import nullcontext

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import dry_run
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import pod_dry_run
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import OLD, live, plan, spec, spec_for, statefulset
from tests.support.cluster.fakes import Client
from tests.support.cluster.runs import context, refused, run_once


@pytest.fixture
def no_cluster(world):
    """Remove everything except the Kubernetes nodes and the namespace."""
    world.objects = {key: item for key, item in world.objects.items() if key[0] in ("Node", "Namespace")}
    return world


def create(world, *, check=False, **requested):
    """Return the result of a run that creates a cluster with these options, or checks whether it could."""
    new_cluster = {"image": OLD, "security": "insecure", "storage": "local"}
    return run_once(world, options={**new_cluster, **requested}, check=check)


def let_server_reject(world, what, message, bad="", status=422):
    """Let the API server refuse objects that contain a text. Return the list that records all tried objects.

    Args:
        what: The kind of the objects, or `KIND/NAME` of one.
        bad: The text.
    """
    tried = []

    def reject(obj):
        tried.append(obj)
        kind, name = obj["kind"], obj["metadata"]["name"]
        if what in (kind, f"{kind}/{name}") and bad in json.dumps(obj):
            raise KubeError(status, "Invalid", message.format(name=name), "patch", kind)

    world.validate = reject
    return tried


def test_dry_run_refuses_a_new_cluster_if_its_services_would_prefer_ipv6(no_cluster):
    def create_with_families(*families, check=False):
        no_cluster._dry_run = lambda obj: {**obj, "spec": {"ipFamilies": families}} if obj["kind"] == "Service" else obj
        return create(no_cluster, check=check)

    assert create_with_families("IPv4", "IPv6", check=True)["plan"]["steps"]
    for families in (["IPv6"], ["IPv6", "IPv4"]):
        with refused("address_family", untouched=no_cluster):
            create_with_families(*families)


@pytest.mark.parametrize("check", [True, False])
@pytest.mark.parametrize(
    ("requested", "what", "bad"),
    [
        ({"pod_labels": {"team": "a b"}}, "StatefulSet", '"team": "a b"'),
        ({"env": {"A=B": "x"}, "cache": ".1", "replicas": 4, "anti_affinity": "preferred"}, "StatefulSet", '"A=B"'),
        ({"pod_overrides": {"spec": {"nonsense": 1}}, "cpu": "2"}, "StatefulSet", "nonsense"),
        ({"priority_class": "none-such", "cpu": "2"}, "Pod", "none-such"),
        ({"storage_size": "7Gi"}, "PersistentVolumeClaim", '"7Gi"'),
        ({"service_annotations": {"a b": "c"}}, "Service/kw-public", '"a b"'),
        ({"ui_node_port": 80, "ui": "nodeport", "sql_port": 5432}, "Service/kw-ui", '"nodePort": 80'),
    ],
)
def test_error_for_a_refused_object_names_the_option_and_nothing_is_changed(no_cluster, requested, what, bad, check):
    """The option is found even if the server's message names no field: without it, the server accepts the object."""
    let_server_reject(no_cluster, what, 'It "{name}" is invalid: Invalid value', bad)
    message = f"{what.replace('/', ' ')}.*: Invalid value"
    with refused("invalid_option", message, untouched=no_cluster, option=next(iter(requested))):
        create(no_cluster, check=check, **requested)


@pytest.mark.parametrize("status", [400, 403, 422, 500])
def test_option_that_the_api_server_rejects_changes_nothing_in_an_existing_cluster(world, status):
    let_server_reject(world, "StatefulSet", "webhook denied the label", "a b", status)
    with refused("invalid_option", "denied the label", untouched=world, option="pod_labels"):
        run_once(world, options={"pod_labels": {"team": "a b"}})


def test_api_server_timeout_in_a_dry_run_is_not_reported_as_an_invalid_object(no_cluster):
    let_server_reject(no_cluster, "StatefulSet", "etcdserver: request timed out", status=500)
    with pytest.raises(TaskError, match=r"^patch StatefulSet: etcdserver: request timed out"):
        create(no_cluster)


def test_error_for_a_pod_refused_by_a_policy_names_no_option(no_cluster):
    """Policies check the pods of a StatefulSet only when its controller creates them, so the dry run tries one."""
    tried = let_server_reject(no_cluster, "Pod", 'violates PodSecurity "restricted:latest"', status=403)
    with refused("api_refused", 'Pod kw: violates .*latest". Nothing was changed.$', untouched=no_cluster, option=None):
        create(no_cluster, local_pv_prepare="none")
    mounts = {item["name"] for item in tried[-1]["spec"]["containers"][0]["volumeMounts"]}
    assert mounts <= {volume["name"] for volume in tried[-1]["spec"]["volumes"]}


def test_new_cluster_is_refused_if_hostpath_volumes_are_forbidden(no_cluster):
    let_server_reject(no_cluster, "Pod", "hostPath volumes", '"hostPath"', 403)
    with refused("api_refused", "Pod kw.volume-0: hostPath", untouched=no_cluster):
        create(no_cluster)
    assert "volume/kw-0" in create(no_cluster, check=True, local_pv_prepare="ssh")["steps"]


@pytest.mark.parametrize(
    ("kind", "status", "message"),
    [
        ("StatefulSet", 400, 'admission webhook "x" does not support dry run'),
        ("StatefulSet", 409, "somebody else has changed"),
        ("StatefulSet", 404, "somebody else has deleted"),
        ("Pod", 403, 'User "ansible" cannot create resource "pods"'),
    ],
)
def test_dry_run_ignores_errors_that_are_not_about_the_object(no_cluster, kind, status, message):
    let_server_reject(no_cluster, kind, message, status=status)
    found = create(no_cluster, check=True)
    assert "create/StatefulSet/kw" in found["steps"] and no_cluster.writes == []
    assert any(message in line for line in found["progress"]) is (status == 400)


def test_dry_run_allows_pod_restarts_although_the_quota_is_full(world):
    let_server_reject(world, "Pod", "exceeded quota: pods=3", status=403)
    assert run_once(world, options={"cache": ".1"}, check=True)["steps"][-1] == "reconfigure/kw-0"


@pytest.mark.parametrize(
    ("used", "limited", "fits"), [("12Gi", "24Gi", True), ("14Gi", "24Gi", False), ("12Gi", "23Gi", False)]
)
def test_dry_run_refuses_a_restart_with_more_memory_if_it_exceeds_the_quota(world, used, limited, fits):
    """Three pods grow from 4Gi to 8Gi each. The rest of the used quota belongs to others."""
    for name in ("kw-0", "kw-1", "kw-2"):
        world.objects["Pod", name]["spec"]["containers"][0]["resources"] = {"limits": {"memory": "4Gi"}}
    amounts = f"requested: limits.memory=8Gi, used: limits.memory={used}, limited: limits.memory={limited}"
    let_server_reject(world, "Pod", f'pods "{{name}}" is forbidden: exceeded quota: team, {amounts}', status=403)
    with nullcontext() if fits else refused("api_refused", "exceeded quota: team", untouched=world):
        assert run_once(world, options={"memory": "8Gi"}, check=fits)["steps"][-1] == "reconfigure/kw-0"


@pytest.mark.parametrize(("replicas", "given"), [(3, {"resources": {"limits": {"cpu": "2"}}}), (3, {}), (4, {})])
def test_dry_run_refuses_new_pods_if_the_quota_has_no_room_for_all(world, replicas, given):
    """This applies to new and to growing clusters, also if a LimitRange sets default and maximum limits."""
    used = 4 if replicas == 4 else 0
    if replicas == 3:
        world.objects = {key: item for key, item in world.objects.items() if key[0] in ("Node", "Namespace")}

    def reject(obj):
        if obj["kind"] != "Pod" or obj["metadata"]["name"] != "kw-dry-run":
            return
        containers = obj["spec"]["containers"]
        assert len({each["name"] for each in containers}) == len(containers)
        amounts = [int(each.get("resources", {}).get("limits", {}).get("cpu", 2)) for each in containers]
        if max(amounts) > 2:
            raise KubeError(403, "Forbidden", "maximum cpu usage per Container is 2")
        if used + sum(amounts) > 5:
            figures = f"requested: limits.cpu={sum(amounts)}, used: limits.cpu={used}, limited: limits.cpu=5"
            raise KubeError(403, "Forbidden", f'pods "kw-dry-run" is forbidden: exceeded quota: team, {figures}')

    world.validate = reject
    with refused("api_refused", "exceeded quota: team.*kubectl describe", untouched=world):
        create(world, **given) if replicas == 3 else run_once(world, options={"replicas": 4})


@pytest.mark.parametrize(
    ("hard", "used", "figures"),
    [
        ({"pods": "2"}, {}, " pods=2.* 0, .* 3"),
        ({"count/pods": "5"}, {"count/pods": "3"}, " count/pods=5.* 3, .* 3"),
        ({"persistentvolumeclaims": "2"}, {}, " persistentvolumeclaims=2.* 0, .* 3"),
        ({"requests.storage": "20Gi"}, {}, r" requests\.storage=20Gi.* 0, .* 30\.0 GiB"),
        ({"pods": "3", "requests.storage": "30Gi", "count/persistentvolumeclaims": "3", "services": "0"}, {}, ""),
    ],
)
def test_new_cluster_is_refused_if_a_quota_has_no_room_for_pods_or_claims(no_cluster, hard, used, figures):
    team = {"metadata": {"name": "team"}, "spec": {"hard": hard}, "status": {"hard": hard, "used": used}}
    jobs = {**team, "spec": {"hard": {"pods": "0"}, "scopes": ["Terminating"]}, "status": {"hard": {"pods": "0"}}}
    no_cluster.objects["ResourceQuota", "team"], no_cluster.objects["ResourceQuota", "jobs"] = team, jobs
    if not figures:
        assert "create/StatefulSet/kw" in create(no_cluster, check=True, storage_size="10Gi")["steps"]
        return
    with refused("api_refused", f"^kw-0, kw-1, kw-2 .*quota team .*{figures}", untouched=no_cluster):
        create(no_cluster, storage_size="10Gi")


def test_error_names_only_the_option_that_exceeds_the_limit_range(no_cluster):
    """The LimitRange requires both limits. Only the memory is too large."""

    def reject(obj):
        if obj["kind"] == "Pod" and obj["metadata"]["name"] == "kw-dry-run":
            limits = obj["spec"]["containers"][0].get("resources", {}).get("limits", {})
            wrong = [] if "cpu" in limits else ["maximum cpu usage per Pod is 2.  No limit is specified"]
            wrong += ["maximum memory usage per Pod is 1Gi, but limit is 2Gi"] if limits.get("memory") == "2Gi" else []
            if wrong:
                why = f"[{', '.join(wrong)}]" if wrong[1:] else wrong[0]
                raise KubeError(403, "Forbidden", f'pods "kw-dry-run" is forbidden: {why}')

    no_cluster.validate = reject
    with refused("invalid_option", "Pod kw: maximum memory", option="memory"):
        create(no_cluster, cpu="500m", memory="2Gi")


def test_limit_range_refuses_database_pods_while_helper_pods_adapt_to_it(no_cluster):
    why = "minimum cpu usage per Container is 100m, but request is 10m"
    let_server_reject(no_cluster, "Pod", why, '"cpu": "10m"', status=403)
    assert create(no_cluster, check=True, cpu="2")["plan"]["steps"]
    let_server_reject(no_cluster, "Pod", why, '"cpu": "2"', status=403)
    with refused("invalid_option", "minimum cpu", option="cpu"):
        create(no_cluster, check=True, cpu="2")
    let_server_reject(no_cluster, "Pod", "maximum cpu usage per Pod is 2.  No limit is specified", status=403)
    with refused("api_refused", "memory and cpu"):
        create(no_cluster)


@pytest.mark.parametrize(
    ("asked", "kinds"),
    [
        ({}, []),
        ({"outside": "nodeport"}, ["Service"]),
        ({"cache": ".1"}, ["StatefulSet", "Pod"]),
        ({"backup_schedule": "hourly", "backup_options": {}}, ["ServiceAccount", "Secret", "CronJob", "Pod"]),
    ],
)
def test_dry_run_sends_only_objects_that_will_change(world, asked, kinds):
    tried = let_server_reject(world, "", "")
    without_a_pod = live(without=["Pod/kw-1"])  # no step creates it, so the quota does not matter
    dry_run.refuse_plan_if_dry_run_fails(context(world, without_a_pod, spec_for(live(), **asked)), plan(**asked))
    assert [obj["kind"] for obj in tried] == kinds


def test_new_cluster_is_refused_before_any_write_if_the_api_server_rejects_its_volumes(no_cluster):
    let_server_reject(no_cluster, "PersistentVolume", "no local volumes", status=403)
    with refused("api_refused", "PersistentVolume db.kw-0", untouched=no_cluster):
        create(no_cluster)


def test_new_namespace_is_checked_without_the_right_to_patch_namespaces(no_cluster, monkeypatch):
    del no_cluster.objects["Namespace", "db"]
    requests = []
    monkeypatch.setattr(no_cluster, "_authorize", lambda *request: requests.append(request))
    create(no_cluster, check=True, create_namespace=True)
    assert [verb for verb, kind in requests if kind == "Namespace"] == ["get", "get", "create"]


def test_quota_is_checked_with_one_pod_if_a_limit_range_rejects_the_sum_of_all(world):
    def reject(pod):
        full = "exceeded quota: team, requested: limits.cpu=2, used: limits.cpu=0, limited: limits.cpu=1"
        raise KubeError(403, "Forbidden", "maximum cpu usage per Pod is 2" if pod["spec"]["containers"][1:] else full)

    world.validate, template = reject, world["StatefulSet/kw"]["spec"]["template"]
    error = pod_dry_run.find_quota_error_by_dry_run(context(world), ["kw-3", "kw-4"], template)
    assert error.startswith("exceeded quota: team")


def test_quota_check_fails_if_the_api_server_cannot_be_reached(clock):
    client = Client(clock)
    client.fail["dry run", "Pod"] = KubeError(0, "ConnectionFailed", "connection refused", unsent=True)
    with pytest.raises(KubeError):
        pod_dry_run.find_quota_error_by_dry_run(context(client), ["kw-3"], statefulset(spec())["spec"]["template"])


def test_objects_are_checked_in_namespace_default_before_their_namespace_exists(no_cluster):
    del no_cluster.objects["Namespace", "db"]
    tried = let_server_reject(no_cluster, "StatefulSet", "{name} is odd", "a b")
    with refused("invalid_option", r"StatefulSet kw: kw is odd\.", untouched=no_cluster, option="pod_labels"):
        create(no_cluster, create_namespace=True, pod_labels={"team": "a b"})
    places = {(obj["metadata"].get("namespace"), obj["metadata"]["name"].endswith("-dry-run")) for obj in tried}
    assert places == {(None, False), ("default", True)}


def test_namespace_is_created_first_if_objects_cannot_be_checked_in_default(no_cluster):
    del no_cluster.objects["Namespace", "db"]

    def reject(obj):
        if obj["metadata"].get("namespace") == "default":
            why = 'User "ansible" cannot patch resource "services" in the namespace "default"'
            raise KubeError(403, "Forbidden", why)
        if obj["kind"] == "StatefulSet" and "a b" in json.dumps(obj):
            raise KubeError(422, "Invalid", "wrong")

    no_cluster.validate = reject
    requested = {"create_namespace": True, "pod_labels": {"team": "a b"}}
    (line,) = create(no_cluster, check=True, **requested)["progress"]
    assert "db" in line and "default" in line
    with refused("invalid_option", "wrong", option="pod_labels", changed=True, steps=["create/Namespace/db"]):
        create(no_cluster, **requested)
    assert no_cluster.writes == ["create Namespace/db"]


def admit_pods_by_account(world, *accounts):
    """Let the API server know only these accounts, and forbid `default`. Return the list of the tried pods' accounts."""
    tried = []

    def admit(obj):
        if obj["kind"] != "Pod":
            return
        tried.append(account := obj["spec"].get("serviceAccountName", "default"))
        if account == "default":
            raise KubeError(422, "Invalid", "ValidatingAdmissionPolicy 'p' denied request: use an own service account")
        if account not in accounts:
            raise KubeError(403, "Forbidden", f'error looking up service account: serviceaccount "{account}" not found')

    world.validate = admit
    return tried


def test_pods_are_tried_with_the_account_of_the_cluster(world):
    tried = admit_pods_by_account(world, "kw")
    assert run_once(world, options={"image": "kwdb/kwdb:3.2.2", "replicas": 4}, check=True)["steps"]
    assert set(tried) == {"kw"}


def test_policy_against_the_default_account_does_not_refuse_a_cluster_whose_account_is_not_created_yet(no_cluster):
    tried = admit_pods_by_account(no_cluster)
    assert "was not checked beforehand" in str(create(no_cluster, check=True)["progress"])
    assert tried[:2] == ["kw", "default"]


def test_missing_account_in_the_overrides_is_refused_before_a_pod_is_deleted(world):
    admit_pods_by_account(world, "kw")
    options = {"pod_overrides": {"spec": {"serviceAccountName": "gone"}}, "waive": ["template_expected"]}
    with refused("invalid_option", '"gone" not found', untouched=world, option="pod_overrides"):
        run_once(world, options=options)


def test_pod_with_a_host_path_gets_the_selinux_type_for_it_unless_a_policy_forbids_that(no_cluster):
    tried = let_server_reject(no_cluster, "Pod", "seLinuxOptions.type: Invalid value", "spc_t", 403)
    assert create(no_cluster, check=True)["steps"]
    first, second = [pod["spec"]["containers"][0].get("securityContext") for pod in tried if pod["kind"] == "Pod"][:2]
    assert first["seLinuxOptions"] == {"type": "spc_t"}
    assert "seLinuxOptions" not in second
