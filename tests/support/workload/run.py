# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the workload: threads that write and read, phases, and the final search for every acknowledged row."""

from __future__ import annotations

import random
import secrets
import threading
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any

import psycopg

from tests.support.workload import rows
from tests.support.workload.client import Rows, Session, describe_error
from tests.support.workload.stats import Phase, Recorder

READ_SHARE = 0.2


@dataclass(frozen=True)
class Options:
    """Options of a workload.

    Times are in seconds; `rate` is the number of statements per second over all connections.
    """

    addresses: Sequence[str]
    connections: int = 4
    tables: int = 12
    rate: float = 100.0
    statement_seconds: float = 5.0
    setup_seconds: float = 30.0
    verify_seconds: float = 30.0
    max_seconds: float = 1800.0


@dataclass
class Found:
    """The result of the final search. `lost` counts missing and wrong rows, and all rows of tables that cannot be read."""

    acknowledged: int = 0
    missing: list[str] = field(default_factory=list)
    wrong: list[str] = field(default_factory=list)
    unreadable: dict[str, str] = field(default_factory=dict)
    unreadable_rows: int = 0

    @property
    def lost(self) -> int:
        return len(self.missing) + len(self.wrong) + self.unreadable_rows

    def as_dict(self) -> dict[str, object]:
        return {
            "acknowledged": self.acknowledged,
            "lost": self.lost,
            "missing": len(self.missing),
            "wrong": len(self.wrong),
            "in_unreadable_tables": self.unreadable_rows,
            "unreadable_tables": self.unreadable,
            "examples": (self.missing + self.wrong)[:10],
        }


@dataclass
class Summary:
    """The result of a run."""

    phases: list[Phase]
    rows: Found

    @property
    def wrong_reads(self) -> int:
        return sum(len(phase.wrong_reads) for phase in self.phases)

    @property
    def exit_code(self) -> int:
        """1 if rows were lost or wrong, otherwise 0."""
        return int(bool(self.rows.lost or self.wrong_reads))

    def lines(self) -> list[str]:
        """Return the summary as text: one line for each phase, and one for the rows."""
        return [*map(str, self.phases), str(self.rows.as_dict())]


