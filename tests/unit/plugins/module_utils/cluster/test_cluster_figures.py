# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Figures about time series: newest values, rows per second, failed statements, and when the disks will be full.

The answers are those of KWDB 3.2.1.
"""

from __future__ import annotations

import re
from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.page.health import describe_cluster_problems
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import figures
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import failed_statements, growth, series
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.engine_health import Store
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.series import DAY, HOUR, SeriesTable
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import to_unix_time
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import refuses_option
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster import pages
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.fakes import Clock

NOW = to_unix_time("2026-12-23T00:20:00Z") or 0.0
GIB = 1024**3
METERS = SeriesTable("plant", "meters", 0, NOW - 1, rate=3000.0, rows=30_000_000, size=1_350_000_000)


class Database:
    """A database that answers queries by the tables that they name.

    Args:
        hours: For how many hours before its newest value a table received rows.
        seconds: How long each query takes.
        silence: The seconds since the newest value, by table; None for an empty one.
    """

    profile = SimpleNamespace(virtual_schema="kwdb_internal")

    def __init__(self, clock: Clock, hours: int = 24, seconds: float = 0.0, **silence: float | None) -> None:
        self.clock, self.silence, self.hours, self.seconds = clock, silence, hours, seconds
        self.asked: list[str] = []

    def run_queries(self, question: str) -> list[list[dict[str, str | None]]]:
        self.asked.append(question)
        self.clock.now += self.seconds
        if "kwdb_retention" in question:
            relational = {"database_name": "shop", "name": "orders", "column_name": "id", "lifetime": None}
            tables = [
                {"database_name": "plant", "name": name, "column_name": "ts", "lifetime": "86400"}
                for name in self.silence
            ]
            return [[relational, *tables]]
        table = re.findall(r'"plant"."public"."(\w+)"', question)[0]
        silence = self.silence[table]
        if table == "dropped":
            raise EngineError("sql", 'relation "plant.public.dropped" does not exist', "", "sql")
        if "last_row" in question:
            return [[{"newest": None if silence is None else str(NOW - silence)}]]
        if "DISTRIBUTION" in question:
            return [[{"size": "1350000"}]]
        if spans := re.findall(r"> '(\S+)'", question):
            age = NOW - (silence or 0) - (to_unix_time(spans[0]) or 0)
            return [[{"count": "60" if age <= self.hours * HOUR else "0"}]]
        return [[{"count": "18000" if "now()" in question else "30000"}]]


@pytest.fixture
def clock(clock: Clock) -> Clock:
    clock.now = NOW - 1.7e9
    return clock


def tables_in(database: Database) -> dict[str, SeriesTable]:
    """Return the tables of time series by name, as they are queried within five seconds."""
    return {item.table: item for item in series.query_series_tables(database, 5.0).series}


def test_series_report_has_newest_value_rate_rows_and_size_of_each_table(clock: Clock) -> None:
    measured: dict[str, Any] = {"rows": 30000, "size": 1350000}
    assert tables_in(Database(clock, meters=2.0, states=7200.0, new=None, dropped=1.0)) == {
        "meters": SeriesTable("plant", "meters", DAY, NOW - 2, rate=300.0, **measured),
        "states": SeriesTable("plant", "states", DAY, NOW - 7200, rate=0.0, steady=True, **measured),
        "new": SeriesTable("plant", "new", DAY, empty=True, rate=0.0, **measured),
        "dropped": SeriesTable("plant", "dropped", DAY),
    }


def test_series_report_of_400_tables_ends_at_the_time_limit(clock: Clock) -> None:
    found = tables_in(Database(clock, seconds=1 / 32, **{f"t{number}": 1.0 for number in range(400)}))
    assert clock.time() - NOW <= 5.1 and len(found) == 400
    # Tables without an answer do not count as silent.
    assert sum(item.newest is not None for item in found.values()) == 80
    assert sum(item.rate is not None for item in found.values()) == 48
    assert not series.find_silent_tables(found.values(), {}, NOW)


@pytest.mark.parametrize(
    ("silence", "hours", "is_silent"),
    [
        (120.0, 24, False),
        (2 * HOUR, 24, True),
        pytest.param(2 * HOUR, 16, False, id="two-shifts"),
        pytest.param(2 * HOUR, 1, False, id="monthly-import"),
        pytest.param(2 * DAY, 24, False, id="silent-for-days"),
    ],
)
def test_table_is_reported_as_silent_only_if_it_received_values_around_the_clock(
    silence: float, hours: int, is_silent: bool, clock: Clock
) -> None:
    found = tables_in(Database(clock, hours, states=silence))
    assert bool(series.find_silent_tables(found.values(), {}, NOW)) == is_silent is found["states"].steady


def test_history_and_size_are_queried_only_every_ten_minutes(clock: Clock) -> None:
    """The live page queries the tables continuously, even if the database is slow."""
    database = Database(clock, states=7200.0)
    first = series.query_series_tables(database)
    asked = len(database.asked)
    assert series.query_series_tables(database, previous=first).series == first.series
    assert asked == 10 and len(database.asked) - asked == 2
    clock.now += 601
    assert len(series.query_series_tables(database, previous=first).series) == 1
    assert len(database.asked) - asked == 6


def test_slow_database_is_first_queried_about_silent_tables(clock: Clock) -> None:
    found = tables_in(Database(clock, seconds=0.5, meters=1.0, states=7200.0))
    assert found["meters"].rate is None and found["states"].steady
    assert not series.SeriesReport(NOW, tuple(found.values())).is_complete
    assert series.SeriesReport(NOW, (found["states"],)).is_complete


def test_rows_and_sizes_of_the_last_query_are_kept_if_the_database_is_slow(clock: Clock) -> None:
    """The newest value is not kept, because an old one would look like silence."""
    database = Database(clock, meters=1.0)
    whole = series.query_series_tables(database)
    database.seconds = 2.6  # the first answer takes half of the time, the second one the rest
    assert tables_in(database)["meters"].rows is None
    assert series.query_series_tables(database, previous=whole).series == whole.series
    assert series.query_series_tables(database, 0.0, whole).series[0].newest is None


def test_table_stays_silent_for_any_time_beyond_its_configured_limit() -> None:
    bills = SeriesTable("plant", "bills", newest=NOW - 40 * DAY)
    history = SeriesTable("plant", "history", newest=NOW - 5, steady=True)
    lab = SeriesTable("lab", "probes", empty=True)
    given = series.parse_silence_limits({"plant.*": "10m", "plant.history": "1s", "lab.*": "never"})
    assert series.find_silent_tables([bills, history, lab], given, NOW) == [bills, history]
    assert series.find_silent_tables([bills, lab], series.parse_silence_limits("45d"), NOW) == [lab]
    assert series.parse_silence_limits(None) == series.parse_silence_limits("") == {}
    with refuses_option("max_silence", "'soon'"):
        series.parse_silence_limits("soon")


# ---- disks


def stores(*free: int) -> list[Store]:
    return [Store(number, 500 * GIB, left * GIB, 10 * GIB) for number, left in enumerate(free, 1)]


def test_fullest_disk_determines_when_space_runs_out() -> None:
    """3,000 rows a second of 45 bytes on three disks: 3.6 GiB a day on each."""
    found = growth.forecast_disks(stores(400, 300, 400), {1, 2, 3}, [METERS])
    assert found is not None and found.used_percent == 40 and found.growth_per_day == 3000 * 45 * DAY
    assert found.seconds_until_full == pytest.approx(300 * GIB / (3000 * 45 / 3)) and found.seconds_until_stable is None


def test_disks_stop_growing_when_retention_deletes_as_much_as_arrives() -> None:
    month = replace(METERS, kept=30 * DAY)
    found = growth.forecast_disks(stores(400, 400, 400), {1, 2, 3}, [month])
    assert found is not None and found.seconds_until_full is None
    assert found.seconds_until_stable == pytest.approx(30 * DAY - 10_000) and found.stable_percent == 42  # from 20 %
    assert growth.forecast_disks(stores(400, 400, 50), {1, 2, 3}, [month]).seconds_until_full  # too late for that disk


@pytest.mark.parametrize(
    ("tables", "a_day"),
    [
        pytest.param([SeriesTable("plant", "meters", newest=NOW)], None, id="not-measured"),
        ([], None),
        ([SeriesTable("plant", "meters", newest=NOW - DAY, rate=0.0)], 0),
        # Retention deletes as much as arrives.
        ([SeriesTable("plant", "meters", 60, NOW, rate=10.0, rows=600, size=27000)], 0),
        ([METERS, SeriesTable("plant", "unmeasured", newest=NOW, rate=1000.0)], 4000 * 45 * DAY),
    ],
)
def test_growth_is_known_only_if_a_table_was_measured(tables: list[SeriesTable], a_day: int | None) -> None:
    found = growth.forecast_disks(stores(400, 400, 400), {1, 2, 3}, tables)
    assert found is not None and found.growth_per_day == a_day


def test_disks_of_nodes_that_left_or_have_not_reported_are_ignored() -> None:
    assert growth.forecast_disks([Store(1, 0, 0, 0), *stores(400, 300)[1:]], {1}, []) is None


# ---- statements that fail


def test_failed_statements_are_counted_by_error_code_over_all_nodes() -> None:
    """The metric sql_failure_count does not include the 441 writes with a wrong column."""
    rows = [
        {"feature_name": "errorcodes.42703", "usage_count": "441"},
        {"feature_name": "errorcodes.23502", "usage_count": "2"},
    ]
    node = failed_statements.parse_error_counts(rows)
    assert failed_statements.sum_error_counts({"kw-0": node, "kw-1": {"23502": 1}}) == (("42703", 441), ("23502", 3))
    before = {"kw-0": {"42703": 191}, "kw-1": {"42703": 9000}, "kw-2": {}}
    now = {"kw-0": node, "kw-1": {"42703": 3}}  # kw-1 has restarted
    assert failed_statements.compute_failures_per_second(before, now, 11.0) == 22.91
    assert failed_statements.compute_failures_per_second(before, now, 1.0) == 252.0
    assert failed_statements.compute_failures_per_second(before, now, 0.0) is None
    assert failed_statements.compute_failures_per_second({}, {"kw-0": node}, 25.0) is None


# ---- status output


def test_status_shows_disks_time_series_and_errors() -> None:
    states = SeriesTable("plant", "states", 30 * DAY, NOW - 2 * HOUR, rate=0.0, rows=450, size=42086, steady=True)
    seen = figures.Figures(series.SeriesReport(NOW, (METERS, states)), (("42703", 441), ("XX000", 2)), 17.6)
    disks = growth.forecast_disks(stores(400, 300, 400), {1, 2, 3}, [METERS, states])
    assert figures.format_statistics_lines(seen, disks, NOW) == [
        "  disks    40 % used, time series add 10.9 GiB a day: full on 2027-03-15 at this pace",
        "  time series   newest value  rows/s        rows  on all disks  kept",
        "  plant.states  2 h ago            0         450      41.1 KiB  30 days   RECEIVES NOTHING",
        "  plant.meters  1 s ago        3,000  30,000,000       1.3 GiB  for ever",
        "  errors   443 statements failed lately, 17.6 A SECOND NOW: no such column (42703) 441, internal error (XX000) 2",
    ]
    result = figures.build_statistics_result(seen, disks, NOW)
    meters, silent = result["time_series"]
    assert (meters["table"], meters["newest"], meters["kept_for"], meters["silent"]) == ("meters", "2026-12-23T00:19:59Z", None, False)
    assert silent == {
        "database": "plant", "table": "states", "newest": "2026-12-22T22:20:00Z", "rows": 450, "rows_a_second": 0.0,
        "size": 42086, "kept_for": 30 * DAY, "silent": True,
    }  # fmt: skip
    assert result["disks"]["full_at"][:10] == "2027-03-15" and result["disks"]["days_left"] == 82
    (problem,) = describe_cluster_problems(pages.info(**result))
    assert "plant.states" in problem
    assert describe_cluster_problems(pages.info()) == []


def test_status_of_a_cluster_without_time_series_omits_them() -> None:
    assert figures.format_statistics_lines(figures.Figures(), growth.forecast_disks(stores(400), {1}, []), NOW) == [
        "  disks    20 % used"
    ]
    assert figures.format_statistics_lines(figures.Figures(), None, NOW) == []
