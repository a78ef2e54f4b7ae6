# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Creates PersistentVolumes again that somebody deleted, if their stores are still on the disks."""

from __future__ import annotations

import re
import typing as t
from collections import Counter

from ...._common.errors import Reason, Refusal, TaskError
from ...._common.remedy import Remedy
from ...._common.types import Object
from ...._common.wording import user_option_name
from ...._kube.errors import fallback_if_forbidden
from ...context.context import Context
from ...context.waiting import wait_until_done
from ...plan.step import Step
from ...plan.step_kinds import Kind
from ...spec import volume_manifests
from ...spec.names import STORE_IDENTITY
from ...state import store_identity, volumes
from ...state.kube_nodes import find_hostname_label, os_and_architecture, runs_linux
from ...state.scheduling import is_kube_node_ready
from ...state.store_identity import EMPTY, MISSING
from ...state.verdict import DONE, Verdict
from ..part import Part
from .binding import list_unbound_claims, read_claim
from .directories import DataDirectory, read_directory_contents
from .identity import find_reuse_obstacle

# How many guessed directories are searched beside the default one. Each costs a pod on every Kubernetes node.
_MAX_GUESSED_DIRECTORIES = 3
_LAST_NUMBER = re.compile(r"\d+(?=\D*$)")


def recreate_lost_volume(ctx: Context, step: Step) -> None:
    """Create a deleted PersistentVolume again, with its old name and claim.

    Kubernetes binds the two again, and the running pod does not notice.
    """
    ordinal = step.ordinal
    claim = read_claim(ctx, ordinal)
    if claim is None or not volumes.has_lost_volume(claim):
        return  # it has been repaired already
    kube_nodes = fallback_if_forbidden(lambda: ctx.client.list("Node")[0], None)
    directory = _search_for_store(ctx, step, claim, kube_nodes)
    hostname = find_hostname_label(directory.node, kube_nodes)
    volume = volume_manifests.build_local_volume(ctx.spec, ordinal, directory.node, ctx.observed.cluster_id, hostname)
    meta, spec = volume["metadata"], volume["spec"]
    meta["name"] = claim["spec"]["volumeName"]
    identity = store_identity.identity_from_annotations(claim)
    if identity is not None:
        meta["annotations"][STORE_IDENTITY] = identity.to_json()
    spec["local"]["path"] = directory.path
    spec["claimRef"]["uid"] = claim["metadata"]["uid"]
    spec["capacity"]["storage"] = volumes.actual_size(claim) or volumes.requested_size(claim) or ctx.spec.storage_size
    spec["storageClassName"] = claim["spec"].get("storageClassName", "")
    ctx.client.apply(volume)

    def check_claim_bound() -> Verdict:
        waiting = list_unbound_claims(ctx, [ordinal])
        return Verdict.not_yet(f"claim {waiting[0]} is not bound again yet") if waiting else DONE

    wait_until_done(ctx, check_claim_bound, step.id, poll_seconds=0.5)
    ctx.report_progress(f"{step.pod} has its volume again: {directory.path} on {directory.node}")


