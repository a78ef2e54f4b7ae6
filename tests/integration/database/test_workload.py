# SPDX-License-Identifier: GPL-3.0-or-later
"""The workload finds lost and damaged rows.

A dictionary stands in for the database and can lose, damage and refuse rows.
"""

import itertools
import re
import socket
import threading
import time

import psycopg
import pytest

from tests.support.workload.client import Session
from tests.support.workload.run import Options, Workload

pytestmark = pytest.mark.subjects("simulator")


class Database:
    """A database of dictionaries. `failures` yields for each statement whether it fails."""

    def __init__(self):
        self.tables = {}
        self.failures = iter(())
        self.unreadable = set()

    def session(self, *_):
        """Replace the class Session."""
        return self

    def drop(self):
        """Do nothing."""

    def execute(self, statement, arguments=None):
        """Run the kinds of statements that the workload sends."""
        if statement.startswith("create"):
            return []
        if next(self.failures, False):
            raise psycopg.OperationalError("server is shutting down")
        table = re.findall(r"\w+\.t\d\d", statement)[0]
        kept = self.tables.setdefault(table, {})
        if statement.startswith(("upsert", "insert")):
            key, payload, checksum, *_device = arguments or ()
            kept[key] = (key, payload, checksum)
            return []
        if table in self.unreadable:
            raise psycopg.OperationalError("range unavailable")
        return [kept[arguments[0]]] if arguments and arguments[0] in kept else [] if arguments else list(kept.values())


def run_workload(database, before_search=lambda: None):
    """Let one connection write 100 rows, and return the summary."""
    workload = Workload(Options(["nowhere"], connections=1, rate=2000, verify_seconds=0.5), database.session)
    workload.start()
    assert workload.await_rows(100, 10)
    workload.stopped.set()
    time.sleep(0.05)
    before_search()
    return workload.finish()


def test_workload_reads_and_writes_all_tables_of_a_healthy_database_and_loses_no_row():
    database = Database()
    summary = run_workload(database)
    assert summary.exit_code == 0
    assert summary.rows.acknowledged == sum(map(len, database.tables.values()))
    assert len(database.tables) == 12
    assert summary.phases[0].reads > 0


def test_missing_and_damaged_rows_count_as_lost():
    """One row is deleted, one has a wrong payload, and one has the content of another key."""
    database = Database()

    def damage_three_rows():
        table = database.tables["workload.t00"]
        first, second, third = list(table)[:3]
        _key, payload, checksum = table[second]
        del table[first]
        table[second] = (second, "other", checksum)
        table[third] = (third, payload, checksum)

    summary = run_workload(database, damage_three_rows)
    assert (len(summary.rows.missing), len(summary.rows.wrong), summary.rows.lost) == (1, 2, 3)
    assert summary.exit_code == 1


def test_rows_of_an_unreadable_table_count_as_lost():
    database = Database()
    summary = run_workload(database, lambda: database.unreadable.add("workload.t03"))
    assert summary.rows.unreadable_rows == len(database.tables["workload.t03"]) > 0
    assert (list(summary.rows.unreadable), summary.exit_code) == (["workload.t03"], 1)


@pytest.mark.parametrize(("failures_in_a_row", "retries_fail"), [(1, False), (2, True)])
def test_failed_retries_are_counted_separately_and_their_rows_are_not_lost(failures_in_a_row, retries_fail):
    database = Database()
    database.failures = itertools.cycle([True] * failures_in_a_row + [False] * 8)
    summary = run_workload(database, lambda: setattr(database, "failures", iter(())))
    [phase] = summary.phases
    assert phase.first_attempts_failed >= 10
    assert bool(phase.retries_failed) is retries_fail
    assert (summary.rows.acknowledged, summary.rows.lost) == (phase.acknowledged, 0)


def test_statement_on_a_server_that_does_not_answer_ends_after_its_timeout():
    with socket.create_server(("127.0.0.1", 0)) as server:
        threading.Thread(target=accept_and_hang, args=(server,), daemon=True).start()
        began = time.monotonic()
        with pytest.raises(psycopg.OperationalError):
            Session([f"127.0.0.1:{server.getsockname()[1]}"], 1.0).execute("select 1")
        assert time.monotonic() - began < 4


def accept_and_hang(server):
    """Complete the login like a PostgreSQL server, but answer no statement."""
    client, _address = server.accept()
    client.recv(4096)
    client.sendall(b"R\0\0\0\x08\0\0\0\0" + b"Z\0\0\0\x05I")
    client.recv(4096)
    time.sleep(8)
