# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The period in which a table can be read, and its description for users."""

from __future__ import annotations

import re
from datetime import datetime, timezone
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.as_of import (
    format_in_typed_time_zone,
    parse_past_moment,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.readable_period import (
    add_readable_period_to_error,
    find_readable_period,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement

NOW = datetime(2026, 12, 22, 10, 0, tzinfo=timezone.utc).timestamp()
DAY = 90000.0


@pytest.mark.parametrize(("made", "dropped"), [(840, 60), (840, 0), (80000, 3600), (95000, 7200), (10, 3)])
def test_readable_period_of_a_table_is_found_to_the_second(made: float, dropped: float) -> None:
    found = find_readable_period(lambda moment: NOW - made <= moment <= NOW - dropped and moment > NOW - DAY, NOW, DAY)
    assert found is not None
    assert abs(found.first - (NOW - min(made, DAY))) < 1 and abs(found.last - (NOW - dropped)) < 1
    assert find_readable_period(lambda _moment: False, NOW, DAY) is None


class Cluster:
    """A cluster that is fourteen minutes old. Its table shop.items was dropped a minute ago."""

    def run_with_retries(self, work: Any) -> Any:
        return work(self)

    def run(self, statement: Statement, _arguments: None) -> None:
        query = re.search(r'FROM "(\w+)"\."(\w+)" AS OF SYSTEM TIME \'(?:(\d+)\.0|-(\d+)s)\'', statement.text)
        assert query
        ago = int(query[4]) if query[4] else NOW - int(query[3]) / 1e9
        if ago > 840 or query[2] == "nosuch" or (query[2] == "items" and ago < 60):
            raise SqlError("sql", "batch timestamp must be after replica GC threshold")


def explain(error: TaskError, moment: str, typed: str, *tables: str) -> TaskError:
    cluster: Any = Cluster()
    return add_readable_period_to_error(error, cluster, tables, moment, typed, NOW, DAY)


def parse_utc(text: str) -> float:
    return datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()


@pytest.mark.parametrize(
    ("typed", "last"),
    [
        ("2026-12-22T16:00+08:00", "2026-12-22T17:59:00+08:00"),
        ("2026-12-22 16:00 Asia/Shanghai", "2026-12-22T17:59:00+08:00"),
        ("2026-12-22 08:00", "2026-12-22T09:59:00Z"),
    ],
)
def test_last_readable_moment_is_offered_in_the_time_zone_that_was_typed(typed: str, last: str) -> None:
    found = explain(TaskError("GC threshold", "too_old"), "-7200s", typed, "shop.items")
    minute = found.facts["last"]
    assert abs(parse_utc(minute) - parse_utc(last)) <= 1 and minute[19:] == last[19:]
    assert f"as_of={minute}" in found.msg
    assert parse_past_moment("as_of", minute, NOW)


def test_readable_moment_is_in_local_time_if_as_of_is_relative() -> None:
    assert parse_utc(format_in_typed_time_zone("-2h", NOW)) == NOW


def test_table_that_never_existed_is_reported_as_not_found() -> None:
    found = explain(TaskError("x", "not_found"), "-7200s", "-2h", "shop.nosuch")
    assert found.reason == "not_found" and "shop.nosuch" in found.msg and "25 h" in found.msg
    other = TaskError("no answer", "timeout")
    assert explain(other, "-7200s", "-2h", "shop.items") is other


def test_backup_as_of_a_moment_before_the_cluster_names_its_first_readable_moment() -> None:
    """The database itself only says that "" is not a table."""
    refused = TaskError('show-audits: "" is not a table', "sql")
    assert abs(parse_utc(explain(refused, "-3600s", "-1h").facts["first"]) - (NOW - 840)) < 2
    assert explain(refused, "-120s", "-2m") is refused


def test_backup_as_of_a_past_moment_names_the_table_that_is_unreadable() -> None:
    assert "shop.items" in explain(TaskError("x", "not_found"), "-30s", "-30s", "shop.orders", "shop.items").msg
