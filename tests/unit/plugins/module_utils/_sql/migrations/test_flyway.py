# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The rows of Flyway's table. tests/integration/migrations compares with the real Flyway."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.migrations import files, flyway, plan

from tests.support.failures import fails_with


def row(version, kind="SQL", **changes):
    name = f"{'B' if kind == 'SQL_BASELINE' else 'V'}{version}" if version else "R__a_b"
    values = {"version": version, "description": "a b", "type": kind, "script": f"sub/{name}.sql", "success": "t"}
    return values | {"checksum": files.compute_flyway_checksum(name), "installed_by": "bob"} | changes


def list_pending(folder, rows):
    for name in ("V1", "V2", "B2", "V3", "R__a_b"):
        (folder / f"{name}.sql").write_text(name)
    migrations = files.read_folder(str(folder)).migrations
    theirs = flyway.convert_rows(values | {"installed_rank": rank} for rank, values in enumerate(rows))
    records = flyway.select_new(theirs, [], migrations, "t") if flyway.choose_schema({"t": theirs}, migrations) else []
    return " ".join(migration.path.stem for migration in plan.list_pending(migrations, records, "ours"))


def test_checksum_is_the_signed_crc_of_the_lines():
    assert files.compute_flyway_checksum("123\r\n456\n789\n") == str(0xCBF43926 - 2**32)


@pytest.mark.parametrize(("rows", "pending"), [
    ([], "B2 V3 R__a_b"), ([row(None, "SCHEMA")], "B2 V3 R__a_b"), ([row("1"), row(None)], "V2 V3"),
    ([row("2.0", "BASELINE", checksum=None)], "V3 R__a_b"), ([row("2", "SQL_BASELINE")], "V3 R__a_b"),
    ([row("1"), row(None), row(None, checksum=1)], "V2 V3 R__a_b"), ([row("1"), row("2"), row("2", "DELETE")], "V2 V3 R__a_b"),
    ([row("2", "SQL_BASELINE"), row("2", "DELETE"), row("3")], "R__a_b"), ([row(None)], "B2 V3"),
    ([row("1"), row("1.5", "JDBC", checksum=None)], "V2 V3 R__a_b"),
    ([row("1", script="V1__of_another_application.sql", checksum=1)], "B2 V3 R__a_b"),
])  # fmt: skip
def test_only_what_flyway_has_not_applied_is_pending(tmp_path, rows, pending):
    assert list_pending(tmp_path, rows) == pending


@pytest.mark.parametrize(("rows", "reason"), [
    ([row("1", success="f")], "migration_incomplete"), ([row("1", checksum=1)], "migration_changed"), ([row("2")], "migration_changed"),
])  # fmt: skip
def test_history_that_flyway_refuses_is_not_taken_over(tmp_path, rows, reason):
    with fails_with(reason, "V1.sql"):
        list_pending(tmp_path, rows)


def test_file_must_name_the_schema_in_which_flyway_has_worked(tmp_path):
    texts = ("SET search_path = app; CREATE TABLE a ()", 'CREATE TABLE "app".b ()', "CREATE TABLE c (app INT)")
    for version, text in enumerate(texts, 1):
        (tmp_path / f"V{version}.sql").write_text(text)
    migrations = files.read_folder(str(tmp_path)).migrations
    flyway.refuse_files_without_schema(migrations, "public")
    with fails_with("invalid_option", "V3.sql"):
        flyway.refuse_files_without_schema(migrations, "app")
