# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Handles clusters that keep only one copy of all data (`start-single-replica`). Pure.

With KWDB 3.2.1, inserts fail and queries hang while any node is down, and nothing answers while the first node is down.
A rolling restart would be one outage after the other, so all pods restart together. No node can leave, because the
database does not move its data to other nodes.
"""

from __future__ import annotations

import typing as t

from ..._common.errors import Reason, Refusal
from ..._common.remedy import build_confirmation
from ..._common.wording import pluralize, user_option_name
from ..spec.operation_names import OperationName, parse_operation_name
from ..spec.spec import Spec
from ..state.observed import Observed
from ..state.releases import is_upgrade_stuck
from .step import RestartStep, Step
from .step_kinds import Kind, Trait

LOST_DISK_WARNING = "a lost disk is lost data"
OUTAGE_NOTICE = "THE WHOLE CLUSTER STOPS for about half a minute, then all pods start together"


def is_full_restart_interrupted(observed: Observed) -> bool:
    """Return whether an earlier run has stopped all pods and was interrupted before they were back."""
    return observed.journal.switching.get("kind") == Kind.FULL_STOP


def plan_restart_of_all_pods_at_once(
    spec: Spec, observed: Observed, steps: t.Sequence[RestartStep], operation: OperationName
) -> list[RestartStep]:
    """Return the step that restarts all pods at once. Raise Refusal if `pause_after` is set.

    An upgrade that is stuck has passed its pause, and must be completed whatever that option says.
    """
    if spec.pause_after and not is_upgrade_stuck(observed):
        problem = f"all nodes of {spec.name} restart together, so the run cannot pause after some of them"
        explanation = f"{user_option_name('pause_after')}: {problem}"
        raise Refusal(explanation, Reason.INVALID_OPTION, "Leave it out.", option="pause_after", resumable=False)
    options, nodes_to_pull = (steps[0].options, steps[0].pre_pull) if steps else ((), ())
    summary = (
        f"{observed.image} → {spec.image}"
        if operation == OperationName.UPGRADE
        else ", ".join(options) or "new template"
    )
    # After the template is written, only the journal knows that this is an upgrade.
    operation = parse_operation_name(observed.journal.switching.get("operation", ""), operation)
    title = f"{summary}: {OUTAGE_NOTICE}"
    if is_full_restart_interrupted(observed):
        title = "was interrupted: all pods start with the new template"
    elif is_upgrade_stuck(observed):
        title = f"the old pods crash and the database is down: all of them start with {spec.image} at once"
    elif operation == OperationName.UPGRADE and observed.image == spec.image:
        title = f"the rest of the upgrade to {spec.image}: {OUTAGE_NOTICE}"
    requested = any(step.requested for step in steps)
    return [
        RestartStep(
            Kind.FULL_STOP,
            spec.name,
            title=title,
            operation=operation,
            requested=requested,
            options=options,
            pre_pull=nodes_to_pull,
        )
    ]


def refuse_node_removal_or_unconfirmed_outage(spec: Spec, observed: Observed, steps: t.Sequence[Step]) -> None:
    """Raise Refusal if a cluster with a single copy of its data would lose a node, or stop without a confirmation."""
    if not observed.keeps_single_copy:
        return
    forbidden_step = next((step for step in steps if step.has(Trait.NEEDS_COPIES)), None)
    if forbidden_step is not None:
        raise build_node_removal_refusal(observed, forbidden_step.id)
    outage_steps = [step for step in steps if step.has(Trait.OUTAGE_WITHOUT_COPIES)]
    is_confirmed = spec.confirm == spec.name or is_full_restart_interrupted(observed)
    if not outage_steps or is_confirmed or not any(map(observed.is_serving, observed.pods)):
        return
    outage = (
        f"stop all {observed.replicas} nodes of {spec.name} together, for about half a minute"
        if any(isinstance(step, RestartStep) for step in outage_steps)
        else f"restart {pluralize(len(outage_steps), 'node')} of {spec.name}, one after the other"
    )
    explanation = f"{user_option_name('confirm')}: this would {outage}. No node has a copy of another one's data"
    remedy = (
        "Inserts fail during that time, and may be stored in part: let applications repeat them. To confirm this, "
        f"give {spec.name!r}"
    )
    raise Refusal(
        explanation,
        Reason.INVALID_OPTION,
        remedy,
        remedies=[build_confirmation(spec.name)],
        option="confirm",
        resumable=False,
    )


def build_node_removal_refusal(observed: Observed, requested_change: str) -> Refusal:
    """Return the refusal to remove a node from a cluster that keeps a single copy of its data."""
    return Refusal(
        f"{requested_change} would take a node away, but {observed.names.name} keeps one copy of everything, so the "
        "data of that node would be lost",
        Reason.SINGLE_REPLICA,
        "To have fewer nodes, create another cluster with fewer nodes and restore a backup there (playbooks backup, "
        "deploy and restore).",
        resumable=False,
    )


def build_replacement_refusal(observed: Observed, pod: str) -> Refusal:
    """Return the refusal to replace a lost node, because no other node has its data."""
    return Refusal(
        f"{observed.names.name} keeps one copy of everything, so no other node has the data of {pod}",
        Reason.SINGLE_REPLICA,
        "Bring its disk back. If that is impossible, restore a backup: run playbook remove, then deploy, then restore.",
        resumable=False,
    )


def warn_of_missing_backup_schedule(spec: Spec) -> tuple[str, ...]:
    """Return a warning if the cluster has no backup schedule, because only backups protect its data."""
    if not spec.single_replica or spec.backup_schedule:
        return ()
    risk = f"{spec.name} keeps one copy of everything: {LOST_DISK_WARNING}, and there is no schedule for backups."
    return (f"{risk} Set {user_option_name('backup_schedule')}, such as daily 02:30.",)


def describe_risks_of_single_copy(observed: Observed) -> str:
    """Return the status text on the risks of keeping a single copy of the data; "" for a replicated cluster."""
    outage = f"while one of the {observed.replicas} nodes is down, queries hang"
    risks = f"one of everything: {LOST_DISK_WARNING}, and {outage}. No node can leave"
    return risks if observed.keeps_single_copy else ""
