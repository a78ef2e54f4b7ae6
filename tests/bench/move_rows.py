# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Moves the rows of one database with the collection in PYTHONPATH, and prints its costs as JSON. Also runs with 1.5.

usage: move_rows.py ADDRESS FOLDER backup|restore|rebuild|rollback DATABASE
"""

import json
import re
import sys
import time
from contextlib import nullcontext
from dataclasses import replace
from functools import partial
from pathlib import Path
from types import SimpleNamespace

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import backup_files
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.reconnecting_session import RetryingSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import (
    history,
    loading,
    restore,
    restore_plan,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import planning, take
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.pods import DatabasePod
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.psycopg_session import WireSession, import_psycopg
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.session import Login

SESSIONS = 2


def open_session(address, *_choice):
    client = SimpleNamespace(port_forward=lambda *_pod, **_how: nullcontext(address.split(":")))
    target = DatabasePod("node", 0, True, True, "", None, None, "")
    return WireSession(client, "", target, Login(database="system"), statement_timeout=1800)


def back_up(connect, place, database):
    request = planning.BackupRequest({"name": "bench", "namespace": "bench"}, (database,))
    with RetryingSession(connect) as session:
        backup, _is_begun = planning.plan_backup(session, request, place)
    backup_files.mark_as_begun(place, backup)
    take.save_planned_backup(connect, place, backup, SESSIONS, print, sys.exit)


def load(connect, place, way, database):
    backup = backup_files.read_backup(place, backup_files.list_backups(place).backups[0].folder)
    plan = restore_plan.plan_restore(backup, {backup.catalogue.databases[0].name: database}, None, ())
    plan = replace(plan, history_later=way != "restore")
    assert not restore.restore_backup(connect, place, plan, SESSIONS, print).unfinished
    if way == "rollback":  # it differs from a rebuild only in these arguments
        history.load_missing_rows = partial(history.load_missing_rows, replaces_until=1.0, expired_until=1.0)
    if plan.history_later:
        rows = history.History(loading.TableLoader(connect, place, backup, SESSIONS, print), plan)
        rows.load(lambda: None)
        assert not rows.position.failed, rows.position.failed


def main(address, folder, way, database):
    import_psycopg()
    began = time.process_time()
    if way == "backup":
        back_up(partial(open_session, address), Directory(folder), database)
    else:
        load(partial(open_session, address), Directory(folder), way, database)
    [peak] = re.findall(r"VmHWM:\s+(\d+)", Path("/proc/self/status").read_text())
    print(json.dumps({"client": time.process_time() - began, "MiB": int(peak) / 1024}))


if __name__ == "__main__":
    main(*sys.argv[1:])
