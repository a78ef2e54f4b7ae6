# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A cluster that is already as requested: a second run and a refused one write nothing, according to the API server's audit log.

A third run repairs only what somebody has changed.
"""

import shutil

import pytest

from tests.support.kind.kindlab import DECOMMISSION, UPGRADE_IMAGE

pytestmark = pytest.mark.subjects("core", "status", "controller")

NAME = "kw"
GOING = {"state": "absent", "confirm": NAME}


@pytest.fixture(scope="module")
def first_result(place):
    """Create the cluster with a table, and return the result of the run."""
    made = place.good(NAME)
    place.sql(NAME, "CREATE DATABASE bank; CREATE TABLE bank.accounts (id INT PRIMARY KEY, balance DECIMAL)")
    return made


def test_first_run_creates_the_cluster(first_result, place):
    assert len(first_result.writes) > 0
    assert first_result.data["changed"] is True
    assert first_result.data["cluster"]["nodes_live"] == 3
    assert place.ready(NAME, 3)


def test_second_run_writes_nothing(first_result, place):
    again = place.good(NAME)
    assert again.writes == []
    assert again.count("dry_run") == 0
    assert again.steps == [] and again.data["changed"] is False
    reads = [str(request) for request in again.requests if request.kind == "read"]
    assert len(reads) <= 10, reads
    assert again.count("exec") == 1
    counted = {f"{kind}s": again.count(kind) for kind in ("read", "write", "exec", "dry_run")}
    assert again.data["requests"] == counted, "the module's own figures are not what the API server saw"


def test_omitted_options_keep_their_values(first_result, place):
    place.assert_settled(NAME, **dict.fromkeys(set(place.defaults) - {"namespace"}))


@pytest.mark.parametrize(
    ("options", "reason", "says"),
    [
        ({"replicas": "9"}, "no_node", ["anti_affinity"]),
        ({"storage_class": "fast"}, "invalid_option", ["storage_class", "kaiwudb-local"]),
        ({"image": UPGRADE_IMAGE, "operations": ["scale_out"]}, "operation_not_allowed", ["upgrade", "scale_out"]),
        ({"replicas": "4", "operations": ["upgrade"]}, "operation_not_allowed", ["scale_out", "upgrade"]),
        ({**GOING, "deletion_protection": "false", "operations": ["scale_in"]}, "operation_not_allowed", ["remove"]),
        (GOING, "protected", ["bank.accounts", "deletion_protection"]),
        ({"image": "kwdb/kwdb:2.2.0"}, "version_path", ["3.2.90", "2.2.0"]),
    ],
)
def test_dangerous_change_is_refused_without_a_write(first_result, place, options, reason, says):
    """Refusals that need only an API server are tested in test_cluster_modules.py."""
    refused = place.refused(NAME, reason, **options)
    assert refused.writes == [] and [text for text in says if text not in refused.msg] == [], refused.msg


def test_decommission_is_refused_if_too_few_nodes_would_remain(first_result, place):
    result = place.refused(NAME, "nodes_needed", module=DECOMMISSION, node="2")
    assert "Keep the nodes, or add one first" in result.msg and result.writes == []
    assert place.refused(NAME, "unknown_node", module=DECOMMISSION, node=f"{NAME}-9").writes == []


def test_manual_changes_are_repaired_without_touching_other_fields(first_result, place):
    before = place.uids(NAME)
    place.kubectl("delete", "poddisruptionbudget", f"{NAME}-budget")
    theirs = {"selector": {"somebody": "was-here"}, "ports": [{"name": "sql", "port": 9999, "targetPort": "sql"}]}
    place.patch("service", f"{NAME}-public", {"spec": theirs, "metadata": {"labels": {"theirs": "stays"}}})
    third = place.good(NAME)
    assert sorted(third.steps) == sorted([f"create/PodDisruptionBudget/{NAME}-budget", f"repair/Service/{NAME}-public"])
    touched = {(request.resource, request.name) for request in third.requests if request.kind == "write"}
    # Apart from these two, the run writes only its lock and its journal.
    assert touched - {("leases", f"{NAME}-lock"), ("configmaps", f"{NAME}-journal")} == {
        ("poddisruptionbudgets", f"{NAME}-budget"), ("services", f"{NAME}-public")}  # fmt: skip
    service = place.get("service", f"{NAME}-public")
    assert "somebody" not in service["spec"]["selector"]
    assert {port["name"]: port["port"] for port in service["spec"]["ports"]} == {"sql": 26257, "http": 8080}
    assert service["metadata"]["labels"]["theirs"] == "stays"
    assert place.get("poddisruptionbudget", f"{NAME}-budget")["spec"]["maxUnavailable"] == 1
    assert place.uids(NAME) == before
    place.assert_settled(NAME)


def test_newer_collection_release_restarts_no_pod(first_result, place, tmp_path):
    """The new version has another pod template, but the inventory is the same."""
    old, new = (path / "ansible_collections" / "kaiwudb" / "kubernetes" for path in (place.collections, tmp_path))
    for part in ("plugins", "meta"):
        shutil.copytree(old / part, new / part, ignore=shutil.ignore_patterns("__pycache__"))
    template = new / "plugins" / "module_utils" / "_cluster" / "spec" / "pod_template.py"
    text = template.read_text()
    changed = text.replace("period=10,", "period=17,")
    assert changed != text, "the template is not rendered differently, so the test would prove nothing"
    template.write_text(changed)
    before, generation = place.uids(NAME), place.get("statefulset", NAME)["metadata"]["generation"]
    place.assert_settled(NAME, collections=tmp_path)
    assert place.uids(NAME) == before
    assert place.get("statefulset", NAME)["metadata"]["generation"] == generation
    # Prove that the changed copy was used: if pods must restart for another reason, it also reports the changed template.
    refused = place.refused(NAME, "template_expected", collections=tmp_path, pod_annotations={"round": "1"}, check=True)
    assert "livenessProbe.periodSeconds" in refused.msg


def test_stopped_cluster_starts_again_with_its_data(first_result, place):
    place.sql(NAME, "UPSERT INTO bank.accounts VALUES (1, 100)")
    claims = {claim["metadata"]["uid"] for claim in place.get("persistentvolumeclaims")}
    place.good(NAME, state="stopped")
    assert place.pods(NAME) == {}
    assert "playbook start" in place.refused(NAME, "stopped").msg
    place.good(NAME, state="started")
    assert place.ready(NAME, 3)
    assert {claim["metadata"]["uid"] for claim in place.get("persistentvolumeclaims")} == claims
    assert place.sql(NAME, "SELECT balance FROM bank.accounts WHERE id = 1").split() == ["balance", "100"]
    assert place.good(NAME).steps == []
