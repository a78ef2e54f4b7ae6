# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Placeholders in the files of migrations."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.migrations import files, plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.migrations.placeholders import Placeholders

from tests.support.failures import refuses_option

VALUES = Placeholders.parse(
    {"Pw": "It's\\\"me", "table": "shop.items", "n": 5, "unset": None, "self": "${n}", "end": "$"}
)


def read_file(folder, text, name="V1.sql", **values):
    (folder / name).write_text(text)
    return files.read_folder(str(folder), Placeholders(values)).migrations


@pytest.mark.parametrize(("text", "filled"), [
    ("${TABLE}_${n} ${unset} '${self}' -- ${pw}", "shop.items_5 ${unset} '${n}' -- ${pw}"),
    ("'${pw}${n}'", "'It''s\\\"me5'"), ("e'${pw}'", "e'It''s\\\\\"me'"), ('"${pw}"', '"It\'s\\""me"'),
    ("$$${pw}$$", "$$It's\\\"me$$"), ("$$ BEGIN SELECT '${pw}', ${n}; END $$", "$$ BEGIN SELECT 'It''s\\\"me', 5; END $$"),
])  # fmt: skip
def test_value_stays_text_between_quotes(text, filled):
    assert VALUES.fill(text) == filled


def test_value_cannot_end_dollar_quotes():
    with refuses_option("placeholders"):
        VALUES.fill("$$a${end}$$")


@pytest.mark.parametrize("text", [
    "CREATE USER a WITH PASSWORD '${x}'", "ALTER ROLE a password /* new */ e'a${x}'", 'ALTER USER a PASSWORD "${x}"',
    "UPDATE accounts SET password = '${x}'", "INSERT INTO accounts VALUES ('a', '${admin_password}')",
])  # fmt: skip
def test_placeholder_without_a_value_never_becomes_a_password(tmp_path, text):
    with refuses_option("placeholders", "V1.sql"):
        plan.check_placeholders(read_file(tmp_path, text))
    assert plan.check_placeholders(read_file(tmp_path, text, x="${x}", admin_password="b")) == []


def test_other_placeholder_without_a_value_gets_a_warning(tmp_path):
    [warning] = plan.check_placeholders(read_file(tmp_path, "INSERT INTO mails VALUES ('New password: ${password}')"))
    assert "${password} in V1.sql" in warning


@pytest.mark.parametrize(("name", "count"), [("V1.sql", 1), ("R__a.sql", 2)])
def test_values_change_only_the_checksum_of_a_repeatable_file(tmp_path, name, count):
    assert len({read_file(tmp_path, "SELECT ${a}", name, a=value)[0].checksum for value in "121"}) == count


@pytest.mark.parametrize(("name", "value"), [("V1__a.sql", "V1__a.sql"), ("V1__.sql", "V1.sql")])
def test_name_of_the_file_is_built_in(tmp_path, name, value):
    [migration] = read_file(tmp_path, "SELECT '${flyway:filename}'", name)
    assert migration.read_statements()[0].text == f"SELECT '{value}'"


def test_values_are_masked_in_errors():
    error = VALUES.mask(SqlError("value", "near it''s\\\\\"me in 15", detail="(5)"))
    assert (error.message, error.detail) == ("near ******** in 15", "(********)")


@pytest.mark.parametrize("shown", [r"Sekret\U00005BC6\u00E9\'\nX", r"Sekret\xe5\xaf\x86\xc3\xa9\'\x0aX"])
def test_escaped_values_are_masked(shown):
    values = Placeholders.parse({"password": "Sekret密é'\nX"})
    assert values.mask(SqlError("constraint", f"(s)=(e'{shown}')")).message == "(s)=(e'********')"


@pytest.mark.parametrize("value", [5349, 1.1, False])
def test_value_that_yaml_may_have_changed_is_refused_only_if_a_pending_file_uses_it(tmp_path, value):
    (tmp_path / "V1.sql").write_text("SELECT '${CODE}'")
    (tmp_path / "V2.sql").write_text("SELECT ${n}")
    first, second = files.read_folder(str(tmp_path), Placeholders.parse({"Code": value, "n": 5})).migrations
    assert plan.check_placeholders([second]) == []
    with refuses_option("placeholders"):
        plan.check_placeholders([first, second])
