# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The hosts that the playbooks treat as clusters, and the examples in the roles' READMEs, which must run unchanged."""

import re

import pytest
import yaml

from tests import REPO

pytestmark = pytest.mark.subjects("playbooks", "roles", "controller")

MIXED = """
all:
  vars: {kaiwudb_image: "kwdb/kwdb:3.2.1"}
  hosts:
    mail:
    orders: {kaiwudb_namespace: orders}
    sales: {kaiwudb_namespace: sales}
  children:
    kaiwudb_kubernetes_nodes: {vars: {kaiwudb_namespace: orders}, hosts: {worker1: }}
"""
GROUP = """
all:
  vars: {kaiwudb_namespace: db}
  hosts: {mail: }
  children: {kaiwudb: {hosts: {orders: }}}
"""


@pytest.mark.parametrize(
    ("inventory", "more", "hosts"),
    [
        (MIXED, [], ["orders", "sales"]),
        (MIXED, ["--limit=sales,mail"], ["sales"]),
        (MIXED, ["-e", "kaiwudb_hosts=mail:orders"], ["mail", "orders"]),
        (GROUP, [], ["orders"]),
    ],
)
def test_playbooks_run_only_for_hosts_that_are_clusters(play, tmp_path, inventory, more, hosts):
    (tmp_path / "hosts.yml").write_text(inventory)
    listed = play("-i", tmp_path / "hosts.yml", "kaiwudb.kubernetes.deploy", "--list-hosts", *more).stdout
    assert sorted(re.findall(r"^      (\S+)$", listed, re.MULTILINE)) == hosts, listed


def test_inventory_without_clusters_is_refused_with_an_explanation(play, tmp_path):
    (tmp_path / "hosts.yml").write_text("all: {hosts: {mail: }}")
    done = play("-i", tmp_path / "hosts.yml", "kaiwudb.kubernetes.deploy")
    assert done.returncode and "No host of this run is a KaiwuDB cluster" in done.stdout


def test_playbook_pause_takes_kaiwudb_paused_from_the_command_line_but_not_from_the_inventory(
    play, fleet, as_far, admin, plain_api, api_namespace
):
    cluster = {"name": "orders", "namespace": api_namespace, "image": "kwdb/kwdb:3.2.1", "security": "insecure"}
    as_far("create/StatefulSet/orders", kubeconfig=str(plain_api.kubeconfig), storage="dynamic", **cluster)
    for more, shown in (([], "pause"), (["-e", "kaiwudb_paused=false"], "resume")):
        done = play("-i", fleet("orders", paused=False), "kaiwudb.kubernetes.pause", *more)
        assert done.returncode == 0 and re.search(f"orders +{shown} ", done.stdout), done.stdout
        annotations = admin.get("StatefulSet", "orders", api_namespace)["metadata"]["annotations"]
        assert ("kaiwudb.kubernetes/paused" in annotations) == (shown == "pause")


# ---- the roles' examples


def read_readme_examples():
    """Return every example of the roles' READMEs, by role and number."""
    return {
        f"{page.parent.name}-{number}": text
        for page in sorted((REPO / "roles").glob("*/README.md"))
        for number, text in enumerate(re.findall(r"(?ms)^```yaml[^\n]*\n(.*?)^```$", page.read_text()))
    }


def test_examples_in_role_readmes_are_valid_playbooks(play, tmp_path):
    known = read_readme_examples()
    assert {name.rpartition("-")[0] for name in known} == {path.name for path in (REPO / "roles").iterdir()}
    # One example is an inventory, not a play.
    plays = [name for name, text in known.items() if isinstance(yaml.safe_load(text), list)]
    for name in plays:
        (tmp_path / f"{name}.yml").write_text(known[name])
    done = play("-i", "orders,", "--syntax-check", *sorted(tmp_path.iterdir()))
    assert done.returncode == 0, done.stdout
    for name in plays:  # otherwise Ansible would connect to a machine of that name
        local = [item.get("connection") for item in yaml.safe_load(known[name]) if "roles" in item]
        assert set(local) <= {"local"}, name


def test_example_in_the_readme_of_role_cluster_runs_as_written(play, tmp_path, plain_api, workers):
    (tmp_path / "cluster.yml").write_text(read_readme_examples()["cluster-0"])
    done = play("-i", "orders,", tmp_path / "cluster.yml", "--check", K8S_AUTH_KUBECONFIG=str(plain_api.kubeconfig))
    assert done.returncode == 0, done.stdout
    assert "create 3 nodes of docker.io/kwdb/kwdb:3.2.2 in orders" in done.stdout
