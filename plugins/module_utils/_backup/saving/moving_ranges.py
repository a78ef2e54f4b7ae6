# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Lets a backup of time series wait while ranges move between nodes.

The manuals of KWDB 3.0 and 3.1 say that queries may miss rows meanwhile.
"""

from __future__ import annotations

import time
import typing as t
from contextlib import contextmanager

from ..._common.errors import TaskError
from ..._common.log import log_ignored_error
from ..._common.wording import pluralize
from ..._engine.profiles import parse_version
from ..format.backup_files import Backup
from ..pace import ProgressReporter
from ..reconnecting_session import OpenSession, RetryingSession

QUIET_SECONDS = 10  # ranges count as settled if none has moved for this long
LONGEST_WAIT = 600  # seconds; then the backup begins anyway, because it is better than none
Placement = t.Mapping[int, t.Mapping[str, t.Any]]  # by range id: the nodes of its replicas and of its learners


@contextmanager
def wait_for_settled_ranges(
    open_session: OpenSession, backup: Backup, say: t.Callable[[str], None], warn: t.Callable[[str], None]
) -> t.Iterator[None]:
    """Wait until no range moves, and warn if ranges have moved during the block.

    This is a no-op for backups without time series, and for releases whose queries are always complete.
    """
    release = parse_version(backup.cluster["version"].partition(" ")[2]) or ()
    if not (3, 0) <= release < (3, 2) or not any(table.series for table in backup.catalogue.tables):
        yield
        return
    placement, reporter = _read_placement(open_session), ProgressReporter(say)
    for _attempt in range(LONGEST_WAIT // QUIET_SECONDS):
        time.sleep(QUIET_SECONDS)
        earlier, placement = placement, _read_placement(open_session)
        if not (moving := _count_moving_ranges(earlier, placement)):
            break
        reporter.report_if_due(f"waiting for {pluralize(moving, 'range')} to move between nodes", 0, 0)
    yield
    if moving := _count_moving_ranges(placement, _read_placement(open_session)):
        warn(
            f"{pluralize(moving, 'range')} moved during this backup, so on KWDB 3.0 and 3.1 it may lack time series "
            "rows. Make another backup when no node joins or leaves."
        )


def _read_placement(open_session: OpenSession) -> Placement:
    """Return where the ranges are; {} if the cluster does not tell it."""
    try:
        with RetryingSession(open_session) as session:
            rows = session.run_sql("SELECT range_id, replicas, learner_replicas FROM kwdb_internal.ranges_no_leases")
    except TaskError:
        log_ignored_error()
        return {}
    return {row["range_id"]: row for row in rows}


def _count_moving_ranges(earlier: Placement, current: Placement) -> int:
    """Count the ranges that are being copied to a node, or are on other nodes than before. A split is no move."""
    return sum(
        bool(row["learner_replicas"]) or row["replicas"] != earlier.get(range_id, row)["replicas"]
        for range_id, row in current.items()
    )
