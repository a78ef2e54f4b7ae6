# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans the removal of a cluster. Pure."""

from __future__ import annotations

import typing as t
from dataclasses import replace

from ..._common.errors import InputError, Reason, Refusal
from ..gates import remove as removal
from ..spec.operation_names import OperationName
from ..spec.spec import Spec
from ..state.observed import Observed
from ..state.pause import build_pause_refusal
from ..state.snapshot import Method, Snapshot
from ..state.volumes import is_being_wiped, ordinals_of
from . import backup_schedule, cert_manager, monitoring
from .deletions import name_storage
from .plan import Plan, exclude_disallowed_steps
from .snapshot import plan_deletion
from .step import RemovalStep, Step, plan_deletions
from .step_kinds import Kind

_KEEPING_DATA = ("retain", "archive")  # values of option `volumes`


def removal_keeps_claims(spec: Spec) -> bool:
    """Return whether the claims stay. They do for `volumes=retain` with a storage class, which would delete the data."""
    return bool(spec.storage == "dynamic" and spec.volumes == "retain")


def removal_keeps_passwords(spec: Spec, observed: Observed) -> bool:
    """Return whether the Secret with the passwords of database users stays. It does as long as their data does."""
    has_data = observed.volumes or observed.claims
    return bool(spec.volumes == "retain" and has_data and observed.names.users in observed.objects["Secret"])


def plan_removal(
    spec: Spec,
    observed: Observed,
    *,
    has_lock: bool = False,
    erased_claims: t.Collection[str] = (),
    logins: t.Collection[str] = (),
) -> Plan:
    """Return the plan that deletes all objects of the cluster in a safe order.

    Args:
        has_lock: whether the cluster's lock exists. An interrupted removal may have left nothing else.
        erased_claims: names of the claims whose storage class erases the data when they are deleted.
        logins: the login Secrets of declared users, as NAMESPACE/NAME.
    """
    if observed.paused_by:
        raise build_pause_refusal(spec.name, observed.paused_by)
    are_claims_kept = bool(observed.claims) and removal_keeps_claims(spec)
    kept_passwords = {f"Secret/{observed.names.users}"} if removal_keeps_passwords(spec, observed) else set()
    is_kind_kept = {"PersistentVolume": spec.volumes == "retain", "PersistentVolumeClaim": are_claims_kept}
    steps = _plan_object_deletions(backup_schedule.list_schedule_objects_to_delete(observed))
    if observed.snapshot and observed.statefulset:
        _refuse_to_keep_unfinished_stores(spec, observed.snapshot)
        if observed.snapshot.method is Method.VOLUME_SNAPSHOTS or spec.volumes in _KEEPING_DATA:
            steps.append(replace(plan_deletion(observed.snapshot, OperationName.REMOVE), requested=True))
    # The StatefulSet goes first, because it would create the pods again.
    if observed.statefulset:
        steps.append(_build_removal_step("statefulset", spec.name, _name_all(observed, "StatefulSet")))
    if observed.pods:
        claims = [] if are_claims_kept else _name_all(observed, "PersistentVolumeClaim")
        steps.append(_build_removal_step("pods", ", ".join(sorted(observed.pods)), _name_all(observed, "Pod") + claims))
    if observed.claims and not are_claims_kept:
        steps.append(_plan_claim_removal(spec, observed, erased_claims))
    # The pods that archive volumes use the cluster's account, so it goes later.
    if observed.volumes and not is_kind_kept["PersistentVolume"]:
        title = f"{spec.volumes} {', '.join(sorted(observed.volumes))}"
        storage = name_storage(spec, observed, ordinals_of(observed.volumes), spec.volumes)
        steps.append(_build_removal_step("volumes", title, storage, policy=spec.volumes, local=spec.storage == "local"))
    if logins:
        secrets = [f"Secret/{address.removeprefix(spec.namespace + '/')}" for address in logins]
        steps.append(_build_removal_step("logins", ", ".join(f"Secret/{address}" for address in logins), secrets))
    # cert-manager would create a missing Secret again, so its objects go before the Secrets.
    steps += _plan_object_deletions(cert_manager.list_cert_manager_objects_to_delete(observed))
    others = [
        f"{kind}/{name}"
        for kind in ("Service", "PodDisruptionBudget", "ServiceAccount", "NetworkPolicy", "Secret")
        for name in sorted(observed.objects[kind])
        if f"{kind}/{name}" not in kept_passwords
    ]
    if others:
        steps.append(_build_removal_step("objects", ", ".join(others), others))
    steps += _plan_object_deletions(monitoring.list_prometheus_objects_to_delete(observed))
    if observed.objects["ConfigMap"]:
        records = [
            f"Lease/{observed.names.backup}",
            f"ConfigMap/{observed.names.journal}",
            *_name_all(observed, "ConfigMap"),
        ]
        steps.append(_build_removal_step("journal", observed.names.journal, records))
    if has_lock and not steps:
        steps.append(_build_removal_step("lock", observed.names.lock, ()))
    # Kept claims would be deleted with the namespace. Kept local volumes need it too: erasing them later takes pods.
    needs_namespace = are_claims_kept or kept_passwords or (observed.volumes and is_kind_kept["PersistentVolume"])
    if observed.namespace and observed.owns_namespace and not needs_namespace:
        steps.append(
            _build_removal_step(
                "namespace", f"{spec.namespace}, if nothing else is in it", [f"Namespace/{spec.namespace}"]
            )
        )
    changes = {
        f"{kind}/{name}": ("present", None)
        for kind, items in observed.objects.items()
        for name in items
        if not is_kind_kept.get(kind) and f"{kind}/{name}" not in kept_passwords
    } | {f"Secret/{address}": ("present", None) for address in logins}
    headline = f"{spec.name}: remove, volumes {spec.volumes}" if steps else f"{spec.name}: nothing to remove"
    return exclude_disallowed_steps(Plan(headline, tuple(steps), changes=changes), spec)


