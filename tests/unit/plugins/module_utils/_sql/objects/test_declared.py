# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parsing and planning of a whole declaration of SQL objects, without a run: checks of options and names, and
references between objects.
"""

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects import declared, missing, password_hashes
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import split_statements

from tests.support.failures import fails_with, refuses_option
from tests.support.sql.recorded_database import GRANT, LIVE, plan_changes


def test_objects_that_already_match_their_declaration_need_no_change():
    assert not plan_changes(
        users=[
            {
                "name": "App",
                "password": "correct horse",
                "expires": "2030-01-01T01:00:00+01:00",
                "role_attr_flags": "CREATEROLE,LOGIN",
                "member_of": ["readers"],
            },
            {"name": "readers", "role": True, "role_attr_flags": ["NOLOGIN"]},
            {"name": "nobody", "state": "absent"},
        ],
        databases=[
            {"name": "plant", "engine": "time_series", "retentions": "10d", "partition_interval": "10d"},
            {"name": "shop", "comment": "wares"},
            {"name": "gone", "state": "absent"},
        ],
        grants=[
            {"roles": "boss", "database": "shop", "privs": "all", "exclusive": True},
            GRANT | {"objs": "wares"},
            GRANT | {"objs": "gone", "state": "absent"},
        ],
        settings={
            "server.time_until_store_dead": "2700s",
            "kv.snapshot_rebalance.max_rate": "16 MiB",
            "sql.defaults.vectorize": "auto",
            "audit.enabled": True,
            "kv.raft.max_size": "-16 MB",
            "kv.load.factor": 0.5,
            "cluster.secret": "4f1c",
            "sql.never.set": None,
        },
        zones=[
            {"database": "my-shop", "num_replicas": 5, "constraints": ["+region=east"]},
            {"table": "shop.orders", "gc_ttlseconds": 600},
        ],
    )


def test_empty_declaration_sends_no_query():
    assert not declared.parse_declared_objects({}).plan_changes(pytest.fail)


@pytest.mark.parametrize(
    ("given", "location", "name", "similar"),
    [
        ({"grants": [{**GRANT, "roles": "reader"}]}, "grant on database shop", "reader", "readers"),
        ({"grants": [{**GRANT, "database": "shp"}]}, "grant to app", "shp", "shop"),
        ({"grants": [{**GRANT, "objs": "order"}]}, "grant on database shop", "public.order", "public.orders"),
        ({"users": [{"name": "bob", "member_of": "reader"}]}, "member_of of user bob", "reader", "readers"),
        ({"zones": [{"table": "shp.orders", "num_replicas": 3}]}, "zone of shp.public.orders", "shp", "shop"),
        ({"settings": {"audit.enabld": True}}, "settings", "audit.enabld", "audit.enabled"),
        (
            {"zones": [{"database": "gone", "num_replicas": 3}]},
            *("zone of gone", "gone", "defaultdb"),
        ),
    ],
)
def test_unknown_role_database_or_setting_is_refused_with_similar_existing_names(given, location, name, similar):
    with fails_with("not_found", f": {similar}", resumable=False) as error:
        plan_changes(**given)
    assert error.value.args[0].startswith(f"{location}: ") and f" {name} " in error.value.args[0]


def test_references_between_declared_objects_may_name_a_user_to_be_created_or_revoke_from_a_missing_one():
    given = {"users": [{"name": "bob"}], "databases": [{"name": "new"}]}
    grants = [{**GRANT, "roles": "bob, public", "database": "new"}, {**GRANT, "roles": "gone", "state": "absent"}]
    assert plan_changes(**given, grants=grants)
    wanted = declared.parse_declared_objects({"grants": [{**GRANT, "roles": "later"}]})
    assert wanted.plan_changes(LIVE.__getitem__, ["later"])


NAMES_WITH_SQL = ['x"; DROP DATABASE shop; --', "x'; DROP DATABASE shop; --", "$$x$$", "é/*", "%s", "名字", "a\\'b"]
INVALID_NAMES = ["", " ", "a\nb", "a\0b", "x" * 64, "a\u2028b", "\ud800"]
SERIES = {"name": "a", "engine": "time_series"}


@pytest.mark.parametrize("text", NAMES_WITH_SQL)
def test_name_with_sql_in_it_is_quoted_as_one_name(text):
    """The function that splits scripts follows the engine's rules, so it must find one statement."""
    given = {
        "databases": [{"name": text, "comment": text}],
        "grants": [{"roles": "app", "database": text, "privs": "ALL"}],
        "settings": {"new.one": text},
        "zones": [{"database": text, "num_replicas": 3}],
    }
    for change in plan_changes(**given):
        assert len(split_statements(change.statement)) == 1 and not change.arguments, change.statement
    with refuses_option("users[0].name"):
        plan_changes(users=[{"name": text}])


