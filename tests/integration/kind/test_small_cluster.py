# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The README's quick start on a Kubernetes cluster with a single node, as on a laptop.

The problem is reported before anything is created, and both suggested solutions lead to a cluster.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest
from kindlab import IMAGE, REPO, collections_tree, program

KIND = REPO / "tests" / "lab" / "kind"
NAME = "kaiwudb-single"
Play = Callable[..., "subprocess.CompletedProcess[str]"]

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.skipif(not shutil.which("docker"), reason="a kind cluster of its own needs Docker"),
]


@pytest.fixture(scope="module")
def kubeconfig():
    """Yield the kubeconfig of a kind cluster with one node, which is deleted at the end."""
    try:
        made = subprocess.run([KIND / "single-node", "up"], capture_output=True, text=True, timeout=1200, check=False)
        assert made.returncode == 0, made.stderr[-2000:]
        load = subprocess.run(
            [KIND / "load", IMAGE], capture_output=True, text=True, timeout=600, check=False, env=os.environ | {"KAIWUDB_LAB_CLUSTER": NAME}
        )  # fmt: skip
        assert load.returncode == 0, load.stderr[-2000:]
        yield made.stdout.strip()
    finally:
        subprocess.run([KIND / "single-node", "down"], capture_output=True, timeout=300, check=True)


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
        "ANSIBLE_COLLECTIONS_PATH": str(collections_tree(home / "collections")), "ANSIBLE_HOME": str(home / "ansible"), "ANSIBLE_NOCOLOR": "1",
        "K8S_AUTH_KUBECONFIG": kubeconfig,
    }  # fmt: skip

    def run(playbook, *words, **variables):
        known = {"context": f"kind-{NAME}", "image": IMAGE, **variables}
        given = json.dumps({f"kaiwudb_{name}": value for name, value in known.items()})
        ansible = Path(sys.executable).with_name("ansible-playbook")
        argv = [ansible, "-i", inventory, f"kaiwudb.kubernetes.{playbook}", "-e", given, *words]
        return subprocess.run(argv, capture_output=True, text=True, timeout=300, check=False, env=env)

    return run


def list_leftovers(kubeconfig):
    """Return the namespaces and volumes that do not belong to Kubernetes itself."""
    argv = [program("kubectl"), "--kubeconfig", kubeconfig, "get", "namespaces,persistentvolumes", "--output=name"]
    found = subprocess.run(argv, capture_output=True, text=True, timeout=30, check=True).stdout.split()
    return [
        name for name in found if not name.startswith(("namespace/kube-", "namespace/default", "namespace/local-path"))
    ]


@pytest.mark.parametrize("storage", ["", "local"])
@pytest.mark.parametrize("words", [["--check"], []])
def test_too_few_kubernetes_nodes_are_reported_before_any_change(play, kubeconfig, words, storage):
    done = play("deploy", *words, profile="production", storage=storage)
    assert done.returncode and "and 1 can be used" in done.stdout, done.stdout + done.stderr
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
