# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Stand-ins for the API server and the clock. Nothing here really sleeps."""

from __future__ import annotations

import marshal
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import cache
from types import ModuleType
from typing import Any

import pytest

# A run imports its steps only when it needs them, which is too late for `use_clock`.
# pylint: disable-next=unused-import
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import execution  # noqa: F401

# pylint: disable-next=unused-import
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import series  # noqa: F401
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult, KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.resources import KINDS

from tests.support.failures import Killed

Object = dict[str, Any]
NAMESPACE = {"kind": "Namespace", "metadata": {"name": "db"}}


def copied(obj: Any) -> Any:
    """Return a deep copy of JSON data. World copies at each request, and deepcopy is too slow for that."""
    return marshal.loads(marshal.dumps(obj))


class Clock:
    """A stand-in for the module `time`. It advances only when a test sets it, or when the code sleeps."""

    gmtime = staticmethod(time.gmtime)
    strftime = staticmethod(time.strftime)

    def __init__(self) -> None:
        self.now = 1000.0

    def time(self) -> float:
        return 1.7e9 + self.now

    def monotonic(self) -> float:
        return self.now

    def sleep(self, seconds: float) -> None:
        self.now += seconds


@cache
def _list_modules_with_time(_module_count: int) -> list[ModuleType]:
    """Search the thousands of imported modules, again whenever their number has changed."""
    own = [module for name, module in list(sys.modules.items()) if "kubernetes.plugins.module_utils._" in name]
    return [module for module in own if hasattr(module, "time")]


def use_clock(monkeypatch: pytest.MonkeyPatch, clock: Clock) -> None:
    """Replace the module `time` by this clock in all imported modules of the collection."""
    for module in _list_modules_with_time(len(sys.modules)):
        monkeypatch.setattr(module, "time", clock)


