# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The last steps of a restore, if a table is missing or the database refuses a statement."""

from dataclasses import replace
from types import SimpleNamespace

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import restore
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring.restore_plan import (
    RestoredItem,
    RestorePlan,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.catalogue import Catalogue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.items import Item
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

from tests.support.backup.factories import build_backup, build_table


def test_restore_omits_grants_and_zones_only_of_the_missing_one_of_two_tables_with_the_same_name():
    schemas = ("crm", "public")
    missing, restored = (RestoredItem(build_table("items", schema=schema), "shop", "items", "") for schema in schemas)
    grants = [{"grantee": "ann", "database": "shop", "schema": schema, "table": "items"} for schema in schemas]
    zones = [{"target": "TABLE shop.public.items", "sql": ""}, {"target": "INDEX shop.public.items@x", "sql": ""}]
    backup = replace(build_backup(), catalogue=Catalogue(grants=grants, zones=zones))
    plan = RestorePlan(backup, {"shop": "shop"}, (missing, restored), {})
    remaining = restore._omit_grants_and_zones_of_missing_tables(plan, {missing.name_in_backup}).backup.catalogue
    assert (remaining.grants, remaining.zones) == (grants[1:], zones)
    remaining = restore._omit_grants_and_zones_of_missing_tables(plan, {restored.name_in_backup}).backup.catalogue
    assert (remaining.grants, remaining.zones) == (grants[:1], [])


def test_refused_index_is_listed_as_left_out_and_the_restore_continues():
    """The rows are already restored. An index that an interrupted run has created is no error."""
    done = list[str]()

    def run_in_database(_database, _schemas, *statements):
        for statement in statements:
            if "by_text" in statement:
                raise TaskError("tag place has type varchar", "unsupported")
            if statement in done:
                raise TaskError("duplicate index name", "exists")
            done.append(statement)

    create = "CREATE TABLE meters (v INT8);\nCREATE INDEX {} ON meters (kw);\nCREATE INDEX by_text ON meters (place);\nCOMMENT ON TABLE meters IS 'x'"
    item = Item("plant", "public", "meters", "table", 54, create.format("by_kw"), series=True)
    session = SimpleNamespace(run_in_database=run_in_database)
    for _run in range(2):
        left_out = restore.add_indexes_partitions_and_comments(session, RestoredItem(item, "copy", "old", "old 2026"))
        assert left_out == {'copy.old: CREATE INDEX by_text ON "old" (place)': "tag place has type varchar"}
    assert done == ['CREATE INDEX by_kw ON "old" (kw)', "COMMENT ON TABLE \"old\" IS 'x'"]
