# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans all objects except pods and volumes: create missing ones, and correct changed ones. Pure.

Also restores the labels of pods, and records the options in force on the StatefulSet.
"""

from __future__ import annotations

import json
import typing as t

from ..._common.errors import Reason, Refusal
from ..._common.stored_format import parse_json_dict
from ..._common.types import Object
from ..._common.wording import user_option_name
from ..._engine.profiles import Profile
from ..spec import diff, manifests
from ..spec.backup_schedule import mount_identity
from ..spec.cert_manager import KINDS as CERT_MANAGER_KINDS
from ..spec.monitoring import MONITORS
from ..spec.names import CLOSED, OPTIONS, annotations_of, ordinal_in_name, without_argo_annotations
from ..spec.operation_names import OperationName
from ..spec.options import BY_NAME, default_options
from ..spec.spec import Spec
from ..state.observed import Observed
from ..state.pods import claim_names_of, find_database_container
from . import backup_schedule, cert_manager, monitoring, rollout
from .additions import with_additions
from .step import Changes, ObjectStep, Step, plan_deletions
from .step_kinds import Kind
from .volumes import migration, resize


def plan_objects(spec: Spec, observed: Observed, profile: Profile, changes: Changes) -> list[Step]:
    """Return the steps that create, repair or delete the cluster's objects, except its StatefulSet and volumes."""
    operation = OperationName.CREATE if observed.statefulset is None else OperationName.RECONFIGURE
    monitoring.refuse_missing_prometheus_operator(spec, observed)
    cert_manager.refuse_missing_cert_manager(spec, observed)
    backup_schedule.refuse_schedule_without_location(spec, observed)
    skipped_kinds = (  # an uninstalled operator or a missing right must not prevent other changes
        *(MONITORS if observed.operator_missing else ()),
        *(CERT_MANAGER_KINDS if observed.cert_manager_missing else ()),
        *(("CronJob",) if backup_schedule.is_cronjob_unreadable_and_unchanged(spec, observed) else ()),
    )
    all_objects = manifests.build_cluster_objects(spec, profile)
    desired_objects = [item for item in all_objects if item["kind"] not in skipped_kinds]
    steps = _plan_namespace_creation(spec, observed, changes)
    earlier_objects = _build_objects_with_earlier_options(spec, observed, profile)
    for desired in desired_objects:
        if observed.secret_denied and desired["metadata"]["name"] == observed.names.app:
            continue  # an account that may not read this Secret cannot compare it; `warn_of_unreadable_app_secret` says so
        if desired["kind"] == "CronJob" and backup_schedule.saves_identity(spec, observed):
            mount_identity(desired, spec.name)
        earlier = earlier_objects.get((desired["kind"], desired["metadata"]["name"]))
        steps += _plan_creation_or_repair(desired, earlier, observed, operation, changes)
    steps += [_plan_pod_relabeling(observed, name, pod, operation) for name, pod in sorted(observed.strays.items())]
    steps += _plan_recreation_of_edited_pods(observed, operation)
    steps += monitoring.plan_monitoring_cleanup(spec, observed, operation, changes)
    steps += cert_manager.plan_certificate_retries(observed, desired_objects, operation)
    steps += cert_manager.plan_cert_manager_cleanup(spec, observed, operation, changes)
    steps += backup_schedule.plan_repair_of_kept_settings(spec, observed, operation)
    steps += backup_schedule.plan_schedule_cleanup(spec, observed, operation, changes)
    steps += [] if observed.stopped_since else backup_schedule.plan_schedule_resumption(spec, observed, operation)
    if observed.statefulset is not None:
        steps += _plan_deletion_of_unused_objects(spec, observed, operation, changes)
        steps += _plan_saving_of_options(spec, observed, operation)  # last, because then they have come true
    return steps


