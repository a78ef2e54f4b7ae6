# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Splitting of scripts into statements, and the kinds of statements."""

import tracemalloc

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql import statements
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import (
    SplitError,
    iterate_statements,
    split_statements,
)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("select name'x;y'; select 2", ["select name'x;y'", "select 2"]),
        (r"select B'1', b'\';'; select 2", [r"select B'1', b'\';'", "select 2"]),
        ("select e'a'\n '\\';b'; select 2", ["select e'a'\n '\\';b'", "select 2"]),  # one text over two lines
        ("select /*+ use(a) */ 1; select 2", ["select /*+ use(a) */ 1", "select 2"]),
        ("\ufeffselect 1;\xa0\n\u200bselect 2\x1a", ["select 1", "select 2"]),  # what joined files leave between them
        ("select 1；\u3000select 2", ["select 1；\u3000select 2"]),
        ("select $e'\\'; select 2", ["select $e'\\'", "select 2"]),  # letters behind a dollar belong to it
        ("select /* a /* b */ ; */ 1; -- c\n; select 2", ["select /* a /* b */ ; */ 1", "select 2"]),
        ("select $1xE$$; select 2", ["select $1xE$$", "select 2"]),
    ],
)
def test_script_is_split_at_semicolons_outside_of_quotes(text, expected):
    """These are cases that tests/integration/database/test_statements.py cannot compare with a real scanner."""
    assert [statement.text for statement in split_statements(text)] == expected


FUNCTIONS = (
    "CREATE FUNCTION f() RETURNS int LANGUAGE SQL BEGIN DECLARE a int; RETURN a; END",
    "CREATE FUNCTION f() RETURNS int LANGUAGE LUA BEGIN 'function f() return 1; end' END",
)
PROCEDURE = """CREATE PROCEDURE p(a int)
label test:
begin
    declare continue handler for sqlexception begin select 0; endhandler;
    if a > 5 then select case when a > 6 then 'x;' else $$end;$$ end; else select 5; endif; -- end;
end test"""


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        *((f"{function}; select f()", [function, "select f()"]) for function in FUNCTIONS),
        (f"delimiter //\n{FUNCTIONS[0]} //", [FUNCTIONS[0]]),
        (f"{PROCEDURE}; call p(1); begin; select 2; end;", [PROCEDURE, "call p(1)", "begin", "select 2", "end"]),
        (f"-- as documented\nDELIMITER \\\\\n{PROCEDURE} \\\\\nDelimiter ;\r\ncall p(1);", [PROCEDURE, "call p(1)"]),
        (f"delimiter $$\n{PROCEDURE.replace('$$', '$x$')}\n$$\ndelimiter ;", [PROCEDURE.replace("$$", "$x$")]),
        ("delimiter //\nselect 1; select 'a//b' // select 2 //", ["select 1", "select 'a//b'", "select 2"]),
        (
            "delimiter $$\ncreate procedure p() begin select x$y; end$$\ndelimiter ;\ncall p();",  # as with MySQL
            ["create procedure p() begin select x$y; end", "call p()"],
        ),
        (
            "create trigger t after insert on a for each row begin insert into b values (1); end; select 1",
            ["create trigger t after insert on a for each row begin insert into b values (1); end", "select 1"],
        ),
        ("drop procedure begin; create table begin; end", ["drop procedure begin", "create table begin", "end"]),
        ("select a as\ndelimiter x\n; select 2", ["select a as\ndelimiter x", "select 2"]),
        (
            "select delimiter from t; select 'a\ndelimiter x\n'",
            ["select delimiter from t", "select 'a\ndelimiter x\n'"],
        ),
    ],
)
def test_script_with_procedures_and_delimiters_is_split_as_in_the_engine(text, expected):
    assert [statement.text for statement in split_statements(text)] == expected


def test_splitting_a_long_script_needs_little_memory():
    """Memory is measured instead of time, so that the test does not fail on a busy machine."""
    tracemalloc.start()
    try:
        for part in ("'" + "''" * 300_000 + "'", "'" + "x" * 600_000 + "'", "1" + " " * 600_000 + "+ 1"):
            text = f"select {part}"
            tracemalloc.reset_peak()
            before = tracemalloc.get_traced_memory()[0]
            assert len(split_statements(text)) == 1
            assert tracemalloc.get_traced_memory()[1] - before < 3 * len(text)
    finally:
        tracemalloc.stop()


