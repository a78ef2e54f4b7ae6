# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Builds the result of a run. Pure."""

from __future__ import annotations

import time

from ..._backup import packing
from ..._common.call import FirstPlan
from ..._common.times import format_duration
from ..._tls import expiry
from ..context.context import Context
from ..plan.backup_schedule import warn_of_doubtful_age
from ..plan.exposure import warn_of_open_insecure_cluster
from ..plan.plan import Plan
from ..plan.step import Step
from ..plan.step_kinds import Trait, format_step_summary, parse_step_id
from ..plan.store_place import warn_of_misplaced_store
from ..plan.volumes.claims import describe_deleted_claims
from ..plan.volumes.resize import warn_of_small_file_systems
from ..spec.manifests import find_service_port
from ..state.copied_namespace import warn_of_copy
from ..state.engine_health import EngineHealth
from ..state.journal import Operation
from ..state.observed import Observed
from ..state.other_database import serves_other_database
from ..state.rebuild import warn_of_waiting_options
from ..state.replica_findings import warn_of_stored_findings
from ..state.snapshot import warn_of_unfinished_snapshot
from ..state.stuck_ranges import find_stuck_ranges
from .connection_commands import format_sql_shell_command
from .task import Result


def build_plan_result(plan: Plan) -> FirstPlan:
    """Return the part of the module's result that describes the first plan of the run."""
    return {
        "plan": plan.to_module_result(),
        "plan_lines": plan.format_plan_lines(),
        "remaining": [step.id for step in plan.remaining],
        "diff": plan.build_ansible_diff(),
        "warnings": list(plan.warnings),
    }


def list_standing_warnings(ctx: Context) -> list[str]:
    """Return the warnings that every run and the status repeat, until their cause is gone."""
    return [
        *warn_of_copy(ctx.observed),
        *describe_deleted_claims(ctx.observed).values(),
        *warn_of_doubtful_age(ctx.spec, ctx.observed, packing.hash_collection_code),
        *warn_of_open_insecure_cluster(ctx.spec),
        *warn_of_small_file_systems(ctx.observed),
        *warn_of_misplaced_store(ctx.observed),
        *warn_of_unfinished_snapshot(ctx.spec.name, ctx.observed.snapshot),
        *warn_of_waiting_options(ctx.spec.name, ctx.observed.rebuild),
    ]


def warn_of_replicas(ctx: Context) -> list[str]:
    """Return the warnings about what the run's last check of replicas has left out, and about known damage."""
    gaps = ctx.handover.notes.get("replica_check", {}).get("result", {}).get("gaps")
    unknown = [f"it is not known whether all replicas of time series are equal: {'; '.join(gaps)}."] if gaps else []
    return [*unknown, *warn_of_stored_findings(ctx.observed)]


def build_run_result(
    ctx: Context, plan: Plan, *, current_step: Step | None = None, range_state: str | None = None
) -> Result:
    """Return the module's result.

    `plan` is the newest plan. `current_step` is the step at which the time ran out; None if the run is complete.
    """
    handover, is_check_mode = ctx.handover, ctx.call.check
    steps = [step.id for step in plan.steps] if is_check_mode else handover.steps
    if not handover.first["plan"]["steps"]:
        summary = "nothing to do"
    elif steps:
        summary = ("would: " if is_check_mode else "") + format_step_summary(steps)
    else:
        summary = "waiting"
    counts = {key: handover.requests.get(key, 0) + count for key, count in ctx.client.counts.items()}
    seconds = round(time.time() - handover.began, 1)
    unfinished = f"; the time ran out during {current_step.id}. Run again to continue." if current_step else ""
    remaining = format_step_summary(handover.first["remaining"]) if ctx.spec.defer else ""
    return {
        **handover.first,
        "warnings": list(dict.fromkeys((*handover.first["warnings"], *plan.warnings))),  # some are known only later
        "changed": any(not parse_step_id(step).has(Trait.ONLY_WAITS) for step in steps)
        or (handover.changed and not is_check_mode),
        "steps": steps,
        "in_progress": current_step is not None,
        "held": current_step is None and plan.held,
        "at": current_step.id if current_step else None,
        "progress": handover.lines,
        "figures": ctx.measurements,
        "did": summary,
        "msg": f"{ctx.spec.name}: {summary}{unfinished}" + (f"; remaining: {remaining}" if remaining else ""),
        "cluster": summarize_cluster(ctx, range_state),
        "sql_shell": format_sql_shell_command(ctx) if ctx.observed.initialized else None,
        "server": ctx.client.server,
        "context": ctx.client.context,
        "requests": counts,
        "seconds": seconds,
        "took": format_duration(seconds),
    }