def _build_objects_with_earlier_options(
    spec: Spec, observed: Observed, profile: Profile
) -> dict[tuple[str, str], Object]:
    """Return the objects that the options in force describe, by kind and name; {} if no option changes."""
    if "security" not in observed.stored_options or observed.stored_options == spec.options_to_record():
        return {}
    recorded = [name for name, option in BY_NAME.items() if option.scope not in ("run", "identity")]
    earlier = spec.with_options_in_force(recorded, observed.options_in_force or {})
    return {
        (item["kind"], item["metadata"]["name"]): item for item in manifests.build_cluster_objects(earlier, profile)
    }


def warn_of_open_http_port(spec: Spec, profile: Profile) -> tuple[str, ...]:
    """Return a warning if options open the HTTP port, and the database serves its unsafe REST interface there."""
    opened = {
        "ui": spec.ui != "none",
        "service_type": spec.service_type != "ClusterIP",
        "http_clients": bool(spec.http_clients),
    }
    options = [user_option_name(option) for option, is_open in opened.items() if is_open]
    if not options or profile.has_admin_ui:
        return ()
    return (
        f"{spec.name}: clients can reach the HTTP port ({', '.join(options)}). One malformed login there ends a "
        "database node, a failed write is answered with status 200, and a login is valid at one node only. To open "
        f"only the SQL port, set {user_option_name('outside')} instead.",
    )


def warn_of_unreadable_app_secret(spec: Spec, observed: Observed) -> tuple[str, ...]:
    """Return a warning if the Secret for applications is skipped, because the account may not read Secrets."""
    if not observed.secret_denied or spec.is_secure or OperationName.RECONFIGURE not in spec.operations:
        return ()
    return (
        f"{spec.name}: this account may not read Secrets in namespace {spec.namespace}, so Secret "
        f"{observed.names.app}, which applications need to connect, is not created or updated. Everything "
        "else is done. An administrator can grant the right with playbook kaiwudb.kubernetes.account, "
        "or with examples/rbac.",
    )


def warn_of_undeletable_app_secret(spec: Spec, observed: Observed) -> tuple[str, ...]:
    """Return a warning if the removal of an insecure cluster leaves its Secret behind for lack of rights.

    For a secure cluster there is no warning but a refusal, because its Secret has a password.
    """
    # None: no object is left that has this option. A removal deletes the Secrets before that.
    harmless = spec.security in ("insecure", None)
    if not observed.secret_denied or not harmless:
        return ()
    return (
        f"{spec.name}: this account may not delete Secrets in namespace {spec.namespace}. If Secret "
        f"{observed.names.app} exists, it stays; it has no password.",
    )


def _plan_namespace_creation(spec: Spec, observed: Observed, changes: Changes) -> list[Step]:
    """Return the step that creates a missing namespace. Raise Refusal if `create_namespace` does not allow that."""
    if observed.namespace is not None:
        return []
    if not spec.create_namespace:
        remedy = f"Create it, or set {user_option_name('create_namespace')} to true."
        raise Refusal(f"namespace {spec.namespace} does not exist", Reason.NAMESPACE_MISSING, remedy, resumable=False)
    changes[f"Namespace/{spec.namespace}"] = (None, "created")
    return [
        Step(
            Kind.CREATE,
            f"Namespace/{spec.namespace}",
            title="it does not exist",
            operation=OperationName.CREATE,
            requested=True,
        )
    ]


