# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A LivingWorld with the sizes and times of a real plant: large ranges that move slowly, and nodes that must catch up."""

from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.world import csv_of

GIB = 2**30
WRITES_PER_SECOND = 3000
CATCH_UP_FACTOR = 5  # a node applies missed writes so many times faster than they came


class PlantWorld(LivingWorld):
    """A world in which each range has `range_bytes`, and one transfer at a time runs at `speed` bytes a second."""

    def __init__(self, clock, *, range_bytes=38 * GIB, speed=8 * 2**20, **arguments):
        self.range_bytes, self.speed = range_bytes, speed
        self.transfer_ends = None
        self.missed, self.measured_at = {}, clock.now  # by engine node: the writes that it lacks
        self.stopped_beside_lag = []  # nodes that went down while another one was behind
        super().__init__(clock, **arguments)

    def _move_replica(self, range_id):
        before = set(self.ranges[range_id])
        super()._move_replica(range_id)
        if self.ranges[range_id] == before:
            return
        if self.transfer_ends is not None and self.clock.now >= self.transfer_ends:
            self.transfer_ends = None
            return
        self.transfer_ends = self.transfer_ends or self.clock.now + self.range_bytes / self.speed
        self.ranges[range_id] = before

    def _update_engine(self):
        writes, self.measured_at = (self.clock.now - self.measured_at) * WRITES_PER_SECOND, self.clock.now
        was_live = {node for node, row in self.engine.items() if row["live"]}
        for node in filter(self._count_replicas, self.engine):
            change = -writes * CATCH_UP_FACTOR if node in was_live else writes
            self.missed[node] = max(0, self.missed.get(node, 0) + change)
        super()._update_engine()
        for node in was_live:
            if not self.engine[node]["live"] and any(self.missed.get(other) for other in was_live - {node}):
                self.stopped_beside_lag.append(node)

    def _answer_sql(self, statement, number):
        if "range_size" in statement:
            return csv_of("range_id range_size", [(key, self.range_bytes) for key in self.ranges])
        if ".kv_store_status" not in statement or ".ranges_no_leases" in statement:
            return super()._answer_sql(statement, number)
        behind, rows = sum(lag for node, lag in self.missed.items() if self._count_replicas(node)), []
        for node in (node for node, row in self.engine.items() if row["live"]):
            used = 1 + self._count_replicas(node) * self.range_bytes
            rows.append((node, node, 2**50, 2**50 - used, used, used, self.range_bytes, 0 if rows else round(behind)))
        return csv_of("node_id store_id capacity available used logical_bytes largest behind", rows)