class Workload:
    """A workload in threads of its own. Call `start`, `phase` for each further phase, and `finish`."""

    def __init__(self, options: Options, session: Callable[..., Session] = Session) -> None:
        self.options = options
        self._connect = partial(session, options.addresses, options.statement_seconds)
        self.run = f"{int(time.time()):x}{secrets.token_hex(3)}"
        self.stopped = threading.Event()
        self._recorder = Recorder(time.monotonic())
        self._acknowledged: list[rows.Row] = []
        self._threads: list[threading.Thread] = []
        self._deadline = float("inf")
        self._crash: Exception | None = None

    def start(self) -> None:
        """Create the tables and start the threads. Raise psycopg.Error if that takes longer than setup_seconds."""
        execute_with_retries(self._connect(), rows.schema(self.options.tables), self.options.setup_seconds)
        self._recorder = Recorder(time.monotonic())
        self._deadline = time.monotonic() + self.options.max_seconds
        for worker in range(self.options.connections):
            thread = threading.Thread(target=self._work, args=(worker,), name=f"worker-{worker}", daemon=True)
            self._threads.append(thread)
            thread.start()

    def phase(self, name: str) -> dict[str, Any]:
        """Begin a new phase and return the figures of the previous one."""
        return self._recorder.switch(name, time.monotonic())

    def status(self) -> dict[str, Any]:
        """Return the figures of the current phase."""
        return self._recorder.current()

    def await_rows(self, count: int, seconds: float) -> bool:
        """Wait until the current phase has `count` acknowledged rows. Return False after `seconds`."""
        end = time.monotonic() + seconds
        while self.status()["acknowledged"] < count:
            if time.monotonic() > end or self.stopped.wait(0.1):
                return False
        return True

    def finish(self) -> Summary:
        """Stop the threads and look for every acknowledged row. If a thread has crashed, raise its exception."""
        self.stopped.set()
        for thread in self._threads:
            thread.join(4 * self.options.statement_seconds + 5)
        if self._crash:
            raise self._crash
        return Summary(self._recorder.finish(time.monotonic()), self.search(self.options.verify_seconds))

    def search(self, seconds: float) -> Found:
        """Look for every row that was acknowledged so far. The threads may continue meanwhile."""
        return search_rows(list(self._acknowledged), self._connect(), seconds)

    def _work(self, worker: int) -> None:
        try:
            self._loop(worker)
        except Exception as error:  # otherwise a crashed thread would not be noticed
            self._crash = error
            self.stopped.set()

    def _loop(self, worker: int) -> None:
        source = random.Random(f"{self.run}-{worker}")
        session = self._connect(worker)
        mine: list[rows.Row] = []
        pause = self.options.connections / self.options.rate
        due = time.monotonic() + pause * worker / self.options.connections
        number = 0
        while not self.stopped.wait(max(0.0, due - time.monotonic())):
            if time.monotonic() > self._deadline:
                self.stopped.set()
                break
            due = max(due + pause, time.monotonic() - 1)
            if mine and source.random() < READ_SHARE:
                self._read(session, source.choice(mine))
                continue
            row = rows.make_row(self.run, worker, number, self.options.tables, source)
            number += 1
            if self._execute_with_one_retry(session, *rows.upsert(row)) is not None:
                mine.append(row)
                self._acknowledged.append(row)
                self._recorder.acknowledged(time.monotonic())
        session.drop()

    def _read(self, session: Session, row: rows.Row) -> None:
        answer = self._execute_with_one_retry(session, *rows.select_one(row))
        if answer is not None:
            good = len(answer) == 1 and rows.is_intact(answer[0], row.checksum)  # type: ignore[arg-type]
            self._recorder.read(None if good else row.key)

    def _execute_with_one_retry(self, session: Session, statement: str, arguments: tuple[str, ...]) -> Rows | None:
        """Run a statement, and retry it once on a new connection. Return None if both attempts fail."""
        for retry in (False, True):
            try:
                return session.execute(statement, arguments)
            except psycopg.Error as error:
                self._recorder.failed(describe_error(error), retry=retry)
        return None


def execute_with_retries(session: Session, statements: Iterable[str], seconds: float) -> None:
    """Run statements and retry each until it succeeds, for at most `seconds` in total."""
    end = time.monotonic() + seconds
    for statement in statements:
        while True:
            try:
                session.execute(statement)
                break
            except psycopg.Error:
                if time.monotonic() > end:
                    raise
                time.sleep(0.5)


def search_rows(expected: Iterable[rows.Row], session: Session, seconds: float) -> Found:
    """Read all tables that have acknowledged rows, and compare them with the expected ones.

    Tables that cannot be read are retried until `seconds` are over. Each is tried at least once.
    """
    pending: dict[int, dict[str, str]] = {}
    for row in expected:
        pending.setdefault(row.table, {})[row.key] = row.checksum
    found = Found(acknowledged=sum(map(len, pending.values())))
    end = time.monotonic() + seconds
    while pending:
        for table, wanted in list(pending.items()):
            try:
                compare_rows(wanted, session.execute(rows.select_all(table)), found)
            except psycopg.Error as error:
                found.unreadable[rows.table_name(table)] = describe_error(error)
            else:
                found.unreadable.pop(rows.table_name(table), None)
                del pending[table]
        if time.monotonic() > end:
            break
        time.sleep(0.5 if pending else 0)
    found.unreadable_rows = sum(map(len, pending.values()))
    session.drop()
    return found


def compare_rows(wanted: dict[str, str], answer: Rows, found: Found) -> None:
    """Record the rows of a table that are wrong or missing. `wanted` has the checksums by key."""
    there = {str(row[0]): row for row in answer}
    for key, checksum in wanted.items():
        if key not in there:
            found.missing.append(key)
        elif not rows.is_intact(there[key], checksum):  # type: ignore[arg-type]
            found.wrong.append(key)
