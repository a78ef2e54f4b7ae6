# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A rebuild: its logins, its record, what waits for it, and an old cluster that still answers."""

import json
import socketserver
import threading
import time
from contextlib import nullcontext
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format.identity import Identity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.catalogue import Catalogue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import backups
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.rebuild import (
    Phase,
    Rebuild,
    omit_options_that_wait,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.findings import list_findings_in_result
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.secrets import decode_secret
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery.logins import plan_logins
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery.old_cluster import (
    refuse_answering_old_cluster,
)

from tests.support.backup.factories import build_backup
from tests.support.cluster.factories import NAMES
from tests.support.cluster.runs import KW, run_once
from tests.support.failures import fails_with
from tests.tools.interface import RELEASED

HASH = "\\x" + b"$2a$10$hash".hex()
USERS = [{"name": name, "role": False, "options": {}} for name in ("app", "writer", "reader", "ann")]
BACKUP = replace(build_backup(), catalogue=Catalogue(users=USERS), cluster={"name": "a", "namespace": "b", "id": "1"})
INVENTORY = {"security": "generated", "users": [{"name": "writer", "secret": "login"}, {"name": "reader"}]}
SECRETS = {"certificates": {"ca.crt": "CA"}, "app": {"password": "a"}, "users": {"writer": "w", "reader": "r"}}
IDENTITY = Identity(SECRETS, {user["name"]: HASH for user in USERS})
LOADING = Rebuild("a/b", Phase.HISTORY, "1", 7, {"3": "damaged"}, 40, "2026-10-01T00:00:00Z", 7200)


def decode(logins):
    return {secret["metadata"]["name"].removeprefix("kw-"): decode_secret(secret) for secret in logins.secrets}


def test_saved_logins_win_over_those_of_an_empty_cluster_that_was_deployed_after_the_loss():
    logins = plan_logins(NAMES, INVENTORY, IDENTITY.add_to(BACKUP), IDENTITY, {"writer": "no device has this"})
    assert decode(logins) == SECRETS
    assert logins.changes == []


def test_without_an_identity_every_changed_login_is_named():
    logins = plan_logins(NAMES, INVENTORY, BACKUP, Identity(), {})
    assert decode(logins)["users"].keys() == {"writer", "reader"}
    assert logins.changes == [
        "the CA is new: clients need ca.crt of Secret kw-app.",
        "user app has a new password, in Secret kw-app.",
        "these users have new passwords, in Secret kw-users: reader, writer.",
        "these users have no password until you set one: ann.",
    ]


def test_hashes_alone_keep_the_passwords_that_no_secret_needs():
    logins = plan_logins(NAMES, INVENTORY, IDENTITY.add_to(BACKUP), Identity(), {})
    assert logins.changes[2:] == ["these users have new passwords, in Secret kw-users: writer."]


def test_insecure_cluster_gets_no_secrets():
    assert plan_logins(NAMES, {"security": "insecure"}, BACKUP, IDENTITY, {}) == ([], [])


@pytest.mark.parametrize(
    ("saved", "words"), [("now", "need no change"), ("old", "changed since"), ("", "needs new ones")]
)
def test_status_says_what_a_loss_would_cost_but_trusts_no_unfinished_backup(saved, words):
    state = backups.BackupState(last=backups.NewestBackup("then", identity=saved))
    assert words in backups.format_cost_of_loss(state, "now")[0]
    assert backups.format_cost_of_loss(replace(state, failed="later"), "now") == []


def test_record_is_read_as_it_was_written():
    assert Rebuild.from_configmap(LOADING.to_configmap(NAMES)) == LOADING


@pytest.mark.parametrize(
    ("phase", "expected"), [(Phase.SCHEMA, {"cpu": 1}), (Phase.HISTORY, {"cpu": 1, "databases": ("a", {"name": "b"})})]
)
def test_options_wait_for_what_they_need(phase, expected):
    options = {"cpu": 1, "databases": ("a", {"name": "b", "comment": "c"}), "streams": (), "backup_schedule": "hourly"}
    assert omit_options_that_wait(options, Rebuild(phase=phase)) == expected
    assert omit_options_that_wait(options, Rebuild(phase=Phase.DEPLOY)) == options


@pytest.mark.parametrize(
    ("age", "end", "concern"), [(0, "about 2 h left", "history_loads"), (600, "NO RUN COMPLETES", "rebuild_unfinished")]
)
def test_status_and_page_say_how_far_back_the_data_reaches(world, age, end, concern):
    world.apply(replace(LOADING, recorded=time.time() - age).to_configmap(NAMES))
    info = read_cluster_info(world, KW, ModuleCall())
    assert f"40 % of the history is loaded, all values back to 2026-10-01T00:00:00Z; {end}" in "".join(info["status"])
    assert {item.kind for item in list_findings_in_result(info, {})} >= {concern, "history_reaches"}


def test_deploy_during_a_rebuild_starts_no_backups_and_says_so(world):
    world.apply(LOADING.to_configmap(NAMES))
    result = run_once(world, options={"backup_schedule": "hourly", "backup_options": {"location": "s3://abc"}})
    assert result["steps"] == []
    assert result["warnings"] == ["kw: streams and backups wait for playbook rebuild, which is not complete."]


@pytest.mark.parametrize(("answer", "is_database"), [(b"S", True), (b"N", True), (b"", False), (b"SSH-2.0", False)])
def test_database_at_the_address_of_the_devices_prevents_a_rebuild(world, answer, is_database):
    def respond(connection, *_others):
        connection.recv(8)
        connection.sendall(answer)

    with socketserver.TCPServer(("127.0.0.1", 0), respond) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        outside = {"outside_hosts": ["127.0.0.1"], "outside_port": server.server_address[1]}
        with fails_with("exists", "still answers at 127.0.0.1") if is_database else nullcontext():
            refuse_answering_old_cluster(world, BACKUP, outside)


def test_record_in_format_1_is_read():
    configmap = json.loads((RELEASED / "1.3.0-3316a73/rebuild.json").read_text(encoding="utf-8"))
    assert Rebuild.from_configmap(configmap) == replace(LOADING, seconds_left=7200.5, recorded=1790000000.5)
