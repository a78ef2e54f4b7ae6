# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Collects everything that `kaiwudb_cluster_info` returns about a cluster."""

from __future__ import annotations

import contextlib
import typing as t
from dataclasses import asdict, replace
from types import MappingProxyType

from ..._common.call import ModuleCall
from ..._common.errors import Reason, TaskError
from ..._common.log import suppress
from ..._common.remedy import Remedy
from ..._common.types import Object
from ..._engine.errors import NO_SPACE, find_crash_cause
from ..._engine.parse import NodeRow
from ..._kube.client import Client
from ..._kube.errors import KubeError
from ..context import lock, stuck_pods
from ..context.context import Context
from ..context.disks import read_mount_warnings
from ..context.live_snapshot import judge_snapshot
from ..context.replica_check import check_replicas_briefly
from ..plan import backup_schedule, kept_options
from ..plan.images import keep_spelling_of_image
from ..plan.volumes import claims, growth, placement
from ..run import lost_cluster, planning, reading
from ..run.growth import increase_storage_size_if_nearly_full
from ..run.result import classify_replication_state, summarize_cluster, summarize_ranges
from ..run.task import Options, Result
from ..spec.names import RETIRED, Names, annotations_of, ordinal_in_name
from ..spec.spec import resolve_spec
from ..state import backups, copied_namespace, look, pods, releases, replica_check, sleep, store_identity
from ..state.damaged_stores import has_damaged_store
from ..state.engine_health import EngineHealth, may_hold_replicas
from ..state.kube_nodes import zones_by_kube_node
from ..state.no_cluster import explain_missing_cluster
from ..state.not_serving import describe_kube_node_problem, describe_start_failure_and_restarts
from ..state.observed import Observed
from ..state.rebuild import omit_options_that_wait
from ..state.replica_check import ReplicaCheck
from ..state.series import SilenceLimits
from ..state.snapshot import Stage
from ..state.verdict import DONE, Verdict
from ..state.volumes import kube_node_of
from . import figures, memory_maps
from .condition import State
from .finding import Finding, FindingKind, sort_by_severity
from .finding_lines import format_finding_lines
from .findings import list_findings_in_result
from .observed_findings import list_observed_findings, list_remedies_by_pod
from .replica_lines import format_replica_lines
from .snapshot_lines import format_snapshot_lines
from .status_lines import format_data_kept_after_removal, format_status_lines

NO_PLAN: Result = {"steps": [], "remaining": [], "gates": [], "kept": []}


def read_cluster_info(
    client: Client,
    requested: Options,
    call: ModuleCall,
    limits: SilenceLimits | None = None,
    *,
    checks_replicas: bool = False,
) -> Result:
    """Read a cluster and return the result of `kaiwudb_cluster_info`, also if the cluster does not exist.

    `limits` says for how long tables of time series may receive no rows. If it is None, time series and failed
    statements are not queried, and nothing is stored. Without `checks_replicas`, only known damage is reported.
    """
    names = Names(requested["name"], requested["namespace"])
    observed = look.read_cluster_objects(client, names, needs_volumes=None)
    if observed.statefulset is None:
        kept = format_data_kept_after_removal(observed)
        dangers = [f"  DANGER   {text}" for text in claims.describe_deleted_claims(observed).values()]
        return {
            "exists": False,
            "nodes": [],
            "volumes": list(map(_build_volume_entry, observed.volumes.values())),
            "placement": [],
            "ranges": None,
            "journal": None,
            "backup": None,
            "rebuild": None,
            "snapshot": None,
            "streams": [],
            "replica_check": None,
            **figures.build_statistics_result(figures.Figures(), None, 0.0),
            "cluster": {"name": names.name, "namespace": names.namespace},
            "plan": None,
            "drift": [],
            "findings": [],
            "status": [
                f"{names.name}   {explain_missing_cluster(client, names, was_removed=bool(kept))}",
                *(dangers or kept),
            ],
            "msg": f"{names.name}: this cluster does not exist",
        }
    spec = resolve_spec({"name": names.name, "namespace": names.namespace}, observed.options_in_force)
    with contextlib.closing(Context(client, spec, observed, call)) as ctx:
        return _read_existing_cluster_info(ctx, requested, limits, checks_replicas=checks_replicas)


