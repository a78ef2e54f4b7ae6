# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""CHECK constraints that are dropped while rows are loaded, and added again."""

from __future__ import annotations

import re
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import check_constraints
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.items import Item
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restore_plan import RestoredItem
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

CREATE = "CREATE TABLE prices (\n\tprice INT8 NULL,\n\tCONSTRAINT positive CHECK (price > 0),\n\tFAMILY f (price)\n)"
TABLE = RestoredItem(Item("shop", "public", "prices", "table", 54, CREATE), "shop", "prices", "prices x")


class Engine:
    """The constraints of one table, by name: whether all rows were validated.

    Args:
        ends: The keyword of the statement at which the run is killed.
    """

    def __init__(self, ends: str = "") -> None:
        self.constraints, self.ends = {"positive": True}, ends

    def run_sql(self, statement: str) -> list[dict[str, Any]]:
        found = re.fullmatch(
            r'ALTER TABLE "shop"."public"."prices x" (ADD|DROP|VALIDATE) CONSTRAINT (?:IF EXISTS )?(\w+).*', statement
        )
        assert found, statement
        what, name = found.groups()
        if what == self.ends:
            raise KeyboardInterrupt
        if what == "ADD" and name in self.constraints:
            raise TaskError(f"duplicate constraint name: {name}", "exists")
        if what == "DROP":
            self.constraints.pop(name, None)
        else:
            self.constraints[name] = what == "VALIDATE"
        return []


@pytest.mark.parametrize("ends", ["ADD", "VALIDATE"])
def test_check_constraint_is_restored_and_validated_after_a_killed_run(ends: str) -> None:
    engine = Engine(ends)
    session: Any = engine
    check_constraints.drop_check_constraints(session, TABLE)
    assert engine.constraints == {}
    with pytest.raises(KeyboardInterrupt):
        check_constraints.restore_check_constraints(session, TABLE)
    engine.ends = ""
    check_constraints.restore_check_constraints(session, TABLE)
    assert engine.constraints == {"positive": True}
