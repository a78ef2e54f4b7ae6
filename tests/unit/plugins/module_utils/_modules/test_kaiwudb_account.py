# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module kaiwudb_account: the ServiceAccount for Ansible, its rights and its kubeconfig."""

import base64
import json
import re
import time
from types import SimpleNamespace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_account

from tests.support.cluster.fakes import Client, Clock
from tests.support.failures import refuses_option

OBJECTS = ["ServiceAccount/ann", "Role/ann", "RoleBinding/ann"]
CLUSTER_WIDE = ["ClusterRole/orders.ann", "ClusterRoleBinding/orders.ann"]


class Server(Client):
    """A server that writes a token into each new Secret."""

    def apply(self, obj, *, dry_run=False):
        meta = {**obj["metadata"], "uid": "u", "creationTimestamp": format_utc(time.time())}
        meta["managedFields"] = [{"manager": "kaiwudb.kubernetes"}] if obj.keys() & {"rules", "roleRef"} else []
        claims = {"namespace": "orders", "service-account.name": "ann", "service-account.uid": "u"}
        claims["secret.name"] = meta["name"]
        payload = json.dumps({f"kubernetes.io/serviceaccount/{key}": value for key, value in claims.items()})
        token = base64.b64encode(b"header." + base64.urlsafe_b64encode(payload.encode())).decode()
        return super().apply({**obj, "metadata": meta, "data": {"token": token}})

    def create_token(self, account, namespace, seconds):
        return f"{namespace}/{account} for {seconds} s"

    def build_kubeconfig_cluster_entry(self):
        return {"server": self.server}

    def close(self):
        pass

    def run_module(self, *, check=False, **options):
        defaults = {name: entry.get("default") for name, entry in kaiwudb_account.ARGUMENTS.items()}
        params = {**defaults, "context": self.context, "account": "ann", "namespace": "orders", **options}
        return kaiwudb_account.run_module(SimpleNamespace(params=params, check_mode=check), None)


@pytest.fixture
def server(monkeypatch):
    server = Server(Clock(), {"kind": "Namespace", "metadata": {"name": "orders"}})
    monkeypatch.setattr(kaiwudb_account, "read_connection_options", lambda _module: {})
    monkeypatch.setattr(kaiwudb_account, "Client", lambda _options: server)
    return server


@pytest.mark.parametrize(
    ("option", "value"),
    [("account", "Ann"), ("namespace", "a.b"), ("hours", 0), ("renew_after", "59m"), ("renew_after", "never"), ("dest", None)],
)  # fmt: skip
def test_invalid_option_of_an_account_is_refused_before_any_request(server, option, value):
    with refuses_option(option):
        server.run_module(**{option: value}, state="renewed" if option == "dest" else "present")
    assert server.sent == []


def test_account_is_created_once_and_removed_with_all_its_rights(server):
    planned = server.run_module(namespace="new", check=True)
    assert planned["objects"] == ["Namespace/new", *OBJECTS] and "would change" in planned["msg"]
    assert len(server.objects) == 1
    created = server.run_module(cluster_wide=True, hours=1)
    assert created["objects"] == [*OBJECTS, *CLUSTER_WIDE] and created["changed"] and "--duration=1h" in created["msg"]
    unchanged = server.run_module()
    assert not unchanged["changed"] and "nothing to do" in unchanged["msg"]
    assert server.run_module(cluster_wide=False, check=True)["objects"] == [f"-{name}" for name in CLUSTER_WIDE]
    assert server.run_module(state="absent")["objects"] == [f"-{name}" for name in (*OBJECTS, *CLUSTER_WIDE)]
    assert list(server.objects) == [("Namespace", "orders")]


def test_account_module_repairs_an_edited_role_binding_and_keeps_its_other_subjects(server):
    server.run_module()
    own = {"kind": "ServiceAccount", "name": "ann", "namespace": "orders"}
    server.objects["RoleBinding", "ann"]["subjects"] = [other := {**own, "namespace": "shop"}]
    assert server.run_module()["objects"] == ["RoleBinding/ann"]
    assert server.objects["RoleBinding", "ann"]["subjects"] == [other, own] and not server.run_module()["changed"]


def test_removal_of_an_account_warns_of_its_rights_in_other_namespaces_if_it_may_list_them(server):
    server.run_module()
    binding = server.objects["RoleBinding", "ann"]
    server.objects["RoleBinding", "other"] = {**binding, "metadata": {"name": "ann", "namespace": "billing"}}
    (warning,) = server.run_module(state="absent", check=True)["warnings"]
    assert "rights in billing." in warning
    server.fail["list", "RoleBinding"] = KubeError(403, "Forbidden", "may not list")
    assert server.run_module(state="absent")["warnings"] == []


