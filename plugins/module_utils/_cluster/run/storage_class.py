# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Checks the storage class of new volumes: whether it exists, has free volumes of others, and can expand volumes."""

from __future__ import annotations

from ..._common.errors import Reason, Refusal
from ..._common.wording import join_first_few, user_option_name
from ..._kube.client import Client
from ..._kube.errors import fallback_if_forbidden
from ..context.context import Context
from ..plan.new_cluster import is_requested_storage_class
from ..plan.plan import Plan
from ..plan.step import OldStoreStep, Step
from ..plan.step_kinds import Kind, Trait
from ..plan.volumes.free import list_free_volumes_for_pod
from ..plan.volumes.migration import asks_for_other_class
from ..plan.volumes.old_stores import find_reusable_claim
from ..state.look import list_objects_if_allowed
from ..state.observed import Observed
from ..state.volumes import claim_template_of


def refuse_missing_storage_class(ctx: Context, plan: Plan) -> None:
    """Raise Refusal (reason `storage_class_missing`) if the plan needs volumes of a class that does not exist.

    A missing class is accepted if it has available volumes, and for a new cluster that uses the default class.
    """
    if ctx.spec.storage != "dynamic":
        return
    statefulset, class_name = ctx.observed.statefulset, ctx.spec.storage_class
    if statefulset is None:
        lacks_claim = any(ctx.observed.claim(ordinal) is None for ordinal in range(ctx.spec.replicas))
        is_needed = bool(class_name) and lacks_claim and any(step.creates_object("StatefulSet") for step in plan.steps)
    elif asks_for_other_class(ctx.spec, ctx.observed):
        is_needed = any(step.has(Trait.DISCARDS_VOLUME) for step in plan.steps)
    else:
        templates = statefulset["spec"].get("volumeClaimTemplates")
        if not templates:
            return
        class_name = templates[0]["spec"].get("storageClassName")
        is_needed = any(_needs_new_volume(ctx, plan, step) for step in plan.steps)
    # The class "" stands for volumes that somebody creates by hand.
    if class_name == "" or not is_needed:
        return
    classes = list_objects_if_allowed(ctx.client, "StorageClass")
    if classes is None or any(is_requested_storage_class(item, class_name) for item in classes):
        return
    volumes = list_objects_if_allowed(ctx.client, "PersistentVolume")
    available = [item for item in volumes or () if item.get("status", {}).get("phase") == "Available"]
    if volumes is None or class_name in [item["spec"].get("storageClassName") or None for item in available]:
        return
    existing_classes = sorted(item["metadata"]["name"] for item in classes)
    problem = f"storage class {class_name} does not exist" if class_name else "no storage class is the default"
    hint = f"Existing storage classes: {', '.join(existing_classes) or 'none'}"
    remedy = "Create it again, and run again."
    if statefulset is None or asks_for_other_class(ctx.spec, ctx.observed):
        remedy = f"Create it, or choose another one ({user_option_name('storage_class')}), and run again."
    raise Refusal(f"{problem}, but {ctx.spec.name} needs new volumes. {hint}", Reason.STORAGE_CLASS_MISSING, remedy)


def _needs_new_volume(ctx: Context, plan: Plan, step: Step) -> bool:
    """Return whether the step needs a new volume.

    A pod that is added again uses the volume that was kept for it, unless the plan deletes that first.
    """
    if not step.has(Trait.ADDS_NODE):
        return step.has(Trait.DISCARDS_VOLUME)
    kept_claim = find_reusable_claim(ctx.observed, step.ordinal) or {}
    is_deleted = any(isinstance(item, OldStoreStep) and item.subject == step.pod for item in plan.steps)
    return is_deleted or not kept_claim.get("spec", {}).get("volumeName")


def refuse_free_volumes_of_others(ctx: Context, plan: Plan) -> None:
    """Raise Refusal if the new claim of a replaced pod would take a free volume instead of its own local one."""
    template = claim_template_of(ctx.observed.statefulset)
    step = next((step for step in plan.steps if step.kind == Kind.RELEASE_VOLUME), None)
    if ctx.spec.storage != "local" or not step or not template or template["spec"].get("selector"):
        return
    volumes = list_objects_if_allowed(ctx.client, "PersistentVolume") or ()
    kube_nodes = list_objects_if_allowed(ctx.client, "Node")
    if names := list_free_volumes_for_pod(ctx.observed, step.pod, volumes, kube_nodes):
        raise Refusal(
            f"the new claim of {step.pod} would take a free volume that does not belong to {ctx.spec.name}: "
            f"{join_first_few(names, 5)}",
            Reason.FOREIGN_OBJECT,
            "Reserve each such PersistentVolume for its claim (spec.claimRef), or delete it, and run again.",
            resumable=False,
        )


def find_expansion_obstacle(client: Client, observed: Observed) -> str:
    """Return why the cluster's volumes cannot be expanded; "" if they can, or if storage classes may not be read."""
    names = sorted({str(claim["spec"].get("storageClassName") or "") for claim in observed.claims.values()} - {""})
    classes = fallback_if_forbidden(lambda: {name: client.get("StorageClass", name) or {} for name in names}, None)
    if classes is None:
        return ""
    if not classes:
        return "its claim has no storage class"
    fixed_size = [name for name, storage_class in classes.items() if not storage_class.get("allowVolumeExpansion")]
    return f"storage class {fixed_size[0]} has no allowVolumeExpansion" if fixed_size else ""