@pytest.mark.parametrize(
    ("text", "position", "character"),
    [
        ("select 1;\nselect\xa01", "line 2, column 7", "(U+00A0) only looks like a space"),
        ("select a from t；", "line 1, column 16", "(U+FF1B) only looks like a semicolon"),
        ("select 1,\n\u30002", "line 2, column 1", "U+3000"),
        ("select 1;\n\\dt", "line 2", "\\dt"),
    ],
)
def test_lookalike_character_or_client_command_is_refused_with_its_position(text, position, character):
    with pytest.raises(SplitError) as error:
        for statement in split_statements(text):
            statements.refuse_client_commands_and_lookalikes(statement)
    assert position in str(error.value) and character in str(error.value)


def test_full_width_characters_in_quotes_are_allowed():
    [statement] = split_statements("select 'a；\xa0b', \"价格　元\", 价格（元） -- ；\xa0")
    statements.refuse_client_commands_and_lookalikes(statement)


def test_split_statements_know_their_number_first_line_and_leading_words():
    found = list(iterate_statements("\n-- first\n(select 1 from t);\n\nselect\n2; select 3", first_number=4))
    assert [(item.number, item.line) for item in found] == [(4, 2), (5, 5), (6, 6)]
    assert found[0].words == ("SELECT",)


@pytest.mark.parametrize(
    ("text", "line", "what"),
    [
        ("select 1;\nselect 'abc", 2, "string"),
        ('select "a', 1, "name"),
        ("select $$a", 1, "text"),
        ("\n\n/* a /* b */", 3, "comment"),
    ],
)
def test_unclosed_quote_or_comment_is_refused_with_its_line(text, line, what):
    with pytest.raises(SplitError, match=f"^line {line}: this {what}"):
        split_statements(text)


@pytest.mark.parametrize(
    ("query", "sent"),
    [
        ("SELECT a FROM t ORDER BY a", "SELECT a FROM t ORDER BY a LIMIT ALL"),
        ("SELECT a FROM (SELECT a FROM t LIMIT 1)", "SELECT a FROM (SELECT a FROM t LIMIT 1) LIMIT ALL"),
        ("SELECT 1 FROM t WHERE a = 'no LIMIT'", "SELECT 1 FROM t WHERE a = 'no LIMIT' LIMIT ALL"),
        ("SELECT max(a) FROM t limit 1 OFFSET 9", "SELECT max(a) FROM t limit 1 OFFSET 9"),
        ("TABLE t -- all", "TABLE t LIMIT ALL"),
        ("SELECT t.limit, 1 AS fetch FROM t", "SELECT t.limit, 1 AS fetch FROM t LIMIT ALL"),
        ("SELECT * FROM [TABLE t LIMIT 9]", "SELECT * FROM [TABLE t LIMIT 9] LIMIT ALL"),
        ("(TABLE t LIMIT 1) UNION (TABLE u)", "(TABLE t LIMIT 1) UNION (TABLE u) LIMIT ALL"),
        ("PREPARE p (INT) AS SELECT $1", "PREPARE p (INT) AS SELECT $1 LIMIT ALL"),
        ("PREPARE p AS DELETE FROM t",) * 2,
        ("(TABLE t LIMIT 1)",) * 2,
        ("TABLE t FETCH FIRST 3 ROWS ONLY",) * 2,
        ("SELECT max(a) INTO @a FROM t",) * 2,
        ("WITH a AS (TABLE u) INSERT INTO t TABLE a",) * 2,
        ("WITH a AS (TABLE u) DELETE FROM t RETURNING b",) * 2,
        ("SHOW DATABASES", "SHOW DATABASES"),
        ("INSERT INTO t SELECT 1", "INSERT INTO t SELECT 1"),
    ],
)
def test_sql_statement_that_is_a_query_without_limit_gets_limit_all_appended(query, sent):
    assert statements.add_limit_all(query) == sent
