# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the snapshot of an upgrade, the rollback to it, and its end. Pure."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common.errors import InputError
from ..._common.quantities import format_bytes
from ..._common.times import format_rounded_duration
from ..._common.types import Object
from ..._common.wording import pluralize
from ..._engine.profiles import Profile
from ..spec.names import annotations_of
from ..spec.operation_names import OperationName
from ..spec.snapshot import COPY_SPEED, FULLEST_DISK
from ..spec.spec import Spec
from ..state.observed import Observed
from ..state.snapshot import Method, Snapshot, Stage
from . import rollout
from .headline import format_headline
from .plan import Plan, exclude_disallowed_steps, stays_paused
from .step import Changes, RestartStep, SnapshotStep, Step
from .step_kinds import Kind, Trait

_IS_DEFAULT_CLASS = "snapshot.storage.kubernetes.io/is-default-class"
_FIXED_SECONDS = 10  # to shut clients out, to start the pods that copy, and to let clients in again


class StoreSpace(t.NamedTuple):
    """A store and its file system. Sizes are in bytes."""

    pod: str
    disk: str  # the same for all stores on one file system
    has_reflinks: bool
    size: int
    available: int
    capacity: int


def choose_method(spec: Spec, stores: t.Sequence[StoreSpace], snapshot_class: Object | None) -> Snapshot:
    """Return a new snapshot with the requested or the best method. Raise InputError if the storage lacks it."""
    lacking = ", ".join(store.pod for store in stores if not store.has_reflinks)
    requested = spec.upgrade_snapshot_method
    if requested == "reflinks" and lacking:
        raise InputError("upgrade_snapshot_method", f"the file system of {lacking} has no reflinks. Use auto")
    if requested == "volume_snapshots" and not snapshot_class:
        problem = "this account can use no VolumeSnapshotClass for the cluster's volumes"
        raise InputError(
            "upgrade_snapshot_method", f"{problem}. Create one, grant the rights of examples/rbac, or use auto"
        )
    size = max(store.size for store in stores)
    prefers_class = requested == "volume_snapshots" or (
        requested == "auto" and (lacking or spec.upgrade_snapshot_class)
    )
    if snapshot_class and prefers_class:
        name = snapshot_class["metadata"]["name"]
        return Snapshot(stage=Stage.TAKING, method=Method.VOLUME_SNAPSHOTS, snapshot_class=name, size=size)
    return Snapshot(stage=Stage.TAKING, method=Method.COPY if lacking else Method.REFLINKS, size=size)


def choose_snapshot_class(spec: Spec, classes: t.Sequence[Object]) -> Object | None:
    """Return the requested class, or else the one with the fewest drawbacks. Among equals, the default wins."""
    by_name = {each["metadata"]["name"]: each for each in classes}
    requested = spec.upgrade_snapshot_class if spec.upgrade_snapshot_method in ("auto", "volume_snapshots") else None
    if requested and requested not in by_name:
        advice = f"Use one of {', '.join(by_name)}" if by_name else "Leave it out"
        problem = f"{requested!r} is no VolumeSnapshotClass that this account can use for the cluster's volumes"
        raise InputError("upgrade_snapshot_class", f"{problem}. {advice}")

    def rank(each: Object) -> tuple[int, bool]:
        return len(warn_of_snapshot_class(each)), annotations_of(each).get(_IS_DEFAULT_CLASS) != "true"

    return by_name[requested] if requested else min(classes, key=rank, default=None)


def warn_of_snapshot_class(snapshot_class: Object) -> list[str]:
    subject = f"VolumeSnapshotClass {snapshot_class['metadata']['name']}"
    warnings = []
    if snapshot_class.get("deletionPolicy") == "Retain":
        warnings.append(
            f"{subject} has deletionPolicy Retain, so the storage keeps its snapshots until you delete them there."
        )
    if days := (snapshot_class.get("parameters") or {}).get("retentionDays"):
        warnings.append(f"{subject} has retentionDays {days}. After that no rollback works, even if status offers one.")
    return warnings


