# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the steps that bring a cluster into the requested state. Pure."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common.errors import InputError, Reason, Refusal
from ..._common.remedy import Remedy
from ..._common.types import Object
from ..._common.wording import pluralize, user_option_name
from ..._engine.profiles import Profile
from ..._sql.objects.change import Change, refuse_unconfirmed_deletion
from ..gates.disruption import check_rollout_finished
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state.engine_health import EngineHealth
from ..state.journal import NODE_OPERATIONS
from ..state.kube_nodes import zones_by_kube_node
from ..state.lost_majority import check_majority
from ..state.not_serving import describe_pods_that_lost_their_data
from ..state.observed import Observed, are_all_pods_serving
from ..state.power_failure import Syncing
from ..state.replica_findings import has_unchecked_wait
from ..state.way_back import build_end_of_maintenance
from . import (
    backup_schedule,
    cert_manager,
    certificates,
    exposure,
    kept_options,
    locality,
    machines,
    objects,
    rollout,
    scale,
    security,
    single_replica,
    store_place,
)
from .deferred import list_deferred_steps
from .durability import plan_durability, plan_uncompared_change, warn_of_overriding_settings, warn_of_release
from .headline import format_headline
from .idle_options import warn_of_idle_options
from .interrupted import find_interrupted_step, join_with_interrupted_step, plan_interrupted_step
from .plan import Plan, add_resume_step, exclude_disallowed_steps, refuse_steps_during_pause
from .rollout import plan_rollout
from .spread import plan_range_split_setting
from .step import Changes, LoginStep, Step, VolumeStep
from .step_kinds import Kind, Trait
from .updates import mark_updates
from .volumes import claims, identity, lost_volumes, make, migration, missing_directories, placement, resize
from .zone_forecast import foresee_zone_loss


