# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Kubernetes rights that each step and a removal need, where they are checked, and the refusal if one is missing."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.plan import Plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.remove import plan_removal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import missing_rights

from tests.support.cluster.factories import live, observed, plan, plan_of, spec
from tests.support.cluster.fakes import Client
from tests.support.cluster.runs import failure, plan_of_steps


def needed_rights(plan):
    return [f"{verb} {resource}" for verb, resource, _group, _namespaced in missing_rights.list_rights_for_plan(plan)]


RIGHTS_OF_EVERY_RUN = ["create leases", "patch leases", "patch configmaps"]


@pytest.mark.parametrize(
    ("step", "needed"),
    [
        ("create/Namespace/db", "create namespaces"), ("create/Service/kw", "patch services"),
        ("repair/PodDisruptionBudget/b", "patch poddisruptionbudgets"), ("create/ServiceAccount/kw", "patch serviceaccounts"),
        ("create/StatefulSet/kw", "patch statefulsets"), ("delete/Service/kw-ui", "delete services"),
        ("create/Secret/kw-app", "patch secrets, get secrets"),
        ("volume/kw-0", "patch persistentvolumes, create pods"), ("reuse/kw-0", "delete persistentvolumes"),
        ("initialize", "create pods/exec, patch persistentvolumeclaims"), ("remember", "create pods/exec"),
        ("scale_out/kw-3", "patch statefulsets, patch persistentvolumeclaims"), ("settle", "create pods/exec"),
        ("scale_in/kw-3", "delete persistentvolumeclaims"), ("reconfigure/kw-2", "patch statefulsets, delete pods"),
        ("upgrade/kw-2", "create pods/exec, delete pods"), ("preserve", "create pods/exec"), ("prepull", "create pods, delete pods, get pods/log"),
        ("finalize", "create pods/exec"), ("release", "create pods/exec"), ("pause", "patch statefulsets"), ("resume", "patch statefulsets"),
        ("reclaim/kw-1", "delete pods, patch persistentvolumes, patch persistentvolumeclaims, create pods/exec"), ("repair/Pod/kw-1", "patch pods"),
        ("recommission/kw-3", "create pods/exec"), ("decommission/4", "create pods/exec"), ("remove/pods", "delete pods"),
        ("decommission_lost/kw-2", "create pods/exec"), ("release_volume/kw-2", "delete pods, delete persistentvolumeclaims"),
        ("clean_directory/kw-2", "create pods"), ("join/kw-2", "patch persistentvolumeclaims"), ("drained/kw-2", "create pods/exec"),
        ("extend/w3", "create pods/exec"), ("cordon/w3", "patch nodes"), ("uncordon/w3", "patch nodes"), ("evict/kw-2", "create pods/eviction"),
        ("return/w3", "create pods/exec"), ("restore/window", "create pods/exec"), ("whole/w3", "create pods/exec"),
    ],
)  # fmt: skip
def test_each_kind_of_step_requires_its_kubernetes_rights(step, needed):
    found = needed_rights(plan_of_steps(step))
    assert found[:3] == RIGHTS_OF_EVERY_RUN and {*needed.split(", ")} <= {*found[3:]}


def test_local_volume_needs_the_right_to_create_pods_only_if_a_pod_prepares_it():
    for prepare, wanted in (("pod", True), ("ssh", False), ("none", False)):
        grown = plan(replicas=4, local_pv_prepare=prepare)
        alone = replace(grown, steps=tuple(step for step in grown.steps if step.id == "volume/kw-3"))
        assert ("create pods" in needed_rights(alone)) is wanted and "patch persistentvolumes" in needed_rights(alone)


@pytest.mark.parametrize("storage", ["local", "dynamic"])
def test_scale_in_needs_rights_to_volumes_and_pods_only_for_local_volumes(storage):
    """A local volume is marked, and then archived or erased by a pod. Volumes of a storage class need neither."""
    needed = needed_rights(plan(live(4, options=spec(replicas=4, storage=storage)), replicas=3))
    assert "delete persistentvolumeclaims" in needed
    for right in ("patch persistentvolumes", "delete persistentvolumes", "create pods"):
        assert (right in needed) is (storage == "local")


def test_close_step_needs_the_right_to_patch_a_claim_only_if_that_is_retained():
    assert needed_rights(plan_of_steps("close")) == RIGHTS_OF_EVERY_RUN
    retained = Plan("", (Step(Kind.CLOSE, title="", policy="retain"),))
    assert needed_rights(retained) == [*RIGHTS_OF_EVERY_RUN, "patch persistentvolumeclaims"]


def test_only_rights_to_cluster_wide_resources_are_checked_without_a_namespace():
    """No Role can grant these rights, so a check in the namespace would report them as missing."""
    steps = plan_of_steps("create/Namespace/db", "create/Secret/kw-app", "repair/Pod/kw-1", "delete/Service/x")
    rights = missing_rights.list_rights_of_all_steps() | set(missing_rights.list_rights_for_plan(steps))
    for _verb, resource, _group, is_namespaced in (*rights, *missing_rights.SECRET_REMOVAL_RIGHTS):
        assert is_namespaced is (resource not in ("namespaces", "nodes", "persistentvolumes")), resource


def test_each_right_is_checked_once_either_in_the_namespace_or_cluster_wide(clock):
    client = Client(clock)
    missing_rights.refuse_missing_rights(client, plan_of(spec(), observed()), "db")
    checked = set(client.checked_rights)
    assert len(checked) == len(client.checked_rights)
    assert {("patch", "persistentvolumes", "", None), ("patch", "statefulsets", "apps", "db")} <= checked


@pytest.mark.parametrize(("minor", "wanted"), [("34+", {"get"}), ("35", {"get", "create"})])
def test_exec_needs_the_verb_create_from_kubernetes_1_35_on(clock, monkeypatch, minor, wanted):
    client = Client(clock)
    monkeypatch.setattr(client, "server_version", lambda: {"major": "1", "minor": minor})
    missing_rights.refuse_missing_rights(client, plan_of_steps("settle", "initialize"), "db")
    assert {verb for verb, resource, *_where in client.checked_rights if resource == "pods/exec"} == wanted


def test_missing_rights_are_named_in_the_refusal(clock):
    client = Client(clock)
    missing = ["patch persistentvolumes", "patch statefulsets"]
    client.allowed = lambda verb, resource, *_rest: f"{verb} {resource}" not in missing
    error = failure(missing_rights.refuse_missing_rights, client, plan_of(spec(), observed()), "db")
    assert "statefulsets in namespace db" in error.msg
    assert (error.reason, error.facts) == ("forbidden", {"missing": missing, "resumable": False})


@pytest.mark.parametrize(
    ("requested", "right"),
    [
        ({"volumes": "wipe"}, "create persistentvolumeclaims"), ({"volumes": "wipe", "storage": "dynamic"}, "create persistentvolumeclaims"),
        ({"volumes": "archive", "storage": "dynamic"}, "patch persistentvolumes"), ({"volumes": "archive"}, "delete persistentvolumes"),
    ],
)  # fmt: skip
def test_rights_needed_for_a_removal_depend_on_option_volumes(requested, right):
    made = spec(**requested, operations=["remove"])
    assert right in needed_rights(plan_removal(made, live(options=made)))
    assert "persistentvolumes" not in str(needed_rights(plan_removal(spec(operations=["remove"]), live())))