class Client:
    """A client whose API server keeps objects in memory. It has no controllers, and a watch only advances the clock.

    A "write" is a request or an engine command that changes something, such as `delete Pod/kw-1`.
    """

    server, context, contexts = "https://fake", None, ()

    def __init__(self, clock: Clock, *objects: Object) -> None:
        self.clock = clock
        self.objects: dict[tuple[str, str], Object] = {}
        self.version = 1
        self.sent: list[tuple[str, str, str]] = []  # verb, kind and name of each request, also of refused ones
        self.counts = {"reads": 0, "writes": 0, "execs": 0, "dry_runs": 0}
        self.writes: list[str] = []
        self.write_count = 0  # number of writes so far
        self.kill_at = 0  # number of the write at which the run is killed; 0 for never
        self.kill_before = False  # whether it is killed before that write takes effect, instead of after it
        self.was_killed = False  # whether the run was killed; then all its requests fail
        self.latency = 0.0  # seconds that every request takes
        self.labels: dict[str, Any] = {}  # kind -> label selector of the last list request
        self.fail: dict[Any, KubeError] = {}  # errors to raise, by verb and kind, or by kind alone
        self.allowed: Callable[..., bool] = lambda *_right: True
        self.checked_rights: list[tuple[Any, ...]] = []
        self.event_list: list[Object] = []
        self.log_text = {True: "", False: ""}  # of the previous container, and of the current one
        self.deletes_slowly = False  # whether deleted objects exist until the next watch
        self.ending: set[tuple[str, str]] = set()  # those objects
        self.after_request: Callable[[], None] = lambda: None
        self.validate: Callable[[Object], None] = lambda _obj: None  # in dry runs; may add defaults, or raise to reject
        for item in objects:
            self.put(item)

    def __getitem__(self, name: str) -> Object:
        kind, name = name.split("/")
        return self.objects[kind, name]

    def has(self, name: str) -> bool:
        return tuple(name.split("/")) in self.objects

    def put(self, item: Object) -> Object:
        self.version += 1
        stored = copied(item)
        stored["metadata"].setdefault("uid", f"uid-{self.version}")
        stored["metadata"]["resourceVersion"] = str(self.version)
        self.objects[stored["kind"], stored["metadata"]["name"]] = stored
        return stored

    def forbid(self, verb: str, kind: str) -> None:
        self.fail[verb, kind] = KubeError(403, "Forbidden", "may not", verb, kind)

    # ---- what subclasses and tests replace

    def settle(self) -> None:
        """Let the controllers react."""

    def _authorize(self, verb: str, kind: str) -> None:
        """Raise an error if the account lacks this right."""

    def on_watch(self) -> None:
        """Change objects while the run waits."""

    def on_create(self, obj: Object) -> Object:
        return obj

    def on_exec(self, _pod: str, argv: Sequence[str]) -> ExecResult:
        return ExecResult(0, "nothing\n" * ("sql" in argv), "")

    def _find_object(self, kind: str, name: str) -> Object | None:
        """Return the answer to a get request. By default, every node exists and is ready."""
        node = {"metadata": {"name": name}, "spec": {}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}}
        return self.objects.get((kind, name), node if kind == "Node" else None)

    def _delete_object(self, kind: str, name: str, grace: int | None) -> None:
        if self.deletes_slowly:
            self.ending.add((kind, name))
        else:
            del self.objects[kind, name]

    # ---- requests

    def _receive(self, verb: str, kind: str, name: str = "") -> None:
        """Record a request, and raise the error that the test has chosen for it."""
        self.sent.append((verb, kind, name))
        if error := self.fail.get((verb, kind)) or self.fail.get(kind):
            raise error

    def _begin_request(self, counter: str, write: str = "") -> None:
        """Count a request, and record it if it is a write. Raise Killed if the run is to die before it."""
        if self.was_killed:
            raise Killed
        self.counts[counter] += 1
        self.clock.now += self.latency
        if not write:
            return
        self.write_count += 1
        if self.write_count == self.kill_at and self.kill_before:
            self.was_killed = True
            raise Killed
        self.writes.append(write)

    def _finish_request(self, changed: bool = True) -> None:
        """Let the controllers and the test react to a request. Raise Killed if the run is to die after it."""
        if changed:
            self.settle()
        self.after_request()
        if self.kill_at and self.write_count == self.kill_at:
            self.was_killed = True
            raise Killed

    def get(self, kind: str, name: str, namespace: str | None = None) -> Object | None:
        self._authorize("get", kind)
        self._receive("get", kind, name)
        self._begin_request("reads")
        found = copied(self._find_object(kind, name))
        self._finish_request(changed=False)
        return found

    def list(self, kind: str, namespace: str | None = None, labels: Any = None, **options: Any) -> tuple[Any, str]:
        self._authorize("list", kind)
        self._receive("list", kind)
        self._begin_request("reads")
        self.labels[kind] = labels
        found = [item for (item_kind, _name), item in self.objects.items() if item_kind == kind]
        if labels:
            found = [item for item in found if labels.items() <= (item["metadata"].get("labels") or {}).items()]
        if node_name := (options.get("fields") or {}).get("spec.nodeName"):
            found = [item for item in found if item["spec"].get("nodeName") == node_name]
        found = copied(found)
        self._finish_request(changed=False)
        return found, str(self.version)

    def list_namespace_content(self, namespace: str) -> Iterator[tuple[str, Any]]:
        for kind in (kind for kind, entry in KINDS.items() if entry.namespaced):
            try:
                items = self.list(kind, namespace)[0]
            except KubeError as error:
                yield kind, None if error.status == 403 else []
            else:
                yield kind, [item for item in items if item["metadata"].get("namespace", namespace) == namespace]

    def watch(self, kind: str, namespace: str | None = None, *, timeout: float, **_options: Any) -> Iterator[Any]:
        self._receive("watch", kind)
        self._begin_request("reads")
        self.clock.now += timeout
        while self.ending:
            self.objects.pop(self.ending.pop(), None)
        self.on_watch()
        self._finish_request()
        return iter(())

    def _dry_run(self, obj: Object) -> Object:
        self._receive("dry run", obj["kind"], obj["metadata"]["name"])
        self._begin_request("dry_runs")
        answer = copied(obj)
        self.validate(answer)
        return answer

    def _store(self, verb: str, obj: Object) -> Object:
        kind, name = obj["kind"], obj["metadata"]["name"]
        self._receive(verb, kind, name)
        self._begin_request("writes", f"{verb} {kind}/{name}")
        if verb == "create":
            if (kind, name) in self.objects:
                raise KubeError(409, "AlreadyExists", "already exists")
            obj = self.on_create(copied(obj))
        stored = copied(self.put(obj))
        self._finish_request()
        return stored

    def create(self, obj: Object, *, dry_run: bool = False) -> Object:
        self._authorize("create", obj["kind"])
        return self._dry_run(obj) if dry_run else self._store("create", obj)

    def apply(self, obj: Object, *, dry_run: bool = False) -> Object:
        self._authorize("patch", obj["kind"])
        return self._dry_run(obj) if dry_run else self._store("apply", obj)

    def patch(
        self, kind: str, name: str, namespace: str | None, body: Any, *, dry_run: bool = False, **_options: Any
    ) -> Object:
        self._authorize("patch", kind)
        if dry_run:
            patched = copied(self.objects[kind, name])
            merge(patched, body)
            return self._dry_run(patched)
        self._receive("patch", kind, name)
        self._begin_request("writes", f"patch {kind}/{name}")
        if (kind, name) not in self.objects:
            raise KubeError(404, "NotFound", "not found")
        item = self.objects[kind, name]
        apply_patch(item, body)
        self.version += 1
        item["metadata"]["resourceVersion"] = str(self.version)
        found = copied(item)
        self._finish_request()
        return found

    def delete(self, kind: str, name: str, namespace: str | None = None, **options: Any) -> bool:
        self._authorize("delete", kind)
        self._receive("delete", kind, name)
        self._begin_request("writes", f"delete {kind}/{name}{' by force' if options.get('grace') == 0 else ''}")
        item = self.objects.get((kind, name))
        if item is not None:
            if options.get("uid") not in (None, item["metadata"].get("uid")):
                raise KubeError(409, "Conflict", "another one by now")
            self._delete_object(kind, name, options.get("grace"))
        self._finish_request()
        return item is not None

    def exec(self, namespace: str, pod: str, container: str, argv: Sequence[str], *, timeout: float) -> ExecResult:
        self._receive("exec", "Pod", pod)
        return self.on_exec(pod, list(argv))

    def port_forward(self, namespace: str, pod: str, port: int, **_options: Any) -> Any:
        """Refuse the request, so that the collection uses the engine's command line."""
        self._begin_request("reads")
        raise KubeError(403, "Forbidden", "may not forward ports")

    def server_version(self) -> dict[str, str]:
        return {"major": "1", "minor": "34"}

    def events(self, namespace: str, name: str) -> Any:
        self._receive("events", "Event", name)
        return self.event_list

    def logs(self, namespace: str, pod: str, container: str | None = None, *, tail: int, previous: bool) -> str:
        return self.log_text[previous]

    def can_i(self, verb: str, resource: str, group: str = "", namespace: str | None = None, *_name: str) -> bool:
        self._begin_request("reads")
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


def client_with(*objects: Object) -> Client:
    """Return a client with the cluster's namespace and these objects."""
    return Client(Clock(), NAMESPACE, *objects)
