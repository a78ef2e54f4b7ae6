# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for tests of backups: a cluster to back up, and another one to restore into.

They give the product's code sessions to local processes, without Kubernetes in between.
"""

from __future__ import annotations

import contextlib
import itertools
import random
import threading
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import changed_rows, periods, table_csv
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format.backup_files import (
    Backup,
    mark_as_begun,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.reconnecting_session import RetryingSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import (
    damaged_files,
    history,
    loading,
    restore,
    restore_plan,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import planning, take, unchanged_slices
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import (
    Destination,
    Directory,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.pods import DatabasePod
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.psycopg_session import WireSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.session import Login
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement

from tests.support.background import in_background
from tests.support.local_cluster import Cluster


class LocalAddress(contextlib.AbstractContextManager):
    """A replacement for a port-forward: the address of a local node."""

    error = None

    def __init__(self, address: str) -> None:
        host, _colon, port = address.rpartition(":")
        self.address = (host, int(port))

    def __enter__(self) -> tuple[str, int]:
        return self.address

    def __exit__(self, *_exc: object) -> None:
        pass

    def close_all_connections(self) -> None:
        pass


class ClusterUnderTest:
    """One cluster, with shortcuts for SQL, backups and restores."""

    def __init__(self, cluster: Cluster, statement_timeout: int = 60) -> None:
        self.cluster, self.statement_timeout = cluster, statement_timeout
        self.stand_in = "stand-in" in cluster.cli("sql", "-e", "SHOW BACKUP 'x'").stderr  # it says so in this error

    def require_product(self, feature: str) -> None:
        if self.stand_in:
            pytest.skip(f"the stand-in has no {feature}: `make thorough PART=backups` runs it on the product")

    def port_forward(self, _namespace: str, pod: str, _port: int, *, bind: object = None) -> LocalAddress:
        return LocalAddress(self.cluster.nodes[int(pod)].sql)

    def session(self, number: int, address: str | None = None) -> WireSession:
        started = sorted(each for each, node in self.cluster.nodes.items() if node.starts)  # others are only in --join
        nodes = [each for each in started if self.cluster.nodes[each].sql == address] or started
        target = DatabasePod(str(nodes[number % len(nodes)]), 0, True, True, "kaiwudb", None, None, "")
        return WireSession(self, "", target, Login(database="system"), statement_timeout=self.statement_timeout)  # type: ignore[arg-type]

    def open_retrying_session(self) -> RetryingSession:
        return RetryingSession(self.session)

    def run(self, *statements: str) -> list[dict[str, Any]]:
        """Run statements, and return the rows of the last one."""
        rows: list[dict[str, Any]] = []
        with self.open_retrying_session() as retrying_session:
            for statement in statements:
                rows = retrying_session.run_sql(statement)
        return rows

    def value(self, query: str) -> Any:
        """Return the only value of a query's only row."""
        [row] = self.run(query)
        [value] = row.values()
        return value

    def create_database(self, name: str, *tables: str, rows: int = 130) -> None:
        """Create a database with tables that have the rows (1, 'row 1'), (2, 'row 2') and so on."""
        self.run(f"CREATE DATABASE {name}")
        for table in tables:
            self.run(
                f"CREATE TABLE {name}.{table} (id INT8 PRIMARY KEY, text STRING)",
                f"INSERT INTO {name}.{table} SELECT i, 'row ' || i::STRING FROM generate_series(1, {rows}) AS g(i)",
            )

    @contextlib.contextmanager
    def writing(self, turn: Callable[..., object], workers: Iterable[int]) -> Iterator[list[str]]:
        """Let each worker repeat `turn(run, worker, chance)` in a session of its own. Yield the errors so far.

        `run` runs a statement, and `chance` is the worker's random generator. After an error it opens a new session.
        """
        failures: list[str] = []

        def write(worker: int, over: threading.Event) -> None:
            chance = random.Random(worker)
            while not over.is_set():
                try:
                    with self.session(worker) as session:
                        while not over.is_set():
                            turn(lambda text: session.run(Statement(0, text), None), worker, chance)
                except SqlError as error:
                    failures.append(str(error))

        with in_background(*(partial(write, worker) for worker in workers)):
            yield failures

    def back_up(self, place: Destination, say: Callable[[str], None] = print, **wanted: Any) -> Backup:
        asked = planning.BackupRequest({"name": "orders", "namespace": "shop"}, **wanted)
        with self.open_retrying_session() as retrying_session:
            backup, begun = planning.plan_backup(retrying_session, asked, place)
        if not begun:
            mark_as_begun(place, backup)
        return take.save_planned_backup(self.session, place, backup, 2, say, say)

    def restore(self, place: Destination, backup: Backup, **wanted: Any) -> list[loading.TableComparison]:
        plan = restore_plan.plan_restore(
            backup, wanted.get("databases"), wanted.get("tables"), wanted.get("include", ())
        )
        damaged_files.refuse_damaged_files(place, plan, 2, print)
        return list(restore.restore_backup(self.session, place, plan, 2, print, wanted.get("accept", False)).tables)

    def open_without_history(self, place: Destination, backup: Backup, **names: str) -> restore_plan.RestorePlan:
        """Do the first half of a rebuild, with new names for the databases."""
        plan = replace(restore_plan.plan_restore(backup, names, None, ()), history_later=True)
        damaged_files.refuse_damaged_files(place, plan, 2, print)
        restore.restore_backup(self.session, place, plan, 2, print)
        return plan

    def load_history(self, place: Destination, plan: restore_plan.RestorePlan, *earlier: Any) -> history.Position:
        rows = history.History(loading.TableLoader(self.session, place, plan.backup, 2, print), plan, *earlier)
        rows.load(lambda: None)
        return rows.position


def start_cluster(kwbase: Path, root: Path, *nodes: int) -> Iterator[ClusterUnderTest]:
    """Start a cluster with these node numbers, and stop it at the end."""
    with Cluster(kwbase, root) as cluster:
        cluster.form(*nodes)
        yield ClusterUnderTest(cluster)


@pytest.fixture(scope="module")  # the stand-in gets slower with every row that earlier tests have left
def live(kwbase: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[ClusterUnderTest]:
    yield from start_cluster(kwbase, tmp_path_factory.mktemp("live"), 1, 2, 3)


@pytest.fixture(scope="module")
def other(kwbase: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[ClusterUnderTest]:
    yield from start_cluster(kwbase, tmp_path_factory.mktemp("other"), 1, 2, 3)


@pytest.fixture
def alone(kwbase: Path, tmp_path: Path) -> Iterator[ClusterUnderTest]:
    """Start a cluster with one node, because some builds of the database support time series only there."""
    yield from start_cluster(kwbase, tmp_path / "alone", 1)


@pytest.fixture
def place(tmp_path: Path) -> Directory:
    return Directory(str(tmp_path / "backups"))


@pytest.fixture(autouse=True)
def use_small_slices(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 50)
    monkeypatch.setattr(periods, "PARTS_PER_INDEX", 2)


@pytest.fixture
def small_row_groups(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(changed_rows, "ROWS_PER_GROUP", 2)
    monkeypatch.setattr(unchanged_slices, "_TOLERANCE", 0)  # otherwise all rows of the first minute count as changed


_NUMBERS = itertools.count(1)


@pytest.fixture
def name() -> str:
    """Return the name of a database that no other test uses."""
    return f"d{next(_NUMBERS)}"
