# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The account that an administrator creates for Ansible, from its creation to its removal.

The tests in kind run with the same rights.
"""

import json
import re
import shutil
import stat
import time

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.client import Client

from tests.lab.apiserver.plain_api import PlainApi

pytestmark = pytest.mark.subjects("accounts")

UTILS = "ansible_collections.kaiwudb.kubernetes.plugins.module_utils"


def test_account_is_created_used_and_removed(plain_api, admin, call, tmp_path):
    space, file = f"{plain_api.namespace('account')}-new", tmp_path / "ansible.kubeconfig"

    def run_account_module(check=False, **options):
        known = {"kubeconfig": str(plain_api.kubeconfig), "namespace": space}
        return call("kaiwudb_account", known | options, check=check)

    def check_deploy_with_account(**options):
        """Run a deployment in check mode. It reads all kinds of objects and checks every right that it needs."""
        known = {"kubeconfig": str(file), "name": "kw", "namespace": space, "image": "kwdb/kwdb:3.2.1"}
        wanted = {"security": "generated", "storage": "dynamic", "max_runtime": 1, **options}
        return call("kaiwudb_cluster", known | wanted, check=True)

    made = ["Namespace/" + space, *(f"{kind}/kaiwudb-ansible" for kind in ("ServiceAccount", "Role", "RoleBinding"))]
    assert run_account_module(check=True)["objects"] == made and admin.get("Namespace", space) is None
    assert run_account_module()["objects"] == made
    again = run_account_module()
    assert not again["changed"] and f"kubectl -n {space} create token kaiwudb-ansible" in again["msg"]
    written = run_account_module(dest=str(file))
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    token = re.search(r'"token": "(.+?)"', file.read_text())
    assert token and token[1] not in str(written)
    found = check_deploy_with_account()
    assert "create/StatefulSet/kw" in [step["id"] for step in found["plan"]["steps"]], found
    assert check_deploy_with_account(storage="local")["failed"]
    wide = [f"{kind}/{space}.kaiwudb-ansible" for kind in ("ClusterRole", "ClusterRoleBinding")]
    assert run_account_module(cluster_wide=True)["objects"] == wide
    assert not run_account_module()["changed"]
    assert not check_deploy_with_account(storage="local").get("reason", "").endswith("forbidden")
    assert len(run_account_module(cluster_wide=False)["objects"]) == 2
    gone = run_account_module(state="absent")
    assert gone["objects"] == [f"-{item}" for item in made[1:]]
    assert not run_account_module(state="absent")["changed"] and check_deploy_with_account()["failed"]


def test_account_without_rights_for_the_local_volumes_of_its_namespace_gets_a_warning(
    admin, api_namespace, play, fleet
):
    def warns(*words):
        done = play("-i", fleet("kw"), "kaiwudb.kubernetes.account", *words)
        assert done.returncode == 0, done.stdout
        return "Set kaiwudb_account_cluster_wide to true" in " ".join(done.stdout.split())

    assert not warns()
    metadata = {"name": api_namespace, "labels": {"kaiwudb.kubernetes/namespace": api_namespace}}
    spec = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/data"}}
    admin.create({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": metadata, "spec": spec})
    assert warns()
    assert not warns("-e", "kaiwudb_account_cluster_wide=true")
    assert not warns()


def test_playbook_grants_exactly_the_login_secrets_in_other_namespaces(plain_api, admin, play, fleet, tmp_path):
    apps, file = plain_api.namespace("account-apps"), tmp_path / "ansible.kubeconfig"
    users = ["plain", {"name": "a", "secret": f"{apps}/login"}, {"name": "b", "secret": "missing/login"}]

    def run_account_playbook(users, **options):
        inventory = fleet("kw", users=users, account_kubeconfig=str(file), **options)
        done = play("-i", inventory, "kaiwudb.kubernetes.account")
        assert done.returncode == 0 and "DEPRECATION" not in done.stdout, done.stdout
        return done.stdout

    assert "login Secrets in namespace missing" in run_account_playbook(users)
    run_account_playbook(json.dumps([{"name": "c", "secret": f"{apps}/second"}]))  # as a survey gives it
    account = Client({"kubeconfig": str(file)})
    allowed = {name: account.can_i("delete", "secrets", "", apps, name) for name in ("login", "second", "other")}
    assert allowed == {"login": True, "second": True, "other": False}
    assert account.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login", "namespace": apps}})
    run_account_playbook(users, account_state="absent")
    assert admin.list("Role", apps)[0] == []


# ---- one kubeconfig for all clusters


@pytest.fixture(scope="module")
def two_contexts():
    """Yield an administrator's kubeconfig with two contexts and no current one.

    Both contexts lead to the same API server, which writes tokens into Secrets.
    """
    with PlainApi(controllers=("serviceaccount-token-controller",)) as api:
        content = json.loads(api.kubeconfig.read_text())
        (context,) = content["contexts"]
        content |= {"contexts": [{**context, "name": name} for name in ("eu", "us")], "current-context": ""}
        path = api.directory / "two-contexts"
        path.write_text(json.dumps(content))
        yield path


class Accounts:
    """Calls kaiwudb_account with an administrator's kubeconfig, and reads the kubeconfig that it writes."""

    def __init__(self, admins, call, file):
        self.admins, self.call, self.file = admins, call, file

    def __call__(self, context, namespace, **options):
        known = {"kubeconfig": str(self.admins), "dest": str(self.file), "lasting": True}
        found = self.call("kaiwudb_account", {**known, "context": context, "namespace": namespace, **options})
        tokens = self.tokens().values() if self.file.exists() else ()
        assert not any(token in json.dumps(found) for token in tokens)
        return found

    def tokens(self):
        return {user["name"]: user["user"]["token"] for user in json.loads(self.file.read_text())["users"]}

    def may(self, context, namespace, file=None):
        """Return whether the account of the kubeconfig may change StatefulSets in the namespace."""
        client = Client({"kubeconfig": str(file or self.file), "context": context})
        return client.can_i("patch", "statefulsets", "apps", namespace)


