# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Removes a cluster. Its nodes are not drained: that needs a quorum, and there is none when all pods stop together."""

from __future__ import annotations

import time
import typing as t
from dataclasses import replace

from ..._backup.reconnecting_session import APPLICATION_NAME
from ..._common.log import suppress
from ..._common.times import format_utc
from ..._common.wording import pluralize, user_option_name
from ..._engine.errors import EngineError
from ..._kube.errors import fallback_if_forbidden, suppress_http_status
from ..._kube.masking import mask_env_secrets
from ..context.context import Context
from ..context.deletion import delete_by_name, delete_object
from ..context.waiting import wait_until_done
from ..gates import remove as removal
from ..gates.gate import Gate
from ..plan.remove import removal_keeps_claims, removal_keeps_passwords
from ..plan.step import Step
from ..plan.step_kinds import Kind
from ..spec.names import COMPONENT
from ..spec.operation_names import OperationName
from ..state import backups
from ..state.not_serving import find_kube_node_and_problem
from ..state.ownership import may_go_with_namespace
from ..state.pods import describe_pod_stuck_terminating
from ..state.scheduling import GONE, NOT_READY, is_kube_node_ready
from ..state.verdict import DONE, Verdict
from ..state.volumes import kube_node_of, ordinals_of
from . import hardening, login_secrets
from .helper_pods import is_own_helper_pod
from .objects import wait_until_deleted
from .part import Part
from .volumes import last_release, old_stores
from .volumes.directories import DataDirectory, refuse_missing_helper_image

_TABLES = "SELECT table_id, database_name, name FROM {}.tables WHERE state != 'DROP' LIMIT ALL"
_VIEWS = 'SELECT descriptor_id FROM "".{}.table_indexes WHERE index_id = 0 LIMIT ALL'  # not the materialized ones
_BACKUP_SESSIONS = "SELECT user_name, session_start FROM {}.cluster_sessions WHERE application_name = '{}'"


def check_deletion_protection(ctx: Context) -> Gate:
    """Return the gate that prevents the removal of a cluster in which users have tables."""
    is_enabled = ctx.spec.deletion_protection
    tables = _list_user_tables(ctx) if is_enabled and ctx.observed.initialized else []
    return removal.check_deletion_protection(tables, is_enabled=is_enabled)


def _list_user_tables(ctx: Context) -> list[str] | None:
    """Return the tables of the catalogue, and dropped ones that still have ranges; None if the database does not tell.

    Ranges alone are not enough. With only one replica, a relational table stays in the range of the time series that was
    created before it (pkg/kv/kvserver/split_queue.go, shouldQueue, of KWDB 3.2.1).
    """
    with suppress(EngineError):
        if ctx.observed.nodes and (health := ctx.read_health()):
            schema = ctx.profile.virtual_schema
            views = {row["descriptor_id"] for row in ctx.engine.run_query(_VIEWS.format(schema))}
            rows = [row for row in ctx.engine.run_query(_TABLES.format(schema)) if row["table_id"] not in views]
            tables = [(row["database_name"], row["name"]) for row in rows]
            range_names = (item.name.rpartition(".") for item in health.ranges)
            tables += [(database, name) for database, _dot, name in range_names]
            return sorted({f"{database}.{name}" for database, name in tables if database and database != "system"})
    return None


def check_no_backup_runs(ctx: Context) -> Gate:
    """Return the gate that prevents the removal of a cluster while a backup or restore of it is running."""
    names = ctx.names
    pods = fallback_if_forbidden(lambda: ctx.client.list("Pod", names.namespace, labels=names.selector)[0], [])
    running = [
        f"scheduled backup (pod {pod['metadata']['name']})"
        for pod in pods
        if pod["metadata"]["labels"].get(COMPONENT) == "backup" and backups.is_making_backup(pod)
    ]
    if ctx.observed.ready_pods and not running:
        with suppress(EngineError):
            rows = ctx.engine.run_query(_BACKUP_SESSIONS.format(ctx.profile.virtual_schema, APPLICATION_NAME))
            running += [f"backup or restore by {row['user_name']} since {row['session_start']} UTC" for row in rows[:1]]
    return removal.check_no_backup_running(running)


def refuse_removal_without_helper_image(ctx: Context) -> None:
    """Raise InputError if helper pods have to erase or archive data, and no image is known for them."""
    policy = ctx.spec.volumes
    if ctx.spec.image is not None or policy not in ("wipe", "archive"):
        return
    nodes = {kube_node_of(volume) or "" for volume in ctx.observed.volumes.values()}
    erases_claims = policy == "wipe" and ctx.spec.storage == "dynamic" and ctx.observed.claims
    if erases_claims or not all(_explain_why_kube_node_is_skipped(ctx, node) for node in nodes):
        refuse_missing_helper_image(ctx, policy)


def _delete_cluster_objects_of_kind(ctx: Context, kind: str, kept_name: str = "") -> None:
    """Delete the cluster's objects of one kind, except the one with `kept_name`."""
    for name in ctx.observed.objects[kind]:
        if name != kept_name:
            delete_by_name(ctx, kind, name)


