# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Changes of privileges."""

from tests.support.sql.recorded_database import GRANT, plan_changes, plan_statements


def test_grant_is_added_only_to_tables_that_lack_it():
    assert plan_statements(grants=[{"roles": ["app"], "database": "shop", "privs": ["SELECT", "insert"]}]) == [
        'GRANT INSERT ON DATABASE "shop" TO "app"',
        'GRANT SELECT, INSERT ON TABLE "shop"."public"."orders" TO "app"',
        'GRANT INSERT ON TABLE "shop"."public"."wares" TO "app"',
    ]


def test_privilege_all_is_compared_as_all_single_privileges():
    boss = GRANT | {"roles": "boss"}
    assert plan_statements(grants=[boss | {"exclusive": True, "type": "database"}]) == [
        'REVOKE CREATE, DROP, GRANT, INSERT, DELETE, UPDATE, ZONECONFIG, EXECUTE ON DATABASE "shop" FROM "boss"'
    ]
    assert plan_statements(grants=[boss | {"privs": "ALL", "state": "absent", "type": "table"}]) == [
        'REVOKE ALL ON TABLE "shop"."public"."orders", "shop"."public"."wares" FROM "boss"'
    ]


def test_grants_on_a_database_that_will_be_created_are_planned():
    grants = [{"roles": "bob", "database": "new", "privs": "ALL"}]
    statements = plan_statements(databases=[{"name": "new"}], users=[{"name": "bob"}], grants=grants)
    assert statements == ['CREATE DATABASE "new"', "CREATE USER %s", 'GRANT ALL ON DATABASE "new" TO "bob"']


def test_grant_keeps_existing_privileges_and_those_of_earlier_grants():
    on_database = {**GRANT, "type": "database"}
    grants = [{**on_database, "privs": "INSERT"}, {**on_database, "privs": "INSERT, DELETE"}]
    diff = {"grant/app INSERT, DELETE on database shop": (None, "granted")}
    assert [change.diff for change in plan_changes(grants=grants)] == [diff]


def test_table_that_a_later_entry_excepts_is_never_granted():
    everywhere = {**GRANT, "privs": "INSERT", "type": "table"}
    grants = [everywhere, {**everywhere, "objs": ["orders"], "state": "absent"}]
    assert plan_statements(grants=grants) == ['GRANT INSERT ON TABLE "shop"."public"."wares" TO "app"']


def test_exclusive_grant_does_not_revoke_what_a_later_entry_grants():
    """The user has SELECT on the database already."""
    on_database = {**GRANT, "type": "database"}
    grants = [{**on_database, "privs": "INSERT", "exclusive": True}, {**on_database, "privs": "SELECT"}]
    assert plan_statements(grants=grants) == ['GRANT INSERT ON DATABASE "shop" TO "app"']


def test_tables_are_read_only_for_databases_with_grants_on_tables():
    """There is no recorded answer about the tables of plant."""
    grants = [{**GRANT, "database": "plant", "type": "database"}, {**GRANT, "privs": "DROP", "type": "table"}]
    titles = [change.title for change in plan_changes({'SHOW GRANTS ON DATABASE "plant"': []}, grants=grants)]
    assert titles == ["app gets SELECT on database plant", "app gets DROP on 2 tables of shop"]


def test_table_of_another_schema_gets_only_the_grant_that_names_it():
    row = {"schema_name": "side", "table_name": "orders", "grantee": "admin", "privilege_type": "ALL"}
    grants = [{**GRANT, "objs": ["side.orders"]}, {**GRANT, "privs": "DROP", "type": "table"}]
    changes = plan_changes({'SHOW GRANTS ON TABLE "shop"."side".*': [row]}, grants=grants)
    assert [change.title for change in changes] == [
        "app gets SELECT on table shop.side.orders",
        "app gets DROP on 2 tables of shop",
    ]
