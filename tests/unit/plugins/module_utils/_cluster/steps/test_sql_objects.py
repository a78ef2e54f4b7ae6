# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Whole runs with databases, users and settings that the inventory declares: planned, created once, and without
showing passwords.
"""

import sys
from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.context import Context
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.login_secrets import LoginSecrets
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import sql_objects
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import InputError, Refusal, TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import decode_secret, encode_secret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError

from tests.support.cluster.factories import live, observed, spec
from tests.support.cluster.fakes import Client
from tests.support.cluster.runs import context, failure, run_once
from tests.support.cluster.sql_world import SqlObjectsWorld
from tests.support.failures import fails_with, refuses_option

ASKED = {"databases": [{"name": "shop"}], "settings": {"audit.enabled": True}}


@pytest.fixture
def world(clock, monkeypatch):
    return SqlObjectsWorld(clock, monkeypatch)


def list_sql_changes(ctx):
    return sql_objects.plan_sql_objects(ctx, LoginSecrets())[0]


def test_missing_database_and_setting_are_created_once(world):
    would = run_once(world, options=ASKED, check=True)
    assert would["steps"] == ["sql/setting/audit.enabled", "sql/database/shop"] and not world.statements
    assert would["diff"]["after"] == "database/shop: created\nsetting/audit.enabled: true\n"
    result = run_once(world, options=ASKED)
    assert result["changed"] and "database shop" in str(result["progress"]) and "kw-users" not in str(result)
    assert world.statements == ["SET CLUSTER SETTING audit.enabled = 'true'", 'CREATE DATABASE "shop"']
    assert not run_once(world, options=ASKED)["changed"] and len(world.statements) == 2


def test_run_refuses_an_unknown_declared_setting_also_in_check_mode(world):
    for check in (True, False):
        with pytest.raises(Refusal, match=r"audit\.enabld"):
            run_once(world, options={"settings": {"audit.enabld": True}}, check=check)


def test_failed_login_for_declared_sql_objects_names_the_first_sql_step(world, monkeypatch):
    monkeypatch.setattr(sql_objects, "open_admin_session", Mock(side_effect=SqlError("login", "no")))
    with fails_with("login", step="sql/setting/audit.enabled"):
        run_once(world, options=ASKED)


def test_failed_run_names_the_declared_sql_object_whose_change_failed(world, monkeypatch):
    monkeypatch.setattr(world, "apply_change", Mock(side_effect=[None, SqlError("resources", "disk full")]))
    with fails_with("resources", "sql/database/shop: disk full", step="sql/database/shop"):
        run_once(world, options=ASKED)


SHORTER = {**ASKED, "databases": [{"name": "plant", "engine": "time_series", "retentions": "12m"}], "confirm": None}


def test_whole_run_is_refused_if_a_declared_database_gets_a_shorter_retention_without_confirmation(world):
    """The run is refused before any other change, also in check mode."""
    world.retentions = {"plant": 31536000}
    for check in (True, False):
        with pytest.raises(Refusal, match=r"12 minutes .*1 year"):
            run_once(world, options=SHORTER, check=check)
    assert not world.statements
    assert run_once(world, options={**SHORTER, "confirm": "plant"})["changed"] and world.retentions == {"plant": 720}
    assert not run_once(world, options=SHORTER)["changed"]


def test_run_that_may_only_scale_out_leaves_sql_changes_undone_and_needs_no_confirmation(world):
    world.retentions = {"plant": 31536000}
    result = run_once(world, options={**SHORTER, "operations": ("scale_out",)})
    assert result["steps"] == []
    assert result["remaining"] == ["sql/setting/audit.enabled", "sql/database/plant/retentions"]


def test_insecure_cluster_refuses_a_user_with_a_password(world):
    with pytest.raises(InputError, match="insecure"):
        run_once(world, options={"users": [{"name": "report", "password": "s3cret"}]})


@pytest.mark.parametrize(
    ("password", "problem"), [("x" * 72, ""), ("x" * 73, "72 bytes"), ("", "no key"), (None, "no key")]
)
def test_password_of_a_user_declared_in_the_inventory_is_read_from_its_secret_and_checked(clock, password, problem):
    requested = {"security": "generated", "users": [{"name": "plant", "password_secret": "logins/password"}]}
    client = Client(clock)
    if password is not None:
        client.put({"kind": "Secret", "metadata": {"name": "logins"}, "data": encode_secret({"password": password})})
    ctx = context(client, observed(), spec(**requested))
    if problem:
        assert problem in failure(list_sql_changes, ctx).msg
    else:
        (change,) = list_sql_changes(ctx)
        assert (change.title, change.diff["user/plant password"]) == ("create user plant", (None, "(set)"))


def test_plan_says_that_a_stream_waits_for_missing_tables():
    query = "SELECT first(ts) AS ts, last(ts) AS until, device AS device FROM plant.m GROUP BY device, time_bucket(ts, '1h')"
    wanted = spec(streams=[{"name": "hourly", "table": "history.hourly", "query": query}])
    ctx = context(None, observed(), wanted)
    (warning,) = sql_objects.warn_of_missing_objects(ctx)
    assert "history.hourly, plant.m" in warning
    assert list_sql_changes(ctx) == []


def test_one_change_stands_for_all_declared_sql_objects_while_the_database_does_not_answer():
    wanted = spec(**ASKED, streams=[{"name": "s", "table": "a.b", "query": "SELECT 1 FROM a.c"}])
    ctx = context(None, replace(live(options=wanted), nodes=None), wanted)
    assert [change.id for change in list_sql_changes(ctx)] == ["declared"]
    assert sql_objects.warn_of_missing_objects(ctx) == []


def test_run_leaves_a_declared_setting_alone_while_a_maintenance_has_raised_it():
    wanted = spec(settings={"server.time_until_store_dead": "5m", "audit.enabled": True})
    for window, count in (({}, 2), ({"node": "w1"}, 1)):
        changes = list_sql_changes(context(None, observed(journal=Journal(window=window)), wanted))
        assert (len(changes), changes[-1].id) == (count, "setting/audit.enabled")


def test_psycopg_is_needed_only_if_there_are_changes(monkeypatch):
    monkeypatch.setitem(sys.modules, "psycopg", None)
    assert list_sql_changes(context(None, observed(), spec(databases=[{"name": "defaultdb"}]))) == []
    with fails_with("library_missing", resumable=False):
        list_sql_changes(context(None, observed(), spec(**ASKED)))


def test_grant_may_name_the_user_app_only_in_a_secure_cluster():
    grants = [{"roles": "app", "database": "defaultdb", "privs": "SELECT"}]
    assert list_sql_changes(context(None, observed(), spec(grants=grants, security="generated")))
    with fails_with("not_found", "app"):
        list_sql_changes(context(None, observed(), spec(grants=grants)))


def apply_declared_objects(world, *secrets, **options):
    """Do the step for SQL objects without a plan before it, and return its context."""
    ctx = context(world, observed(*secrets), spec(**options))
    sql_objects.apply_sql_changes(ctx, [SimpleNamespace(id="sql/first")])
    return ctx


def test_passwords_are_generated_and_stored_for_new_users_that_log_in(world):
    secret = {"kind": "Secret", "metadata": {"name": "kw-users"}, "data": {"stored": "b2xk"}}
    users = [{"name": name} for name in ("new", "stored", "existing", "app")]
    users += [{"name": "role", "role": True}, {"name": "gone", "state": "absent"}]
    users += [{"name": "locked", "role_attr_flags": "NOLOGIN"}, {"name": "own", "password": "mine"}]
    ctx = apply_declared_objects(world, secret, users=users, security="generated")
    stored = decode_secret(world.get("Secret", "kw-users", "db"))
    assert stored == {"stored": "old", "new": world.passwords["new"]} and len(stored["new"]) == 32
    assert world.passwords == stored | {"own": "mine"} and "kw-users" in ctx.handover.lines[0]
    assert ctx.observed.decoded_secret_data("kw-users") == stored, "later steps must not generate them again"


def test_run_does_not_shorten_a_declared_retention_without_confirmation_if_it_has_grown_since_the_plan(world):
    world.retentions = {"plant": 31536000}
    with refuses_option("confirm"):
        apply_declared_objects(world, **SHORTER)
    assert not world.statements


def test_run_changes_no_more_declared_sql_objects_after_the_lock_is_lost(world, monkeypatch):
    monkeypatch.setattr(Context, "raise_if_lock_lost", Mock(side_effect=[None, TaskError("taken over", "lock_lost")]))
    with fails_with("lock_lost"):
        apply_declared_objects(world, **ASKED)
    assert len(world.statements) == 1
