# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Ranges that cannot get the replicas they lack, and the causes. Pure.

The database does not report this: such a range looks like one that is still being copied. The causes come from the
source of KWDB 3.2.1 (kwbase/pkg, kv/kvserver): split_queue.go, queue.go (a range that must be split is not copied),
replicate_queue.go, allocator_scorer.go.
"""

from __future__ import annotations

import math
import re
import typing as t
from collections import defaultdict
from dataclasses import dataclass

from ..._common.remedy import Remedy
from ..._engine.profiles import START_SINGLE_REPLICA
from .engine_health import EngineHealth
from .observed import Observed
from .ranges import Range

# The database splits a range that begins with a time series table only if half of its hash points are at least this
# number. Until then, the range also holds tables that are created later.
SPLIT_INTERVAL = "kv.kvserver.ts_split_interval"
SPLITS_ALL = "0"  # the value with which every range is split; with 1, a range with a single hash point is not
# Whether the database replaces the replicas of time series that are on a dead node.
REPLACE_DEAD = "kv.allocator.ts_store_dead_rebalance.enabled"
_BAD_VALUES: t.Mapping[str, t.Callable[[str], bool]] = {
    SPLIT_INTERVAL: lambda value: value != SPLITS_ALL,
    REPLACE_DEAD: lambda value: value == "false",
}
SETTINGS = tuple(_BAD_VALUES)
_GOOD_SETTINGS = {"unsplit": (SPLIT_INTERVAL, SPLITS_ALL), "dead_kept": (REPLACE_DEAD, "true")}  # by cause


def find_settings_that_block_copying(settings: t.Mapping[str, str]) -> dict[str, str]:
    """Return those of the cluster settings in `SETTINGS` whose values can keep a range from being copied."""
    return {name: value for name, value in settings.items() if _BAD_VALUES[name](value)}


def list_tables_sharing_range(start: str, end: str, names: t.Mapping[int, str]) -> tuple[str, ...]:
    """Return the tables that share a range, which the database should therefore split; () if it has only one table.

    `start` and `end` are the bounds of the range as the database writes them: /Table/84, /Table/86/400, /Max.
    `names` has the names of all tables by id.
    """
    first, last = (re.match(r"/Table/(\d+)(/?)", key) for key in (start, end))
    if not first:
        return ()
    # The end key excludes its table, unless more follows the table's id: then the range ends within that table.
    end_id = int(last[1]) + bool(last[2]) if last else math.inf
    tables = tuple(names[table_id] for table_id in sorted(names) if int(first[1]) <= table_id < end_id)
    return tables if len(tables) > 1 else ()


@dataclass(frozen=True)
class StuckRanges:
    """Ranges that cannot move, all for the same cause."""

    cause: str  # "unsplit", "dead_kept", "disks_full" or "one_copy"
    ranges: tuple[Range, ...]
    setting: str = ""  # the database setting that causes it; "" for none
    value: str = ""
    remedy: str = ""  # the playbook that corrects it, with its options

    @property
    def tables(self) -> list[str]:
        """The names of the affected tables."""
        return sorted({name for item in self.ranges for name in item.tables or (item.name or "system",)})

    @property
    def message(self) -> str:
        """The message for the user: which ranges cannot be copied, why, and what to do."""
        explanation = {
            "unsplit": f"the database does not split it while {self.setting} is {self.value}",
            "dead_kept": f"the database leaves time series on a dead node, because {self.setting} is {self.value}",
            "disks_full": "the disks of all other nodes are full",
            "one_copy": f"the nodes were started with {START_SINGLE_REPLICA}, which keeps one copy of everything. "
            "Only a new cluster, into which you restore a backup, has more",
        }[self.cause]
        ids = ", ".join(str(item.id) for item in self.ranges[:5]) + (" …" if self.ranges[5:] else "")
        tables = ", ".join(self.tables[:5]) + (f" and {len(self.tables) - 5} more" if self.tables[5:] else "")
        problem = f"Range {ids} ({tables}) cannot be copied to another node: {explanation}."
        return f"{problem} To correct this, run playbook {self.remedy}."

    def to_dict(self) -> dict[str, t.Any]:
        """Return the fields for the module's result."""
        return {
            "cause": self.cause,
            "ranges": [item.id for item in self.ranges],
            "tables": self.tables,
            "setting": self.setting,
            "value": self.value,
            "why": self.message,
            "remedy": self.remedy,
        }


def find_stuck_ranges(health: EngineHealth, observed: Observed, waiting_ranges: t.Iterable[Range]) -> list[StuckRanges]:
    """Return those ranges that the database cannot copy to another node, grouped by cause. Others are left out.

    `waiting_ranges` are ranges that lack a replica, or that must leave a node.
    """
    harmful_settings, keeps_single_copy = find_settings_that_block_copying(health.settings), observed.keeps_single_copy
    usable_ids = {node.id for node in observed.live_nodes()}
    live_ids = {node.id for node in observed.nodes or () if node.is_live}
    full_ids = {store.node for store in health.stores if store.is_full}
    ranges_by_cause: defaultdict[str, list[Range]] = defaultdict(list)
    for item in waiting_ranges:
        target_ids = usable_ids - item.replicas
        if keeps_single_copy:
            ranges_by_cause["one_copy"].append(item)
        elif SPLIT_INTERVAL in harmful_settings and item.tables:
            ranges_by_cause["unsplit"].append(item)
        elif REPLACE_DEAD in harmful_settings and item.is_series and item.replicas - live_ids:
            ranges_by_cause["dead_kept"].append(item)
        elif target_ids and target_ids <= full_ids:
            ranges_by_cause["disks_full"].append(item)
    stuck = []
    for cause, ranges in ranges_by_cause.items():
        name, _good_value = _GOOD_SETTINGS.get(cause, ("", ""))
        remedy = choose_remedy_for_stuck_ranges(cause, observed.replicas).format_arguments()
        stuck.append(StuckRanges(cause, tuple(ranges), name, harmful_settings.get(name, ""), remedy))
    return stuck


def choose_remedy_for_stuck_ranges(cause: str, replicas: int) -> Remedy:
    if cause in _GOOD_SETTINGS:
        name, value = _GOOD_SETTINGS[cause]
        return Remedy("sql", {"query": f"SET CLUSTER SETTING {name} = {value}"})
    if cause == "disks_full":
        return Remedy("scale", {"replicas": replicas + 1}, changes_inventory=True)
    return Remedy("backup")
