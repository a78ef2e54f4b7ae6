# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Plans how to create, change or remove a cluster, and refuses what cannot be done."""

from __future__ import annotations

import typing as t
from dataclasses import replace
from functools import partial

from ..._backup import packing
from ..._common.errors import Reason, Refusal
from ..._common.log import suppress
from ..._common.types import Object
from ..._common.wording import pluralize, user_option_name
from ..._engine.errors import EngineError
from ..._kube.client import Client
from ..._kube.errors import fallback_if_forbidden
from ..context.context import Context
from ..context.gate_checks import refuse_failed_gates
from ..gates import remove as removal
from ..gates.gate import mark_waived_gates
from ..plan import kept_options, login_secrets, new_cluster, openshift, restart_batches, rollout
from ..plan import objects as objects_of
from ..plan.cluster import plan_cluster
from ..plan.follow_up import add_follow_up_steps
from ..plan.plan import Plan, add_resume_step, refuse_steps_during_pause
from ..plan.remove import plan_removal
from ..plan.sleep import plan_change_of_stopped_cluster
from ..plan.step import ObjectStep, VolumeStep
from ..plan.step_kinds import Trait
from ..plan.volumes import growth, make, migration, released, resize, suitability
from ..plan.zone_forecast import may_change_zones
from ..spec.spec import Spec
from ..state.copied_namespace import warn_of_copied_claims
from ..state.dns import COREDNS_CONFIGMAP
from ..state.login_secrets import LoginSecrets, read_login_secrets
from ..state.look import list_objects_if_allowed
from ..state.no_cluster import build_missing_cluster_error, warn_of_same_name_in_other_namespace
from ..state.observed import Observed
from ..state.store_identity import identity_from_annotations
from ..state.streams import read_streams_if_possible
from ..steps import objects, sql_objects
from ..steps.actions import evaluate_step_gates
from ..steps.remove import check_deletion_protection, check_no_backup_runs, refuse_removal_without_helper_image
from ..steps.rollout import release_gates, upgrade_warnings
from . import backup_claim, dry_run, missing_rights, snapshots, storage_class
from .growth import read_database_stores
from .login_secrets import mark_undeletable_as_denied, refuse_unwritable_login_secrets

# For up to this number of nodes, pods are listed for each node. For more, all pods are listed at once.
_MAX_NODES_LISTED_SINGLY = 10


def fill_in_automatic_options(client: Client, spec: Spec, observed: Observed, *, volumes_only: bool = False) -> Spec:
    """Return the spec, with automatically chosen values for options that the user has not set.

    For a new cluster choose storage, domain, user, caches, durability, locality and resources. For an existing one only
    choose forgotten options, and take over the size to which its volumes have grown. If its StatefulSet and journal are
    gone, read its options from its pods.
    """
    if _has_pods_with_unknown_options(observed):
        return new_cluster.restore_options_from_pods(spec, observed)
    if not is_new_cluster(observed):
        return growth.copy_spec_with_actual_volume_size(_choose_forgotten_options(client, spec, observed), observed)
    if not volumes_only:
        spec = new_cluster.choose_local_or_dynamic_storage(
            spec,
            observed,
            lambda: list_objects_if_allowed(client, "StorageClass"),
            lambda: list_objects_if_allowed(client, "Node"),
        )
        spec = new_cluster.detect_cluster_domain(spec, lambda: _read_coredns_config(client))
        spec = openshift.choose_run_as(spec, _read_typical_namespace(client, observed))
        spec = new_cluster.choose_durability(new_cluster.choose_automatic_caches(spec))
    spec = new_cluster.take_options_from_local_volumes(spec, observed)
    if spec.storage == "local" and observed.volumes_denied:
        raise Refusal(
            f"{observed.volumes_denied}. Local volumes need this right",
            Reason.API_FORBIDDEN,
            f"Grant it (examples/rbac/clusterrole.yml), or set {user_option_name('storage')} to dynamic to use a "
            "storage class.",
            status=403,
        )
    nodes = _list_kube_nodes_if_needed(client, spec, observed)
    return new_cluster.choose_default_resource_requests(
        new_cluster.choose_default_locality(spec, nodes), nodes, lambda names: _list_pods_on_kube_nodes(client, names)
    )