def plan_cluster(
    spec: Spec,
    observed: Observed,
    profile: Profile,
    *,
    kube_nodes: t.Sequence[Object] | None,
    can_expand_volumes: bool = True,
    volumes_only: bool = False,
    sql_changes: t.Sequence[Change] = (),
    login_steps: t.Sequence[LoginStep] = (),
    program_version: str = "",
    health: EngineHealth | None = None,
    syncing: Syncing | None = None,
) -> Plan:
    """Return the plan that leads from the observed state `observed` to the requested state `spec`.

    Raise TaskError if a requested change is not possible or not allowed.

    Args:
        kube_nodes: the Kubernetes nodes; None if the account may not list them.
        can_expand_volumes: whether the storage class of the claims can expand volumes.
        volumes_only: whether only volumes are to be created. The plan then does not wait for pods.
        sql_changes: the SQL objects that differ from what the options declare.
        login_steps: the steps for the Secrets of declared users.
        program_version: the version that the pods of scheduled backups should run.
        health: the ranges, if pods may restart together.
        syncing: the settings and mounts that the durability depends on.
    """
    changes: Changes = {}
    _refuse_impossible_changes(spec, observed)
    exposure.refuse_unenforced_sources(spec)
    store_place.refuse_template_without_store(spec, observed)

    repairs = _plan_repairs(spec, observed, profile, changes)
    switch = security.plan_security_switch(spec, observed, changes)
    repairs, after_switch = security.split_steps_before_and_after_switch(switch, repairs)
    new_volumes = make.plan_volumes_for_new_pods(spec, observed, kube_nodes, changes)
    volume_rows = placement.build_volume_table(spec, observed, new_volumes, zones_by_kube_node(kube_nodes))
    early_removals = _plan_removal_of_empty_pods(spec, observed, changes)
    steps = [
        *early_removals,
        *new_volumes,
        *locality.plan_topology_configmap(spec, observed, volume_rows, kube_nodes, changes),
        *_plan_statefulset_creation(spec, observed, kube_nodes, changes),
        *_plan_initialization(spec, observed),
        *plan_range_split_setting(spec, observed, changes),
        *plan_durability(spec, observed, syncing, changes),
        *switch,
        *certificates.plan_application_user(spec, observed, changes),
        *after_switch,
    ]
    held_steps: list[Step] = []
    if observed.statefulset is None:  # for pods that the new StatefulSet adopts
        steps += claims.plan_replacement_of_deleted_claims(spec, observed)
    elif not switch:
        node_steps, held_steps = _plan_scaling_and_rollout(spec, observed, profile, can_expand_volumes, changes, health)
        steps += [step for step in node_steps if step not in early_removals]
    repairs = _omit_recommissioning_before_renewal(spec, repairs, steps)
    resumed = plan_interrupted_step(spec, observed, [*repairs, *steps])
    steps = _omit_included_steps([*repairs, *join_with_interrupted_step(observed, resumed, steps)])
    if observed.statefulset is not None:
        steps += _plan_final_wait_and_cleanup(spec, observed, steps, volumes_only)
        if observed.initialized and not held_steps:
            steps += rollout.plan_upgrade_finalization(spec, observed, profile, steps)
    steps += [] if volumes_only else plan_uncompared_change(spec, observed, syncing, steps)
    steps += _plan_sql_objects_and_logins(observed, sql_changes, login_steps, changes)
    steps += identity.plan_acceptance_of_other_database(spec, observed)
    steps += [] if volumes_only or held_steps else identity.plan_recording_releases(spec, observed, steps)
    steps += backup_schedule.plan_backup_program_update(spec, observed, program_version, steps)
    steps, updates = mark_updates(spec, observed, steps, changes, program_version)
    steps, paused_steps = _postpone_steps_if_paused(spec, observed, steps, changes)

    plan = Plan(
        headline="",
        steps=tuple(steps),
        remaining=(*paused_steps, *held_steps, *list_deferred_steps(spec)),
        changes=changes,
        updates=updates,
        held=bool(held_steps) and not paused_steps,
        placement=tuple(volume_rows) if any(isinstance(step, VolumeStep) for step in new_volumes) else (),
        waiting=tuple(missing_directories.list_possibly_missing_directories(spec, observed)),
        kept=() if volumes_only else kept_options.find_options_kept_from_earlier_runs(spec, observed),
        paused=bool(paused_steps),
        zones="" if volumes_only else foresee_zone_loss(spec, observed, volume_rows, kube_nodes),
        warnings=tuple(_list_warnings(spec, observed, profile, steps, kube_nodes, volumes_only)),
    )
    plan = add_resume_step(spec, observed, plan)
    frozen_size = 0 if early_removals else _find_frozen_size(spec, observed)
    plan = exclude_disallowed_steps(plan, spec, is_degraded=_is_degraded(observed), frozen_size=frozen_size)
    plan = _refuse_or_warn_of_risks(spec, observed, plan, switch, sql_changes)
    return _add_last_waits_and_headline(spec, observed, plan, held_steps, volumes_only)


def _is_degraded(observed: Observed) -> bool:
    is_node_missing = any(node.is_decommissioning or not node.is_up for node in observed.member_nodes())
    return observed.initialized and (is_node_missing or bool(observed.unready_pods))


def _find_frozen_size(spec: Spec, observed: Observed) -> int:
    """Return the number of nodes if a staying pod is down, so that the gates let no other leave; otherwise 0."""
    is_staying_pod_down = set(observed.expected_pods()[: spec.replicas]).intersection(observed.unready_pods)
    return observed.replicas if observed.initialized and is_staying_pod_down else 0


