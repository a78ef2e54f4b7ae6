# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""SQL through the engine's command line in a pod (``transport: exec``). Rows are text; there are no arguments and no transactions.

Each statement is a command with a connection of its own. It starts in the current database, and repeats the earlier SET and RESET statements. USE is not
repeated, because its database may be gone, and neither is SET @name, whose expression may give another value.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field, replace

from .._common.errors import Reason
from .._common.wording import user_option_name
from .._engine import parse
from .._engine.engine import Engine
from .._engine.errors import EngineError
from .._kube.masking import mask_sql_error_message
from .effects import Effect
from .errors import SqlError, classify_sql_error
from .json_values import make_names_unique
from .objects.change import Row, parse_in_engine
from .result_rows import KEEP_ALL, RowCollector
from .session import Arguments, Login, Outcome
from .statements import Statement
from .tokens import tokenize

# Reason codes of SqlError by those of EngineError.
_SQL_REASONS = {
    "timeout": "statement_timeout",
    "unreachable": "connection",
    "pod_gone": "connection",
    "cut": "connection",
    # Messages of other commands, whose words also occur in errors of statements.
    "unknown_node": "sql",
    "usage": "sql",
}
_LONGEST_TIMEOUT = 24 * 3600  # seconds; replaces "no limit", because each command in a pod needs one
MAX_STATEMENT_BYTES = (1 << 17) - len("--execute=\0")  # Linux accepts no longer argument of a program
_SEPARATOR = f"{parse.NEXT.split()[-1]}\n1\n"  # the output of that query
_SET_CONFIG = re.compile(r"(?i)SELECT\s+(?:pg_catalog\.)?set_config\s*\((?:\s*'[^']*'\s*,){2}\s*false\s*\)")
_DATABASE_CHANGE = re.compile(r"""(?i)(?:USE|DISCARD|(?:RE)?SET\s+(?:SESSION\s+)?"?database)\b""")


@dataclass
class CommandLineSession:
    """A session that runs each statement as a separate command in a pod."""

    engine: Engine
    login: Login
    statement_timeout: int = 0  # seconds; 0 means no limit
    _database: str | None = None  # if a statement has chosen one
    _settings: list[str] = field(default_factory=list)  # statements

    def run(self, statement: Statement, arguments: Arguments, collector: RowCollector = KEEP_ALL) -> Outcome:
        outcome = self._run_in_pod(statement, arguments, statement.text, repeatable=statement.is_read_only)
        return _collect_rows(outcome, collector)

    def run_read_only(self, statement: Statement, arguments: Arguments, collector: RowCollector = KEEP_ALL) -> Outcome:
        # Without the newline, a comment at the end of the statement would hide the ROLLBACK.
        text = f"BEGIN READ ONLY; {statement.text}\n; ROLLBACK"
        return _collect_rows(self._run_in_pod(statement, arguments, text, repeatable=True), collector)

    def read_syntax(self, statement: Statement, arguments: Arguments) -> Row:
        source = statement.text.replace("\r\n", "\n")  # or the command line would print the error's lines as one
        return parse_in_engine(source, lambda text: self.run(replace(statement, text=text), arguments).text_rows)

    def begin(self) -> None:
        raise _build_unsupported_error("hold a transaction open over several statements")

    commit = rollback = begin

    def _run_in_pod(self, statement: Statement, arguments: Arguments, text: str, *, repeatable: bool) -> Outcome:
        """Run the statement, which `text` may wrap in a transaction. If it is `repeatable`, it may be sent twice."""
        if arguments:
            raise _build_unsupported_error("bind arguments", statement)
        if len(text.encode()) > MAX_STATEMENT_BYTES:
            raise _build_unsupported_error(f"send a statement of more than {MAX_STATEMENT_BYTES // 1000} kB", statement)
        command = _remove_comments(statement.text)
        changes_database = _DATABASE_CHANGE.match(command)
        before = [*self._settings, parse.NEXT] if self._settings and not changes_database else []
        drops_database = statement.words[:2] == ("DROP", "DATABASE")  # the session then leaves it
        after = [parse.NEXT, "SHOW database"] if changes_database or drops_database else []
        try:
            result = self.engine.run_sql_in_pod(
                *before,
                text,
                *after,
                # RESET returns to the database of the login.
                database=self._database if self._database and not changes_database else self.login.database,
                user=self.login.user,
                timeout=self.statement_timeout or _LONGEST_TIMEOUT,
                repeatable=repeatable,
            )
            output = _split_output(result.stdout)[1] if before else result.stdout
            if after:
                output, answer = _split_output(output)
                self._database = parse.parse_csv_rows(answer)[0]["database"]
            outcome = _parse_outcome(statement, output)
        except (parse.OutputError, IndexError) as error:
            raise SqlError(Reason.OUTPUT, str(error), statement=statement.number, line=statement.find_line()) from error
        except EngineError as error:
            raise _convert_error(error, statement, repeatable=repeatable) from error
        notices = re.findall(r"(?m)^NOTICE: (.*)", result.stderr)
        if statement.keyword == "DISCARD":
            self._settings = []
        elif _SET_CONFIG.fullmatch(command) or (_is_setting(statement) and not changes_database):
            self._settings = [*(earlier for earlier in self._settings if earlier != command), command]
        elif _calls_set_config(command):
            notices.append(_build_unsupported_error("keep this set_config for later statements, unlike SET").message)
        return replace(outcome, notices=(*outcome.notices, *notices))


