# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""No module or playbook changes anything in check mode, or a paused cluster. A new one fails until wishes.py has it."""

import json
import re
import sys
from contextlib import contextmanager
from functools import cache
from pathlib import Path

import pytest

from tests.e2e.wishes import SINGLE, STREAM, TAGS, WISHES, WRITES
from tests.support.kind.kindlab import REPO, SQL, STANDIN, UPGRADE_IMAGE, on_node, workers
from tests.support.kind.unmanaged import BY_HAND, create_unmanaged_cluster

pytestmark = [
    pytest.mark.independent,
    pytest.mark.subjects("lock", "migrations", "sql", "controller"),
    pytest.mark.part("no-harm"),
]

MODULES = sorted(path.stem for path in REPO.glob("plugins/modules/kaiwudb_*.py"))
PLAYBOOKS = sorted(path.stem for path in REPO.glob("playbooks/*.yml"))
ONLY_READ = {
    "kaiwudb_backup_info", "kaiwudb_cluster_info", "kaiwudb_live_page", "kaiwudb_port_forward", "kaiwudb_show",
    "kaiwudb_support_bundle", "backups", "drift", "report", "size", "status", "support_bundle",
}  # fmt: skip
# The exceptions of the manual, and a rebuild, whose cluster does not exist.
IGNORE_PAUSE = {
    "kaiwudb_account", "kaiwudb_backup", "kaiwudb_backup_verify", "kaiwudb_db", "kaiwudb_host_storage", "kaiwudb_privs",
    "kaiwudb_rebuild", "kaiwudb_setting", "kaiwudb_sql", "kaiwudb_stream", "kaiwudb_user", "kaiwudb_zone",
    "account", "backup", "pause", "prepare_nodes", "rebuild", "sql", "verify_backup",
}  # fmt: skip
WAIT_DURING_PAUSE = ("finalize", "ui")
NEED_LOST_NODE = ("kaiwudb_node_replace", "replace_node")
SUBJECTS = [name for name in (*MODULES, *PLAYBOOKS) if name not in NEED_LOST_NODE]

CONTENT = [
    "CREATE DATABASE shop",
    "CREATE TABLE shop.orders (id INT PRIMARY KEY, customer STRING)",
    "INSERT INTO shop.orders VALUES (1, 'ann'), (2, 'bob')",
    "CREATE TS DATABASE plant",
    f"CREATE TABLE plant.meters (ts TIMESTAMPTZ NOT NULL, v FLOAT8) {TAGS}",
    "INSERT INTO plant.meters VALUES ('2026-01-01', 1, 1, 1), ('2026-01-02', 2, 2, 1), ('2026-01-03', 3, 3, 1)",
    "CREATE USER ann",
]
QUESTIONS = [
    "SELECT * FROM shop.orders",
    "SELECT * FROM plant.meters",
    "SHOW DATABASES",
    *(f"SHOW TABLES FROM {name}" for name in ("defaultdb", "plant", "shop")),
    "SHOW CREATE DATABASE plant",
    "SELECT create_statement FROM plant.kwdb_internal.create_statements WHERE schema_name = 'public'",
    "SHOW USERS",
    "SHOW GRANTS ON DATABASE shop",
    "SELECT target, raw_config_sql FROM kwdb_internal.zones",
    "SELECT variable, value FROM [SHOW ALL CLUSTER SETTINGS]",
    "SELECT node_id, decommissioning FROM kwdb_internal.gossip_liveness",
]
if not STANDIN:
    CONTENT += [
        "CREATE SEQUENCE shop.numbers",
        "CREATE PROCEDURE shop.wipe() BEGIN DELETE FROM plant.meters; END",
        "CREATE TABLE plant.hourly (ts TIMESTAMPTZ NOT NULL, until TIMESTAMPTZ, v FLOAT8) TAGS (d INT NOT NULL) PRIMARY TAGS (d)",
        f"CREATE STREAM hourly INTO plant.hourly AS {STREAM}",
    ]
    QUESTIONS += [
        "SELECT * FROM shop.numbers",
        "SELECT * FROM plant.hourly",
        "SELECT id, md5(descriptor) FROM system.descriptor",
        "SELECT name, options, query, status FROM [SHOW STREAMS]",
        "SELECT table_id, task_id FROM system.kwdb_cdc_watermark",
    ]
KINDS = "all,cm,secret,pvc,pdb,netpol,lease,sa,role,rolebinding,pv,namespace,clusterrole,clusterrolebinding"