def _plan_repairs(spec: Spec, observed: Observed, profile: Profile, changes: Changes) -> list[Step]:
    """Return the steps for objects, certificates, claims and volumes. They come first: pods may need them to start."""
    steps = [
        *claims.plan_rescue_of_deleted_claims(spec, observed),
        *resize.plan_claim_template(spec, observed, changes),
        *scale.plan_recommissioning(spec, observed),
        *objects.plan_objects(spec, observed, profile, changes),
        *certificates.plan_certificates(spec, observed, changes),
    ]
    if observed.statefulset is not None:
        steps += claims.plan_replacement_of_deleted_claims(spec, observed)
    return [*steps, *lost_volumes.plan_recreation_of_deleted_volumes(spec, observed)]


def _omit_recommissioning_before_renewal(spec: Spec, repairs: list[Step], steps: t.Sequence[Step]) -> list[Step]:
    """Let the node go on leaving whose volume is replaced next. Otherwise its data would move back and away again."""
    renewal = next((step for step in steps if step.kind == Kind.RENEW and step.operation in spec.operations), None)
    return [step for step in repairs if not (renewal and step.has(Trait.KEEPS_NODE) and step.pod == renewal.pod)]


def _omit_included_steps(steps: t.Sequence[Step]) -> list[Step]:
    planned_kinds = {step.kind for step in steps}
    return [step for step in steps if step.kind_properties.included_in not in planned_kinds]


def _plan_sql_objects_and_logins(
    observed: Observed, sql_changes: t.Sequence[Change], login_steps: t.Sequence[LoginStep], changes: Changes
) -> list[Step]:
    """Return steps that are not marked as requested, so that a run such as a scale out leaves them to a later one."""
    for change in sql_changes:
        changes.update(change.diff)
    if not observed.is_silent:
        changes.update({f"Secret/{step.subject}": step.diff for step in login_steps})
    operation = OperationName.RECONFIGURE if observed.initialized else OperationName.INITIALIZE
    return [
        *(Step(Kind.SQL, change.id, title=change.title, operation=operation) for change in sql_changes),
        *login_steps,
    ]


def _list_warnings(
    spec: Spec,
    observed: Observed,
    profile: Profile,
    steps: t.Sequence[Step],
    kube_nodes: t.Sequence[Object] | None,
    volumes_only: bool,
) -> list[str]:
    warnings = [
        *cert_manager.warn_of_failed_renewals(observed),
        *objects.warn_of_unreadable_app_secret(spec, observed),
        *objects.warn_of_unusual_node_ports(spec, steps),
        *objects.warn_of_open_http_port(spec, profile),
        *exposure.warn_of_hidden_client_addresses(spec),
        *backup_schedule.warn_of_expiring_token(spec, observed),
        *machines.warn_of_too_few_kube_nodes(spec, observed, kube_nodes),
    ]
    if not volumes_only:
        warnings += single_replica.warn_of_missing_backup_schedule(spec)
        warnings += warn_of_release(spec, observed)
        warnings += warn_of_idle_options(spec, observed, steps)
        warnings += warn_of_overriding_settings(spec, observed)
    return [*warnings, *describe_pods_that_lost_their_data(observed).values()]


def _refuse_or_warn_of_risks(
    spec: Spec, observed: Observed, plan: Plan, switch: t.Sequence[Step], sql_changes: t.Sequence[Change]
) -> Plan:
    """Raise Refusal if an allowed step is unsafe or not confirmed. Return the plan with further warnings."""
    warnings = scale.refuse_or_warn_of_unconfirmed_scale_in(spec, observed, plan.steps)
    allowed = {step.subject for step in plan.steps if step.kind is Kind.SQL}
    allowed_changes = [change for change in sql_changes if change.id in allowed]
    refuse_unconfirmed_deletion(allowed_changes, spec.confirm, spec.name)
    security.refuse_unsafe_security_switch(spec, observed, switch, plan.steps)
    # Also for remaining steps: a restart records all options, and the next run would take the opening for confirmed.
    exposure.refuse_unconfirmed_opening(spec, observed, (*plan.steps, *plan.remaining))
    single_replica.refuse_node_removal_or_unconfirmed_outage(spec, observed, plan.steps)
    migration.refuse_unconfirmed_migration(spec, observed, plan.steps)
    claims.refuse_loss_of_terminating_volumes(observed, plan.steps)
    plan = plan.with_early_warnings(kept_options.warn_of_abandoned_change(spec, observed, plan.steps))
    return plan.with_warnings(*warnings)


