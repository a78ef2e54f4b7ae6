# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Queries about tables of time series for status and the live page: how often they are read, and which are silent.

The answers are those of KWDB 3.2.1.
"""

import re
from types import SimpleNamespace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import series
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.series import DAY, HOUR, SeriesTable
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import to_unix_time
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError

from tests.support.failures import refuses_option

NOW = to_unix_time("2026-12-23T00:20:00Z") or 0.0


class Database:
    """A database that answers queries by the tables that they name.

    Args:
        hours: For how many hours before its newest value a table received rows.
        seconds: How long each query takes.
        silence: The seconds since the newest value, by table; None for an empty one.
    """

    profile = SimpleNamespace(virtual_schema="kwdb_internal")

    def __init__(self, clock, hours=24, seconds=0.0, **silence):
        self.clock, self.silence, self.hours, self.seconds = clock, silence, hours, seconds
        self.asked = []

    def run_queries(self, query):
        self.asked.append(query)
        self.clock.now += self.seconds
        if "kwdb_retention" in query:
            relational = {"database_name": "shop", "name": "orders", "column_name": "id", "lifetime": None}
            table = {"database_name": "plant", "column_name": "ts", "lifetime": "86400"}
            return [[relational, *(table | {"name": name} for name in self.silence)]]
        if query == 'SHOW CREATE DATABASE "plant"':
            return [
                [{"create_statement": "CREATE TS DATABASE plant\n\t retentions 86400s \n\t partition interval 2d "}]
            ]
        table = re.findall(r'"plant"."public"."(\w+)"', query)[0]
        silence = self.silence[table]
        if table == "dropped":
            raise EngineError("sql", 'relation "plant.public.dropped" does not exist', "", "sql")
        if "last_row" in query:
            return [[{"newest": None if silence is None else str(NOW - silence)}]]
        if "DISTRIBUTION" in query:
            return [[{"size": "1350000"}]]
        if spans := re.findall(r"> '(\S+)'", query):
            age = NOW - (silence or 0) - (to_unix_time(spans[0]) or 0)
            return [[{"count": "60" if age <= self.hours * HOUR else "0"}]]
        return [[{"count": "18001" if "now()" in query else "30000"}]]


@pytest.fixture
def clock(clock):
    clock.now = NOW - 1.7e9
    return clock


def tables_in(database):
    """Return the tables of time series by name, as they are queried within five seconds."""
    return {item.table: item for item in series.query_series_tables(database, 5.0).series}


def test_series_report_has_newest_value_rate_rows_and_size_of_each_table(clock):
    measured = {"rows": 30000, "size": 1350000}
    assert tables_in(Database(clock, meters=2.0, states=7200.0, new=None, dropped=1.0)) == {
        "meters": SeriesTable("plant", "meters", DAY, NOW - 2, rate=300.02, partition_interval=2 * DAY, **measured),
        "states": SeriesTable("plant", "states", DAY, NOW - 7200, rate=0.0, steady=True, **measured),
        "new": SeriesTable("plant", "new", DAY, empty=True, rate=0.0, **measured),
        "dropped": SeriesTable("plant", "dropped", DAY),
    }
    assert series.query_series_tables(Database(clock, new=None)).tables == {("shop", "orders"), ("plant", "new")}


def test_partition_interval_is_queried_once_for_a_database(clock):
    database = Database(clock, meters=1.0, states=1.0)
    report = series.query_series_tables(database, previous=series.query_series_tables(database))
    assert [item.partition_interval for item in report.series] == [2 * DAY] * 2
    assert sum("SHOW CREATE" in query for query in database.asked) == 1


def test_series_report_of_400_tables_ends_at_the_time_limit(clock):
    tables = tables_in(Database(clock, seconds=1 / 32, **{f"t{number}": 1.0 for number in range(400)}))
    assert clock.time() - NOW <= 5.1 and len(tables) == 400
    # Tables without an answer do not count as silent.
    assert sum(item.newest is not None for item in tables.values()) == 80
    assert sum(item.rate is not None for item in tables.values()) == 48
    assert not series.find_silent_tables(tables.values(), {}, NOW)


@pytest.mark.parametrize(
    ("silence", "hours", "is_silent"),
    [
        (120.0, 24, False),
        (HOUR, 24, False),
        (2 * HOUR, 21, True),
        pytest.param(2 * HOUR, 20, False, id="pause-of-four-hours"),
        pytest.param(2 * HOUR, 1, False, id="monthly-import"),
        pytest.param(2 * DAY, 24, False, id="silent-for-days"),
    ],
)
def test_table_without_new_rows_counts_as_silent_only_if_it_had_received_rows_all_day(silence, hours, is_silent, clock):
    tables = tables_in(Database(clock, hours, states=silence))
    assert bool(series.find_silent_tables(tables.values(), {}, NOW)) == is_silent is tables["states"].steady  # pylint: disable=bad-chained-comparison
    assert tables["states"].rate == 0


def test_repeated_queries_read_rows_and_size_of_a_time_series_table_only_every_ten_minutes(clock):
    """The live page queries the tables continuously, even if the database is slow."""
    database = Database(clock, states=7200.0)
    first = series.query_series_tables(database)
    requested = len(database.asked)
    assert series.query_series_tables(database, previous=first).series == first.series
    assert requested == 10 and len(database.asked) - requested == 2
    clock.now += 600
    assert series.query_series_tables(database, previous=first).measured_at == first.measured_at
    clock.now += 1
    assert len(series.query_series_tables(database, previous=first).series) == 1
    assert len(database.asked) - requested == 8


def test_slow_database_is_first_queried_about_silent_tables(clock):
    tables = tables_in(Database(clock, seconds=0.5, meters=1.0, states=7200.0))
    assert tables["meters"].rate is None and tables["states"].steady
    assert not series.SeriesReport(NOW, tuple(tables.values())).knows_rates_of_all_tables
    assert series.SeriesReport(NOW, (tables["states"],)).knows_rates_of_all_tables
    assert tables_in(Database(clock, seconds=0.7, states=7200.0))["states"].steady is None, "time is left for sizes"


def test_queries_about_time_series_ask_a_slow_database_first_for_the_size_of_growing_tables(clock):
    """The other table is queried first about its rate, because it may have stopped receiving rows."""
    tables = tables_in(Database(clock, hours=0, seconds=0.9, states=7200.0, meters=1.0))
    assert (tables["meters"].size, tables["states"].size) == (1350000, None)


def test_time_series_keep_rows_and_sizes_of_the_last_query_if_the_database_is_slow(clock):
    """The newest value is not kept, because an old one would look like silence."""
    database = Database(clock, meters=1.0)
    whole = series.query_series_tables(database)
    database.seconds = 2.6  # the first answer takes half of the time, the second one the rest
    assert tables_in(database)["meters"].rows is None
    assert series.query_series_tables(database, previous=whole).series == whole.series
    assert series.query_series_tables(database, 0.0, whole).series[0].newest is None


def test_table_is_silent_beyond_the_limit_of_its_longest_matching_pattern():
    bills = SeriesTable("plant", "bills", newest=NOW - 40 * DAY)
    history = SeriesTable("plant", "history", newest=NOW - 5, steady=True)
    lab = SeriesTable("lab", "probes", empty=True)
    given = series.parse_silence_limits({"plant.*": "10m", "plant.history": "1s", "lab.*": "never"})
    assert series.find_silent_tables([history, bills, lab], given, NOW) == [bills, history]
    assert series.find_silent_tables([history], {"*": 5}, NOW) == []
    assert series.find_silent_tables([history], {}, NOW + 3595) == []
    assert series.find_silent_tables([bills, lab], series.parse_silence_limits("45d"), NOW) == [lab]
    assert series.parse_silence_limits(None) == series.parse_silence_limits("") == {}
    with refuses_option("max_silence", "'soon'"):
        series.parse_silence_limits("soon")


def thousands_of_tables(clock):
    return Database(clock, seconds=0.005, **{f"t{number}": 1.0 for number in range(5000)})


def test_report_of_5000_tables_keeps_its_time_limit_and_begins_with_the_watched_ones(clock):
    began = clock.now
    report = series.query_series_tables(thousands_of_tables(clock), 5.0, silence_limits={"*": 600, "plant.t4999": 60})
    asked = {item.table for item in report.series if item.was_asked}
    assert clock.now - began < 5.1
    assert len(report.series) == 5000
    assert "t4999" in asked


def test_next_report_asks_the_tables_that_were_left_out(clock):
    first = series.query_series_tables(thousands_of_tables(clock))
    second = series.query_series_tables(thousands_of_tables(clock), previous=first)
    asked = [{item.table for item in report.series if item.was_asked} for report in (first, second)]
    assert all(asked)
    assert asked[0].isdisjoint(asked[1])


def test_size_of_a_large_table_is_estimated_from_the_stores(clock, monkeypatch):
    database = Database(clock, meters=1.0, states=1.0)
    answer = database.run_queries
    huge = 'SELECT count(*) AS count FROM "plant"."public"."meters"'
    database.run_queries = lambda query: [[{"count": "23000000000"}]] if query == huge else answer(query)
    monkeypatch.setattr(series, "read_store_capacities", lambda _engine: [SimpleNamespace(series=10**12)] * 3)
    meters = tables_in(database)["meters"]
    assert (meters.size, meters.is_size_estimated) == (3 * 10**12 - 1350000, True)
    assert not [query for query in database.asked if "DISTRIBUTION" in query and "meters" in query]
