# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The README's quick start on a Kubernetes cluster with a single node, as on a laptop.

The problem is reported before anything is created, and both suggested solutions lead to a cluster.
"""

import json
import os
import re
import subprocess

import pytest

from tests.support.background import output_of
from tests.support.kind.kindlab import IMAGE, REPO

KIND = REPO / "tests" / "lab" / "kind"
NAME = "kaiwudb-single"

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("manual"),
    pytest.mark.part("nodes"),
    pytest.mark.needs("docker", "laptop"),
]


@pytest.fixture(scope="module")
def kubeconfig():
    """Yield the kubeconfig of a kind cluster with one node, which is deleted at the end."""
    try:
        path = output_of(KIND / "single-node", "up", seconds=1200).strip()
        output_of(KIND / "load", IMAGE, seconds=600, env=os.environ | {"KAIWUDB_LAB_CLUSTER": NAME})
        yield path
    finally:
        output_of(KIND / "single-node", "down", seconds=300)


@pytest.fixture(scope="module")
def play(kubeconfig, tmp_path_factory):
    """Return `play(PLAYBOOK, *words, NAME=value)`, which runs a playbook with the inventory of the README's quick start.

    Only the context and the image are replaced by those of the lab.
    """
    home = tmp_path_factory.mktemp("laptop")
    blocks = re.findall(r"^```yaml[^\n]*\n(.*?)^```$", (REPO / "README.md").read_text(), re.MULTILINE | re.DOTALL)
    inventory = home / "inventory.yml"
    inventory.write_text(next(text for text in blocks if "kaiwudb_namespace" in text))
    env = os.environ | {
        "ANSIBLE_COLLECTIONS_PATH": os.environ["ANSIBLE_COLLECTIONS_PATH"], "ANSIBLE_HOME": str(home / "ansible"), "ANSIBLE_NOCOLOR": "1",
        "K8S_AUTH_KUBECONFIG": kubeconfig,
    }  # fmt: skip

    def run(playbook, *words, **variables):
        known = {"context": f"kind-{NAME}", "image": IMAGE, **variables}
        given = json.dumps({f"kaiwudb_{name}": value for name, value in known.items()})
        argv = ["ansible-playbook", "-i", inventory, f"kaiwudb.kubernetes.{playbook}", "-e", given, *words]
        return subprocess.run(argv, capture_output=True, text=True, timeout=300, check=False, env=env)

    return run


def list_leftovers(kubeconfig):
    """Return the namespaces and volumes that do not belong to Kubernetes itself."""
    found = output_of("kubectl", "--kubeconfig", kubeconfig, "get", "namespaces,pv", "--output=name")
    given = ("namespace/kube-", "namespace/default", "namespace/local-path")
    return [name for name in found.split() if not name.startswith(given)]


@pytest.mark.parametrize("storage", ["", "local"])
@pytest.mark.parametrize("words", [["--check"], []])
def test_too_few_kubernetes_nodes_are_reported_before_any_change(play, kubeconfig, words, storage):
    done = play("deploy", *words, profile="production", storage=storage)
    assert done.returncode and "no_node" in done.stdout and "only 1 " in done.stdout, done.stdout + done.stderr
    assert re.search(r"profile\W.*trial", done.stdout) and re.search(r"single_node\W.*true", done.stdout)
    assert list_leftovers(kubeconfig) == []


@pytest.mark.parametrize("way", [{"profile": "trial"}, {"profile": "trial", "storage": "local"}, {"single_node": True}])
def test_quick_start_works_on_one_kubernetes_node(play, kubeconfig, way):
    for playbook, more, says in (
        ("deploy", {}, "create"),
        ("deploy", {}, "nothing to do"),
        ("status", {}, "orders"),
        ("sql", {"query": "SELECT 6 * 7 AS answer"}, "42"),
        ("remove", {"confirm": "orders", "volumes": "wipe"}, "remove"),
    ):
        done = play(playbook, **way, **more)
        assert done.returncode == 0 and says in done.stdout, f"{playbook}: {done.stdout}{done.stderr}"
    assert list_leftovers(kubeconfig) == []
