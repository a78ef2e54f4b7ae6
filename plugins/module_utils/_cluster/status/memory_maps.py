# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Warns when a database node comes near the number of memory maps that its Kubernetes node allows.

Each time series table needs eight of them (measured with KWDB 3.2.1), and no pod can change the limit.
"""

from __future__ import annotations

from ..._common.remedy import Remedy
from ..context.context import Context
from ..context.disks import count_memory_maps
from .condition import State
from .finding import Finding, FindingKind

_WARN_SHARE = 0.5  # share of the limit from which the user is warned


def read_memory_map_warning(ctx: Context) -> list[Finding]:
    """Read a pod's number of memory maps. Return a finding if it is near the limit, otherwise [].

    One pod is enough, because all nodes open the same tables.
    """
    pod = next(iter(ctx.observed.ready_pods), "")
    if not pod or not ctx.profile.has_brpc:  # older engines have no such files
        return []
    if (counts := count_memory_maps(ctx, pod)) is None:
        return []
    limit, used = counts
    if used < limit * _WARN_SHARE:
        return []
    facts = {"used": used, "limit": limit, "node": ctx.observed.pods[pod]["spec"].get("nodeName")}
    remedy = Remedy(first="Run on each Kubernetes node: sysctl -w vm.max_map_count=10000000")
    return [Finding(FindingKind.MEMORY_MAPS, State.HINT, about=pod, facts=facts, remedies=[remedy])]
