# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An update of the collection is no drift, and hides none."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import packing
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.allowed_values import (
    parse_requested_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import IDENTITY, PROGRAM
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.drift import build_drift_report

from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.released_clusters import RELEASED_CLUSTERS
from tests.support.cluster.runs import KW, run_once
from tests.support.cluster.stories import CLUSTERS
from tests.tools.record_states import record_cluster

V1_1, V1_2, V1_3 = "1.1.0-911faa0-secure", "1.2.0-9149474-secure", "1.3.0-3316a73-insecure"
CRONJOB = "CronJob/kw-backups"
POD = ("spec", "jobTemplate", "spec", "template", "spec")


@pytest.fixture(autouse=True)
def use_another_program(monkeypatch):
    monkeypatch.setattr(packing, "build_archive", lambda name, max_pieces: [name.encode()])
    monkeypatch.setattr(packing, "hash_collection_code", lambda: "today")


def restore(clock, cluster, **changes):
    return LivingWorld.from_state(clock, cluster["world"]), parse_requested_options(KW | cluster["options"] | changes)


def compare(world, options):
    return build_drift_report({"kw": run_once(world, options=options, check=True)})["clusters"]["kw"]


@pytest.mark.parametrize("name", RELEASED_CLUSTERS)
def test_cluster_of_a_release_has_no_drift_and_is_updated_without_a_restart(clock, name):
    """If an object differs on purpose, add a rule to plan/updates.py."""
    world, options = restore(clock, RELEASED_CLUSTERS[name])
    report = compare(world, options)
    assert (report["differences"], report["unknown"]) == ([], "")
    assert report["updates"]
    assert read_cluster_info(world, options, ModuleCall("ann", "r1"))["drift"] == []
    pods = world.uids()
    run_once(world, options=options)
    assert world.uids() == pods
    assert not any(compare(world, options).values())


def test_paused_cluster_of_a_release_has_no_drift(clock):
    world, options = restore(clock, RELEASED_CLUSTERS[V1_1])
    run_once(world, options={"paused": True})
    assert compare(world, options)["differences"] == []


def test_program_of_a_later_release_is_no_drift(clock, monkeypatch):
    world, options = restore(clock, record_cluster(CLUSTERS["insecure"], monkeypatch))
    monkeypatch.setattr(packing, "hash_collection_code", lambda: "later")
    assert compare(world, options) == {"kinds": [], "differences": [], "unknown": "", "updates": [CRONJOB]}


def edit(item, path, value):
    """Set a field like kubectl, whose name the API server records. None removes the field, which leaves no record."""
    parent = item
    for key in path[:-1]:
        parent = parent[key]
    if value is None:
        del parent[path[-1]]
        return
    parent[path[-1]] = value
    fields = {}
    for key in reversed(path):
        fields = {f"f:{key}": fields}
    item["metadata"]["managedFields"] = [{"manager": "kubectl-edit", "fieldsV1": fields}]


@pytest.mark.parametrize(
    ("name", "what", "path", "value", "kind"),
    [
        (V1_1, CRONJOB, ("spec", "schedule"), "0 0 1 1 *", "backups"),
        (V1_2, CRONJOB, (*POD, "containers", 0, "image"), "python:3.9", "backups"),
        (V1_2, CRONJOB, (*POD, "containers", 0, "command", 2), "pass", "backups"),
        (V1_2, CRONJOB, (*POD, "volumes", 2, "configMap", "name"), "other", "backups"),
        (V1_2, CRONJOB, (*POD, "affinity"), None, "backups"),
        (V1_3, CRONJOB, ("metadata", "annotations", PROGRAM), None, "backups"),
        (V1_3, CRONJOB, ("metadata", "annotations", IDENTITY), "other", "backups"),
        (V1_2, "Secret/kw-app", ("data", "host"), "eA==", "account"),
        (V1_2, "Secret/kw-app", ("data", "port"), None, "account"),
        (V1_3, "Secret/kw-app", ("data", "username"), None, "account"),
        (V1_1, "PodDisruptionBudget/kw-budget", ("spec", "maxUnavailable"), 2, "budget"),
        (V1_2, "PodDisruptionBudget/kw-budget", ("spec", "unhealthyPodEvictionPolicy"), None, "budget"),
        (V1_1, "PrometheusRule/kw", ("spec", "groups", 0, "rules", 0, "for"), "9h", "monitoring"),
        (V1_1, "ConfigMap/kw-dashboard", ("data", "kaiwudb.db.kw.json"), "{}", "monitoring"),
        (V1_1, "ConfigMap/kw-dashboard", ("data", "kaiwudb.db.kw.json"), None, "monitoring"),
    ],
)
def test_edit_of_an_object_of_an_earlier_release_is_drift(clock, name, what, path, value, kind):
    world, options = restore(clock, RELEASED_CLUSTERS[name])
    edit(world[what], path, value)
    assert compare(world, options)["kinds"] == [kind]


def test_deleted_secret_of_an_earlier_release_is_drift(clock):
    world, options = restore(clock, RELEASED_CLUSTERS["1.0.0-d5d7d12-insecure"])
    del world.objects["Secret", "kw-app"]
    assert compare(world, options)["kinds"] == ["account"]


@pytest.mark.parametrize(
    "change",
    [
        {"backup_schedule": "hourly"},
        {"backup_image": "python:3.12"},
        {"backup_resources": {"limits": {"memory": "3Gi"}}},
        {"backup_options": {"location": "s3://other/kw"}},
    ],
)
def test_change_of_the_inventory_beside_an_update_is_drift(clock, change):
    assert compare(*restore(clock, RELEASED_CLUSTERS[V1_1], **change))["kinds"] == ["backups"]
