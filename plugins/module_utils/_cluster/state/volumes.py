# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Claims and volumes: their Kubernetes node, their size, and whether their store may be used again. Pure."""

from __future__ import annotations

import typing as t

from ..._common import quantities
from ..._common.times import to_unix_time
from ..._common.types import Object
from ..spec.names import NODE, RETIRED, WIPING, annotations_of, ordinal_in_name
from .scheduling import HOSTNAME_LABEL

DRIVER = "volume.kubernetes.io/storage-provisioner"  # annotation of a claim, once a driver is asked for its volume


def is_bound(claim: Object) -> bool:
    return bool(claim.get("status", {}).get("phase") == "Bound")


def is_retired(volume: Object) -> bool:
    """Return whether a volume or claim is annotated as retired: its node has left, and its data must not be used again."""
    return RETIRED in annotations_of(volume)


def is_being_wiped(claim: Object) -> bool:
    """Return whether the claim's data is being erased. It cannot be used before this is completed."""
    return WIPING in annotations_of(claim)


def has_lost_volume(claim: Object) -> bool:
    """Return whether somebody deleted the claim's PersistentVolume. The pod still runs, but could not restart."""
    return bool((claim.get("status") or {}).get("phase") == "Lost")


def claim_template_size(statefulset: Object | None) -> str | None:
    """Return the size of the claims that the StatefulSet creates; None if it creates none."""
    return requested_size(claim_template_of(statefulset))


def claim_template_of(statefulset: Object | None) -> Object | None:
    return next(iter((statefulset or {}).get("spec", {}).get("volumeClaimTemplates") or ()), None)


def storage_class_of(claim: Object | None) -> str | None:
    """Return the class that a claim names; None if there is no claim, or if it leaves the class to Kubernetes."""
    return t.cast("str | None", (claim or {}).get("spec", {}).get("storageClassName"))


def requested_size(claim: Object | None) -> str | None:
    """Return the size that a claim requests; None if there is no claim."""
    requests = ((claim or {}).get("spec", {}).get("resources") or {}).get("requests") or {}
    return str(requests["storage"]) if "storage" in requests else None


def actual_size(claim: Object | None) -> str | None:
    """Return the actual size of the claim's volume; None before the claim is bound."""
    sizes = ((claim or {}).get("status") or {}).get("capacity") or {}
    return str(sizes["storage"]) if "storage" in sizes else None


def last_change_time(claim: Object | None) -> float:
    """Return when anybody last changed the claim or its status, as a Unix time; 0 if it is not known."""
    entries = (claim or {}).get("metadata", {}).get("managedFields") or ()
    return max((to_unix_time(entry.get("time")) or 0.0 for entry in entries), default=0.0)


def is_smaller(size: str | None, desired: str) -> bool:
    """Return whether a size such as `10Gi` is smaller than the desired one; False if the size is None."""
    return size is not None and quantities.parse_quantity(size) < quantities.parse_quantity(desired)


def kube_node_of(volume: Object | None) -> str | None:
    """Return the Kubernetes node to which a local volume is pinned; None if the volume is None or not pinned."""
    terms = (volume or {"spec": {}})["spec"].get("nodeAffinity", {}).get("required", {}).get("nodeSelectorTerms") or ()
    rules = [rule for term in terms for rule in term.get("matchExpressions") or () if rule["key"] == HOSTNAME_LABEL]
    return annotations_of(volume).get(NODE) or next((value for rule in rules for value in rule["values"]), None)


def is_unpinned_host_path(volume: Object) -> bool:
    """Return whether the volume is a host directory without node affinity.

    Its pod can start on another Kubernetes node, where the data is missing. Some storage classes for tests create such
    volumes.
    """
    spec = volume.get("spec") or {}
    return "hostPath" in spec and not spec.get("nodeAffinity")


def ordinals_of(objects: t.Mapping[str, Object]) -> set[int]:
    """Return the ordinals in the names of these pods, claims or volumes. Names without an ordinal are ignored."""
    return {ordinal for ordinal in map(ordinal_in_name, objects) if ordinal is not None}
