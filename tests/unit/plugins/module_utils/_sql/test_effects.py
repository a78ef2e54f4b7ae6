# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What a statement may do, judged by its tokens."""

import itertools

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.effects import Effect
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement

EXAMPLES = {
    Effect.READ: [
        "-- DELETE\n((select 1 from t))",
        "SELECT 'returning', $$[DELETE$$, \"into\", t.into, 1 AS returning /* nextval( */ FROM t",
        "SELECT max(update), nextval, a[1], ARRAY[[b], [c]] FROM t FOR UPDATE",
        "WITH RECURSIVE a (delete) AS (SELECT 'update'), insert AS (VALUES (1)) TABLE a",
        "WITH a AS (SELECT 1) SELECT sum(b) OVER w FROM a WINDOW w AS (PARTITION BY c)",
        "SELECT CAST(a AS TIMESTAMP WITH TIME ZONE) FROM unnest(b) WITH ORDINALITY AS c (d)",
        "SELECT * FROM [SHOW CREATE TABLE t], [53 AS u]",
        "SHOW CLUSTER SETTING a",
        "DESCRIBE t",
        "EXPLAIN (SELECT 1)",
        "EXPLAIN ANALYZE (DISTSQL, TYPES) (SELECT 1)",
    ],
    Effect.SESSION: ["USE shop", "SET statement_timeout = 1", "RESET timezone", "SELECT max(id) INTO @m FROM t"],
    Effect.TRANSACTION: ["begin", "Rollback to x", "END"],
    Effect.PLAN: ["EXPLAIN DELETE FROM t", "EXPLAIN (OPT) DROP TABLE t", "PREPARE p AS SELECT nextval('s')"],
    Effect.WRITE: [
        "WITH a AS (SELECT 1) DELETE FROM t",
        "WITH a AS (EXPORT INTO CSV 'x' FROM TABLE t) SELECT 1",
        "WITH a AS (SET CLUSTER SETTING b = 1) SELECT 1",
        "EXPLAIN ANALYSE DELETE FROM t",
        'EXPLAIN (DISTSQL, "analyze") DELETE FROM t',
        "EXPLAIN ANALYZE (DEBUG) SELECT 1",
        "SELECT pg_catalog.\"setval\" /* */ ('s', 1)",
        "SELECT kwdb_internal.force_log_fatal('')",
        "SELECT relocate_range(1, 2, 3)",
        "SET @a = nextval('s')",
        "SELECT 1; DROP TABLE t",
        "reset cluster setting a",
        "EXECUTE p",
        "CALL p()",
        "VACUUM TS DATABASES",
        "WORD OF A LATER RELEASE",
        "(",
    ],
}
# Each makes a statement of a statement.
WRAPPERS = (
    "SELECT * FROM t, [{}]",
    "SELECT (SELECT 1 FROM [/* */ {}])",
    "WITH a AS ({}) SELECT 1",
    "WITH a AS (SELECT f(1)), b (c) AS ({}) (TABLE b)",
    "VALUES ((WITH a AS MATERIALIZED ({}) SELECT 1))",
    "EXPLAIN ANALYZE {}",
)


@pytest.mark.parametrize(("text", "effect"), [(text, effect) for effect, texts in EXAMPLES.items() for text in texts])
def test_statement_has_the_strongest_effect_of_its_parts(text, effect):
    assert Statement(1, text).effect is effect


@pytest.mark.parametrize(("core", "effect"), [
    ("SELECT 'DELETE'", Effect.READ), ("SHOW JOBS", Effect.READ), ("delete from t", Effect.WRITE),
    ("INSERT INTO t VALUES (1)", Effect.WRITE), ("UPSERT INTO t TABLE u", Effect.WRITE),
    ("WITH z AS (TABLE t) UPDATE t SET a = 1", Effect.WRITE),
])  # fmt: skip
def test_statement_keeps_its_effect_inside_others(core, effect):
    for outer, middle, inner in itertools.product(WRAPPERS, repeat=3):
        text = outer.format(middle.format(inner.format(core)))
        assert Statement(1, text).effect is effect, text


@pytest.mark.parametrize(("text", "returns_rows", "is_streamed"), [
    ("SELECT 'returning'", True, True),
    ("WITH a AS (SELECT 'update') SELECT 1", True, True),
    ("SELECT max(id) INTO @m FROM t", False, False),
    ("SELECT nextval('s')", True, False),
    ("DESCRIBE t", True, False),
    ("EXPLAIN DELETE FROM t", True, False),
    ("WITH a AS (INSERT INTO t VALUES (1) RETURNING b) SELECT 1", True, False),
    ("WITH a AS (INSERT INTO t VALUES (1) RETURNING b) DELETE FROM t", False, False),
    ("INSERT INTO t VALUES ('returning')", False, False),
    ("INSERT INTO t VALUES (1) Returning a", True, False),
    ("INSERT INTO t VALUES (1) RETURNING NOTHING", False, False),
])  # fmt: skip
def test_only_queries_are_streamed_of_the_statements_that_return_rows(text, returns_rows, is_streamed):
    assert Statement(1, text).returns_rows is returns_rows
    assert Statement(1, text).is_query is is_streamed


@pytest.mark.parametrize(("text", "tag", "changed"), [
    ("SELECT 1", "SELECT 1", False), ("EXPLAIN DELETE FROM t", "EXPLAIN", False), ("GRANT a TO b", "GRANT", True),
    ("INSERT INTO t TABLE u", "INSERT 0 0", False), ("INSERT INTO t TABLE u", "INSERT 0 10", True),
    ("WITH a AS (TABLE t) UPDATE t SET b = 1", "UPDATE 0", False), ("DELETE FROM t RETURNING a", None, True),
    ("WITH a AS (UPDATE t SET b = 1 RETURNING b) SELECT 1", "SELECT 1", True),
    ("WITH a AS (DELETE FROM t RETURNING b) UPDATE u SET b = 1", "UPDATE 0", True),
    ("EXPLAIN ANALYZE DELETE FROM t", "EXPLAIN", True), ("CALL p()", "SELECT 1", True), ("CALL p()", "UPDATE 0", True),
])  # fmt: skip
def test_write_is_a_change_unless_its_tag_proves_the_opposite(text, tag, changed):
    assert Statement(1, text).has_changed(tag) is changed