def _read_existing_cluster_info(
    ctx: Context, requested: Options, limits: SilenceLimits | None, *, checks_replicas: bool
) -> Result:
    client = ctx.client
    requested = dict(requested)
    backup_options = requested.pop("backup_options", {})  # only their location, which is not compared
    ctx.refresh_observed_state()
    health = ctx.read_health() if ctx.observed.nodes is not None else None
    zones = zones_by_kube_node(list_kube_nodes_if_allowed(client))
    plan_result = plan_run_with_inventory_options(ctx, requested)
    has_active_run = not ctx.observed.journal.operation or lock.may_have_active_run(client, ctx.names)
    crash_logs = _read_crash_logs(ctx)
    schedule = backups.find_schedule_cronjob(ctx.observed, ctx.spec)
    backup = backups.read_backup_state(client, ctx.names, schedule, ctx.observed.at.timestamp())
    backup, unchecked = lost_cluster.add_hidden_backups(backup, ctx.observed, backup_options)
    snapshot = ctx.observed.snapshot
    replicas = check_replicas_briefly(ctx, health if checks_replicas else None, stores_findings=limits is not None)
    cluster_info = build_cluster_info(
        ctx,
        health,
        zones,
        plan_result,
        backup,
        has_active_run=has_active_run,
        database_figures=figures.Figures()
        if limits is None
        else figures.read_series_and_error_statistics(ctx, health, limits),
        replicas=replicas,
        pod_problems=_read_pod_start_problems(ctx, crash_logs),
        damaged_pods=[pod for pod, log in crash_logs.items() if has_damaged_store(ctx.observed, pod, log)],
        stored_snapshot=judge_snapshot(ctx, snapshot) if snapshot and snapshot.stage is Stage.KEPT else DONE,
        other_findings=_read_other_findings(ctx, has_active_run=has_active_run),
    )
    return {**cluster_info, "status": [*cluster_info["status"], *unchecked]}


def _read_other_findings(ctx: Context, *, has_active_run: bool) -> list[Finding]:
    """Read the hints about the run that holds the lock, and about the pods' mounts and memory maps."""
    is_running = ctx.observed.journal.operation and has_active_run
    overdue = lock.describe_overdue_renewal(ctx.client, ctx.names) if is_running else ""
    warnings = filter(None, (overdue, *read_mount_warnings(ctx)))
    return [
        *(Finding(FindingKind.WARNING, State.HINT, facts={"text": text}) for text in warnings),
        *memory_maps.read_memory_map_warning(ctx),
    ]


def _read_crash_logs(ctx: Context) -> dict[str, str]:
    """Return the last log of each pod whose database has crashed lately, as far as they may be read."""
    logs = {}
    for name in ctx.observed.expected_pods():
        pod = ctx.observed.pods.get(name)
        if pod and (pods.is_in_crash_loop(pod, ctx.observed.at.timestamp()) or _has_crashed(pod)):
            with suppress(KubeError):
                logs[name] = stuck_pods.read_container_log_tail(ctx, name)
    return logs


def _has_crashed(pod: Object) -> bool:
    """Return whether the pod is not ready, and a crash is the likely cause."""
    failure = pods.find_start_failure(pod)
    has_crashed = failure.never == Reason.CONTAINER_CRASH if failure else pods.restart_count_of(pod) > 0
    return has_crashed and not pods.is_pod_ready(pod)


