# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Decides whether a Kubernetes object is the cluster's own. Pure.

Labels alone do not prove it, because people and programs copy objects with their labels. Neither does a name, because
others may have taken it first. So an object needs both.
"""

from __future__ import annotations

import re
import typing as t

from ..._common.types import Object
from ..spec.names import (
    CLAIM_TEMPLATE_NAME,
    CLUSTER_ID,
    COMPONENT,
    INSTANCE,
    MADE_FOR,
    MANAGED_BY,
    MANAGER,
    NAMESPACE,
    OPENS,
    Names,
    annotations_of,
    has_cluster_labels,
    ordinal_in_name,
)

# What follows the cluster's name in the names of its objects, as regular expressions. Never remove an ending that a release has used.
_ENDINGS = {
    "Certificate": "-(ca|node|root)",
    "ConfigMap": "-(journal|rebuild|topology|dashboard|workers)",
    "ControllerRevision": r"-\w+",
    "CronJob": "-backups",
    "Endpoints": "(-public|-ui|-outside)?",
    "Issuer": "-ca(-itself)?",
    "Job": "-backups-now",
    "Lease": "-(lock|kaiwudb-backup)",
    "NetworkPolicy": "",
    "Pod": r"-\d+|[.-](volume|pull|backups|workers)-.+",
    "PodDisruptionBudget": "-budget",
    "PodMonitor": "",
    "PrometheusRule": "",
    "Secret": "-(app|users|certificates|ca|backups|(ca|node|root)-tls)",
    "Service": "(-public|-ui|-outside)?",
    "ServiceAccount": "(-backups)?",
    "StatefulSet": "",
}


def is_own(names: Names, obj: Object) -> bool:
    """Return whether the object belongs to the cluster with these names."""
    kind = obj["kind"]
    name = obj["metadata"]["name"]
    annotations = annotations_of(obj)
    if kind == "Namespace":
        return name == names.namespace and annotations.get(MADE_FOR) == names.name
    if kind == "PersistentVolume":
        return _is_own_volume(names, obj)
    if kind == "Secret" and OPENS in annotations:  # the user chooses its name and namespace
        return annotations[OPENS] == f"{names.namespace}/{names.name}"
    if obj["metadata"].get("namespace", names.namespace) != names.namespace:
        return False
    if is_probe(names, obj):
        return True
    has_labels = has_cluster_labels(obj, names)
    if kind == "PersistentVolumeClaim":
        # A claim that the user has made for a pod has no labels. It is annotated once the pod has joined.
        return _matches_claim_name(names, name) and (has_labels or CLUSTER_ID in annotations)
    if kind == "VolumeSnapshot":
        return has_labels and _matches_claim_name(names, name, "-.+")
    if kind == "Job":
        owners = [(owner["kind"], owner["name"]) for owner in obj["metadata"].get("ownerReferences") or ()]
        has_labels = has_labels or ("CronJob", names.scheduled_backups) in owners
    if has_labels and kind in _ENDINGS:
        return bool(re.fullmatch(f"{re.escape(names.name)}({_ENDINGS[kind]})", name))
    return is_piece_of_backup_program(names, obj)


def is_probe(names: Names, obj: Object) -> bool:
    """Return whether this is a temporary claim or VolumeSnapshot with which a run tries the storage."""
    meta = obj["metadata"]
    has_label = (meta.get("labels") or {}).get(INSTANCE) == names.probe_instance
    return has_label and _matches_claim_name(names, meta["name"], r"\.probe")


def is_piece_of_backup_program(names: Names, obj: Object) -> bool:
    """Return whether this is one of the large ConfigMaps that lack the cluster's labels on purpose."""
    meta = obj["metadata"]
    has_labels = {MANAGED_BY: MANAGER, COMPONENT: "backup"}.items() <= (meta.get("labels") or {}).items()
    return obj["kind"] == "ConfigMap" and has_labels and meta["name"].startswith(f"{names.scheduled_backups}-")


def is_reserved_for_cluster(names: Names, volume: Object) -> bool:
    """Return whether a PersistentVolume refers to the claim of one of the cluster's pods."""
    claim = volume["spec"].get("claimRef") or {}
    return claim.get("namespace") == names.namespace and _matches_claim_name(names, claim.get("name", ""))


def may_go_with_namespace(names: Names, obj: Object, namespaced_kinds: t.Collection[str]) -> bool:
    """Return whether nobody loses anything if the object is deleted with the namespace of a removed cluster."""
    kind = obj["kind"]
    if kind in ("PersistentVolumeClaim", "VolumeSnapshot") and not is_probe(names, obj):
        return kind == "VolumeSnapshot" and "deletionTimestamp" in obj["metadata"]
    if (kind, obj["metadata"]["name"]) in (("ConfigMap", "kube-root-ca.crt"), ("ServiceAccount", "default")):
        return True
    if OPENS in annotations_of(obj):  # the cluster's login Secrets are gone by now, so this is a copy
        return False
    # An owner in the namespace is judged itself. If it is gone, Kubernetes deletes the object anyway.
    owners = obj["metadata"].get("ownerReferences")
    if owners and all(owner["kind"] in namespaced_kinds for owner in owners):
        return True
    return is_own(names, obj)


def was_written_by_collection(obj: Object) -> bool:
    """Return whether the API server lists the collection as the manager of one of the object's fields."""
    return any(entry.get("manager") == MANAGER for entry in obj["metadata"].get("managedFields") or ())


def _is_own_volume(names: Names, volume: Object) -> bool:
    meta = volume["metadata"]
    if not has_cluster_labels(volume, names) or meta["labels"].get(NAMESPACE) != names.namespace:
        return False
    if is_reserved_for_cluster(names, volume):  # an adopted volume has any name
        return True
    is_used_by_others = (volume.get("status") or {}).get("phase") == "Bound"
    return not is_used_by_others and meta["name"] == names.volume_name(ordinal_in_name(meta["name"]) or 0)


def _matches_claim_name(names: Names, name: str, ending: str = "") -> bool:
    return bool(re.fullmatch(rf"{CLAIM_TEMPLATE_NAME}-{re.escape(names.name)}-\d+{ending}", name))
