# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The limits of a drill: the space that it leaves on its disk, and the time after which it loads no more time series."""

from __future__ import annotations

import time
import typing as t

from ..._common.errors import Reason, TaskError
from ..._common.quantities import format_bytes
from ..reconnecting_session import RetryingSession

_LONGEST_WAIT = 120  # seconds


class Limits(t.NamedTuple):
    """The limits of a restore. By default it has none."""

    reserved_bytes: int = 0  # that must stay free
    deadline: float | None = None  # by `time.monotonic`; with one, the time series get a sample of their periods


NO_LIMITS = Limits()


class Disk(t.NamedTuple):
    """The file system of a single node's store, in bytes."""

    capacity: int
    available: int

    @property
    def reserve(self) -> int:
        """The bytes to leave free: a tenth of an empty disk, and up to half of what is free if others use it."""
        return min(self.available // 2, max(self.capacity - self.available, self.capacity // 10))


def read_disk(session: RetryingSession) -> Disk:
    """Return the figures of the node's disk. Wait for them if it has just started."""
    for _second in range(_LONGEST_WAIT):
        if rows := session.run_sql("SELECT capacity, available FROM kwdb_internal.kv_store_status WHERE capacity > 0"):
            return Disk(**rows[0])
        time.sleep(1)
    raise TaskError("the test cluster does not tell the size of its disk", Reason.STALLED, "Run again.")


def raise_if_disk_is_full(session: RetryingSession, limits: Limits) -> None:
    if limits.reserved_bytes and read_disk(session).available < limits.reserved_bytes:
        problem = f"the test cluster's disk is full but for {format_bytes(limits.reserved_bytes)}, which stay free"
        raise TaskError(problem, Reason.DISK_FULL, resumable=False)
