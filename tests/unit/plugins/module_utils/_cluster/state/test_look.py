# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Reading of the objects in Kubernetes, and of nodes, ranges and zones in the database."""

from contextlib import nullcontext

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.manifests import build_journal_configmap
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import look
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.engine_health import Job, Store
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.ranges import Range
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import (
    NAMES,
    Engine,
    claim,
    health_from_tables,
    journal_during,
    live,
    observed,
    pod,
    range_row,
    row,
    spec,
    statefulset,
    volume,
)
from tests.support.cluster.fakes import Client, Clock, client_with

FORBIDDEN, BROKEN = KubeError(403, "Forbidden", "no"), KubeError(500, "InternalError", "no")
STORE = {"node_id": "1", "store_id": "1", "capacity": "100", "available": "9e1", "used": None}


def test_only_objects_with_the_labels_of_the_cluster_are_read():
    client = client_with()
    for name, labels in (("kw", NAMES.labels), ("foreign", {"app": "x"})):
        client.put({"kind": "Service", "metadata": {"name": name, "labels": labels}})
    state = look.read_cluster_objects(client, NAMES)
    assert list(state.objects["Service"]) == ["kw"] and state.namespace is not None
    assert [verb for verb, _kind, _name in client.sent] == ["get"] + ["list"] * 7 + ["get", "list"]
    assert client.labels["Pod"] == NAMES.pod_selector
    assert client.labels["Service"] == NAMES.selector and client.labels["PersistentVolume"] == NAMES.volume_selector
    client.sent.clear()
    look.read_cluster_objects(client, NAMES, needs_volumes=False)
    assert ("list", "PersistentVolume", "") not in client.sent


@pytest.mark.parametrize(
    ("objects", "requested", "how", "secrets"),
    [
        pytest.param([], {}, {}, [], id="no-cluster"),
        pytest.param([volume(0)], {}, {}, [NAMES.users], id="volume-of-a-removed-cluster"),
        pytest.param([claim(0)], {}, {}, [NAMES.users], id="claim-of-a-removed-cluster"),
        pytest.param([statefulset(spec()), claim(0)], {}, {}, [], id="insecure-cluster"),
        pytest.param([], {}, {"needs_schedule": True}, [NAMES.scheduled_backups], id="schedule-requested"),
        ([], {"security": "generated", "certificates_secret": "own"}, {}, [NAMES.certificates, NAMES.ca, NAMES.users]),
        ([], {"security": "provided", "certificates_secret": "own"}, {}, [NAMES.certificates, NAMES.ca, NAMES.users, "own"]),
    ],
)  # fmt: skip
def test_only_the_secrets_that_the_options_need_are_read(objects, requested, how, secrets):
    client = client_with(*objects)
    look.read_cluster_objects(client, NAMES, requested, **how)
    assert [name for _verb, kind, name in client.sent if kind == "Secret"] == [NAMES.app, *secrets]


def test_reading_the_objects_of_a_cluster_uses_the_requested_sql_port():
    assert look.read_cluster_objects(client_with(), NAMES).sql_port == 26257
    assert look.read_cluster_objects(client_with(), NAMES, {"sql_port": 26258}).sql_port == 26258


def test_volume_created_by_hand_is_found_by_the_claim_of_its_pod():
    claims = {"disk-7": {"name": "datadir-kw-0"}, "disk-8": {"name": "backups-2"}, "disk-9": None}
    volumes = [{"metadata": {"name": name}, "spec": {"claimRef": reference}} for name, reference in claims.items()]
    assert list(look.index_volumes_by_generated_name(volumes, NAMES)) == ["db.kw-0", "disk-8", "disk-9"]


def test_pod_that_is_created_between_two_requests_is_not_taken_for_a_relabelled_one():
    client, late = client_with(statefulset(spec())), pod(1)
    del late["metadata"]["labels"]["controller-revision-hash"]
    get = client.get
    client.get = lambda kind, name, *where: late if (kind, name) == ("Pod", "kw-1") else get(kind, name, *where)
    assert look.read_cluster_objects(client, NAMES).strays == {}


@pytest.mark.parametrize("lost", ["name", "instance", "component", "managed-by"])
def test_pod_whose_labels_were_edited_is_found_by_its_name(world, lost):
    assert look.read_cluster_objects(world, NAMES).strays == {}
    reads = world.counts["reads"]
    del world["Pod/kw-1"]["metadata"]["labels"][f"app.kubernetes.io/{lost}"]
    state = look.read_cluster_objects(world, NAMES)
    assert sorted(state.pods) == ["kw-0", "kw-2"] and list(state.strays) == ["kw-1"]
    assert world.counts["reads"] == 2 * reads + 2  # the missing pod and its Kubernetes node
    del world.objects["Pod", "kw-1"]
    assert look.read_cluster_objects(world, NAMES).strays == {}


