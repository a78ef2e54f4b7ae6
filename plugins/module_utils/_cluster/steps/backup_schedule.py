# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Installs the program of scheduled backups, and starts a first backup that shows whether the schedule works."""

from __future__ import annotations

from itertools import zip_longest

from ..._backup import packing
from ..._common.types import Object
from ..._kube.errors import KubeError
from ..context.context import Context
from ..context.deletion import delete_by_name
from ..plan.backup_schedule import fingerprint_identity_to_save
from ..plan.step import ScheduleStep
from ..plan.step_kinds import Kind
from ..spec import backup_schedule
from . import pod_dry_run
from .objects import wait_until_deleted
from .part import Part


def install_backup_program(ctx: Context, step: ScheduleStep) -> None:
    """Write the backup program into ConfigMaps, and start a first backup if the step says so.

    The CronJob is annotated with the version only afterwards, so that the next run repeats an interrupted installation.
    """
    name, namespace, client = ctx.names.scheduled_backups, ctx.names.namespace, ctx.client
    cronjob = client.get("CronJob", name, namespace)
    if cronjob is None:
        return  # somebody has deleted it; the next run creates it again
    owner = {"apiVersion": "batch/v1", "kind": "CronJob", "name": name, "uid": cronjob["metadata"]["uid"]}
    for archive_name in backup_schedule.list_required_program_archives(ctx.spec):
        ctx.raise_if_lock_lost()
        _install_archive(ctx, archive_name, owner)
    ctx.refresh_objects()
    identity = fingerprint_identity_to_save(ctx.spec, ctx.observed)
    if step.starts_backup:
        _start_first_backup(ctx, cronjob, owner)
    annotations = backup_schedule.build_cronjob_annotations(ctx.spec, packing.hash_collection_code(), identity)
    client.patch("CronJob", name, namespace, {"metadata": {"annotations": annotations}})


def _install_archive(ctx: Context, archive_name: str, owner: Object) -> None:
    """Write the pieces of an archive, and delete those that are left of a larger one.

    The first piece comes last, because a pod starts as soon as it exists.
    """
    names = ctx.names.program_configmap_names(archive_name)
    pieces = packing.build_archive(archive_name, max_pieces=len(names))
    for name, piece in reversed(list(zip_longest(names, pieces))):
        if piece:
            ctx.client.apply(backup_schedule.build_program_configmap(ctx.names, name, piece, owner))
        else:
            delete_by_name(ctx, "ConfigMap", name)


def _start_first_backup(ctx: Context, cronjob: Object, owner: Object) -> None:
    """Create a Job from the CronJob now, so that wrong settings show at once and not at the next scheduled time."""
    job_template, names = cronjob["spec"]["jobTemplate"], ctx.names
    name = f"{names.scheduled_backups}-now"
    if delete_by_name(ctx, "Job", name, propagation="Background"):  # left by an earlier change
        wait_until_deleted(ctx, "Job", [name], "schedule")
    metadata = {
        **job_template.get("metadata", {}),
        "name": name,
        "namespace": names.namespace,
        "annotations": {"cronjob.kubernetes.io/instantiate": "manual"},
        "ownerReferences": [{**owner, "controller": True}],
    }
    ctx.client.create({"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": job_template["spec"]})
    try:  # a dry run was done for the plan, but a quota may be full by now
        pod_dry_run.try_pod(ctx, pod_dry_run.build_dry_run_cronjob_pod(names, cronjob))
    except KubeError as error:
        if "exceeded quota" in error.message:
            quota_error = error.message.replace(pod_dry_run.NAME_SUFFIX, "")
            ctx.report_progress(f"the first backup waits, because a quota is full: {quota_error}")
            return
    ctx.report_progress("a backup has begun; playbook status shows the result")


PARTS = {
    Kind.SCHEDULE: [Part(install_backup_program)],
}