def _search_for_store(ctx: Context, step: Step, claim: Object, nodes: t.Sequence[Object] | None) -> DataDirectory:
    """Return the directory that holds the pod's store. Raise Refusal if there is none, or more than one.

    `nodes` are the Kubernetes nodes; None if they may not be listed.
    """
    node_name = ctx.observed.pods.get(step.pod, {"spec": {}})["spec"].get("nodeName")
    path = volume_manifests.default_volume_directory(ctx.spec, step.ordinal)
    if ctx.spec.local_pv_prepare != "pod":
        cause = "its pod does not exist"
        if node_name:
            others = _non_default_directories(ctx)
            if not others:
                return DataDirectory(step.ordinal, node_name, path)
            # With a wrong path, the pod could not start again.
            other_pod, other_path = ctx.names.pod_name(min(others)), others[min(others)]
            cause = f"that is uncertain, because the data of {other_pod} is in {other_path}"
        cause += f", and {user_option_name('local_pv_prepare')} allows no pod to search for it"
        raise _build_missing_store_error(step, path, cause)
    if not node_name and nodes is None:
        cause = "its pod does not exist, and this account may not list the Kubernetes nodes to search them"
        raise _build_missing_store_error(step, path, cause)
    names = [node_name] if node_name else _list_compatible_kube_nodes(ctx, nodes or ())
    paths = [path, *_guess_store_directories(ctx, step.ordinal)]
    recorded = store_identity.identity_from_annotations(claim)

    def is_own_store(directory: DataDirectory, content: str) -> bool:
        identity = store_identity.parse_identity(content)
        is_expected = recorded.is_same_store(identity) if recorded and identity else directory.path == path
        has_data = content not in ("", MISSING, EMPTY)
        return has_data and is_expected and not find_reuse_obstacle(ctx, content, recorded)[0]

    searched = [DataDirectory(step.ordinal, name, each) for each in paths for name in names]
    contents = read_directory_contents(ctx, searched, step.id)
    stores = [directory for directory, content in contents.items() if is_own_store(directory, content)]
    if len(stores) != 1:
        cause = f"it was not found on {', '.join(names) or 'any Kubernetes node'}"
        if stores:
            cause = f"it was found more than once, on {', '.join(store.node for store in stores)}"
        raise _build_missing_store_error(step, " or ".join(dict.fromkeys(paths)), cause)
    return stores[0]


def _list_compatible_kube_nodes(ctx: Context, nodes: t.Sequence[Object]) -> list[str]:
    """Return the names of ready Kubernetes nodes with the same operating system and CPU type as those of the pods."""
    used_nodes = {ctx.observed.kube_node_of(pod) for pod in ctx.observed.expected_pods()}
    platforms = {os_and_architecture(node) for node in nodes if node["metadata"]["name"] in used_nodes}
    return [
        node["metadata"]["name"]
        for node in nodes
        if is_kube_node_ready(node) and (os_and_architecture(node) in platforms or (not platforms and runs_linux(node)))
    ]


def _guess_store_directories(ctx: Context, ordinal: int) -> list[str]:
    """Return the likely directories of an ordinal's data in an adopted cluster, guessed from the paths of its other volumes.

    Those paths either end in a running number, or are the same on every Kubernetes node.
    """
    others = _non_default_directories(ctx)
    renumbered = [_add_to_last_number(path, ordinal - other) for other, path in others.items()]
    likely = [path for path, _count in Counter(renumbered).most_common(_MAX_GUESSED_DIRECTORIES)]
    distinct_paths = set(others.values())
    return list(dict.fromkeys([*likely, *(distinct_paths if len(distinct_paths) == 1 else ())]))


def _add_to_last_number(path: str, offset: int) -> str:
    return _LAST_NUMBER.sub(lambda number: f"{int(number[0]) + offset:0{len(number[0])}}", path)


def _non_default_directories(ctx: Context) -> dict[int, str]:
    """Return the directories of the cluster's volumes that do not have the collection's default path, by ordinal."""
    directories = {}
    for ordinal in range(ctx.observed.replicas):
        path = ((ctx.observed.volume(ordinal) or {"spec": {}})["spec"].get("local") or {}).get("path")
        if path not in (None, volume_manifests.default_volume_directory(ctx.spec, ordinal)):
            directories[ordinal] = str(path)
    return directories


def _build_missing_store_error(step: Step, path: str, cause: str) -> TaskError:
    explanation = f"somebody deleted the PersistentVolume of {step.pod}. Its data should be in {path}: {cause}"
    replacement = f"replace the node (playbook replace_node, kaiwudb_node={step.pod})"
    remedy = f"Bring back the Kubernetes node that has it. If it is lost, {replacement}."
    remedies = [
        Remedy(first="Bring back the Kubernetes node that has it."),
        Remedy("replace_node", {"node": step.pod}, is_decision=True),
    ]
    return Refusal(explanation, Reason.STORE_MISSING, remedy, remedies=remedies, node=step.pod)


PARTS = {
    Kind.RECOVER: [Part(recreate_lost_volume)],
}
