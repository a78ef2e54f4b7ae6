# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What the modules for users, databases and settings share: login, result, check mode and secrets."""

import sys
from contextlib import nullcontext
from types import SimpleNamespace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import (
    kaiwudb_db,
    kaiwudb_setting,
    kaiwudb_user,
    sql_objects,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.session import Login
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import in_process

from tests.support.sql.pods import pod
from tests.support.sql.recorded_database import LIVE

PLANT = {"db": "plant", "engine": "time_series"}


@pytest.fixture
def session(monkeypatch):
    """Give the modules an insecure cluster, and return its session with the `applied` changes and the `login`."""
    made = SimpleNamespace(pod="kw-0", applied=[], read_text_rows=lambda sql: [] if "EXPLAIN" in sql else LIVE[sql])
    made.apply_change = made.applied.append

    def open_session(_client, _names, _pods, login):
        made.login = login
        return nullcontext(made)

    client = SimpleNamespace(server="https://fake", list=lambda *_where, **_how: ([pod("kw-0")], "1"))
    client.get = lambda *_what: None
    monkeypatch.setattr(sql_objects, "open_admin_session", open_session)
    monkeypatch.setattr(sql_objects, "Client", lambda _connection: client)
    monkeypatch.setattr(sql_objects, "read_connection_options", lambda _module: None)
    return made


def run_module(file, **options):
    return in_process.run_in_process(file.MODULE, {"name": "kw", "namespace": "db", **options}, print)


def test_module_logs_in_as_root_and_reports_that_nothing_differs(session):
    result = run_module(kaiwudb_db, db="shop")
    assert (result["changed"], result["msg"], session.login) == (False, "kw-0: nothing to do", Login("system", "root"))


def test_database_module_in_check_mode_lists_its_changes_without_applying_them(session):
    result = run_module(kaiwudb_db, **PLANT, retentions="1y", comment="new", _ansible_check_mode=True)
    assert (result["changed"], len(result["queries"]), session.applied) == (True, 4, [])
    assert result["msg"] == f"kw-0: would: {'; '.join(result['changes'][:3])}, and 1 more change"


def test_module_for_databases_applies_a_shorter_retention_only_with_confirmation(session):
    refused = run_module(kaiwudb_db, **PLANT, retentions="12m")
    assert (refused["reason"], refused["option"], session.applied) == ("invalid_option", "confirm", [])
    result = run_module(kaiwudb_db, **PLANT, retentions="12m", confirm="plant")
    assert result["msg"] == f"kw-0: {'; '.join(change.title for change in session.applied)}"


@pytest.mark.parametrize("option", ["password", "login_password"])
def test_user_module_refuses_a_password_for_an_insecure_cluster(session, option):
    assert run_module(kaiwudb_user, user="ann", **{option: "s3cret"})["reason"] == "security"


def test_role_that_an_earlier_task_would_create_is_missed_only_in_a_real_run(session):
    member = {"user": "newcomer", "member_of": ["new_role"]}
    checked = run_module(kaiwudb_user, **member, _ansible_check_mode=True)
    assert checked["changed"]
    assert "new_role does not exist" in checked["msg"]
    assert run_module(kaiwudb_user, **member)["reason"] == "not_found"


def test_setting_module_needs_a_value_or_reset(session):
    assert run_module(kaiwudb_setting, setting="audit.enabled")["option"] == "value"
    result = run_module(kaiwudb_setting, setting="audit.enabled", reset=True)
    assert result["queries"] == ["RESET CLUSTER SETTING audit.enabled"]


@pytest.mark.parametrize(("setting", "is_shown"), [("cluster.secret", False), ("new.one", True)])
def test_module_for_settings_hides_the_value_only_if_the_setting_is_secret(session, monkeypatch, setting, is_shown):
    hidden = set()
    monkeypatch.setattr(sql_objects.DiscreetModule, "hide", lambda _module, secrets: hidden.update(secrets))
    run_module(kaiwudb_setting, setting=setting, value="4f1c")
    assert hidden == (set() if is_shown else {"4f1c"})


def test_module_fails_without_psycopg(session, monkeypatch):
    monkeypatch.setitem(sys.modules, "psycopg", None)
    assert run_module(kaiwudb_db, db="shop")["reason"] == "library_missing"
