# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Recognises database nodes that crash on their own files. Pure.

This only leads to advice. The playbooks of the cure have their own gates, and keep the damaged stores.
"""

from __future__ import annotations

import re
import typing as t

from ..._engine.errors import NO_SPACE
from . import pods
from .engine_health import EngineHealth
from .observed import Observed
from .releases import find_other_releases

# What KWDB 3.2.1 and 3.2.2 have logged after power failures or kills, and what its relational storage logs for a damaged file.
_SIGNS = re.compile(
    r"open TSEngineImpl Error|PutData Error|double free or corruption|check start mode failed|signal:SIGSEGV"
    r"|Assertion `col_len == value_slice.len' failed"
    r"|Corruption: |pebble.*(corrupt|checksum mismatch|is malformed)"
)
_OTHER_CAUSES = (
    NO_SPACE.pattern,
    "permission denied",
    "cannot allocate memory",
    "too many open files",
    "read-only file system",
)
_MIN_RESTARTS = 2  # a node may crash once while it recovers, and then run


def shows_damaged_store(observed: Observed, log: str) -> bool:
    """Return whether the log of a crash points to the node's files."""
    if find_other_releases(observed, str(observed.image)):  # two releases beside each other crash in the same ways
        return False
    return bool(_SIGNS.search(log)) and not any(cause in log.lower() for cause in _OTHER_CAUSES)


def has_damaged_store(observed: Observed, pod: str, log: str) -> bool:
    """Return whether the pod keeps crashing, and its last log points to its files."""
    live_pod = observed.pods.get(pod)
    if live_pod is None or pods.restart_count_of(live_pod) < _MIN_RESTARTS:
        return False
    return pods.is_in_crash_loop(live_pod, observed.at.timestamp()) and shows_damaged_store(observed, log)


def is_majority_damaged(observed: Observed, health: EngineHealth | None, damaged_pods: t.Sequence[str]) -> bool:
    """Return whether a range has too few replicas on the other nodes, also if all of those run."""
    if health is None:
        return observed.keeps_single_copy or len(damaged_pods) * 2 >= observed.replicas
    damaged_ids = {node.id for node in map(observed.database_node_of, damaged_pods) if node}
    return any(len(item.replicas & damaged_ids) * 2 >= len(item.replicas) for item in health.ranges)