def delete_statefulset(ctx: Context, step: Step) -> None:
    """Delete the StatefulSet and its revisions, and begin to delete its pods.

    The pods are deleted separately, to give them a short grace period: some kubelets do not shorten it once a pod is
    stopping. The cluster's options are saved in the journal first, because later steps need them.
    """
    if ctx.spec.volumes != "wipe":
        hardening.make_rows_durable(ctx)
    if ctx.spec.volumes == "retain":
        last_release.record_last_release(ctx)
    options = mask_env_secrets({**ctx.spec.options_to_record(), "image": ctx.spec.image})
    journal = ctx.observed.journal.begin_operation(OperationName.REMOVE, ctx.call.who, format_utc(), options=options)
    ctx.write_journal(replace(journal, recreate={}))
    # With "Orphan" the pods stay at first. From now on, the controller creates no new ones.
    delete_by_name(ctx, "StatefulSet", ctx.names.name, propagation="Orphan")
    _delete_database_pods(ctx)
    wait_until_deleted(ctx, "StatefulSet", [ctx.names.name], step.id)
    for revision in ctx.client.list("ControllerRevision", ctx.names.namespace, labels=ctx.names.pod_selector)[0]:
        delete_object(ctx, revision)


def _delete_database_pods(ctx: Context) -> None:
    """Delete the database pods. Use force for those whose Kubernetes node is gone or does not answer.

    A node that does not answer may still run the database. So force is not used there if the volume will be erased
    or used again.
    """
    policy = ctx.spec.volumes
    volume_stays_unused = policy in ("archive", "delete") or (policy == "retain" and ctx.spec.storage == "local")
    for name, pod in ctx.refresh_pods().items():
        node_problem = find_kube_node_and_problem(ctx.observed, name)
        by_force = GONE in node_problem or (volume_stays_unused and NOT_READY in node_problem)
        with suppress_http_status(409):  # its successor is deleted by the next step
            delete_object(ctx, pod, grace=0 if by_force else 1)


def _delete_helper_pods(ctx: Context) -> None:
    """Delete the helper pods that an interrupted run has left, and the pods of scheduled backups."""
    for pod in ctx.client.list("Pod", ctx.names.namespace, labels=ctx.names.selector)[0]:
        if is_own_helper_pod(ctx, pod):
            delete_object(ctx, pod, grace=0)


def delete_pods_and_wait(ctx: Context, step: Step) -> None:
    """Delete the pods and wait until they are gone. Also delete the claims, unless a later step needs them."""
    _delete_database_pods(ctx)
    # Kubernetes deletes the claims once their pods are gone. They must stay if a later step erases or keeps their data.
    if ctx.spec.volumes == "delete" or (ctx.spec.storage == "local" and ctx.spec.volumes != "wipe"):
        _delete_cluster_objects_of_kind(ctx, "PersistentVolumeClaim")

    def check_pods_gone() -> Verdict:
        pods = ctx.refresh_pods()
        why = describe_pod_stuck_terminating(pods.values(), time.time()) or f"{len(pods)} pods are stopping"
        return Verdict.not_yet(why) if pods else DONE

    wait_until_done(ctx, check_pods_gone, step.id, poll_seconds=5.0)
    ctx.report_progress("pods deleted")


def delete_remaining_objects(ctx: Context, step: Step) -> None:
    """Delete Services, Secrets and similar objects. Keep the passwords of database users if their data is kept."""
    kept_secret = ctx.names.users if removal_keeps_passwords(ctx.spec, ctx.observed) else ""
    for kind in ("PodDisruptionBudget", "Service", "ServiceAccount", "NetworkPolicy"):
        _delete_cluster_objects_of_kind(ctx, kind)
    _delete_cluster_objects_of_kind(ctx, "Secret", kept_secret)
    if kept_secret:
        ctx.report_progress(f"Secret {kept_secret} has the users' passwords, so it and its namespace are kept")


def delete_or_keep_claims(ctx: Context, step: Step) -> None:
    """Delete the claims, and keep, archive or erase their data as option `volumes` says.

    To keep the data of a storage class, its claims stay.
    """
    ordinals = sorted(ordinals_of(ctx.observed.claims))
    if ctx.spec.storage == "dynamic":
        ctx.report_progress(old_stores.apply_policy_to_provisioned_claims(ctx, ordinals, ctx.spec.volumes, step.id))
        return
    if ctx.spec.volumes == "wipe":
        _apply_policy_and_delete_volumes(ctx, ordinals, step)
    _delete_cluster_objects_of_kind(ctx, "PersistentVolumeClaim")
    wait_until_deleted(ctx, "PersistentVolumeClaim", ctx.observed.claims, step.id)
    kept = f"   volumes kept ({user_option_name('volumes')}=retain)" if ctx.spec.volumes == "retain" else ""
    ctx.report_progress(f"claims deleted{kept}")


