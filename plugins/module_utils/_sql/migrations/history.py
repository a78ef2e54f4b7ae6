# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Applies a migration, and keeps its record in a table of the database."""

from __future__ import annotations

import time
import typing as t
from collections.abc import Sequence
from dataclasses import dataclass, replace

from ..._common.errors import InputError, Reason, TaskError
from ..._common.log import suppress
from ..errors import SqlError
from ..objects.change import quote_identifier
from ..psycopg_session import WireSession
from ..run import StatementReport, StatementRequest, run_request_in_session
from . import flyway, plan
from .existing_tables import Table
from .files import REPEATABLE, Migration, rank_version
from .namespaces import Namespaces

TABLE = "kaiwudb_migrations"
_COLUMNS = (
    "version STRING PRIMARY KEY, file STRING NOT NULL, checksum STRING NOT NULL, statements_done INT8 NOT NULL, "
    "applied_by STRING NOT NULL, session_id STRING NOT NULL, started_at TIMESTAMPTZ NOT NULL, finished_at TIMESTAMPTZ"
)
_BEGIN = "INSERT INTO {} VALUES (%s, %s, %s, 0, %s, %s, now(), NULL)"
_PROGRESS = "UPDATE {} SET statements_done = %s WHERE version = %s"
_FINISH = "UPDATE {} SET statements_done = %s, finished_at = now() WHERE version = %s"
_TABLES = (
    "SELECT table_catalog, table_schema, table_name FROM {}.information_schema.tables "
    "WHERE table_type LIKE '%TABLE' AND table_catalog <> 'system'"
)
_PROGRESS_SHARE = 0.2  # of a file's time, at most
# A schema change goes on as a job after these failures of its statement.
_MAY_GO_ON = (Reason.STATEMENT_TIMEOUT, Reason.TIMEOUT, Reason.CONNECTION, Reason.DRAINING)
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
        records = [convert_row(row) for row in rows]
        records = [replace(item, is_running=not item.is_finished and item.session_id not in ended) for item in records]
        return sorted(records, key=lambda record: rank_version(record.version))

    def _read_rows(self, session: WireSession) -> list[dict[str, t.Any]]:
        return session.run_internal_sql(f"SELECT * FROM {self.table}").rows or []

    def read_flyway(self, session: WireSession) -> dict[str, list[plan.Record]]:
        """Return Flyway's records by their schema. Each schema may have a table of them."""
        return {
            table.schema: flyway.convert_rows(session.read_text_rows(f"SELECT * FROM {quote_identifier(*table)}"))
            for table in list_tables(session, self.database)
            if table.name == flyway.TABLE
        }

    def create(self, session: WireSession) -> None:
        session.run_internal_sql(f"CREATE TABLE IF NOT EXISTS {self.table} ({_COLUMNS})")

    def exchange(self, session: WireSession, *, old: Sequence[plan.Record], new: Sequence[plan.Record]) -> None:
        """Delete and add records, all or none. Raise Refusal if another run has written one since `old` was read."""
        session.begin()
        try:
            for record in old:
                delete = "DELETE FROM {} WHERE version = %s AND session_id = %s"
                self._write(session, delete, [record.version, record.session_id])
            for record in new:
                values = [record.version, record.file, record.checksum, record.applied_by, record.session_id]
                self._write(session, _BEGIN, values)
                if record.is_finished:
                    self._write(session, _FINISH, [record.statements_done, record.version])
            session.commit()
        except SqlError as error:
            with suppress(SqlError):
                session.rollback()
            if error.reason == Reason.CONSTRAINT:
                raise plan.build_refusal_for_other_run(new[0].file) from None
            raise

    def record_as_rolled_back(self, session: WireSession, newer: Sequence[plan.Record]) -> list[str]:
        """Add those records of a newer table that this one lacks, as unfinished. Return the files of all such records."""
        self.create(session)
        known = {row["version"]: convert_row(row) for row in self._read_rows(session)}
        for record in newer:
            old = known.get(record.version)
            if not old or (record.version.startswith(REPEATABLE) and old.checksum != record.checksum):
                known[record.version] = replace(record, is_finished=False, session_id=plan.ROLLED_BACK)
                self.exchange(session, old=[old] if old else [], new=[known[record.version]])
        return [known[version].file for version in sorted(known, key=rank_version) if known[version].is_rolled_back]

    def apply(
        self,
        session: WireSession,
        migration: Migration,
        request: StatementRequest,
        who: str,
        earlier: Sequence[plan.Record] = (),
    ) -> None:
        """Run a file's statements, unless another run has begun them. Raise TaskError if one fails.

        `earlier` has the file's record if it runs again.
        """
        [own] = session.read_text_rows("SHOW session_id")
        claim = plan.Record(
            migration.version, migration.name, migration.checksum, 0, False, who, session_id=str(own["session_id"])
        )
        progress_due = time.monotonic()

        def record_progress(count: int) -> None:
            """Note the count now and then. It only guides a repair; the unfinished record prevents a repetition."""
            nonlocal progress_due
            if (began := time.monotonic()) >= progress_due:
                self._write(session, _PROGRESS, [count, migration.version])
                progress_due = began + (time.monotonic() - began) / _PROGRESS_SHARE
            if request.on_commit:
                request.on_commit(count)

        self.exchange(session, old=earlier, new=[claim])
        try:
            run_request_in_session(session, replace(request, on_commit=record_progress), StatementReport())
            self._write(session, _FINISH, [len(request.statements), migration.version])
        except SqlError as error:
            repair = plan.explain_repair(migration.version, migration.checksum, self.table)
            remedy = f"The file is half applied. {repair}"
            with suppress(SqlError):
                session.rollback()
                if _has_left_nothing(error):
                    self.exchange(session, old=[claim], new=[record for record in earlier if record.is_finished])
                    remedy = "It is not recorded as applied. Correct it, and run again."
                elif error.kept_statements:
                    self._write(session, _PROGRESS, [error.kept_statements, migration.version])
            failure = migration.placeholders.mask(error).to_task_error()
            raise TaskError(f"{migration.name}: {failure.why}", error.reason, remedy, **failure.facts) from None

    def _write(self, session: WireSession, statement: str, values: Sequence[object]) -> None:
        session.run_internal_sql(statement.format(self.table.replace("%", "%%")), values)


