# SPDX-License-Identifier: GPL-3.0-or-later
"""Parsing and formatting of times, time zones and durations with units."""

import random
import re
from datetime import date, datetime, timedelta, timezone

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common import times


@pytest.mark.parametrize("typed", [
    "2026-12-21 06:30", "2026-12-21T06:30:00Z", " 2026-12-21 06:30:00.000000999 utc ", "2026-12-21T14:30+08:00", "2026-12-21 14:30 +0800",
    "2026-12-21 14:30:00+08", "2026-12-21 00:31-05:59", "2026/12/21 14:30 Asia/Shanghai", "2026-12-21 01:30 America/New_York",
    datetime(2026, 12, 21, 6, 30), datetime(2026, 12, 21, 14, 30, tzinfo=timezone(timedelta(hours=8))),
])  # fmt: skip
def test_time_is_parsed_in_all_usual_forms(typed):
    assert times.parse_time(typed).isoformat() == "2026-12-21T06:30:00+00:00"


def test_time_with_a_fraction_of_a_second_is_parsed():
    assert times.parse_time("2026-12-21 06:30:00.5").microsecond == 500_000


def test_date_without_a_time_means_midnight_utc():
    for typed in ("2026-12-21", date(2026, 12, 21)):
        assert times.parse_time(typed) == datetime(2026, 12, 21, tzinfo=timezone.utc)


@pytest.mark.parametrize(
    "typed",
    [
        "21.12.2026 14:30",
        "14:30",
        "2026-13-01",
        "2026-12-21 14:30 CST",  # China's, or Chicago's
        "2026-12-21 14:30 Asia/Shangri-La",
        "2026-12-21 14:30+15:00",
        "2026-12-21 14:30+08:60",
        "2026-10-25 02:30 Europe/Berlin",  # exists twice
        "2026-03-29 02:30 Europe/Berlin",  # does not exist
    ],
)
def test_invalid_or_ambiguous_time_is_refused(typed):
    with pytest.raises(ValueError, match=f"^{re.escape(repr(typed))} "):
        times.parse_time(typed)


def test_random_times_are_parsed_in_all_time_zones():
    chance = random.Random(28)
    for _turn in range(300):
        meant = datetime.fromtimestamp(chance.randrange(0, 4_000_000_000), timezone.utc)
        there = meant.astimezone(timezone(timedelta(minutes=15 * chance.randrange(-48, 57))))
        for text in (there.isoformat(), there.isoformat(" "), there.strftime("%Y-%m-%d %H:%M:%S %z")):
            assert times.parse_time(text) == meant, text


def test_time_zone_is_none_if_it_is_not_given():
    for typed in ("2026-12-21", date(2026, 12, 21), "2026-12-21 14:30"):
        assert times.find_time_zone(typed) is None
    for typed in ("2026-12-21 14:30Z", datetime(2026, 12, 21, tzinfo=timezone.utc)):
        assert times.find_time_zone(typed) == timezone.utc


@pytest.mark.parametrize(
    ("text", "seconds"),
    [
        ("90m", 5400), ("26 h", 93600), ("7d", 604800), ("1d 12h", 129600), ("5 min", 300), ("1.5h", 5400), ("2 Hours", 7200), ("2 months", 5184000),
        # The engine's views print durations in one form, SHOW CLUSTER SETTING in the other.
        ("1h30m0s", 5400), ("1m0.5s", 60.5), ("240h0m0s", 864000), ("250ms", 0.25), ("100µs", 0.0001), ("0s", 0), (" 5m0s ", 300),
        ("00:30:00", 1800), ("01:00:01.5", 3601.5), ("00:00:00", 0), ("240:00:00", 864000),
        *((text, None) for text in ("", "26", "h", "-2h", "2 moons", "1.h", "２h", "soon", "5m and 3s", "00:30", "NULL")),
    ],
)  # fmt: skip
def test_duration_is_parsed_in_the_forms_of_users_and_of_the_engine(text, seconds):
    assert times.parse_duration(text) == (None if seconds is None else pytest.approx(seconds))


def test_exact_duration_is_formatted_in_the_largest_unit_that_needs_no_rounding():
    exact = {0: "0 seconds", 61: "61 seconds", 5400: "90 minutes", 3600: "1 hour", 86400: "1 day"}
    assert {seconds: times.format_exact_duration(seconds) for seconds in exact} == exact


@pytest.mark.parametrize(
    ("seconds", "text"), [(0.4, "0 s"), (59.4, "59 s"), (59.6, "1 min 0 s"), (192, "3 min 12 s"), (3725, "62 min 5 s")]
)
def test_duration_is_formatted_in_minutes_and_seconds(seconds, text):
    assert times.format_duration(seconds) == text


@pytest.mark.parametrize(
    ("seconds", "text"),
    [
        (0, "1 s"), (0.4, "1 s"), (1.6, "2 s"), (89, "89 s"), (89.4, "89 s"), (90, "2 min"), (239, "4 min"),
        (5399, "90 min"), (5400, "2 h"), (90000, "25 h"), (3 * 86400 - 1, "72 h"), (3 * 86400, "3 days"),
    ],
)  # fmt: skip
def test_duration_is_rounded_to_seconds_minutes_hours_or_days(seconds, text):
    assert times.format_rounded_duration(seconds) == text


@pytest.mark.parametrize(("text", "same"), [
    ("1000ns", "1us"), ("1us", "1µs"), ("1000us", "1ms"), ("1000ms", "1s"), ("60s", "1m"), ("60m", "1h"), ("24h", "1d"),
    ("7d", "1w"), ("30d", "1mon"), ("365d", "1y"),
])  # fmt: skip
def test_units_of_durations_agree_with_each_other(text, same):
    assert times.parse_duration(text) == pytest.approx(times.parse_duration(same), abs=0, rel=1e-9)
