# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Secrets with which programs log in as a declared user, in the cluster's namespace or in the program's."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.login_secrets import plan_login_secrets
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.manifests import (
    build_journal_configmap,
    build_secret,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.login_secrets import LoginSecrets
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import decode_secret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import RemovalTask
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects.declared import parse_declared_objects
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.drift import build_drift_report

from tests.support.cluster.factories import NAMES, live, spec
from tests.support.cluster.runs import failure, refused, run_once
from tests.support.cluster.sql_world import SqlObjectsWorld

WRITER = {"name": "writer", "secret": "devices/plant-writer", "database": "plant"}


@pytest.fixture
def world(clock, monkeypatch):
    return SqlObjectsWorld(clock, monkeypatch, users=("root",))


def test_login_secret_is_created_only_once(world):
    requested = {"users": [WRITER]}
    assert run_once(world, options=requested, check=True)["steps"] == ["sql/user/writer", "login/devices/plant-writer"]
    assert "devices/plant-writer" in str(run_once(world, options=requested)["progress"])
    made = world.get("Secret", "plant-writer", "devices")
    uri = "postgresql://writer@kw-public.db.svc.cluster.local:26257/plant?sslmode=disable"
    assert decode_secret(made)["uri"] == uri
    assert "app.kubernetes.io/instance" not in made["metadata"]["labels"], "another cluster may use this name"
    assert not run_once(world, options=requested)["changed"]


def test_drift_lists_a_deleted_login_secret_in_one_row(world):
    requested = {"users": [WRITER]}
    run_once(world, options=requested)
    world.delete("Secret", "plant-writer", "devices")
    report = build_drift_report({"kw": run_once(world, options=requested, check=True)})
    assert [row["what"] for row in report["clusters"]["kw"]["differences"]] == ["Secret/devices/plant-writer"]


def test_login_secret_does_not_overwrite_a_foreign_secret(world):
    world.put({"kind": "Secret", "metadata": {"name": "plant-writer", "namespace": "devices"}})
    error = failure(run_once, world, options={"users": [WRITER]})
    assert (error.reason, world.users) == ("foreign_object", ("root",))


def plan_secure_logins(**passwords):
    options = spec(security="generated", users=[{**WRITER, "secret": "plant-writer"}])
    state = live(options=options, extra=[build_secret(options, "kw-certificates", {"ca.crt": "CA"})])
    users = parse_declared_objects(options.values).with_passwords(passwords).users
    return plan_login_secrets(options, state, LoginSecrets(), users)


def test_login_secret_of_a_secure_cluster_requires_tls_and_has_the_ca():
    [step] = plan_secure_logins(writer="p@ss")
    uri = "postgresql://writer:p%40ss@kw-public.db.svc.cluster.local:26257/plant?sslmode=require"
    assert (decode_secret(step.desired)["uri"], decode_secret(step.desired)["ca.crt"]) == (uri, "CA")
    assert step.desired["metadata"]["labels"]["app.kubernetes.io/instance"] == "kw"
    assert "p@ss" not in repr(step)


def test_login_secret_is_refused_if_the_password_is_unknown():
    with refused("invalid_option", "writer", option="users"):
        plan_secure_logins()


@pytest.mark.parametrize("secrets", [["login", "db/login"], ["kw-app"], ["db/kw-users"]])
def test_login_secret_that_another_user_or_the_cluster_needs_is_refused(world, secrets):
    users = [{"name": f"user{number}", "secret": secret} for number, secret in enumerate(secrets)]
    with refused("invalid_option", "Secret", untouched=world, option="users"):
        run_once(world, options={"users": users})


def test_login_secret_that_may_not_be_read_is_named_and_stops_no_run(world, deny):
    run_once(world, options={"users": [WRITER]})
    deny("Secret")
    result = run_once(world, options={"users": [WRITER]})
    assert not result["changed"]
    assert any("devices/plant-writer" in warning for warning in result["warnings"])


def test_removal_names_a_login_secret_that_may_not_be_deleted(world, monkeypatch):
    run_once(world, options={"users": [WRITER]})
    monkeypatch.setattr(world, "can_i", lambda *right: "plant-writer" not in right)
    result = run_once(world, RemovalTask, {"deletion_protection": False})
    assert world.has("Secret/plant-writer")
    assert any("devices/plant-writer" in warning for warning in result["warnings"])


def test_login_secret_of_an_earlier_release_changes_no_run_and_is_recorded_with_the_next_change(world):
    run_once(world, options={"users": [WRITER]})
    world.put(build_journal_configmap(NAMES, replace(world.journal, logins={}).to_configmap_data()))
    assert not run_once(world, options={"users": [WRITER]})["changed"]
    run_once(world, options={"users": [WRITER], "service_type": "NodePort"})
    assert world.journal.logins == {"devices/plant-writer": "writer"}


@pytest.mark.parametrize("name", ["a/b/c", "Upper", "a b", "/x"])
def test_login_secret_with_an_invalid_name_is_refused(name):
    with refused("invalid_option", repr(name)):
        parse_declared_objects({"users": [{"name": "writer", "secret": name}]})


@pytest.mark.parametrize(("also_missing", "differ"), [((), []), (("host",), ["kw"])])
def test_keys_that_an_earlier_release_did_not_write_are_no_drift(world, also_missing, differ):
    run_once(world, options={"users": [WRITER]})
    for key in ("username", "fqdn-uri", "fqdn-jdbc-uri", *also_missing):
        del world["Secret/plant-writer"]["data"][key]
    report = build_drift_report({"kw": run_once(world, options={"users": [WRITER]}, check=True)})
    assert report["differ"] == differ
    assert report["clusters"]["kw"]["updates"] == ([] if differ else ["Secret/devices/plant-writer"])
