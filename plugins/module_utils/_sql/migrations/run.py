# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Brings one database to the newest version of a folder."""

from __future__ import annotations

import typing as t
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field, replace

from ..._common.call import ModuleCall
from ..._common.errors import Reason, Refusal, TaskError
from ..._common.wording import pluralize
from ..errors import SqlError
from ..objects.change import quote_identifier
from ..psycopg_session import WireSession
from ..run import StatementRequest, find_syntax_error
from ..statements import Statement
from . import first_run, flyway, plan
from .files import Folder, Migration, parse_version
from .history import History, list_tables, read_namespaces

_BATCH_LENGTH = 50_000  # characters that the database parses at once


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
    baseline: str = ""
    version: str = ""
    applied: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    stored: list[plan.Record] | None = None  # the rows of the table before the run; None without a table
    records: list[plan.Record] = field(default_factory=list)  # these, with Flyway's or the baseline
    has_adopted: bool = False  # whether the table has got the difference

    @property
    def adopted(self) -> list[plan.Record]:
        stored = set(self.stored or ())
        return [record for record in self.records if record not in stored]

    def migrate(self, folder: Folder) -> dict[str, t.Any]:
        """Apply what is pending, and return the module's result. A failure also says which version was reached."""
        with self.open_session() as session:
            self.stored = self.history.read(session)
        self.records = list(self.stored or ())
        self.version = plan.find_version(self.records)
        self.warnings += folder.warnings
        try:
            with self.open_session() as session:
                safe = pending = self._plan(session, folder.migrations)
                if any(record.is_rolled_back for record in self.records):
                    safe = pending[: plan.count_safe_to_apply(pending, self.records, read_namespaces(session))]
                self.warnings += plan.check_placeholders(safe)
                for migration in safe:
                    self._check_syntax(session, migration)
            if safe or self.adopted:
                self.guard.check()
                self._apply_all(safe)
            if safe != pending:
                raise plan.build_error_after_rollback(pending[len(safe)], self.history.table)
        except (TaskError, SqlError) as error:
            failure = error.to_task_error() if isinstance(error, SqlError) else error
            failure.facts.update(self._build_facts())
            if self.applied or self.has_adopted:
                failure.facts.update(changed=True, did=self._describe_work(len(self.applied)))
            raise failure from None
        did = self._describe_work(len(pending))
        return self._build_facts() | {
            "changed": bool(did),
            "msg": f"{did or 'nothing to do'}; the version is {self.version or 'none'} in {self.history.database}",
            "did": did,
            "pending": [migration.name for migration in pending[len(self.applied) :]],
        }

    def _plan(self, session: WireSession, migrations: Sequence[Migration]) -> list[Migration]:
        """Complete the records, and return the pending files. Raise Refusal if they must not run."""
        database = self.history.database
        schema = self._add_records_of_flyway(session, migrations)
        files = plan.index_files(migrations)
        is_first_run = not self.stored and not any(item.is_baseline or item.key in files for item in self.records)
        tables = list_tables(session) if is_first_run else []
        existing = first_run.select_tables_in_reach(tables, migrations, database) if tables else []
        self.warnings += first_run.warn_of_other_histories(tables, database)
        if self.baseline:
            self.records = first_run.add_baseline(self.records, self.baseline, self.call.who, has_tables=bool(existing))
            if any(record.file == plan.BASELINE and record.version == self.baseline for record in self.adopted):
                self.warnings += first_run.check_unquoted_baseline(self.baseline, migrations)
        self.version = plan.find_version(self.records)
        self.call.show(f"database {database} has {f'version {self.version}' if self.version else 'no version yet'}")
        self.warnings += plan.warn_of_missing_files(migrations, self.records)
        self.warnings += plan.warn_of_high_baseline(migrations, self.records)
        pending = plan.list_pending(migrations, self.records, self.history.table)
        flyway.refuse_files_without_schema(pending, schema)
        if covered := first_run.select_files_up_to_baseline(pending, self.baseline):
            advice = first_run.explain_unused_baseline(self.records, self.baseline, database)
            first_run.refuse_loss(covered, list_tables(session), database, advice)
            self.warnings.append(advice)
        if tables and self.baseline:
            self.warnings += [f"{loss}." for _file, loss in first_run.iterate_losses(pending, tables, database)]
        elif tables:
            first_run.refuse_loss(pending, tables, database)
            if existing:
                self.warnings.append(first_run.warn_of_tables(existing, database))
        return pending

    def _add_records_of_flyway(self, session: WireSession, migrations: Sequence[Migration]) -> str:
        """Take over the history of this folder, and return the schema in which its files have run."""
        histories = self.history.read_flyway(session)
        if not (schema := flyway.choose_schema(histories, migrations)):
            if any(histories.values()) and not self.records:
                self.warnings.append(f"{flyway.TABLE} has none of this folder's files, so it is not taken over.")
            return "public"
        table = quote_identifier(self.history.database, schema, flyway.TABLE)
        new = {
            record.version: record for record in flyway.select_new(histories[schema], self.records, migrations, table)
        }
        self.records = list(({record.version: record for record in self.records} | new).values())
        return schema

    def _check_syntax(self, session: WireSession, migration: Migration) -> None:
        """Let the database parse all statements before the first one runs, so that a typo leaves no half file."""
        for batch in _iterate_batches(self.build_request(migration).statements):
            if not find_syntax_error(session, Statement(0, "\n;".join(statement.text for statement in batch))):
                continue
            for statement in batch:
                if error := find_syntax_error(session, statement):
                    cause = f"{migration.name}, line {error.line}: {migration.placeholders.mask(error).message}"
                    raise Refusal(cause, Reason.SYNTAX, "Correct it, and run again.", resumable=False)

    def _apply_all(self, pending: Sequence[Migration]) -> None:
        if self.call.check:
            for migration in pending:
                self.call.show(f"pending: {migration.name}")
            return
        for warning in self.warnings:  # Ansible prints them only when the task has ended
            self.call.show(f"warning: {warning}")
        with self.guard.hold():
            if self.records != self.stored:
                self.guard.check()
                self._store_records()
            for migration in pending:
                self.guard.check()
                self.call.show(f"applying {migration.name}")
                self._apply(migration)

    def _store_records(self) -> None:
        with self.open_session() as session:
            if self.stored is None:
                self.history.create(session)
            if (self.history.read(session) or []) != (self.stored or []):
                raise plan.build_refusal_for_other_run("the history")
            self.history.exchange(session, old=list(set(self.stored or ()) - set(self.records)), new=self.adopted)
        self.has_adopted = bool(self.adopted)

    def _apply(self, migration: Migration) -> None:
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

        earlier = [record for record in self.records if record.version == migration.version]
        watched = replace(request, on_commit=check_before_next_statement)
        with self.open_session() as session:  # a file's USE and SET must not reach the next file
            self.history.apply(session, migration, watched, self.call.who, earlier)
        self.version = max(self.version, migration.version, key=parse_version)
        self.applied.append(migration.name)

    def _build_facts(self) -> dict[str, t.Any]:
        return {
            "database": self.history.database,
            "schema_version": self.version,
            "applied": self.applied,
            "warnings": self.warnings,
        }

    def _describe_work(self, file_count: int) -> str:
        is_check = self.call.check
        parts = []
        if count := sum(record.session_id == flyway.TAKEN_OVER for record in self.adopted):
            parts.append(f"{'would take' if is_check else 'took'} over {pluralize(count, 'record')} of Flyway")
        elif self.adopted:
            parts.append(f"{'would set' if is_check else 'set'} baseline {self.baseline}")
        if file_count:
            parts.append(f"{'would apply' if is_check else 'applied'} {pluralize(file_count, 'file')}")
        return ", ".join(parts)


def _iterate_batches(statements: Iterable[Statement]) -> Iterator[list[Statement]]:
    batch: list[Statement] = []
    length = 0
    for statement in statements:
        if batch and length + len(statement.text) > _BATCH_LENGTH:
            yield batch
            batch, length = [], 0
        batch.append(statement)
        length += len(statement.text)
    if batch:
        yield batch