def _add_last_waits_and_headline(
    spec: Spec, observed: Observed, plan: Plan, held_steps: t.Sequence[Step], volumes_only: bool
) -> Plan:
    steps = [*plan.steps]
    # The step that waits for pods may be missing now, because its operation is not allowed in this run.
    if not plan.paused and not observed.paused_by and not volumes_only:
        steps += _plan_wait_for_pods(observed, steps)
    steps += objects.plan_wait_for_node_port(observed, steps)
    headline = format_headline(spec, observed, steps, held_steps if plan.held else ())
    return replace(plan, headline=headline, steps=tuple(steps))


def _plan_statefulset_creation(
    spec: Spec, observed: Observed, kube_nodes: t.Sequence[Object] | None, changes: Changes
) -> list[Step]:
    """Return the step that creates the StatefulSet, or that changes its template before the cluster is initialised."""
    if observed.statefulset is None:
        scale.refuse_fewer_replicas_than_pods_or_volumes(spec, observed)
        adopted = ", with the pods that run already" if observed.pods else ""
        title = f"{pluralize(spec.replicas, 'pod')} of {spec.image}{adopted}"
        changes[f"StatefulSet/{spec.name} spec.replicas"] = (None, spec.replicas)
        changes[f"StatefulSet/{spec.name} image"] = (None, spec.image)
    elif not observed.initialized and (rollout.list_outdated_pods(spec, observed) or observed.image != spec.image):
        # There is no data to protect yet, and a cluster whose pods crash could never be initialised.
        title = "not initialised yet, all pods get the new template at once"
        changes[f"StatefulSet/{spec.name} image"] = (observed.image, spec.image)
    else:
        scale.refuse_too_few_nodes_for_anti_affinity(spec, observed, kube_nodes)
        return []
    return [Step(Kind.CREATE, f"StatefulSet/{spec.name}", title=title, operation=OperationName.CREATE, requested=True)]


def _plan_removal_of_empty_pods(spec: Spec, observed: Observed, changes: Changes) -> list[Step]:
    """Return the steps that remove surplus pods without data, for which the initialisation or a gate would wait."""
    if observed.statefulset is None or spec.replicas >= observed.replicas:
        return []
    steps = scale.plan_scale_in(spec, observed, changes)
    if not observed.initialized:
        return [] if observed.journal.initializing else steps
    node = observed.database_node_of(steps[0].pod)
    is_emptied = node is not None and node.is_decommissioning and not node.gossiped_replicas
    return steps[:1] if is_emptied and observed.journal.was_decommissioned(steps[0].pod) else []


def _plan_initialization(spec: Spec, observed: Observed) -> list[Step]:
    """Return the step that initialises the cluster, or that records an earlier initialisation in the journal.

    If neither is needed, return a step that waits for the pods of a new StatefulSet.
    """
    interrupted = find_interrupted_step(spec, observed)
    if (not observed.initialized and not spec.single_node) or (interrupted and interrupted.kind is Kind.INITIALIZE):
        return [
            Step(Kind.INITIALIZE, title=f"once, at {observed.names.pod_name(0)}", operation=OperationName.INITIALIZE)
        ]
    if not observed.journal.initialized:
        existing = "a cluster that was initialised before"
        single = "the single node, which needs no init"
        title = f"wait until it serves, and record the id of {existing if observed.initialized else single}"
        return [Step(Kind.REMEMBER, title=title, operation=OperationName.INITIALIZE)]
    return (
        [] if observed.statefulset is not None else [Step(Kind.SETTLE, title="wait until every pod is ready and live")]
    )


