# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The status of a cluster as lines of text, which a user can read in ten seconds. Pure."""

from __future__ import annotations

import re
import typing as t

from ..._backup.restoring.shares import Work
from ..._common.tables import UNLIMITED_WIDTH, format_table
from ..._common.times import format_duration
from ..._common.wording import pluralize
from ..context.context import Context
from ..run import connection_commands
from ..run.result import classify_replication_state, summarize_cluster
from ..spec.operation_names import OperationName
from ..state import backups, other_database, sleep, workers, zone_loss
from ..state.engine_health import EngineHealth
from ..state.journal import Operation
from ..state.observed import Observed
from ..state.way_back import describe_kube_node_remedy
from .condition import judge_cluster_health
from .finding import Finding
from .finding_lines import format_damaged_store_lines, format_finding_lines

NodeEntry = t.Mapping[str, t.Any]  # a node in the result of `kaiwudb_cluster_info`
_NODE_COLUMNS = ("pod", "id", "kubernetes_node", "zone", "volume", "size", "build", "live", "replicas", "started_at")
_NODE_TITLES = ("pod", "id", "kubernetes node", "zone", "volume", "size", "build", "live", "replicas", "started", "")
_CHANGED_FIELDS: t.Mapping[str, str] = {
    OperationName.UPGRADE: "image",
    OperationName.SCALE_IN: "replicas",
    OperationName.SCALE_OUT: "replicas",
}


def format_status_lines(
    ctx: Context,
    nodes: t.Sequence[NodeEntry],
    health: EngineHealth | None,
    drift: t.Sequence[str],
    findings: t.Sequence[Finding],
    *,
    has_active_run: bool = True,
    backup: backups.BackupState = backups.BackupState(),  # noqa: B008 - it cannot change
    data_lines: t.Sequence[str] = (),
) -> list[str]:
    """Return the status of a cluster as lines of text.

    `nodes` are those of the module's result. `drift` has the ids of the steps that a run would do now, or the reason
    why they are not known. `has_active_run` says whether a run is working on the operation in the journal.
    `data_lines` are lines about disks and time series.
    """
    observed = ctx.observed
    remedies = {pod: describe_kube_node_remedy(observed, pod) for pod in observed.expected_pods()}
    lag = health.describe_lag(observed) if health else ""
    return [
        _format_headline(ctx, health),
        *_format_node_table(nodes),
        *_format_other_database(observed),
        *format_damaged_store_lines(findings),
        *format_finding_lines(findings, "majority"),
        *(f"  pods     {pod}: {remedy}" for pod, remedy in remedies.items() if remedy),
        *format_finding_lines(findings, "ranges"),
        *([f"  behind   a node is catching up with {lag}"] if lag else []),
        _format_operations_and_drift(observed, ", ".join(drift) or "none", has_active_run=has_active_run),
        *_format_stop(observed),
        *format_finding_lines(findings, "paused", "version", "window", "replace", "copies", "lost"),
        *_format_zone_loss(ctx, nodes, health),
        *format_finding_lines(findings, "CA"),
        *backups.format_backup_state(backup, observed.at.timestamp()),
        *backups.format_cost_of_loss(backup, observed.identity_fingerprint),
        *_format_loading(ctx),
        *format_finding_lines(findings, "volume", "warning"),
        *data_lines,
        *(() if observed.stopped_since else connection_commands.format_connection_commands(ctx)),
    ]


def _format_other_database(observed: Observed) -> list[str]:
    if not other_database.serves_other_database(observed):
        return []
    return [
        f"  DANGER   {other_database.describe_other_database(observed)}.",
        f"           {other_database.describe_other_database_remedies(observed)}",
    ]


def _format_loading(ctx: Context) -> list[str]:
    """Return the lines about a rebuild, and about workers that save or load time series."""
    rebuild, now = ctx.observed.rebuild, ctx.observed.at.timestamp()
    state = workers.read_state_if_ordered(ctx.client, ctx.names, ctx.observed.objects["ConfigMap"])
    lines = [f"  rebuild  {rebuild.describe(now)}"] if rebuild else []
    if state and rebuild and state.order.work is Work.REBUILD and not rebuild.is_loading(now):
        lines = []  # no run keeps its record up to date
    return [*lines, f"  workers  {state.describe()}"] if state else lines


def _format_headline(ctx: Context, health: EngineHealth | None) -> str:
    observed = ctx.observed
    summary = {
        **summarize_cluster(ctx, classify_replication_state(health, observed)),
        "stopped": observed.stopped_since,
    }
    condition = judge_cluster_health({"exists": True, "cluster": summary})
    state = {
        "uninitialised": "not initialised",
        "stopped": f"stopped since {observed.stopped_since}",
        "silent": f"no node answers: {observed.engine_silence}",
    }.get(condition.code, f"{condition.live} of {condition.nodes} nodes live")
    rows = map(observed.database_node_of, observed.expected_pods())
    if leaving := [row for row in rows if row and row.is_up and row.is_decommissioning]:
        state += f", plus {len(leaving)} leaving"
    if health:
        ranges = health.assess_replication(observed)
        lacking = "still spreading" if summary["ranges"] == "spreading" else "under-replicated"
        state += f" · ranges {ranges.total}, {len(ranges.unavailable)} unavailable"
        state += f", {len(ranges.underreplicated)} {lacking}"
    build = " and ".join(sorted({str(node.build) for node in observed.live_nodes()})) or observed.image
    security = _format_security(ctx.spec.security, summary["certificate_days"])
    if summary["other_database"]:
        state += " · ANOTHER DATABASE"
    return f"{ctx.spec.name}   KaiwuDB {build} · {state} · {security}"


