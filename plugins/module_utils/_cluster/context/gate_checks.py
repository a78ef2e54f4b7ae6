# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Checks the gates of a step, and waits for those that may still pass."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common.errors import Reason, Refusal, TaskError
from ..._common.log import log_ignored_error
from ..._common.remedy import Remedy
from ..gates import replicas
from ..gates.gate import Gate, mark_waived_gates, select_failed_gates
from ..plan.step import Step
from ..state.replica_check import LoadedBackup, ReplicaCheck, describe_coverage, describe_repair
from ..state.revisions import is_processed_by_controller
from ..state.verdict import DONE, Verdict
from .context import Context

# Gates that never pass with the same options, so that resuming the run cannot help.
_PERMANENT_REFUSALS = (
    "nodes_needed",
    "zone_constraints",
    "version_path",
    "rolling_proven",
    "series_readable",
    "snapshot_possible",
    "template_expected",
    "never_initialised",
    "confirmed",
    "protected",
)


def wait_for_gates(ctx: Context, evaluate_gates: t.Callable[[], t.Sequence[Gate]], step: Step) -> None:
    """Wait until all gates of a step hold or are waived. Raise a Refusal if waiting cannot help, or has timed out.

    `evaluate_gates` returns the gates for the newest state of the cluster; [] if the step needs none.
    """
    from .waiting import wait_until_done

    def refresh_state_and_judge_gates() -> Verdict:
        ctx.refresh_database_nodes()
        if _is_statefulset_controller_behind(ctx):
            if ctx.observed.journal.recreate:
                cause = f"an interrupted run has deleted StatefulSet {ctx.names.name}, to create it again"
                raise Refusal(cause, Reason.INTERRUPTED, "Run playbook deploy first.", remedies=[Remedy("deploy")])
            # Until then its status has the old revision, with which every pod seems to be up to date.
            ctx.refresh_observed_state()
            return Verdict.not_yet("the StatefulSet controller has not seen the new template yet")
        gates = mark_waived_gates(evaluate_gates(), ctx.spec.waive)
        ctx.run_progress = replace(ctx.run_progress, gates=tuple(gate.to_progress_entry() for gate in gates))
        refuse_failed_gates(ctx, [gate for gate in gates if not gate.may_pass_later], step)
        if failed := select_failed_gates(gates):
            gate = failed[0]
            return Verdict.not_yet(
                f"gate {gate.name}: {gate.sentence}", kind=gate.progress_detection_key, may_last=gate.may_last
            )
        ctx.handover.proven |= {gate.name: f"{gate.value}{' (waived)' if gate.waived else ''}" for gate in gates}
        return DONE

    try:
        wait_until_done(ctx, refresh_state_and_judge_gates, step.id, poll_seconds=3.0)
    except TaskError as error:
        if error.reason != Reason.TIMEOUT or _is_statefulset_controller_behind(ctx):
            raise
        log_ignored_error()
        ctx.refresh_observed_state()  # also reads the Kubernetes nodes, which may be the cause
        refuse_failed_gates(ctx, evaluate_gates(), step)
    ctx.raise_if_lock_lost()  # this machine may have slept since the gates were evaluated, and the step writes next


def _is_statefulset_controller_behind(ctx: Context) -> bool:
    """Return whether the StatefulSet controller has not processed the newest template yet."""
    return ctx.observed.statefulset is not None and not is_processed_by_controller(ctx.observed.statefulset)


def _list_remedies(ctx: Context, gate: Gate) -> list[Remedy]:
    """Return the remedies of a failed gate. Those that waive it keep the waivers of this run."""
    remedies = [
        replace(remedy, variables={**remedy.variables, "waive": [*ctx.spec.waive, *remedy.variables["waive"]]})
        if "waive" in remedy.variables
        else remedy
        for remedy in gate.remedies
    ]
    return remedies or [Remedy(first=gate.sentence)]


def refuse_failed_gates(ctx: Context, gates: t.Sequence[Gate], step: Step) -> None:
    """Raise a Refusal if a gate neither holds nor is waived."""
    judged = mark_waived_gates(gates, ctx.spec.waive)
    failed = select_failed_gates(judged)
    if not failed:
        return
    gate = failed[0]
    raise Refusal(
        f"refused {step.id}: gate {gate.name}: {gate.sentence}",
        gate.name,
        gate.remedy,
        remedies=_list_remedies(ctx, gate),
        step=step.id,
        node=step.pod,
        gates=[item.to_module_result() for item in judged],
        resumable=gate.name not in _PERMANENT_REFUSALS,
    )


def end_with_replica_check(
    ctx: Context, check: ReplicaCheck, achieved: str, waive: t.Collection[str], loaded: LoadedBackup | None = None
) -> None:
    """Say what was compared. Raise TaskError with the repair if a replica is damaged or suspect."""
    if not check:
        return
    ctx.report_progress(f"replicas {check.answer}: {describe_coverage(check)}")
    gate = replicas.check_replicas_are_equal(check, ctx.observed)
    if select_failed_gates(mark_waived_gates([gate], waive)):
        sentence, repair = describe_repair(check, ctx.observed, loaded)
        cause = f"{achieved}, but {gate.sentence}"
        advice = f"{sentence} {repair.format_command()}"
        raise TaskError(cause, gate.name, advice, remedies=[repair], gates=[gate.to_module_result()])
