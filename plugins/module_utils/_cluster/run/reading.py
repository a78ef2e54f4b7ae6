# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads what options and plans depend on, beyond the first look at the cluster."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, replace
from functools import partial

from ..._common.errors import Reason, Refusal
from ..._common.log import suppress
from ..._common.types import Object
from ..._common.wording import user_option_name
from ..._engine.durability import ATOMICITY, SYNC_FILES, WAL_LEVEL
from ..._engine.errors import EngineError
from ..._kube.client import Client
from ..._kube.errors import fallback_if_forbidden
from ..._sql.objects.change import Change
from ..context import disks
from ..context.context import Context
from ..plan import durability, login_secrets, new_cluster, openshift, restart_batches, rollout
from ..plan.step import LoginStep
from ..plan.volumes import growth, make, resize
from ..plan.zone_forecast import may_change_zones
from ..spec.spec import Spec
from ..state.dns import COREDNS_CONFIGMAP
from ..state.engine_health import EngineHealth
from ..state.login_secrets import LoginSecrets, read_login_secrets
from ..state.look import list_objects_if_allowed
from ..state.no_cluster import build_missing_cluster_error
from ..state.observed import Observed
from ..state.power_failure import Syncing
from ..steps import sql_objects
from . import storage_class
from .login_secrets import mark_undeletable_as_denied

# For up to this number of nodes, pods are listed for each node. For more, all pods are listed at once.
_MAX_NODES_LISTED_SINGLY = 10


@dataclass(frozen=True)
class Declared:
    """The login Secrets, and how they and the SQL objects differ from what the options declare."""

    logins: LoginSecrets
    login_steps: t.Sequence[LoginStep]
    sql_changes: t.Sequence[Change]


def fill_in_automatic_options(client: Client, spec: Spec, observed: Observed) -> Spec:
    """Return the spec, with automatically chosen values for options that the user has not set."""
    if _needs_new_options(observed):
        spec = new_cluster.choose_local_or_dynamic_storage(
            spec,
            observed,
            lambda: list_objects_if_allowed(client, "StorageClass"),
            lambda: list_objects_if_allowed(client, "Node"),
        )
        spec = new_cluster.detect_cluster_domain(spec, lambda: _read_coredns_config(client))
        spec = openshift.choose_run_as(spec, _read_typical_namespace(client, observed))
        spec = new_cluster.choose_durability(new_cluster.choose_automatic_caches(spec), observed)
    return fill_in_options_for_volumes(client, spec, observed)


def fill_in_options_for_volumes(client: Client, spec: Spec, observed: Observed) -> Spec:
    """Return the spec with the options that the place and size of volumes depend on.

    For a new cluster choose locality and resources. For an existing one only choose forgotten options, and take over the
    size to which its volumes have grown. If its StatefulSet and journal are gone, read its options from its pods.
    """
    if has_pods_with_unknown_options(observed):
        return new_cluster.restore_options_from_pods(spec, observed)
    if not _needs_new_options(observed):
        return growth.copy_spec_with_actual_volume_size(_choose_forgotten_options(client, spec, observed), observed)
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
        spec = new_cluster.choose_forgotten_durability(spec, observed)
    if "run_as" in spec.forget:
        spec = openshift.choose_run_as(spec, observed.namespace)
    return spec


def is_new_cluster(observed: Observed) -> bool:
    """Return whether there is neither a StatefulSet nor a pod. Volumes of an earlier cluster may exist."""
    return observed.statefulset is None and not observed.pods


def _needs_new_options(observed: Observed) -> bool:
    return is_new_cluster(observed) and observed.options_in_force is None


def has_pods_with_unknown_options(observed: Observed) -> bool:
    """Return whether pods run whose options are unknown, because both their StatefulSet and the journal are gone."""
    return observed.statefulset is None and bool(observed.pods) and observed.options_in_force is None


def refresh_held_cluster_version(ctx: Context) -> None:
    """Correct the observed journal, if the plan depends on the cluster version at which the database is held."""
    if rollout.must_query_held_cluster_version(ctx.spec, ctx.observed, ctx.profile):
        with suppress(EngineError):  # if the database does not answer, use the journal's note
            held_version = ctx.engine.read_setting("cluster.preserve_downgrade_option")
            ctx.observed = replace(
                ctx.observed, journal=rollout.update_held_version_in_journal(ctx.observed.journal, held_version)
            )


def read_kube_nodes(ctx: Context) -> t.Sequence[Object] | None:
    """Return the Kubernetes nodes if the plan depends on them. Raise TaskError if the cluster cannot be placed here."""
    spec = ctx.spec
    observed = ctx.observed
    make.refuse_switch_to_local_storage(spec, observed)
    refuse_unassigned_user(ctx)
    if observed.namespace is not None and not is_namespace_usable(observed.namespace):
        raise Refusal(
            f"namespace {spec.namespace} is being deleted", Reason.NAMESPACE_MISSING, "Run again when it is gone."
        )
    nodes = _list_kube_nodes_if_needed(ctx.client, spec, observed)
    if is_new_cluster(observed) and not observed.volumes:
        new_cluster.refuse_too_few_kube_nodes(spec, nodes)
    return nodes


def can_expand_volumes(ctx: Context) -> bool:
    if ctx.spec.storage == "local" or not resize.ordinals_with_too_small_claims(ctx.spec, ctx.observed):
        return True
    return not storage_class.find_expansion_obstacle(ctx.client, ctx.observed)


def read_declared_objects(ctx: Context) -> Declared:
    logins = read_login_secrets(ctx.client, ctx.spec, ctx.observed)
    # If the run changes anything, the journal also learns of Secrets that it does not list, such as an earlier release's.
    ctx.observed = replace(ctx.observed, journal=logins.record_in(ctx.observed.journal))
    sql_changes, users = sql_objects.plan_sql_objects(ctx, logins)
    steps = login_secrets.plan_login_secrets(ctx.spec, ctx.observed, logins, users)
    logins = mark_undeletable_as_denied(ctx, logins, [step.subject for step in steps if not step.desired])
    return Declared(logins, [step for step in steps if step.subject not in logins.denied], sql_changes)


def read_syncing(ctx: Context) -> Syncing | None:
    """Return the settings and mounts that the durability depends on; None if this run does not compare them."""
    if not durability.is_mode_compared(ctx.spec, ctx.observed):
        return None
    with suppress(EngineError):  # this run may be the repair of the database
        settings = ctx.engine.read_settings((SYNC_FILES, WAL_LEVEL, ATOMICITY))
        return Syncing(settings, disks.read_mounts_for_journal(ctx))
    return None


def read_health_for_restart_batches(ctx: Context) -> EngineHealth | None:
    """Return the state of the ranges if pods may restart together; otherwise None."""
    if not restart_batches.may_restart_together(ctx.spec) or ctx.observed.nodes is None:
        return None
    return ctx.read_health() if rollout.list_outdated_pods(ctx.spec, ctx.observed) else None


def is_lock_left_over(ctx: Context) -> bool:
    """Return whether the lock has outlived the StatefulSet and the journal."""
    observed = ctx.observed
    if not is_namespace_usable(observed.namespace) or observed.statefulset is not None or observed.objects["ConfigMap"]:
        return False
    return ctx.read_object("Lease", ctx.names.lock) is not None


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


def refuse_unassigned_user(ctx: Context) -> None:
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