def _choose_forgotten_options(client: Client, spec: Spec, observed: Observed) -> Spec:
    """Return the spec with the values that a new cluster would get for forgotten options without a fixed default."""
    if "locality" in spec.forget:
        spec = new_cluster.choose_default_locality(spec, list_objects_if_allowed(client, "Node"))
    if "durability" in spec.forget:
        spec = new_cluster.choose_durability(spec)
    if "run_as" in spec.forget:
        spec = openshift.choose_run_as(spec, observed.namespace)
    return spec


def is_new_cluster(observed: Observed) -> bool:
    """Return whether there is neither a StatefulSet nor a pod. Volumes of an earlier cluster may exist."""
    return observed.statefulset is None and not observed.pods


def _has_pods_with_unknown_options(observed: Observed) -> bool:
    """Return whether pods run whose options are unknown, because both their StatefulSet and the journal are gone."""
    return observed.statefulset is None and bool(observed.pods) and observed.options_in_force is None


def _assume_namespace_of_earlier_role(ctx: Context) -> list[str]:
    """In check mode, plan the namespace that an earlier role would have created. Return the warning about that."""
    if not (ctx.call.check and ctx.spec.defer) or ctx.observed.namespace is not None or ctx.spec.create_namespace:
        return []
    ctx.spec = replace(ctx.spec, values={**ctx.spec.values, "create_namespace": True})
    return [f"there is no namespace {ctx.spec.namespace}. A real run needs an earlier role that creates it."]


