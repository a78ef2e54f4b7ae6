# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The forecast for the disks, failed statements, and the lines about them and about time series in the status."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import failed_statements, growth, series
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.each_node import NodeSessions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.engine_health import Store
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.series import DAY, HOUR, SeriesTable
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status import figures
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import to_unix_time
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.health import describe_cluster_problems

from tests.support.cluster import pages
from tests.support.cluster.factories import engine_health, live, ranges, without_engine
from tests.support.cluster.fakes import Client
from tests.support.cluster.runs import context

NOW = to_unix_time("2026-12-23T00:20:00Z") or 0.0
GIB = 1024**3
METERS = SeriesTable("plant", "meters", 0, NOW - 1, rate=3000.0, rows=30_000_000, size=1_350_000_000)


# ---- disks


def forecast_for(free, *tables):
    """Return the forecast for disks of 500 GiB, of which so many GiB are free."""
    stores = [Store(number, 500 * GIB, left * GIB, 10 * GIB) for number, left in enumerate(free, 1)]
    return growth.forecast_disk_usage(stores, {1, 2, 3}, tables)


def test_disks_stop_growing_one_partition_after_the_retention():
    forecast = forecast_for([400] * 3, replace(METERS, kept=30 * DAY))
    assert (forecast.seconds_until_full, forecast.stable_percent) == (None, 49)  # from 20 %
    assert forecast.seconds_until_stable == pytest.approx(40 * DAY - 10_000)
    assert forecast.to_dict(NOW)["levels_at"] == "2027-01-31T21:33:20Z"


@pytest.mark.parametrize(("kept", "interval"), [(1, 1), (1, 10), (7, 10), (30, 3), (90, 10)])
def test_forecast_names_the_same_peak_on_every_day_of_a_partition(kept, interval):
    """Each day adds 1 % of the disk. Expired rows are part of the size, but are not counted."""
    days_on_disk, sizes, peaks = [], [], set()
    for today in range(1, 200):
        days_on_disk.append(today - 1)
        sizes.append(len(days_on_disk))
        days_on_disk = [day for day in days_on_disk if day - day % interval + interval + max(kept, 2) > today]
        size, rows = len(days_on_disk) * DAY, min(today, kept) * DAY
        table = SeriesTable(
            "plant", "t", kept * DAY, today * DAY, rate=1.0, rows=rows, size=size, partition_interval=interval * DAY
        )
        if today < 0.9 * kept or today > kept:
            disk = Store(1, 100 * DAY + 1, 100 * DAY + 1 - size, size)
            peaks.add(growth.forecast_disk_usage([disk], {1}, [table]).stable_percent)
    assert peaks == {max(sizes)}


@pytest.mark.parametrize(("kept", "days"), [(0, 28), (90, 28), (7, 16)])
def test_growth_of_four_weeks_ends_at_the_peak(kept, days):
    one_day_old = SeriesTable("plant", "t", kept * DAY, NOW, rate=1.0, rows=DAY, size=DAY)
    assert growth.estimate_added_bytes([one_day_old], 28 * DAY) == days * DAY


@pytest.mark.parametrize(
    ("free", "until_full", "until_stable", "percent"), [(250, 150 * DAY, None, None), (300, 200 * DAY, None, None), (400, None, 200 * DAY, 90)]
)  # fmt: skip
def test_disk_fills_more_slowly_after_one_table_has_stopped_growing(free, until_full, until_stable, percent):
    """Each table adds a thousandth of the disk each day, one for 100 days and the other for 200."""
    tables = [SeriesTable("plant", "t", kept * DAY, rate=1.0, rows=DAY, size=DAY) for kept in (91, 191)]
    forecast = growth.forecast_disk_usage([Store(1, 1000 * DAY, free * DAY, 0)], {1}, tables)
    assert (forecast.seconds_until_full, forecast.seconds_until_stable) == (until_full, until_stable)
    assert forecast.stable_percent == percent


@pytest.mark.parametrize(
    ("tables", "per_day"),
    [
        pytest.param([SeriesTable("plant", "meters", newest=NOW)], None, id="not-measured"),
        ([], None),
        ([SeriesTable("plant", "meters", newest=NOW - DAY, rate=0.0)], 0),
        # It received more in the past, so it is beyond its peak.
        ([SeriesTable("plant", "meters", 60, NOW, rate=10.0, rows=200 * DAY, size=GIB)], 0),
        ([METERS, SeriesTable("plant", "unmeasured", newest=NOW, rate=1000.0, rows=5)], 4000 * 45 * DAY),
        ([METERS, SeriesTable("plant", "uncounted", 1, newest=NOW, rate=1.0, size=5)], 3001 * 45 * DAY),
        ([SeriesTable("plant", "idle", rate=0.0), SeriesTable("plant", "unmeasured")], None),
    ],
)
def test_disk_forecast_knows_the_growth_only_if_a_table_was_measured(tables, per_day):
    assert forecast_for([400] * 3, *tables).growth_per_day == per_day


def test_disks_of_nodes_that_left_or_have_not_reported_are_ignored():
    assert growth.forecast_disk_usage([Store(1, 0, 0, 0), Store(2, 500, 300, 10)], {1}, []) is None


# ---- statements that fail


def error_rows(counts):
    return [{"feature_name": f"errorcodes.{code}", "usage_count": count} for code, count in counts.items()]


