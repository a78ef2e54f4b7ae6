# SPDX-License-Identifier: GPL-3.0-or-later
"""Functions, procedures, triggers, audits and schedules are backed up, and restored after the rows are compared.

The examples are from the documentation of KWDB.
"""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import (
    restore_plan,
    users_and_settings,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema import catalogue

pytestmark = pytest.mark.subjects("restores", "backups")

KINDS = ("function", "procedure", "trigger", "audit", "stream", "schedule")
TABLES = """
CREATE TABLE {0}.orders (id INT, name STRING, price FLOAT, time TIMESTAMP)
CREATE TABLE {0}.audit_log (id INT, name STRING, price FLOAT, time TIMESTAMP, currentuser STRING)
CREATE TABLE {0}.t1 (a INT, b INT)
INSERT INTO {0}.orders VALUES (1, 'kwdb', 99.99, '2025-04-28 09:26:45')
"""
PROGRAMS = """
CREATE PROCEDURE test1(a INT) LABEL test: BEGIN IF a > 5 THEN SELECT a; ELSE SELECT 5,4,3,2,1; ENDIF; END test
CREATE TRIGGER my_trigger BEFORE INSERT ON orders FOR EACH ROW BEGIN INSERT INTO audit_log VALUES (NEW.id, NEW.name, NEW.price, NEW.time, current_user()); END
"""
OF_THE_PRODUCT = """
CREATE FUNCTION {0}_rate(a INT, b INT) RETURNS FLOAT LANGUAGE LUA BEGIN 'function {0}_rate(a, b) if a == 0 then return nil end return (b - a) / a end' END
CREATE FUNCTION {0}_shout(a VARCHAR(20)) RETURNS VARCHAR(30) LANGUAGE LUA BEGIN 'function {0}_shout(a) return a .. "''!" end' END
CREATE PROCEDURE test() BEGIN DECLARE b INT; START TRANSACTION; SET b = 1; UPDATE t1 SET a = a + 1 WHERE b > 0; COMMIT; END
ALTER PROCEDURE test COMMENT IS 'test query sql and if else logical'
CREATE TABLE defaults (a INT PRIMARY KEY, b STRING DEFAULT {0}_shout('x'), c STRING AS ({0}_shout(b)) STORED, CHECK ({0}_shout(b) != 'x'))
INSERT INTO defaults (a) VALUES (1)
CREATE TRIGGER "First" BEFORE INSERT ON orders FOR EACH ROW PRECEDES my_trigger BEGIN INSERT INTO audit_log VALUES (0, '{0}.orders', 0, NULL, 'x'); END
CREATE SCHEDULE {0}_s1 FOR SQL 'INSERT INTO {0}.t1 SELECT a, b FROM {0}.t1' RECURRING '@hourly' WITH SCHEDULE OPTIONS on_execution_failure = 'pause'
CREATE SCHEDULE {0}_s2 FOR SQL 'DELETE FROM {0}.t1 WHERE a = 99' RECURRING '0 3 * * *'
PAUSE SCHEDULE {0}_s2
CREATE AUDIT {0}_table ON TABLE t1 FOR SELECT TO root
CREATE AUDIT {0}_all ON DATABASE FOR create TO root
ALTER AUDIT {0}_all ENABLE
CREATE MATERIALIZED VIEW small_order (id, amount) AS SELECT id, price FROM orders
CREATE SEQUENCE unused START 5 INCREMENT 3
CREATE SCHEMA inner_s
CREATE TABLE inner_s.things (a INT PRIMARY KEY)
CREATE TABLE parts (a INT PRIMARY KEY) PARTITION BY LIST (a) (PARTITION one VALUES IN (1))
ALTER PARTITION one OF TABLE parts CONFIGURE ZONE USING gc.ttlseconds = 70000
CREATE USER {0}_app
GRANT CREATE ON SCHEMA inner_s TO {0}_app
GRANT EXECUTE ON PROCEDURE test TO {0}_app
GRANT SELECT ON DATABASE {0} TO {0}_app
CREATE ROLE {0}_group
GRANT {0}_group TO {0}_app WITH ADMIN OPTION
CREATE TABLE inner_s.parts (a INT PRIMARY KEY)
INSERT INTO inner_s.parts VALUES (5)
CREATE TABLE inner_s.t1 (a INT PRIMARY KEY, b INT REFERENCES public.parts (a))
CREATE TABLE outer_t (a INT PRIMARY KEY REFERENCES inner_s.parts (a))
INSERT INTO outer_t VALUES (5)
SET experimental_enable_hash_sharded_indexes = ON
CREATE TABLE sharded (a INT8, PRIMARY KEY (a) USING HASH WITH BUCKET_COUNT = 8)
INSERT INTO sharded VALUES (1), (2)
CREATE TABLE texts (a INT PRIMARY KEY, b STRING DEFAULT 'It''s Überall', c STRING DEFAULT 'C:\\Temp', d STRING DEFAULT '未知 A', e STRING DEFAULT e'A\\nB')
"""


def create_programs(live, name):
    text = TABLES.strip() + PROGRAMS.rstrip() + ("" if live.stand_in else OF_THE_PRODUCT)
    live.run(f"CREATE DATABASE {name}", f"SET database = {name}", *text.format(name).splitlines())


def read_definitions(side, name):
    """Return the definitions in a database as a backup has them, without properties that differ between equal databases, such as ids."""
    with side.open_retrying_session() as retrying_session:
        found = catalogue.read_catalogue(retrying_session.run_sql, [name], None, False)
    items = [{key: value for key, value in vars(item).items() if key != "id"} for item in found.items]
    people = [row for row in found.users if row["name"].startswith(f"{name}_")]
    zones = [row for row in found.zones if name in row["target"]]
    return found.programs, sorted(items, key=str), found.grants, zones, people


def test_functions_triggers_audits_and_schedules_are_restored(live, other, place, name):
    create_programs(live, name)
    backup = live.back_up(place, databases=(name,))
    assert list(backup.catalogue.left_out) == (
        [] if live.stand_in else [f"rows of materialized view {name}.small_order"]
    )
    kinds = {program.kind for program in backup.catalogue.programs}
    assert kinds == ({"procedure", "trigger"} if live.stand_in else {*KINDS} - {"stream"})
    # The trigger must not fire while rows are loaded. So the log stays empty, as in the backup.
    other.restore(place, backup, include=users_and_settings.INCLUDE)
    assert other.run(f"SELECT count(*) AS n FROM {name}.audit_log") == [{"n": 0}]
    assert read_definitions(other, name) == read_definitions(live, name)
    # After an interruption, the next run finds the existing programs, and reports nothing.
    plan = restore_plan.plan_restore(backup, None, None, users_and_settings.INCLUDE)
    with other.open_retrying_session() as retrying_session:
        assert users_and_settings.create_stored_programs(retrying_session, plan, KINDS) == {}
    assert read_definitions(other, name) == read_definitions(live, name)


def test_database_with_functions_is_restored_under_another_name(live, place, name):
    """The names of schedules and audits are unique in a cluster. The restore keeps existing ones, and reports that."""
    create_programs(live, name)
    before = read_definitions(live, name)
    backup, copy = live.back_up(place, databases=(name,)), f"{name}_copy"
    plan = restore_plan.plan_restore(backup, {name: copy}, None, ())
    live.restore(place, backup, databases={name: copy})
    with live.open_retrying_session() as retrying_session:
        left_out = users_and_settings.create_stored_programs(retrying_session, plan, KINDS)
    taken = [f"audit {copy}.{name}_table", f"schedule {copy}.{name}_s1", f"schedule {copy}.{name}_s2"]
    assert list(left_out) == ([] if live.stand_in else taken)
    assert read_definitions(live, name) == before
    programs, *_others = read_definitions(live, copy)
    found = {program.display_name: program for program in programs}
    assert f"{copy}.public.orders" in found[f"trigger {copy}.orders.my_trigger"].create or live.stand_in
