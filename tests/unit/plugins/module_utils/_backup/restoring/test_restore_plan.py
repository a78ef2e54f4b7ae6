# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Names of restored databases and tables, also in the statements that create them."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import restore_plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.functions_and_triggers import (
    StoredProgram,
)

from tests.support.backup.factories import build_backup, build_table
from tests.support.failures import fails_with


@pytest.mark.parametrize(
    ("saved", "restored"),
    [
        (
            "CREATE VIEW v AS SELECT a FROM shop.public.orders, \"shop\".public.items, workshop.public.x WHERE b = nextval('shop.public.s')",
            'CREATE VIEW v AS SELECT a FROM "new shop".public.orders, "new shop".public.items, workshop.public.x'
            " WHERE b = nextval('\"new shop\".public.s')",
        ),
        ("CREATE VIEW v AS SELECT a FROM shop", "CREATE VIEW v AS SELECT a FROM shop"),  # a table with that name
        ("DEFAULT nextval('shop.numbers':::STRING)", """DEFAULT nextval('"new shop".numbers':::STRING)"""),
    ],
)
def test_views_and_defaults_refer_to_the_new_name_of_a_restored_database(saved, restored):
    assert restore_plan.replace_database_names(saved, {"shop": "new shop"}) == restored


@pytest.mark.parametrize(
    ("referenced", "left_out"),
    [
        ("orders", ""),
        ("shop.orders", ""),
        ("bank.orders", "bank.orders"),
        ("bank.public.accounts", "bank.accounts"),
        ("shop.crm.orders", "shop.crm.orders"),
    ],
)
def test_foreign_key_to_a_table_that_is_not_restored_is_listed_as_left_out(referenced, left_out):
    alter = (f'ALTER TABLE orders ADD CONSTRAINT "fk" FOREIGN KEY (id) REFERENCES {referenced} (id)',)
    table = build_table(alter=alter, validate=("ALTER TABLE orders VALIDATE CONSTRAINT fk",))
    plan = restore_plan.plan_restore(build_backup(table), {"shop": "shop"}, None, ())
    assert plan.targets[0].item == (build_table() if left_out else table)
    assert list(plan.left_out) == ["plant", *([f"foreign key of shop.orders to {left_out}"] if left_out else [])]


@pytest.mark.parametrize(("name", "left_out"), [("orders", ["foreign keys", "triggers"]), ("items", [])])
def test_restore_plan_for_a_single_table_lists_its_foreign_keys_and_triggers_as_left_out(name, left_out):
    backup = build_backup(build_table(alter=("ALTER TABLE orders …",)), build_table("items"))
    programs = (
        StoredProgram("trigger", "orders.first", ("shop",), ""),
        StoredProgram("trigger", "items.first", ("bank",), ""),
        StoredProgram("trigger", "items.first", ("shop",), "", schema="crm"),
        StoredProgram("procedure", "items.count", ("shop",), ""),
    )
    backup = replace(backup, catalogue=replace(backup.catalogue, programs=programs))
    plan = restore_plan.plan_restore(backup, None, {f"shop.{name}": "before"}, ())
    assert list(plan.left_out) == ["plant", *(f"{kind} of shop.{name}" for kind in left_out)]


@pytest.mark.parametrize(("databases", "new_name"), [(None, "shop"), ({"shop": "copy"}, "copy")])
def test_sequences_are_restored_first_and_only_tables_get_temporary_names(databases, new_name):
    view, sequence = (build_table(kind, kind=kind) for kind in ("view", "sequence"))
    backup = build_backup(view, build_table("x" * 98), build_table("y" * 99), sequence)
    targets = restore_plan.plan_restore(backup, databases, None, ()).targets
    assert [target.temporary_name for target in targets] == ["sequence", "x" * 98 + " a", "54 a", "view"]
    assert {target.database for target in targets} == {new_name}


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
def test_new_table_name_may_include_a_schema(schema, old, new, title):
    """The schema must not become a part of the table's own name, as in `shop.crm."crm.orders"`."""
    [restored] = restore_plan.plan_restore(build_backup(build_table(schema=schema)), None, {old: new}, ()).targets
    assert restored.display_name == title


def test_restore_plan_accepts_a_dot_in_the_new_name_of_a_table_that_has_one():
    plan = restore_plan.plan_restore(build_backup(build_table("v1.0")), None, {"shop.v1.0": "bank.v1.1"}, ())
    assert plan.targets[0].final_sql_name == '"bank"."public"."v1.1"'


@pytest.mark.parametrize(
    ("owner", "referenced", "restored"),
    [
        (0, "shop.public.items", 'ALTER TABLE "a" ADD FOREIGN KEY (id) REFERENCES "copy".public."b 2026" (id)'),
        (1, "shop.crm.items", 'ALTER TABLE "b 2026" ADD FOREIGN KEY (id) REFERENCES "copy".crm."a" (id)'),
        (1, "bank.public.items", 'ALTER TABLE "b 2026" ADD FOREIGN KEY (id) REFERENCES bank.public.items (id)'),
    ],
)
def test_restored_statements_do_not_confuse_tables_with_the_same_name_in_two_schemas(owner, referenced, restored):
    """Only the first one has its final name already."""
    tables = tuple(
        restore_plan.RestoredItem(build_table("items", schema=schema, id=id), "copy", name, f"{name} 2026")
        for schema, id, name in (("crm", 54, "a"), ("public", 55, "b"))
    )
    plan = restore_plan.RestorePlan(build_backup(), {"shop": "copy"}, tables, {})
    saved = f"ALTER TABLE items ADD FOREIGN KEY (id) REFERENCES {referenced} (id)"
    assert plan.replace_database_and_table_names(saved, tables[owner], {54}) == restored


def test_tables_of_the_same_name_that_are_restored_into_one_schema_get_different_temporary_names():
    """Otherwise, one of them would have no table for its rows."""
    both = build_backup(build_table(), build_table(schema="crm", id=55))
    plan = restore_plan.plan_restore(both, None, {"shop.orders": "before", "shop.crm.orders": "shop.public.old"}, ())
    statements = [plan.replace_database_and_table_names(target.item.create, target, ()) for target in plan.targets]
    assert statements == ['CREATE TABLE "before a" (id INT8)', 'CREATE TABLE "old a" (id INT8)']


@pytest.mark.parametrize(("databases", "tables"), [({"nosuch": "x"}, None), (None, {"shop.nosuch": "x"})])
def test_restore_of_a_database_or_table_name_that_the_backup_lacks_is_refused_with_its_content(databases, tables):
    with fails_with("not_found", "nosuch", resumable=False) as error:
        restore_plan.plan_restore(build_backup(build_table()), databases, tables, ())
    assert "shop" in str(error.value)


def test_table_with_the_name_of_a_sequence_in_public_is_never_renamed():
    sequence = replace(build_table("items"), kind="sequence", id=90)
    backup = build_backup(sequence, build_table("items", schema="crm"))
    [table] = restore_plan.plan_restore(backup, None, None, ()).tables
    assert table.temporary_name == "items"
