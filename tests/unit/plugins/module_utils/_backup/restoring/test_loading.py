# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Inserting the rows of a backup into a database that refuses some of them."""

import re
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import loading
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring.restore_plan import RestoredItem
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

from tests.support.backup.factories import TABLE
from tests.support.failures import fails_with

CHECK = "CREATE TABLE orders (\n\tid INT8,\n\tCONSTRAINT small CHECK (id < 5)\n)"
ORDERS = RestoredItem(replace(TABLE, create=CHECK), "shop", "orders", "orders 2026")


class StrictDatabase:
    """A table that refuses rows with the keys in `refusals`, each for a reason."""

    def __init__(self, refusals):
        self.refusals, self.keys, self.statement_count = refusals, list[int](), 0
        self.has_check = True

    def run_sql(self, statement):
        self.statement_count += 1
        self.has_check &= "DROP CONSTRAINT" not in statement
        keys = [int(key) for key in re.findall(r"\('(\d+)'\)", statement)]
        for key in keys:
            if (reason := self.refusals.get(key)) and (self.has_check or reason != "constraint"):
                raise TaskError(f"refused {key}", reason)
            if key in self.keys and "ON CONFLICT DO NOTHING" not in statement:
                raise TaskError("duplicate key", "constraint")
        self.keys += set(keys).difference(self.keys)

    def insert(self, row_count):
        """Insert rows with the keys from 0 on, and return the errors of refused rows."""
        loader = loading.TableLoader(None, None, None, 1, print)
        loader.insert_rows(self, ORDERS, ([str(key)] for key in range(row_count)))
        return loader.refused.get(TABLE.id, "")


def test_refused_rows_do_not_prevent_the_restore_of_other_rows():
    database = StrictDatabase({3: "value", 25: "value"})
    assert database.insert(40) == "refused 3"
    assert sorted(database.keys) == sorted(set(range(40)) - {3, 25}) and database.has_check


def test_many_refused_rows_take_no_other_row_with_them():
    database = StrictDatabase(dict.fromkeys(range(0, 5000, 20), "value"))
    database.insert(5000)
    assert sorted(database.keys) == [key for key in range(5000) if key % 20]
    assert database.statement_count < 5000


@pytest.mark.parametrize(("refusals", "has_check"), [({}, True), ({7: "constraint"}, False)])
def test_existing_rows_are_skipped_and_check_constraints_are_dropped_only_if_a_row_violates_them(refusals, has_check):
    database = StrictDatabase(refusals)
    assert database.insert(3) == database.insert(10) == ""
    assert sorted(database.keys) == list(range(10)) and database.has_check == has_check


def test_failure_that_is_no_refusal_of_a_row_ends_the_restore():
    with fails_with("connection"):
        StrictDatabase({1: "connection"}).insert(3)
