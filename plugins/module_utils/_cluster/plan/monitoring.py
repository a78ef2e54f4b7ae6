# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the objects for monitoring: which ones are possible, and which are no longer wanted. Pure."""

from __future__ import annotations

from ..._common.errors import Reason, Refusal
from ..._common.wording import user_option_name
from ..spec.monitoring import MONITORS
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state.observed import Observed
from .step import Changes, Step, plan_deletions


def refuse_missing_prometheus_operator(spec: Spec, observed: Observed) -> None:
    """Raise Refusal if this run asks for a PodMonitor, but the Prometheus Operator is not installed."""
    if observed.operator_missing and spec.monitoring == "pod_monitor" and "monitoring" in spec.requested:
        raise Refusal(
            f"{user_option_name('monitoring')}=pod_monitor needs the Prometheus Operator, which this Kubernetes "
            "cluster does not have (the kinds PodMonitor and PrometheusRule are missing)",
            Reason.MONITORING_MISSING,
            f"Install the operator (it is part of kube-prometheus-stack), or set {user_option_name('monitoring')} "
            "to annotations or none.",
            resumable=False,
        )


def list_prometheus_objects_to_delete(observed: Observed) -> list[str]:
    """Return the cluster's PodMonitor and PrometheusRule as KIND/NAME, in the order in which to delete them.

    If the deletion is interrupted, this order lets the next run find the rest.
    """
    return [f"{kind}/{name}" for kind in reversed(MONITORS) for name in sorted(observed.objects[kind])]


def plan_monitoring_cleanup(spec: Spec, observed: Observed, operation: OperationName, changes: Changes) -> list[Step]:
    """Return the steps that remove the monitoring objects that option `monitoring` no longer wants."""
    names, requested = observed.names, "monitoring" in spec.requested
    unused_objects = []
    if spec.monitoring != "pod_monitor":
        dashboard = [f"ConfigMap/{names.dashboard}"] if names.dashboard in observed.objects["ConfigMap"] else []
        unused_objects = [*list_prometheus_objects_to_delete(observed), *dashboard]
    return plan_deletions(unused_objects, "monitoring is off", operation, requested=requested, changes=changes)