def _plan_creation_or_repair(
    desired: Object, earlier: Object | None, observed: Observed, operation: OperationName, changes: Changes
) -> list[Step]:
    """Return the step that creates a missing object or corrects a changed one; [] if there is nothing to do.

    Fields that only the `earlier` options have set are removed. Those that somebody else has added stay.
    """
    kind, name = desired["kind"], desired["metadata"]["name"]
    existing = observed.objects[kind].get(name)
    if existing is None:
        changes[f"{kind}/{name}"] = (None, "created")
        return [
            ObjectStep(Kind.CREATE, f"{kind}/{name}", title="it does not exist", operation=operation, desired=desired)
        ]
    if kind == "Service":
        desired = _keep_existing_port_names(desired, existing, observed)
        if observed.snapshot and observed.snapshot.sealed:  # only the step that lets clients write may open it
            existing = diff.merge_overrides(existing, {"spec": {"selector": {CLOSED: None}}})
    desired = with_additions(without_argo_annotations(diff.mark_removed_fields(desired, earlier)), existing, earlier)
    compared_fields = {key: value for key, value in desired.items() if key not in ("apiVersion", "kind")}
    differences = diff.find_differences(compared_fields, existing)
    if not differences:
        return []
    for path, values in differences.items():
        changes[f"{kind}/{name} {path}"] = _hide_secret_values(kind, path, values)
    summary = ", ".join(sorted(differences))
    return [
        ObjectStep(
            Kind.REPAIR,
            f"{kind}/{name}",
            title=summary,
            operation=operation,
            patch=diff.build_merge_patch(desired, existing),
        )
    ]


def _plan_recreation_of_edited_pods(observed: Observed, operation: OperationName) -> list[Step]:
    """Return steps that delete pods which are down because somebody edited their image, and wait for the new pods."""
    pods = rollout.find_pods_down_after_image_edit(observed)
    if not pods:
        return []
    explanation = "down since its image was edited: its StatefulSet creates it again"
    pod_deletions = [
        ObjectStep(
            Kind.DELETE, f"Pod/{pod}", title=explanation, operation=operation, uid=observed.pods[pod]["metadata"]["uid"]
        )
        for pod in pods
    ]
    return [*pod_deletions, Step(Kind.SETTLE, title=f"until {', '.join(pods)} serve{'' if pods[1:] else 's'} again")]


def _plan_saving_of_options(spec: Spec, observed: Observed, operation: OperationName) -> list[Step]:
    """Return the step that saves the current options in the StatefulSet's annotation.

    Return [] if the annotation is up to date, or if pods restart, because the restart saves the options itself.
    """
    recorded = annotations_of(observed.statefulset).get(OPTIONS)
    new_class = migration.find_requested_other_class(spec, observed)
    if new_class or resize.needs_other_claim_template(spec, observed.statefulset):
        # An earlier step of this plan writes it.
        recorded = resize.build_options_annotation_with_size(observed, spec.storage_size, new_class)
    desired = manifests.format_options_annotation(spec)
    if _has_same_options(recorded, desired) or rollout.changed_template_options(spec, observed):
        return []
    patch = {"metadata": {"annotations": {OPTIONS: desired}}}
    has_other_mode = "durability" in spec.requested and spec.durability != observed.stored_options.get("durability")
    title = f"record durability {spec.durability}" if has_other_mode else "record the present options"
    return [
        ObjectStep(
            Kind.REPAIR,
            f"StatefulSet/{spec.name}",
            title=title,
            operation=operation,
            requested=has_other_mode,
            patch=patch,
        )
    ]


def _has_same_options(recorded: str | None, desired: str) -> bool:
    """Return whether two JSON records of options mean the same. A missing option counts as its default."""
    options, current_options = parse_json_dict(recorded), json.loads(desired)
    return bool(options) and all(
        options.get(name, default) == current_options.get(name, default) for name, default in default_options().items()
    )


def _plan_deletion_of_unused_objects(
    spec: Spec, observed: Observed, operation: OperationName, changes: Changes
) -> list[Step]:
    """Return the steps that delete the Services and the NetworkPolicy that this run switches off."""
    names = observed.names
    objects = {
        "ui": ("Service", names.ui),
        "outside": ("Service", names.outside),
        "network_policy": ("NetworkPolicy", names.name),
    }
    unused = [
        f"{kind}/{name}"
        for option, (kind, name) in objects.items()
        if option in spec.requested and spec.values[option] in ("none", False) and name in observed.objects[kind]
    ]
    return plan_deletions(unused, "it is no longer needed", operation, requested=True, changes=changes)


