# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans how to stop a cluster that keeps its data, to change it meanwhile, and to start it again. Pure."""

from __future__ import annotations

from dataclasses import replace

from ..._common.errors import Reason, Refusal
from ..._common.remedy import Remedy
from ..._common.wording import pluralize
from ..._engine.durability import Mode
from ..._engine.profiles import Profile
from ..._engine.release_pairs import parse_release_in_tag
from ..._kube.masking import mask_diff
from ..spec.operation_names import OperationName
from ..spec.options import OPTIONS
from ..spec.spec import Spec
from ..state.observed import Observed, are_all_pods_serving
from ..state.sleep import build_stopped_refusal
from . import backup_schedule, certificates, objects, rollout, store_place
from .plan import Plan, add_resume_step, exclude_disallowed_steps
from .step import Changes, RestartStep, Step
from .step_kinds import Kind
from .volumes import identity, lost_volumes, make


def plan_cluster_stop(spec: Spec, observed: Observed) -> Plan:
    """Return the plan that ends all pods. Scheduled backups wait until the cluster is started again."""
    _refuse_if_full_restart_was_interrupted(observed)
    _refuse_if_scaled_to_zero(observed)
    if observed.stopped_since and not observed.pods and not observed.journal.operation:
        return Plan(f"{spec.name}: stopped since {observed.stopped_since}", ())
    title = f"all {pluralize(observed.replicas, 'node')} end together; volumes, certificates and addresses stay"
    steps = (
        *(identity.plan_store_identity_corrections(spec, observed) if observed.journal.replacing else ()),
        *backup_schedule.plan_schedule_suspension(observed),
        RestartStep(Kind.STOP, spec.name, title=title, operation=OperationName.STOP),
    )
    changes = {f"StatefulSet/{spec.name} spec.replicas": (observed.replicas, 0)}
    return Plan(f"{spec.name}: stop", steps, changes=changes)


def plan_cluster_start(spec: Spec, observed: Observed, profile: Profile) -> Plan:
    """Return the plan that brings back all pods, or completes an interrupted start.

    Before the pods start, it repairs the headless Service, renews certificates that expire, and recreates deleted
    claims and local volumes.
    """
    _refuse_if_full_restart_was_interrupted(observed)
    _refuse_if_scaled_to_zero(observed)
    changes: Changes = {}
    repair_steps: list[Step] = []
    if observed.stopped_since:
        object_steps = objects.plan_objects(spec, observed, profile, {})
        repair_steps = [step for step in object_steps if step.subject == f"Service/{spec.names.name}"]
        certificate_steps = certificates.plan_certificates(spec, observed, changes)
        # A CA that is still trusted is only removed by playbook finalize.
        repair_steps += [step for step in certificate_steps if step.operation != OperationName.FINALIZE]
        repair_steps += lost_volumes.plan_recreation_of_deleted_volumes(spec, observed)
        repair_steps += [
            make.plan_volume_reuse(spec, observed, ordinal, volume, can_check_directory=True)
            for ordinal in range(observed.replicas)
            if observed.claim(ordinal) is None and (volume := observed.volume(ordinal)) is not None
        ]
        changes[f"StatefulSet/{spec.name} spec.replicas"] = (0, observed.replicas)
    was_interrupted = observed.journal.operation.name in (OperationName.START, OperationName.STOP)
    needs_start = observed.stopped_since or was_interrupted or not are_all_pods_serving(observed)
    title = f"{pluralize(observed.replicas, 'node')} with the same data; then wait until all ranges are whole"
    steps = [
        *(replace(step, operation=OperationName.START) for step in repair_steps),
        *([Step(Kind.START, spec.name, title=title, operation=OperationName.START)] if needs_start else ()),
        *backup_schedule.plan_schedule_resumption(spec, observed, OperationName.START),
    ]
    return Plan(f"{spec.name}: {'start' if steps else 'runs already'}", tuple(steps), changes=changes)