def test_reading_of_objects_distinguishes_a_missing_namespace_from_an_unreadable_one():
    client = Client(Clock())
    assert look.read_cluster_objects(client, NAMES).namespace is None
    assert [kind for verb, kind, _name in client.sent if verb == "list"] == ["PersistentVolume"]
    client.fail["get", "Namespace"] = FORBIDDEN
    assert look.read_cluster_objects(client, NAMES).namespace == {}
    client.fail["get", "Namespace"] = BROKEN
    with pytest.raises(KubeError):
        look.read_cluster_objects(client, NAMES)


@pytest.mark.parametrize(
    ("storage", "volumes", "raises"),
    [
        ("dynamic", True, False),
        ("dynamic", None, False),
        ("local", True, True),
        ("local", None, True),
        pytest.param(None, True, True, id="new-cluster"),  # local is the default
        pytest.param(None, None, False, id="status-of-a-missing-cluster"),
    ],
)
def test_reading_the_objects_fails_on_forbidden_volumes_only_for_local_storage(storage, volumes, raises):
    client = client_with(*([statefulset(spec(storage=storage))] if storage else []))
    client.fail["list", "PersistentVolume"] = FORBIDDEN
    with pytest.raises(KubeError) if raises else nullcontext():
        assert look.read_cluster_objects(client, NAMES, needs_volumes=volumes).volumes == {}


def test_missing_namespace_does_not_mean_that_secrets_are_unreadable():
    """Otherwise a cluster that is recreated from its volumes would get no connection Secret, without any warning."""
    without_namespace = Client(Clock(), volume(0))
    for client, is_denied in ((without_namespace, False), (client_with(volume(0)), True)):
        client.fail["get", "Secret"] = FORBIDDEN
        assert look.read_cluster_objects(client, NAMES).secret_denied is is_denied


def test_objects_are_read_without_the_right_to_list_volumes_during_a_removal_with_dynamic_storage():
    removing = journal_during("remove", options={"storage": "dynamic"})
    client = client_with(build_journal_configmap(NAMES, removing.to_configmap_data()))
    client.fail["list", "PersistentVolume"] = FORBIDDEN
    assert look.read_cluster_objects(client, NAMES).volumes == {}
    client.fail["list", "PersistentVolume"] = BROKEN
    with pytest.raises(KubeError):
        look.read_cluster_objects(client, NAMES)


def test_look_reads_database_nodes_from_ready_pods_in_order_of_their_ordinals():
    engine = Engine([row(1, 0)])
    state = observed(pod(10), pod(2), pod(1), pod(0), pod(3, ready=False))
    found = look.read_database_nodes(engine, state)
    assert engine.asked == [["kw-0", "kw-1", "kw-2", "kw-10"]]
    assert (found.nodes, found.engine_silence) == ((row(1, 0),), "")


def test_reading_the_database_nodes_records_why_the_database_does_not_answer():
    assert "no pod" in look.read_database_nodes(Engine(), observed(pod(0, ready=False))).engine_silence
    hung = look.read_database_nodes(Engine(), live())
    assert hung.nodes is None and "node status did not answer" in hung.engine_silence


def test_pods_whose_address_several_nodes_share_are_asked_for_their_node_id():
    """If a pod does not answer, the newest live node with its address counts."""
    rows = [row(1, 0), row(2, 1), row(8, 1), row(4, 2, is_live=False), row(9, 2)]
    engine = Engine(rows, ids={"kw-1": 2})
    found = look.read_database_nodes(engine, live())
    assert (engine.asked[1:], found.ids) == (["kw-1", "kw-2"], {"kw-1": 2})
    assert found.nodes == tuple(rows) and found.engine_silence == ""
    assert (found.database_node_of("kw-1"), found.database_node_of("kw-2")) == (rows[1], rows[4])


def test_look_takes_defaults_for_null_values_in_zones_ranges_jobs_and_stores():
    silent_zone = dict.fromkeys(("target", "range_name", "database_name", "table_name", "raw_config_sql"))
    unheld = range_row(None, "/Table/1", "", "")
    jobs = [{"job_id": "5", "job_type": "IMPORT"}]
    found = health_from_tables(zones=[silent_zone], ranges_no_leases=[unheld], jobs=jobs, kv_store_status=[STORE])
    assert found.jobs == (Job("5", "IMPORT"),) and found.stores == (Store(1, 100, 90, 0),)
    assert found.ranges == (Range(7, "", frozenset(), 3),)  # 3 replicas are the engine's default
    assert (found.constraints, found.snapshot_rates, found.whole_for, found.apart) == ((), {}, 0.0, 0.0)


def test_reading_of_ranges_converts_their_store_ids_to_node_ids():
    """Nodes and stores have separate counters. These differ for ever if a first start was killed between the two."""
    stores = [STORE | {"node_id": node, "store_id": store} for node, store in (("1", "1"), ("5", "4"), ("4", "5"))]
    [found] = health_from_tables(ranges_no_leases=[range_row("{1,4}")], kv_store_status=stores).ranges
    assert found.replicas == {1, 5}


def test_reading_of_the_engine_health_returns_nothing_if_sql_does_not_answer():
    engine = Engine()
    engine.tables.clear()
    assert look.read_engine_health(engine, live()) is None
