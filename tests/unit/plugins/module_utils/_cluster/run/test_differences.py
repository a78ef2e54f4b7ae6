# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which editor is read from the managed fields of an object that differs from its manifest."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.plan import Plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.differences import (
    list_planned_changes_and_manual_edits,
)

from tests.support.cluster.factories import observed, spec, statefulset

AT = "2026-12-01T10:00:00Z"
CONTROLLER = {"manager": "kube-controller-manager", "time": AT, "fieldsV1": {"f:spec": {"f:replicas": {}}}}


@pytest.mark.parametrize(("subresource", "editor"), [("scale", "kube-controller-manager"), (None, None)])
def test_controller_of_kubernetes_is_named_only_if_it_has_scaled_the_cluster(subresource, editor):
    live = statefulset(spec())
    live["metadata"]["managedFields"] = [CONTROLLER | {"subresource": subresource}]
    plan = Plan("kw", (), changes={"StatefulSet/kw spec.replicas": (5, 3)})
    [row] = list_planned_changes_and_manual_edits(plan, observed(live), dict)
    assert (row["live"], row["wanted"], row.get("by")) == (5, 3, editor)


@pytest.mark.parametrize(
    ("field", "value", "is_drift"),
    [("dnsPolicy", "ClusterFirst", False), ("dnsPolicy", "Default", True), ("serviceAccount", "kw", False)],
)
def test_default_of_kubernetes_is_no_manual_edit(field, value, is_drift):
    live = statefulset(spec())
    live["spec"]["template"]["spec"][field] = value
    owned = {"f:spec": {"f:template": {"f:spec": {f"f:{field}": {}}}}}
    live["metadata"]["managedFields"] = [{"manager": "kubectl-create", "fieldsV1": owned}]
    rows = list_planned_changes_and_manual_edits(Plan("kw", ()), observed(live), lambda: statefulset(spec()))
    assert [row["live"] for row in rows] == [value] * is_drift


@pytest.mark.parametrize(("first", "is_drift"), [("", False), ("ulimit -c 0; ", True)])
def test_start_script_of_an_earlier_release_is_no_drift_after_an_import(first, is_drift):
    secure = spec(security="generated")
    live = statefulset(secure)
    copy = "(umask 077; cp -f /etc/kaiwudb.kubernetes/certificates/* /kaiwudb/certs/) || exit 1; "
    live["spec"]["template"]["spec"]["containers"][0]["command"][2] = f'{first}{copy}exec "$@"'
    owned = {"f:spec": {"f:template": {"f:spec": {"f:containers": {'k:{"name":"kaiwudb"}': {"f:command": {}}}}}}}
    live["metadata"]["managedFields"] = [{"manager": "kubectl-create", "fieldsV1": owned}]
    rows = list_planned_changes_and_manual_edits(Plan("kw", ()), observed(live), lambda: statefulset(secure))
    assert len(rows) == is_drift


def test_manual_edit_of_the_pod_template_is_listed_with_editor_and_time():
    live = statefulset(spec())
    live["spec"]["template"]["spec"] |= {"imagePullSecrets": [{"name": "own"}], "hostname": "ours"}
    fields = {
        "kubectl-edit": {"f:imagePullSecrets": {'k:{"name":"own"}': {}}},
        "kaiwudb.kubernetes": {"f:hostname": {}},
    }
    live["metadata"]["managedFields"] = [
        {"manager": manager, "time": AT, "fieldsV1": {"f:spec": {"f:template": {"f:spec": owned}}}}
        for manager, owned in fields.items()
    ]
    [row] = list_planned_changes_and_manual_edits(Plan("kw", ()), observed(live), lambda: statefulset(spec()))
    assert (row["field"], row["by"], row["at"]) == ("template.spec.imagePullSecrets.own", "kubectl-edit", AT)