def _read_pod_start_problems(ctx: Context, crash_logs: t.Mapping[str, str]) -> dict[str, str]:
    """Read from logs and events why pods do not start. Return the reasons by pod, as far as they may be read."""
    problems = {}
    for name in ctx.observed.expected_pods():
        with suppress(KubeError):
            problems[name] = _read_pod_start_problem(ctx, name, ctx.observed.pods.get(name), crash_logs.get(name, ""))
    return problems


def _read_pod_start_problem(ctx: Context, pod_name: str, pod: Object | None, crash_log: str) -> str:
    """Return why a pod is missing, has crashed or waits for its volume; "" if this is unknown."""
    if pod is None:
        return stuck_pods.read_pod_creation_error(ctx, pod_name)
    if _has_crashed(pod):
        return _explain_crash(ctx, crash_log)
    if pods.is_pod_ready(pod) or pods.find_start_failure(pod):
        return ""
    if pods.was_database_ever_started(pod) or not pod["spec"].get("nodeName"):
        return ""
    failures = stuck_pods.read_event_messages(ctx, pod_name, "FailedMount", pod)
    return f"cannot mount its volume: {pods.extract_cause_from_kubelet_message(failures[-1])}" if failures else ""


def _explain_crash(ctx: Context, log: str) -> str:
    """Return why the database crashed, according to its last log; "" if the log does not say."""
    if NO_SPACE.search(log):
        return growth.explain_full_volume(ctx.spec, ctx.observed)
    return find_crash_cause(log)[0] if log else ""


def build_cluster_info(
    ctx: Context,
    health: EngineHealth | None,
    zones: t.Mapping[str, str],
    plan_result: Result,
    backup: backups.BackupState,
    *,
    has_active_run: bool,
    database_figures: figures.Figures,
    replicas: ReplicaCheck = ReplicaCheck(),  # noqa: B008 - it cannot change
    pod_problems: t.Mapping[str, str] = MappingProxyType({}),
    damaged_pods: t.Sequence[str] = (),
    stored_snapshot: Verdict = DONE,
    other_findings: t.Sequence[Finding] = (),
) -> Result:
    """Build the result of `kaiwudb_cluster_info` from what was last read, without any further request.

    Args:
        zones: the zone of each Kubernetes node.
        plan_result: what a run with the inventory's options would do.
        has_active_run: whether a run is working on the operation in the journal.
        pod_problems: for each pod, why it does not start.
        damaged_pods: the pods that crash on their own files.
        stored_snapshot: whether the storage has the snapshot of the last upgrade.
        other_findings: those that needed requests of their own.
    """
    observed = ctx.observed
    journal = ctx.observed.journal
    now = ctx.observed.at.timestamp()
    backup = backups.add_suspect_tables(backup, observed)
    if observed.stopped_since:
        backup = replace(backup, overdue=0)  # nothing has been written since
    disks = figures.forecast_disks_of_live_nodes(database_figures, health, observed)
    nodes = build_node_entries(observed, zones, health, pod_problems)
    pending_steps = plan_result["remaining" if observed.paused_by else "steps"]
    drift = [step["id"] for step in pending_steps if not step.get("update")]
    comparison_error = plan_result.get("unknown")
    shown_drift = [f"could not be compared: {comparison_error}"] if comparison_error else drift
    streams = figures.build_stream_entries(database_figures, observed)
    result: Result = {
        "exists": True,
        "cluster": {
            **summarize_cluster(ctx, classify_replication_state(health, observed)),
            "paused": observed.paused_by or None,
            "stopped": observed.stopped_since or None,
            "upgrade_stuck": releases.is_upgrade_stuck(observed),
            "deleted_claims": claims.describe_deleted_claims(observed),
            "options": ctx.spec.options_to_record(),
        },
        "nodes": nodes,
        "volumes": list(map(_build_volume_entry, observed.volumes.values())),
        "placement": placement.build_volume_table(ctx.spec, observed, (), zones),
        "ranges": summarize_ranges(health, observed),
        "jobs": [{"id": job.id, "type": job.kind} for job in health.jobs] if health else [],
        "stores": [store.to_dict() for store in health.stores] if health else [],
        **figures.build_statistics_result(database_figures, disks, now),
        "streams": streams,
        "replica_check": replica_check.build_module_result(replicas, observed) if replicas else None,
        "journal": {
            "cluster_id": journal.cluster_id,
            "initialized": dict(journal.initialized),
            "operation": journal.operation.to_dict() or None,
            "interrupted": not has_active_run,
            "history": [item.to_dict() for item in journal.history],
            **{name: dict(getattr(journal, name)) or None for name in ("unfinalized", "window", "replacing")},
        },
        "backup": backup.to_dict(),
        "rebuild": observed.rebuild.to_result(now) if observed.rebuild else None,
        "snapshot": observed.snapshot.to_result(is_stored=stored_snapshot.done) if observed.snapshot else None,
        "plan": dict(plan_result),
        "drift": drift,
    }
    findings = [
        *list_findings_in_result(result, list_remedies_by_pod(observed, damaged_pods)),
        *list_observed_findings(ctx, health, damaged_pods),
        *other_findings,
    ]
    if any(step.get("update") for step in pending_steps):
        findings.append(Finding(FindingKind.UPDATE, State.HINT, remedies=[Remedy("deploy")]))
    data_lines = [
        *format_replica_lines(replicas, observed),
        *format_snapshot_lines(observed, disks, stored_snapshot),
        *format_finding_lines(findings, "stream"),
        *figures.format_stream_lines(streams),
        *figures.format_statistics_lines(database_figures, disks, now),
    ]
    lines = format_status_lines(
        ctx,
        nodes,
        health,
        shown_drift,
        findings,
        has_active_run=has_active_run,
        backup=backup,
        data_lines=data_lines,
    )
    if replicas.findings:
        lines[0] += f" · TIME SERIES {replicas.answer.upper()}"
    lines += format_finding_lines(findings, "update", "memory")
    lines += [f"  {line}" for line in kept_options.format_options_kept_from_earlier_runs(plan_result["kept"])]
    result["findings"] = [finding.to_result() for finding in sort_by_severity(findings)]
    return {**result, "status": lines, "msg": lines[0]}


