# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Count the requests to an API server in its audit log, by kind: reads, writes, exec and dry runs.

::

    log = AuditLog(path, kubeconfig)
    mark = log.mark()
    ...
    assert log.count(mark, user="kubernetes-admin")["write"] == 0
"""

from __future__ import annotations

import json
import subprocess
import time
import uuid
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, urlsplit

KINDS = ("read", "write", "exec", "dry_run")
_MARKER = "kaiwudb-audit-mark"
_READS = ("get", "list", "watch", "head", "options")
_STREAMS = ("exec", "attach", "portforward", "proxy")
# These requests have the verb "create", but they only ask for permissions and store nothing.
_REVIEWS = ("selfsubjectaccessreviews", "selfsubjectrulesreviews", "subjectaccessreviews", "selfsubjectreviews")


@dataclass(frozen=True)
class Request:
    """A finished request. ``kind`` is one of :data:`KINDS`; ``code`` is the HTTP status."""

    kind: str
    verb: str
    resource: str
    namespace: str
    name: str
    user: str
    agent: str
    code: int
    uri: str
    lacks_right: bool = False  # admission refuses with status 403 too

    def __str__(self) -> str:
        return f"{self.kind} {self.verb} {self.resource} {self.namespace}/{self.name} {self.code} ({self.uri})"


def parse_audit_event(event: dict[str, Any]) -> Request:
    """Parse an entry of the audit log (audit.k8s.io/v1 Event, level Metadata)."""
    target = event.get("objectRef") or {}
    query = parse_qs(urlsplit(event["requestURI"]).query)
    subresource = target.get("subresource", "")
    if subresource in _STREAMS:
        kind = "exec"
    elif event["verb"] in _READS or target.get("resource") in _REVIEWS:
        kind = "read"
    else:
        kind = "dry_run" if query.get("dryRun") else "write"
    return Request(
        kind=kind,
        verb=event["verb"],
        resource="/".join(filter(None, (target.get("resource", ""), subresource))),
        namespace=target.get("namespace", ""),
        name=target.get("name", ""),
        user=event["user"].get("username", ""),
        agent=event.get("userAgent", ""),
        code=(event.get("responseStatus") or {}).get("code", 0),
        uri=event["requestURI"],
        lacks_right=event.get("annotations", {}).get("authorization.k8s.io/decision") == "forbid",
    )


class AuditLog:
    """The audit log of an API server.

    Its markers are requests to that server. They are sent by ``ask``, or else by kubectl with ``kubeconfig``.
    """

    def __init__(self, path: Path, kubeconfig: Path, ask: Callable[[str], object] | None = None) -> None:
        self.path = path
        self.kubeconfig = kubeconfig
        self._ask = ask or self._request_with_kubectl

    def mark(self, seconds: float = 10) -> int:
        """Return the position in the log after all requests that have been answered so far.

        To find it, send a unique request and wait until it is in the log. Raise TimeoutError if it does not appear.
        """
        start = self.path.stat().st_size if self.path.exists() else 0
        marker = f"{_MARKER}={uuid.uuid4()}"
        self._ask(f"/version?{marker}")
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            if self.path.exists():
                with self.path.open("rb") as file:
                    file.seek(start)
                    lines = file.read().rpartition(b"\n")[0]  # the last line may be incomplete
                if marker.encode() in lines:
                    return start + len(lines) + 1
            time.sleep(0.02)
        raise TimeoutError(f"{self.path}: no marker within {seconds:g} s; is this the server's log?")

    def since(self, mark: int, **only: str) -> list[Request]:
        """Return the requests after ``mark``. For ``only`` see ``take``."""
        return self.take(mark, **only)[0]

    def take(self, mark: int, *, agent: str = "", user: str = "") -> tuple[list[Request], int]:
        """Return the requests after ``mark``, and the next mark. ``agent`` is a part of their User-Agent."""
        end = self.mark()
        if end < mark:
            raise ValueError(f"{self.path} was rotated since the mark was taken")
        with self.path.open("rb") as file:
            file.seek(mark)
            lines = file.read(end - mark).splitlines()
        requests = [parse_audit_event(json.loads(line)) for line in lines if _MARKER.encode() not in line]
        return [request for request in requests if agent in request.agent and user in ("", request.user)], end

    def count(self, mark: int, **only: str) -> dict[str, int]:
        """Return the number of requests after ``mark`` by kind. For ``only`` see ``take``."""
        kinds = [request.kind for request in self.since(mark, **only)]
        return {kind: kinds.count(kind) for kind in KINDS}

    def _request_with_kubectl(self, uri: str) -> None:
        argv = ["kubectl", "--kubeconfig", str(self.kubeconfig), "get", "--raw", uri]
        subprocess.run(argv, check=True, capture_output=True, timeout=30)
