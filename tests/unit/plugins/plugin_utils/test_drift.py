# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Drift between inventory and cluster, from results of the module in check mode: its kinds, and who is blamed for
it.
"""

import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import STEP_KINDS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import masking
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.resources import KINDS
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.drift import KINDS_BY_OBJECT, build_drift_report

from tests.support.cluster.factories import OLD
from tests.support.cluster.runs import run_once
from tests.support.cluster.world import World

OPERATIONS = ["create", "initialize", "reconfigure", "scale_out", "scale_in", "upgrade"]
ASKED = {"image": OLD, "security": "insecure", "operations": OPERATIONS}
OURS = {"manager": "kaiwudb.kubernetes", "operation": "Update", "time": "2026-12-01T10:00:00Z"}
EDIT = OURS | {"manager": "kubectl-edit"}


def check(world, **asked):
    """Return the result of check mode for an inventory with these options."""
    return run_once(world, options=ASKED | asked, check=True)


def compare(world, **asked):
    return build_drift_report({"kw": check(world, **asked)})["clusters"]["kw"]


def edit_container(world, fields):
    """Record that kubectl edit has changed these fields of the container, and return the container."""
    live, containers = world["StatefulSet/kw"], {"f:containers": {'k:{"name":"kaiwudb"}': fields}}
    live["metadata"]["managedFields"] = [OURS, EDIT | {"fieldsV1": {"f:spec": {"f:template": {"f:spec": containers}}}}]
    return live["spec"]["template"]["spec"]["containers"][0]


def test_drift_shows_whole_differences_if_diff_is_enabled(world):
    result = check(world, image="kwdb/kwdb:3.2.2")
    lines = build_drift_report({"kw": result})["lines"]
    difference = [f"-StatefulSet/kw image: {OLD}", "+StatefulSet/kw image: kwdb/kwdb:3.2.2"]
    assert lines[:5] == ["--- kw, live", "+++ kw, inventory", *difference, ""]
    del result["diff"]  # as the module does it without --diff
    assert build_drift_report({"kw": result})["lines"] == lines[5:]


@pytest.mark.parametrize(
    ("asked", "kind"),
    [
        ({"image": "kwdb/kwdb:3.2.2"}, "image"),
        ({"memory": "8Gi"}, "template"),
        ({"replicas": 4}, "nodes"),
        ({"service_type": "NodePort"}, "service"),
    ],
)
def test_changed_option_is_drift_of_its_kind(world, asked, kind):
    assert kind in compare(world, **asked)["kinds"]


def test_drift_names_who_changed_the_cluster_by_hand(world):
    status = {"manager": "kube-controller-manager", "subresource": "status", "time": "2026-12-02T10:00:00Z"}
    for name, entries in (("Service/kw-public", [OURS, EDIT, status]), ("Service/kw", [EDIT | {"time": "2026"}, OURS])):
        world[name]["spec"]["selector"] = {"wrong": "label"}
        world[name]["metadata"]["managedFields"] = entries
    world["Pod/kw-1"]["spec"]["containers"][0]["image"] = "elsewhere/kwdb:3.2.1"
    found = build_drift_report({"kw": check(world), "other": check(World(world.clock))})
    rows = {(row["kind"], row["what"]): row.get("by") for row in found["clusters"]["kw"]["differences"]}
    assert rows == {
        ("service", "Service/kw"): None,
        ("service", "Service/kw-public"): "kubectl-edit",
        ("template", "reconfigure/kw-1"): None,
    }
    assert (found["differ"], found["unknown"]) == (["kw"], []) and found["lines"][-1].startswith("1 of 2 clusters")
    assert sum(line.startswith("kw ") for line in found["lines"]) == 1  # only the first row names the cluster
    assert any(line.endswith("kubectl-edit 2026-12-01T10:00:00Z") for line in found["lines"])


def test_drift_is_not_blamed_on_somebody_who_edited_another_field(world):
    ours = OURS | {"fieldsV1": {"f:spec": {"f:type": {}}}}
    edit = {"manager": "kubectl-edit", "fieldsV1": {"f:spec": {"f:sessionAffinity": {}}}}
    status = {"manager": "cloud-controller-manager", "subresource": "status", "fieldsV1": {"f:status": {"f:type": {}}}}
    world["Service/kw-public"]["metadata"]["managedFields"] = [ours, edit, status]
    rows = compare(world, service_type="NodePort")["differences"]
    assert [(row["field"], row.get("by")) for row in rows] == [("spec.type", None)]


def test_pod_template_that_was_edited_by_hand_is_drift(world):
    """The plan does not contain it. It is found by the owner of the field in the API server."""
    world["StatefulSet/kw"]["spec"]["template"]["spec"]["terminationGracePeriodSeconds"] = 7
    container = edit_container(world, {".": {}, "f:livenessProbe": {"f:periodSeconds": {}, "f:failureThreshold": {}}})
    container["livenessProbe"]["periodSeconds"] = 77
    [row] = compare(world)["differences"]
    assert (row["kind"], row["live"], row["by"]) == ("template", 77, "kubectl-edit")
    assert row["field"] == "template.spec.containers.kaiwudb.livenessProbe.periodSeconds"


def test_fields_that_were_added_by_hand_are_drift(world):
    live = world["StatefulSet/kw"]["spec"]["template"]["spec"]
    added = [{"name": "DEBUG", "value": "1"}, {"name": "DB_PASSWORD", "value": "hunter2x"}]
    live["containers"][0].setdefault("env", []).extend(added)
    live["nodeSelector"] = {"disk": "ssd"}
    live.setdefault("volumes", []).append({"name": "scratch", "emptyDir": {}})
    restarted = "kubectl.kubernetes.io/restartedAt"  # no drift
    world["StatefulSet/kw"]["spec"]["template"]["metadata"].setdefault("annotations", {})[restarted] = "2026"
    variables = {f'k:{{"name":"{item["name"]}"}}': {".": {}, "f:name": {}, "f:value": {}} for item in added}
    pod = {"f:containers": {'k:{"name":"kaiwudb"}': {"f:env": variables}}, "f:nodeSelector": {"f:disk": {}}}
    pod["f:volumes"] = {'k:{"name":"scratch"}': {".": {}, "f:emptyDir": {}, "f:name": {}}}
    template = {"f:spec": pod, "f:metadata": {"f:annotations": {f"f:{restarted}": {}}}}
    fields = {"f:spec": {"f:template": template}}
    edit = {"manager": "kubectl-set", "time": "2026-12-01T10:00:00Z", "fieldsV1": fields}
    later = OURS | {"time": "2026-12-02T10:00:00Z"}  # such as a restart
    world["StatefulSet/kw"]["metadata"]["managedFields"] = [edit, later]
    found = compare(world)["differences"]
    at = "template.spec."
    assert {(row["field"], str(row["live"]), row["wanted"], row["by"]) for row in found} == {
        (f"{at}containers.kaiwudb.env.DEBUG", "1", None, "kubectl-set"),
        (f"{at}containers.kaiwudb.env.DB_PASSWORD", masking.MASK, None, "kubectl-set"),
        (f"{at}nodeSelector.disk", "ssd", None, "kubectl-set"),
        (f"{at}volumes.scratch", "{'name': 'scratch', 'emptyDir': {}}", None, "kubectl-set"),
    }


def test_changed_password_is_reported_as_drift_without_showing_it(world):
    run_once(world, options=ASKED | {"env": {"DB_PASSWORD": "hunter1x"}})
    container = edit_container(world, {"f:env": {'k:{"name":"DB_PASSWORD"}': {".": {}, "f:value": {}}}})
    next(item for item in container["env"] if item["name"] == "DB_PASSWORD")["value"] = "hunter2x"
    by_hand, other = check(world, env={"DB_PASSWORD": "hunter1x"}), check(world, env={"DB_PASSWORD": "hunter3x"})
    assert "containers.kaiwudb.env.DB_PASSWORD" in str(by_hand["differences"]) and "env: " in other["diff"]["after"]
    assert "another one" in other["diff"]["after"]
    assert not re.search(r"hunter\dx", str([by_hand, other]))


def test_cluster_that_cannot_be_compared_is_unknown():
    found = build_drift_report({"a": {"failed": True, "msg": "no way there", "reason": "unreachable"}, "b": {}})
    assert found["unknown"] == ["a", "b"] and "a: could not be compared: no way there" in found["lines"]
    assert found["lines"][-1].startswith("0 of 2 clusters")


def test_stopped_cluster_is_neither_different_nor_unknown():
    msg = "a was stopped at 2026-12-22T20:00:00Z by ann. Nothing was changed. To start it, run playbook start."
    found = build_drift_report({"a": {"failed": True, "msg": msg, "reason": "stopped"}})
    assert found["unknown"] == found["differ"] == []
    assert found["lines"] == [f"a: not compared: {msg}"]


KEPT = {"option": "cache", "value": "2Gi", "since": "2026-12-01T10:00:00Z", "who": "ann"}
NEW = {"what": "StatefulSet/a", "field": "spec.replicas", "live": None, "wanted": 3}


@pytest.mark.parametrize(
    ("result", "kind", "word"),
    [
        ({"failed": True, "reason": "paused", "step": "upgrade/a-2", "msg": "a is paused"}, "image", "upgrade/a-2"),
        ({"plan": {"steps": [], "remaining": [], "kept": [KEPT]}}, "kept", "ann"),
        ({"plan": {"steps": [{"id": "initialize", "title": ""}], "remaining": []}, "differences": [NEW]}, "missing", "created"),
    ],
    ids=["change of a paused cluster", "option that the inventory lacks", "missing cluster"],
)  # fmt: skip
def test_paused_change_remembered_option_and_missing_cluster_each_give_one_row(result, kind, word):
    found = build_drift_report({"a": result})
    assert found["clusters"]["a"]["kinds"] == [kind] and len(found["clusters"]["a"]["differences"]) == 1
    assert found["differ"] == ["a"] and word in found["lines"][1]


def test_every_kind_of_step_is_classified_as_drift_or_not():
    """For each new kind of step, decide here whether it means a difference from the inventory."""
    by_thing = {"create", "repair", "delete", "sql"}
    none = {
        "settle", "answer", "close", "pause", "resume", "drop", "record", "remember", "prepull", "recover", "setting", "preserve", "finalize", "release",
        "spread", "decommission_lost", "release_volume", "clean_directory", "join", "drained",
        "extend", "cordon", "evict", "kept", "uncordon", "return", "restore", "whole", "remove", "label", "adopt", "stop", "start",
        "probe", "snapshot", "save", "reload", "discard", "recheck",
    }  # fmt: skip
    assert {name for name, kind in STEP_KINDS.items() if not kind.corrected_drift} == by_thing | none
    inside = {"database", "grant", "role", "setting", "user", "zone"}
    assert set(KINDS_BY_OBJECT) - inside <= set(KINDS)


@pytest.mark.parametrize("verb", ["create", "repair"])
def test_missing_or_edited_object_is_drift_of_the_feature_that_it_belongs_to(verb):
    kinds = {
        "Secret/kw-ca": "certificates", "Secret/kw-backups": "backups", "Secret/kw-app": "account",
        "ServiceAccount/kw-backups": "backups", "ServiceAccount/kw": "service",
        "ConfigMap/kw-dashboard": "monitoring", "ConfigMap/kw-backups": "topology",
    }  # fmt: skip
    for what, kind in kinds.items():
        plan = {"steps": [{"id": f"{verb}/{what}", "title": ""}], "remaining": []}
        assert build_drift_report({"a": {"plan": plan}})["clusters"]["a"]["kinds"] == [kind]


def test_declared_users_are_unknown_while_the_database_does_not_answer(world):
    for ordinal in range(3):
        world.disk_dies(ordinal)
    found = compare(world, users=[{"name": "report", "secret": "login"}])
    assert found["differences"] == []
    assert "does not answer" in found["unknown"]
