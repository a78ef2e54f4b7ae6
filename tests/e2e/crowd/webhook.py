# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A mutating webhook that changes pods in all the ways in which service meshes, vaults and policies do."""

from __future__ import annotations

from typing import Any

REGISTRY = "docker.io/library/"  # the default registry, so that the images on the nodes can still be used
VOLUME = "mesh-certificates"
_WAITS = ["/bin/sh", "-c", "trap 'exit 0' TERM; while :; do sleep 3600 & wait $!; done"]
_LITTLE = {"requests": {"cpu": "20m", "memory": "64Mi"}, "limits": {"cpu": "200m", "memory": "64Mi"}}


def mutate_spec(request: dict[str, Any]) -> dict[str, Any]:
    """Return the changed spec of a Pod or a StatefulSet.

    In a StatefulSet only the images are changed, as by Kyverno's rules for pods.
    """
    spec = request["object"]["spec"]
    if request["kind"]["kind"] == "StatefulSet":
        return spec | {"template": spec["template"] | {"spec": _add_registry(spec["template"]["spec"])}}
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
