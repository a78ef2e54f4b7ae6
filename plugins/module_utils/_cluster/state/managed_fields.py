# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads and reassigns the owners of the pod template's fields, which Kubernetes records in `managedFields`. Pure.

A program that creates the StatefulSet from an export owns all its fields, even the defaults of Kubernetes.
"""

from __future__ import annotations

import copy
import json
import typing as t

from ..._common.types import Object
from ..spec.diff import merge_overrides
from ..spec.names import MANAGER

# What the API server adds to a pod template, by the name of the field (pkg/apis/core/v1/defaults.go of Kubernetes).
_DEFAULTS = {
    "apiVersion": "v1",
    "defaultMode": 0o644,
    "divisor": "0",
    "dnsPolicy": "ClusterFirst",
    "expirationSeconds": 3600,
    "failureThreshold": 3,
    "path": "/",
    "periodSeconds": 10,
    "protocol": "TCP",
    "resources": {},
    "restartPolicy": "Always",
    "schedulerName": "default-scheduler",
    "scheme": "HTTP",
    "securityContext": {},
    "service": "",
    "successThreshold": 1,
    "terminationMessagePath": "/dev/termination-log",
    "terminationMessagePolicy": "File",
    "timeoutSeconds": 1,
    "type": "",
    "volumeMode": "Filesystem",
}


def extract_template_fields(entry: Object) -> Object:
    """Return the fields of the pod template that an entry of `managedFields` owns."""
    return ((entry.get("fieldsV1") or {}).get("f:spec") or {}).get("f:template") or {}


def look_up_field(key: str, desired: t.Any, live: t.Any) -> tuple[str, t.Any, t.Any]:
    """Return the name, the desired value and the live value of a key of `fieldsV1`. A missing value is None.

    If the desired object lacks the field, and the live one has the default of Kubernetes, that counts as desired.
    """
    key_type, _colon, name = key.partition(":")
    if key_type == "k":  # an item of a list, identified by some of its fields
        identity = json.loads(name)
        name = "/".join(map(str, identity.values()))
        return name, _find_list_item(desired, identity), _find_list_item(live, identity)
    if key_type != "f" or not isinstance(desired, dict) or not isinstance(live, dict):
        return name, None, None
    is_default = name not in desired and live.get(name) == _find_default(name, live)
    return name, (live if is_default else desired).get(name), live.get(name)


def _find_list_item(items: t.Any, identity: Object) -> t.Any:
    objects = (item for item in items or () if isinstance(item, dict))
    return next((item for item in objects if identity.items() <= (_DEFAULTS | item).items()), None)


def _find_default(name: str, parent: Object) -> t.Any:
    if name == "serviceAccount":
        return parent.get("serviceAccountName")
    if name == "imagePullPolicy":
        image = parent.get("image", "").rpartition("/")[2]
        is_latest = ":" not in image or image.partition("@")[0].endswith(":latest")
        return "Always" if is_latest else "IfNotPresent"
    return _DEFAULTS.get(name)


def find_importer(entries: t.Iterable[Object]) -> Object | None:
    """Return the entry of another program that has created the StatefulSet, and still owns a part of its template."""
    others = (entry for entry in entries if entry.get("manager") != MANAGER and extract_template_fields(entry))
    return next((entry for entry in others if "f:selector" in entry["fieldsV1"]["f:spec"]), None)


def reclaim_template_fields(statefulset: Object, own_template: Object) -> list[Object]:
    """Return `managedFields` in which the collection has the importer's fields of `own_template`; [] if there are none."""
    entries: list[Object] = copy.deepcopy(statefulset["metadata"].get("managedFields") or [])
    importer = find_importer(entries)
    if importer is None:
        return []
    fields = dict(extract_template_fields(importer))
    reclaimed = _pop_desired_fields(fields, own_template, statefulset["spec"]["template"])
    if not reclaimed:
        return []
    importer["fieldsV1"]["f:spec"]["f:template"] = fields
    identity = {"manager": MANAGER, "operation": "Apply", "apiVersion": "apps/v1", "fieldsType": "FieldsV1"}
    own = next((entry for entry in entries if identity.items() <= entry.items()), identity)
    others = [entry for entry in entries if entry is not own]
    return [*others, merge_overrides(own, {"fieldsV1": {"f:spec": {"f:template": reclaimed}}})]


def _pop_desired_fields(fields: dict[str, t.Any], desired: t.Any, live: t.Any) -> Object:
    """Remove from `fields` those that `desired` has, and return them."""
    popped = {".": fields.pop(".")} if "." in fields else {}
    for key, nested_fields in list(fields.items()):
        _name, desired_value, live_value = look_up_field(key, desired, live)
        if desired_value is None:
            continue
        nested_popped = _pop_desired_fields(nested_fields, desired_value, live_value)
        if nested_popped or not nested_fields:
            popped[key] = nested_popped
        if not nested_fields:
            del fields[key]
    return popped