def plan_deployment(ctx: Context, *, is_first: bool = False, volumes_only: bool = False) -> Plan:
    """Return the plan that creates or changes the cluster, with the evaluated gates of the first step that has any.

    Raise TaskError if it is not allowed. `is_first` says that this is the first plan of the run. `volumes_only`
    limits the plan to volumes.
    """
    client = ctx.client
    if not volumes_only and rollout.must_query_held_cluster_version(ctx.spec, ctx.observed, ctx.profile):
        with suppress(EngineError):  # if the database does not answer, use the journal's note
            held_version = ctx.engine.read_setting("cluster.preserve_downgrade_option")
            ctx.observed = replace(
                ctx.observed, journal=rollout.update_held_version_in_journal(ctx.observed.journal, held_version)
            )
    if not volumes_only and (rollback := snapshots.plan_rollback_if_due(ctx, is_first=is_first)):
        rollback = add_resume_step(ctx.spec, ctx.observed, rollback)
        return validate_plan_and_add_gates(ctx, plan_follow_up(ctx, rollback), is_first=is_first)
    warnings = _assume_namespace_of_earlier_role(ctx)
    logins = LoginSecrets() if volumes_only else read_login_secrets(client, ctx.spec, ctx.observed)
    # If the run changes anything, the journal also learns of Secrets that it does not list, such as an earlier release's.
    ctx.observed = replace(ctx.observed, journal=logins.record_in(ctx.observed.journal))
    spec = ctx.spec
    observed = ctx.observed
    creates_cluster = is_new_cluster(ctx.observed)
    make.refuse_switch_to_local_storage(spec, observed)
    _refuse_unassigned_user(ctx)
    if observed.namespace is not None and not is_namespace_usable(observed.namespace):
        raise Refusal(
            f"namespace {spec.namespace} is being deleted", Reason.NAMESPACE_MISSING, "Run again when it is gone."
        )
    nodes = _list_kube_nodes_if_needed(client, spec, observed)
    if creates_cluster and not observed.volumes:
        new_cluster.refuse_too_few_kube_nodes(spec, nodes)
    can_expand = (
        spec.storage == "local"
        or not resize.ordinals_with_too_small_claims(spec, observed)
        or not storage_class.find_expansion_obstacle(client, observed)
    )
    needs_ranges = (
        restart_batches.may_restart_together(spec)
        and observed.nodes is not None
        and bool(rollout.list_outdated_pods(spec, observed))
    )
    sql_changes, users = ([], ()) if volumes_only else sql_objects.plan_sql_objects(ctx, logins)
    login_steps = login_secrets.plan_login_secrets(spec, observed, logins, users)
    logins = mark_undeletable_as_denied(ctx, logins, [step.subject for step in login_steps if not step.desired])
    plan = plan_cluster(
        spec,
        observed,
        ctx.profile,
        kube_nodes=nodes,
        can_expand_volumes=can_expand,
        volumes_only=volumes_only,
        sql_changes=sql_changes,
        login_steps=[step for step in login_steps if step.subject not in logins.denied],
        program_version=packing.hash_collection_code() if spec.backup_schedule else "",
        health=ctx.read_health() if needs_ranges else None,
    )
    if not volumes_only:
        plan = snapshots.add_snapshot_to_plan(ctx, plan)
    login_secrets.refuse_ca_switch_with_outdated_logins(observed, logins, plan.steps)
    warnings += [*plan.warnings, *login_secrets.warn_of_denied_login_secrets(logins)]
    if volumes_only:
        plan = _keep_only_volume_steps(spec, plan)
    else:
        plan = replace(plan, decided=new_cluster.list_automatically_chosen_options(spec))
        if creates_cluster:
            warnings += _list_new_cluster_warnings(ctx, nodes)
        elif _has_pods_with_unknown_options(observed):
            warnings.append(new_cluster.format_lost_options_warning(spec))
    if migration.asks_for_other_class(spec, observed):
        warnings += new_cluster.warn_of_unsafe_storage_class(
            spec, lambda: list_objects_if_allowed(client, "StorageClass"), nodes
        )
    warnings += ctx.growth_warnings
    warnings += suitability.warn_of_size_beyond_system_disks(spec, plan.steps, nodes or ())
    if is_first and spec.storage == "local" and any(step.has(Trait.ENLARGES_CLAIMS) for step in plan.steps):
        warnings += suitability.warn_of_size_beyond_stores(spec, observed, read_database_stores(ctx))
    if is_first and spec.strict:
        kept_options.refuse_options_kept_from_earlier_runs(plan.kept)
    if is_first and not volumes_only:
        warnings += sql_objects.warn_of_missing_objects(ctx)
    plan = replace(plan, warnings=tuple(warnings))
    if is_first and any(step.operation == "upgrade" for step in plan.steps):
        plan = upgrade_warnings.add_upgrade_warnings(ctx, plan)
    if is_first and creates_cluster and any(step.creates_object("StatefulSet") for step in plan.steps):
        plan = _add_notices_of_earlier_data(ctx, plan)
    if not volumes_only:
        plan = plan_follow_up(ctx, plan)
    _refuse_unproven_releases(ctx, plan)
    if plan.steps and is_first:
        if observed.namespace is not None:
            missing_rights.refuse_missing_rights(client, plan, spec.namespace)
        refuse_foreign_objects(ctx, plan)
        refuse_unwritable_login_secrets(ctx, plan, logins)
        storage_class.refuse_missing_storage_class(ctx, plan)
        backup_claim.refuse_missing_backup_claim(ctx, plan)
        dry_run.refuse_plan_if_dry_run_fails(ctx, plan)
    return evaluate_gates_of_first_gated_step(ctx, plan)


def _add_notices_of_earlier_data(ctx: Context, plan: Plan) -> Plan:
    """Return the plan with what the user must know about existing data before the first pod starts."""
    observed = ctx.observed
    stores = [*observed.claims.values(), *(observed.volumes.values() if ctx.spec.storage == "local" else ())]
    if any(map(identity_from_annotations, stores)):
        return plan.with_early_warnings(warn_of_copied_claims(observed))
    volumes = None if observed.volumes_denied else list_objects_if_allowed(ctx.client, "PersistentVolume")
    if volumes is None:
        return replace(plan, notices=("not checked for kept volumes: the account may not list PersistentVolumes",))
    return plan.with_early_warnings(released.warn_of_unused_volumes(ctx.spec, observed, volumes))


