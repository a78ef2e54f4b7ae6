# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Execution of a list of statements over any kind of session: failover, retries, transactions, check mode and ``unless``."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import islice

from .._common.errors import Reason
from .._common.log import log_ignored_error, log_retry, suppress
from .._common.wording import user_option_name
from .._engine.errors import count_lines_before_error
from .._kube.errors import KubeError
from .._kube.masking import mask_sql_error_message
from .arguments import has_named_placeholder
from .effects import Effect
from .errors import POD_UNAVAILABLE, SqlError, classify_sql_error
from .pods import PODS_TO_TRY, DatabasePod
from .result_rows import KEEP_ALL, RowCollector
from .script import Statements
from .session import Arguments, Outcome, Session
from .statements import Statement, add_limit_all
from .table_names import list_table_names

SERIALIZATION_RETRIES = 3
MAX_OUTCOMES = 100_000  # Ansible needs kilobytes for each
FIRST_OUTCOMES = 1000  # so many stay if there are more
_MAX_NOTICES = 20
_SERIES_QUERY = """SELECT table_name FROM "".information_schema.tables WHERE table_type = 'TIME SERIES TABLE'"""


@dataclass(frozen=True)
class StatementRequest:
    """The statements of a task, and how to run them."""

    statements: Statements
    arguments: Arguments = None  # only with a single statement
    unless: Statement | None = None  # a query; if it returns a row, no statement runs
    single_transaction: bool = False
    check: bool = False
    collector: RowCollector = KEEP_ALL
    on_commit: Callable[[int], object] | None = None  # gets the number of statements that are committed so far


@dataclass
class StatementReport:
    """What the statements did, or in check mode would do."""

    changed: bool = False
    skipped: bool = False
    pod: str | None = None
    outcomes: list[Outcome] = field(default_factory=list)
    # Numbers of statements that check mode has only parsed: they may write, or depend on one that may.
    unjudged: list[int] = field(default_factory=list)
    unjudged_count: int = 0  # also those beyond MAX_OUTCOMES, which are not listed
    omitted_outcomes: int = 0
    notices: list[str] = field(default_factory=list)

    def record(self, outcome: Outcome) -> None:
        """Add a statement's outcomes. Of too many, keep the first ones, the last one, and the last one with rows."""
        for notice in outcome.notices:
            if len(self.notices) < _MAX_NOTICES:
                first_line = notice.strip().partition("\n")[0]
                self.notices.append(f"statement {outcome.number}: {first_line}")
            elif len(self.notices) == _MAX_NOTICES:
                self.notices.append("the database has sent more notices, which are not shown")
        self.outcomes += [outcome, *outcome.further]
        if len(self.outcomes) + self.omitted_outcomes > MAX_OUTCOMES:
            *between, last = self.outcomes[FIRST_OUTCOMES:]
            kept = [item for item in between if item.rows is not None][-1:] if last.rows is None else []
            self.outcomes[FIRST_OUTCOMES:] = [*kept, last]
            self.omitted_outcomes += len(between) - len(kept)

    @property
    def last_result_with_rows(self) -> Outcome | None:
        return next((item for item in reversed(self.outcomes) if item.rows is not None), None)


def run_statements(
    open_session: Callable[[DatabasePod], AbstractContextManager[Session]],
    targets: Sequence[DatabasePod],
    request: StatementRequest,
) -> StatementReport:
    """Run the statements on the first pod that can be reached.

    Another pod is tried only as long as no statement can have run. Raise SqlError, or KubeError if the API server refuses access or cannot be reached.
    """
    last_error: Exception = SqlError(Reason.NO_POD, "no database pod is running")
    interruption: SqlError | None = None  # of a statement at an earlier pod
    for target in targets[:PODS_TO_TRY]:
        report = StatementReport(pod=target.pod)
        try:
            with open_session(target) as session:
                if interruption:
                    _raise_if_rollback_was_incomplete(session, request, interruption)
                run_request_in_session(session, request, report)
            return report
        except SqlError as error:
            error.pod = error.pod or target.pod
            if error.reason not in POD_UNAVAILABLE or error.may_have_run or error.is_partly_applied or report.outcomes:
                raise
            log_retry()
            last_error = error
            if error.statement:
                interruption = error
        except KubeError as error:
            if error.status in (401, 403) or report.outcomes:
                raise
            log_retry()
            last_error = error
    raise last_error


def run_request_in_session(session: Session, request: StatementRequest, report: StatementReport) -> None:
    """Run the statements and record their outcomes in the report. Skip them if the query `unless` returns a row."""
    if request.unless is not None and _unless_query_returns_rows(session, request.unless, request.arguments):
        report.skipped = True
        return
    if request.check:
        for statement in request.statements:
            _try_statement_for_check_mode(session, statement, request, report)
    elif request.single_transaction:
        _retry_after_serialization_failures(session, request, partial(_run_in_transaction, session, request, report))
    else:
        _run_one_by_one(session, request, report)