def _format_zone_loss(ctx: Context, nodes: t.Sequence[NodeEntry], health: EngineHealth | None) -> list[str]:
    """Return the line that says whether the cluster survives the loss of a zone; [] if the database does not answer."""
    if health is None:
        return []
    zones = {node["id"]: node["zone"] for node in nodes if node["zone"]}
    return [f"  zones    {zone_loss.judge_running_cluster(ctx.spec, ctx.observed, health.ranges, zones)}"]


def _format_security(security: str, days_left: int | None) -> str:
    if security == "insecure":
        return "insecure (!)"
    if days_left is None:
        return f"{security} certificates"
    days = pluralize(abs(days_left), "day")
    return f"{security} certificates {f'for {days}' if days_left >= 0 else f'expired {days} ago (!)'}"


def _format_node_table(nodes: t.Sequence[NodeEntry]) -> list[str]:
    rows = [[*(_format_cell(node[key]) for key in _NODE_COLUMNS), _format_node_note(node)] for node in nodes]
    return [f"  {line}" for line in format_table(_NODE_TITLES, rows, max_width=UNLIMITED_WIDTH)]


def _format_node_note(node: NodeEntry) -> str:
    if node["decommissioning"]:
        return "leaving"
    # Check this first: a node that was drained before it stopped still counts as draining.
    if node["waits_for"]:
        state = f"waits: {node['waits_for']}"
    elif node["draining"] and node["live"]:
        state = "draining"
    else:
        state = "" if node["ready"] or not node["image"] else "not ready"  # a pod that does not exist has no image
    return "; ".join(filter(None, (state, node["trouble"])))


def _format_operations_and_drift(observed: Observed, drift: str, *, has_active_run: bool) -> str:
    last = _format_past_operation(observed.journal.history[-1]) if observed.journal.history else "nothing"
    current = observed.journal.operation
    step = current.step or "its end"
    begun = f"{current.name} at {step} since {current.since}, {current.who}" if current else "nothing"
    running = begun if has_active_run else f"nothing, interrupted: {begun}; run the same playbook again to continue"
    return f"  last     {last}     running  {running}     drift  {drift}"


def _format_stop(observed: Observed) -> list[str]:
    if not observed.stopped_since:
        return []
    costs = sleep.describe_costs_of_stopped_cluster(observed)
    return [f"  stopped  Run playbook start to start it with the same data. {costs}"]


def format_data_kept_after_removal(observed: Observed) -> list[str]:
    """Return the status line about the data of a removed cluster; [] if no data was kept."""
    kept = sorted(item["metadata"]["name"] for item in (observed.volumes or observed.claims).values())
    if not kept:
        return []
    users = observed.names.users
    passwords = f" Secret {users} has the passwords of its users." if users in observed.objects["Secret"] else ""
    return [
        f"  kept     its data: {', '.join(kept)}.{passwords} Playbook deploy creates the cluster again "
        "with this data; playbook remove with kaiwudb_volumes=wipe erases it"
    ]


def _format_past_operation(operation: Operation) -> str:
    """Return a past operation as text: `upgrade 3.2.1 → 3.2.2 done, 41 s, 2026-11-23T09:12:00Z, ann`."""
    what = " ".join(filter(None, (operation.name, format_operation_change(operation), operation.outcome)))
    took = "" if operation.took is None else format_duration(operation.took)
    return ", ".join(filter(None, (what, took, operation.until, operation.who)))


def format_operation_change(operation: Operation) -> str:
    """Return the image or number of nodes before and after an operation, such as `3.2.1 → 3.2.2`; "" if equal."""
    field = _CHANGED_FIELDS.get(operation.name, "")
    before, after = str(operation.was.get(field) or ""), str(getattr(operation, field, None) or "")
    if not before or not after or before == after:
        return ""
    old_tag, new_tag = before.rpartition(":")[2], after.rpartition(":")[2]
    return f"{old_tag} → {new_tag}" if old_tag != new_tag and "@" not in before + after else f"{before} → {after}"


def _format_cell(value: t.Any) -> str:
    """Return the text of a table cell: booleans as words, times without fractions of a second."""
    if value is None or isinstance(value, bool):
        return {None: "-", True: "yes", False: "no"}[value]
    return re.sub(r"(\d\d:\d\d:\d\d)\.\d+", r"\1", str(value))