def explain_lack_of_room(stores: t.Sequence[StoreSpace], earlier: Snapshot | None) -> str:
    """Return which disk has no room for plain copies once the earlier snapshot is deleted; "" if all have."""
    freed = earlier.size if earlier and earlier.method is Method.COPY and earlier.stage is Stage.KEPT else 0
    for store in (store for store in stores if not store.has_reflinks):
        sizes = [other.size for other in stores if other.disk == store.disk]
        room = max(0, store.available + freed * len(sizes) - round(store.capacity * (1 - FULLEST_DISK)))
        if sum(sizes) > room:
            return (
                f"The disk of {store.pod} has no reflinks. A copy needs {format_bytes(sum(sizes))}, but only "
                f"{format_bytes(room)} are left until it is {FULLEST_DISK * 100:.0f} % full."
            )
    return ""


def find_offline_upgrade(plan: Plan) -> RestartStep | None:
    steps = (step for step in plan.steps if step.kind is Kind.FULL_STOP and step.operation == OperationName.UPGRADE)
    return t.cast("RestartStep | None", next(steps, None))


def add_snapshot_steps(
    spec: Spec, observed: Observed, plan: Plan, snapshot: Snapshot | None, *, is_probed: bool
) -> Plan:
    """Return the plan with the steps that take this snapshot, and that delete the one whose time is over."""
    steps, upgrade, earlier = list(plan.steps), find_offline_upgrade(plan), observed.snapshot
    if snapshot and upgrade:
        position = steps.index(upgrade)
        replaced = [plan_deletion(earlier, OperationName.UPGRADE)] if earlier and earlier != snapshot else []
        probe = [] if is_probed else _plan_probe(snapshot)
        steps[position : position + 1] = [*probe, *replaced, *_plan_snapshot_and_trial(spec, upgrade, snapshot)]
    last = snapshot or earlier
    if last and not (plan.paused or plan.held or stays_paused(observed, plan.steps)):
        is_over = not snapshot and (last.is_useless or spec.image != last.target)
        if is_over and OperationName.UPGRADE in spec.operations:
            if observed.journal.operation.name == OperationName.UPGRADE:  # it ends with the deletion
                steps = [step for step in steps if step.kind is not Kind.CLOSE]
            steps.append(plan_deletion(last, OperationName.UPGRADE))
        elif OperationName.FINALIZE in spec.operations and (snapshot or not last.is_upgrading):
            steps.append(plan_deletion(last, OperationName.FINALIZE))
    if steps == list(plan.steps):
        return plan
    changes = {**plan.changes, **_describe_change(spec, earlier, last if steps[-1].kind is not Kind.DISCARD else None)}
    return replace(plan, steps=tuple(steps), changes=changes, headline=format_headline(spec, observed, steps, ()))


def _describe_change(spec: Spec, before: Snapshot | None, after: Snapshot | None) -> Changes:
    old, new = (f"{each.method} of {each.since or 'this upgrade'}" if each else None for each in (before, after))
    return {} if old == new else {f"snapshot/{spec.name}": (old, new)}


def _plan_probe(snapshot: Snapshot) -> list[Step]:
    if snapshot.method is not Method.VOLUME_SNAPSHOTS or snapshot.id:
        return []
    title = f"take and restore VolumeSnapshots of class {snapshot.snapshot_class} as a test, while clients write"
    return [SnapshotStep(Kind.PROBE, title=title, operation=OperationName.UPGRADE, snapshot=snapshot)]


def _plan_snapshot_and_trial(spec: Spec, upgrade: RestartStep, snapshot: Snapshot) -> list[Step]:
    title = f"all pods start with {spec.image}, and clients write when all serve; otherwise the snapshot returns"
    trial = replace(upgrade, kind=Kind.TRIAL, subject=spec.name, title=title)
    if snapshot.stage is not Stage.TAKING:
        return [trial]
    seconds, speed = float(_FIXED_SECONDS), ""
    if snapshot.method is Method.COPY:
        seconds += snapshot.size / COPY_SPEED
        speed = f" at {COPY_SPEED / 1e6:.0f} MB/s"
    elif snapshot.method is Method.VOLUME_SNAPSHOTS:
        speed = ", and what the storage needs"
    downtime = f"adds about {format_rounded_duration(seconds)} of downtime{speed}"
    title = f"THE WHOLE CLUSTER STOPS; {snapshot.method}: {snapshot.describe_space()}; {downtime}"
    taking = SnapshotStep(
        Kind.SNAPSHOT,
        spec.name,
        title=title,
        operation=OperationName.UPGRADE,
        options=upgrade.options,
        pre_pull=upgrade.pre_pull,
        snapshot=snapshot,
    )
    return [taking, trial]


