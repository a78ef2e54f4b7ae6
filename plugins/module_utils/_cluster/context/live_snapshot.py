# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Compares the journal's record of a snapshot with what the storage still has. Changes nothing."""

from __future__ import annotations

import typing as t

from ..._common.errors import Reason
from ..._common.store_files import SNAPSHOT_DIRECTORY
from ..._kube.errors import fallback_if_forbidden
from ..plan.deletions import name_volume_snapshots
from ..state.pods import is_being_deleted
from ..state.snapshot import Method, Snapshot
from ..state.verdict import DONE, Verdict, worst_verdict
from .context import Context
from .pod_scripts import run_in_each_pod

FIND_COPY = f'ls "$1"/{SNAPSHOT_DIRECTORY}/*/whole || echo missing'
_ERROR_PATIENCE = 60.0  # seconds; the controller reports errors that it mends itself


def judge_snapshot(ctx: Context, snapshot: Snapshot) -> Verdict:
    """Return whether a rollback could begin now, later or never, as far as this account can see."""
    if snapshot.method is Method.VOLUME_SNAPSHOTS:
        names = name_volume_snapshots(ctx.names, snapshot)
        return fallback_if_forbidden(lambda: judge_volume_snapshots(ctx, names, "readyToUse"), DONE)
    answers = run_in_each_pod(ctx, ctx.observed.ready_pods, FIND_COPY)
    if pods := ", ".join(pod for pod, answer in answers.items() if answer == "missing"):
        return Verdict.stuck(f"the copy of {pods} is missing", reason=Reason.SNAPSHOT)
    return DONE


def judge_volume_snapshots(ctx: Context, names: t.Iterable[str], field: str) -> Verdict:
    """Return whether the status of each VolumeSnapshot has this field."""
    return worst_verdict(_judge_volume_snapshot(ctx, name, field) for name in names)


def _judge_volume_snapshot(ctx: Context, name: str, field: str) -> Verdict:
    live = ctx.read_object("VolumeSnapshot", name)
    subject = f"VolumeSnapshot {name}"
    if live is None or is_being_deleted(live):
        return Verdict.stuck(f"{subject} was deleted", reason=Reason.SNAPSHOT)
    status = live.get("status") or {}
    error = (status.get("error") or {}).get("message")
    if status.get(field):
        return DONE
    if status.get("creationTime"):
        # The driver's sidecar clears an error only when the snapshot is ready, not after a successful retry.
        return Verdict.not_yet(f"{subject} is not ready yet" + (f" (last error: {error})" if error else ""), kind=name)
    if error:
        return Verdict.stuck(f"{subject} has failed: {error}", reason=Reason.SNAPSHOT, patience=_ERROR_PATIENCE)
    return Verdict.not_yet(f"{subject} waits for {'the storage driver' if status else 'a snapshot controller'}")