@pytest.fixture
def accounts(two_contexts, call, tmp_path):
    return Accounts(two_contexts, call, tmp_path / "awx.kubeconfig")


def test_accounts_of_several_clusters_are_written_into_one_kubeconfig(accounts):
    assert accounts("eu", "orders")["changed"]
    billing = accounts("eu", "billing")
    assert "ServiceAccount/kaiwudb-ansible" not in billing["objects"]
    assert accounts("us", "sales")["changed"]
    assert stat.S_IMODE(accounts.file.stat().st_mode) == 0o600
    assert json.loads(accounts.file.read_text())["current-context"] == ""
    assert [accounts.may("eu", space) for space in ("orders", "billing", "sales")] == [True, True, False]
    assert [accounts.may("us", space) for space in ("orders", "billing", "sales")] == [False, False, True]

    written = accounts.file.stat().st_mtime_ns
    assert not any(accounts(*place)["changed"] for place in (("us", "sales"), ("eu", "billing"), ("eu", "orders")))
    assert accounts.file.stat().st_mtime_ns == written

    # An account that was created for a single namespace continues to work.
    own = accounts.file.with_name("billing.kubeconfig")
    assert accounts("eu", "billing", dest=str(own), lasting=False)["changed"]
    assert [accounts.may("eu", space, own) for space in ("billing", "orders")] == [True, False]
    assert accounts.may("eu", "billing")

    # A lost file is written again with the same tokens, so AWX does not need new ones.
    before = accounts.tokens()
    accounts.file.unlink()
    accounts("eu", "orders"), accounts("us", "sales")
    assert accounts.tokens() == before

    gone = accounts("eu", "orders", state="absent")
    assert "billing" in str(gone["warnings"])
    accounts("eu", "billing")
    assert accounts.may("eu", "billing")


def test_account_can_renew_its_own_token(accounts, monkeypatch):
    accounts("eu", "stock")
    first, second = (accounts.file.with_name(name) for name in ("first", "second"))
    shutil.copy(accounts.file, first)

    def renew_token(as_of):
        now = int(time.time())
        while int(time.time()) == now:  # Kubernetes' timestamps have whole seconds
            time.sleep(0.05)
        return accounts("eu", "stock", kubeconfig=str(as_of), state="renewed")

    young = renew_token(first)
    assert not young["changed"] and "was not replaced" in young["msg"]
    monkeypatch.setattr(f"{UTILS}._cluster.account.account_tokens.token_age_seconds", lambda _secret: 31 * 86400.0)
    assert renew_token(first)["objects"] == ["Secret/kaiwudb-ansible-token-2"]
    shutil.copy(accounts.file, second)
    assert accounts.tokens()["eu"] not in first.read_text()
    assert accounts.may("eu", "stock") and accounts.may("eu", "stock", first)

    # If the run before was killed, AWX still has the first token. It gets the second one, and nothing is deleted.
    shutil.copy(first, accounts.file)
    assert renew_token(first)["objects"] == []
    assert accounts.file.read_text() == second.read_text()

    assert renew_token(second)["objects"] == ["-Secret/kaiwudb-ansible-token", "Secret/kaiwudb-ansible-token"]
    assert accounts.may("eu", "stock") and accounts.may("eu", "stock", second)


def test_kubeconfig_of_another_account_is_not_overwritten(accounts):
    accounts("eu", "stock")
    before = accounts.file.read_text()
    other = accounts("eu", "stock", account="auditor")
    assert (other["reason"], other["option"]) == ("invalid_option", "dest") and "auditor" in other["msg"]
    admins = accounts("eu", "stock", dest=str(accounts.admins))
    assert (admins["reason"], admins["option"]) == ("invalid_option", "dest")
    assert accounts.file.read_text() == before


def test_expiring_token_that_replaces_that_of_another_namespace_gets_a_warning(accounts):
    def warnings(namespace):
        return str(accounts("eu", namespace, lasting=False).get("warnings", ""))

    assert "cannot log in" not in warnings("first")
    assert "works only" not in warnings("first")
    assert "had the account of namespace first, and now works only in second" in warnings("second")