def _apply_policy_and_delete_volumes(ctx: Context, ordinals: t.Iterable[int], step: Step) -> None:
    """Erase or archive the data of these ordinals, as option `volumes` says, and delete their local volumes.

    Data on a Kubernetes node that cannot be reached stays as it is.
    """
    directories = [
        DataDirectory.from_volume(ordinal, volume)
        for ordinal in ordinals
        if (volume := ctx.observed.volume(ordinal)) is not None
    ]
    problems = {directory: _explain_why_kube_node_is_skipped(ctx, directory.node) for directory in directories}
    reachable = [directory for directory in directories if not problems[directory]]
    unreachable = [directory for directory in directories if problems[directory]]
    old_stores.delete_local_volumes(ctx, reachable, ctx.spec.volumes, step.id)
    old_stores.delete_local_volumes(ctx, unreachable, "delete", step.id)
    for directory in unreachable:
        problem = problems[directory]
        ctx.report_progress(f"{directory.path} on {directory.node} is left as it is: that Kubernetes node {problem}")
    if directories:
        policy = f"{user_option_name('volumes')}={ctx.spec.volumes}"
        fate = "archived" if ctx.spec.volumes == "archive" else "deleted"
        ctx.report_progress(f"{pluralize(len(reachable), 'volume')} {fate} ({policy})")
        ctx.refresh_objects()


def _explain_why_kube_node_is_skipped(ctx: Context, node_name: str) -> str:
    """Return why the data on this Kubernetes node cannot be archived or erased; "" if it can.

    A node that does not answer is only skipped when archiving. To erase data, the run waits for the node.
    """
    node = fallback_if_forbidden(lambda: ctx.client.get("Node", node_name), {})
    if node is None:
        return GONE
    return "does not answer" if node and ctx.spec.volumes == "archive" and not is_kube_node_ready(node) else ""


def delete_unclaimed_volumes(ctx: Context, step: Step) -> None:
    """Delete the remaining local volumes, which have no claim."""
    _apply_policy_and_delete_volumes(ctx, sorted(ordinals_of(ctx.observed.volumes)), step)


def delete_journal_and_leftovers(ctx: Context, step: Step) -> None:
    """Delete helper pods, the backups' Lease, and all ConfigMaps of the cluster, including the journal.

    This comes late, because an interrupted removal needs the journal to continue.
    """
    _delete_helper_pods(ctx)
    if ctx.observed.claims and removal_keeps_claims(ctx.spec):
        ctx.report_progress(
            f"{pluralize(len(ctx.observed.claims), 'claim')} kept ({user_option_name('volumes')}=retain)"
        )
    delete_by_name(ctx, "Lease", ctx.names.backup)
    _delete_cluster_objects_of_kind(ctx, "ConfigMap")


def delete_namespace_if_empty(ctx: Context, step: Step) -> None:
    """Delete the namespace, unless it contains other objects or this account may not list them."""
    content = list(ctx.client.list_namespace_content(ctx.names.namespace))
    unlisted_kinds = [kind for kind, objects in content if objects is None]
    kinds = {kind for kind, _objects in content}
    others = [
        f"{kind} {obj['metadata']['name']}"
        for kind, objects in content
        for obj in objects or ()
        if not may_go_with_namespace(ctx.names, obj, kinds)
    ]
    if others or unlisted_kinds:
        cause = f"this account cannot list {' or '.join(unlisted_kinds[:3])}, so it may not be empty"
        if others:
            example, more_count = others[0], len(others) - 1
            cause = f"it has {example} and {more_count} more" if more_count else f"it has {example}"
        ctx.report_progress(f"namespace {ctx.names.namespace} kept: {cause}")
        return
    ctx.guard.forget_lock()  # the lock is deleted with the namespace
    if not delete_by_name(ctx, "Namespace", ctx.names.namespace, propagation="Background"):
        return

    def check_namespace_gone() -> Verdict:
        live = ctx.client.get("Namespace", ctx.names.namespace)
        return Verdict.not_yet("the namespace is still being deleted") if live else DONE

    wait_until_done(ctx, check_namespace_gone, step.id, poll_seconds=0.5)


DELETE_FUNCTIONS: t.Mapping[str, t.Callable[[Context, Step], None]] = {
    "statefulset": delete_statefulset,
    "pods": delete_pods_and_wait,
    "logins": login_secrets.delete_login_secrets,
    "objects": delete_remaining_objects,
    "claims": delete_or_keep_claims,
    "volumes": delete_unclaimed_volumes,
    "journal": delete_journal_and_leftovers,
    "namespace": delete_namespace_if_empty,
    "lock": lambda _ctx, _step: None,  # every removal deletes its lock at the end
}


def delete_cluster_part(ctx: Context, step: Step) -> None:
    """Delete the objects that the step's subject names, such as `pods` in step `remove/pods`."""
    DELETE_FUNCTIONS[step.subject](ctx, step)


PARTS = {
    Kind.REMOVE: [Part(delete_cluster_part)],
}