@pytest.fixture(scope="module")
def site(place):
    """Yield a namespace with the clusters kw, upgraded, stopped and bini, and with backups of kw and of lost."""
    files = place.home / "files"
    (files / "migrations").mkdir(parents=True)
    (files / "migrations" / "V1__writes.sql").write_text(";\n".join(WRITES))
    place.good("kw", replicas=4)
    for name in ("upgraded", "stopped", "lost"):
        place.good(name, **SINGLE)
    for name in ("kw", "lost"):
        place.good(name, module=SQL, query=CONTENT)
        place.good(name, module="kaiwudb.kubernetes.kaiwudb_backup", location=str(files / "backups"))
    place.remove("lost", volumes="wipe")
    place.good("stopped", state="stopped")
    place.good("upgraded", image=UPGRADE_IMAGE, upgrade_snapshot=True)
    try:
        create_unmanaged_cluster(place, BY_HAND)
        place.await_full_replication("kw")
        yield place
    finally:
        place.kubectl("delete", "persistentvolumes", f"--selector=made-by={place.namespace}", "--wait=false")


@cache  # one test begins with the state in which the last one has ended
def read_everything(site):
    """Return rows, catalogue, settings, objects, the files of the test, and the directories of the volumes."""
    found = {"database": sorted(site.sql("kw", "; ".join(QUESTIONS)).splitlines())}
    for item in site.get(KINDS):
        meta = item["metadata"]
        if site.namespace in meta.get("namespace", meta["name"]):
            found[f"{item['kind']}/{meta['name']}"] = item | {"status": 0, "metadata": meta | {"resourceVersion": 0}}
    for path in (site.home / "files").rglob("*"):
        found[str(path)] = path.is_file() and path.read_bytes()
    found["disk"] = Path("/srv", site.namespace).exists()
    for worker in workers():
        listing = on_node(worker, "find", site.local_path, "-maxdepth", "2", "-type", "d", check=False)
        found[worker] = sorted(listing.splitlines())
    return found


@contextmanager
def unchanged(site):
    before = read_everything(site)
    read_everything.cache_clear()
    mark = site.audit.mark()
    yield
    assert read_everything(site) == before
    assert [str(request) for request in site.audit.since(mark, user=site.user) if request.kind == "write"] == []


@contextmanager
def paused(site):
    site.kubectl("annotate", "statefulsets", "--all", "kaiwudb.kubernetes/paused=ann")
    read_everything.cache_clear()
    try:
        yield
    finally:
        site.kubectl("annotate", "statefulsets", "--all", "kaiwudb.kubernetes/paused-")
        read_everything.cache_clear()


def list_wishes(site, subject):
    values = {"HOME": site.home / "files", "NAMESPACE": site.namespace, "WORKER": site.kube_node_of_volume("kw", 3)}
    text = re.sub("|".join(values), lambda match: str(values[match[0]]), json.dumps(WISHES[subject]))
    return [{"name": "kw", **wish} for wish in json.loads(text)]


def run_playbook(site, playbook, wish, *words, fails=False):
    options = {**site.defaults, "backup_location": str(site.home / "files" / "backups"), **wish}
    variables = json.dumps({f"kaiwudb_{name}": value for name, value in options.items()})
    inventory = site.inventory({"kw": {"ansible_become": False}}, kaiwudb_nodes_python=sys.executable)
    return site.playbook("-i", inventory, f"kaiwudb.kubernetes.{playbook}", "-e", variables, *words, fails=fails)


def assert_check_mode_is_harmless(site, subject):
    with unchanged(site):
        for wish in list_wishes(site, subject):
            if subject in MODULES:
                output = site.good(module=f"kaiwudb.kubernetes.{subject}", check=True, **wish).output
            else:
                output = run_playbook(site, subject, wish, "--check", "--diff")
            assert subject in ONLY_READ or re.search(r"\| CHANGED|changed=[1-9]", output), f"no real wish: {output}"
            assert not re.search(r"(?m)^kw  .*  nothing to do", output), output


def assert_pause_holds(site, subject):
    with paused(site), unchanged(site):
        for wish in list_wishes(site, subject):
            if subject in MODULES:
                output = site.run(module=f"kaiwudb.kubernetes.{subject}", **wish).output
            else:
                output = run_playbook(site, subject, wish, fails=subject not in WAIT_DURING_PAUSE)
            assert "is paused" in output


@pytest.mark.parametrize("subject", SUBJECTS)
def test_check_mode_changes_nothing(site, subject):
    if STANDIN and subject == "kaiwudb_stream":
        pytest.skip("the stand-in has no streams")
    assert_check_mode_is_harmless(site, subject)


@pytest.mark.parametrize("check", [True, False])
def test_unless_changes_nothing(site, check):
    with unchanged(site):
        site.refused("kw", "unless", module=SQL, query="SELECT 1", unless="DELETE FROM plant.meters", check=check)


@pytest.mark.parametrize(
    "subject",
    [
        pytest.param(name, marks=[pytest.mark.thorough] if name in PLAYBOOKS else [])
        for name in SUBJECTS
        if name not in ONLY_READ | IGNORE_PAUSE
    ],
)
def test_paused_cluster_is_not_changed(site, subject):
    assert_pause_holds(site, subject)


def test_lost_node_is_not_replaced_in_check_mode_or_during_a_pause(site):
    site.lose_disk("kw", 3)
    read_everything.cache_clear()
    for subject in NEED_LOST_NODE:
        assert_check_mode_is_harmless(site, subject)
        assert_pause_holds(site, subject)