def plan_deletion(snapshot: Snapshot, operation: OperationName) -> Step:
    return Step(
        Kind.DISCARD,
        title=f"the snapshot of {snapshot.since or 'this upgrade'}, and the way back with it",
        operation=operation,
    )


def plan_rollback(
    spec: Spec, observed: Observed, profile: Profile, snapshot: Snapshot, *, saves_first: bool, loads: bool
) -> Plan:
    """Return the plan that brings back the snapshot and its image, or completes that.

    Args:
        saves_first: whether the snapshot is checked and a backup is made while clients still write.
        loads: whether rows of time series come back from a backup.
    """
    changes: Changes = {}
    steps: list[Step] = []
    options: tuple[str, ...] = ()
    if not snapshot.failure:
        rollout_steps = rollout.plan_rollout(spec, observed, profile, changes)[0]
        steps += [step for step in rollout_steps if step.kind is Kind.PREPULL and not snapshot.is_rolling_back]
        options = tuple(rollout.changed_template_options(spec, observed))
    if saves_first:
        title = "restore the volumes" if snapshot.method is Method.VOLUME_SNAPSHOTS else "check the snapshot"
        title += ", and back up while clients still write" if loads else ""
        steps.append(
            Step(
                Kind.SAVE,
                title=f"for the rollback to {snapshot.image}: {title}",
                operation=OperationName.UPGRADE,
                requested=True,
            )
        )
    if snapshot.stage is not Stage.LOADING or observed.journal.switching or snapshot.failure:
        title = f"THE WHOLE CLUSTER STOPS, then {snapshot.image} starts with the stores of {snapshot.since}"
        if loads and not snapshot.is_rolling_back:
            title = f"shut out writers and back up the rest; {title}"
        steps.append(
            RestartStep(
                Kind.ROLLBACK, spec.name, title=title, operation=OperationName.UPGRADE, requested=True, options=options
            )
        )
    if not snapshot.failure:
        title = "declared users and objects" + (", then the rows of time series since the upgrade" if loads else "")
        steps.append(Step(Kind.RELOAD, title=title, operation=OperationName.UPGRADE, requested=True))
        steps += [
            step for step in rollout.plan_upgrade_finalization(spec, observed, profile, ()) if step.kind is Kind.RELEASE
        ]
        steps.append(replace(plan_deletion(snapshot, OperationName.UPGRADE), title="what is left of the newer stores"))
    headline = f"{spec.name}: roll back to {snapshot.image} as of {snapshot.since}, {pluralize(len(steps), 'step')}"
    changes |= _describe_change(spec, snapshot, None)
    return exclude_disallowed_steps(Plan(headline, tuple(steps), changes=changes), spec)


def plan_giving_up(spec: Spec, snapshot: Snapshot) -> Plan:
    title = f"{spec.image} starts again with its own stores; no row is lost, and the snapshot stays"
    step = Step(Kind.GIVE_UP, spec.name, title=title, operation=OperationName.UPGRADE, requested=True)
    changes = {f"StatefulSet/{spec.name} image": (snapshot.image, spec.image)}
    return Plan(f"{spec.name}: give up the rollback to {snapshot.image}", (step,), changes=changes)


def outdates_snapshot(step: Step) -> bool:
    """Return whether the step changes the cluster's members or its security, which older stores do not know."""
    return step.has(Trait.ADDS_NODE) or step.has(Trait.NEEDS_COPIES) or step.kind is Kind.SECURITY


def explain_outdated_snapshot(observed: Observed, snapshot: Snapshot) -> str:
    """Return why the stores of a snapshot no longer fit the cluster; "" if they do."""
    if snapshot.replicas != observed.replicas and not snapshot.outdated:
        return f"it has {pluralize(snapshot.replicas, 'node')}, and the cluster {observed.replicas}"
    return snapshot.outdated


def add_warning_of_outdated_snapshot(plan: Plan, observed: Observed) -> Plan:
    """Return the plan with a warning if it takes away the way back to a snapshot."""
    snapshot = observed.snapshot
    is_usable = snapshot is not None and snapshot.stage is Stage.KEPT and not snapshot.outdated
    for step in plan.steps:
        is_usable = step.kind is Kind.TRIAL or (is_usable and step.kind is not Kind.DISCARD)
        if is_usable and outdates_snapshot(step):
            warning = f"After {step.id}, no rollback to the snapshot of the upgrade is possible. Playbook finalize deletes it."
            return plan.with_early_warnings([warning])
    return plan
