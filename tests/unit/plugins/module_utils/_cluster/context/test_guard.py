# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Every module treats a pause as the manual says; a pause or a lost lock stops a run that has begun."""

import importlib
import re
import time
from contextlib import nullcontext
from pathlib import Path
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import backup_files
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.options import BackupOptions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.catalogue import (
    Catalogue,
    SavedDatabase,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.guard import PAUSE_INTERVAL, Guard
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.lock import LEASE_SECONDS, Lock
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import PAUSED
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.rebuild import Rebuild
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import (
    backups,
    kaiwudb_sql,
    sql_objects,
    task_module,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.discreet_module import DiscreetModule
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery import workers
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery.task import BackupTask
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects.change import Change
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects.declared import DeclaredObjects
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.session import Outcome
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import in_process

from tests import REPO
from tests.support.backup.factories import build_table, create_backup
from tests.support.cluster.factories import NAMES
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import KW, FixedPlanTask, plan_of_steps, refused, run_once
from tests.support.cluster.stories import IMAGE, NEWER
from tests.support.failures import fails_with

MODULES = {path.stem for path in (REPO / "plugins/modules").glob("[!_]*.py")}
# Options with which each module would change something.
REFUSED = {
    "kaiwudb_cluster": {"image": NEWER},
    "kaiwudb_cluster_adopt": {},
    "kaiwudb_local_volume": {"replicas": 4},
    "kaiwudb_node_decommission": {"node": "2"},
    "kaiwudb_node_maintenance": {"kubernetes_node": "w3", "state": "drained"},
    "kaiwudb_node_replace": {"node": "2"},
    "kaiwudb_rebuild": {"location": "backups", "cluster": "orders", "image": IMAGE, "security": "insecure"},
    "kaiwudb_restore": {"location": "backups", "cluster": "orders"},
    "kaiwudb_sql": {"migrations": "migrations"},
}
WARNED = {
    "kaiwudb_db": {"db": "shop"},
    "kaiwudb_privs": {"roles": "ann", "database": "shop", "privs": "SELECT"},
    "kaiwudb_setting": {"setting": "audit.enabled", "value": "true"},
    "kaiwudb_sql": {"query": "CREATE TABLE t (a INT)"},
    "kaiwudb_stream": {"stream": "hourly", "state": "absent"},
    "kaiwudb_user": {"user": "ann"},
    "kaiwudb_zone": {"database": "shop", "num_replicas": 3},
}
LONG_SQL = ("kaiwudb_restore", "kaiwudb_rebuild", "kaiwudb_sql")


def list_documented_modules(treatment="[^|]+", language="en"):
    page = (REPO / "docs" / language / "limits.md").read_text(encoding="utf-8")
    table = re.search(r"(?s)`paused`.*?\n(\|.*?)\n\n", page)[1]
    return re.findall(r"kaiwudb_\w+", "".join(re.findall(rf"(?m)^\|([^|]+)\| {treatment} \| \S.+\|$", table)))


class Database:
    """A session of an empty database, which calls `on_create` at each CREATE statement of the user or the backup."""

    pod = "kw-0"

    def __init__(self):
        self.created = []
        self.on_create = lambda: None
        self.apply_change = self.created.append
        self.begin = self.commit = lambda: None

    def run(self, statement, *_more):
        if statement.text.startswith("CREATE") and "kaiwudb_migrations" not in statement.text:
            self.created.append(statement.text)
            self.on_create()
            return Outcome(statement.number, "CREATE TABLE", 0)
        return Outcome(statement.number, None, 0, rows=[])

    def run_internal_sql(self, text, _arguments=None):
        return self.run(Statement(0, text))

    def read_syntax(self, statement, _arguments):
        return {"sql": statement.text}

    def read_text_rows(self, query):
        row = {"database_name": "defaultdb", "engine_type": "RELATIONAL", "session_id": "1"}
        return [row] if query in ("SHOW DATABASES", "SHOW session_id") else []


@pytest.fixture
def world(clock):
    world = LivingWorld(clock)
    run_once(world)
    world.writes.clear()
    return world


@pytest.fixture
def database(monkeypatch):
    made = Database()
    for file in (backups, kaiwudb_sql, sql_objects):
        for name in {"open_admin_session", "open_logged_in_session"} & set(vars(file)):
            monkeypatch.setattr(file, name, lambda *_where, **_how: nullcontext(made))
    return made


@pytest.fixture
def run_module(world, database, monkeypatch, tmp_path):
    """Return a function that runs a module in a situation in which it has work. No progress is printed."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(backup_files, "time", time)
    Path("migrations").mkdir()
    Path("migrations/V1__a.sql").write_text("CREATE TABLE a (i INT); CREATE TABLE b (i INT)")
    Path("migrations/V2__c.sql").write_text("CREATE TABLE c (i INT)")
    catalogue = Catalogue((SavedDatabase("shop"),), (build_table(),))
    backup = create_backup(Directory(str(tmp_path / "backups")), 1, catalogue=catalogue)

    def run(name, options):
        file = importlib.import_module(f"{backups.__package__}.{name}")
        for each in (file, backups, sql_objects, task_module):
            monkeypatch.setattr(each, "Client", lambda _connection: world, raising=False)
            monkeypatch.setattr(each, "read_connection_options", lambda _module: None, raising=False)
        if name == "kaiwudb_node_replace":
            world.node_dies("w3", gone=True)
        elif name == "kaiwudb_rebuild":
            world.put(Rebuild(backup.folder).to_configmap(NAMES))
        elif name == "kaiwudb_cluster_adopt":
            world["StatefulSet/kw"]["metadata"]["labels"] = {}
        return in_process.run_in_process(file.MODULE, KW | options, lambda _line: None)

    return run


def pause(world):
    world["StatefulSet/kw"]["metadata"]["annotations"][PAUSED] = "09:00 by ben"
    world.clock.now += PAUSE_INTERVAL


def take_lock(world):
    world[f"Lease/{NAMES.lock}"]["spec"]["holderIdentity"] = "ben/2"
    world.clock.now += LEASE_SECONDS + 1


def test_manual_says_of_every_module_what_it_does_during_a_pause():
    assert set(list_documented_modules("(?:refused|runs|runs, with a warning)")) == MODULES
    assert list_documented_modules(language="zh") == list_documented_modules()
    assert set(list_documented_modules("refused")) == set(REFUSED)
    assert set(list_documented_modules("runs, with a warning")) == set(WARNED)


@pytest.mark.parametrize("is_check", [False, True])
@pytest.mark.parametrize("name", REFUSED)
def test_module_refuses_a_paused_cluster(world, database, run_module, name, is_check):
    pause(world)
    result = run_module(name, REFUSED[name] | {"_ansible_check_mode": is_check})
    assert result.get("reason") == "paused", result
    assert (world.writes, database.created) == ([], [])


@pytest.mark.parametrize("is_paused", [False, True])
@pytest.mark.parametrize("name", WARNED)
def test_client_of_the_database_works_and_warns_of_a_pause(world, database, run_module, monkeypatch, name, is_paused):
    monkeypatch.setattr(DeclaredObjects, "plan_changes", lambda *_reader: [Change("id", "title", "CREATE")])
    monkeypatch.setattr(DiscreetModule, "warn", warn := Mock())
    if is_paused:
        pause(world)
    result = run_module(name, WARNED[name])
    assert database.created, result
    assert ("by ben" in str(warn.call_args_list)) is is_paused


def test_task_that_does_not_look_for_a_pause_is_refused_too(world):
    pause(world)
    with refused("paused", untouched=world):
        run_once(world, FixedPlanTask, make_plan=lambda: plan_of_steps("close"))


@pytest.mark.parametrize("name", ["kaiwudb_cluster", *LONG_SQL])
def test_pause_that_begins_while_a_run_waits_for_the_lock_stops_it(world, database, run_module, monkeypatch, name):
    take = Lock.take
    monkeypatch.setattr(Lock, "take", lambda *arguments: (pause(world), take(*arguments)))
    assert run_module(name, REFUSED[name])["reason"] == "paused"
    assert [write for write in world.writes if "Lease" not in write] + database.created == []
    assert not world[f"Lease/{NAMES.lock}"]["spec"]["holderIdentity"]


@pytest.mark.parametrize("name", LONG_SQL)
def test_lost_lock_stops_a_run_before_its_next_statement(world, database, run_module, name):
    database.on_create = lambda: take_lock(world)
    result = run_module(name, REFUSED[name])
    assert (result["reason"], result["changed"], len(database.created)) == ("lock_lost", True, 1)
    assert world[f"Lease/{NAMES.lock}"]["spec"]["holderIdentity"] == "ben/2"


@pytest.mark.parametrize(("name", "created"), [("kaiwudb_restore", 1), ("kaiwudb_rebuild", 1), ("kaiwudb_sql", 2)])
def test_pause_stops_a_run_where_the_next_one_can_continue(world, database, run_module, name, created):
    database.on_create = lambda: pause(world)
    result = run_module(name, REFUSED[name])
    assert (result["reason"], result["changed"], len(database.created)) == ("paused", True, created)


def test_pause_stops_an_upgrade_before_the_next_pod(world):
    def pause_at_first_restart():
        if "delete Pod/kw-2" in world.writes or world["Pod/kw-2"]["spec"]["containers"][0]["image"] == NEWER:
            pause(world)
            world.after_request = lambda: None

    world.after_request = pause_at_first_restart
    with refused("paused", step="upgrade/kw-1", changed=True):
        run_once(world, options={"image": NEWER})
    assert "upgrade/kw-0" in run_once(world, options={"image": NEWER, "paused": False})["steps"]


def test_rebuild_ends_a_pause_if_its_options_say_so(world, database, run_module):
    database.on_create = lambda: take_lock(world)  # this database cannot finish a restore
    pause(world)
    result = run_module("kaiwudb_rebuild", REFUSED["kaiwudb_rebuild"] | {"paused": False})
    assert database.created, result


def test_account_that_may_not_read_the_pause_can_restore_but_not_migrate(world, database, run_module, deny):
    database.on_create = lambda: take_lock(world)  # this database cannot finish a restore
    deny("StatefulSet")
    assert run_module("kaiwudb_sql", REFUSED["kaiwudb_sql"])["reason"] == "api_forbidden"
    result = run_module("kaiwudb_restore", REFUSED["kaiwudb_restore"])
    assert database.created, result


def test_run_neither_starts_nor_awaits_workers_during_a_pause(world):
    call = ModuleCall()
    options = BackupOptions(name="kw", namespace="db", location="/")
    task = BackupTask(options=options, names=NAMES, client=world, call=call, location=None, warn=print, connect=None)
    job = workers._build_job(task.guarded_by(Guard(world, NAMES, call).check))
    pause(world)
    with fails_with("paused"):
        job.start(Mock(), 1)
    with fails_with("paused"):
        job.wait(Mock())


@pytest.mark.parametrize("is_check", [False, True])
def test_lease_of_another_program_is_not_taken_as_the_lock(world, is_check):
    world.put({"kind": "Lease", "metadata": {"name": NAMES.lock, "namespace": "db"}, "spec": {"holderIdentity": "app"}})
    with refused("foreign_object", untouched=world):
        run_once(world, options={"image": NEWER}, check=is_check)


def test_many_statements_share_one_request_for_the_pause(clock):
    client = Mock(get=Mock(return_value=None))
    guard = Guard(client, NAMES, ModuleCall())
    for _statement in range(100):
        guard.check_cheaply()
    assert client.get.call_count == 1
