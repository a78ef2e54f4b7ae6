# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The benchmark of migrations. It needs the real database."""

from __future__ import annotations

from functools import partial
from pathlib import Path
from statistics import median

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.run import (
    StatementReport,
    StatementRequest,
    run_request_in_session,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.script import read_statements

from tests.bench.backups import connect, require_product, time_of
from tests.bench.bench import Bench
from tests.bench.table import Figure
from tests.integration.backup.conftest import ClusterUnderTest
from tests.support.local_cluster import Cluster
from tests.support.sql.migrations import migrate, write_files

STATEMENTS, ROUNDS = 500, 5


def migration(bench: Bench) -> list[Figure]:
    """Compare 500 statements as a migration with the same as a file."""
    folder = bench.home / "migrations"
    text = "".join(f"INSERT INTO defaultdb.numbers VALUES ({number});\n" for number in range(STATEMENTS))
    rounds = []
    with Cluster(require_product(), bench.home / "migration") as cluster:
        cluster.form(1)
        node = connect(cluster)
        node.run("CREATE TABLE defaultdb.numbers (k INT)")
        for version in range(1, ROUNDS + 1):
            write_files(folder, **{f"V{version}": text})
            as_file = time_of(partial(_run_file, node, folder / f"V{version}.sql"))
            rounds.append({"file": as_file, "migration": time_of(partial(migrate, node, folder))})
        assert node.value("SELECT count(*) FROM defaultdb.numbers") == 2 * ROUNDS * STATEMENTS
    ratio = median(times["migration"] / times["file"] for times in rounds)
    what = f"{STATEMENTS} statements as a migration: time, × the same as a file"
    return [Figure("migration", what, ratio, "≤", 2, raw={"rounds": rounds})]


def _run_file(node: ClusterUnderTest, path: Path) -> None:
    with node.session(0) as session:
        run_request_in_session(session, StatementRequest(read_statements(None, str(path))), StatementReport())


ROWS = {"migration": migration}