def _remove_comments(text: str) -> str:
    tokens = ((kind, text[start:end]) for kind, start, end in tokenize(text))
    return "".join(" " if kind == "blank" and token.strip() else token for kind, token in tokens).strip()


def _calls_set_config(text: str) -> bool:
    return any(text[start:end].strip('"').lower() == "set_config" for _kind, start, end in tokenize(text))


def _is_setting(statement: Statement) -> bool:
    if statement.effect is not Effect.SESSION or statement.keyword not in ("SET", "RESET"):
        return False
    words = {statement.text[start:end].upper() for _kind, start, end in tokenize(statement.text)}
    # With another encoding, the command line loses its connection at the first letter beyond ASCII.
    return statement.words[1:2] != ("TRANSACTION",) and not words & {"@", "CLIENT_ENCODING", "NAMES"}


def _split_output(output: str) -> tuple[str, str]:
    first, separator, rest = output.partition(_SEPARATOR)
    if not separator:
        raise parse.OutputError("the output of the command line is incomplete")
    return first, rest


def _convert_error(error: EngineError, statement: Statement, *, repeatable: bool) -> SqlError:
    reason = classify_sql_error(error.sqlstate, error.text)
    if reason == Reason.SQL and not error.sqlstate:
        reason = _SQL_REASONS.get(error.reason, error.reason)
    return SqlError(
        reason,
        mask_sql_error_message(error.text, statement.text),
        sqlstate=error.sqlstate,
        statement=statement.number or None,
        line=statement.find_line() + error.lines_before_error,
        detail=error.detail,
        hint=error.hint,
        pod=error.pod or None,
        may_have_run=error.reason in ("timeout", "cut") and not repeatable,
    )


def _collect_rows(outcome: Outcome, collector: RowCollector) -> Outcome:
    if outcome.rows is None:
        return outcome
    kept, _count = collector.collect([name for name, _kind in outcome.columns], map(dict.values, outcome.rows))
    return replace(outcome, rows=kept)


def _build_unsupported_error(action: str, statement: Statement | None = None) -> SqlError:
    error = SqlError(Reason.UNSUPPORTED, f"{user_option_name('transport')}: exec cannot {action}; use wire")
    return replace(error, statement=statement.number, line=statement.find_line()) if statement else error


def _parse_outcome(statement: Statement, output: str) -> Outcome:
    """Parse the output of the command line: a command tag, or CSV. A header without rows can look like a tag."""
    if not statement.returns_rows and ((tag := parse.find_command_tag(output)) or not output.strip()):
        words = (tag or "").split()
        return Outcome(statement.number, tag, int(words[-1]) if words and words[-1].isdigit() else 0)
    if statement.keyword == "CALL":  # nothing shows where one of its results ends
        return Outcome(
            statement.number, None, 0, notices=(_build_unsupported_error("return a procedure's rows").message,)
        )
    names, rows = parse.parse_csv_table(output, make_names_unique)
    return Outcome(statement.number, None, len(rows), [(name, "text") for name in names], rows)
