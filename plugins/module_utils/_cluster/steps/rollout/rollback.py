# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Rolls back an upgrade or a change of options that failed."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ...._common.errors import Reason, TaskError
from ...._kube.masking import mask_env_secrets, restore_env_secrets
from ...context.context import Context
from ...plan.step import Step
from ...plan.step_kinds import Trait
from ...spec.allowed_values import parse_option
from ...spec.options import OPTIONS
from ...spec.spec import Spec
from ...state.journal import INTERRUPTING_OPERATIONS, UNFINISHED_OUTCOMES, Journal, Operation
from ...state.observed import Observed
from ...state.records import EarlierCluster, Rollback

# Reasons for which a rollback begins: the pod failed to start with its new image or options. A rollback does not help
# against other failures.
ROLLBACK_REASONS = (
    Reason.IMAGE_PULL, Reason.CONTAINER_CRASH, Reason.CONTAINER_CONFIG, Reason.BUILD, Reason.TIMEOUT, Reason.UNSCHEDULABLE, Reason.VOLUME_MOUNT,
)  # fmt: skip


def find_image_and_options_for_rollback(
    observed: Observed, journal: Journal, operation_name: str, spec: Spec
) -> EarlierCluster:
    """Return the image and options to which a rollback of this operation returns.

    They were in force when it began, perhaps in an earlier run. Secrets in environment variables are only included if
    the operation changes them. Otherwise the pods still have them.
    """
    operation, options = journal.operation, observed.stored_options
    earlier_operation = next((item for item in reversed(journal.history) if item.name == operation_name), None)
    noted_origin = (operation.name == operation_name and operation.origin) or (
        earlier_operation and earlier_operation.outcome in UNFINISHED_OUTCOMES and earlier_operation.origin
    )
    if not options.get("env") or options["env"] == spec.env:  # the operation does not change environment variables
        return noted_origin or {"image": observed.image, "options": mask_env_secrets(options)}
    if not noted_origin:
        return {"image": observed.image, "options": options}
    return {**noted_origin, "options": restore_env_secrets(noted_origin.get("options") or {}, options["env"])}


def _operation_to_roll_back(journal: Journal) -> Operation:
    """Return the current operation, or the one that it has suspended if it only repairs or maintains a node."""
    operation = journal.operation
    return operation.within if operation.within and operation.name in INTERRUPTING_OPERATIONS else operation


def find_rollback_of_this_run(ctx: Context) -> Rollback:
    """Return the journal's note about the rollback that this run is doing; {} if it is doing none."""
    noted = _operation_to_roll_back(ctx.observed.journal).undoing
    if not noted or noted.get("run") not in (ctx.call.run_id, ctx.resumed_rollback_id):
        return {}
    resumed: Rollback = {**noted, "run": ctx.call.run_id}
    resumed.pop("paused", None)
    return resumed


def begin_rollback_if_possible(ctx: Context, step: Step, error: TaskError) -> Spec | None:
    """Note in the journal that a rollback begins, and return the earlier spec. Return None if that is impossible.

    If the earlier release could not read the data, add that to the error's remedy.
    """
    from . import release_gates

    journal = ctx.observed.journal
    origin = journal.operation.origin
    is_failed_restart = step.has(Trait.RESTARTS_PODS) and step.pod and error.reason in ROLLBACK_REASONS
    if ctx.spec.on_failure != "rollback" or not is_failed_restart or not origin or journal.operation.undoing:
        return None
    if obstacle := release_gates.explain_impossible_rollback(ctx, origin["image"] or ctx.spec.image):
        error.add_remedy(f"Correct the cause and run the upgrade again. It was not rolled back: {obstacle}")
        return None
    ctx.report_progress(f"{step.id} failed ({error.reason}): rolling back to {origin['image']}")
    cause: Rollback = {
        "run": ctx.call.run_id,
        "reason": error.reason,
        "msg": error.msg,
        "step": step.id,
        "node": error.facts.get("node"),
        "target": _requested_image_and_options(ctx.spec),
    }
    ctx.write_journal(replace(journal, operation=replace(journal.operation, undoing=cause)))
    return build_spec_for_rollback(ctx.spec, ctx.observed.journal)


def _requested_image_and_options(spec: Spec) -> dict[str, t.Any]:
    """Return the image and the pod options that the user has requested, without secrets."""
    requested = {option.name for option in OPTIONS if option.scope == "template"} & spec.requested
    options = mask_env_secrets(spec.options_to_record())
    return {"image": spec.image, **{name: value for name, value in options.items() if name in requested}}


def find_rollback_to_continue(spec: Spec, observed: Observed, run_id: str) -> Rollback:
    """Return the journal's note of the rollback that this run continues; {} if there is none.

    A run continues the rollback that one of its earlier calls began. It also continues that of an earlier run that ran
    out of time, if it asks for the same image and options. After a run that was killed, the options of the new run
    apply: perhaps it was killed to correct them.
    """
    undoing = _operation_to_roll_back(observed.journal).undoing
    is_requested = (
        undoing.get("paused")
        and spec.on_failure == "rollback"
        and mask_env_secrets(undoing.get("target") or {}) == _requested_image_and_options(spec)
    )
    return undoing if is_requested or undoing.get("run") == run_id else {}


def record_rollback_ran_out_of_time(ctx: Context) -> None:
    """Note in the journal that a rollback ran out of time, so that a later run can continue it."""
    journal = ctx.observed.journal
    undoing: Rollback = {**journal.operation.undoing, "paused": True}
    ctx.write_journal(replace(journal, operation=replace(journal.operation, undoing=undoing)))


def build_spec_for_rollback(spec: Spec, journal: Journal) -> Spec:
    """Return the spec with the image and pod options from before the current operation."""
    origin = _operation_to_roll_back(journal).origin
    noted = restore_env_secrets(origin.get("options") or {}, spec.env or {})
    values = {
        option.name: parse_option(option, noted[option.name]) if option.name in noted else option.default
        for option in OPTIONS
        if option.scope == "template" and noted  # without noted options, the current ones stay
    }
    values["image"] = origin.get("image") or spec.image
    changed = {name for name, value in values.items() if value != spec.values[name]}
    return Spec(spec.requested | changed, {**spec.values, **values, "pause_after": 0})
