# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Applies a migration, and keeps its record in a table of the database."""

from __future__ import annotations

import typing as t
from collections.abc import Sequence
from dataclasses import dataclass, replace

from ..._common.errors import InputError, Reason, TaskError
from ..._common.log import suppress
from ..errors import SqlError
from ..objects.change import quote_identifier
from ..psycopg_session import WireSession
from ..run import StatementReport, StatementRequest, run_request_in_session
from . import plan
from .files import Migration, parse_version

TABLE = "kaiwudb_migrations"
_COLUMNS = (
    "version STRING PRIMARY KEY, file STRING NOT NULL, checksum STRING NOT NULL, statements_done INT8 NOT NULL, "
    "applied_by STRING NOT NULL, session_id STRING NOT NULL, started_at TIMESTAMPTZ NOT NULL, finished_at TIMESTAMPTZ"
)
_BEGIN = "INSERT INTO {} VALUES (%s, %s, %s, 0, %s, %s, now(), NULL)"
# A schema change goes on as a job after these failures of its statement.
_MAY_GO_ON = (Reason.STATEMENT_TIMEOUT, Reason.TIMEOUT, Reason.CONNECTION, Reason.DRAINING)
_ROLLED_BACK = "rollback"  # in place of the id of a session
_COMMITTED_WITHOUT_SCHEMA_CHANGE = "XXA00"


@dataclass(frozen=True)
class History:
    """The table with the migrations that a database has got."""

    database: str

    @property
    def table(self) -> str:
        return f"{quote_identifier(self.database)}.public.{TABLE}"

    def read(self, session: WireSession) -> list[plan.Record] | None:
        """Return the records in their order; None if the table does not exist yet."""
        engines = {row["database_name"]: row.get("engine_type") for row in session.read_text_rows("SHOW DATABASES")}
        if engines.get(self.database, "TIME SERIES") == "TIME SERIES":
            problem = f"{self.database!r} is no existing relational database, which the table {TABLE} needs"
            raise InputError("database", f"{problem}; leave it out, and write USE or full names in the files")
        tables = session.read_text_rows(f"SHOW TABLES FROM {quote_identifier(self.database)}.public")
        if all(row["table_name"] != TABLE for row in tables):
            return None
        rows = self._read_rows(session)
        ended = {row["session_id"] for row in rows if row["finished_at"] is None}
        if ended:
            query = "SELECT session_id FROM kwdb_internal.cluster_sessions"
            ended -= {row["session_id"] for row in session.read_text_rows(query)}
            rows = self._read_rows(session)  # a session may just have ended with success
        records = [
            plan.Record(
                version=row["version"],
                file=row["file"],
                checksum=row["checksum"],
                statements_done=row["statements_done"],
                is_finished=row["finished_at"] is not None,
                applied_by=row["applied_by"],
                is_running=row["finished_at"] is None and row["session_id"] not in ended,
                is_rolled_back=_is_rolled_back(row),
            )
            for row in rows
        ]
        return sorted(records, key=lambda record: parse_version(record.version))

    def _read_rows(self, session: WireSession) -> list[dict[str, t.Any]]:
        return session.run_internal_sql(f"SELECT * FROM {self.table}").rows or []

    def create(self, session: WireSession) -> None:
        session.run_internal_sql(f"CREATE TABLE IF NOT EXISTS {self.table} ({_COLUMNS})")

    def record_as_rolled_back(self, session: WireSession, rows: Sequence[t.Mapping[str, t.Any]]) -> list[str]:
        """Add those rows of a newer table that this one lacks, as unfinished. Return the files of all such records."""
        self.create(session)
        known = {row["version"] for row in self._read_rows(session)}
        for row in rows:
            if row["version"] not in known:
                self._write(
                    session, _BEGIN, [row["version"], row["file"], row["checksum"], row["applied_by"], _ROLLED_BACK]
                )
        return sorted((row["file"] for row in self._read_rows(session) if _is_rolled_back(row)), key=parse_version)

    def apply(self, session: WireSession, migration: Migration, request: StatementRequest, who: str) -> None:
        """Run a file's statements, unless another run has begun them. Raise TaskError if one fails."""

        def record_progress(count: int) -> None:
            self._write(session, "UPDATE {} SET statements_done = %s WHERE version = %s", [count, migration.version])
            if request.on_commit:
                request.on_commit(count)

        self._claim(session, migration, who)
        try:
            run_request_in_session(session, replace(request, on_commit=record_progress), StatementReport())
            finish = "UPDATE {} SET statements_done = %s, finished_at = now() WHERE version = %s"
            self._write(session, finish, [len(request.statements), migration.version])
        except SqlError as error:
            failure = error.to_task_error()
            is_released = _has_left_nothing(error) and self._release(session, migration)
            remedy = "It is not recorded as applied. Correct it, and run again."
            if not is_released:
                remedy = f"It is half applied. {plan.explain_repair(migration.version, migration.checksum, self.table)}"
            raise TaskError(f"{migration.name}: {error}", error.reason, remedy, **failure.facts) from None

    def forget_rolled_back(self, session: WireSession, migration: Migration) -> None:
        self._write(session, "DELETE FROM {} WHERE version = %s AND session_id = %s", [migration.version, _ROLLED_BACK])

    def _claim(self, session: WireSession, migration: Migration, who: str) -> None:
        [own] = session.read_text_rows("SHOW session_id")
        values = [migration.version, migration.name, migration.checksum, who, own["session_id"]]
        try:
            self._write(session, _BEGIN, values)
        except SqlError as error:
            if error.reason == Reason.CONSTRAINT:
                raise plan.build_refusal_for_other_run(migration.name) from None
            raise

    def _release(self, session: WireSession, migration: Migration) -> bool:
        """Delete a file's record, and return whether that was possible."""
        with suppress(SqlError):
            session.rollback()
            self._write(session, "DELETE FROM {} WHERE version = %s", [migration.version])
            return True
        return False

    def _write(self, session: WireSession, statement: str, values: Sequence[object]) -> None:
        session.run_internal_sql(statement.format(self.table.replace("%", "%%")), values)


def _is_rolled_back(row: t.Mapping[str, t.Any]) -> bool:
    return row["finished_at"] is None and row["session_id"] == _ROLLED_BACK


def _has_left_nothing(error: SqlError) -> bool:
    """Return whether a file's failure has certainly left the schema as it was."""
    if error.kept_statements or error.is_partly_applied or error.may_have_run or error.statement is None:
        return False
    return error.reason not in _MAY_GO_ON and error.sqlstate != _COMMITTED_WITHOUT_SCHEMA_CHANGE
