# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Serves a mutating admission webhook for the kind cluster."""

from __future__ import annotations

import base64
import json
import ssl
import subprocess
import tempfile
import threading
from collections.abc import Callable
from datetime import datetime, timezone
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import create_ca, issue_certificate


def find_host_address() -> str:
    """Return the address at which kind's containers reach this machine."""
    argv = ["docker", "network", "inspect", "kind", "--format={{range .IPAM.Config}}{{.Gateway}} {{end}}"]
    found = subprocess.run(argv, capture_output=True, text=True, check=True).stdout.split()
    return next(address for address in found if ":" not in address)


class _Review(BaseHTTPRequestHandler):
    server: Webhook

    def do_POST(self) -> None:  # pylint: disable=invalid-name
        asked = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["request"]
        kind = asked["kind"]["kind"]
        answer = {"uid": asked["uid"], "allowed": True}
        try:
            patch = [{"op": "replace", "path": "/spec", "value": self.server.mutate(asked)}]
            answer |= {"patchType": "JSONPatch", "patch": base64.b64encode(json.dumps(patch).encode()).decode()}
        except PermissionError as error:
            answer |= {"allowed": False, "status": {"code": 403, "reason": "Forbidden", "message": str(error)}}
        raw = json.dumps({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": answer}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(raw)))
        self.end_headers()
        self.wfile.write(raw)
        if not asked.get("dryRun"):
            self.server.changed[kind] = self.server.changed.get(kind, 0) + 1

    def log_message(self, *_args: Any) -> None:
        """Print nothing."""


class Webhook(ThreadingHTTPServer):
    """The webhook's server. ``changed`` counts the objects by kind.

    ``mutate`` gets the admission request. It returns the object's new spec, or raises PermissionError to refuse it.
    """

    daemon_threads = True

    def __init__(self, mutate: Callable[[dict[str, Any]], dict[str, Any]]) -> None:
        address = find_host_address()
        super().__init__((address, 0), _Review)
        now = datetime.now(timezone.utc)
        authority = create_ca("lab", days=2, now=now)
        own = issue_certificate(authority, "webhook", ips=[address], server=True, client=False, days=2, now=now)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        with tempfile.NamedTemporaryFile("w", suffix=".pem") as file:
            file.write(own.certificate + own.key)
            file.flush()
            context.load_cert_chain(file.name)
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.mutate = mutate
        self.changed: dict[str, int] = {}
        self.configuration = {
            "url": f"https://{address}:{self.server_address[1]}/",
            "caBundle": base64.b64encode(authority.certificate.encode()).decode(),
        }
        threading.Thread(target=self.serve_forever, args=(0.2,), daemon=True).start()
