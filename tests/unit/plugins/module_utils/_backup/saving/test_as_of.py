# SPDX-License-Identifier: GPL-3.0-or-later
"""Conversion of past moments from the forms in which users type them to the form that the database accepts."""

import time
from datetime import datetime, timedelta, timezone

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import as_of

from tests.support.failures import refuses_option

NOW = datetime(2026, 12, 21, 12, 0, tzinfo=timezone.utc).timestamp()
CHINA = timezone(timedelta(hours=8))


@pytest.mark.parametrize(
    ("typed", "converted"),
    [
        (None, None),
        ("", None),
        ("2026-12-21T18:00:00+08:00", "2026-12-21 10:00:00+00:00"),
        ("2026-12-19 08:00:00", "2026-12-19 08:00:00+00:00"),
        ("-2h", "-7200s"),
        ("-2 hours", "-7200s"),
        ("-1s", "-1s"),
        ("2026-12-21 12:00", "2026-12-21 12:00:00+00:00"),  # now
        ("-1h30m", "-5400s"),  # the database itself would read this as 30 minutes
        ("2h ago", "-7200s"),
        ("90 min ago", "-5400s"),
        ("1766300000000000000.0000000001", "1766300000000000000.0000000001"),
    ],
)
def test_as_of_is_converted_to_the_form_that_the_database_accepts(typed, converted):
    assert as_of.parse_past_moment("as_of", typed, NOW) == converted


@pytest.mark.parametrize(
    ("typed", "advice"),
    [
        ("yesterday", "-2h"),
        ("-2 moons", "-2h"),
        ("-0h", "-2h"),
        ("2026-12-21 14:30", "+08:00"),  # it may have been meant in another time zone
        ("2026-12-21 14:30Z", "2026-12-21T12:00:00Z"),
    ],
)
def test_as_of_that_is_not_a_past_moment_is_refused(typed, advice):
    with refuses_option("as_of", advice):
        as_of.parse_past_moment("as_of", typed, NOW)


def test_as_of_without_a_time_zone_gives_a_hint_if_the_machine_does_not_use_utc():
    hint = as_of.explain_assumed_time_zone("2026-12-21 14:30", CHINA)
    assert hint and "2026-12-21 22:30" in hint and hint.endswith("2026-12-21T14:30+08:00")
    assert as_of.explain_assumed_time_zone("2026-12-21 14:30", timezone.utc) is None
    for typed in ("2026-12-21 14:30+08:00", "-2h", None):
        assert as_of.explain_assumed_time_zone(typed, CHINA) is None


def test_time_is_shown_in_local_time_if_as_of_is_relative(monkeypatch):
    with monkeypatch.context() as patch:
        patch.setenv("TZ", "CST-8")
        time.tzset()
        shown = as_of.format_in_typed_time_zone("-2h", NOW)
    time.tzset()
    assert shown == "2026-12-21T20:00:00+08:00"
