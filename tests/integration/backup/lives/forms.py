# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The statements that change a schema, after the grammar of KWDB 3.2.2 (pkg/sql/parser/sql.y).

A word in braces stands for an existing object of that kind, or for one of the `CHOICES`. A column, index, constraint
or trigger belongs to the table that was named last. Statements that the database refuses are skipped.

These forms are not generated:

| form | reason |
|---|---|
| `SPLIT AT`, `UNSPLIT`, `SCATTER`, `RELOCATE` | they place ranges, which a restore leaves to the new cluster |
| `CREATE STATISTICS`, `INJECT STATISTICS` | the new cluster collects its own |
| a foreign key to a hidden `rowid` | KWDB cannot validate it, so a restore warns that it is NOT VALID |
| a schema whose name has a comma | a restore fails by design; `test_lives.py` has the way on |
| temporary tables, views and sequences | they end with their session |
| `CREATE`, `ALTER` and `DROP STREAM` | a stream writes rows at times of its own; see `test_series_schema.py` |
| `ALTER RANGE` | it belongs to the whole cluster; see `test_restore.py` |
| `CREATE CHANGEFEED`, `ALTER INDEX … PARTITION BY`, views of time series | KWDB 3.2 refuses them |
| `ALTER COLUMN … USING`, `CYCLE`, `CACHE`, partial indexes | likewise |
| `IF EXISTS`, `IF NOT EXISTS`, `CONCURRENTLY`, several commands in one statement | they reach no other state |
"""

CHOICES = {
    "new": (
        "a", "b", "c", "d", "e", "f", "g", "h", "t", "rowid", '"Mixed Case"', '"温度"', '"select"', '"it\'s"', '"a.b"',
        '"x""y"', '"a,b (c)"', "loop_", '"end"',
    ),
    "type": (
        "INT2", "INT4", "INT8", "FLOAT4", "FLOAT8", "DECIMAL", "DECIMAL(8,2)", "BOOL", "STRING", "VARCHAR(40)", "CHAR(20)",
        "NCHAR(20)", "NVARCHAR(40)", "BYTES", "VARBYTES(40)", "DATE", "TIME", "TIMETZ", "TIMESTAMP", "TIMESTAMPTZ",
        "TIMESTAMP(3)", "INTERVAL", "UUID", "INET", "JSONB", "BIT(4)", "VARBIT", "INT4[]", "STRING[]", "STRING COLLATE de",
        "SERIAL", "BLOB", "CLOB",
    ),
    "filled": (
        "INT4 NOT NULL DEFAULT 7", "INT8 DEFAULT unique_rowid()", "FLOAT4 DEFAULT 1.1", "FLOAT8 DEFAULT 'NaN'",
        "DECIMAL(8,2) DEFAULT 1.23456", "DECIMAL(8,2) DEFAULT 3", "STRING DEFAULT 'It''s 温, A\\B'", "STRING DEFAULT e'a\\nb'",
        "CHAR(8) DEFAULT 'a  '", "BYTES DEFAULT b'\\x00\\xff'", "TIMESTAMPTZ DEFAULT now()", "TIMESTAMP NOT NULL DEFAULT now()",
        "TIMESTAMPTZ(3) DEFAULT now()", "TIMESTAMP(0) DEFAULT clock_timestamp()", "TIME(2) DEFAULT '01:02:03.456789'",
        "DATE DEFAULT current_date()", "INTERVAL DEFAULT '1 day 2.5 seconds'", "UUID DEFAULT gen_random_uuid()",
        "JSONB DEFAULT '[1, \"Ab\", null]'", "STRING[] DEFAULT ARRAY['A', 'b,c']", "BOOL DEFAULT true",
    ),
    "measure": (
        "INT2", "INT4", "INT8", "FLOAT4", "FLOAT8", "BOOL", "CHAR(20)", "VARCHAR(40)", "VARCHAR(90)", "NCHAR(20)",
        "NVARCHAR(40)", "VARBYTES(40)", "TIMESTAMP", "TIMESTAMPTZ(6)",
    ),
    "action": (
        "", "ON DELETE CASCADE", "ON UPDATE CASCADE", "ON DELETE SET NULL", "ON DELETE SET DEFAULT", "ON UPDATE RESTRICT",
        "MATCH FULL",
    ),
    "valid": ("", "NOT VALID"),
    "cascade": ("", "CASCADE"),
    "order": ("", "DESC"),
    "unique": ("", "UNIQUE"),
    "comment": ("'plain'", "'It''s 温; \"A\\B\"'", "e'two\\nlines'", "NULL"),
    "privilege": ("SELECT", "INSERT, UPDATE", "ALL", "CREATE", "DROP", "ZONECONFIG"),
    "retention": ("0s", "36500d", "200y"),
    "when": ("BEFORE INSERT", "AFTER INSERT", "AFTER UPDATE", "BEFORE DELETE"),
    "options": ("", "START 5 INCREMENT 3", "INCREMENT -1", "MINVALUE 0 MAXVALUE 1000", "NO MINVALUE NO MAXVALUE"),
    "placement": ("USING gc.ttlseconds = 95000", "USING num_replicas = 5", "USING DEFAULT", "DISCARD"),
}  # fmt: skip
CHOICES["new_schema"] = tuple(name.replace(",", "") for name in CHOICES["new"])

# The schema with which every life begins.
BEGINNING = """
CREATE DATABASE shop
SET database = shop
CREATE TS DATABASE plant
CREATE USER app
CREATE SCHEMA side
CREATE TABLE shop.log (n INT8, what STRING)
CREATE TABLE shop.items (k INT4 PRIMARY KEY, n INT4 NOT NULL UNIQUE, title STRING)
CREATE TABLE shop.notes (k INT4 NOT NULL, n INT4, title STRING)
CREATE TABLE shop.side.orders (k INT4 PRIMARY KEY, n INT4 REFERENCES shop.public.items, INDEX by_n (n), CHECK (k > 0))
CREATE SEQUENCE shop.numbers
CREATE VIEW shop.titles (k) AS SELECT n FROM shop.log
CREATE TABLE plant.meters (ts TIMESTAMPTZ NOT NULL, n INT4, title VARCHAR(20)) TAGS (k INT4 NOT NULL, place VARCHAR(20)) PRIMARY TAGS (k)
""".strip().splitlines()

FORMS = """
CREATE DATABASE {new}
CREATE DATABASE {new} ENCODING = 'UTF8' COMMENT 'made'
CREATE TS DATABASE {new} RETENTIONS {retention} PARTITION INTERVAL 5d COMMENT 'made'
ALTER DATABASE {database} RENAME TO {new}
ALTER DATABASE {ts_database} RENAME TO {new}
ALTER TS DATABASE {ts_database} SET RETENTIONS = {retention}
ALTER DATABASE {database} CONFIGURE ZONE {placement}
COMMENT ON DATABASE {database} IS {comment}
DROP DATABASE {database} {cascade}
DROP DATABASE {ts_database} {cascade}
CREATE SCHEMA {new_schema}
DROP SCHEMA {bare_schema} {cascade}
CREATE TABLE {schema}.{new} (k INT4 PRIMARY KEY, n {type}, title {filled})
CREATE TABLE {schema}.{new} (k INT4 NOT NULL, n {type} NOT NULL, {new} {type}) COMMENT 'made'
CREATE TABLE {schema}.{new} (k INT4, n {type}, PRIMARY KEY (n {order}, k), UNIQUE (k), FAMILY one (k, n))
CREATE TABLE {schema}.{new} (k INT4 PRIMARY KEY, n INT4 AS (k * 2) STORED, title STRING, FAMILY one (k, n), FAMILY two (title))
CREATE TABLE {schema}.{new} (k INT4 PRIMARY KEY USING HASH WITH BUCKET_COUNT = 4, n INT4 CHECK (n > 0))
CREATE TABLE {schema}.{new} (k INT4 PRIMARY KEY, n JSONB, title STRING, INVERTED INDEX (n), INDEX (title) STORING (n))
CREATE TABLE {schema}.{new} (k INT4 PRIMARY KEY, n INT4 REFERENCES {table} (k) {action})
CREATE TABLE {schema}.{new} (k INT4 PRIMARY KEY, n INT8 DEFAULT nextval({sequence_text}))
CREATE TABLE {schema}.{new} (k INT4, n INT4, PRIMARY KEY (k, n)) INTERLEAVE IN PARENT {table} (k)
CREATE TABLE {schema}.{new} (k INT4 PRIMARY KEY) PARTITION BY LIST (k) (PARTITION one VALUES IN (1), PARTITION rest VALUES IN (2, 3))
CREATE TABLE {schema}.{new} (k INT4 PRIMARY KEY) PARTITION BY HASH (k) (PARTITION one VALUES IN (0), PARTITION two VALUES IN (1))
CREATE TABLE {schema}.{new} AS SELECT * FROM {table}
CREATE TABLE {schema}.{new} (k PRIMARY KEY, n) AS SELECT 1, 'one'
CREATE TABLE {schema}.{new} LIKE {table}
ALTER TABLE {table} RENAME TO {schema}.{new}
ALTER TABLE {table} RENAME COLUMN {column} TO {new}
ALTER TABLE {table} RENAME CONSTRAINT {constraint} TO {new}
ALTER TABLE {table} ADD COLUMN {new} {type}
ALTER TABLE {table} ADD COLUMN {new} {filled}
ALTER TABLE {table} ADD COLUMN {new} {filled} CREATE FAMILY {new}
ALTER TABLE {table} ADD COLUMN {new} INT4 UNIQUE
ALTER TABLE {table} ADD COLUMN {new} STRING AS ({column}::STRING) STORED
ALTER TABLE {table} ADD COLUMN {new} INT8 DEFAULT {function}(1)
ALTER TABLE {table} ALTER COLUMN {column} SET DEFAULT '5'
ALTER TABLE {table} ALTER COLUMN {column} SET DEFAULT nextval({sequence_text})
ALTER TABLE {table} ALTER COLUMN {column} DROP DEFAULT
ALTER TABLE {table} ALTER COLUMN {column} SET NOT NULL
ALTER TABLE {table} ALTER COLUMN {column} DROP NOT NULL
ALTER TABLE {table} ALTER COLUMN {column} DROP STORED
ALTER TABLE {table} ALTER COLUMN {column} TYPE {type}
ALTER TABLE {table} ALTER COLUMN {column} TYPE INT8
ALTER TABLE {table} DROP COLUMN {column} {cascade}
ALTER TABLE {table} ADD PRIMARY KEY ({column})
ALTER TABLE {table} ALTER PRIMARY KEY USING COLUMNS ({column} {order})
ALTER TABLE {table} ALTER PRIMARY KEY USING COLUMNS ({column}) USING HASH WITH BUCKET_COUNT = 4
ALTER TABLE {table} ALTER PRIMARY KEY USING COLUMNS (k, n) INTERLEAVE IN PARENT {table} (k)
ALTER TABLE {table} ADD CONSTRAINT {new} UNIQUE ({column})
ALTER TABLE {table} ADD CONSTRAINT {new} CHECK ({column}::STRING != '2') {valid}
ALTER TABLE {table} ADD CONSTRAINT {new} CHECK ({column}::STRING != 'Never') {valid}
ALTER TABLE {table} ADD CONSTRAINT {new} FOREIGN KEY ({column}) REFERENCES {table} (k) {action} {valid}
ALTER TABLE {table} ADD FOREIGN KEY (k) REFERENCES {table} (n) {action} {valid}
ALTER TABLE {table} VALIDATE CONSTRAINT {constraint}
ALTER TABLE {table} DROP CONSTRAINT {constraint} {cascade}
ALTER TABLE {table} PARTITION BY RANGE (k) (PARTITION {new} VALUES FROM (0) TO (3), PARTITION one VALUES FROM (3) TO (9))
ALTER TABLE {table} PARTITION BY NOTHING
ALTER TABLE {table} CONFIGURE ZONE {placement}
ALTER PARTITION one OF TABLE {table} CONFIGURE ZONE {placement}
COMMENT ON TABLE {table} IS {comment}
COMMENT ON COLUMN {table}.{column} IS {comment}
TRUNCATE {table} {cascade}
DROP TABLE {table} {cascade}
CREATE {unique} INDEX {new} ON {table} ({column} {order})
CREATE INDEX {new} ON {table} ({column}) STORING ({column})
CREATE INDEX {new} ON {table} ({column}) USING HASH WITH BUCKET_COUNT = 4
CREATE INDEX {new} ON {table} (k) INTERLEAVE IN PARENT {table} (k)
CREATE INVERTED INDEX {new} ON {table} ({column})
ALTER INDEX {table}@{index} RENAME TO {new}
ALTER INDEX {table}@{index} CONFIGURE ZONE {placement}
COMMENT ON INDEX {table}@{index} IS {comment}
DROP INDEX {table}@{index} {cascade}
CREATE VIEW {schema}.{new} ({new}) AS SELECT 1 FROM {table}
CREATE VIEW {schema}.{new} AS SELECT k, n FROM {table} WHERE k > 1
CREATE VIEW {schema}.{new} AS SELECT k FROM {view}
CREATE VIEW {schema}.{new} AS SELECT last_value AS k FROM {sequence}
CREATE MATERIALIZED VIEW {schema}.{new} AS SELECT k FROM {table}
REFRESH MATERIALIZED VIEW {materialized}
CREATE INDEX {new} ON {materialized} (k)
ALTER VIEW {view} RENAME TO {schema}.{new}
ALTER MATERIALIZED VIEW {materialized} RENAME TO {schema}.{new}
DROP VIEW {view} {cascade}
DROP MATERIALIZED VIEW {materialized} {cascade}
CREATE SEQUENCE {schema}.{new} {options}
CREATE SEQUENCE {schema}.{new} VIRTUAL
CREATE SEQUENCE {schema}.{new} OWNED BY {table}.{column}
ALTER SEQUENCE {sequence} INCREMENT 10 START 50
ALTER SEQUENCE {sequence} OWNED BY {table}.{column}
ALTER SEQUENCE {sequence} OWNED BY NONE
ALTER SEQUENCE {sequence} RENAME TO {schema}.{new}
SELECT nextval({sequence_text})
DROP SEQUENCE {sequence}
CREATE TABLE {ts_database}.{new} (ts TIMESTAMPTZ NOT NULL, n {measure}, {new} {measure} NOT NULL) TAGS (k INT4 NOT NULL, place {measure}) PRIMARY TAGS (k)
CREATE TABLE {ts_database}.{new} (ts TIMESTAMP(9) NOT NULL DEFAULT now(), title VARCHAR(20) DEFAULT 'It''s') TAGS (k INT4 NOT NULL) PRIMARY TAGS (k)
CREATE TABLE {ts_database}.{new} (ts TIMESTAMPTZ NOT NULL, n INT4) TAGS (k INT4 NOT NULL, {new} VARCHAR(20) NOT NULL) PRIMARY TAGS (k) WITH HASH(100)
CREATE TABLE {ts_database}.{new} (ts TIMESTAMPTZ NOT NULL, n INT4) TAGS (k VARCHAR(9) NOT NULL) PRIMARY TAGS (k) RETENTIONS {retention} COMMENT 'made'
CREATE SPARSE TABLE {ts_database}.{new} (ts TIMESTAMPTZ NOT NULL, n {measure}) TAGS (k INT4 NOT NULL) PRIMARY TAGS (k)
ALTER TABLE {series} RENAME TO {ts_database}.{new}
ALTER TABLE {series} RENAME COLUMN {column} TO {new}
ALTER TABLE {series} ADD COLUMN {new} {measure}
ALTER TABLE {series} ADD COLUMN {new} INT4 DEFAULT 7
ALTER TABLE {series} ALTER COLUMN {column} SET DEFAULT '5'
ALTER TABLE {series} ALTER COLUMN {column} DROP DEFAULT
ALTER TABLE {series} ALTER COLUMN {column} TYPE {measure}
ALTER TABLE {series} ALTER COLUMN n TYPE INT8 ENCODE 'simple8b' COMPRESS 'zstd' LEVEL 'high'
ALTER TABLE {series} DROP COLUMN {column}
ALTER TABLE {series} ADD TAG {new} {measure}
ALTER TABLE {series} ALTER TAG {tag} TYPE {measure}
ALTER TABLE {series} RENAME TAG {tag} TO {new}
ALTER TABLE {series} DROP TAG {tag}
ALTER TABLE {series} SET RETENTIONS = {retention}
ALTER TABLE {series} PARTITION BY HASHPOINT (PARTITION {new} VALUES IN [1, 2], PARTITION one VALUES FROM (5) TO (50))
ALTER TABLE {series} CONFIGURE ZONE {placement}
CREATE INDEX {new} ON {series} ({tag})
DROP INDEX {series}@{index}
COMMENT ON TABLE {series} IS {comment}
COMMENT ON COLUMN {series}.{column} IS {comment}
DROP TABLE {series}
CREATE TRIGGER {new} {when} ON {table} FOR EACH ROW BEGIN INSERT INTO shop.log VALUES (1, 'fired'); END
CREATE TRIGGER {new} AFTER INSERT ON {table} FOR EACH ROW PRECEDES {trigger} BEGIN INSERT INTO shop.log VALUES (NEW.k, 'first'); END
ALTER TRIGGER {trigger} ON {triggered} RENAME TO {new}
DROP TRIGGER {trigger} ON {triggered}
CREATE PROCEDURE {schema}.{new}() BEGIN SELECT count(*) FROM {table}; END
CREATE PROCEDURE {new}() $$ BEGIN DECLARE x INT DEFAULT 3; SELECT x, count(*) FROM {series}; END $$
ALTER PROCEDURE {procedure} COMMENT IS {comment}
COMMENT ON PROCEDURE {procedure} IS {comment}
DROP PROCEDURE {procedure}
CREATE FUNCTION twice(x INT8) RETURNS INT8 LANGUAGE LUA BEGIN 'function twice(x) return 2 * x end' END
DROP FUNCTION {function}
CREATE SCHEDULE {new} FOR SQL 'DELETE FROM shop.log WHERE n = 99' RECURRING '@yearly'
ALTER SCHEDULE {schedule} RECURRING '0 3 29 2 *'
PAUSE SCHEDULE {schedule}
DROP SCHEDULE {schedule}
CREATE AUDIT {new} ON TABLE {table} FOR SELECT TO {user}
CREATE AUDIT {new} ON VIEW {view} FOR ALL TO ALL
CREATE AUDIT {new} ON DATABASE FOR CREATE, DROP TO root
ALTER AUDIT {audit} ENABLE
ALTER AUDIT {audit} RENAME TO {new}
DROP AUDIT {audit}
CREATE USER {new} WITH CREATEROLE VALID UNTIL '2100-01-01'
CREATE ROLE {new}
ALTER USER {user} WITH NOLOGIN
ALTER ROLE {user} WITH LOGIN NOCREATEROLE
DROP USER {user}
GRANT {user} TO {user} WITH ADMIN OPTION
GRANT {privilege} ON DATABASE {database} TO {user}
GRANT {privilege} ON SCHEMA {bare_schema} TO {user}
GRANT {privilege} ON TABLE {table} TO {user}
GRANT {privilege} ON TABLE {series} TO public
GRANT {privilege} ON TABLE {view}, {sequence} TO {user}
GRANT EXECUTE ON PROCEDURE {procedure} TO {user}
REVOKE {privilege} ON TABLE {table} FROM {user}
UPDATE {table} SET {column} = NULL WHERE k = 2
DELETE FROM {table} WHERE k = 3
""".strip().splitlines()
