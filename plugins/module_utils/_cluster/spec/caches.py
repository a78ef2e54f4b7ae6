# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Sizes the database's two caches by the memory of its pod. Pure.

The database takes a share from the container's limit, or else from the whole machine (GetTotalMemory in KWDB's
server/status/recorder.go). The kubelet first evicts pods that use more than they request.
"""

from __future__ import annotations

from ..._common.log import log_ignored_error
from ..._common.quantities import parse_quantity
from ..._common.types import Object

FLAGS = {"cache": "cache", "max_sql_memory": "max-sql-memory"}  # by option
AUTO = "auto"
QUARTER = ".25"
_MIN_MIB = 128  # the database's default for --cache


def calculate_automatic_size(container: Object) -> str:
    """Return the argument for a quarter of the container's memory limit, or else of its request."""
    resources = container.get("resources") or {}
    try:
        has_limit = "memory" in (resources.get("limits") or {})
        request = parse_quantity(resources.get("requests", {}).get("memory", "0"))
    except (AttributeError, TypeError, ValueError):  # a request that the API server will refuse
        log_ignored_error()
        return QUARTER
    if has_limit or not request:
        return QUARTER
    return f"{max(_MIN_MIB, int(request / 4 / 1024**2))}MiB"
