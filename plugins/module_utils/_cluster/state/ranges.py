# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds ranges that lack replicas, from their replica lists and the live nodes.

The database's own figures are not reliable enough: `ranges.underreplicated` is refreshed every 10 s and was seen at 0
while 16 ranges lacked replicas. Replica lists alone do not suffice, because they still contain nodes that are down.
"""

from __future__ import annotations

import itertools
import re
import typing as t
from dataclasses import dataclass, replace


@dataclass(frozen=True)
class Range:
    """A range of the database."""

    id: int
    name: str  # `DATABASE.TABLE`, or `system`
    replicas: frozenset[int]  # ids of the nodes that hold it
    desired_replicas: int  # how many replicas its zone wants
    is_series: bool = False  # whether it holds time series; only known if a setting can keep it from being copied
    tables: tuple[str, ...] = ()  # all tables in it; only known if the database should have split it between them

    @property
    def is_of_dropped_database(self) -> bool:
        """Whether the database still names the range's table, but no longer the table's database."""
        return self.name not in ("", "system") and "." not in self.name


@dataclass(frozen=True)
class Replication:
    """The ranges without a live majority, and the ranges with fewer live replicas than the allocator would keep."""

    total: int
    unavailable: tuple[Range, ...]
    underreplicated: tuple[Range, ...]

    @property
    def is_complete(self) -> bool:
        return not self.unavailable and not self.underreplicated


def needed_replicas(desired_replicas: int, node_count: int) -> int:
    """Return how many replicas of a range the database keeps in a cluster with this number of nodes.

    `desired_replicas` is the number in the range's zone, and `node_count` the number of nodes that are not leaving.
    With fewer nodes than `desired_replicas`, the allocator keeps one replica on each, but an odd number, and at least
    3 if `desired_replicas` allows (GetNeededReplicas, kvserver/allocator.go). A zone with one replica keeps one.
    """
    if node_count >= desired_replicas:
        return desired_replicas
    return max(node_count if node_count % 2 else node_count - 1, min(desired_replicas, 3))


def find_ranges_lacking_replicas(
    ranges: t.Iterable[Range], live_node_ids: t.Collection[int], node_count: int
) -> Replication:
    """Return which ranges are unavailable, and which lack replicas.

    `live_node_ids` are the ids of the live nodes. `node_count` is the number of nodes that are neither leaving nor
    gone.
    """
    ranges = tuple(ranges)
    alive = {item.id: len(item.replicas.intersection(live_node_ids)) for item in ranges}
    return Replication(
        len(ranges),
        tuple(item for item in ranges if alive[item.id] * 2 <= len(item.replicas)),
        tuple(item for item in ranges if alive[item.id] < needed_replicas(item.desired_replicas, node_count)),
    )


def excuse_ranges_that_need_nodes(
    replication: Replication, drained_ids: t.AbstractSet[int], live_node_ids: t.AbstractSet[int], node_count: int
) -> Replication:
    """Do not count ranges as under-replicated if only a drained node could complete them, which takes no replicas."""

    def is_excused(item: Range) -> bool:
        possible = needed_replicas(item.desired_replicas, node_count - len(drained_ids))
        return item.replicas <= live_node_ids - drained_ids and len(item.replicas) >= possible

    return replace(replication, underreplicated=tuple(itertools.filterfalse(is_excused, replication.underreplicated)))


def format_ranges(ranges: t.Sequence[Range], limit: int = 5) -> str:
    """Format the ids of ranges, with their tables, for a sentence, such as `12 (bank.accounts), 14 (system) and 3 more`."""
    text = ", ".join(f"{item.id} ({item.name or 'system'})" for item in ranges[:limit])
    return text + (f" and {len(ranges) - limit} more" if len(ranges) > limit else "")


def format_ranges_by_table(ranges: t.Iterable[Range]) -> str:
    """Format the ids of ranges by table for a sentence, such as `bank.accounts: 12, 15; system: 4`."""
    tables: dict[str, list[int]] = {}
    for item in ranges:
        tables.setdefault(item.name or "system", []).append(item.id)
    parts = [f"{name}: {', '.join(map(str, sorted(ids)))}" for name, ids in sorted(tables.items())]
    return "; ".join(parts[:5]) + (f" and {len(parts) - 5} more tables" if parts[5:] else "")


@dataclass(frozen=True)
class Constraint:
    """A condition in a zone configuration: which localities the nodes with the replicas must or must not have."""

    target: str  # the zone's name in the database
    required_tiers: tuple[str, ...]  # `key=value` that the node's locality must have
    count: int  # number of replicas to which it applies
    forbidden_tiers: tuple[str, ...] = ()  # `key=value` that the node's locality must not have
    is_for_all_replicas: bool = False  # whether it applies to all replicas of the zone

    @property
    def zone_config_text(self) -> str:
        """The condition as the database writes it, such as `+region=NODE1,-rack=2`."""
        return ",".join([*(f"+{tier}" for tier in self.required_tiers), *(f"-{tier}" for tier in self.forbidden_tiers)])

    def is_met_by(self, locality: str | None) -> bool:
        """Return whether a node with this locality meets the constraint."""
        labels = {part.strip() for part in (locality or "").split(",")}
        return set(self.required_tiers) <= labels and not set(self.forbidden_tiers) & labels


# A value that contains quotes is printed as an escaped string: e'{\\'+region=NODE1,+rack=2\\': 2}'.
_CONSTRAINTS = re.compile(r"^\s*constraints = e?'((?:[^'\\]|\\.)*)'", re.MULTILINE)


def parse_constraints(zone_name: str, raw_config_sql: str, desired_replicas: int) -> list[Constraint]:
    """Parse the constraints of a zone configuration from its `raw_config_sql`.

    The database has two forms: `[+region=NODE1]` applies to every replica, and `{"+region=NODE1": 2}` to this number
    of replicas. `desired_replicas` is the number of replicas that the zone keeps.
    """
    match = _CONSTRAINTS.search(raw_config_sql)
    text = match.group(1).replace("\\'", "'").strip() if match else ""
    is_for_all_replicas = not text.startswith("{")
    if is_for_all_replicas:
        groups = [(text.strip("[]"), desired_replicas)]
    else:
        groups = [(words, int(count)) for words, count in re.findall(r"""["']?([^"'{}:]+?)["']?\s*:\s*(\d+)""", text)]
    constraints = []
    for words, count in groups:
        parts = [word.strip(" \"'") for word in words.split(",")]
        required, forbidden = (tuple(part[1:] for part in parts if part.startswith(sign)) for sign in "+-")
        if required or forbidden:
            constraints.append(Constraint(zone_name, required, count, forbidden, is_for_all_replicas))
    return constraints
