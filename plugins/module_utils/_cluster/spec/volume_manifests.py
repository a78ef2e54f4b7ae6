# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Renders local PersistentVolumes and their claims from a cluster's Spec. Pure."""

from __future__ import annotations

import json
import typing as t

from ..._common.stored_format import parse_json_dict
from ..._common.types import Object
from .names import (
    CLUSTER_ID,
    KEPT_BY_ARGO,
    NAMESPACE,
    NODE,
    OPTIONS,
    WIPING,
    Manifest,
    Names,
    annotations_of,
    drop_empty_fields,
)
from .options import BY_NAME
from .spec import Spec

# The options of a volume that its fields do not show. A cluster that is created on the volume takes them over.
_UNSEEN_OPTIONS = ("local_nodes", "local_pv_prepare")


def build_claim_from_template(statefulset: Object, names: Names, name: str) -> Manifest:
    """Return the PersistentVolumeClaim that the StatefulSet controller would create for a pod."""
    template = statefulset["spec"]["volumeClaimTemplates"][0]
    labels = {**template["metadata"].get("labels", {}), **statefulset["spec"]["selector"]["matchLabels"]}
    annotations = drop_empty_fields(annotations=template["metadata"].get("annotations"))
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": name, "namespace": names.namespace, "labels": labels, **annotations},
        "spec": dict(template["spec"]),
    }


def default_volume_directory(spec: Spec, ordinal: int) -> str:
    """Return the path of a new volume on its Kubernetes node. An adopted volume may have another path."""
    return f"{spec.local_path}/{spec.names.volume_name(ordinal)}"


def build_local_volume(
    spec: Spec, ordinal: int, node: str, cluster_id: str | None = None, hostname: str | None = None
) -> Manifest:
    """Return the local PersistentVolume for an ordinal's claim on a Kubernetes node.

    `hostname` is the node's label `kubernetes.io/hostname`. In some clouds it is not the node's name.
    """
    names = spec.names
    own_annotations = drop_empty_fields(**{CLUSTER_ID: cluster_id, NODE: node if hostname not in (None, node) else ""})
    if options := {name: spec.values[name] for name in _UNSEEN_OPTIONS if spec.values[name] != BY_NAME[name].default}:
        own_annotations[OPTIONS] = json.dumps(options, sort_keys=True)
    on_node = {"key": "kubernetes.io/hostname", "operator": "In", "values": [hostname or node]}
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {
            "name": names.volume_name(ordinal),
            "labels": {**names.labels, NAMESPACE: names.namespace},
            "annotations": {**KEPT_BY_ARGO, **own_annotations},
        },
        "spec": {
            "capacity": {"storage": spec.storage_size},
            "accessModes": ["ReadWriteOnce"],
            "volumeMode": "Filesystem",
            "persistentVolumeReclaimPolicy": "Retain",
            "storageClassName": spec.storage_class,
            "claimRef": {
                "apiVersion": "v1",
                "kind": "PersistentVolumeClaim",
                "namespace": names.namespace,
                "name": names.claim_name(ordinal),
            },
            "local": {"path": default_volume_directory(spec, ordinal)},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_node]}]}},
        },
    }


def read_options_of_local_volume(volume: Object) -> dict[str, t.Any]:
    """Return the options with which a local volume was made."""
    body, noted = volume["spec"], parse_json_dict(annotations_of(volume).get(OPTIONS))
    parent, _slash, name = body.get("local", {}).get("path", "").rpartition("/")
    return drop_empty_fields(
        storage_size=body["capacity"]["storage"],
        storage_class=body.get("storageClassName"),
        local_path=parent if name == volume["metadata"]["name"] else "",  # a volume made by hand has its own place
        **{name: noted.get(name) for name in _UNSEEN_OPTIONS},
    )


def build_claim_for_wiping_volume(names: Names, ordinal: int, volume: Object, since: str) -> Manifest:
    """Return a temporary claim for a volume that has none, so that a helper pod can mount and erase the volume."""
    body = {
        "accessModes": list(volume["spec"]["accessModes"]),
        "resources": {"requests": {"storage": volume["spec"]["capacity"]["storage"]}},
        "storageClassName": volume["spec"].get("storageClassName", ""),
        "volumeName": volume["metadata"]["name"],
    }
    return names.build_manifest(
        "PersistentVolumeClaim", names.claim_name(ordinal), annotations={WIPING: since}, spec=body
    )
