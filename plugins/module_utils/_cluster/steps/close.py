# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Ends operations in the journal that no run has ended."""

from __future__ import annotations

from dataclasses import replace

from ..._common.times import format_utc
from ..context.context import Context
from ..plan.step import CloseOperationStep, Step
from ..plan.step_kinds import Kind
from ..spec.operation_names import OperationName
from ..state.journal import NODE_OPERATIONS, Journal, Outcome
from .part import Part


def close_operation_left_open_in_journal(ctx: Context, step: Step) -> None:
    """End an operation in the journal whose run was killed right after its last step.

    Also remove pods from the journal's lists of leaving and replaced pods if there is nothing left to do for them.
    """
    step_times, ctx.handover.times = ctx.handover.times, []
    if isinstance(step, CloseOperationStep):
        journal = _end_node_operation(ctx.observed.journal.add_completed_steps(step_times), step)
    else:
        journal = build_journal_without_stale_pods(ctx).add_completed_steps(step_times)
        # An upgrade with nothing left to do was given up if its image is not the one in use.
        is_upgrade = journal.operation.name == OperationName.UPGRADE
        given_up = is_upgrade and journal.operation.image not in (None, ctx.observed.image)
        journal = journal.end_operation(format_utc(), Outcome.UNDONE if given_up else Outcome.DONE).end_pod_replacement(
            step.pod
        )
    ctx.write_journal(journal)


def _end_node_operation(journal: Journal, step: CloseOperationStep) -> Journal:
    """Return the journal with the current decommission, recommission or replacement marked as done.

    If the pod stays, cancel its removal. If no other pod is leaving then, also end the scale in.
    """
    if journal.operation.name in NODE_OPERATIONS:
        journal = journal.end_operation(format_utc(), Outcome.DONE)
    if not step.pod_stays or step.pod not in journal.leaving_pods:
        return journal
    journal = journal.cancel_pod_removal(step.pod)
    is_scale_in_undone = journal.operation.name == OperationName.SCALE_IN and not journal.leaving_pods
    return journal.end_operation(format_utc(), Outcome.UNDONE) if is_scale_in_undone else journal


def build_journal_without_stale_pods(ctx: Context) -> Journal:
    """Return the journal without leaving pods and replacements for which nothing is left to do.

    A leaving pod is removed from the list if it is gone, or if it is wanted again and its node is active. If its node
    is still marked as leaving, or unknown because the database does not answer, the pod stays in the list, so that a
    later run can make the node active again. A replacement is removed if its pod is gone.
    """
    journal, expected = ctx.observed.journal, ctx.observed.expected_pods()
    for pod in journal.leaving_pods:
        node = ctx.observed.database_node_of(pod)
        stays = pod in expected[: ctx.spec.replicas] and node is not None and not node.is_decommissioning
        if stays or pod not in expected:
            journal = journal.remove_from_leaving_pods(pod)
    for pod in set(journal.replacing).difference(expected):
        journal = journal.end_pod_replacement(pod)
    return replace(journal, leaving={**journal.leaving, "replicas": ctx.spec.replicas}) if journal.leaving else journal


PARTS = {
    Kind.CLOSE: [Part(close_operation_left_open_in_journal)],
    Kind.RECHECK: [],  # every run with a step ends with these checks
}