def warn_of_unusual_node_ports(spec: Spec, steps: t.Sequence[Step]) -> tuple[str, ...]:
    """Return a warning for each new node port outside the usual range. The API server does not tell its own range."""
    names, changed = spec.names, {step.subject for step in steps}
    services = {"sql_node_port": names.public, "ui_node_port": names.ui, "outside_port": names.outside}
    if spec.outside != "nodeport":
        del services["outside_port"]
    return tuple(
        f"{user_option_name(option)}: {port} is outside the usual range of node ports, 30000 to 32767. Unless this "
        "Kubernetes has another range, it will refuse the Service."
        for option, service in services.items()
        if f"Service/{service}" in changed and (port := spec.values[option]) and not 30000 <= port <= 32767
    )


def plan_wait_for_node_port(observed: Observed, steps: t.Sequence[Step]) -> list[Step]:
    """Return a step that waits for the node port of the UI, if one of `steps` creates or changes its Service."""
    name = observed.names.ui
    is_port_new = any(step.writes_object("Service") and step.subject == f"Service/{name}" for step in steps)
    will_serve = observed.initialized or any(step.kind is Kind.INITIALIZE for step in steps)
    is_closed = observed.snapshot and observed.snapshot.sealed
    if not is_port_new or is_closed or not will_serve:
        return []
    return [Step(Kind.ANSWER, name, title="until the HTTP port answers on the Kubernetes nodes")]


def _keep_existing_port_names(desired: Object, existing: Object, observed: Observed) -> Object:
    """Return the desired Service, but with the port names of the existing one, because a renamed port is down briefly.

    The ports of adopted clusters often have other names. A target port also stays if it is the container's name for the
    desired port, as earlier releases wrote it.
    """
    existing_ports = {item["port"]: item for item in existing["spec"].get("ports") or ()}
    ports = (
        find_database_container(observed.statefulset["spec"]["template"]).get("ports") if observed.statefulset else None
    )
    numbers = {item.get("name"): item["containerPort"] for item in ports or ()}

    def keep_existing_name(item: Object) -> Object:
        existing_port = existing_ports.get(item["port"], {})
        target = existing_port.get("targetPort")
        kept = {"name": existing_port["name"]} if existing_port.get("name") else {}
        return {**item, **kept, **({"targetPort": target} if numbers.get(target) == item["targetPort"] else {})}

    return {**desired, "spec": {**desired["spec"], "ports": list(map(keep_existing_name, desired["spec"]["ports"]))}}


def _hide_secret_values(kind: str, path: str, values: tuple[t.Any, t.Any]) -> tuple[t.Any, t.Any]:
    """Return the old and the new value for the diff, with placeholders for the data of Secrets and ConfigMaps."""
    if kind not in ("Secret", "ConfigMap") or not path.startswith("data"):
        return values
    before, after = values
    return None if before is None else "(not shown)", None if after is None else "(hidden, changed)"


def _plan_pod_relabeling(observed: Observed, pod_name: str, pod: Object, operation: OperationName) -> Step:
    """Return the step that restores the labels of a pod, so that the StatefulSet controller adopts it again.

    Raise Refusal if the pod does not use a volume of this cluster.
    """
    if observed.names.claim_name(ordinal_in_name(pod_name) or 0) not in claim_names_of(pod):
        explanation = (
            f"Pod {pod_name} exists in {observed.names.namespace}, but is not part of KaiwuDB cluster "
            f"{observed.names.name}, according to its labels and volumes"
        )
        remedy = "Delete it, because the database needs this name for its own pod."
        raise Refusal(explanation, Reason.FOREIGN_OBJECT, remedy, resumable=False)
    desired = {**observed.names.labels, **observed.names.pod_selector}
    title, patch = "the labels of a pod that uses a volume of this cluster", {"metadata": {"labels": desired}}
    return ObjectStep(Kind.REPAIR, f"Pod/{pod_name}", title=title, operation=operation, pod=pod_name, patch=patch)
