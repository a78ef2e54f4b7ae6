# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The pods that may serve SQL, and how to connect to each. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .._engine import start_command

PODS_TO_TRY = 3


@dataclass(frozen=True)
class DatabasePod:
    """A pod that may serve SQL, with what a connection to it needs."""

    pod: str
    port: int
    insecure: bool
    ready: bool
    container: str
    binary: str | None  # path of the engine's program, if the container's command has it
    certs_dir: str | None  # in the container; None on an insecure cluster
    tls_name: str  # the host name that its certificate should have
    http_port: int | None = None
    uid: str = ""  # a recreated pod has the same name, but another uid


def list_database_pods(pods: Sequence[Mapping[str, Any]], requested_pod: str | None = None) -> list[DatabasePod]:
    """Return the running database pods, ready ones first, then by name.

    If `requested_pod` is a pod's name or ordinal, return only that pod.
    """
    running = [
        _build_database_pod(pod)
        for pod in pods
        if (pod.get("status") or {}).get("phase") == "Running" and not pod["metadata"].get("deletionTimestamp")
    ]
    chosen = [target for target in running if requested_pod in (None, "", target.pod, target.pod.rpartition("-")[2])]
    return sorted(chosen, key=lambda target: (not target.ready, target.pod))


def _build_database_pod(pod: Mapping[str, Any]) -> DatabasePod:
    meta, container = pod["metadata"], start_command.find_database_container(pod)
    start_settings = start_command.parse_start_settings(container)
    ports = {item.get("name"): int(item["containerPort"]) for item in container.get("ports") or []}
    subdomain = pod["spec"].get("subdomain")
    conditions = pod["status"].get("conditions") or []
    return DatabasePod(
        pod=meta["name"],
        port=ports.get("sql", 26257),
        insecure=start_settings.insecure,
        ready=any(item.get("type") == "Ready" and item.get("status") == "True" for item in conditions),
        container=str(container["name"]),
        binary=start_settings.binary,
        certs_dir=start_settings.certs_dir,
        tls_name=f"{meta['name']}.{subdomain}.{meta.get('namespace', '')}.svc" if subdomain else meta["name"],
        http_port=ports.get("http"),
        uid=str(meta.get("uid")),
    )
