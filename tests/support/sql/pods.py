# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Pods of a database cluster for SQL tests."""

from __future__ import annotations

from typing import Any


def pod(name: str, phase: str = "Running", ready: bool = True, **container: Any) -> dict[str, Any]:
    """Return a database pod. `container` overrides fields of its container, such as the command."""
    database = {"name": "kaiwudb", "command": ["/kaiwudb/bin/kwbase", "start", "--insecure"]} | container
    conditions = [{"type": "PodScheduled", "status": "True"}, {"type": "Ready", "status": str(ready)}]
    return {
        "metadata": {"name": name, "namespace": "db"},
        "spec": {"containers": [{"name": "sidecar"}, database], "subdomain": "kw"},
        "status": {"phase": phase, "conditions": conditions},
    }
