# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Brings one database to the newest version of a folder."""

from __future__ import annotations

import typing as t
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field, replace

from ..._common.call import ModuleCall
from ..._common.errors import Reason, Refusal, TaskError
from ..._common.wording import pluralize
from ..errors import SqlError
from ..objects.change import quote_identifier
from ..psycopg_session import WireSession
from ..run import StatementRequest, find_syntax_error
from . import plan
from .files import Migration, parse_version
from .history import History
from .reach import Namespaces


class Guard(t.Protocol):
    """The guard of the cluster, which belongs to a higher layer."""

    def hold(self) -> AbstractContextManager[None]:
        """Hold the cluster's lock."""

    def check(self) -> None:
        """Raise TaskError if the lock is lost, or the cluster is paused."""

    def check_lock(self) -> None:
        """Raise TaskError if the lock is lost."""


@dataclass
class MigrationRun:
    """The migration of one database."""

    history: History
    open_session: Callable[[], AbstractContextManager[WireSession]]
    build_request: Callable[[Migration], StatementRequest]
    guard: Guard
    call: ModuleCall
    version: str = ""
    applied: list[str] = field(default_factory=list)
    rolled_back: set[str] = field(default_factory=set)  # versions

    def migrate(self, migrations: Sequence[Migration]) -> dict[str, t.Any]:
        """Apply what is pending, and return the module's result. A failure also says which version was reached."""
        with self.open_session() as session:
            records = self.history.read(session)
        self.version = plan.find_version(records or ())
        try:
            pending = plan.list_pending(migrations, records or (), self.history.table)
            self.rolled_back = {record.version for record in records or () if record.is_rolled_back}
            safe = pending
            if self.rolled_back:
                safe = pending[: plan.count_safe_to_apply(pending, records or (), self._read_namespaces())]
            if safe:
                self.guard.check()
                self._check_syntax(safe)
                self._apply_all(safe, must_create_table=records is None)
            if safe != pending:
                raise plan.build_error_after_rollback(pending[len(safe)], self.history.table)
        except (TaskError, SqlError) as error:
            failure = error.to_task_error() if isinstance(error, SqlError) else error
            failure.facts.update(schema_version=self.version, applied=self.applied)
            if self.applied:
                failure.facts.update(changed=True, did=f"applied {pluralize(len(self.applied), 'file')}")
            raise failure from None
        return self._build_result(pending) | {"warnings": plan.warn_of_missing_files(migrations, records or ())}

    def _read_namespaces(self) -> Namespaces:
        names = Namespaces(set(), set())
        with self.open_session() as session:
            for row in session.read_text_rows("SHOW DATABASES"):
                database = str(row["database_name"])
                if row.get("engine_type") == "TIME SERIES":
                    names.series.add(database)
                else:
                    query = f"SELECT schema_name FROM {quote_identifier(database)}.information_schema.schemata"
                    names.relational |= {database, *(str(row["schema_name"]) for row in session.read_text_rows(query))}
        return names

    def _check_syntax(self, pending: Sequence[Migration]) -> None:
        """Let the database parse all statements before the first one runs, so that a typo leaves no half file."""
        with self.open_session() as session:
            for migration in pending:
                for statement in self.build_request(migration).statements:
                    if error := find_syntax_error(session, statement):
                        cause = f"{migration.name}, line {statement.line}: {error.message}"
                        raise Refusal(cause, Reason.SYNTAX, "Correct it, and run again.", resumable=False)

    def _apply_all(self, pending: Sequence[Migration], *, must_create_table: bool) -> None:
        if self.call.check:
            for migration in pending:
                self.call.show(f"pending: {migration.name}")
            return
        with self.guard.hold():
            for migration in pending:
                self.guard.check()
                self.call.show(f"applying {migration.name}")
                self._apply(migration, must_create_table=must_create_table and not self.applied)

    def _apply(self, migration: Migration, *, must_create_table: bool) -> None:
        request = self.build_request(migration)

        def check_before_next_statement(done: int) -> None:
            """Stop for a lost lock. A pause waits for the end of the file, because half of one needs a repair."""
            try:
                if done < len(request.statements):
                    self.guard.check_lock()
            except TaskError as error:
                repair = plan.explain_repair(migration.version, migration.checksum, self.history.table)
                remedy = f"{migration.name} is applied up to statement {done}. {repair}"
                raise TaskError(error.why, error.reason, remedy, changed=True, resumable=False) from None

        with self.open_session() as session:  # a file's USE and SET must not reach the next file
            if must_create_table:
                self.history.create(session)
            if migration.version in self.rolled_back:
                self.history.forget_rolled_back(session, migration)
            self.history.apply(
                session, migration, replace(request, on_commit=check_before_next_statement), self.call.who
            )
        self.version = max(self.version, migration.version, key=parse_version)
        self.applied.append(migration.name)

    def _build_result(self, pending: Sequence[Migration]) -> dict[str, t.Any]:
        verb = "would apply" if self.call.check else "applied"
        did = f"{verb} {pluralize(len(pending), 'file')}" if pending else ""
        return {
            "changed": bool(pending),
            "msg": f"{did or 'nothing to do'}; the version is {self.version or 'none'}",
            "did": did,
            "schema_version": self.version,
            "applied": self.applied,
            "pending": [migration.name for migration in pending[len(self.applied) :]],
        }
