# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The inventory plugin with two API servers: one answers, the other accepts connections but never responds."""

import copy
import json
import os
import secrets
import socket
import subprocess
import sys
from pathlib import Path

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import manifests
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.allowed_values import (
    parse_requested_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import Names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.spec import resolve_spec
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal, Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES

pytestmark = pytest.mark.subjects("fleets")

PLUGIN = "plugin: kaiwudb.kubernetes.clusters\n"
SECONDS = 5
MARK = secrets.token_hex(2)  # a unique mark, because other tests leave clusters on the same server
ORDERS, SALES = f"orders-{MARK}", f"sales-{MARK}"
HERE = f"namespaces: [{ORDERS}, {SALES}]\n"


def create_cluster_objects(admin, name, *, ready, journal):
    """Create the objects of a cluster that the inventory reads, in a namespace of the same name.

    It has no pods, only their number.
    """
    asked = {"name": name, "namespace": name, "image": "kwdb/kwdb:3.2.1", "security": "insecure"}
    spec = resolve_spec(parse_requested_options({**asked, "pod_labels": {"team": "sales"}}), None)
    admin.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
    admin.create(manifests.build_statefulset(spec, PROFILES[spec.engine], supports_sleep_action=True))
    admin.patch("StatefulSet", name, name, {"status": {"replicas": 3, "readyReplicas": ready}}, subresource="status")
    admin.create(manifests.build_journal_configmap(Names(name, name), journal.to_configmap_data()))


@pytest.fixture(scope="module")
def clusters(admin):
    begun = Journal(initialized={"at": "2026-11-23T09:00:00Z", "who": "ann"})
    upgrade = Operation("upgrade", who="{{ lookup('pipe', 'id') }}", since="2026-11-23T10:00:00Z", step="upgrade/kw-1")
    create_cluster_objects(admin, ORDERS, ready=3, journal=begun)
    create_cluster_objects(admin, SALES, ready=2, journal=Journal(initialized=begun.initialized, operation=upgrade))


@pytest.fixture
def kubeconfig(plain_api, clusters, tmp_path):
    """Yield a kubeconfig with three contexts: `plain`, `again` for the same server, and `dead`, whose server never responds."""
    known = yaml.safe_load(plain_api.kubeconfig.read_text())
    with socket.socket() as silent:
        silent.bind(("127.0.0.1", 0))
        silent.listen()
        dead = copy.deepcopy(known["clusters"][0])
        dead["name"], dead["cluster"]["server"] = "dead", f"https://127.0.0.1:{silent.getsockname()[1]}"
        context = known["contexts"][0]["context"]
        known["clusters"].append(dead)
        known["contexts"] += [
            {"name": "again", "context": context},
            {"name": "dead", "context": {**context, "cluster": "dead"}},
        ]
        path = tmp_path / "kubeconfig"
        path.write_text(yaml.safe_dump(known))
        yield path


@pytest.fixture
def inventory(kubeconfig, tmp_path):
    """Return `inventory(options, "--graph")`, which runs ansible-inventory with these options of the plugin."""

    def run(options, *words, program="ansible-inventory"):
        (tmp_path / "my.kaiwudb.yml").write_text(f"{PLUGIN}timeout: {SECONDS}\n{options}")
        argv = [Path(sys.executable).with_name(program), "-i", tmp_path / "my.kaiwudb.yml", *words]
        env = os.environ | {"ANSIBLE_NOCOLOR": "1", "K8S_AUTH_KUBECONFIG": str(kubeconfig), "COLUMNS": "1000"}
        return subprocess.run(argv, capture_output=True, text=True, timeout=60, check=False, env=env)

    return run


def test_context_that_does_not_answer_causes_one_warning(inventory):
    """The unit tests check the time limit, because this machine may be busy with other tests."""
    done = inventory(HERE, "--graph")
    assert done.returncode == 0 and done.stderr.count("[WARNING]") == 1
    assert "context dead " in done.stderr and f"no answer within {SECONDS} s" in done.stderr
    both = (ORDERS, SALES)
    groups = {"kaiwudb": both, "context_plain": both, "version_3_2_1": both, "label_team_sales": both}
    for group, hosts in {**groups, "health_ready": (ORDERS,), "health_degraded": (SALES,)}.items():
        assert "\n".join([f"  |--@{group}:", *(f"  |  |--{host}" for host in hosts)]) + "\n" in done.stdout


def test_inventory_host_has_variables_of_its_cluster(inventory, plain_api):
    mark = plain_api.audit.mark()
    options = "groups: {busy: kaiwudb_live.operation is not none}\ncompose: {pods: kaiwudb_live.ready}\n"
    known = json.loads(inventory(f"contexts: [plain]\n{options}", "--list").stdout)
    assert len(plain_api.audit.take(mark, user="kubernetes-admin")[0]) == 2
    assert SALES in known["busy"]["hosts"] and ORDERS not in known["busy"]["hosts"]
    sales = known["_meta"]["hostvars"][SALES]
    live = sales.pop("kaiwudb_live")
    assert sales == {"kaiwudb_name": SALES, "kaiwudb_namespace": SALES, "kaiwudb_context": "plain", "pods": 2}
    assert live == {
        "health": "degraded",
        "replicas": 3,
        "ready": 2,
        "image": "kwdb/kwdb:3.2.1",
        "version": "3.2.1",
        "operation": {
            "name": "upgrade",
            "who": " lookup('pipe', 'id') ",  # Ansible must not evaluate this text as a template
            "since": "2026-11-23T10:00:00Z",
            "step": "upgrade/kw-1",
        },
        "paused": None,
        "stopped": None,
        "storage_size": "10Gi",
        "security": "insecure",
        "certificate_days": None,
        "labels": {"team": "sales"},
    }


def test_playbook_needs_no_variables_besides_the_dynamic_inventory(inventory):
    """If the inventory names a kubeconfig, the one of the environment is not needed, either."""
    words = ("kaiwudb.kubernetes.deploy", "--check", f"--limit={ORDERS}")
    done = inventory("contexts: [plain]\nkubeconfigs: [kubeconfig]\n", *words, program="ansible-playbook")
    assert "[WARNING]" not in done.stderr and "this collection has no variable" not in done.stdout + done.stderr
    assert done.returncode == 0, done.stdout + done.stderr


def test_cached_inventory_sends_no_request_to_contexts_that_have_answered(inventory, plain_api, tmp_path):
    options = f"cache: true\ncache_plugin: ansible.builtin.jsonfile\ncache_connection: {tmp_path / 'cache'}\ncontexts: [plain, dead]\n{HERE}"
    first = inventory(options, "--list").stdout
    mark = plain_api.audit.mark()
    second = inventory(options, "--list")
    assert second.stdout == first and "context dead " in second.stderr
    assert plain_api.audit.take(mark, user="kubernetes-admin")[0] == []


def test_account_limited_to_one_namespace_finds_its_cluster(inventory, plain_api, clusters):
    rules = [{"apiGroups": ["", "apps"], "resources": ["statefulsets", "configmaps"], "verbs": ["list"]}]
    path = plain_api.user("reader", SALES, rules)
    known = json.loads(inventory(f"kubeconfigs: [{path}]", "--list").stdout)
    assert list(known["_meta"]["hostvars"]) == [SALES]


@pytest.mark.parametrize(
    ("options", "said"),
    [
        ("contexts: [prod]", "plain, again, dead"),
        ("contxts: [plain]", "cache, "),
        ("group_by: [colour]", "namespace"),
        ("kubeconfigs: [nowhere]", "nowhere"),
        ("timeout: soon", "timeout"),
    ],
)
def test_invalid_inventory_option_is_reported(inventory, options, said):
    done = inventory(options, "--list")
    assert said in done.stderr, done.stderr
    assert options.partition(":")[0] in done.stderr