def _refuse_to_keep_unfinished_stores(spec: Spec, snapshot: Snapshot) -> None:
    """Raise Refusal if kept stores would be read-only or a mixture, which only the journal knows."""
    if spec.volumes in _KEEPING_DATA and (snapshot.sealed or snapshot.is_rolling_back):
        remedy = "Complete it with playbook upgrade, or choose to delete or wipe the volumes."
        raise Refusal(f"an upgrade or rollback of {spec.name} is unfinished", Reason.INTERRUPTED, remedy)


def reduce_to_unused_volumes(spec: Spec, observed: Observed) -> Observed:
    """Return a copy of the state that has only the PersistentVolumes. Raise Refusal if they are still in use."""
    used_claims = sorted(name for name, claim in observed.claims.items() if not is_being_wiped(claim))
    if used_claims or observed.statefulset is not None:
        explanation = f"the volumes of {spec.name} are in use: {', '.join(used_claims) or 'its StatefulSet exists'}"
        raise Refusal(explanation, Reason.VOLUMES_IN_USE, "Remove the cluster first.", resumable=False)
    objects = {kind: items if kind == "PersistentVolume" else {} for kind, items in observed.objects.items()}
    return replace(observed, objects=objects, namespace={})


def _plan_claim_removal(spec: Spec, observed: Observed, erased_claims: t.Collection[str]) -> Step:
    title = ", ".join(sorted(observed.claims))
    if erased_claims:
        title += f"; the storage class then erases the data of {', '.join(sorted(erased_claims))}"
    local = spec.storage == "local"
    storage = name_storage(spec, observed, ordinals_of(observed.claims), spec.volumes)
    if spec.volumes == "wipe" or (spec.volumes == "archive" and not local):  # this needs more rights
        return _build_removal_step("claims", title, storage, policy=spec.volumes, local=local)
    return _build_removal_step("claims", title, storage)


def _plan_object_deletions(objects: t.Iterable[str]) -> list[Step]:
    return plan_deletions(objects, "with the cluster", OperationName.REMOVE, requested=True)


def _name_all(observed: Observed, kind: str) -> list[str]:
    return [f"{kind}/{name}" for name in sorted(observed.objects[kind])]


def _build_removal_step(
    part: str, title: str, objects: t.Iterable[str], *, policy: str = "", local: bool = False
) -> Step:
    return RemovalStep(
        Kind.REMOVE,
        part,
        title=title,
        operation=OperationName.REMOVE,
        objects=tuple(objects),
        requested=True,
        policy=policy,
        local=local,
    )


def refuse_unconfirmed_removal(options: t.Mapping[str, t.Any]) -> None:
    """Raise InputError unless option `confirm` repeats the cluster's name."""
    if options.get("confirm") != options["name"]:
        raise InputError("confirm", removal.describe_required_confirmation(options["name"]))
