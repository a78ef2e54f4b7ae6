# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A cluster of the last release continues to work with today's collection, with the old account, inventory and plays."""

import json

import pytest

from tests.support.kind.kindlab import REPO, UPGRADE_IMAGE, temporary_place
from tests.support.kind.releases import EARLIER_OPTIONS, unpack_release

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("releases", "accounts"), pytest.mark.part("fleets")]
NAME = "orders"
ROWS = 100
# Tasks that also work with the last release, as module and arguments. All but the last four run in check mode.
TASKS = [
    ("cluster_info", {}),
    ("cluster", {}),
    ("cluster", {"image": UPGRADE_IMAGE, "operations": "upgrade"}),
    ("cluster", {"image": "kwdb-standin:1.0.0"}),  # refused
    ("node_decommission", {"node": f"{NAME}-2"}),  # refused
    ("node_maintenance", {"kubernetes_node": "kaiwudb-worker", "state": "drained"}),
    ("node_replace", {"node": f"{NAME}-2"}),
    ("local_volume", {"replicas": 3}),
    ("db", {"db": "shop"}),
    ("user", {"user": "ann"}),
    ("setting", {"setting": "sql.stats.automatic_collection.enabled", "value": False}),
    ("zone", {"database": "defaultdb", "gc_ttlseconds": 14400}),
    ("sql", {"query": "SELECT id, NULL AS nothing FROM kept WHERE id = 1"}),
    ("sql", {"query": "SELEC 1"}),  # fails
    ("sql", {"query": "SELECT 1 AS one", "transport": "exec"}),
    ("port_forward", {"port": "http", "seconds": 1, "local_port": 0}),
    ("support_bundle", {"dest": "{{ playbook_dir }}/"}),
    ("backup", {"location": "{{ playbook_dir }}/backups"}),
    ("backup_info", {"location": "{{ playbook_dir }}/backups"}),
]


def last_release():
    """Return the tag or commit of the last release, from the name of the newest snapshot: VERSION or VERSION-COMMIT."""
    snapshots = (REPO / "tests/fixtures/released").glob("*.json")
    newest = max(snapshots, key=lambda path: json.loads(path.read_text(encoding="utf-8"))["released"])
    return newest.stem.rpartition("-")[2]


@pytest.fixture(scope="module")
def released(tmp_path_factory):
    """Return a collections path with the last release."""
    parent = tmp_path_factory.mktemp("released")
    unpack_release(last_release(), parent)
    return parent


@pytest.fixture(scope="module")
def then(released, tmp_path_factory):
    """Yield a cluster with rows that the last release has deployed. Its account has the rights of that release."""
    release = released / "ansible_collections" / "kaiwudb" / "kubernetes"
    home = tmp_path_factory.mktemp("place")
    with temporary_place(home, options=EARLIER_OPTIONS, prefix="released", release=release) as mine:
        mine.good(NAME, collections=released)
        mine.sql(NAME, "CREATE TABLE kept (id INT PRIMARY KEY)")
        mine.sql(NAME, f"INSERT INTO kept VALUES {', '.join(f'({number})' for number in range(ROWS))}")
        mine.await_full_replication(NAME)  # so that both releases report the same ranges
        yield mine


def count_rows(place):
    return int(place.first_row(NAME, "SELECT count(*) FROM kept"))


def test_cluster_of_the_last_release_needs_no_restart(then):
    before = then.uids(NAME)
    assert set(then.good(NAME).steps) <= {"durability", "record"}
    then.assert_settled(NAME)
    assert then.uids(NAME) == before


def list_result_paths(value, path=""):
    """Return the paths of all values in a result that a play could use."""
    if isinstance(value, dict):
        return {path}.union(*(list_result_paths(inner, f"{path}.{key}") for key, inner in value.items()))
    if isinstance(value, list):
        return {path}.union(*(list_result_paths(inner, f"{path}[]") for inner in value))
    return {path}


def read_result_fields(place, home, collections=None):
    """Run the tasks of TASKS in a play, and return for each everything that a play could read from its result."""
    home.mkdir()
    tasks = [
        {f"kaiwudb.kubernetes.kaiwudb_{module}": given, "register": f"r{number}", "check_mode": number < len(TASKS) - 4}
        for number, (module, given) in enumerate(TASKS)
    ]
    results = ", ".join(f"r{number}" for number in range(len(TASKS)))
    kept = {"dest": f"{home}/results", "content": f"{{{{ [{results}] | to_json }}}}", "mode": "0600"}
    tasks.append({"ansible.builtin.copy": kept})
    once = {"group/kaiwudb.kubernetes.kaiwudb": {"name": NAME, "namespace": place.namespace}}
    play = {"hosts": "localhost", "gather_facts": False, "ignore_errors": True, "module_defaults": once, "tasks": tasks}
    (home / "play.yml").write_text(json.dumps([play]))
    place.playbook(home / "play.yml", collections=collections)
    found = json.loads((home / "results").read_text())
    return [
        list_result_paths(result) | {f"{key} {result.get(key)}" for key in ("failed", "reason", "step", "steps")}
        for result in found
    ]


def test_module_results_keep_all_fields_of_the_last_release(then, released):
    then.good(NAME, collections=released)
    before = read_result_fields(then, then.home / "then", released)
    then.good(NAME)
    now = read_result_fields(then, then.home / "now")
    assert [(task, sorted(old - new)) for task, old, new in zip(TASKS, before, now, strict=True) if old - new] == []


def test_playbook_ui_without_a_terminal_opens_the_http_port_like_the_last_release(then):
    told = then.playbook("-i", f"{NAME},", "kaiwudb.kubernetes.ui", "-e", f"kaiwudb_namespace={then.namespace}")
    assert then.get("service", f"{NAME}-ui")["spec"]["type"] == "NodePort"
    assert "HTTP     http://" in told


def test_cluster_of_the_last_release_can_be_upgraded(then):
    steps = then.good(NAME, image=UPGRADE_IMAGE).steps
    assert [step for step in steps if step.startswith("upgrade/")] == [f"upgrade/{NAME}-{n}" for n in (2, 1, 0)]
    assert count_rows(then) == ROWS


def test_scaling_works_with_the_options_of_the_last_release(then):
    """The old play does not confirm how many nodes leave, so the run only warns."""
    then.good(NAME, image=UPGRADE_IMAGE, replicas=4)
    then.await_full_replication(NAME)
    result = then.good(NAME, image=UPGRADE_IMAGE, replicas=3, volumes="wipe", confirm=None)
    assert "without a confirmation" in result.output
    assert then.ready(NAME, 3) and count_rows(then) == ROWS


def test_cluster_of_the_last_release_can_be_removed(then):
    then.good(NAME, state="absent", confirm=NAME, deletion_protection=False, volumes="wipe")
    assert then.get("statefulset", NAME) is None and then.pods(NAME) == {}
    assert then.get("configmap", f"{NAME}-journal") is None
