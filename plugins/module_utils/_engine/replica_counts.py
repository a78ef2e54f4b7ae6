# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Compares the numbers of rows in the replicas of time series, while devices write.

The database's own consistency check does not read time series, but `get_range_count` counts one chosen replica. Two
replicas cannot be counted at the same moment, so each range is counted in rounds:

1. Replicas are equal if their counts are the same once. If writes never pause, it is enough that their counts in
   successive rounds overlap. Neither is enough to end an earlier finding.
2. A replica is short if, for `CONFIRM_SECONDS`, it lacks the same number of rows whenever writes pause, or all its
   counts stay below all counts of another one. No node may be catching up.
3. Anything else is undecided.
"""

from __future__ import annotations

import re
import time
import typing as t
from dataclasses import dataclass, field

from .._common.errors import TaskError
from .._common.log import log_ignored_error
from .errors import EngineError
from .series_log import Span

RunSql = t.Callable[[str], t.Sequence[t.Mapping[str, t.Any]]]  # its values may be texts or typed
Counts = dict[int, int]  # rows by node id

CONFIRM_SECONDS = 20.0  # the figures that show a node catching up are up to 10 s old
_ROUND_PAUSE = 0.5
_FEWEST_COUNTS_AT_REST = 5
_FEWEST_BUSY_ROUNDS = 6  # in which a pause between writes is looked for
_MOST_CONFIRMED_RANGES = 20  # so that a round stays short; the first ones already name the node
_ENTRIES_IN_FLIGHT = 100  # Raft entries by which healthy nodes may be behind
_RANGES = (
    "SELECT range_id, start_pretty, end_pretty, replicas, learner_replicas FROM kwdb_internal.ranges_no_leases "
    "WHERE range_type = 'TS_RANGE'"
)
_TABLES = "SELECT table_id, database_name, name FROM kwdb_internal.tables WHERE state != 'DROP'"
_STORES = (
    "SELECT node_id, store_id, metrics->>'raftlog.behind' AS behind, metrics->>'replicas.reserved' AS incoming, "
    "metrics->>'queue.raftsnapshot.pending' AS waiting FROM kwdb_internal.kv_store_status"
)
_LIVE_NODES = "SELECT node_id FROM kwdb_internal.gossip_nodes WHERE is_live"


@dataclass(frozen=True)
class SeriesRange:
    """A range of a time series."""

    id: int
    table: str  # DATABASE.TABLE
    span: Span
    nodes: frozenset[int]  # the ids of the nodes with its replicas


@dataclass(frozen=True)
class Layout:
    """Where the time series are."""

    ranges: tuple[SeriesRange, ...] = ()
    tables: t.Mapping[int, str] = field(default_factory=dict)  # the names of all tables, by id
    live_nodes: frozenset[int] = frozenset()
    catching_up: frozenset[int] = frozenset()  # the nodes that may lack rows only for the moment


@dataclass(frozen=True)
class ShortReplica:
    """A replica that has fewer rows than another one."""

    range: SeriesRange
    node: int
    rows: int
    expected_rows: int


@dataclass
class Comparison:
    """The result of counting ranges."""

    equal: dict[SeriesRange, Counts] = field(default_factory=dict)  # a node that is down has no count
    short: list[ShortReplica] = field(default_factory=list)
    undecided: list[SeriesRange] = field(default_factory=list)
    error: str = ""  # why the last range that could not be counted was not


def read_layout(run_sql: RunSql) -> Layout:
    """Read the ranges of all time series that have not been dropped."""
    rows = run_sql(f"{_RANGES} LIMIT ALL")
    if not rows:
        return Layout()
    tables = {int(row["table_id"]): f"{row['database_name']}.{row['name']}" for row in run_sql(f"{_TABLES} LIMIT ALL")}
    stores = run_sql(f"{_STORES} LIMIT ALL")
    node_of_store = {int(row["store_id"]): int(row["node_id"]) for row in stores}
    live_nodes = frozenset(int(row["node_id"]) for row in run_sql(f"{_LIVE_NODES} LIMIT ALL"))

    def list_nodes(store_ids: object) -> list[int]:
        return [node_of_store.get(store, store) for store in _list_numbers(store_ids)]

    spans = ((row, _parse_span(row["start_pretty"], row["end_pretty"])) for row in rows)
    ranges = tuple(
        SeriesRange(int(row["range_id"]), tables[span.table_id], span, frozenset(list_nodes(row["replicas"])))
        for row, span in spans
        if span.table_id in tables
    )
    learners = [node for row in rows for node in list_nodes(row["learner_replicas"])]
    is_one_down = any(item.nodes - live_nodes for item in ranges)
    return Layout(ranges, tables, live_nodes, _find_nodes_catching_up(stores, live_nodes, learners, is_one_down))


def _list_numbers(value: object) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", str(value))]


def _parse_span(start: str, end: str) -> Span:
    """Parse the bounds of a range, such as `/Table/78/400` and `/Table/78/800` or `/Max`."""
    table_id, first, *_rest = (*_list_numbers(start), 0, 0)
    end_table_id, after, *_rest = (*_list_numbers(end), 0, 0)
    return Span(table_id, first, after - 1) if end_table_id == table_id and after else Span(table_id, first)


def _find_nodes_catching_up(
    stores: t.Iterable[t.Mapping[str, t.Any]], live_nodes: frozenset[int], learners: list[int], is_one_down: bool
) -> frozenset[int]:
    """Return the nodes that receive a range which they already have, or all if a leader reports that one is behind.

    A node that is down is always behind, so that figure then tells nothing about the others.
    """
    figures = {
        int(row["node_id"]): {name: float(row[name] or 0) for name in ("behind", "incoming", "waiting")}
        for row in stores
        if int(row["node_id"]) in live_nodes
    }
    is_behind = any(store["waiting"] or store["behind"] > _ENTRIES_IN_FLIGHT for store in figures.values())
    if is_behind and not is_one_down:
        return live_nodes
    return frozenset(node for node, store in figures.items() if store["incoming"] > learners.count(node))


def compare_replicas(
    run_sql: RunSql,
    ranges: t.Iterable[SeriesRange],
    live_nodes: t.AbstractSet[int],
    seconds: float,
    *,
    may_have_extra_rows: t.Callable[[int, SeriesRange], bool] = lambda _node, _range: False,
    is_known_short: t.Callable[[SeriesRange], bool] = lambda _range: False,
) -> Comparison:
    """Count the live replicas of these ranges, in their order, for up to `seconds`. Differences take longer to confirm.

    Args:
        may_have_extra_rows: whether a node's replica must not be the measure of the others.
        is_known_short: whether an earlier check has found rows missing in this range. It is then equal only if it is
            so between two writes. Otherwise it counts as undecided, without a confirmation.
    """
    result = Comparison()
    doubtful: dict[SeriesRange, list[Counts]] = {}
    failed: dict[int, SeriesRange] = {}

    def count_twice(item: SeriesRange) -> None:
        """Count a doubtful range, and end the doubt if its replicas are equal or cannot be counted."""
        rounds = doubtful[item]
        needs_rest = is_known_short(item)  # writes can make up for a few missing rows
        try:
            once = _count_rows(run_sql, item.id, item.nodes & live_nodes, times=1)
            is_enough = _are_same(once[0]) and not needs_rest
            rounds += once if is_enough else _count_rows(run_sql, item.id, item.nodes & live_nodes, times=2)
        except (EngineError, TaskError) as error:  # it may have moved, or its node has just stopped
            log_ignored_error()
            result.error = error.text if isinstance(error, EngineError) else error.why
            failed[item.id] = item
            del doubtful[item]
            return
        is_busy = not _select_counts_at_rest(rounds)
        is_equal = _are_same(rounds[-1]) and (not needs_rest or rounds[-1] == rounds[-2])
        if is_busy and len(rounds) < _FEWEST_BUSY_ROUNDS and not is_equal:
            count_twice(item)
        elif is_equal or (is_busy and not needs_rest and _do_overlap(rounds[-_FEWEST_BUSY_ROUNDS:])):
            result.equal[item] = doubtful.pop(item)[-1]

    def add_moved_ranges() -> t.Iterator[SeriesRange]:
        yield from ranges
        if failed:
            yield from [item for item in read_layout(run_sql).ranges if failed.get(item.id, item) != item]

    deadline = time.monotonic() + seconds
    for item in (item for item in add_moved_ranges() if len(item.nodes & live_nodes) > 1):
        if time.monotonic() >= deadline or "unknown function" in result.error:
            break
        doubtful[item] = []
        count_twice(item)
        if item in doubtful and (is_known_short(item) or len(doubtful) > _MOST_CONFIRMED_RANGES):
            result.undecided.append(item)
            del doubtful[item]
    deadline = time.monotonic() + CONFIRM_SECONDS
    while doubtful and time.monotonic() < deadline:
        time.sleep(_ROUND_PAUSE)
        for item in list(doubtful):
            count_twice(item)
    layout = read_layout(run_sql) if doubtful else Layout()
    for item, rounds in doubtful.items():
        trusted = [node for node in rounds[0] if not may_have_extra_rows(node, item)]
        short = [replica for replica in _find_short_replicas(item, rounds, trusted) if _is_settled(replica, layout)]
        result.short += short
        result.undecided += [] if short else [item]
    return result


def _count_rows(run_sql: RunSql, range_id: int, nodes: t.Collection[int], *, times: int) -> list[Counts]:
    """Count the replicas several times in one statement. Between two statements, a short pause of writes is missed."""
    calls = ", ".join(f"get_range_count({range_id}, {node}) AS n{node}" for node in sorted(nodes))
    rows = run_sql(f"SELECT {calls} FROM generate_series(1, {times}) LIMIT ALL")  # noqa: S608 - only numbers
    return [{node: int(row[f"n{node}"]) for node in nodes} for row in rows]


def _are_same(counts: Counts) -> bool:
    return len(set(counts.values())) == 1


def _do_overlap(rounds: t.Sequence[Counts]) -> bool:
    """Return whether there is a number that lies between the lowest and the highest count of every replica."""
    by_node = [[counts[node] for counts in rounds] for node in rounds[0]]
    return max(map(min, by_node)) <= min(map(max, by_node))


def _select_counts_at_rest(rounds: t.Sequence[Counts]) -> list[Counts]:
    """Return the counts that were the same twice in a row, so that no write came between them."""
    return [first for first, second in zip(rounds[::2], rounds[1::2], strict=False) if first == second]


def _find_short_replicas(item: SeriesRange, rounds: t.Sequence[Counts], trusted: t.Sequence[int]) -> list[ShortReplica]:
    if not trusted:
        return []
    at_rest = _select_counts_at_rest(rounds)
    lowest_of_fullest = max(min(counts[node] for counts in rounds) for node in trusted)

    def count_missing_rows(counts: Counts, node: int) -> int:
        return max(counts[other] for other in trusted) - counts[node]

    def is_short(node: int) -> bool:
        missing = {count_missing_rows(counts, node) for counts in at_rest}
        is_constant = len(at_rest) >= _FEWEST_COUNTS_AT_REST and len(missing) == 1 and min(missing) > 0
        return is_constant or max(counts[node] for counts in rounds) < lowest_of_fullest

    last = (at_rest or rounds)[-1]
    short = filter(is_short, sorted(last))
    return [ShortReplica(item, node, last[node], last[node] + count_missing_rows(last, node)) for node in short]


def _is_settled(replica: ShortReplica, layout: Layout) -> bool:
    """Return whether the replica's range is still where it was, and its node has nothing to catch up with."""
    return replica.range in layout.ranges and replica.node in layout.live_nodes - layout.catching_up