@pytest.mark.parametrize(
    ("typed", "option"),
    [
        ("users: [{name: app, password: 654321}]", "users.app.password"),
        ("users: [{name: new, password: 00123456}]", "users.new.password"),
        ("users: [{name: 0123}]", "users.name"),
        ("databases: [{name: 0123}]", "databases.name"),
        ("databases: [{name: on}]", "databases[0].name"),
    ],
)
def test_declared_object_with_an_unquoted_number_as_new_name_or_password_is_refused(typed, option):
    """YAML may have changed it: 0123 would be 83."""
    with refuses_option(option, "quotes") as error:
        plan_changes(**yaml.safe_load(typed))
    assert "654321" not in str(error.value) and "42798" not in str(error.value)


def test_unquoted_number_stays_valid_as_name_or_password_of_a_declared_object_that_exists(monkeypatch):
    monkeypatch.setattr(password_hashes, "is_hash_of_password", lambda password, _hash: password == "123456")
    answers = {"SHOW DATABASES WITH COMMENT": [{"database_name": "2024", "engine_type": "RELATIONAL", "comment": None}]}
    assert not plan_changes(answers, users=[{"name": "app", "password": 123456}], databases=[{"name": 2024}])


@pytest.mark.parametrize("text", INVALID_NAMES)
def test_invalid_name_of_a_declared_database_or_user_is_refused(text):
    for option in ("databases", "users"):
        with refuses_option(f"{option}[0].name"):
            plan_changes(**{option: [{"name": text}]})


@pytest.mark.parametrize(
    ("given", "option"),
    [
        ({"users": [{"name": "app", "pasword": "x"}]}, "users[0].pasword"),
        ({"users": [{"name": "app", "password": "x" * 73}]}, "users[0].password"),
        ({"users": [{"name": "root", "password": "x"}]}, "users[0].name"),
        ({"users": [{"name": "a"}, {"name": "A"}]}, "users"),
        ({"users": [{"name": "a", "role_attr_flags": "LOGIN,NOLOGIN"}]}, "users[0].role_attr_flags"),
        ({"users": [{"name": "a", "expires": "soon"}]}, "users[0].expires"),
        ({"users": [{"name": "a", "password_secret": "logins"}]}, "users[0].password_secret"),
        ({"users": {"a": 1}}, "users"),
        ({"databases": ["shop"]}, "databases[0]"),
        ({"databases": [{"name": "a"}, {"name": "a"}]}, "databases"),
        ({"streams": [{"name": "s", "table": "a.b", "query": "SELECT 1 FROM a.c"}] * 2}, "streams"),
        ({"zones": [{"database": "a", "num_replicas": 3}, {"database": "a", "num_replicas": 5}]}, "zones"),
        ({"databases": [SERIES | {"retentions": "soon"}]}, "databases[0].retentions"),
        ({"databases": [SERIES | {"retentions": "1001y"}]}, "databases[0].retentions"),
        ({"databases": [{"name": "a", "retentions": "1d"}]}, "databases[0].retentions"),
        ({"databases": [SERIES | {"partition_interval": "36h"}]}, "databases[0].partition_interval"),
        ({"grants": [{"roles": "a", "database": "b", "privs": "USAGE"}]}, "grants[0].privs"),
        ({"grants": [{"database": "b", "privs": "ALL"}]}, "grants[0].roles"),
        ({"settings": {"a; DROP": 1}}, "settings"),
        ({"settings": {"version": "20.1"}}, "settings"),
        ({"settings": {"audit.enabled": ["on"]}}, "settings"),
        ({"settings": {"a" * 201: 1}}, "settings"),
    ],
)
def test_invalid_value_in_a_declaration_is_refused_with_its_option(given, option):
    with refuses_option(option):
        declared.parse_declared_objects(given)


def test_declared_objects_with_the_longest_names_and_password_are_accepted():
    users = [{"name": "a" * 63, "password": "x" * 72}]
    declared.parse_declared_objects({"users": users, "databases": [{"name": "a" * 63}], "settings": {"a" * 200: 1}})


@pytest.mark.parametrize(("count", "end"), [(10, "i, j."), (11, "i, j and 1 more.")])
def test_refusal_of_an_unknown_name_in_a_declared_object_lists_at_most_ten_existing_ones(count, end):
    with fails_with("not_found", end):
        missing.refuse_unknown_name("table", "z", list("abcdefghijk"[:count]), "grants")


@pytest.mark.parametrize(("given", "advice"), [
    ({"users": [{"name": "root"}]}, "without TLS"), ({"grants": [{**GRANT, "privs": "usage"}]}, "USAGE"),
    ({"databases": [SERIES | {"retentions": "1.5s"}]}, "0 for ever"),
])  # fmt: skip
def test_refused_option_of_a_declared_user_grant_or_database_explains_its_special_case(given, advice):
    with fails_with("invalid_option", advice):
        declared.parse_declared_objects(given)


def test_grant_to_a_user_that_is_declared_absent_is_refused():
    with refuses_option("grants", "app is declared absent"):
        plan_changes(users=[{"name": "app", "state": "absent"}], grants=[GRANT])


def test_role_with_a_declared_member_cannot_be_absent():
    with refuses_option("users"):
        plan_changes(users=[{"name": "app", "member_of": ["readers"]}, {"name": "readers", "state": "absent"}])