def plan_run_with_inventory_options(ctx: Context, requested: Options) -> Result:
    """Return what a run with the inventory's options would do, as the `plan` of a module's result.

    If no plan is possible, the result has no steps, and its `headline` says why.
    """
    if ctx.observed.stopped_since:
        return {"headline": sleep.build_stopped_refusal(ctx.observed).msg, **NO_PLAN}
    requested = omit_options_that_wait(requested, ctx.observed.rebuild)
    all_options = {**requested, "confirm": ctx.spec.name, **({"paused": True} if ctx.observed.paused_by else {})}
    if requested.get("backup_schedule") and not backup_schedule.is_backup_location_known(ctx.observed):
        # The status does not know where backups are stored, but can still say that a schedule is missing.
        all_options["backup_options"] = {}
    try:
        copied_namespace.refuse_guarded_copy(ctx.observed)
        spec = keep_spelling_of_image(resolve_spec(all_options, ctx.observed.options_in_force), ctx.observed)
        ctx = ctx.with_spec(reading.fill_in_automatic_options(ctx.client, spec, ctx.observed))
        ctx = ctx.with_spec(increase_storage_size_if_nearly_full(ctx))
        plan = planning.plan_deployment(ctx).run_recheck(ctx).to_module_result()
        # If only the name was given, nobody knows which options the inventory has.
        return plan if requested.keys() - {"name", "namespace"} else {**plan, "kept": []}
    except TaskError as error:
        return {"headline": error.msg, **NO_PLAN, "unknown": error.msg}


def list_kube_nodes_if_allowed(client: Client) -> t.Sequence[Object]:
    """Return the Kubernetes nodes, for their zones; [] if they may not be listed."""
    return look.list_objects_if_allowed(client, "Node") or []


