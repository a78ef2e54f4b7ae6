# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Names of restored databases and tables, also in the statements that create them."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import restore_plan
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import fails_with
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.backup.factories import (
    build_backup,
    build_table,
)


@pytest.mark.parametrize(
    ("saved", "restored"),
    [
        (
            "CREATE VIEW v AS SELECT a FROM shop.public.orders, \"shop\".public.items, workshop.public.x WHERE b = nextval('shop.public.s')",
            'CREATE VIEW v AS SELECT a FROM "new shop".public.orders, "new shop".public.items, workshop.public.x'
            " WHERE b = nextval('\"new shop\".public.s')",
        ),
        ("DEFAULT nextval('shop.numbers':::STRING)", """DEFAULT nextval('"new shop".numbers':::STRING)"""),
    ],
)
def test_views_and_defaults_refer_to_the_new_name_of_a_restored_database(saved: str, restored: str) -> None:
    assert restore_plan.replace_database_names(saved, {"shop": "new shop"}) == restored


def test_foreign_key_to_a_table_that_is_not_restored_is_listed_as_left_out() -> None:
    key = "ALTER TABLE orders ADD CONSTRAINT fk FOREIGN KEY (id) REFERENCES {} (id)"
    check = ("ALTER TABLE orders VALIDATE CONSTRAINT fk",)
    inside = build_table(alter=(key.format("orders"),), validate=check)
    outside = build_table(alter=(key.format("bank.public.accounts"),), validate=check)
    assert restore_plan.plan_restore(build_backup(inside), {"shop": "shop"}, None, ()).targets[0].item.validate == check
    found = restore_plan.plan_restore(build_backup(outside), {"shop": "shop"}, None, ())
    assert found.targets[0].item.alter == found.targets[0].item.validate == ()
    assert "foreign key of shop.orders to bank.accounts" in found.left_out
    namesake = build_table(alter=(key.format("shop.crm.orders"),), validate=check)
    found = restore_plan.plan_restore(build_backup(namesake), {"shop": "shop"}, None, ())
    assert "foreign key of shop.orders to shop.crm.orders" in found.left_out


@pytest.mark.parametrize(
    ("schema", "old", "new", "title"),
    [
        ("public", "shop.orders", "before", "shop.before"),
        ("public", "shop.public.orders", "shop.public.orders", "shop.orders"),
        ("public", "shop.orders", "bank.before", "bank.before"),
        ("public", "shop.orders", "shop.public.before", "shop.before"),
        ("crm", "shop.crm.orders", "shop.crm.orders", "shop.crm.orders"),
        ("crm", "shop.crm.orders", "shop.old.orders", "shop.old.orders"),
        ("crm", "shop.crm.orders", "before", "shop.crm.before"),
    ],
)
def test_new_table_name_may_include_a_schema(schema: str, old: str, new: str, title: str) -> None:
    """The schema must not become a part of the table's own name, as in C(shop.crm."crm.orders")."""
    [restored] = restore_plan.plan_restore(
        build_backup(replace(build_table(), schema=schema)), None, {old: new}, ()
    ).targets
    assert restored.display_name == title


def test_tables_with_the_same_name_can_be_restored_into_one_schema() -> None:
    """They need different temporary names. Otherwise, one of them would have no table for its rows."""
    both = build_backup(build_table(), replace(build_table(), schema="crm", id=55))
    plan = restore_plan.plan_restore(both, None, {"shop.orders": "before", "shop.crm.orders": "shop.public.old"}, ())
    made = [plan.replace_database_and_table_names(target.item.create, target, ()) for target in plan.targets]
    assert (
        made == [f'CREATE TABLE "{target.temporary_name}" (id INT8)' for target in plan.targets] and len(set(made)) == 2
    )


@pytest.mark.parametrize(("databases", "tables"), [({"nosuch": "x"}, None), (None, {"shop.nosuch": "x"})])
def test_missing_database_or_table_is_refused_with_the_content_of_the_backup(databases: Any, tables: Any) -> None:
    with fails_with("not_found", "nosuch") as error:
        restore_plan.plan_restore(build_backup(build_table()), databases, tables, ())
    assert "shop" in str(error.value)