def _run_one_by_one(session: Session, request: StatementRequest, report: StatementReport) -> None:
    """Run the statements. If one fails, note in its error which of them stay."""
    is_in_transaction, has_written, kept = False, False, 0
    for statement in request.statements:
        is_in_transaction |= statement.begins_transaction
        run = partial(_run_and_record_statement, session, statement, request, report)
        try:
            if is_in_transaction or statement.commits_in_parts:
                run()  # after a conflict, only a whole transaction can be repeated
            else:
                _retry_after_serialization_failures(session, request, run)
        except SqlError as error:
            error.kept_statements = kept
            error.is_partly_applied = statement.commits_in_parts and _may_have_begun(error)
            error.is_rolled_back = is_in_transaction and has_written and not error.may_have_run
            raise
        has_written |= statement.may_write
        is_in_transaction &= not statement.ends_transaction
        if not is_in_transaction and report.changed:
            has_written, kept = False, statement.number
            if request.on_commit:
                request.on_commit(kept)


def _may_have_begun(error: SqlError) -> bool:
    is_unknown_procedure = error.reason == Reason.NOT_FOUND and error.message.startswith("procedure ")
    return error.reason != Reason.SYNTAX and not is_unknown_procedure


def _unless_query_returns_rows(session: Session, unless: Statement, arguments: Arguments) -> bool:
    if not unless.is_read_only:
        problem = "must be a query that only reads, such as SELECT 1 FROM shop.items. Nothing was run"
        raise SqlError(Reason.UNLESS, f"{user_option_name('unless')}: {problem}")
    if not (isinstance(arguments, Mapping) and has_named_placeholder(unless.text, arguments)):
        arguments = None  # so its percent signs are no placeholders
    try:
        return bool(session.run_read_only(unless, arguments, RowCollector(max_rows=1)).rows)
    except SqlError as error:
        if error.reason == Reason.READ_ONLY:
            raise SqlError(
                Reason.UNLESS, f"unless must only read data: {error.message}", sqlstate=error.sqlstate
            ) from error
        error.message = f"{user_option_name('unless')}: {error.message}"
        error.statement = None
        raise


def _run_and_record_statement(
    session: Session, statement: Statement, request: StatementRequest, report: StatementReport
) -> None:
    if request.collector.file:  # it gets all rows
        statement = replace(statement, text=add_limit_all(statement.text))
    outcome = session.run(statement, request.arguments, request.collector)
    report.record(outcome)
    report.changed |= statement.has_changed(outcome.tag)


def _run_in_transaction(session: Session, request: StatementRequest, report: StatementReport) -> None:
    """Run all statements in one transaction. If one fails, roll back and remove all outcomes from the report."""
    report.outcomes.clear()
    report.omitted_outcomes = 0
    report.changed = False
    session.begin()
    try:
        for statement in request.statements:
            _run_and_record_statement(session, statement, request, report)
    except SqlError as error:
        report.outcomes.clear()
        error.is_rolled_back = report.changed
        error.may_have_run = False  # without COMMIT the server rolls everything back
        # Report the first error. If the rollback fails, the server rolls back at the end of the connection.
        with suppress(SqlError):
            session.rollback()
        raise
    session.commit()


def _raise_if_rollback_was_incomplete(session: Session, request: StatementRequest, error: SqlError) -> None:
    """Raise the error of a single transaction that has sent a write with the name of a time series.

    Their rows stay after a rollback, so a second attempt would store a row with the time `now()` twice.
    """
    if not request.single_transaction:
        return
    series = {row["table_name"] for row in session.run(Statement(0, _SERIES_QUERY), None).text_rows}
    writes = (statement for statement in islice(request.statements, error.statement) if statement.may_write)
    if series and any(name[-1] in series for write in writes for name in list_table_names(write.text)):
        error.is_rolled_back = error.is_partly_applied = True
        raise error


def _retry_after_serialization_failures(
    session: Session, request: StatementRequest, action: Callable[[], None]
) -> None:
    """Run the action, and repeat it if it conflicts with another transaction and has left nothing behind."""
    for _attempt in range(SERIALIZATION_RETRIES):
        try:
            return action()
        except SqlError as error:
            if error.reason != Reason.SERIALIZATION:
                raise
            _raise_if_rollback_was_incomplete(session, request, error)
            log_retry()
    return action()


def _try_statement_for_check_mode(
    session: Session, statement: Statement, request: StatementRequest, report: StatementReport
) -> None:
    """Run the statement if it is known to leave the database alone. Any other is only parsed, and counts as a change."""
    if statement.is_transaction_control:
        return
    if statement.effect in (Effect.READ, Effect.SESSION):
        try:
            report.record(session.run_read_only(statement, request.arguments, request.collector))
            return
        except SqlError as error:
            # An earlier statement may create the missing object: CREATE TABLE t, then SELECT * FROM t.
            needs_earlier_change = report.changed and error.reason == Reason.NOT_FOUND
            if error.reason not in (Reason.READ_ONLY, Reason.NOT_IN_TRANSACTION) and not needs_earlier_change:
                raise
            log_ignored_error()
    elif syntax_error := find_syntax_error(session, statement, request.arguments):
        raise syntax_error
    report.changed = True
    report.unjudged_count += 1
    if report.unjudged_count <= MAX_OUTCOMES:
        report.unjudged.append(statement.number)


def find_syntax_error(session: Session, statement: Statement, arguments: Arguments = None) -> SqlError | None:
    """Return the error of the database's parser for a statement, without running it."""
    answer = session.read_syntax(statement, arguments)
    if "error" not in answer:
        return None
    sqlstate = answer.get("code")
    message = mask_sql_error_message(answer["error"], statement.text)
    reason = classify_sql_error(sqlstate)
    line = statement.find_line() + count_lines_before_error(answer.get("detail"))
    return SqlError(reason, message, sqlstate=sqlstate, statement=statement.number, line=line)
