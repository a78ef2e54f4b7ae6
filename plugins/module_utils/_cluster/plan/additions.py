# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds what others have added to the cluster's objects, so that a repair or a replacement keeps it. Pure."""

from __future__ import annotations

import re
import typing as t
from copy import deepcopy

from ..._common.types import Object
from ..spec.backup_schedule import CA_FILE
from ..spec.certificates import CA
from ..spec.names import APP, COMPONENT, INSTANCE, KEPT_BY_ARGO, MANAGED_BY, drop_empty_fields
from ..spec.ports import PORTS
from ..state.records import AddedMetadata

_OPTIONAL_KEYS = ("password", CA, CA_FILE)  # the collection writes and removes these keys of Secrets as options change
_OWN_PORTS = (*(port.name for port in PORTS), None)
_OWN_METADATA = (APP, COMPONENT, INSTANCE, MANAGED_BY, *KEPT_BY_ARGO, "orphan", "foregroundDeletion")
# Kubernetes and the collection describe one particular object with these, such as the binding of a claim.
_RESERVED_PREFIX = re.compile(r"(?!app\.)([^/]+\.)?(kubernetes\.io|k8s\.io)/|kaiwudb\.kubernetes/")


def with_additions(desired: Object, live: Object | None, earlier: Object | None = None) -> Object:
    """Return the desired object with the keys, ports and sidecars that others have added to the live one.

    `earlier` is what the options in force describe. What it has was not added by others.
    """
    if live is None:
        return desired
    merged = deepcopy(dict(desired))
    earlier = earlier or desired
    if "data" in desired:
        added = {key: value for key, value in (live.get("data") or {}).items() if key not in _OPTIONAL_KEYS}
        merged["data"] = added | desired["data"]
    elif desired["kind"] == "Service":
        numbers = {port["port"] for port in (*desired["spec"]["ports"], *earlier["spec"]["ports"])}
        ports = live["spec"].get("ports") or ()
        if desired["spec"].get("type", "ClusterIP") == "ClusterIP":
            ports = [{key: value for key, value in port.items() if key != "nodePort"} for port in ports]
        _insert(
            merged["spec"]["ports"],
            ports,
            lambda port: port.get("name") not in _OWN_PORTS and port["port"] not in numbers,
        )
    elif desired["kind"] == "CronJob":
        _add_sidecars(*(job["spec"]["jobTemplate"]["spec"]["template"]["spec"] for job in (merged, live)))
    return merged


def _add_sidecars(pod: Object, live_pod: Object) -> None:
    own = {container["name"] for container in pod["containers"]}
    _insert(pod["containers"], live_pod["containers"], lambda container: container["name"] not in own)
    containers = (*pod["containers"], *live_pod.get("initContainers", ()))
    missing = {mount["name"] for container in containers for mount in container.get("volumeMounts") or ()}
    missing -= {volume["name"] for volume in pod["volumes"]}
    _insert(pod["volumes"], live_pod.get("volumes") or (), lambda volume: volume["name"] in missing)


def _insert(items: list[Object], live_items: t.Iterable[Object], is_added: t.Callable[[Object], bool]) -> None:
    """Insert the added items at their present positions, because lists are compared in order."""
    for position, item in enumerate(live_items):
        if is_added(item):
            items.insert(position, item)


def find_added_metadata(obj: Object) -> AddedMetadata:
    """Return the labels, annotations and finalizers of others, which a successor of the object should have, too."""

    def is_added(key: str) -> bool:
        return key not in _OWN_METADATA and not _RESERVED_PREFIX.match(key)

    meta = obj["metadata"]
    added = AddedMetadata(
        labels={key: value for key, value in (meta.get("labels") or {}).items() if is_added(key)},
        annotations={key: value for key, value in (meta.get("annotations") or {}).items() if is_added(key)},
        finalizers=list(filter(is_added, meta.get("finalizers") or ())),
    )
    return t.cast(AddedMetadata, drop_empty_fields(**added))