def plan_while_stopped(ctx: Context, *, is_first: bool) -> Plan:
    """Return the plan that changes the pod template of a stopped cluster. Raise TaskError if it needs no other one."""
    _refuse_unassigned_user(ctx)
    plan = validate_plan_and_add_gates(
        ctx, plan_change_of_stopped_cluster(ctx.spec, ctx.observed, ctx.profile), is_first=is_first
    )
    if is_first:
        dry_run.refuse_plan_if_dry_run_fails(ctx, plan)
    return plan


def plan_follow_up(ctx: Context, plan: Plan, *, repairs_streams: bool = False) -> Plan:
    """Return the plan with the steps that start streams and restore settings afterwards.

    With `repairs_streams`, streams that have failed start again even if no node changes.
    """
    stops_streams = any(step.has(Trait.STOPS_STREAMS) for step in plan.steps)
    streams = read_streams_if_possible(ctx.engine, ctx.observed) if stops_streams or repairs_streams else []
    if streams and stops_streams:
        streams = [stream for stream in streams if stream.should_run(ctx.observed)]
    elif streams:
        streams = [stream for stream in streams if stream.describe_trouble(ctx.observed)]
    return add_follow_up_steps(plan, ctx.observed, streams)


def _refuse_unproven_releases(ctx: Context, plan: Plan) -> None:
    """Raise Refusal if the plan would start a pod with a release that does not suit, even after many other steps."""
    if step := next((step for step in plan.steps if step.has(Trait.STARTS_PODS)), None):
        gates = release_gates.check_releases_before_step(ctx, step)
        refuse_failed_gates(ctx, [gate for gate in gates if not gate.may_pass_later], step)


def _list_new_cluster_warnings(ctx: Context, kube_nodes: t.Sequence[Object] | None) -> t.Iterator[str]:
    """Yield warnings about the options of a new cluster, and about clusters of the same name in other namespaces."""
    if ctx.observed.namespace is None:
        yield from warn_of_same_name_in_other_namespace(ctx.client, ctx.names)
    yield from new_cluster.warn_of_small_nodes(ctx.spec, kube_nodes)
    yield from new_cluster.warn_of_unsafe_storage_class(
        ctx.spec, lambda: list_objects_if_allowed(ctx.client, "StorageClass"), kube_nodes
    )
    yield from new_cluster.warn_of_ignored_storage_class(ctx.spec)
    yield from new_cluster.warn_of_low_memory_limit(ctx.spec)


