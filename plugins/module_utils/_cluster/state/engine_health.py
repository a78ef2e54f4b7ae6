# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The state of ranges, jobs and stores, which gates need beside the list of database nodes. Pure."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field, replace

from ..._common.wording import pluralize
from ..._engine.parse import NodeRow
from . import ranges
from .drained_pods import awaits_repair
from .observed import Observed
from .ranges import Constraint, Range, Replication

MAX_FILL_PERCENT = 85  # per cent: a disk may be filled so far with the data of a leaving node
# Per cent: a disk that is already fuller than `MAX_FILL_PERCENT` may still receive 1 % of its size, up to this limit. The database
# stops at 92.5 %.
_HARD_MAX_PERCENT = 92
_ALLOCATOR_MAX_PERCENT = 95  # per cent of a store's space; the allocator gives a fuller store no more replicas
_ENTRIES_IN_FLIGHT = 100  # Raft entries by which healthy nodes may be behind, in addition to one for each range

# Types of jobs that fail or start again if a node restarts. SYNC META CACHE is a schema change of time series. Jobs of
# other types never end (TS TXN), or remain after each start (RESTART HISTORY).
_BLOCKING_JOBS = ("SCHEMA CHANGE", "IMPORT", "RESTORE", "BACKUP", "REPLICA REBALANCE", "SYNC META CACHE")


@dataclass(frozen=True)
class Job:
    """A running or waiting job of the database."""

    id: str
    kind: str
    user: str = ""  # who started it; `node` is the database itself

    @property
    def blocks_restarts(self) -> bool:
        """Whether this job must end before a database node may restart or leave."""
        return self.kind in _BLOCKING_JOBS and self.user != "node"


