# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Changes of databases and of their retention."""

from contextlib import nullcontext

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import Refusal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects import databases
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects.change import (
    format_diff,
    refuse_unconfirmed_deletion,
)

from tests.support.failures import fails_with, refuses_option
from tests.support.sql.recorded_database import plan_changes, plan_statements


def test_databases_are_created_altered_and_dropped():
    given = [
        {"name": "meters", "engine": "time_series", "retentions": "30d", "partition_interval": "1w", "comment": "it's"},
        {"name": "plant", "engine": "time_series", "retentions": "0"},
        {"name": "defaultdb", "state": "absent"},
        {"name": "shop", "state": "absent", "drop_tables": True},
    ]
    assert plan_statements(databases=given) == [
        "CREATE TS DATABASE \"meters\" RETENTIONS 2592000s PARTITION INTERVAL 7d COMMENT = 'it''s'",
        'ALTER TABLE "plant"."public"."meters" SET RETENTIONS = 0s',
        'ALTER TABLE "plant"."public"."alarms" SET RETENTIONS = 0s',
        'ALTER TS DATABASE "plant" SET RETENTIONS = 0s',
        'DROP DATABASE "defaultdb" RESTRICT',
        'DROP DATABASE "shop" CASCADE',
    ]


def test_diff_of_declared_databases_says_which_are_created_and_how_many_tables_are_dropped():
    given = [
        {"name": "new"},
        {"name": "defaultdb", "state": "absent"},
        {"name": "shop", "state": "absent", "drop_tables": True},
    ]
    changes = plan_changes(databases=given)
    assert [change.title for change in changes[1:]] == ["drop database defaultdb", "drop database shop with 2 tables"]
    assert format_diff(changes) == {
        "before": "database/defaultdb: present\ndatabase/shop: present, 2 tables\n",
        "after": "database/new: created\n",
    }


def plan_retention(retentions, name="plant", answers=None):
    return plan_changes(answers, databases=[{"name": name, "engine": "time_series", "retentions": retentions}])


def test_title_of_a_retention_change_has_the_old_and_the_new_duration():
    assert [change.title for change in plan_retention("1y")] == [
        "table plant.meters: values older than 1 year are deleted, was 10 days",
        "table plant.alarms: values older than 1 year are deleted, was 10 days",
        "database plant: values older than 1 year are deleted, was 10 days; tables with a value of their own keep it: states (30 days)",
    ]
    assert plan_retention("30d")[-1].title.endswith("30 days are deleted, was 10 days")


def test_title_of_a_new_database_has_its_retention():
    ends = {
        "1y": "1 year are deleted",
        "0": "for ever",
        "12M": "12 minutes are deleted (m means minutes; 12 months are 12mon)",
    }
    for retentions, end in ends.items():
        [change] = plan_retention(retentions, "new")
        assert change.title.startswith("create database new for time series: ") and change.title.endswith(end)


@pytest.mark.parametrize(
    ("retentions", "needs_confirmation"),
    [("61s", True), ("12m", True), ("9d", True), ("10d", False), ("1y", False), ("0", False)],
)
def test_only_a_shorter_retention_needs_confirmation(retentions, needs_confirmation):
    changes = plan_retention(retentions)
    for confirm in ("plant", "orders"):
        refuse_unconfirmed_deletion(changes, confirm, "orders")
    for confirm in (None, "", "1", "logs"):
        with pytest.raises(Refusal) if needs_confirmation else nullcontext() as error:
            refuse_unconfirmed_deletion(changes, confirm, "orders")
        assert not error or "'plant' or 'orders'" in error.value.msg


def test_refusal_of_a_shorter_retention_explains_minutes_and_months():
    with refuses_option("confirm", "12 months are 12mon"):
        refuse_unconfirmed_deletion(plan_retention("12m"), None, "orders")


@pytest.mark.parametrize(
    ("lifetime", "own", "follows"),
    [("2592000", None, True), ("2592000", "30d", False), ("0", None, False), (None, None, False)],
)
def test_table_without_own_retention_is_extended_to_that_of_its_database(lifetime, own, follows):
    """Earlier releases changed only the database. Values that a table keeps longer must not be deleted."""
    row = {"database_name": "plant", "schema_name": "public", "name": "meters", "lifetime": lifetime, "retentions": own}
    created = [{"create_statement": "CREATE TS DATABASE plant\n\t retentions 31536000s"}]
    answers = {databases.TABLE_RETENTIONS_QUERY: [row], 'SHOW CREATE DATABASE "plant"': created}
    expected = ['ALTER TABLE "plant"."public"."meters" SET RETENTIONS = 31536000s'] if follows else []
    assert [change.statement for change in plan_retention("365d", answers=answers)] == expected


def test_limiting_an_unlimited_retention_needs_confirmation():
    answers = {'SHOW CREATE DATABASE "plant"': [{"create_statement": "CREATE TS DATABASE plant"}]}
    with refuses_option("confirm"):
        refuse_unconfirmed_deletion(plan_retention("1y", answers=answers), None, "orders")


@pytest.mark.parametrize(
    ("given", "reason", "cause"),
    [
        ({"name": "shop", "state": "absent"}, "database_not_empty", "2 tables"),
        ({"name": "shop", "engine": "time_series"}, "database_fixed", "relational"),
        ({"name": "plant", "engine": "time_series", "partition_interval": "1d"}, "database_fixed", "10d"),
    ],
)
def test_impossible_change_of_a_database_is_refused(given, reason, cause):
    with fails_with(reason, cause):
        plan_changes(databases=[given])


def test_change_of_a_database_comment_shows_the_old_and_the_new_one_in_the_diff():
    row = {"database_name": "shop", "engine_type": "RELATIONAL", "comment": "old"}
    [change] = plan_changes({"SHOW DATABASES WITH COMMENT": [row]}, databases=[{"name": "shop", "comment": "new"}])
    assert change.diff == {"database/shop comment": ("old", "new")}