def limit_spec_to_stopped_cluster(spec: Spec, observed: Observed) -> Spec:
    """Return the spec with only those changes that a stopped cluster can take: those of its pod template.

    The image can only move to another name with the same release. Anything else needs the gates of an upgrade.
    """
    release = parse_release_in_tag(spec.image)
    is_same_release = release is not None and release == parse_release_in_tag(observed.image or "")
    waiting = [option.name for option in OPTIONS if option.scope in ("object", "volume")]
    waiting += ["restart_id", "locality", *(() if is_same_release else ["image"])]
    if spec.durability == Mode.JOURNAL:  # only running pods can show their mounts
        waiting.append("durability")
    return spec.with_options_in_force(waiting, observed.options_in_force or {})


def plan_change_of_stopped_cluster(spec: Spec, observed: Observed, profile: Profile) -> Plan:
    """Return the plan that gives a stopped cluster another pod template. Raise Refusal if it needs none."""
    options = rollout.changed_template_options(spec, observed)
    changed = [*options, *(["image"] if spec.image != observed.image else ())]
    operation = OperationName.UPGRADE if "image" in changed else OperationName.RECONFIGURE
    is_allowed = operation in spec.operations or spec.defer
    if not changed or observed.pods or not is_allowed:
        if (resumption := add_resume_step(spec, observed, Plan(f"{spec.name}: resume", ()))).steps:
            return resumption
        raise build_stopped_refusal(observed)
    store_place.refuse_template_without_store(spec, observed)
    in_force = observed.options_in_force or {}
    changes: Changes = {
        f"StatefulSet/{spec.name} {name}": mask_diff(in_force.get(name), spec.values[name], name) for name in changed
    }
    # The pods of backups have the same placement.
    steps = [
        step
        for step in objects.plan_objects(spec, observed, profile, {})
        if step.kind is Kind.REPAIR and step.writes_object("CronJob")
    ]
    title = f"{', '.join(changed)}: for the next start"
    steps.append(
        RestartStep(Kind.AMEND, spec.name, title=title, operation=operation, requested=True, options=tuple(options))
    )
    warning = (
        f"{spec.name} stays stopped, and only the options of its pods change. Run playbook start, then this again."
    )
    plan = Plan(f"{spec.name}: change the stopped cluster", tuple(steps), changes=changes, warnings=(warning,))
    return exclude_disallowed_steps(add_resume_step(spec, observed, plan), spec)


def _refuse_if_full_restart_was_interrupted(observed: Observed) -> None:
    """Raise Refusal if an operation that restarts all nodes at once was interrupted. It must be completed first."""
    if observed.journal.switching:
        operation = observed.journal.switching.get("operation") or observed.journal.operation.name
        ways = observed.snapshot.describe_ways_on(observed.names.name) if observed.snapshot else ""
        playbook = "upgrade" if operation == OperationName.UPGRADE else "deploy"
        remedies = observed.snapshot.list_ways_on(observed.names.name) if observed.snapshot else []
        raise Refusal(
            f"{operation} of {observed.names.name} was interrupted while it restarted all nodes",
            Reason.INTERRUPTED,
            ways or f"Complete it first: run playbook {playbook} again.",
            remedies=remedies or [Remedy(playbook)],
        )


def _refuse_if_scaled_to_zero(observed: Observed) -> None:
    """Raise Refusal if another tool has ended all pods, because then nothing records how many should start."""
    if observed.replicas == 0 and not observed.stopped_since:
        raise Refusal(
            f"somebody else scaled StatefulSet {observed.names.name} to 0, so its number of nodes is unknown",
            Reason.SCALED_MEANWHILE,
            f"Run playbook deploy with that number in kaiwudb_replicas; it has {pluralize(len(observed.claims), 'volume')}.",
            remedies=[Remedy("deploy", {"replicas": len(observed.claims)}, changes_inventory=True)],
            resumable=False,
        )
