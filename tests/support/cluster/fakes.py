# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Stand-ins for the API server and the clock, for tests of the lock and of waits. Nothing here really sleeps."""

from __future__ import annotations

import marshal
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

import pytest

# A run imports its steps only when it needs them, which is too late for `use_clock`.
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import actions  # noqa: F401
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult, KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.resources import KINDS

Object = dict[str, Any]
NAMESPACE = {"kind": "Namespace", "metadata": {"name": "db"}}


def copied(obj: Any) -> Any:
    """Return a deep copy of JSON data. World copies at each request, and deepcopy is too slow for that."""
    return marshal.loads(marshal.dumps(obj))


class Clock:
    """A stand-in for the module `time`. It advances only when a test sets it, or when the code sleeps."""

    def __init__(self) -> None:
        self.now = 1000.0

    def time(self) -> float:
        return 1.7e9 + self.now

    def monotonic(self) -> float:
        return self.now

    def sleep(self, seconds: float) -> None:
        self.now += seconds


def use_clock(monkeypatch: pytest.MonkeyPatch, clock: Clock) -> None:
    """Replace the module `time` by this clock in all imported modules of the collection."""
    for name, module in list(sys.modules.items()):
        if "kubernetes.plugins.module_utils._" in name and hasattr(module, "time"):
            monkeypatch.setattr(module, "time", clock)


def list_namespace_content(client: Any, namespace: str) -> Iterator[tuple[str, Any]]:
    for kind in (kind for kind, entry in KINDS.items() if entry.namespaced):
        try:
            items = client.list(kind, namespace)[0]
        except KubeError as error:
            yield kind, None if error.status == 403 else []
        else:
            yield kind, [item for item in items if item["metadata"].get("namespace", namespace) == namespace]


class Client:
    """A client with objects in memory, which checks the resourceVersion of writes. Its watch only advances the clock.

    `on_watch` is called after each watch and may change objects. `fail` has the errors to raise, by verb and kind.
    """

    server, context, contexts = "https://fake", None, ()
    list_namespace_content = list_namespace_content

    def __init__(self, clock: Clock, *objects: Object) -> None:
        self.clock = clock
        self.objects: dict[tuple[str, str], Object] = {}
        self.version = 1
        self.sent: list[tuple[str, str, str]] = []
        self.labels: dict[str, Any] = {}  # kind -> label selector of the last list request
        self.on_watch: Callable[[], None] = lambda: None
        self.on_dry_run: Callable[[Object], Object] = lambda obj: obj
        self.counts: dict[str, int] = {}
        self.fail: dict[tuple[str, str], KubeError] = {}
        self.allowed: Callable[..., bool] = lambda *_right: True
        self.checked_rights: list[tuple[Any, ...]] = []
        self.event_list: list[Object] = []
        self.log_text = {True: "", False: ""}
        self.on_create: Callable[[Object], Object] = lambda obj: obj
        self.on_exec: Callable[[str, list[str]], ExecResult] = lambda _pod, argv: ExecResult(
            0, "nothing\n" * ("sql" in argv), ""
        )
        for item in objects:
            self.put(item)

    def put(self, item: Object) -> Object:
        self.version += 1
        stored = copied(item)
        stored["metadata"].setdefault("uid", f"uid-{self.version}")
        stored["metadata"]["resourceVersion"] = str(self.version)
        self.objects[stored["kind"], stored["metadata"]["name"]] = stored
        return copied(stored)

    def _record_request(self, verb: str, kind: str, name: str) -> None:
        self.sent.append((verb, kind, name))
        if (verb, kind) in self.fail:
            raise self.fail[verb, kind]

    def get(self, kind: str, name: str, namespace: str | None = None) -> Object | None:
        self._record_request("get", kind, name)
        if kind == "Node":  # by default, every node exists and is ready
            ready = {"conditions": [{"type": "Ready", "status": "True"}]}
            return copied(self.objects.get((kind, name), {"metadata": {"name": name}, "spec": {}, "status": ready}))
        return copied(self.objects.get((kind, name)))

    def list(self, kind: str, namespace: str | None = None, **selectors: Any) -> tuple[Any, str]:
        self._record_request("list", kind, "")
        self.labels[kind] = selectors.get("labels")
        node_name = (selectors.get("fields") or {}).get("spec.nodeName")
        labels = (selectors.get("labels") or {}).items()
        found = [item for (item_kind, _name), item in self.objects.items() if item_kind == kind]
        found = [item for item in found if labels <= (item["metadata"].get("labels") or {}).items()]
        found = [item for item in found if node_name is None or item["spec"].get("nodeName") == node_name]
        return copied(found), str(self.version)

    def watch(self, kind: str, namespace: str | None = None, *, timeout: float, **_options: Any) -> Iterator[Any]:
        self._record_request("watch", kind, "")
        self.clock.now += timeout
        self.on_watch()
        return iter(())

    def create(self, obj: Object, *, dry_run: bool = False) -> Object:
        self._record_request("dry run" if dry_run else "create", obj["kind"], obj["metadata"]["name"])
        if dry_run:
            return self.on_dry_run(copied(obj))
        if (obj["kind"], obj["metadata"]["name"]) in self.objects:
            raise KubeError(409, "AlreadyExists", "already exists")
        return self.put(self.on_create(copied(obj)))

    def delete(
        self, kind: str, name: str, namespace: str | None = None, *, uid: str | None = None, **_options: Any
    ) -> bool:
        self._record_request("delete", kind, name)
        live = self.objects.get((kind, name))
        if live is not None and uid not in (None, live["metadata"].get("uid")):
            raise KubeError(409, "Conflict", "another one by now")
        return self.objects.pop((kind, name), None) is not None

    def exec(self, namespace: str, pod: str, container: str, command: Any, *, timeout: float) -> ExecResult:
        self._record_request("exec", "Pod", pod)
        return self.on_exec(pod, list(command))

    def port_forward(self, *_target: Any, **_options: Any) -> Any:
        raise KubeError(403, "Forbidden", "may not forward ports")

    def apply(self, obj: Object, *, dry_run: bool = False) -> Object:
        """Apply an object. In a dry run, `on_dry_run` can add defaults as a real server does."""
        self._record_request("dry run" if dry_run else "apply", obj["kind"], obj["metadata"]["name"])
        return self.on_dry_run(copied(obj)) if dry_run else self.put(obj)

    def server_version(self) -> dict[str, str]:
        return {"major": "1", "minor": "34"}

    def patch(self, kind: str, name: str, namespace: str | None, body: Any, **_options: Any) -> Object:
        self._record_request("patch", kind, name)
        if (kind, name) not in self.objects:
            raise KubeError(404, "NotFound", "not found")
        live = copied(self.objects[kind, name])
        apply_patch(live, body)
        return self.put(live)

    def events(self, namespace: str, name: str) -> Any:
        self._record_request("events", "Event", name)
        return self.event_list

    def logs(self, namespace: str, pod: str, container: str | None = None, *, tail: int, previous: bool) -> str:
        return self.log_text[previous]

    def can_i(self, verb: str, resource: str, group: str = "", namespace: str | None = None) -> bool:
        self.checked_rights.append((verb, resource, group, namespace))
        return self.allowed(verb, resource, group, namespace)