@dataclass(frozen=True)
class Store:
    """The store of one database node. All sizes are in bytes."""

    node: int
    capacity: int  # size of the disk
    available: int  # free space on the disk
    # Size of the store. It is 0 until the node reports it, up to a minute after its start (capacity.stats.period).
    used: int
    logical: int = 0  # size of its replicas, uncompressed
    series: int = 0  # the part of `used` that time series take
    largest_range: int = 0  # uncompressed
    entries_behind: int = 0  # Raft entries that other nodes lack of the ranges that this store leads
    waiting_snapshots: int = 0  # ranges that it leads and has to send whole, because the entries are gone
    incoming_snapshots: int = 0  # ranges that it is receiving

    @property
    def bytes_to_move(self) -> int:
        """The size of its data. Rows that have moved away stay on its disk for a day or more."""
        return min(self.used, self.logical or self.used)

    @property
    def largest_copy(self) -> int:
        """The most bytes that a copy of one of its ranges can take. Time series travel compressed."""
        return min(self.largest_range, self.used or self.largest_range)

    def to_dict(self) -> dict[str, int]:
        """Return the store in the format of `kaiwudb_cluster_info`."""
        return {"node": self.node, "capacity": self.capacity, "available": self.available, "used": self.used}

    @property
    def is_full(self) -> bool:
        """Whether the store is so full that the database puts no more replicas on it."""
        return self.used * 100 > (self.used + self.available) * _ALLOCATOR_MAX_PERCENT

    @property
    def free_bytes_for_moved_replicas(self) -> int:
        """The number of bytes that the store may receive from a leaving node."""
        last_percent = min(self.capacity // 100, self._free_bytes_until_filled_to(_HARD_MAX_PERCENT))
        return max(0, self._free_bytes_until_filled_to(MAX_FILL_PERCENT), last_percent)

    def _free_bytes_until_filled_to(self, percent: int) -> int:
        """Return how many more bytes fit until this percentage of the disk is used; negative if more is used already."""
        return self.available - self.capacity * (100 - percent) // 100


@dataclass(frozen=True)
class EngineHealth:
    """The state of the database's ranges, jobs and stores, on which gates are evaluated."""

    ranges: tuple[Range, ...]
    jobs: tuple[Job, ...]
    stores: tuple[Store, ...]
    constraints: tuple[Constraint, ...] = ()  # what zones require of the nodes with their replicas
    # Database settings that can keep ranges from being copied (`stuck_ranges`).
    settings: t.Mapping[str, str] = field(default_factory=dict)
    snapshot_rates: t.Mapping[str, str] = field(default_factory=dict)  # the settings that limit transfers of ranges
    new_replicas: int = 0  # replicas that are being added; only known while a store receives a range
    whole_for: float = 0.0  # seconds for which all ranges have had all their replicas
    kept_for: float = 0.0  # seconds for which every range has had a live majority
    apart: float = 0.0  # seconds that `whole_for` or `kept_for` must reach before a gate holds

    def assess_replication(
        self, observed: Observed, assumed_live: int | None = None, assumed_dead: int | None = None
    ) -> Replication:
        """Return which ranges are unavailable or lack replicas. In a cluster with a single copy, none lacks replicas.

        `assumed_live` is the id of a dead node that counts as live here, and `assumed_dead` the id of a live node
        that counts as dead.
        """
        members = observed.member_nodes()
        live_ids = {node.id for node in members if node.is_up or node.id == assumed_live} - {assumed_dead}
        staying_count = sum(not node.is_decommissioning for node in members)
        replication = ranges.find_ranges_lacking_replicas(self.ranges, live_ids, staying_count)
        if drained := {node.id for node in members if _is_drained_until_repair(observed, node)}:
            replication = ranges.excuse_ranges_that_need_nodes(replication, drained, live_ids, staying_count)
        # With the option single_replica there is one copy, although the zones ask for 3 or 5. If that copy is lost, the
        # range is unavailable, so none is underreplicated.
        return replace(replication, underreplicated=()) if observed.keeps_single_copy else replication

    def describe_lag(self, observed: Observed) -> str:
        """Return by how much nodes that have been away are behind; "" if they have caught up, or if one is still down.

        The figures have one significant digit, so that only real progress changes the text.
        """
        members = observed.member_nodes()
        if not all(node.is_up for node in members):
            return ""
        member_ids = {node.id for node in members}
        stores = [store for store in self.stores if store.node in member_ids]
        incoming = max(0, sum(store.incoming_snapshots for store in stores) - self.new_replicas)
        if whole_ranges := incoming + sum(store.waiting_snapshots for store in stores):
            return pluralize(whole_ranges, "whole range")
        entries = sum(store.entries_behind for store in stores)
        is_behind = entries > _ENTRIES_IN_FLIGHT + len(self.ranges)
        return f"about {float(f'{entries:.1g}'):,.0f} writes" if is_behind else ""

    def bytes_to_move_and_free_bytes(self, observed: Observed, leaving: t.Collection[int]) -> tuple[int, int] | None:
        """Return the bytes that would have to move, and the bytes for which the remaining live nodes have room.

        `leaving` are the ids of the leaving nodes. Return None until all live nodes, leaving or not, have reported
        their stores. The database still lists stores of nodes that are dead or have left, but their room cannot be
        used.
        """
        staying = {node.id for node in observed.live_nodes()}.difference(leaving)
        must_report = staying | {node.id for node in observed.nodes or () if node.id in leaving and node.is_live}
        empty = [store for store in self.stores if not store.capacity or (store.node in leaving and not store.used)]
        reported = {store.node for store in self.stores} - {store.node for store in empty}
        if not staying or not must_report <= reported:
            return None
        moved = sum(store.bytes_to_move for store in self.stores if store.node in leaving)
        return moved, sum(store.free_bytes_for_moved_replicas for store in self.stores if store.node in staying)


def _is_drained_until_repair(observed: Observed, node: NodeRow) -> bool:
    is_drained = bool(node.is_live and node.is_draining and not node.is_decommissioning)
    return is_drained and awaits_repair(observed, node.id)


def may_hold_replicas(health: EngineHealth | None, node_id: int) -> bool:
    """Return whether the node holds replicas of a range. If this is not known, return True."""
    return health is None or any(node_id in item.replicas for item in health.ranges)
