# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""SQL through the engine's command line in a pod (``transport: exec``). Rows are text; there are no arguments and no transactions."""

from __future__ import annotations

from dataclasses import dataclass, replace

from .._common.errors import Reason
from .._common.wording import user_option_name
from .._engine import parse
from .._engine.engine import Engine
from .._engine.errors import EngineError
from .errors import SqlError, classify_sql_error
from .objects.change import Row, parse_in_engine
from .result_rows import KEEP_ALL, RowCollector
from .session import Arguments, Login, Outcome
from .statements import Statement

# Reason codes of SqlError by those of EngineError.
_SQL_REASONS = {
    "timeout": "statement_timeout",
    "unreachable": "connection",
    "pod_gone": "connection",
    "cut": "connection",
}
_LONGEST_TIMEOUT = 24 * 3600  # seconds; replaces "no limit", because each command in a pod needs one


@dataclass
class CommandLineSession:
    """A session that runs each statement as a separate command in a pod."""

    engine: Engine
    login: Login
    statement_timeout: int = 0  # seconds; 0 means no limit

    def run(self, statement: Statement, arguments: Arguments, collector: RowCollector = KEEP_ALL) -> Outcome:
        outcome = self._run_in_pod(statement, arguments, statement.text, repeatable=statement.is_read_only)
        return _collect_rows(outcome, collector)

    def run_read_only(self, statement: Statement, arguments: Arguments, collector: RowCollector = KEEP_ALL) -> Outcome:
        # Without the newline, a comment at the end of the statement would hide the ROLLBACK.
        text = f"BEGIN READ ONLY; {statement.text}\n; ROLLBACK"
        return _collect_rows(self._run_in_pod(statement, arguments, text, repeatable=True), collector)

    def read_syntax(self, statement: Statement, arguments: Arguments) -> Row:
        return parse_in_engine(
            statement.text, lambda text: self.run(replace(statement, text=text), arguments).text_rows
        )

    def begin(self) -> None:
        raise _build_unsupported_error("hold a transaction open over several statements")

    commit = rollback = begin

    def _run_in_pod(self, statement: Statement, arguments: Arguments, text: str, *, repeatable: bool) -> Outcome:
        """Run the statement, which `text` may wrap in a transaction. If it is `repeatable`, it may be sent twice."""
        if arguments:
            raise _build_unsupported_error("bind arguments", statement.number)
        database, user, seconds = self.login.database, self.login.user, self.statement_timeout or _LONGEST_TIMEOUT
        try:
            output = self.engine.run_sql_in_pod(
                text, database=database, user=user, timeout=seconds, repeatable=repeatable
            )
            return _parse_outcome(statement, output)
        except parse.OutputError as error:
            raise SqlError(Reason.OUTPUT, str(error), statement=statement.number, line=statement.line) from error
        except EngineError as error:
            reason = classify_sql_error(error.sqlstate, error.text)
            raise SqlError(
                reason if reason != "sql" else _SQL_REASONS.get(error.reason, error.reason),
                error.text,
                sqlstate=error.sqlstate,
                statement=statement.number or None,
                line=statement.find_line() + error.lines_before_error,
                detail=error.detail,
                hint=error.hint,
                pod=error.pod or None,
                may_have_run=error.reason in ("timeout", "cut") and not repeatable,
            ) from error


def _collect_rows(outcome: Outcome, collector: RowCollector) -> Outcome:
    if outcome.rows is None:
        return outcome
    kept, _count = collector.collect([name for name, _kind in outcome.columns], map(dict.values, outcome.rows))
    return replace(outcome, rows=kept)


def _build_unsupported_error(action: str, statement: int | None = None) -> SqlError:
    return SqlError(
        Reason.UNSUPPORTED, f"{user_option_name('transport')}: exec cannot {action}; use wire", statement=statement
    )


def _parse_outcome(statement: Statement, output: str) -> Outcome:
    """Parse the output of the command line: CSV if the statement returns rows, else a command tag."""
    if not statement.returns_rows:
        tag = parse.find_command_tag(output.strip().splitlines()[-1]) if output.strip() else None
        words = (tag or "").split()
        return Outcome(statement.number, tag, int(words[-1]) if words and words[-1].isdigit() else 0)
    rows = parse.parse_csv_rows(output)
    columns = list(rows[0]) if rows else parse.parse_csv_header(output)
    return Outcome(statement.number, None, len(rows), [(name, "text") for name in columns], rows)