def convert_row(row: t.Mapping[str, t.Any]) -> plan.Record:
    return plan.Record(
        version=row["version"],
        file=row["file"],
        checksum=row["checksum"],
        statements_done=int(row["statements_done"]),
        is_finished=row["finished_at"] is not None,
        applied_by=row["applied_by"],
        session_id=row["session_id"],
    )


def list_tables(session: WireSession, database: str = "") -> list[Table]:
    """Return the users' tables in one database, or in all."""
    rows = session.read_text_rows(_TABLES.format(quote_identifier(database)))
    return sorted(Table(*map(str, row.values())) for row in rows)


def read_namespaces(session: WireSession) -> Namespaces:
    names = Namespaces(set(), set())
    for row in session.read_text_rows("SHOW DATABASES"):
        database = str(row["database_name"])
        if row.get("engine_type") == "TIME SERIES":
            names.series.add(database)
        else:
            query = f"SELECT schema_name FROM {quote_identifier(database)}.information_schema.schemata"
            names.relational |= {database, *(str(row["schema_name"]) for row in session.read_text_rows(query))}
    return names


def _has_left_nothing(error: SqlError) -> bool:
    """Return whether a file's failure has certainly left the schema as it was."""
    if error.kept_statements or error.is_partly_applied or error.may_have_run or error.statement is None:
        return False
    return error.reason not in _MAY_GO_ON and error.sqlstate != _COMMITTED_WITHOUT_SCHEMA_CHANGE
