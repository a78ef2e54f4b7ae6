# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Waits until every range has all its replicas."""

from __future__ import annotations

import time

from ..._common.errors import Reason
from ..._common.wording import pluralize
from ..context.context import Context
from ..context.countdown import Countdown
from ..context.waiting import wait_until_done
from ..state.engine_health import EngineHealth
from ..state.not_serving import format_node_with_pod
from ..state.observed import Observed
from ..state.stuck_ranges import find_stuck_ranges
from ..state.transfers import calculate_long_wait_seconds
from ..state.verdict import DONE, Verdict

# Seconds for which the cause must last. After a setting is corrected, it takes a moment until ranges move.
_CAUSE_PATIENCE = 30.0


def check_missing_replicas(health: EngineHealth, observed: Observed, countdown: Countdown, suffix: str = "") -> Verdict:
    """Return a verdict that says how many ranges lack replicas, followed by `suffix`.

    If the ranges cannot be copied at all, the verdict has the reason `stalled` and names the cause.
    """
    ranges = health.assess_replication(observed)
    if stuck_causes := find_stuck_ranges(health, observed, ranges.underreplicated):
        return Verdict.stuck(
            " ".join(item.message for item in stuck_causes), reason=Reason.STALLED, patience=_CAUSE_PATIENCE
        )
    countdown.record_count_and_format_progress(
        len({item.id for item in (*ranges.unavailable, *ranges.underreplicated)}), time.time()
    )
    cause = f"{len(ranges.unavailable)} ranges unavailable, {len(ranges.underreplicated)} under-replicated{suffix}"
    return Verdict.not_yet(
        cause, progress=countdown.progress_text, may_last=calculate_long_wait_seconds(health, observed)
    )


def wait_for_replicas(ctx: Context, step_id: str, *, include_down_nodes: bool = True) -> None:
    """Wait until every range has all its replicas on live nodes.

    With `include_down_nodes=False`, ignore ranges that only lack replicas because another node is down.
    """
    countdown = Countdown("under-replicated ranges", ctx.call.run_id)

    def check_replicas() -> Verdict:
        ctx.refresh_database_nodes()
        health = ctx.read_health()
        if health is None or ctx.observed.nodes is None:
            return Verdict.not_yet("SQL does not answer")
        ranges = health.assess_replication(ctx.observed)
        if ranges.is_complete:
            ctx.report_progress("every range has all its replicas")
            return DONE
        down = {node.id: node for node in ctx.observed.member_nodes() if not node.is_up}
        down_nodes = ", ".join(format_node_with_pod(ctx.observed, node) for node in down.values())
        is_explained = not ranges.unavailable and all(item.replicas & down.keys() for item in ranges.underreplicated)
        if is_explained and not include_down_nodes:
            count = pluralize(len(ranges.underreplicated), "range")
            ctx.report_progress(f"{count} without all replicas, because node {down_nodes} is down")
            return DONE
        return check_missing_replicas(health, ctx.observed, countdown, f"; node {down_nodes} is down" if down else "")

    wait_until_done(ctx, check_replicas, step_id, poll_seconds=1.0)
