# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The status of a cluster as lines of text, which a user can read in ten seconds. Pure."""

from __future__ import annotations

import re
import typing as t

from ..._backup.restoring.shares import Work
from ..._common.errors import TaskError
from ..._common.log import log_ignored_error
from ..._common.tables import UNLIMITED_WIDTH, format_table
from ..._common.times import format_duration
from ..._common.wording import pluralize
from ..context.context import Context
from ..plan import single_replica
from ..plan.certificates import calculate_time_of_automatic_ca_switch, plan_certificates
from ..plan.volumes import claims
from ..run import connection_commands
from ..run.result import classify_replication_state, list_standing_warnings, summarize_cluster, summarize_ranges
from ..spec.operation_names import OperationName
from ..state import backups, other_database, sleep, workers, zone_loss
from ..state.damaged_stores import describe_cure
from ..state.engine_health import EngineHealth
from ..state.journal import Operation
from ..state.lost_majority import explain_lost_majority
from ..state.not_serving import describe_pods_that_lost_their_data
from ..state.observed import Observed
from ..state.way_back import describe_kube_node_remedy
from .condition import judge_cluster_health

NodeEntry = t.Mapping[str, t.Any]  # a node in the result of `kaiwudb_cluster_info`
_NODE_COLUMNS = ("pod", "id", "kubernetes_node", "zone", "volume", "size", "build", "live", "replicas", "started_at")
_NODE_TITLES = ("pod", "id", "kubernetes node", "zone", "volume", "size", "build", "live", "replicas", "started", "")


def format_status_lines(
    ctx: Context,
    nodes: t.Sequence[NodeEntry],
    health: EngineHealth | None,
    drift: t.Sequence[str],
    *,
    has_active_run: bool = True,
    backup: backups.BackupState = backups.BackupState(),  # noqa: B008 - it cannot change
    data_lines: t.Sequence[str] = (),
    damaged_pods: t.Sequence[str] = (),
) -> list[str]:
    """Return the status of a cluster as lines of text.

    `nodes` are those of the module's result. `drift` has the ids of the steps that a run would do now, or the reason
    why they are not known. `has_active_run` says whether a run is working on the operation in the journal.
    `data_lines` are lines about disks and time series.
    """
    observed = ctx.observed
    remedies = {pod: describe_kube_node_remedy(observed, pod) for pod in observed.expected_pods()}
    cure = describe_cure(observed, health, damaged_pods)
    lost_majority = "" if cure else explain_lost_majority(observed, causes_known=True)
    lag = health.describe_lag(observed) if health else ""
    return [
        _format_headline(ctx, health),
        *_format_node_table(nodes),
        *_format_other_database(observed),
        *(f"  {'' if number else 'damaged':<9}{line}" for number, line in enumerate(cure)),
        *([f"  majority {lost_majority}"] if lost_majority else []),
        *(f"  pods     {pod}: {remedy}" for pod, remedy in remedies.items() if remedy),
        *(f"  ranges   {item['why']}" for item in (summarize_ranges(health, observed) or {}).get("stuck", ())),
        *([f"  behind   a node is catching up with {lag}"] if lag else []),
        _format_operations_and_drift(observed, ", ".join(drift) or "none", has_active_run=has_active_run),
        *_format_unfinished_changes(observed),
        # pylint: disable-next=used-before-assignment
        *([f"  copies   {copies}"] if (copies := single_replica.describe_risks_of_single_copy(observed)) else []),
        *(f"  lost     {what}" for what in describe_pods_that_lost_their_data(observed).values()),
        *_format_zone_loss(ctx, nodes, health),
        *_format_ca_replacement(ctx),
        *backups.format_backup_state(backup, observed.at.timestamp()),
        *backups.format_cost_of_loss(backup, observed.identity_fingerprint),
        *_format_loading(ctx),
        *(f"  volume   {line}" for line in claims.list_terminating_volume_warnings(observed)),
        *(f"  warning  {line}" for line in list_standing_warnings(ctx)),
        *data_lines,
        *(() if observed.stopped_since else connection_commands.format_connection_commands(ctx)),
    ]


def _format_other_database(observed: Observed) -> list[str]:
    if not other_database.serves_other_database(observed):
        return []
    return [
        f"  DANGER   {other_database.describe_other_database(observed)}.",
        f"           {other_database.describe_ways_on(observed)}",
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


def _format_unfinished_changes(observed: Observed) -> t.Iterator[str]:
    """Yield a status line for each change that was begun and not finished, such as a pause or a maintenance."""
    held, window = observed.journal.unfinalized, observed.journal.window
    if observed.stopped_since:
        costs = sleep.describe_costs_of_stopped_cluster(observed)
        yield f"  stopped  Run playbook start to start it with the same data. {costs}"
    if observed.paused_by:
        yield f"  paused   {observed.paused_by}. To allow changes again, run playbook pause with -e kaiwudb_pause=false"
    if held and held.get("set", True):
        image = held.get("image")
        downgrade = f" A downgrade to {image} is possible until playbook finalize has run." if image else ""
        yield f"  version  held at {held.get('version')} since {held.get('since') or '?'}.{downgrade}"
    elif held:
        version = held.get("version")
        yield f"  version  {version} is no longer held. The database raises it when all nodes run the same release."
    if window:
        yield (
            f"  window   {window.get('node')} in maintenance since {window.get('since')}, {window.get('who')}: "
            f"server.time_until_store_dead {window.get('raised')}, was {window.get('was')}"
        )
    for pod, replacement in sorted(observed.journal.replacing.items()):
        begun = f"{replacement.get('who')} began at {replacement.get('since')}"
        yield f"  replace  {pod}: the replacement that {begun} is incomplete. Run playbook replace_node again."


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


def _format_ca_replacement(ctx: Context) -> list[str]:
    """Return the status line about the replacement of the CA; [] if no CA is being replaced."""
    if not ctx.spec.is_secure or ctx.observed.secret_denied:
        return []
    try:
        steps = plan_certificates(ctx.spec, ctx.observed, {})
    except TaskError:  # the plan reports this error
        log_ignored_error()
        return []
    waiting = {step.subject for step in steps if step.operation == OperationName.FINALIZE}
    if "replace" in waiting:
        is_trusted = all(step.subject != "trust" for step in steps)
        day = f"{calculate_time_of_automatic_ca_switch(ctx.observed, is_new_ca_trusted=is_trusted):%Y-%m-%d}"
        advice = "To use them at once, run playbook finalize"
        return [f"  CA       deploy uses the certificates of the new CA from {day} on. {advice}"]
    if "distrust" not in waiting:
        return []
    return ["  CA       the old one is still trusted. When all applications have the new ca.crt, run playbook finalize"]


def _format_past_operation(operation: Operation) -> str:
    """Return a past operation as text: `upgrade 3.2.1 → 3.2.2 done, 41 s, 2026-11-23T09:12:00Z, ann`."""
    what = " ".join(filter(None, (operation.name, format_operation_change(operation), operation.outcome)))
    took = "" if operation.took is None else format_duration(operation.took)
    return ", ".join(filter(None, (what, took, operation.until, operation.who)))


def format_operation_change(operation: Operation) -> str:
    """Return the image or number of nodes before and after an operation, such as `3.2.1 → 3.2.2`; "" if equal."""
    field = {"upgrade": "image", "scale_in": "replicas", "scale_out": "replicas"}.get(operation.name, "")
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
