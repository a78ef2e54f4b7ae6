# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Proves that the storage takes and restores VolumeSnapshots, before an upgrade stops a pod."""

from __future__ import annotations

from dataclasses import replace

from ...._common.errors import Reason, Refusal, TaskError
from ...._common.remedy import Remedy
from ...._common.wording import user_option_name
from ...._kube.errors import KubeError
from ...context.context import Context
from ...context.live_snapshot import judge_volume_snapshots
from ...context.waiting import wait_until_done
from ...plan.step import SnapshotStep
from ...state.verdict import DONE, Verdict
from ..volumes import probes
from .volume_snapshots import build_snapshot, convert_refusal_of_storage, restore_as_probes

_KIND = "VolumeSnapshot"
_CLAIM_KIND = "PersistentVolumeClaim"
_QUICK_SECONDS = 20.0  # a snapshot that is not ready by then is being uploaded


def probe_storage(ctx: Context, step: SnapshotStep) -> None:
    """Take and restore snapshots while clients write. Raise Refusal if the storage cannot."""
    try:
        _take_and_restore_probes(ctx, step)
    except (TaskError, KubeError) as error:
        failure = convert_refusal_of_storage(error)
        probes.delete_probes(ctx, _CLAIM_KIND)
        probes.delete_probes(ctx, _KIND)
        variables = {"image": ctx.spec.image, "upgrade_snapshot": True, "upgrade_snapshot_method": "copy"}
        copying = Remedy("upgrade", variables)
        cause = f"VolumeSnapshots would not allow a rollback: {failure.why}"
        remedy = f"Repair the storage, raise {user_option_name('wait_timeout')}, or copy files instead: {copying.format_command()}"
        raise Refusal(
            cause,
            Reason.SNAPSHOT,
            remedy,
            remedies=[Remedy(first="Repair the storage."), copying],
            untouched="No pod has stopped.",
        ) from error


def _take_and_restore_probes(ctx: Context, step: SnapshotStep) -> None:
    names = [ctx.names.probe_name(ordinal) for ordinal in range(ctx.observed.replicas)]
    purpose = f"upgrade to {ctx.spec.image} with {step.snapshot.snapshot_class}"
    for ordinal, name in enumerate(names):
        probes.create_probe(ctx, ordinal, build_snapshot(ctx, ordinal, name, step.snapshot.snapshot_class), purpose)

    def check_taken() -> Verdict:  # clients write, so the driver may retry for longer than during the outage
        verdict = judge_volume_snapshots(ctx, names, "creationTime")
        return replace(verdict, patience=ctx.spec.wait_timeout) if verdict.patience else verdict

    def check_ready_or_uploading() -> Verdict:
        is_uploading = ctx.handover.timers.uploading.count_seconds_true(step.id) >= _QUICK_SECONDS
        verdict = judge_volume_snapshots(ctx, names, "readyToUse")
        return DONE if is_uploading else replace(verdict, may_last=2 * _QUICK_SECONDS)

    wait_until_done(ctx, check_taken, step.id, poll_seconds=0.5)
    wait_until_done(ctx, check_ready_or_uploading, step.id, poll_seconds=0.5)
    if not judge_volume_snapshots(ctx, names, "readyToUse").done:
        ctx.report_progress(
            "the storage is still uploading its snapshots, so no restore was tried. If the new release fails, the "
            "database is down until the upload has ended"
        )
    elif restore_as_probes(ctx, names, purpose, str(ctx.observed.image)):
        ctx.report_progress("the storage has taken and restored a snapshot of each volume")
    probes.delete_probes(ctx, _CLAIM_KIND)
    probes.delete_probes(ctx, _KIND)
