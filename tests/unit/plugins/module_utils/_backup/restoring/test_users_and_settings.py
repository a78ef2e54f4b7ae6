# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""How a restore creates users, privileges, settings, zones, functions, triggers and audits."""

import re
from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import users_and_settings
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.catalogue import Catalogue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.functions_and_triggers import (
    ACTIVE_KINDS,
    StoredProgram,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

from tests.support.failures import Killed


def saved_user(name, password_hash, **fields):
    return {"name": name, "role": False, "options": {}, "member_of": [], "admin_of": [], "hash": password_hash} | fields


ANN = saved_user("ann", "$2a$10$x", member_of=["a", "z"], admin_of=["z"])
BEN = saved_user("ben", "$2a$10$y", options={"CREATEROLE": None})
ROLES = [saved_user("a", "\\x", role=True, member_of=["z"], admin_of=["z"]), saved_user("z", "\\x", role=True)]


class Database:
    """A session that keeps only committed statements, and kills the run before one of them."""

    def __init__(self):
        self.committed, self.pending, self.statements_left = list[str](), list[str](), 10**6

    def run_with_retries(self, work):
        return work(SimpleNamespace(begin=self.pending.clear, run=self._execute, commit=self._commit))

    def _commit(self):
        self.committed += self.pending

    def _execute(self, statement, arguments):
        self.statements_left -= 1
        if self.statements_left < 0:
            raise Killed
        text = statement.text.replace("%s", '"{}"').format(*arguments or ())
        for role in re.findall(r'^GRANT "(\w+)" TO', text):
            assert any(f'CREATE ROLE "{role}"' in known for known in self.committed)
        self.pending.append(text)

    def run_sql(self, statement):
        if not statement.startswith(("GRANT", "UPDATE")):
            made = [re.findall(r'^CREATE \w+ "(\w+)"', text) for text in self.committed]
            hashes = {user["name"]: user["hash"] for user in (ANN, BEN)}
            known = [{"username": name, "hashedPassword": hashes.get(name)} for names in made for name in names]
            return known if "system.users" in statement else []
        self.apply_change(SimpleNamespace(statement=statement, arguments=None))
        return []

    query_as_text = run_sql

    def run_in_database(self, database, _schemas, statement):
        self.committed.append(f"in {database}: {statement}")

    def apply_change(self, change):
        self.pending.clear()
        self._execute(SimpleNamespace(text=change.statement), change.arguments)
        self._commit()


def build_plan(*include, databases=None, **catalogue):
    """Return a restore plan with only this content of a backup."""
    backup = SimpleNamespace(catalogue=Catalogue(**catalogue))
    return SimpleNamespace(backup=backup, include=include, databases=databases or {})


@pytest.mark.parametrize("statements", range(10))
def test_restore_after_a_killed_run_creates_all_users_with_password_and_roles(statements):
    """The next run does not change existing users, and creates the others."""
    plan = build_plan("users", users=[ANN, BEN, *ROLES])
    uninterrupted, killed = Database(), Database()
    users_and_settings.restore_users_and_settings(uninterrupted, plan)
    assert len(uninterrupted.committed) == 10
    killed.statements_left = statements
    with pytest.raises(Killed):
        users_and_settings.restore_users_and_settings(killed, plan)
    killed.statements_left = 10**6
    assert users_and_settings.restore_users_and_settings(killed, plan) == {}
    assert sorted(killed.committed) == sorted(uninterrupted.committed)


@pytest.mark.parametrize("present", [None, "$2a$10$another"])
def test_existing_user_without_the_saved_password_is_reported(present):
    """A run may have been killed between creating the user and setting the password. Existing users are not changed."""
    hashes = {"root": None, "ann": "$2a$10$x", "ben": present, "z": None}
    rows = [{"username": name, "hashedPassword": kept} for name, kept in hashes.items()]
    session = SimpleNamespace(query_as_text=lambda statement: rows if "system.users" in statement else [])
    plan = build_plan("users", users=[ANN, BEN, ROLES[1]])
    assert list(users_and_settings.restore_users_and_settings(session, plan)) == ["password of ben"]


def saved_zone(target, *values):
    return {"target": target, "sql": f"ALTER {target} CONFIGURE ZONE USING\n\t" + ",\n\t".join(values)}


@pytest.mark.parametrize("unknown", [[], ["ts.count_recalc.cycle"]])
def test_refused_settings_and_zones_are_reported_and_the_restore_continues(unknown):
    """Two limits that depend on each other are restored in any order. Durations in a zone get quotes."""
    live, zones = {"ts.rows_per_block.min_limit": 512, "ts.rows_per_block.max_limit": 4096}, list[str]()

    def apply_change(change):
        name, value = re.findall(r"SETTING (\S+) = '(.*)'", change.statement)[0]
        if name not in live:
            raise TaskError(f"unknown cluster setting '{name}'", "sql")
        wanted = live | {name: int(value)}
        if wanted["ts.rows_per_block.min_limit"] > wanted["ts.rows_per_block.max_limit"]:
            raise TaskError("invalid value", "sql")
        live.update(wanted)

    def run_sql(statement):
        if "region" in statement:
            raise TaskError("matches no existing nodes", "constraint")
        zones.append(statement)
        return []

    values = {**dict.fromkeys(unknown, 5), "ts.rows_per_block.max_limit": 400, "ts.rows_per_block.min_limit": 100}
    values |= {"ts.wal.wal_level": 2, "ts.force_sync_file.enabled": "false"}  # the target keeps its durability
    settings = [{"name": name, "value": str(value)} for name, value in values.items()]
    saved_zones = [
        saved_zone("TABLE plant.public.meters", "constraints = '[+region=NODE1]'"),
        saved_zone("DATABASE plant", "ts_merge.days = 5m0s", "constraints = '[]'"),
        saved_zone("RANGE meta", "num_replicas = 5"),  # belongs to no restored database
    ]
    plan = build_plan("settings", "zones", databases={"plant": "copy"}, settings=settings, zones=saved_zones)
    session = SimpleNamespace(query_as_text=lambda _statement: [], run_sql=run_sql, apply_change=apply_change)
    assert users_and_settings.restore_users_and_settings(session, plan) == {
        **{f"cluster setting {name}": f"unknown cluster setting '{name}'" for name in unknown},
        "zone of TABLE plant.public.meters": "matches no existing nodes",
    }
    assert live == {"ts.rows_per_block.min_limit": 100, "ts.rows_per_block.max_limit": 400}
    assert zones == ["ALTER DATABASE \"copy\" CONFIGURE ZONE USING\n\tts_merge.days = '5m0s'"]


def test_zone_statement_gets_quotes_around_durations_and_loses_only_empty_lists():
    values = ("num_replicas = 3", "ts_merge.days = 240h0m0s", "constraints = '[]'", "lease_preferences = '[]'")
    corrected = users_and_settings.correct_zone_statement(saved_zone("RANGE default", *values)["sql"])
    assert corrected == "ALTER RANGE default CONFIGURE ZONE USING\n\tnum_replicas = 3,\n\tts_merge.days = '240h0m0s'"
    correct = saved_zone("PARTITION a OF INDEX d.public.t@primary", "constraints = '[+region=NODE1, -ssd]'")["sql"]
    assert users_and_settings.correct_zone_statement(correct) == correct


def test_constraints_of_a_table_are_restored_as_yaml_after_its_other_values():
    zone = saved_zone("TABLE t", "num_replicas = 3", "constraints = '{+region=a: 1}'", "lease_preferences = '[[+ssd]]'")
    assert users_and_settings.correct_zone_statement(zone["sql"]).split("; ") == [
        "ALTER TABLE t CONFIGURE ZONE USING\n\tnum_replicas = 3",
        "ALTER TABLE t CONFIGURE ZONE = 'constraints: {+region=a: 1}'",
        "ALTER TABLE t CONFIGURE ZONE = 'lease_preferences: [[+ssd]]'",
    ]


def test_restore_grants_privileges_and_creates_programs_only_in_restored_databases():
    """New users get their privileges, too. Users that the cluster does not have are left out."""

    def grant(database, grantee, schema="", table=""):
        return {"database": database, "schema": schema, "table": table, "grantee": grantee, "privileges": ["SELECT"]}

    grants = [grant("shop", "ben"), grant("shop", "nobody"), grant("bank", "ben")]
    grants += [grant("shop", "public", "public", "t"), grant("shop", "ben", "archive")]
    may_execute = (("ben", "EXECUTE"), ("x", "EXECUTE"))
    programs = (
        StoredProgram("function", "shout", (), "CREATE FUNCTION shout"),
        StoredProgram("procedure", "pay", ("shop",), "CREATE PROCEDURE pay", grants=may_execute),
        StoredProgram("trigger", "t.first", ("bank",), "CREATE TRIGGER first"),
        StoredProgram("audit", "all", (), "CREATE AUDIT all"),
        StoredProgram("stream", "cpu", ("shop", "bank"), "CREATE STREAM cpu"),
        StoredProgram("schedule", "s1", ("shop",), "DELETE FROM t", "RECURRING '@hourly'", ("PAUSE SCHEDULE s1",)),
    )
    plan = build_plan("users", "grants", databases={"shop": "copy"}, users=[BEN], grants=grants, programs=programs)
    database = Database()
    assert users_and_settings.restore_users_and_settings(database, plan) == {}
    assert list(users_and_settings.create_stored_programs(database, plan, ACTIVE_KINDS)) == ["stream shop.cpu"]
    assert database.committed == [
        'CREATE USER "ben" WITH CREATEROLE',
        "UPDATE system.users SET \"hashedPassword\" = '$2a$10$y'::BYTES WHERE username = 'ben'",
        "in copy: CREATE PROCEDURE pay",
        'GRANT SELECT ON DATABASE "copy" TO "ben"',
        'GRANT SELECT ON TABLE "copy"."public"."t" TO "public"',
        'in copy: GRANT SELECT ON SCHEMA "archive" TO "ben"',
        'in copy: GRANT EXECUTE ON PROCEDURE "pay" TO "ben"',
        "in copy: CREATE SCHEDULE \"s1\" FOR SQL 'DELETE FROM t' RECURRING '@hourly'",
        "in copy: PAUSE SCHEDULE s1",
    ]


AUDIT = StoredProgram("audit", "a", (), "CREATE AUDIT a", then=("ENABLE",))
STREAM = StoredProgram("stream", "s", ("shop",), "CREATE STREAM s", then=("ENABLE",))


@pytest.mark.parametrize(
    ("saved", "existing", "follow_up", "is_left_out"),
    [
        (AUDIT, None, ['ALTER AUDIT IF EXISTS """a""" RENAME TO "a"', "ENABLE"], False),
        (AUDIT, AUDIT, [], False),
        (AUDIT, replace(AUDIT, then=()), [], True),
        (STREAM, replace(STREAM, then=()), ["ENABLE"], False),  # an interrupted run has created it
        (STREAM, replace(STREAM, create="CREATE STREAM s AS …"), [], True),
        (replace(STREAM, kind="procedure"), STREAM, ["ENABLE"], False),
        (replace(AUDIT, kind="function"), AUDIT, [], False),
    ],
)
def test_existing_program_is_completed_if_the_restore_created_it_and_reported_if_it_differs(
    monkeypatch, saved, existing, follow_up, is_left_out
):
    exists = TaskError("it already exists", "sql") if existing else None
    session = Mock(run_sql=Mock(return_value=[]), run_in_database=Mock(side_effect=[exists, None, None]))
    in_cluster = [replace(AUDIT, name="another"), existing]
    monkeypatch.setattr(users_and_settings.functions_and_triggers, "read_stored_programs", lambda *_what: in_cluster)
    plan = build_plan(*["settings"] * (saved.kind == "audit"), databases={"shop": "shop"}, programs=(saved,))
    assert bool(users_and_settings.create_stored_programs(session, plan, [saved.kind])) is is_left_out
    assert [call.args[2] for call in session.run_in_database.call_args_list] == [saved.create, *follow_up]


@pytest.mark.parametrize(("options", "flag"), [({"NOLOGIN": None}, "NOLOGIN"), ({}, "LOGIN")])
def test_role_can_log_in_only_if_it_could(options, flag):
    users_and_settings._create_user(database := Database(), saved_user("z", "\\x", role=True, options=options))
    assert database.committed == [f'CREATE ROLE "z" WITH {flag}']
