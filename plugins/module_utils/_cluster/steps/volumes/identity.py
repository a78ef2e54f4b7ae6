# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Records which node's store is on each volume, and writes the start mode file that the database sometimes forgets."""

from __future__ import annotations

from ...._common import store_files
from ...._common.errors import Reason, TaskError
from ...._common.log import log_ignored_error
from ...._common.parallel import run_parallel
from ...._common.times import format_utc
from ...._common.types import Object
from ...._engine.errors import EngineError, was_killed_by_timeout
from ...._engine.profiles import START_MODE_FILE
from ...._kube.errors import EXEC_TIMEOUT, ExecResult, KubeError
from ...context.context import Context
from ...plan.step_kinds import Kind
from ...spec.names import CLUSTER_ID, STORE, STORE_IDENTITY, annotations_of
from ...state import pods, store_identity
from ...state.store_identity import StoreIdentity
from ..objects import set_annotations
from ..part import Part
from .binding import read_claim, read_volume
from .last_release import record_running_releases


def record_store_identities(ctx: Context, cluster_id: str | None = None) -> None:
    """Record to which cluster and pod each store belongs: in a file beside the store, on the claim, and on a local volume.

    By default, the cluster id is the one that was last observed. If there is none, do nothing.
    """
    cluster = cluster_id or ctx.observed.cluster_id
    if cluster is None:
        return
    nodes = {pod: ctx.observed.database_node_of(pod) for pod in ctx.observed.expected_pods()}
    store_ids = _read_store_ids(ctx) if any(nodes.values()) else {}
    identities: dict[str, StoreIdentity] = {}
    annotations_to_write: list[tuple[Object, dict[str, str | None]]] = []
    for ordinal, (pod, node) in enumerate(nodes.items()):
        live = (read_claim(ctx, ordinal), read_volume(ctx, ordinal) if ctx.spec.storage == "local" else None)
        claim_and_volume = [obj for obj in live if obj is not None]
        recorded = list(filter(None, map(store_identity.identity_from_annotations, claim_and_volume)))
        if node is None and recorded:
            continue  # the database does not know this pod at present; keep what is recorded
        node_id, place = node.id if node else None, f"{ctx.names.namespace}/{ctx.names.name}"
        identity = StoreIdentity(cluster, node_id, store_ids.get(node_id), ordinal, place)
        identity = identity.merge_with_recorded(next(filter(identity.is_same_store, recorded), None), format_utc())
        desired = {CLUSTER_ID: cluster, STORE_IDENTITY: identity.to_json(), STORE: None}
        outdated = [
            obj for obj in claim_and_volume if any(annotations_of(obj).get(key) != desired[key] for key in desired)
        ]
        if outdated and node:
            identities[pod] = identity
        annotations_to_write += [(obj, desired) for obj in outdated]
    run_parallel(lambda pod: _write_identity_file(ctx, pod, identities[pod]), identities)
    for obj, desired in annotations_to_write:
        set_annotations(ctx, obj, desired)
    record_running_releases(ctx)


def record_identities_and_report_join(ctx: Context, pod: str, details: str = "") -> None:
    """Record the identities of all stores, and report the id of the node that has joined in this pod."""
    record_store_identities(ctx)
    node = ctx.observed.database_node_of(pod)
    ctx.report_progress(f"pod {pod} joined as node {node.id if node else '?'}{details}")


def find_reuse_obstacle(ctx: Context, content: str, recorded: StoreIdentity | None) -> tuple[str, str]:
    """Return reason code and text if this cluster must not use the store in a directory; ("", "") if it may.

    `content` is what a helper pod has found in the directory. `recorded` is the identity annotated on its volume.
    """
    return store_identity.find_reuse_obstacle(content, recorded, ctx.observed.cluster_id, decommissioned_node_ids(ctx))


def decommissioned_node_ids(ctx: Context) -> set[int]:
    """Return the ids of the database nodes that are leaving the cluster or have left it."""
    return {node.id for node in ctx.observed.nodes or () if node.is_decommissioning}


def _read_store_ids(ctx: Context) -> dict[int | None, int]:
    """Return the store id of each node id; {} if the database does not answer."""
    table = f"{ctx.profile.virtual_schema}.kv_store_status"
    try:
        rows = ctx.engine.run_query(f"SELECT node_id, store_id FROM {table}")  # noqa: S608 - no user input
    except EngineError:
        log_ignored_error()
        return {}
    return {int(row["node_id"] or 0): int(row["store_id"] or 0) for row in rows}


# Values are passed as arguments and never inserted into the script: $1 is the start mode, $2 its file, which is only
# written if it is missing, $3 the identity of the store and $4 its file. Each file is written under another name and
# then renamed, so that nobody reads an incomplete one. The database does not sync the start mode file, and does not start
# if a power failure has emptied it.
_NO_START_MODE = 3  # exit code
_WRITE_STORE_FILES = f"""
put() {{ printf "$1" "$2" > "$3.new" && mv -- "$3.new" "$3"; }}
[ -z "$1" ] || [ -e "$2" ] || put %s "$1" "$2" || exit {_NO_START_MODE}
put '%s\\n' "$3" "$4" || exit
sync "$2" "$4" 2>/dev/null || :
"""


def _write_identity_file(ctx: Context, pod: str, identity: StoreIdentity) -> None:
    """Write the store's identity into a file in the pod. Also write the database's start mode file if it is missing.

    Without the start mode file, the database does not start again, so a failure to write it is an error. The database
    omits it in about half of all cases where a node joins at the address of an earlier node (KWDB 2.0 to 3.2.2,
    gossip.go: updateNodeAddress takes the old node for itself).
    """
    store = pods.data_mount_path(ctx.observed.pods.get(pod)) or ctx.profile.store
    node, path = ctx.observed.database_node_of(pod), f"{store}/{store_files.IDENTITY_FILE}"
    mode = (node.start_mode if node else None) or ""
    command = ["timeout", "-s", "KILL", "10", "/bin/sh", "-c", _WRITE_STORE_FILES, "sh"]
    command += [mode, f"{store}/{START_MODE_FILE}", identity.to_json(), path]
    try:
        result = ctx.client.exec(ctx.names.namespace, pod, ctx.get_database_container_name(pod), command, timeout=15.0)
    except KubeError as error:
        if error.is_outcome_unknown or error.unsent:
            raise
        result = ExecResult(1, "", str(error))
    output = (result.stderr or result.stdout).strip()
    cause = output or f"exit code {result.rc}"
    if was_killed_by_timeout(result.rc):
        raise KubeError(0, EXEC_TIMEOUT, f"the disk of pod {pod} did not respond for 10 s")
    if result.rc == _NO_START_MODE:
        missing_file = f"its file {store}/{START_MODE_FILE} is missing and could not be written ({cause})"
        explanation = f"pod {pod} serves now, but would not start again: {missing_file}"
        raise TaskError(
            explanation, Reason.START_MODE, "Keep the pod running, repair its disk and run again.", node=pod
        )
    if result.rc:
        ctx.report_progress(f"{pod}: {path} could not be written ({cause}); its volume's annotations are used instead")


PARTS = {
    Kind.RECORD: [Part(lambda ctx, _step: record_store_identities(ctx))],
}
