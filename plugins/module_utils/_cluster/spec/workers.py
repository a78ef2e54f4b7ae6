# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Renders the Indexed Job whose pods save or load time series, and the objects that they need. Pure.

One ConfigMap has the order and owns all others. So deleting it stops the work, and the removal of the cluster does so.
"""

from __future__ import annotations

from ..._backup.restoring.shares import Work, WorkOrder
from . import backup_schedule
from .names import Manifest
from .options import Options
from .spec import Spec

CONTAINER, ORDER_KEY = "worker", "order"
_RETRIES = 10  # for each share; evictions count too
_RETRIES_BEFORE_SKIPPING = 4
# Kubernetes' defaults, which it leaves out if the database's pods tolerate a dead machine. The first match counts.
_LEAVE_DEAD_MACHINES = [
    {"key": f"node.kubernetes.io/{taint}", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 300}
    for taint in ("not-ready", "unreachable")
]


def build_order_configmap(spec: Spec, order: WorkOrder) -> Manifest:
    return spec.names.build_manifest("ConfigMap", spec.names.workers, data={ORDER_KEY: order.to_json()})


def build_worker_objects(
    spec: Spec, order: WorkOrder, options: Options, worker_count: int, *, has_account: bool
) -> list[Manifest]:
    """Return all objects but the program, the Job last.

    Args:
        has_account: Whether the ServiceAccount of scheduled backups exists, which may have a role for the bucket.
    """
    names = spec.names
    objects = [backup_schedule.build_settings_secret(spec, names.workers, options, order=order.to_json())]
    if spec.is_secure and spec.sql_clients:  # otherwise the cluster's own policy admits all pods, or it has none
        ingress = {
            "from": [{"podSelector": {"matchLabels": names.worker_selector}}],
            "ports": [{"port": spec.sql_port}],
        }
        policy = {"podSelector": {"matchLabels": names.pod_selector}, "policyTypes": ["Ingress"], "ingress": [ingress]}
        objects.append(names.build_manifest("NetworkPolicy", names.workers, spec=policy))
    template = backup_schedule.build_program_pod_template(spec, names.workers, CONTAINER)
    tolerations = template["spec"].get("tolerations") or ()
    if any(each.get("tolerationSeconds") is None for each in tolerations):
        template["spec"]["tolerations"] = [*_LEAVE_DEAD_MACHINES, *tolerations]
    if has_account:
        template["spec"]["serviceAccountName"] = names.scheduled_backups
    job = {
        "completionMode": "Indexed",
        "completions": order.shares,
        "parallelism": worker_count,
        # No podFailurePolicy, because with one, a pod on a dead machine would never be replaced.
        "backoffLimit": _RETRIES * order.shares,
        "template": template,
    }
    if order.work is Work.REBUILD:
        # A damaged share must not stop the others. But then a pod keeps its finalizer until it has a successor, so the
        # namespace cannot be deleted before the Job.
        job["backoffLimitPerIndex"] = _RETRIES_BEFORE_SKIPPING
    return [*objects, names.build_manifest("Job", names.workers, spec=job)]
