# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Changes of users and roles, with their passwords and memberships."""

from base64 import b64encode

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects import declared, password_hashes

from tests.support.sql.recorded_database import HASH, plan_changes, plan_statements


def test_password_matches_its_stored_hash():
    forms = (HASH, "\\x" + HASH.encode().hex(), b64encode(HASH.encode()).decode())
    assert [password_hashes.decode_password_hash(form) for form in (*forms, None)] == [HASH, HASH, HASH, ""]
    assert password_hashes.is_hash_of_password("correct horse", HASH)
    assert not any(password_hashes.is_hash_of_password(word, HASH) for word in ("correct hors", "", "Correct horse"))
    assert not password_hashes.is_hash_of_password("x", "")


def test_final_newline_of_a_password_is_removed_unless_the_stored_hash_has_it(monkeypatch):
    app = {"name": "app", "password": "correct horse\n"}
    assert not plan_changes(users=[app])
    assert plan_changes(users=[{"name": "new", "password": " a b \r\n"}])[0].arguments == ("new", " a b ")
    monkeypatch.setattr(password_hashes, "is_hash_of_password", lambda *given: given == (app["password"], HASH))
    assert not plan_changes(users=[app])


def test_password_appears_only_in_the_arguments_of_a_change():
    new = {"name": "new", "password": "s3cret'--", "role_attr_flags": "CREATEROLE"}
    made, changed = plan_changes(users=[new, {"name": "app", "password": "s3cret'--"}])
    assert (made.statement, made.arguments) == ("CREATE USER %s WITH PASSWORD %s CREATEROLE", ("new", "s3cret'--"))
    assert (changed.statement, changed.arguments) == ("ALTER USER %s WITH PASSWORD %s", ("app", "s3cret'--"))
    assert made.diff == {
        "user/new": (None, "created"),
        "user/new password": (None, "(set)"),
        "user/new createrole": (None, "true"),
    }
    assert changed.diff == {"user/app password": ("(set)", "(another one)")}
    assert "s3cret" not in repr([made, changed, declared.parse_declared_objects({"users": [new]})])


def test_changes_of_users_create_roles_before_members_and_revoke_privileges_before_a_drop():
    given = [
        {"name": "bob", "member_of": "writers"},
        {"name": "writers", "role": True},
        {"name": "app", "state": "absent", "member_of": "boss"},
    ]
    assert plan_statements(users=given) == [
        "CREATE ROLE %s",
        "CREATE USER %s",
        'GRANT "writers" TO "bob"',
        'REVOKE ALL ON DATABASE "shop" FROM "app"',
        'REVOKE ALL ON TABLE "shop"."public"."wares" FROM "app"',
        "DROP USER %s",
    ]
    assert plan_changes(users=given)[-2].title.endswith("app on 1 table")


def test_database_of_a_declared_user_is_defaultdb_unless_one_is_given():
    users = [{"name": "a"}, {"name": "b", "database": "shop"}]
    assert [user.database for user in declared.parse_declared_objects({"users": users}).users] == ["defaultdb", "shop"]


def test_only_exclusive_membership_removes_other_roles():
    (change,) = plan_changes(users=[{"name": "app", "member_of": "boss"}])
    assert change.statement == 'GRANT "boss" TO "app"'
    assert change.diff == {"user/app member_of": ("readers", "boss, readers")}
    statements = plan_statements(users=[{"name": "app", "member_of": [], "exclusive": True}])
    assert statements == ['REVOKE "readers" FROM "app"']


def test_expiry_of_a_password_is_passed_as_an_argument():
    (change,) = plan_changes(users=[{"name": "app", "expires": "2031-01-01"}])
    assert change.statement == "ALTER USER %s WITH VALID UNTIL %s"
    assert change.arguments == ("app", "2031-01-01 00:00:00+00:00")


def test_all_options_of_a_user_change_in_one_statement():
    (change,) = plan_changes(users=[{"name": "app", "role_attr_flags": "NOLOGIN,NOCREATEROLE", "expires": "infinity"}])
    assert change.statement == "ALTER USER %s WITH NOLOGIN NOCREATEROLE VALID UNTIL NULL"
    assert change.arguments == ("app",)
    assert change.diff == {
        "user/app login": ("true", "false"),
        "user/app createrole": ("true", "false"),
        "user/app expires": ("2030-01-01 00:00:00+00:00", "infinity"),
    }
