# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Runs migrations on a local node, without Kubernetes."""

from contextlib import contextmanager
from unittest.mock import MagicMock

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.migrations import files
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.migrations.history import History
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.migrations.placeholders import Placeholders
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.migrations.run import MigrationRun
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.run import StatementRequest

FLYWAY_COLUMNS = (
    "installed_rank INT PRIMARY KEY, version STRING, description STRING, type STRING, script STRING, checksum INT, "
    "installed_by STRING, installed_on TIMESTAMP, execution_time INT, success BOOL"
)


def write_files(folder, **texts):
    folder.mkdir(exist_ok=True)
    for name, text in texts.items():
        (folder / f"{name}.sql").write_text(text)


def list_statements_of_flyway(database, version, text):
    """Return the statements with which Flyway would apply and record a file."""
    row = f"{version}, '{version}', '', 'SQL', 'V{version}.sql', {files.compute_flyway_checksum(text)}, 'bob', now(), 1, true"
    table = f"{database}.flyway_schema_history"
    return [
        f"CREATE TABLE IF NOT EXISTS {table} ({FLYWAY_COLUMNS})",
        *text.split(";"),
        f"INSERT INTO {table} VALUES ({row})",
    ]


def migrate(node, folder, database="defaultdb", *, baseline="", placeholders=None, check_lock=bool, **call):
    @contextmanager
    def open_session():
        with node.session(0) as session:
            session.run_internal_sql(f"USE {database}")
            yield session

    def build_request(migration):
        return StatementRequest(migration.read_statements())

    guard = MagicMock(check_lock=check_lock)
    run = MigrationRun(History(database), open_session, build_request, guard, ModuleCall("ann", **call), baseline)
    return run.migrate(files.read_folder(str(folder), Placeholders.parse(placeholders or {})))
