# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds out where a pod template puts the database's files. Pure."""

from __future__ import annotations

import posixpath
import re
import typing as t

from ..._common.types import Object
from ..._engine.start_command import parse_start_command
from .names import CLAIM_TEMPLATE_NAME, CONTAINER

_STORE_FLAG = re.compile(r"store|s|s(/.*|path|type|size|attrs)")  # a value may follow -s without a space
_SERIES = "tsdb"  # the directory of time series in a store, or in the directory that --ts-store names


class Place(t.NamedTuple):
    """A directory of a volume."""

    volume: str  # "" for the container's own file system
    path: str

    def __str__(self) -> str:
        return f"directory {self.path} of " + (f"volume {self.volume}" if self.volume else "the container")


def keep_store_in_given_mount(template: Object) -> None:
    """Remove the usual mount of the data volume from the template if the overrides have added one that has the store."""
    container = _find_container(template)
    mounts = container.get("volumeMounts") or []
    if not mounts or mounts[0]["name"] != CLAIM_TEMPLATE_NAME:
        return
    added = [mount for mount in mounts[1:] if mount["name"] == CLAIM_TEMPLATE_NAME]
    store = next(iter(_list_stores(container)), mounts[0]["mountPath"])
    if given := _find_mount(added, store):
        container["volumeMounts"] = [given, *(mount for mount in mounts[1:] if mount is not given)]


def list_data_places(template: Object) -> list[Place]:
    """Return where the stores are, and the parts of them that have mounts of their own; [] if that is unknown."""
    container = _find_container(template)
    mounts = container.get("volumeMounts") or []
    stores = _list_stores(container)
    paths = [posixpath.normpath(mount["mountPath"]) for mount in mounts]
    moved = [f"{path}/{_SERIES}" for path in _list_series_stores(container) if stores and path not in stores]
    series = moved or [f"{store}/{_SERIES}" for store in stores]
    parts = [path for path in paths if path not in moved and any(_contains(folder, path) for folder in series)]
    return [_find_place(mounts, path) for path in (*stores, *moved, *parts)]


def find_store_problem(template: Object) -> str:
    """Return why the database of such a pod would lose its store, or could not open it; "" if it is safe."""
    container = _find_container(template)
    if not container:  # the API server explains what is wrong
        return ""
    mounts = container.get("volumeMounts") or []
    if all(mount["name"] != CLAIM_TEMPLATE_NAME for mount in mounts):
        return f"volume {CLAIM_TEMPLATE_NAME}, which has the store, is not mounted"
    volumes = [volume for volume in template["spec"].get("volumes") or () if isinstance(volume, dict)]
    if any(volume.get("name") == CLAIM_TEMPLATE_NAME for volume in volumes):
        return f"another volume has the name {CLAIM_TEMPLATE_NAME}, which belongs to the claim with the store"
    places = list_data_places(template)
    if not places:
        return ""
    if places[0].volume != CLAIM_TEMPLATE_NAME:
        return f"the store is in {places[0]}, not on volume {CLAIM_TEMPLATE_NAME}"
    if len(set(places)) < len(places):
        return "the database opens its store twice"
    temporary = ["", *(volume.get("name") for volume in volumes if volume.keys() & {"emptyDir", "ephemeral"})]
    if lost := next((place for place in places if place.volume in temporary), None):
        return f"a part of the data is in {lost}, which ends with the pod"
    if _find_mount(mounts, _list_stores(container)[0]).get("readOnly"):
        return "the store is mounted read-only"
    return ""


def _find_container(template: Object) -> dict[str, t.Any]:
    """Return the database's container; {} if overrides have made it invalid."""
    pod = template.get("spec")
    containers = pod.get("containers") if isinstance(pod, dict) else None
    for item in containers if isinstance(containers, list) else ():
        if isinstance(item, dict) and item.get("name") == CONTAINER:
            lists = [item.get(field, []) for field in ("command", "args", "volumeMounts")]
            is_valid = all(isinstance(value, list) for value in lists) and all(map(_is_mount, lists[-1]))
            return item if is_valid else {}
    return {}


def _is_mount(item: t.Any) -> bool:
    return (
        isinstance(item, dict) and "name" in item and bool(item.get("mountPath")) and isinstance(item["mountPath"], str)
    )


def _list_stores(container: Object) -> list[str]:
    """Return the directories of the stores in the container; [] if a script or a variable hides them."""
    command = parse_start_command(container)
    if command is None:
        return []
    texts = []
    for name, value in command.flags:
        if found := _STORE_FLAG.fullmatch(name):
            texts.append("=".join(filter(None, (found[1], value))))
    if any("$" in text for text in texts) or (not texts and "$" in str(container.get("command"))):
        return []
    return _resolve_directories(container, texts or ["kwbase-data"])  # the database's default


def _list_series_stores(container: Object) -> list[str]:
    """Return the directories that --ts-store names. The database then ignores the time series in its stores."""
    command = parse_start_command(container)
    texts = [value for name, value in (command.flags if command else ()) if name == "ts-store"]
    return _resolve_directories(container, [text for text in texts if text and "$" not in text])


def _resolve_directories(container: Object, store_texts: t.Sequence[str]) -> list[str]:
    working_directory = str(container.get("workingDir", ""))
    return [posixpath.normpath(posixpath.join(working_directory, _parse_store_path(text))) for text in store_texts]


def _parse_store_path(text: str) -> str:
    """Return the directory in a value of --store, such as `path=/data,size=1GiB`."""
    fields = [field.removeprefix("path=") for field in text.split(",")]
    return next((field for field in fields if "=" not in field), "/dev/shm")  # noqa: S108 - stands for type=mem


def _contains(directory: str, path: str) -> bool:
    return f"{path}/".startswith(posixpath.normpath(directory).rstrip("/") + "/")


def _find_mount(mounts: t.Sequence[Object], path: str) -> Object:
    """Return the innermost mount that contains the path; {} if there is none."""
    containing = [mount for mount in reversed(mounts) if _contains(mount["mountPath"], path)]
    return max(containing, key=lambda mount: len(posixpath.normpath(mount["mountPath"])), default={})


def _find_place(mounts: t.Sequence[Object], path: str) -> Place:
    mount = _find_mount(mounts, path)
    if not mount:
        return Place("", path)
    top = str(mount.get("subPath") or mount.get("subPathExpr") or "")
    return Place(
        mount["name"], posixpath.normpath(posixpath.join("/", top, posixpath.relpath(path, mount["mountPath"])))
    )
