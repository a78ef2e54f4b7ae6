# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The modes in which time series reach the disk, their cluster settings and their speed. Pure.

docs/en/durability.md says why each mode holds, and benchmarks.md has the measurements.
"""

from __future__ import annotations

from .._common.types import StrEnum

WAL_LEVEL = "ts.wal.wal_level"
SYNC_FILES = "ts.force_sync_file.enabled"
ATOMICITY = "ts.txn.atomicity.enabled"  # excludes level 3 (set_cluster_setting.go)
DEFAULT_LEVEL = "2"
AUTO = "auto"  # value of option `durability`: the mode is chosen when the pods first serve


class Mode(StrEnum):
    """When rows of time series reach the disk."""

    JOURNAL = "journal"  # with the sync of the Raft log, because the file system keeps all writes in order
    SYNC = "sync"  # with two syncs for each device in a statement
    FAST = "fast"  # after they are acknowledged


SETTINGS = {
    # Level 3 writes like the default. But a node starts at the default, and the change makes it write a checkpoint. That
    # retires a log which a failure has left ahead of its file `meta`, so that later entries could not be read.
    Mode.JOURNAL: {SYNC_FILES: "true", WAL_LEVEL: "3"},
    Mode.SYNC: {SYNC_FILES: "true", WAL_LEVEL: "1"},
    # Each start rewrites the list of partitions. If a power failure empties it, the next start deletes all partitions.
    Mode.FAST: {SYNC_FILES: "true"},
}
COMBINED_LOGS = "ts.raftlog_combine_wal.enabled"
# With other values, a crash loses acknowledged rows in every mode.
SAFE_DEFAULTS = {
    COMBINED_LOGS: ("false", "off"),
    "ts.raft_log.sync_period": ("0s", "00:00:00", "0"),
    "kv.raft_log.disable_synchronization_unsafe": ("false", "off"),
}
# That effect of level 3 is not documented. So a release has to pass `make thorough PART=power` first.
RELEASES_PROVEN_FOR_JOURNAL = ((3, 2, 2),)
# At level 1, earlier releases sync the log while its last write is still in a buffer of the process
# (st_wal_internal_logfile_mgr.cpp). A killed node loses that write.
SAFE_AT_LEVEL_1 = (3, 2, 2)


def find_mode_of_level(level: str | None) -> Mode:
    return next((mode for mode in Mode if SETTINGS[mode].get(WAL_LEVEL) == level), Mode.FAST)


def voids_durability(name: str, value: object) -> bool:
    """Return whether this value of a cluster setting defeats every mode. None stands for its default."""
    return name in SAFE_DEFAULTS and value is not None and str(value).lower() not in (*SAFE_DEFAULTS[name], "default")


def calculate_synced_rows_per_second(sync_seconds: float) -> float:
    """Return how many rows a node stores a second in mode `sync`, if each row of a statement is of another device.

    Such a row takes two syncs, and on average two of the node's four logs sync at the same time.
    """
    return 1 / sync_seconds


def format_rate(rate: float) -> str:
    """Return an estimated rate with two significant digits."""
    return f"{float(f'{rate:.2g}'):,.0f}"