def test_failed_statements_are_counted_by_error_code_over_all_nodes():
    """The metric sql_failure_count does not include the 441 writes with a wrong column."""
    node = failed_statements.parse_error_counts(error_rows({"42703": "441", "23502": "2", "57014": None}))
    total = failed_statements.sum_error_counts({"kw-0": node, "kw-1": {"23502": 1, "22001": 3}})
    assert total == (("42703", 441), ("22001", 3), ("23502", 3))
    before = {"kw-0": {"42703": 191}, "kw-1": {"42703": 9000}, "kw-2": {}}
    now = {"kw-0": node, "kw-1": {"42703": 3}}  # kw-1 has restarted
    assert failed_statements.compute_failures_per_second(before, now, 11.0) == 22.91
    assert failed_statements.compute_failures_per_second(before, now, 1.0) == 252.0
    assert failed_statements.compute_failures_per_second(before, now, 0.0) is None
    assert failed_statements.compute_failures_per_second({}, {"kw-0": node}, 25.0) is None


@pytest.mark.parametrize(("query_seconds", "rate"), [(0.25, 10.0), (2.0, 5.0)])
def test_rate_of_failed_statements_is_measured_over_at_least_a_second(monkeypatch, clock, query_seconds, rate):
    counts = iter(("5", "15"))
    report = series.SeriesReport(queried_at=7.0)
    monkeypatch.setattr(NodeSessions, "query_each_node", lambda *_query: {"kw-0": error_rows({"42703": next(counts)})})
    monkeypatch.setattr(series, "query_series_tables", lambda *_engine, **_how: clock.sleep(query_seconds) or report)
    statistics = figures.read_series_and_error_statistics(context(Client(clock)), engine_health(), {"*": 60})
    assert statistics == figures.Figures(report, (("42703", 15),), rate, {"*": 60})


@pytest.mark.parametrize(
    ("cluster", "health"),
    [(live(), None), (without_engine(live()), engine_health()), (live(), engine_health(ranges((1, 8, 9))))],
)
def test_statistics_are_not_queried_unless_all_ranges_are_known_to_have_a_majority(cluster, health):
    assert figures.read_series_and_error_statistics(context(None, cluster), health, {}) == figures.Figures()


# ---- status output


def test_status_shows_disks_time_series_and_errors():
    """3,000 rows a second of 45 bytes add 3.6 GiB a day to each of three disks. The fullest one counts."""
    states = SeriesTable("plant", "states", 30 * DAY, NOW - 2 * HOUR, rate=0.0, rows=450, size=42086, steady=True)
    statistics = figures.Figures(series.SeriesReport(NOW, (METERS, states)), (("42703", 441), ("XX000", 2)), 17.6)
    disks = forecast_for([400, 300, 400], METERS, states)
    assert figures.format_statistics_lines(statistics, disks, NOW) == [
        "  disks    40 % used, time series add 10.9 GiB a day: full on 2027-03-15 at this pace",
        "  time series   newest value  rows/s        rows  on all disks  kept",
        "  plant.states  2 h ago            0         450      41.1 KiB  30 days   RECEIVES NOTHING",
        "  plant.meters  1 s ago        3,000  30,000,000       1.3 GiB  for ever",
        "  errors   443 statements failed lately, 17.6 A SECOND NOW: no such column (42703) 441, internal error (XX000) 2",
    ]
    result = figures.build_statistics_result(statistics, disks, NOW)
    meters, silent_table = result["time_series"]
    assert (meters["table"], meters["kept_for"], meters["silent"]) == ("meters", None, False)
    assert silent_table == {
        "database": "plant", "table": "states", "newest": "2026-12-22T22:20:00Z", "rows": 450, "rows_a_second": 0.0,
        "size": 42086, "kept_for": 30 * DAY, "silent": True, "asked": True,
    }  # fmt: skip
    assert result["disks"]["full_at"][:10] == "2027-03-15" and result["disks"]["days_left"] == 82
    (problem,) = describe_cluster_problems(pages.add_findings(pages.info(**result)))
    assert "plant.states" in problem


def test_status_lists_time_series_by_rate_and_then_by_their_newest_value():
    facts = (("unknown", None, None), ("old", 0.0, 0.5), ("recent", None, NOW), ("slow", 0.5, NOW - 9))
    tables = tuple(SeriesTable("plant", name, rate=rate, newest=newest) for name, rate, newest in facts)
    lines = figures.format_statistics_lines(figures.Figures(series.SeriesReport(NOW, tables)), None, NOW)
    assert [line.split()[0] for line in lines[1:-1]] == ["plant.slow", "plant.recent", "plant.old", "plant.unknown"]
    assert lines[-1].startswith("  NOT LOOKED AT in time: 1 of 4 tables")


def test_forecast_from_only_some_tables_is_a_lower_bound():
    disks = forecast_for([400, 300, 400], METERS, SeriesTable("plant", "not asked"))
    assert figures.format_statistics_lines(figures.Figures(), disks, NOW) == [
        "  disks    40 % used, time series add at least 10.9 GiB a day: full on 2027-03-15 at the latest"
    ]


def test_status_of_a_cluster_without_time_series_omits_them():
    assert figures.format_statistics_lines(figures.Figures(), forecast_for([400]), NOW) == ["  disks    20 % used"]
    assert figures.format_statistics_lines(figures.Figures(), None, NOW) == []