def apply_patch(item: Object, body: Any) -> None:
    """Apply a merge patch, or a JSON patch of existing fields. Raise KubeError for a stale uid or resourceVersion."""
    if isinstance(body, list):
        body = as_merge(item, body)
    for key, status, reason in (("uid", 422, "Invalid"), ("resourceVersion", 409, "Conflict")):
        if body.get("metadata", {}).get(key) not in (None, item["metadata"].get(key)):
            raise KubeError(status, reason, "another one by now")
    merge(item, body)


def as_merge(item: Object, operations: Sequence[Mapping[str, Any]]) -> Object:
    """Return the merge patch with the same effect as a JSON patch. Raise KubeError if one of its tests fails."""
    patched, touched = copied(item), set()
    for operation in operations:
        *parents, last = (int(key) if key.isdigit() else key for key in operation["path"].strip("/").split("/"))
        parent = patched
        for key in parents:
            parent = parent[key]
        old = parent[last] if isinstance(last, int) else parent.get(last)
        if operation["op"] == "test" and old != operation["value"]:
            raise KubeError(409, "Conflict", "during this run")
        parent[last] = operation["value"]
        touched.add(parents[0] if parents else last)
    return {key: patched[key] for key in touched}


def merge(live: Object, patch: Mapping[str, Any]) -> None:
    """Apply a JSON merge patch (RFC 7386) to an object. None removes a field."""
    for key, value in patch.items():
        if value is None:
            live.pop(key, None)
        elif isinstance(value, Mapping):
            if not isinstance(live.get(key), dict):
                live[key] = {}
            merge(live[key], value)
        else:
            live[key] = value


def finished_status(code: int = 0, message: str = "", *, container: str = "volume") -> Object:
    """Return the status of a helper pod that has succeeded or failed."""
    state = {"terminated": {"exitCode": code, "message": message}}
    return {"phase": "Failed" if code else "Succeeded", "containerStatuses": [{"name": container, "state": state}]}
