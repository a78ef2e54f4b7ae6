# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Secrets with which programs log in as a declared user, in the cluster's namespace or in the program's."""

import re
from contextlib import nullcontext

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import login_secrets, sql_objects
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import decode_secret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects.declared import parse_declared_objects

from .factories import spec
from .fakes import Client, Clock
from .runs import context, failure, refused, run_once
from .world import World, csv_of

WRITER = {"name": "writer", "secret": "devices/plant-writer", "database": "plant"}


class WorldWithUsers(World):
    users = ("root",)

    def read_text_rows(self, statement):
        users = self.users if "system.users" in statement else ()
        return [{"username": name, "hashedPassword": None} for name in users]

    def apply_change(self, change):
        assert change.statement.startswith("CREATE USER")
        self.users = (*self.users, change.arguments[0])

    def _answer_sql(self, statement, number):
        if re.search("system.users|role_options", statement):
            return csv_of("username hashedPassword", [list(row.values()) for row in self.read_text_rows(statement)])
        return super()._answer_sql(statement, number)


@pytest.fixture
def world(clock, monkeypatch):
    made = WorldWithUsers(clock)
    monkeypatch.setattr(sql_objects, "open_admin_session", lambda *_where: nullcontext(made))
    return made


def test_login_secret_is_created_only_once(world):
    requested = {"users": [WRITER]}
    assert run_once(world, options=requested, check=True)["steps"] == ["sql/user/writer", "sql/user/writer/secret"]
    assert "devices/plant-writer" in str(run_once(world, options=requested)["progress"])
    made = world.get("Secret", "plant-writer", "devices")
    uri = "postgresql://writer@kw-public.db.svc.cluster.local:26257/plant?sslmode=disable"
    assert decode_secret(made)["uri"] == uri
    assert "app.kubernetes.io/instance" not in made["metadata"]["labels"], "another cluster may use this name"
    assert not run_once(world, options=requested)["changed"]


def test_login_secret_does_not_overwrite_a_foreign_secret(world):
    world.put({"kind": "Secret", "metadata": {"name": "plant-writer", "namespace": "devices"}})
    error = failure(run_once, world, options={"users": [WRITER]})
    assert (error.reason, world.users) == ("foreign_object", ("root",))


def build_secure_context_and_users(**passwords):
    wanted = parse_declared_objects({"users": [{**WRITER, "secret": "plant-writer"}]})
    return context(Client(Clock()), options=spec(security="generated")), wanted.with_passwords(passwords)


def test_login_secret_of_a_secure_cluster_requires_tls_and_has_the_ca(monkeypatch):
    ctx, wanted = build_secure_context_and_users(writer="p@ss")
    monkeypatch.setattr(ctx, "get_certificate_files", lambda: {"ca.crt": "CA"})
    login_secrets.update_login_secrets(ctx, wanted)
    made = ctx.client.get("Secret", "plant-writer", "db")
    uri = "postgresql://writer:p%40ss@kw-public.db.svc.cluster.local:26257/plant?sslmode=require"
    assert (decode_secret(made)["uri"], decode_secret(made)["ca.crt"]) == (uri, "CA")
    assert (made["metadata"]["namespace"], made["metadata"]["labels"]["app.kubernetes.io/instance"]) == ("db", "kw")


def test_login_secret_is_refused_if_the_password_is_unknown():
    with refused("invalid_option", "writer", option="users"):
        login_secrets.list_login_secret_changes(*build_secure_context_and_users())


@pytest.mark.parametrize("name", ["a/b/c", "Upper", "a b", "/x"])
def test_login_secret_with_an_invalid_name_is_refused(name):
    with refused("invalid_option", repr(name)):
        parse_declared_objects({"users": [{"name": "writer", "secret": name}]})
