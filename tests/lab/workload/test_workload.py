# SPDX-License-Identifier: GPL-3.0-or-later
"""The workload finds lost and damaged rows.

A dictionary stands in for the database and can lose, damage and refuse rows.
"""

import json
import re
import socket
import threading
import time

import psycopg
import pytest

from workload.client import Session, Watchdog
from workload.control import Control, ask
from workload.run import Options, Workload
from workload.stats import Recorder


class Database:
    """A database of dictionaries. `fail` decides whether the next statement fails."""

    def __init__(self):
        self.tables = {}
        self.fail = lambda: False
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
        if self.fail():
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


def run_two_phases(database, between=lambda: None, **options):
    """Run the workload for two short phases. `between` is called after the last write and before the search."""
    settings = {"rate": 2000.0, "read_share": 0.0, "verify_seconds": 0.5} | options
    workload = Workload(Options(["nowhere"], **settings), database.session)  # type: ignore[arg-type]
    workload.start()
    assert workload.await_rows(100, 10)
    workload.phase("second")
    assert workload.await_rows(100, 10)
    workload.stopped.set()
    time.sleep(0.05)
    between()
    return workload.finish()


def test_workload_finds_no_lost_rows_in_a_healthy_database():
    """Every acknowledged row is found; both phases are reported; the rows are spread over all tables."""
    database = Database()
    summary = run_two_phases(database, read_share=0.3)
    assert summary.exit_code == 0
    assert [phase.name for phase in summary.phases] == ["start", "second"]
    assert summary.rows.sound == summary.rows.acknowledged == sum(map(len, database.tables.values())) >= 200
    assert len(database.tables) == 12
    assert sum(phase.reads for phase in summary.phases) > 0


def test_missing_and_damaged_rows_count_as_lost():
    """One row is deleted, one has a wrong payload, and one has the content of another key. All three count as lost."""
    database = Database()

    def damage_three_rows():
        first, second, third = (next(iter(table.items())) for table in list(database.tables.values())[:3])
        database.tables[list(database.tables)[0]].pop(first[0])
        database.tables[list(database.tables)[1]][second[0]] = (second[0], "other", second[1][2])
        database.tables[list(database.tables)[2]][third[0]] = (third[0], *second[1][1:])

    summary = run_two_phases(database, damage_three_rows)
    assert (len(summary.rows.missing), len(summary.rows.wrong), summary.rows.lost) == (1, 2, 3)
    assert summary.exit_code == 1


def test_rows_of_an_unreadable_table_count_as_lost():
    database = Database()
    summary = run_two_phases(database, lambda: database.unreadable.add("workload.t03"))
    assert summary.rows.unreadable_rows == len(database.tables["workload.t03"]) > 0
    assert (list(summary.rows.unreadable), summary.exit_code) == (["workload.t03"], 1)


def test_failed_attempts_and_retries_are_counted_separately():
    """Every tenth attempt fails, but not its retry."""
    database = Database()
    numbers = iter(range(10**9))
    database.fail = lambda: next(numbers) % 10 == 0
    summary = run_two_phases(database, connections=1, verify_seconds=30.0)
    assert sum(phase.first_attempts_failed for phase in summary.phases) >= 10
    assert sum(phase.retries_failed for phase in summary.phases) == 0


def test_write_that_failed_twice_does_not_count_as_acknowledged():
    """Such a row may exist or not, so it does not count as lost."""
    database = Database()
    numbers = iter(range(10**9))
    database.fail = lambda: next(numbers) % 10 in (0, 1)
    summary = run_two_phases(database, lambda: setattr(database, "fail", lambda: False), connections=1)
    assert sum(phase.retries_failed for phase in summary.phases) > 0
    assert summary.rows.lost == 0
    assert summary.rows.acknowledged == sum(phase.acknowledged for phase in summary.phases)


def test_write_outage_that_spans_two_phases_is_counted_in_both():
    """A gap counts in the phase in which it begins, and with its whole length in the phase in which it ends."""
    recorder = Recorder("first", 0.0)
    recorder.acknowledged(1.0)
    recorder.switch("second", 4.0)
    recorder.acknowledged(6.0)
    recorder.acknowledged(6.5)
    phases = recorder.finish(7.0)
    assert [(phase.name, phase.longest_gap, phase.acknowledged) for phase in phases] == [
        ("first", 3.0, 1), ("second", 5.0, 2),
    ]  # fmt: skip


def test_phase_command_starts_a_new_workload_phase(tmp_path):
    """`phase` returns the figures of the previous phase. An unknown command is an error."""
    workload = Workload(Options(["nowhere"], rate=2000.0, ledger=tmp_path / "ledger"), Database().session)  # type: ignore[arg-type]
    control = Control(workload, tmp_path / "socket")
    workload.start()
    assert workload.await_rows(20, 10)
    ended = ask(tmp_path / "socket", {"command": "phase", "name": "upgrade"})["ended"]
    assert ended["name"] == "start" and ended["acknowledged"] >= 20  # type: ignore[index]
    assert ask(tmp_path / "socket", {"command": "status"})["running"]["name"] == "upgrade"  # type: ignore[index]
    assert "error" in ask(tmp_path / "socket", {"command": "phases"})
    ask(tmp_path / "socket", {"command": "stop"})
    summary = workload.finish()
    control.close()
    ledger = [json.loads(line) for line in (tmp_path / "ledger").read_text().splitlines()]
    assert len(ledger) == summary.rows.acknowledged


def test_statement_on_a_server_that_does_not_answer_ends_after_its_timeout():
    watchdog = Watchdog()
    with socket.create_server(("127.0.0.1", 0)) as server:
        threading.Thread(target=lambda: accept_and_hang(server), daemon=True).start()
        session = Session([f"127.0.0.1:{server.getsockname()[1]}"], 1.0, watchdog)
        began = time.monotonic()
        with pytest.raises(psycopg.OperationalError):
            session.execute("select 1")
        assert time.monotonic() - began < 4
    watchdog.close()


def accept_and_hang(server):
    """Complete the login like a PostgreSQL server, but answer no statement."""
    client, _ = server.accept()
    client.recv(4096)
    client.sendall(b"R\0\0\0\x08\0\0\0\0" + b"Z\0\0\0\x05I")
    client.recv(4096)
    time.sleep(8)
