# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Whether enough database nodes are left for a majority. Pure."""

from __future__ import annotations

from ..._common.errors import Reason
from ..._common.remedy import Remedy
from ..._common.wording import user_option_name
from ..spec.names import ordinal_in_name
from . import pods, store_identity
from .not_serving import explain_pod_outage, find_kube_node_and_problem
from .observed import Observed
from .releases import explain_stuck_upgrade, is_upgrade_stuck
from .scheduling import GONE
from .verdict import DONE, Verdict
from .way_back import build_wait_for_pods, list_remedies_for_failed_change, list_remedies_for_kube_node

# Seconds for which a Kubernetes node must be missing, because some clouds re-register a restarted machine.
MISSING_NODE_PATIENCE = 10.0


def check_majority(observed: Observed, *, causes_known: bool = False) -> Verdict:
    """Return the verdict on whether more than half of the database pods run. With fewer, the database cannot answer.

    A pod that runs but is not ready counts as running, because it may only be waiting for the others. If too many
    pods have lost their data, the verdict has the reason `majority_lost`: waiting cannot help.

    With `causes_known`, the verdict only names the pods that are down, because the caller shows why they are.
    """
    expected = observed.expected_pods()
    if observed.nodes is not None or not observed.initialized or observed.stopped_since or len(expected) < 2:
        return DONE
    lost = [pod for pod in expected if _has_lost_data(observed, pod)]
    down = [pod for pod in expected if pod in lost or not _may_database_be_running(observed, pod)]
    needed = len(expected) // 2 + 1
    missing = needed - (len(expected) - len(down))
    if missing <= 0:
        return DONE
    causes = "; ".join(_explain_outage_or_data_loss(observed, pod, pod in lost) for pod in down)
    if causes_known and not lost:
        causes = ", ".join(down)
    why = f"{len(down)} of {len(expected)} database nodes are down ({causes})"
    if len(expected) - len(lost) < needed:
        return Verdict.stuck(
            f"{why}, so the majority of the data is missing",
            reason=Reason.MAJORITY_LOST,
            patience=MISSING_NODE_PATIENCE,
        )
    why += f". The database answers again when {missing} of them {'is' if missing == 1 else 'are'} back."
    if any(find_kube_node_and_problem(observed, pod) or _is_probably_waiting_for_volume(observed, pod) for pod in down):
        why += f" {describe_majority_loss_remedy()}"
    return Verdict.not_yet(why, kind="majority")


def describe_majority_loss_remedy() -> str:
    """Return the advice for a cluster in which most nodes have lost their data permanently."""
    return (
        f"If the data cannot come back, restore a backup: run playbook remove with {user_option_name('volumes')}="
        f"archive and {user_option_name('deletion_protection')}=false, then rebuild."
    )


def build_removal_before_rebuild(observed: Observed) -> Remedy:
    variables = {"confirm": observed.names.name, "volumes": "archive", "deletion_protection": False}
    return Remedy("remove", variables, is_decision=True)


def list_remedies_for_lost_majority(observed: Observed) -> list[Remedy]:
    """Return the remedies for a cluster in which no database node answers."""
    if is_upgrade_stuck(observed):
        return [Remedy("upgrade", {"image": observed.image})]
    if check_majority(observed).never:
        return [build_removal_before_rebuild(observed)]
    for pod in observed.unready_pods:
        # No pod can be replaced without a majority.
        remedies = [item for item in list_remedies_for_kube_node(observed, pod) if item.playbook != "replace_node"]
        if remedies := remedies or list_remedies_for_failed_change(observed, pod):
            return remedies
    return [build_wait_for_pods(observed)] if observed.unready_pods else []


def explain_lost_majority(observed: Observed, *, causes_known: bool = False) -> str:
    """Return a message with cause and remedy if too few database pods run for a majority; "" if enough do."""
    if stuck_upgrade := explain_stuck_upgrade(observed):
        return stuck_upgrade
    verdict = check_majority(observed, causes_known=causes_known)
    return f"{verdict.why}. {describe_majority_loss_remedy()}" if verdict.never else verdict.why


def _may_database_be_running(observed: Observed, pod: str) -> bool:
    """Return whether the database may be running in the pod, and nothing is wrong with the pod's Kubernetes node."""
    live_pod = observed.pods.get(pod)
    return (
        live_pod is not None
        and pods.may_database_be_running(live_pod)
        and not find_kube_node_and_problem(observed, pod)
    )


def _is_probably_waiting_for_volume(observed: Observed, pod: str) -> bool:
    """Return whether the pod was scheduled but never ran, and no cause is known. Usually its disk is missing."""
    live_pod = observed.pods.get(pod)
    return bool(
        live_pod
        and live_pod["spec"].get("nodeName")
        and not pods.was_database_ever_started(live_pod)
        and not pods.find_start_failure(live_pod)
    )


def _has_lost_data(observed: Observed, pod: str) -> bool:
    """Return whether the pod's data is missing: its Kubernetes node was deleted, or its volume is empty."""
    return (
        GONE in find_kube_node_and_problem(observed, pod)
        or pod in observed.emptied
        or _has_new_empty_volume(observed, pod)
    )


def _has_new_empty_volume(observed: Observed, pod: str) -> bool:
    """Return whether the pod got a new volume from a storage class: unlike other claims, its claim has no store identity."""
    ordinal = ordinal_in_name(pod) or 0
    claim = observed.claim(ordinal)
    if claim is None or not claim["spec"].get("volumeName") or observed.volume(ordinal) is not None:
        return False  # a local volume still has its data, and an unbound claim may still get its volume
    return not store_identity.identity_from_annotations(claim) and any(
        map(store_identity.identity_from_annotations, observed.claims.values())
    )


def _explain_outage_or_data_loss(observed: Observed, pod: str, has_lost_data: bool) -> str:
    if not has_lost_data or find_kube_node_and_problem(observed, pod):
        return explain_pod_outage(observed, pod)
    if pod in observed.emptied:
        return f"{pod} runs without its data: is its disk mounted?"
    return f"{pod} has a new, empty volume"
