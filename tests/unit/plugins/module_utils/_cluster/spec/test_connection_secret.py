# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The Secret with which applications connect: its content, and runs without the right to read it."""

import json
from urllib.parse import parse_qs, unquote, urlsplit

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import manifests
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.connection_secret import AppConnection
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_cluster import RemovalTask

from tests.support.cluster.factories import ids, live, plan, spec
from tests.support.cluster.runs import KW, refused, run_once

HOST = "kw-public.db.svc.cluster.local"


def test_connection_secret_of_an_insecure_cluster_has_no_password():
    assert manifests.build_app_connection(spec()).secret_entries() == {
        "host": HOST,
        "port": "26257",
        "dbname": "defaultdb",
        "user": "root",
        "username": "root",
        "fqdn-uri": f"postgresql://root@{HOST}:26257/defaultdb?sslmode=disable",
        "fqdn-jdbc-uri": f"jdbc:postgresql://{HOST}:26257/defaultdb?user=root&sslmode=disable",
        "uri": f"postgresql://root@{HOST}:26257/defaultdb?sslmode=disable",
        "jdbc-uri": f"jdbc:postgresql://{HOST}:26257/defaultdb?user=root&sslmode=disable",
        "kaiwudb-jdbc-uri": f"jdbc:kaiwudb://{HOST}:26257/defaultdb?user=root&sslmode=disable",
        "pgpass": f"{HOST}:26257:defaultdb:root:\n",
    }
    elsewhere = manifests.build_app_connection(spec(sql_port=26000, cluster_domain="example")).secret_entries()
    assert (elsewhere["host"], elsewhere["port"]) == ("kw-public.db.svc.example", "26000")


def test_connection_secret_escapes_special_characters_of_the_password_in_every_connection_string():
    password = r"a/b:c@d?e&f=g\h %+"
    entries = AppConnection("h", 1, user="o'neil@x", password=password, sslmode="verify-full").secret_entries()
    assert entries["password"] == password
    uri = urlsplit(entries["uri"])
    assert (unquote(uri.username or ""), unquote(uri.password or ""), uri.hostname) == ("o'neil@x", password, "h")
    query = parse_qs(urlsplit(entries["jdbc-uri"].removeprefix("jdbc:")).query)
    assert query == {"user": ["o'neil@x"], "password": [password], "sslmode": ["verify-full"]}
    assert "+" not in entries["jdbc-uri"], "drivers do not decode a plus sign"
    assert entries["pgpass"] == r"h:1:defaultdb:o'neil@x:a/b\:c@d?e&f=g\\h %+" + "\n"


def test_edited_connection_secret_is_repaired_and_its_values_stay_hidden():
    edited = manifests.build_connection_secret(spec())
    edited["data"].update(uri="c2VjcmV0", more="c2VjcmV0")
    del edited["data"]["port"]
    edited["metadata"]["labels"]["theirs"] = "stays"
    found = plan(live(extra=[edited]))
    assert ids(found) == ["repair/Secret/kw-app"]
    good = manifests.build_connection_secret(spec())["data"]
    assert found.steps[0].patch == {"data": {"uri": good["uri"], "port": good["port"]}}
    assert found.build_ansible_diff() == {
        "before": "Secret/kw-app data.uri: (not shown)\n",
        "after": "Secret/kw-app data.port: (hidden, changed)\nSecret/kw-app data.uri: (hidden, changed)\n",
    }
    output = json.dumps([found.to_module_result(), found.format_plan_lines(), found.build_ansible_diff()])
    assert not [value for value in ("c2VjcmV0", *good.values()) if value in output]


# ---- whole runs


def test_foreign_secret_with_the_name_of_the_connection_secret_is_refused(world):
    world["Secret/kw-app"]["metadata"]["labels"] = {"app": "theirs"}
    with refused("foreign_object", "Secret kw-app", untouched=world):
        run_once(world)


def test_deploy_without_the_right_to_read_secrets_warns_and_continues(world, deny):
    deny("Secret", "secrets")
    result = run_once(world)
    assert (result["did"], world.writes, result["remaining"]) == ("nothing to do", [], [])
    (warning,) = result["warnings"]
    assert "Secrets" in warning and "namespace db" in warning


def test_connection_secret_is_not_reported_as_drift_without_the_right_to_read_secrets(world, deny):
    deny("Secret", "secrets")
    assert read_cluster_info(world, KW, ModuleCall("ann"))["drift"] == []


def test_removal_without_the_right_to_delete_the_connection_secret_warns_and_deletes_the_rest(world, deny):
    deny("Secret", "secrets")
    result = run_once(world, RemovalTask, {"deletion_protection": False})
    (warning,) = result["warnings"]
    assert not world.has("StatefulSet/kw") and "kw-app" in warning
