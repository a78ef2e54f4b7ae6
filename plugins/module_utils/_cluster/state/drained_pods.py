# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""A pod whose database node is drained: it runs and keeps its replicas, but serves no clients until it restarts. Pure.

The repair of one damaged node drains another, so that it sends no copies.
"""

from __future__ import annotations

from dataclasses import replace

from ..._common.errors import Reason
from ..._common.remedy import Remedy
from .observed import Observed
from .pods import check_database_container_running, is_being_deleted, is_pod_ready
from .replica_findings import read_stored_findings
from .verdict import DONE, Verdict

_PATIENCE = 15.0  # for some seconds, the database takes a new process for its drained predecessor


def awaits_repair(observed: Observed, node_id: int) -> bool:
    return any(finding.node == node_id for finding in read_stored_findings(observed))


def check_pod_not_drained(observed: Observed, name: str) -> Verdict:
    """Check whether a pod is drained, and return the way out if it is."""
    node, pod = observed.database_node_of(name), observed.pods.get(name)
    if not (pod and node and node.is_live and node.is_draining) or node.is_decommissioning:
        return DONE
    if is_pod_ready(pod) or is_being_deleted(pod) or not check_database_container_running(pod, name).done:
        return DONE
    if awaits_repair(observed, node.id):
        cure = "repaired"
        remedy = Remedy("replace_node", {"node": name})
        patience = _PATIENCE
    else:  # its values were accepted, or its container is being stopped
        cure = "deleted"
        remedy = Remedy(first=f"Delete pod {name}, so that it starts again.")
        patience = _PATIENCE + pod["spec"].get("terminationGracePeriodSeconds", 0)
    predicate = f"must be {cure} to serve clients again"
    why = f"pod {name} {predicate}, because it is drained"
    verdict = Verdict.stuck(why, reason=Reason.POD_DRAINED, patience=patience, pod=name, remedies=(remedy,))
    return replace(verdict, predicate=predicate)