def _has_node_left(row: NodeRow, health: EngineHealth | None) -> bool:
    """Return whether a node without a pod is decommissioned and holds no replicas any more."""
    # Its own count of its replicas is never updated, and it counts as live for some seconds. So the ranges decide.
    return row.is_decommissioned or (bool(row.is_decommissioning) and not may_hold_replicas(health, row.id))


# Fields of pods. They are None for a database node without a pod.
_POD_FIELDS = (
    "pod", "ordinal", "kubernetes_node", "zone", "volume", "size", "image", "waits_for", "restarts", "trouble",
)  # fmt: skip


def build_node_entries(
    observed: Observed,
    zones: t.Mapping[str, str],
    health: EngineHealth | None = None,
    pod_problems: t.Mapping[str, str] = MappingProxyType({}),
) -> list[Result]:
    """Return the `nodes` of the module's result: each expected pod, then each database node that has no pod.

    `zones` has the zone of each Kubernetes node, `pod_problems` for each pod why it does not start.
    """
    entries: list[Result] = []
    for ordinal, name in enumerate(observed.expected_pods()):
        pod = observed.pods.get(name)
        row = observed.database_node_of(name)
        claim = observed.claim(ordinal) or {}
        # The volume of a storage class is only known from its claim.
        volume = observed.volume(ordinal) or {}
        volume_of_claim = claim.get("spec", {}).get("volumeName") or None
        entries.append(
            {
                "pod": name,
                "ordinal": ordinal,
                "id": row.id if row else None,
                "kubernetes_node": (kube_node := pod["spec"].get("nodeName") if pod else None),
                "zone": zones.get(kube_node or "") or None,
                "ready": pods.is_pod_ready(pod) if pod else False,
                "volume": observed.volume_name(ordinal) if volume else volume_of_claim,
                "size": (volume.get("spec") or claim.get("status") or {}).get("capacity", {}).get("storage"),
                "image": pods.find_database_container(pod)["image"] if pod else None,
                "waits_for": describe_kube_node_problem(observed, name) or None,
                "restarts": pods.restart_count_of(pod) if pod else 0,
                "trouble": describe_start_failure_and_restarts(observed, name, pod_problems.get(name, "")) or None,
                **_extract_database_node_fields(row),
            }
        )
    ids_with_pod = {entry["id"] for entry in entries}
    return entries + [
        {**dict.fromkeys(_POD_FIELDS), "id": row.id, "ready": False, **_extract_database_node_fields(row)}
        for row in observed.nodes or ()
        if row.id not in ids_with_pod and not _has_node_left(row, health)
    ]


def _extract_database_node_fields(row: NodeRow | None) -> Result:
    """Return what the database reports about a node; None for each field that it does not report."""
    texts = {name: getattr(row, name, None) for name in ("address", "build", "started_at", "locality")}
    states = {name: getattr(row, f"is_{name}", None) for name in ("live", "available", "decommissioning", "draining")}
    return {**texts, **states, "replicas": row.gossiped_replicas if row else None}


def _build_volume_entry(volume: Object) -> Result:
    meta = volume["metadata"]
    spec = volume["spec"]
    identity = store_identity.identity_from_annotations(volume)
    return {
        "name": meta["name"],
        "ordinal": ordinal_in_name(meta["name"]),
        "kubernetes_node": kube_node_of(volume),
        "size": spec["capacity"]["storage"],
        "path": spec.get("local", {}).get("path"),
        "claim": spec.get("claimRef", {}).get("name"),
        "phase": volume.get("status", {}).get("phase"),
        "cluster_id": identity.cluster_id if identity else None,
        "store": f"node {identity.node_id}" if identity and identity.node_id is not None else None,
        "fingerprint": asdict(identity) if identity else None,
        "retired": annotations_of(volume).get(RETIRED),
    }