def _plan_scaling_and_rollout(
    spec: Spec,
    observed: Observed,
    profile: Profile,
    can_expand_volumes: bool,
    changes: Changes,
    health: EngineHealth | None,
) -> tuple[list[Step], list[Step]]:
    """Return the steps that enlarge, remove, restart and add nodes, and the steps that are left for a later run.

    If `pause_after` interrupts a rollout, new nodes have to wait for its end, too.
    """
    steps = [
        *identity.plan_store_identity_corrections(spec, observed),
        *resize.plan_migration(spec, observed, changes),
        *resize.plan_larger_claims(spec, observed, can_expand_volumes, changes),
        *scale.plan_scale_in(spec, observed, changes),
    ]
    restarts, held_steps = plan_rollout(spec, observed, profile, changes, health) if observed.initialized else ([], [])
    if restarts and not held_steps and not check_rollout_finished(observed).holds:
        # No node may get an empty volume before an earlier rollout has ended.
        restarts += [step for step in steps if step.kind is Kind.RENEW]
        steps = [step for step in steps if step.kind is not Kind.RENEW]
    scale_outs = scale.plan_scale_out(spec, observed, changes)
    if held_steps:
        return [*steps, *restarts], [*held_steps, *scale_outs]
    return [*steps, *restarts, *scale_outs], []


def _plan_final_wait_and_cleanup(
    spec: Spec, observed: Observed, earlier_steps: t.Sequence[Step], volumes_only: bool
) -> list[Step]:
    """Return the last steps of a plan: wait for pods that are down, and clean up after earlier runs."""
    final_steps = [] if volumes_only else _plan_wait_for_pods(observed, earlier_steps)
    if final_steps:
        final_steps += identity.plan_recording_identities_after_join(spec, observed)
    if (window := observed.journal.window) and are_all_pods_serving(observed):
        kube_node = window.get("node")
        earlier_value = window.get("was")
        title = f"the setting that was raised for the maintenance of {kube_node} goes back to {earlier_value}"
        final_steps.append(Step(Kind.RESTORE, "window", title=title))
    unfinished_operation = observed.journal.operation.name
    staying_pods = [pod for pod in observed.journal.leaving_pods if pod in observed.expected_pods()[: spec.replicas]]
    is_over = unfinished_operation and unfinished_operation not in NODE_OPERATIONS
    has_work = any(_may_continue_operation(spec, step, unfinished_operation) for step in (*earlier_steps, *final_steps))
    if (is_over or staying_pods) and not has_work:
        title = f"{', '.join(staying_pods)} will not leave: the scale in of an earlier run is called off"
        final_steps.append(
            Step(Kind.CLOSE, title=f"{unfinished_operation} of an earlier run is over" if is_over else title)
        )
    return final_steps


def _may_continue_operation(spec: Spec, step: Step, operation: str) -> bool:
    """Return whether an unfinished operation has to stay in the journal until this step.

    It need not wait for a harmless step that this run leaves to another operation, such as the switch to a new CA.
    """
    is_left_to_other = step.operation not in (*spec.operations, operation)
    return bool(step.operation) and not (is_left_to_other and step.has(Trait.HARMLESS))


def _postpone_steps_if_paused(
    spec: Spec, observed: Observed, steps: list[Step], changes: Changes
) -> tuple[list[Step], list[Step]]:
    """Return the steps that this run may do if the cluster is paused, and those that wait for the end of the pause.

    Also add the step that begins the pause. Raise Refusal (reason `paused`) if the user asked for a step that
    has to wait.
    """
    desired = spec.paused if "paused" in spec.requested else None
    key = f"StatefulSet/{spec.name} paused"
    if desired and observed.statefulset is None:
        raise InputError("paused", "there is no cluster yet, so it cannot be paused; leave it out")
    if desired:
        changes.clear()
        if observed.paused_by:
            return [], steps
        changes[key] = (None, "paused")
        return [Step(Kind.PAUSE, title="later runs change nothing")], steps
    if observed.paused_by and desired is None and any(not step.has(Trait.ONLY_WAITS) for step in steps):
        if any(step.requested for step in steps):
            refuse_steps_during_pause(observed, steps)
        changes.clear()
        return [], steps
    return steps, []