def plan_cluster_removal(ctx: Context, *, is_first: bool, volumes_only: bool = False) -> Plan:
    """Return the plan that removes the cluster. Its gates are only checked before anything is removed."""
    spec = ctx.spec
    observed = ctx.observed
    may_have_only_lock = (
        is_namespace_usable(observed.namespace) and observed.statefulset is None and not observed.objects["ConfigMap"]
    )
    has_lock = may_have_only_lock and ctx.client.get("Lease", ctx.names.lock, ctx.names.namespace) is not None
    erased_claims = []
    if spec.storage == "dynamic" and spec.volumes == "delete":
        erased_claims = find_claims_whose_deletion_erases_data(ctx, observed.claims)
    logins = LoginSecrets() if volumes_only else read_login_secrets(ctx.client, spec, observed)
    logins = mark_undeletable_as_denied(ctx, logins, logins.own)
    plan = plan_removal(
        spec, observed, volumes_only=volumes_only, has_lock=has_lock, erased_claims=erased_claims, logins=logins.own
    )
    if not plan.steps:
        return plan
    if spec.volumes in ("archive", "wipe") and observed.volumes and not is_namespace_usable(observed.namespace):
        archive_or_wipe = spec.volumes
        raise Refusal(
            f"namespace {spec.namespace} does not exist or is being deleted, but the pods that {archive_or_wipe} the "
            "volumes must run in it",
            Reason.NAMESPACE_MISSING,
            f"Create it, or set {user_option_name('volumes')} to delete, which only deletes the API objects.",
        )
    refuse_removal_without_helper_image(ctx)
    # Pods that have lost their StatefulSet may still serve. But after an interrupted removal, the gates were checked
    # already.
    if observed.statefulset is not None or (observed.pods and observed.journal.operation.name != "remove"):
        gates = (
            removal.check_removal_confirmed(spec.name, spec.confirm),
            check_deletion_protection(ctx),
            check_no_backup_runs(ctx),
        )
        refuse_failed_gates(ctx, gates, plan.steps[0])
        plan = replace(plan, gates=gates)
    if is_first:
        warnings = [*objects_of.warn_of_undeletable_app_secret(spec, observed)]
        needs_secret_rights = bool(observed.objects["Secret"]) or (observed.secret_denied and not warnings)
        missing_rights.refuse_missing_rights(
            ctx.client, plan, spec.namespace, missing_rights.SECRET_REMOVAL_RIGHTS if needs_secret_rights else ()
        )
        warnings += login_secrets.warn_of_denied_login_secrets(logins)
        if erased_claims:
            remedy = f"To keep it, use {user_option_name('volumes')}=retain"
            warnings.append(f"the data of {', '.join(erased_claims)} is erased by its storage class. {remedy}")
        plan = replace(plan, warnings=(*plan.warnings, *warnings))
    return plan


def find_claims_whose_deletion_erases_data(ctx: Context, claims: t.Iterable[str]) -> list[str]:
    """Return the claims whose volume has the reclaim policy Delete, so that deleting the claim erases the data.

    Volumes that this account may not read are left out.
    """
    found = []
    for name in sorted(claims):
        volume_name = ctx.observed.claims[name]["spec"].get("volumeName")
        volume = volume_name and fallback_if_forbidden(partial(ctx.client.get, "PersistentVolume", volume_name), None)
        if volume and volume["spec"].get("persistentVolumeReclaimPolicy") == "Delete":
            found.append(name)
    return found


def is_namespace_usable(namespace: Object | None) -> bool:
    """Return whether objects can be created in the namespace: it exists and is not being deleted.

    If it may not be read, it counts as existing.
    """
    return namespace is not None and not namespace.get("metadata", {}).get("deletionTimestamp")


def refuse_missing_cluster(ctx: Context) -> None:
    """Raise TaskError if the cluster has no StatefulSet, even if its pods still run."""
    if ctx.observed.statefulset is None:
        raise build_missing_cluster_error(ctx.client, ctx.names)


def validate_plan_and_add_gates(ctx: Context, plan: Plan, *, is_first: bool) -> Plan:
    """Return the plan with its evaluated gates. Raise TaskError for a pause, a failed gate or a missing right."""
    refuse_steps_during_pause(ctx.observed, plan.steps)
    plan = evaluate_gates_of_first_gated_step(ctx, plan)
    if plan.steps and is_first:
        missing_rights.refuse_missing_rights(ctx.client, plan, ctx.spec.namespace)
    return plan


def refuse_foreign_objects(ctx: Context, plan: Plan) -> None:
    """Raise TaskError if an object that the plan creates exists already and belongs to somebody else."""
    for step in plan.steps:
        desired = step.desired if isinstance(step, ObjectStep) else None
        if isinstance(step, VolumeStep):
            desired = {"kind": "PersistentVolume", "metadata": {"name": ctx.names.volume_name(step.ordinal)}}
        elif step.creates_object("StatefulSet"):
            desired = {"kind": "StatefulSet", "metadata": {"name": ctx.names.name, "namespace": ctx.names.namespace}}
        if desired is not None:
            objects.refuse_foreign_object(ctx.client, ctx.names, desired)


