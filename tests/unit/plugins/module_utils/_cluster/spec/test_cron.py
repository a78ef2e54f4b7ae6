# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Cron expressions: schedules as users type them, their time zones, and the longest interval between two runs."""

import re
from datetime import datetime, timedelta, timezone

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import cron

MINUTE = 34  # of the cluster called db/kw


@pytest.mark.parametrize(
    ("typed", "fields", "zone"),
    [
        ("0 * * * *", "0 * * * *", "UTC"),
        ("0-59 0-23 1-31 1-12 0-7", "0-59 0-23 1-31 1-12 0-7", "UTC"),  # the limits of each field
        ("30 2 * * 1-5", "30 2 * * 1-5", "UTC"),
        ("*/15 0-6,22 * JAN-mar MON", "*/15 0-6,22 * jan-mar mon", "UTC"),
        ("0 2 * * * Asia/Shanghai", "0 2 * * *", "Asia/Shanghai"),
        ("CRON_TZ=Asia/Shanghai 0 2 * * *", "0 2 * * *", "Asia/Shanghai"),
        ("hourly", f"{MINUTE} * * * *", "UTC"),
        ("@daily", f"{MINUTE} 2 * * *", "UTC"),
        ("every 6 hours", f"{MINUTE} */6 * * *", "UTC"),
        ("every 30min", "*/30 * * * *", "UTC"),
        ("daily 02:30", "30 2 * * *", "UTC"),
        ("daily at 2:30 +08:00", "30 2 * * *", "Etc/GMT-8"),
        ("every day 02:30 -0500", "30 2 * * *", "Etc/GMT+5"),
        ("02:30 UTC", "30 2 * * *", "UTC"),
        ("  Sunday  03:00 ", "0 3 * * 0", "UTC"),
        ("weekdays 23:05 Europe/Berlin", "5 23 * * 1-5", "Europe/Berlin"),
        ("750", "30 12 * * *", "UTC"),  # what YAML makes of 12:30
        ("1439", "59 23 * * *", "UTC"),
        ("every 1 hour", f"{MINUTE} */1 * * *", "UTC"),
        ("tue 03:00 +14", "0 3 * * 2", "Etc/GMT-14"),
        ("weekly", f"{MINUTE} 2 * * 0", "UTC"),
    ],
)
def test_schedule_is_converted_to_cron_fields_and_time_zone(typed, fields, zone):
    assert cron.parse_schedule(typed, "db/kw")[:2] == (fields, zone)


def test_schedule_without_a_time_zone_is_explained_unless_local_time_is_utc():
    here = datetime(2026, 12, 21, 18, 0, tzinfo=timezone(timedelta(hours=8)))
    text = cron.explain_assumed_time_zone("daily 02:30", here) or ""
    assert re.search("18:00 at 10:00 UTC.*daily 02:30 [+]08:00.*daily 02:30 UTC", text)
    for plain in ("daily 02:30 UTC", "hourly", "0 * * * *", "0 2 * * * Asia/Shanghai"):
        assert cron.explain_assumed_time_zone(plain, here) is None
    assert cron.explain_assumed_time_zone("daily 02:30", here.astimezone(timezone.utc)) is None


@pytest.mark.parametrize(
    "typed",
    ["0 0 2 * * *", "60 * * * *", "0 24 * * *", "5-1 * * * *", "*/0 * * * *", "0 2 * * xyz", "tomorrow", "daily 25:00", "every 7 hours", "every 0 hours",
     "daily 02:30 or so", "02:30 +05:30", "UTC", "* * * *", "1440", "every 40 min", "02:30 +15:00",
     "0 0 0 * *", "0 0 32 * *", "0 0 * 0 *", "0 0 * 13 *", "0 0 * * 8"],
)  # fmt: skip
def test_invalid_schedule_is_refused(typed):
    with pytest.raises(ValueError, match="allowed"):
        cron.parse_schedule(typed, "db/kw")


@pytest.mark.parametrize(
    ("schedule", "hours"),
    [
        ("10,40 1,2 * * *", 22.5), ("0,15 1,5,7 * * 1,2", 137.75), ("0 2/8 * * *", 8), ("0 2-10/8 * * *", 16), ("0 0 * * 7,1", 144),
        ("0 5,23 * * 1,2,3,4,5,0", 30), ("0 * * * *", 1), ("*/15 * * * *", 0.25), ("30 2 * * *", 24),
        ("30 2 * * 1-5", 72), ("0 3 * * 7", 168), ("0 3 * * sun", 168), ("0 8,20 * * *", 12),
        ("@daily", 24), ("@every 2h", 2),
        ("@yearly", 744), ("0 0 1 * *", 744), ("0 3 * jan *", 744), ("0 25 * * *", 744),  # 31 days
    ],
)  # fmt: skip
def test_longest_interval_of_a_schedule_is_its_largest_gap_in_a_week(schedule, hours):
    assert cron.longest_interval_seconds(schedule) == hours * 3600
