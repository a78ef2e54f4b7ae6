# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A mutating webhook that changes pods in all the ways in which service meshes, vaults and policies do."""

from __future__ import annotations

import base64
import json
import ssl
import tempfile
import threading
from datetime import datetime, timezone
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import create_ca, issue_certificate

REGISTRY = "docker.io/library/"  # the default registry, so that the images on the nodes can still be used
VOLUME = "mesh-certificates"
_WAITS = ["/bin/sh", "-c", "trap 'exit 0' TERM; while :; do sleep 3600 & wait $!; done"]
_LITTLE = {"requests": {"cpu": "20m", "memory": "64Mi"}, "limits": {"cpu": "200m", "memory": "64Mi"}}


def mutate_spec(kind: str, made: dict[str, Any]) -> dict[str, Any]:
    """Return the changed spec of a Pod or a StatefulSet.

    In a StatefulSet only the images are changed, as by Kyverno's rules for pods.
    """
    spec = made["spec"]
    if kind == "StatefulSet":
        return spec | {"template": made["spec"]["template"] | {"spec": _add_registry(spec["template"]["spec"])}}
    image = spec["containers"][0]["image"]
    sidecar = {"image": image, "command": _WAITS, "resources": _LITTLE}
    first = {"name": "mesh-init", "image": image, "command": ["/bin/true"], "resources": _LITTLE}
    mount = {"name": VOLUME, "mountPath": "/var/run/mesh"}
    own = [item | {"volumeMounts": [*item.get("volumeMounts", []), mount]} for item in spec["containers"]]
    proxy = {"name": "mesh-proxy", **sidecar, "restartPolicy": "Always"}
    volume = {"name": VOLUME, "emptyDir": {"medium": "Memory", "sizeLimit": "1Mi"}}
    changes = {
        "initContainers": [first, proxy, *spec.get("initContainers", [])],
        "containers": [{"name": "logs", **sidecar}, *own],  # the database's container is no longer the first one
        "volumes": [*spec.get("volumes", []), volume],
        "tolerations": [*spec.get("tolerations", []), {"key": "team", "operator": "Equal", "value": "data"}],
    }
    return _add_registry(spec | changes)


def _add_registry(spec: dict[str, Any]) -> dict[str, Any]:
    """Add the registry to the images in a pod's spec."""
    found = {
        name: [item | {"image": REGISTRY + item["image"].removeprefix(REGISTRY)} for item in spec[name]]
        for name in ("initContainers", "containers")
        if spec.get(name)
    }
    return spec | found


class _Review(BaseHTTPRequestHandler):
    server: Webhook

    def do_POST(self) -> None:  # pylint: disable=invalid-name
        asked = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["request"]
        kind = asked["kind"]["kind"]
        patch = [{"op": "replace", "path": "/spec", "value": mutate_spec(kind, asked["object"])}]
        answer = {
            "uid": asked["uid"], "allowed": True, "patchType": "JSONPatch", "patch": base64.b64encode(json.dumps(patch).encode()).decode(),
        }  # fmt: skip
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
    """The webhook's server on one address of this machine. C(changed) counts the changed objects by kind."""

    daemon_threads = True

    def __init__(self, address: str) -> None:
        super().__init__((address, 0), _Review)
        now = datetime.now(timezone.utc)
        authority = create_ca("crowd", days=2, now=now)
        own = issue_certificate(authority, "webhook", ips=[address], server=True, client=False, days=2, now=now)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        with tempfile.NamedTemporaryFile("w", suffix=".pem") as file:
            file.write(own.certificate + own.key)
            file.flush()
            context.load_cert_chain(file.name)
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.changed: dict[str, int] = {}
        self.configuration = {
            "url": f"https://{address}:{self.server_address[1]}/",
            "caBundle": base64.b64encode(authority.certificate.encode()).decode(),
        }
        threading.Thread(target=self.serve_forever, args=(0.2,), daemon=True).start()