def test_account_module_with_an_expiring_token_replaces_all_contexts_of_its_kubeconfig(server, tmp_path):
    dest = tmp_path / "config"
    assert "would be in" in server.run_module(dest=str(dest), check=True)["msg"] and not dest.exists()
    assert server.run_module(dest=str(dest))["warnings"] == server.run_module(dest=str(dest))["warnings"] == []
    server.context = "eu"
    result, config = server.run_module(dest=str(dest), hours=2), json.loads(dest.read_text())
    assert result["changed"] and re.search("contexts orders.* eu", result["warnings"][0])
    assert config["users"] == [{"name": "ann", "user": {"token": "orders/ann for 7200 s"}}]


def test_permanent_token_is_written_once_into_a_private_file(server, tmp_path):
    dest = tmp_path / "config"
    options, server.context = {"dest": str(dest), "lasting": True, "context": None}, "us"
    first = server.run_module(**options, check=True)
    assert first["objects"] == [OBJECTS[0], "Secret/ann-token", *OBJECTS[1:]] and not dest.exists()
    assert server.run_module(**options)["objects"] == first["objects"]
    assert not server.run_module(**options)["changed"] and not server.run_module(**options, check=True)["changed"]
    dest.chmod(0o601)
    assert server.run_module(**options)["changed"] and dest.stat().st_mode & 0o777 == 0o600
    assert "in namespace orders" in server.run_module(**options, namespace="shop")["msg"]
    server.objects["ServiceAccount", "ann"]["metadata"]["uid"] = "of another Kubernetes cluster"
    server.server = "https://other"
    with refuses_option("dest", "https://other"):
        server.run_module(**options)
    server.context = "eu"
    with refuses_option("dest", "kaiwudb_context: eu"):
        server.run_module(**options)


def test_permanent_token_is_renewed_when_it_is_old_and_the_old_one_stays_valid(server, tmp_path):
    dest = tmp_path / "config"
    renewal = {"dest": str(dest), "state": "renewed", "renew_after": "1h"}
    with refuses_option("dest", "lasting=true"):
        server.run_module(**renewal)
    server.run_module(dest=str(dest), lasting=True)
    old_file = dest.read_text()
    kept = server.run_module(**renewal)
    assert not kept["changed"] and "not replaced" in kept["msg"]
    server.objects["Secret", "ann-token"]["metadata"]["creationTimestamp"] = format_utc(time.time() - 3700)
    server.apply({"kind": "Secret", "metadata": {"name": "ann-token-2"}})
    with pytest.raises(TaskError, match="ann-token-2 exists"):
        server.run_module(**renewal)
    server.objects["Secret", "ann-token-2"]["metadata"]["annotations"] = {"kubernetes.io/service-account.name": "ann"}
    assert server.run_module(**renewal)["objects"] == ["-Secret/ann-token-2", "Secret/ann-token-2"]
    assert dest.read_text() != old_file and ("Secret", "ann-token") in server.objects
    assert not server.run_module(**renewal)["changed"], "the newer one of the two tokens counts"
    del server.objects["Secret", "ann-token"], server.objects["Secret", "ann-token-2"]
    with refuses_option("dest", "lasting=true"):
        server.run_module(**renewal)


@pytest.mark.parametrize("lasting", [False, True])
def test_objects_of_an_application_with_the_name_of_the_account_stay(server, tmp_path, lasting):
    for kind in ("ServiceAccount", "Role", "RoleBinding"):
        server.put({"kind": kind, "metadata": {"name": "ann", "namespace": "orders"}})
    with pytest.raises(TaskError, match="Role/ann exists"):
        server.run_module(dest=str(tmp_path / "config"), lasting=lasting)
    assert len(server.run_module(state="absent")["warnings"]) == 3
    assert {verb for verb, _kind, _name in server.sent} == {"get", "list"}


@pytest.mark.parametrize("lasting", [False, True])
def test_token_is_tried_and_a_refusal_names_the_setting_of_rancher(server, monkeypatch, tmp_path, lasting):
    def refuse(*_arguments, **_options):
        raise KubeError(401, "Unauthorized", "must authenticate")

    dest = str(tmp_path / "kubeconfig")
    assert not server.run_module(dest=dest, lasting=lasting)["warnings"]
    proxy = SimpleNamespace(can_i=refuse, close=lambda: None)
    monkeypatch.setattr(kaiwudb_account, "Client", lambda given: proxy if given.get("kubeconfig") == dest else server)
    assert not server.run_module(dest=dest, lasting=lasting, check=True)["warnings"]
    assert "JWT Authentication" in server.run_module(dest=dest, lasting=lasting)["warnings"][0]
