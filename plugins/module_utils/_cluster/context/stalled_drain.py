# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lets a node end its drain, so that a repair goes on, and the kubelet does not kill a stopping node.

A node hands the Raft leadership of a range only to the holder of a valid lease. An idle range has none after its last
holder has crashed or left, so the drain would wait for ever (KWDB 3.2.2, kvserver/store.go, SetDraining).
"""

from __future__ import annotations

from ..._common.log import suppress
from ..._engine.errors import EngineError
from ..state.pods import is_being_deleted
from .context import Context


def renew_leases(ctx: Context) -> None:
    """Ask for the lease holder of each range, which gives a lease to those that have none."""
    with suppress(EngineError):
        ctx.engine.run_query(f"SELECT count(lease_holder) FROM {ctx.profile.virtual_schema}.ranges")  # noqa: S608


def renew_leases_if_stopping(ctx: Context, pod: str) -> None:
    if pod in ctx.observed.expected_pods() and is_being_deleted(ctx.observed.pods.get(pod)) and ctx.observed.ready_pods:
        renew_leases(ctx)