def evaluate_gates_of_first_gated_step(ctx: Context, plan: Plan) -> Plan:
    """Evaluate the gates of the first step that has gates, and return the plan with the results.

    Raise a Refusal if a gate fails, unless waiting or an earlier step of the plan may let it pass.
    """
    for step in plan.steps:
        if not step.has(Trait.HARMLESS) and (gates := evaluate_step_gates(ctx, step)):
            break
    else:
        return plan
    judged = mark_waived_gates(gates, ctx.spec.waive)
    earlier_steps = plan.steps[: plan.steps.index(step)]
    if any(item.has(Trait.UNBLOCKS_RANGES) for item in earlier_steps):
        judged = [replace(gate, hopeless=False) for gate in judged if gate.name != "ranges_can_move"]
    if all(item.has(Trait.HARMLESS) for item in earlier_steps):
        refuse_failed_gates(ctx, [gate for gate in judged if not gate.may_pass_later], step)
    return replace(plan, gates=tuple(judged))


def _keep_only_volume_steps(spec: Spec, plan: Plan) -> Plan:
    """Return the part of the plan that creates volumes, and the namespace for their claims."""
    steps = tuple(step for step in plan.steps if step.has(Trait.VOLUMES) or step.creates_object("Namespace"))
    count = sum(step.has(Trait.VOLUMES) for step in steps)
    summary = "nothing to do"
    if count:
        summary = f"create {pluralize(count, 'volume')}"
    elif steps:
        summary = "create the namespace"
    kinds = ("PersistentVolume/", "Namespace/")
    changes = {name: change for name, change in plan.changes.items() if name.startswith(kinds)}
    return replace(plan, steps=steps, remaining=(), headline=f"{spec.name}: {summary}", changes=changes)


def _list_pods_on_kube_nodes(client: Client, nodes: t.Collection[str]) -> t.Sequence[Object] | None:
    """Return the pods on these Kubernetes nodes, of all namespaces; None if they may not be listed.

    If there are many nodes, return all pods of the Kubernetes cluster.
    """
    if len(nodes) > _MAX_NODES_LISTED_SINGLY:
        return list_objects_if_allowed(client, "Pod")
    lists = [list_objects_if_allowed(client, "Pod", fields={"spec.nodeName": name}) for name in nodes]
    return None if None in lists else [pod for pods in lists for pod in pods or ()]


def _read_typical_namespace(client: Client, observed: Observed) -> Object | None:
    """Return the cluster's namespace, or one that shows how it will be; nothing if that may not be read."""
    if observed.namespace is not None:
        return observed.namespace
    return fallback_if_forbidden(lambda: client.get("Namespace", "default"), None)


def _refuse_unassigned_user(ctx: Context) -> None:
    # Only before the first change: OpenShift needs a moment to annotate a namespace that this run has created.
    if ctx.spec.run_as == "openshift" and not ctx.handover.changed:
        openshift.refuse_other_kubernetes(_read_typical_namespace(ctx.client, ctx.observed))


def _read_coredns_config(client: Client) -> str:
    """Return the configuration of CoreDNS; "" if there is none or it may not be read."""
    config = fallback_if_forbidden(lambda: client.get(*COREDNS_CONFIGMAP), None) or {}
    return str((config.get("data") or {}).get("Corefile") or "")


def _list_kube_nodes_if_needed(client: Client, spec: Spec, observed: Observed) -> t.Sequence[Object] | None:
    """Return the Kubernetes nodes if the plan depends on them; otherwise None.

    If they may not be listed, raise KubeError, or return None if the plan can do without them.
    """
    new_volumes = make.ordinals_without_volume(spec, observed)
    # The ConfigMap that tells pods their zones may be missing or empty. Only the labels of the nodes have the zones.
    topology = observed.objects["ConfigMap"].get(spec.names.topology) or {}
    needs_zones = spec.scheduler_chooses_zones or (spec.passes_zone_to_pods and not topology.get("data"))
    if not (new_volumes or needs_zones or may_change_zones(spec, observed)):
        return None
    if spec.local_nodes or spec.storage == "dynamic" or not new_volumes:
        return list_objects_if_allowed(client, "Node")
    return client.list("Node")[0]
