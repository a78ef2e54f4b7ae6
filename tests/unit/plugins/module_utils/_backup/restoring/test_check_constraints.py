# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""CHECK constraints that are dropped while rows are loaded, and added again."""

import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import check_constraints
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring.restore_plan import RestoredItem
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.items import Item
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

CREATE = "CREATE TABLE prices (\n\tprice INT8 NULL,\n\tCONSTRAINT positive CHECK (price > 0),\n\tFAMILY f (price)\n)"
TABLE = RestoredItem(Item("shop", "public", "prices", "table", 54, CREATE), "shop", "prices", "prices x")


class DatabaseWithConstraint:
    """The constraints of one table, by name: whether all rows were validated.

    Args:
        killed_at: The keyword of the statement at which the run is killed.
    """

    def __init__(self, killed_at):
        self.constraints, self.killed_at = {"positive": True}, killed_at

    def run_sql(self, statement):
        pattern = r'ALTER TABLE "shop"."public"."prices x" (ADD|DROP|VALIDATE) CONSTRAINT (?:IF EXISTS )?(\w+)'
        keyword, name = re.match(pattern, statement).groups()
        if keyword == self.killed_at:
            raise KeyboardInterrupt
        if keyword == "ADD" and name in self.constraints:
            raise TaskError(f"duplicate constraint name: {name}", "exists")
        if keyword == "DROP":
            self.constraints.pop(name, None)
        else:
            self.constraints[name] = keyword == "VALIDATE"


@pytest.mark.parametrize("killed_at", ["ADD", "VALIDATE"])
def test_check_constraint_is_restored_and_validated_after_a_killed_run(killed_at):
    database = DatabaseWithConstraint(killed_at)
    check_constraints.drop_check_constraints(database, TABLE)
    assert database.constraints == {}
    with pytest.raises(KeyboardInterrupt):
        check_constraints.restore_check_constraints(database, TABLE)
    database.killed_at = ""
    check_constraints.restore_check_constraints(database, TABLE)
    assert database.constraints == {"positive": True}
