# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A changed value takes effect on an existing cluster, or the run names the option in a warning or a refusal."""

import copy
import re
from datetime import datetime, timedelta, timezone

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import packing
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.allowed_values import (
    parse_requested_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.certificates import (
    CA,
    is_signed_by,
    issue_leaf_certificates,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import OPTIONS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.options import BY_NAME
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import verdict
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import certificates
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import decode_secret, encode_secret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import SleepTask
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.schedule_options import (
    prepare_options_for_backup_pods,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.engine_queries import QueryRunner
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import create_ca

from tests.support.cluster.factories import NAMES, spec
from tests.support.cluster.living_world import LivingWorld, as_if_connected
from tests.support.cluster.runs import KW, killed, refused, run_once
from tests.support.cluster.stories import NEW, NEWER
from tests.support.cluster.world import SERIES_DEFAULTS
from tests.support.samples import sample_cases

YESTERDAY = datetime.now(timezone.utc) - timedelta(days=1)
OWN_CA, OTHER_CA = (create_ca(name, days=3650, now=YESTERDAY) for name in ("own", "other"))
WITH_OWN_CA = {"ca_certificate": OWN_CA.certificate, "ca_key": OWN_CA.key}
TOMORROW = f"{YESTERDAY + timedelta(days=2):%F}"
LABEL = {"team": "sales"}
CLIENTS = [{"podSelector": {"matchLabels": LABEL}}]
BUCKET = {"location": "s3://backups/kaiwudb", "s3_access_key": "who", "s3_secret_key": "s3cret"}
SECURE = {"security": "generated"}

# For each option, a value that none of the clusters has.
VALUES = {
    "profile": "trial", "engine": "bini", "image": NEWER, "image_pull_policy": "Always", "image_pull_secrets": ["pull"],
    "binary": "/opt/kwbase", "security": "provided", "certificates_secret": "other", "issuer": "Issuer/company",
    "certificate_days": 90, "ca_certificate": OTHER_CA.certificate, "ca_key": OTHER_CA.key,
    "certificates_since": TOMORROW, "ca_since": TOMORROW, "replicas": 4, "single_node": True, "single_replica": True,
    "storage_size": "20Gi", "storage_limit": "1Ti", "storage": "dynamic", "storage_class": "fast", "local_path": "/srv/db",
    "local_nodes": ["w4", "w5"], "local_pv_prepare": "none", "cpu": "2", "memory": "16Gi",
    "resources": {"limits": {"cpu": "3"}}, "durability": "fast", "cache": "1GiB", "max_sql_memory": "1GiB",
    "extra_args": ["--vmodule=raft=1"], "env": {"TZ": "UTC"}, "sql_port": 5432, "http_port": 8081, "brpc_port": 27000,
    "cluster_domain": "plant.local", "anti_affinity": "preferred", "locality": "zone",
    "node_selector": {"kubernetes.io/os": "linux"}, "tolerations": [{"operator": "Exists"}], "pod_labels": LABEL,
    "pod_annotations": LABEL, "restart_id": "again", "run_as": "openshift", "pod_security_context": {"fsGroup": 7},
    "container_security_context": {"runAsUser": 7}, "priority_class": "high", "pre_stop_seconds": 9,
    "termination_grace_period": 99, "pod_overrides": {"spec": {"dnsPolicy": "Default"}}, "service_type": "NodePort",
    "service_labels": LABEL, "service_annotations": LABEL, "sql_node_port": 30001, "ui": "nodeport", "ui_node_port": 30002,
    "outside": "nodeport", "outside_hosts": ["db.example.com"], "outside_sources": ["203.0.113.0/24"],
    "outside_port": 30003, "outside_annotations": LABEL, "network_policy": False, "sql_clients": CLIENTS,
    "http_clients": CLIENTS, "monitoring": "annotations", "monitoring_labels": LABEL, "backup_schedule": "hourly",
    "backup_image": "python:3.12", "backup_claim": "backups", "backup_account_annotations": LABEL,
    "backup_resources": {"limits": {"cpu": "1"}}, "backup_options": BUCKET | {"keep": 3}, "paused": True,
}  # fmt: skip
# Each run compares these with the database. The tests of _sql/objects and the histories change their values.
DECLARED = {"users", "databases", "grants", "settings", "zones", "streams"}
# These say which cluster is meant, and what this run or a later one may do.
NO_PROPERTY = {
    "name", "namespace", "create_namespace", "volumes", "deletion_protection", "operations", "defer", "confirm", "forget",
    "strict", "waive", "max_runtime", "wait_timeout", "stall_timeout", "soak", "pause_after", "restart_together",
    "pre_pull", "upgrade_offline", "upgrade_snapshot", "upgrade_snapshot_method", "upgrade_snapshot_class", "on_failure",
}  # fmt: skip

# The options of each cluster, and the options that behave differently there than in the plain one.
CLUSTERS = {
    # A schedule needs a location. Without a schedule, the options of backups are for playbook backup.
    "plain": ({}, " ".join(name for name in VALUES if name not in ("backup_schedule", "backup_options"))),
    "secure": (SECURE, "certificate_days ca_certificate ca_key outside_hosts network_policy sql_clients http_clients"),
    "own_ca": (SECURE | WITH_OWN_CA, "ca_key"),
    "provided": ({"security": "provided", "certificates_secret": "mine"}, "certificate_days ca_certificate ca_since"),
    "no_policy": (SECURE | {"network_policy": False}, "sql_clients http_clients"),
    "dynamic": ({"storage": "dynamic"}, "local_path local_nodes local_pv_prepare"),
    "single": ({"single_node": True}, "locality"),
    "older": ({"engine": "kwdb2", "image": "kwdb/kwdb:2.2.2", "durability": "sync"}, "durability"),
    "overridden": ({
        "resources": {"requests": {"cpu": "1"}}, "container_security_context": {"runAsUser": 9},
        "extra_args": ["--locality=region=a"], "pod_overrides": {"spec": {"priorityClassName": "low"}},
    }, "cpu memory locality priority_class"),
    "open": ({
        "outside": "loadbalancer", "ui": "nodeport", "backup_schedule": "daily 02:30", "backup_options": BUCKET,
    }, "ui_node_port outside_sources outside_port outside_annotations backup_schedule backup_image backup_resources "
       "backup_options backup_account_annotations"),
}  # fmt: skip
_states = {}


@pytest.fixture(autouse=True)
def _quick_steps(monkeypatch):
    monkeypatch.setattr(QueryRunner, "__call__", as_if_connected(QueryRunner.__call__))
    monkeypatch.setattr(certificates, "_reload_and_check_certificates", lambda *_what: verdict.DONE)
    monkeypatch.setattr(packing, "build_archive", lambda name, max_pieces: [name.encode()])
    monkeypatch.setattr(packing, "hash_collection_code", lambda: "v1")


def deploy(world, options):
    return run_once(world, options=prepare_options_for_backup_pods(parse_requested_options(KW | NEW | options)))


def create_cluster(clock, options):
    if str(options) not in _states:
        world = LivingWorld(clock, empty=True)
        world.settings |= SERIES_DEFAULTS
        world.initialized = bool(options.get("single_node"))  # it needs no init
        world.provisions = options.get("storage") == "dynamic"
        files = {CA: OWN_CA.certificate, **issue_leaf_certificates(spec(**SECURE), OWN_CA, YESTERDAY)}
        world.put({"kind": "Secret", "metadata": {"name": "mine"}, "data": encode_secret(files)})
        deploy(world, options)
        _states[str(options)] = world.state()
    return LivingWorld.from_state(clock, _states[str(options)])


def describe(world):
    """Return the settings and objects, without the records of what was asked and done."""
    found = {"settings": dict(world.settings)}
    for (kind, name), item in copy.deepcopy(world.objects).items():
        metadata = item.pop("metadata")
        item.pop("status", None)
        metadata.get("annotations", {}).pop(OPTIONS, None)
        if kind not in ("Lease", "Pod", "Event") and name != NAMES.journal:
            found[kind, name] = item, metadata.get("labels"), metadata.get("annotations")
    return found


def list_naming(option, texts):
    return [text for text in texts if re.search(rf"\b{option}\b", text)]


def test_each_option_has_a_case():
    assert sorted([*VALUES, *DECLARED, *NO_PROPERTY]) == sorted(BY_NAME)


def list_cases():
    return [pytest.param(cluster, option) for cluster, (_given, names) in CLUSTERS.items() for option in names.split()]


@pytest.mark.parametrize(("cluster", "option"), sample_cases(list_cases(), 15))
def test_changed_value_takes_effect_or_is_named(clock, cluster, option):
    options = CLUSTERS[cluster][0]
    world = create_cluster(clock, options)
    before = describe(world)
    try:
        warnings = deploy(world, options | {option: VALUES[option]})["warnings"]
    except TaskError as error:
        assert list_naming(option, [error.msg])
        assert describe(world) == before
        return
    is_explained = any(warning.startswith(f"kw: {option} ") for warning in warnings)
    assert is_explained or describe(world) != before, warnings


@pytest.mark.exhaustive
@pytest.mark.parametrize("cluster", CLUSTERS)
def test_unchanged_values_have_no_effect_that_could_pass_for_that_of_a_changed_one(clock, cluster):
    options = CLUSTERS[cluster][0]
    world = create_cluster(clock, options)
    before = describe(world)
    deploy(world, options)
    assert describe(world) == before


def test_recorded_value_without_effect_is_named_only_once(clock):
    world = create_cluster(clock, {})
    assert [len(deploy(world, {"outside_port": 30003})["warnings"]) for _run in range(2)] == [1, 0]


@pytest.mark.parametrize("options", [
    {"profile": "trial"}, {"profile": "production"}, {"profile": "trial", "cache": "1GiB"}, SECURE | WITH_OWN_CA,
    {"outside_port": 30003, "backup_image": "python:3.12"}, CLUSTERS["provided"][0] | WITH_OWN_CA,
])  # fmt: skip
def test_inventory_that_created_the_cluster_gets_no_warning(clock, options):
    assert deploy(create_cluster(clock, options), options)["warnings"] == []


def read_certificates(world):
    return decode_secret(world[f"Secret/{NAMES.certificates}"])


def test_new_ca_without_its_key_changes_nothing(clock):
    result = deploy(create_cluster(clock, SECURE), SECURE | {"ca_certificate": OWN_CA.certificate})
    assert result["steps"] == []
    assert list_naming("ca_key", result["warnings"])


def test_former_ca_neither_stays_nor_signs_if_the_key_of_the_new_one_is_left_out(clock):
    world = create_cluster(clock, SECURE)
    deploy(world, SECURE | WITH_OWN_CA)
    with killed_before_distrust(world):
        deploy(world, SECURE | WITH_OWN_CA | {"operations": ["finalize"]})
    clock.now += 60  # the lock of the killed run ends
    without_key = SECURE | {"ca_certificate": OWN_CA.certificate}
    deploy(world, without_key | {"operations": ["finalize"]})
    assert read_certificates(world)[CA] == OWN_CA.certificate
    with refused("ca_key_missing"):
        deploy(world, without_key | {"outside_hosts": ["db.example.com"]})


def killed_before_distrust(world):
    return killed(world, after=lambda: is_signed_by(read_certificates(world)["node.crt"], OWN_CA.certificate))


@pytest.mark.parametrize(("durability", "count"), [("fast", 1), ("auto", 0), (None, 0)])
def test_start_says_that_it_leaves_a_changed_option_to_deploy(clock, durability, count):
    world = create_cluster(clock, {})
    run_once(world, SleepTask, state="stopped")
    options = parse_requested_options(NEW | {"durability": durability})
    warnings = run_once(world, SleepTask, options, state="started")["warnings"]
    assert len(warnings) == len(list_naming("durability", warnings)) == count


def test_all_services_get_their_labels_and_lose_them_again(clock):
    options = CLUSTERS["open"][0]
    world = create_cluster(clock, options)
    for labels, team in ((LABEL, "sales"), ({}, None)):
        deploy(world, options | {"service_labels": labels})
        services = [item for (kind, _name), item in world.objects.items() if kind == "Service"]
        assert [item["metadata"]["labels"].get("team") for item in services] == [team] * 4


def test_image_with_a_company_tag_is_created_and_restarted_with_the_same_warning(clock):
    image = {"image": "registry.example.com/kwdb:1.0.0"}
    world = LivingWorld(clock, empty=True)
    world.builds[image["image"]] = "V3.2.2"
    for options in (image, image | {"cache": "1GiB"}):
        assert len(list_naming("has release 3.2.2", deploy(world, options)["warnings"])) == 1
    assert deploy(world, image | {"cache": "1GiB"})["warnings"] == []