def classify_replication_state(health: EngineHealth | None, observed: Observed) -> str | None:
    """Return the state of the ranges: `whole`, `spreading`, `under-replicated` or `unavailable`.

    None if it is unknown. `spreading` means that all nodes are up and the database is still creating replicas, as in
    the first minute of a cluster.
    """
    if health is None or observed.nodes is None:
        return None
    ranges = health.assess_replication(observed)
    if ranges.unavailable:
        return "unavailable"
    if not ranges.underreplicated:
        return "whole"
    are_all_nodes_live = len(observed.live_nodes()) == len(observed.member_nodes()) >= observed.replicas
    is_spreading = are_all_nodes_live and not find_stuck_ranges(health, observed, ranges.underreplicated)
    return "spreading" if is_spreading else "under-replicated"


def summarize_ranges(health: EngineHealth | None, observed: Observed) -> Result | None:
    """Return the number of ranges, the ids of those that lack replicas, and why some are stuck; None if unknown."""
    if health is None:
        return None
    ranges = health.assess_replication(observed)
    return {
        "total": ranges.total,
        "unavailable": [item.id for item in ranges.unavailable],
        "underreplicated": [item.id for item in ranges.underreplicated],
        "stuck": [item.to_dict() for item in find_stuck_ranges(health, observed, ranges.underreplicated)],
    }


def summarize_cluster(ctx: Context, range_state: str | None) -> Result:
    """Return the key `cluster` of a module's result: size, version, security and health, without secrets."""
    observed = ctx.observed
    live = observed.live_nodes() if observed.nodes is not None else None
    ui = observed.objects["Service"].get(observed.names.ui)
    days_left = expiry.count_days_until_expiry(ctx.get_certificate_files(), observed.at) if ctx.spec.is_secure else None
    return {
        "name": ctx.spec.name,
        "namespace": ctx.spec.namespace,
        "replicas": observed.replicas,
        "image": observed.image,
        "ready": len(observed.ready_pods),
        "nodes_live": None if live is None else len(live),
        "version": live[0].build if live else None,
        "initialized": observed.initialized,
        "cluster_id": observed.cluster_id,
        "other_database": observed.served_id if serves_other_database(observed) else None,
        "security": ctx.spec.security,
        "certificate_days": days_left,
        "ui_node_port": find_service_port(ui, "http").get("nodePort") if ui else None,
        "ranges": range_state,
        "ranges_whole": None if range_state is None else range_state == "whole",
        "single_replica": observed.keeps_single_copy,
    }


def format_current_operation(observed: Observed) -> str:
    """Return name, step and progress of the operation under way, for the message to a run that it blocks."""
    operation = observed.journal.operation
    name_and_step = " ".join(filter(None, (operation.name, operation.step)))
    return ", ".join(filter(None, (name_and_step, format_replicas_left_to_move(operation))))


def format_replicas_left_to_move(operation: Operation) -> str:
    """Return how many replicas still have to move off a leaving node, as text; "" if no node is leaving."""
    moving = operation.moving
    return f"{moving['left']} of {moving['first']} replicas left" if {"left", "first"} <= set(moving) else ""
