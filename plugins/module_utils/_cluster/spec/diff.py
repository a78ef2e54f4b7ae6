# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Compares manifests with existing objects, and merges them. Pure.

Only fields in the manifest are compared, because the API server adds defaults and other programs add annotations. Some
maps are compared completely, such as selectors, because an additional key changes their meaning.
"""

from __future__ import annotations

import copy
import typing as t

from ..._common import quantities
from ..._common.types import Object

_COMPARED_COMPLETELY = ("selector", "matchLabels", "nodeSelector", "data")  # maps in which an extra key is a difference
_QUANTITIES = ("requests", "limits", "capacity")  # maps whose values are quantities
# Lists that Kubernetes does not merge by `name`. The first key that an item has counts. A volume may have several mounts,
# but the name of a port is unique, and the probes refer to it.
_MERGE_KEYS = {"volumeMounts": ("mountPath", "name"), "ports": ("name", "containerPort")}


def find_differences(desired: t.Any, live: t.Any, path: str = "") -> dict[str, tuple[t.Any, t.Any]]:
    """Return the fields of `desired` that have another value in `live`, as path: (live value, desired value).

    Fields that only `live` has are ignored, except in selectors and in `data`.
    """
    key = path.rsplit(".", 1)[-1]
    if isinstance(desired, dict):
        if not isinstance(live, dict):
            return {path: (live, desired)} if desired else {}
        differences: dict[str, tuple[t.Any, t.Any]] = {}
        for name, value in desired.items():
            if key in _QUANTITIES and name in live and quantities.is_same_quantity(value, live[name]):
                continue
            differences.update(find_differences(value, live.get(name), f"{path}.{name}" if path else name))
        if key in _COMPARED_COMPLETELY:
            differences.update({f"{path}.{name}": (value, None) for name, value in live.items() if name not in desired})
        return differences
    if isinstance(desired, list):
        if not isinstance(live, list) or len(live) != len(desired):
            return {path: (live, desired)} if desired or live else {}
        differences = {}
        for index, value in enumerate(desired):
            differences.update(find_differences(value, live[index], f"{path}[{index}]"))
        return differences
    is_omitted_empty_text = desired == "" and live is None  # the API server keeps no empty text
    return {} if desired == live or is_omitted_empty_text else {path: (live, desired)}


def find_differing_paths(first: t.Any, second: t.Any) -> set[str]:
    """Return the paths of all fields in which two objects differ, including fields that only one of them has."""
    return set(find_differences(first, second)) | set(find_differences(second, first))


def mark_removed_fields(desired: t.Any, earlier: t.Any) -> t.Any:
    """Return `desired` with the value None for each field that only `earlier` has, so that it counts as a difference."""
    if isinstance(desired, dict) and isinstance(earlier, dict):
        kept = {name: mark_removed_fields(value, earlier.get(name)) for name, value in desired.items()}
        return dict.fromkeys(earlier) | kept
    if isinstance(desired, list) and isinstance(earlier, list) and len(desired) == len(earlier):
        return list(map(mark_removed_fields, desired, earlier))
    return desired


def _drop_removed_fields(value: t.Any) -> t.Any:
    if isinstance(value, dict):
        return {name: _drop_removed_fields(item) for name, item in value.items() if item is not None}
    return list(map(_drop_removed_fields, value)) if isinstance(value, list) else value


def build_merge_patch(desired: Object, live: Object) -> dict[str, t.Any]:
    """Return the merge patch that changes the existing object to the desired one.

    The patch also removes extra keys from selectors and `data`, which server-side apply would keep.
    """
    fields = {name: value for name, value in desired.items() if name not in ("apiVersion", "kind")}
    return _build_patch_recursively(fields, live)


def _build_patch_recursively(desired: Object, live: Object) -> dict[str, t.Any]:
    patch: dict[str, t.Any] = {}
    for name, value in desired.items():
        if not find_differences(value, live.get(name), name):
            continue
        if isinstance(value, dict) and isinstance(live.get(name), dict):
            extra_keys = [key for key in live[name] if key not in value and name in _COMPARED_COMPLETELY]
            patch[name] = _build_patch_recursively(value, live[name]) | dict.fromkeys(extra_keys)
        else:
            patch[name] = _drop_removed_fields(value)  # it replaces the whole value
    return patch


def merge_overrides(base: t.Any, overrides: t.Any, field: str = "") -> t.Any:
    """Return `base` with the changes in `overrides`. Both are values of `field`.

    Dictionaries are merged, and so are lists whose items have a merge key. None removes a key. All other values are
    replaced.
    """
    if isinstance(base, dict) and isinstance(overrides, dict):
        changed = {
            key: merge_overrides(base[key], value, key) if key in base else value for key, value in overrides.items()
        }
        return {key: value for key, value in {**copy.deepcopy(base), **changed}.items() if value is not None}
    if not isinstance(base, list) or not isinstance(overrides, list):
        return copy.deepcopy(overrides)
    if not all(_find_merge_key(field, item) for item in base + overrides):
        return copy.deepcopy(overrides)
    merged = list(base)
    for override in overrides:
        key = _find_merge_key(field, override)
        index = next((index for index, item in enumerate(merged) if _is_same_item(key, item, override)), None)
        if index is None:
            merged.append(override)
        else:
            merged[index] = merge_overrides(merged[index], override)
    return merged


def _find_merge_key(field: str, item: t.Any) -> str:
    """Return the key that identifies an item of the list in `field`; "" if it has none."""
    keys = _MERGE_KEYS.get(field, ("name",)) if isinstance(item, dict) else ()
    return next((key for key in keys if key in item), "")


def _is_same_item(key: str, item: Object, override: Object) -> bool:
    if key == "containerPort" and item.get("protocol", "TCP") != override.get("protocol", "TCP"):
        return False
    return bool(item.get(key) == override[key])
