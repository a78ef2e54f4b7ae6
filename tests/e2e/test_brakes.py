# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Every playbook stops before its next batch if more clusters have failed than kaiwudb_max_fail_percentage allows."""

import json
import re

import pytest

from tests.support.kind.kindlab import KUBECONFIG, REPO

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.independent,
    pytest.mark.subjects("fleets", "controller"),
    pytest.mark.part("fleets"),
]

# The first two have no brake. rollout has waves instead of batches, and prepare_nodes works on machines.
WITHOUT_BATCHES = ("drift", "size", "rollout", "prepare_nodes")
PLAYBOOKS = sorted(path.stem for path in (REPO / "playbooks").glob("*.yml") if path.stem not in WITHOUT_BATCHES)
VARIABLES = {
    "account": {"kubeconfig": str(KUBECONFIG)},
    "decommission": {"node": "kw-3", "node_state": "active"},
    "migrate": {"migrations": "migrations"},
    "rebuild": {"name": "lost"},
    "recover_table": {"table": "shop.orders", "as_of": "-1s"},
    "remove": {"confirm": "kw", "deletion_protection": False},
    "replace_node": {"node": "kw-1"},
    "restore": {"restore_databases": "shop=shop_before"},
    "sql": {"query": "SELECT 1"},
    "verify_backup": {"kubeconfig": str(KUBECONFIG)},
}


@pytest.fixture(scope="module")
def inventory(place):
    """Return an inventory whose first batch has a cluster that fails, and one that does not."""
    (place.home / "migrations").mkdir()
    (place.home / "migrations" / "V1__baseline.sql").write_text("-- the schema exists")
    options = {**place.defaults, "name": "kw", "replicas": 4, "backup_location": str(place.home / "backups")}
    broken = {"kaiwudb_context": "nowhere", "kaiwudb_backup_location": "ftp://nowhere"}
    hosts = {"broken": broken, "good": {}, "spared": {"kaiwudb_context": "never-used"}}
    path = place.inventory(hosts, **{f"kaiwudb_{name}": value for name, value in options.items()})
    for name in ("kw", "lost"):
        words = ("-i", path, "--limit=good", "-e", f"kaiwudb_name={name}")
        place.playbook(*words, "kaiwudb.kubernetes.deploy")
        place.sql(name, "CREATE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY)")
        place.playbook(*words, "kaiwudb.kubernetes.backup")
    place.remove("lost", volumes="wipe")
    return path


@pytest.mark.parametrize("playbook", PLAYBOOKS)
def test_playbook_does_not_begin_the_next_batch_after_a_failure(place, inventory, playbook):
    options = {"serial": 2, "max_fail_percentage": 0, **VARIABLES.get(playbook, {})}
    if playbook == "maintain_node":
        options |= {"kubernetes_node": place.kube_node_of_volume("kw", 1), "maintenance_state": "ready"}
    variables = json.dumps({f"kaiwudb_{name}": value for name, value in options.items()})
    output = place.playbook("-i", inventory, f"kaiwudb.kubernetes.{playbook}", "--check", "-e", variables, fails=True)
    assert re.findall(r"(?m)^(\w+) +: ok=", output) == ["broken", "good"], output
    assert "fatal: [good]" not in output, "Ansible ends by itself if all hosts of a batch fail"