def _refuse_during_replacement_or_maintenance(observed: Observed) -> None:
    """Raise Refusal if a node replacement or maintenance is unfinished. Call this only while pods are down."""
    if check_majority(observed).never:  # then the replacement can never be completed
        return
    if pod := min(set(observed.journal.replacing).intersection(observed.expected_pods()), default=""):
        user, since = map(observed.journal.replacing[pod].get, ("who", "since"))
        explanation = f"{user} began to replace {pod} at {since}. This is incomplete, and not every pod serves"
        remedy = f"Complete it first (playbook replace_node, kaiwudb_node={pod})."
        raise Refusal(
            explanation, Reason.REPLACE_INTERRUPTED, remedy, remedies=[Remedy("replace_node", {"node": pod})], node=pod
        )
    if observed.journal.window:
        node, user, since = map(observed.journal.window.get, ("node", "who", "since"))
        raise Refusal(
            f"Kubernetes node {node} is in maintenance since {since} ({user}), and not every pod serves",
            Reason.MAINTENANCE,
            f"End the maintenance (playbook maintain_node, kaiwudb_kubernetes_node={node}, "
            "kaiwudb_maintenance_state=ready).",
            remedies=[build_end_of_maintenance(str(node))],
        )


def _plan_wait_for_pods(observed: Observed, steps: t.Sequence[Step]) -> list[Step]:
    """Return a step that waits for pods that are down, unless another step waits for them.

    The wait of an earlier run is repeated until its last check has passed, even if the pods have returned since.
    """
    waits = any(step.has(Trait.WAITS) for step in steps)
    if observed.statefulset is None or not observed.initialized:
        return []
    if are_all_pods_serving(observed):
        is_due = has_unchecked_wait(observed) and not any(step.kind is Kind.SETTLE for step in steps)
        title = "check the replicas, because a pod was down during an earlier run"
        return [Step(Kind.SETTLE, title=title)] if is_due else []
    # A scale out also waits for every pod, but only after it has begun. So refuse it here.
    if not waits or any(step.has(Trait.ADDS_NODE) for step in steps):
        _refuse_during_replacement_or_maintenance(observed)
    return [] if waits else [Step(Kind.SETTLE, title="wait until every pod is ready and live")]


def _refuse_impossible_changes(spec: Spec, observed: Observed) -> None:
    """Raise TaskError if the user asks for a change that is impossible on an existing cluster."""
    if observed.statefulset is None:
        return
    migration.refuse_impossible_migration(spec, observed)
    # The API server would drop an unchanged port in silence.
    if spec.sql_node_port and spec.service_type == "ClusterIP":
        problem = f"{spec.sql_node_port} has no effect with {user_option_name('service_type')}=ClusterIP"
        raise InputError("sql_node_port", f"{problem}. Leave it out, or use NodePort")
    if spec.single_replica and spec.replicas < observed.replicas:
        change = f"{user_option_name('replicas')}: {observed.replicas} → {spec.replicas}"
        raise single_replica.build_node_removal_refusal(observed, change)
    if not spec.single_node and spec.replicas < 3 and "replicas" not in spec.requested:
        problem = f"somebody else scaled the StatefulSet to {spec.replicas}, which is too few"
        raise InputError("replicas", f"{problem}. Give the number of nodes that you want; allowed are 3 and more")
    # `single_node` can never change, because the database writes the start mode into each store.
    if spec.single_node and spec.replicas != 1:
        problem = f"{spec.replicas} is not possible: a cluster that was created with a single node keeps one node"
        raise InputError("replicas", f"{problem}; allowed is 1")
