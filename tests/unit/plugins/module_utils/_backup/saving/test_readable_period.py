# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The period in which a table can be read, and its description for users."""

import re
from datetime import datetime, timezone

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import readable_period
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving.as_of import parse_past_moment
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError

NOW = datetime(2026, 12, 22, 10, 0, tzinfo=timezone.utc).timestamp()
DAY = 90000.0


@pytest.mark.parametrize(("created", "dropped"), [(840, 60), (840, 0), (80000, 3600), (95000, 7200), (10, 3)])
def test_latest_readable_period_of_a_table_is_found_to_the_second(created, dropped):
    """The numbers are seconds before now. Long before, there was another table with the same name."""
    ages = list[float]()

    def is_readable(moment):
        ages.append(NOW - moment)
        return dropped <= ages[-1] <= created or ages[-1] > 2.1 * created

    period = readable_period.find_readable_period(is_readable, NOW, DAY)
    assert period == pytest.approx((NOW - min(created, DAY), NOW - dropped), abs=0.9)
    assert 0 <= min(ages) <= max(ages) <= DAY and len(ages) < 80
    assert readable_period.find_readable_period(lambda _moment: False, NOW, DAY) is None


class Cluster:
    """A cluster that is fourteen minutes old. Its table shop.items was dropped a minute ago."""

    def run_with_retries(self, work):
        return work(self)

    def run(self, statement, _arguments):
        query = re.search(r'FROM "(\w+)"\."(\w+)" AS OF SYSTEM TIME \'(?:(\d+)\.0|-(\d+)s)\'', statement.text)
        ago = int(query[4]) if query[4] else NOW - int(query[3]) / 1e9
        if ago > 840 or query[2] == "nosuch" or (query[2] == "items" and ago < 60):
            raise SqlError("sql", "batch timestamp must be after replica GC threshold")


def add_period_to_error(error, moment, typed, *tables):
    return readable_period.add_readable_period_to_error(error, Cluster(), tables, moment, typed, NOW, DAY)


def parse_utc(text):
    return datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()


@pytest.mark.parametrize(
    ("typed", "last"),
    [
        ("2026-12-22T16:00+08:00", "2026-12-22T17:59:00+08:00"),
        ("2026-12-22 16:00 Asia/Shanghai", "2026-12-22T17:59:00+08:00"),
        ("2026-12-22 08:00", "2026-12-22T09:59:00Z"),
    ],
)
def test_last_readable_moment_is_offered_in_the_time_zone_that_was_typed(typed, last):
    error = add_period_to_error(TaskError("GC threshold", "too_old"), "-7200s", typed, "shop.items")
    offered = error.facts["last"]
    assert abs(parse_utc(offered) - parse_utc(last)) <= 1 and offered[19:] == last[19:]
    assert re.search(f"shop.items .*as_of={re.escape(offered)}", error.msg) and error.facts["resumable"] is False
    assert parse_past_moment("as_of", offered, NOW)


def test_table_without_any_readable_period_is_reported_as_not_found():
    error = add_period_to_error(TaskError("x", "not_found"), "-30s", "-30s", "shop.orders", "shop.nosuch")
    assert (error.reason, error.facts) == ("not_found", {"resumable": False})
    assert "shop.nosuch" in error.msg and "25 h" in error.msg
    other = TaskError("no answer", "timeout")
    assert add_period_to_error(other, "-7200s", "-2h", "shop.items") is other


def test_as_of_before_the_cluster_existed_is_refused_with_the_first_possible_time():
    """The database itself only says that "" is not a table."""
    refused = TaskError('show-audits: "" is not a table', "sql")
    error = add_period_to_error(refused, "-3600s", "-1h")
    assert abs(parse_utc(error.facts["first"]) - (NOW - 840)) < 2 and "as_of=" not in error.msg
    assert add_period_to_error(refused, "-120s", "-2m") is refused
