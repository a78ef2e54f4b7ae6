# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""SQL sessions of psycopg (``transport: wire``), through a port-forward of the API server."""

from __future__ import annotations

import itertools
import os
import re
import selectors
import socket
import sys
from collections import deque
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from functools import cache
from typing import Any

from .._common.errors import Reason
from .._common.log import LoggedRequest, suppress
from .._common.log_subjects import describe_statement
from .._common.wording import user_option_name
from .._engine.errors import count_lines_before_error
from .._kube.client import Client
from .._kube.masking import mask_sql_error_message, mask_text
from . import libpq_rows, raw_text
from .arguments import map_arguments, may_be_epoch_time, number_placeholders
from .errors import SqlError, classify_sql_error
from .json_values import make_names_unique, to_iso_time
from .objects.change import Change, Row, parse_in_engine
from .pods import DatabasePod
from .result_rows import KEEP_ALL, RowCollector
from .session import Arguments, Login, Outcome
from .statements import Statement, add_limit_all
from .watchdog import Watchdog

INSTALL_HINT = "pip install 'psycopg[binary]>=3.1', or use transport: exec"
# Values of these types stay the text that the server sends, because Python's types would round or limit them.
_TEXT_TYPES = ("numeric", "interval", "uuid", "inet", "time", "timetz")
_WATCHDOG_MARGIN = 15  # seconds that the client waits beyond the server's statement timeout
_CHUNK_SIZE = 1000  # rows
# Options of libpq for files. Their defaults are files in the user's home directory.
_FILE_OPTIONS = ("passfile", "sslrootcert", "sslcert", "sslkey", "sslcrl", "sslcrldir")
_STRING_TYPES = ("text", "varchar", "bpchar", 0)  # 0 stands for all types that psycopg does not know
_TIME_TYPES = ("date", "timestamp", "timestamptz")


def import_psycopg() -> Any:
    """Import psycopg 3. Raise SqlError with reason library_missing if that fails."""
    try:
        import psycopg
    except ImportError as error:
        # psycopg without its C library raises ImportError too, with a long explanation.
        cause = str(error).strip().splitlines()[0]
        problem = f"{user_option_name('transport')}: wire needs psycopg 3 in {sys.executable} ({cause})"
        raise SqlError(Reason.LIBRARY_MISSING, f"{problem}; {INSTALL_HINT}") from error
    return psycopg


def can_fetch_chunks() -> bool:
    """Return whether results arrive in chunks. Before psycopg 3.2 and libpq 17 they come row by row, which is slow."""
    capabilities = getattr(import_psycopg(), "capabilities", None)
    return bool(capabilities and capabilities.has_stream_chunked())


class WireSession:
    """A connection to the database in one pod, as a context manager.

    Its methods raise SqlError, or KubeError if the API server fails.
    """

    def __init__(
        self, client: Client, namespace: str, target: DatabasePod, login: Login, *, statement_timeout: int = 0
    ) -> None:
        """Prepare a session, which connects on entering the `with` block. A timeout of 0 seconds means no limit."""
        self.pod = target.pod
        self._expects_raw_text = False
        self._client = client
        self._namespace = namespace
        self._target = target
        self._login = login
        self._stack = ExitStack()
        self._psycopg = import_psycopg()
        self._timed_out = False
        self._notices: list[str] = []  # of the current statement
        self._statement_timeout = statement_timeout
        self._watchdog = Watchdog(statement_timeout + _WATCHDOG_MARGIN, self._cut_connection_after_timeout)

    def __enter__(self) -> WireSession:
        # Without TLS, use a Unix socket that only this user can open. With TLS, use TCP: libpq supports TLS only there,
        # and the server authenticates the client.
        bind = None if self._target.insecure else ("127.0.0.1", 0)
        self._relay = self._client.port_forward(self._namespace, self.pod, self._target.port, bind=bind)
        with ExitStack() as stack:
            with LoggedRequest(f"sql {self._namespace}/{self.pod} login"):
                self._connection = self._connect(*stack.enter_context(self._relay))
            stack.callback(self._close_connection)
            self._connection.add_notice_handler(lambda notice: self._notices.append(notice.message_primary or ""))
            for convert, type_names in ((str, _TEXT_TYPES), (to_iso_time, _TIME_TYPES)):
                for name in type_names:
                    self._connection.adapters.register_loader(name, _build_text_loader_class(self._psycopg, convert))
            if self._statement_timeout:
                stack.enter_context(self._watchdog)
                self.run_internal_sql(f"SET statement_timeout = '{self._statement_timeout}s'")
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_exc: object) -> None:
        self._stack.close()

    def run(self, statement: Statement, arguments: Arguments, collector: RowCollector = KEEP_ALL) -> Outcome:
        self._notices.clear()
        if statement.number:
            self._blank_placeholders(statement, arguments)
        with self._watch_for_errors_and_timeout(statement), self._connection.cursor() as cursor:
            if statement.number:
                for name in _STRING_TYPES:
                    cursor.adapters.register_loader(name, _build_escaping_loader_class(self._psycopg))
            if collector.max_rows is not None and statement.is_query:
                return self._stream_result(statement, arguments, cursor, collector)
            cursor.execute(_lift_row_limit_if_internal(statement), self._format_arguments(statement, arguments))
            results = [self._read_current_result(statement, cursor, collector)]
            while cursor.nextset():
                results.append(self._read_current_result(statement, cursor, collector))
        # A procedure's first result is empty and has no command tag.
        first, *others = [result for result in results if result.tag] or results[:1]
        return replace(first, further=tuple(others), notices=tuple(self._notices))

    def run_internal_sql(self, text: str, arguments: Arguments = None) -> Outcome:
        """Run a statement that the collection has written, not a user. The cluster's row limit does not apply."""
        return self.run(Statement(0, text), arguments)

    def read_text_rows(self, query: str) -> list[dict[str, str | None]]:
        """Run a query and return its rows, with every value as text."""
        return self.run_internal_sql(query).text_rows

    def apply_change(self, change: Change) -> None:
        self.run_internal_sql(change.statement, change.arguments or None)

    def expect_raw_text(self) -> None:
        """Let `stream_text_rows` keep bytes that are not UTF-8, which makes it slower."""
        self._expects_raw_text = True

    def stream_text_rows(self, statement: Statement) -> Iterator[tuple[str | None, ...]]:
        """Yield the rows of a result one by one, without keeping them in memory. Values are the text that the server sends.

        Before `expect_raw_text`, a value that is not UTF-8 may raise UnicodeDecodeError.
        """
        pq = self._psycopg.pq
        if pq.__impl__ == "python" and can_fetch_chunks() and (library := libpq_rows.load_libpq(pq.version())):
            for chunk in self._fetch_chunks(statement):
                yield from libpq_rows.read_text_rows(library, chunk)
            return
        text_loader = self._psycopg.types.string.TextLoader
        with self._watch_for_errors_and_timeout(statement), self._connection.cursor() as cursor:
            for type_info in self._connection.adapters.types:
                cursor.adapters.register_loader(type_info.oid, text_loader)
            if self._expects_raw_text:
                for name in _STRING_TYPES:
                    cursor.adapters.register_loader(name, _build_escaping_loader_class(self._psycopg, raw_text.ERRORS))
            yield from self._stream(cursor, statement, None)

    def _fetch_chunks(self, statement: Statement) -> Iterator[Any]:
        """Run a query, and yield libpq's results. Only the last one tells whether the query has succeeded."""
        connection, status = self._connection.pgconn, self._psycopg.pq.ExecStatus
        with self._watch_for_errors_and_timeout(statement):
            connection.send_query_params(_lift_row_limit_if_internal(statement).encode(), None)
            connection.set_chunked_rows_mode(_CHUNK_SIZE)
            results = self._wait_for_results()
            try:
                # pylint: disable-next=stop-iteration-return  # libpq always ends with a result of another status
                while (result := next(results)).status == status.TUPLES_CHUNK:
                    yield result
            except GeneratorExit:
                with suppress(self._psycopg.Error):  # the next statement reports it
                    deque(results, maxlen=0)  # the session is free only after the last result
                raise
            for last in (result, *results):
                if last.status != status.TUPLES_OK:
                    raise self._psycopg.errors.error_from_result(last)

    def _stream(self, cursor: Any, statement: Statement, arguments: Arguments) -> Any:
        options = {"size": _CHUNK_SIZE} if can_fetch_chunks() else {}
        return cursor.stream(_lift_row_limit_if_internal(statement), map_arguments(arguments), **options)

    def _stream_result(
        self, statement: Statement, arguments: Arguments, cursor: Any, collector: RowCollector
    ) -> Outcome:
        rows = self._stream(cursor, statement, arguments)
        try:
            first = list(itertools.islice(rows, 1))
            # psycopg learns the columns from the first row. Without one, the server still knows the query.
            described = cursor.pgresult if first else self._describe_last_query()
            columns = self._list_columns(described)
            kept, count = collector.collect([name for name, _kind in columns], itertools.chain(first, rows))
        except BaseException:
            if self._connection.info.transaction_status.name == "ACTIVE":
                self._shut_down_socket()  # otherwise psycopg would read the rest of the result
            raise
        finally:
            rows.close()
        return Outcome(statement.number, f"SELECT {count}", count, columns, kept)

    def _format_arguments(self, statement: Statement, arguments: Arguments) -> Any:
        """Return the arguments as texts. A time that a user inserts as a number is accepted only as an integer."""
        values = map_arguments(arguments)
        if not (values and statement.number and statement.keyword == "INSERT"):
            return values
        text, keys = number_placeholders(statement.text)
        numbers = {index: key for index, key in enumerate(keys) if may_be_epoch_time(values[key])}
        if numbers:
            self._connection.pgconn.send_prepare(b"", text.encode(self._connection.info.encoding))
            prepared = self._wait_for_result()
            if prepared.error_message:
                raise self._psycopg.errors.error_from_result(prepared)
            described = self._describe_last_query()
            for index, key in numbers.items():
                if _find_type_name(self._connection, described.param_type(index)) in ("timestamp", "timestamptz"):
                    values[key] = int(values[key])
        return values

    def _blank_placeholders(self, statement: Statement, arguments: Arguments) -> str:
        """Return the statement with an empty string for each argument. Raise SqlError if they do not fit it."""
        if arguments is None:
            return statement.text
        try:
            with self._psycopg.ClientCursor(self._connection) as cursor:
                return str(cursor.mogrify(statement.text, map_arguments(arguments, lambda _secret: "")))
        except (self._psycopg.Error, TypeError, ValueError) as error:
            problem = f"the placeholders do not fit the arguments ({_format_error_in_one_line(error)})"
            advice = "Beside arguments, even an empty list of them, write each other percent sign as %%"
            line = statement.find_line()
            raise SqlError(Reason.SQL, f"{problem}. {advice}", statement=statement.number, line=line) from None

    def _describe_last_query(self) -> Any:
        self._connection.pgconn.send_describe_prepared(b"")
        return self._wait_for_result()

    def _wait_for_result(self) -> Any:
        first, *_others = self._wait_for_results()
        return first

    def _wait_for_results(self) -> Iterator[Any]:
        """Yield libpq's results. Its blocking calls would keep Python's lock, and so stop the port-forward."""
        connection = self._connection.pgconn
        with selectors.DefaultSelector() as selector:
            selector.register(connection.socket, selectors.EVENT_WRITE)
            while connection.flush():
                selector.select()
            selector.modify(connection.socket, selectors.EVENT_READ)
            while True:
                if connection.is_busy():
                    selector.select()
                    connection.consume_input()
                elif (result := connection.get_result()) is None:
                    return
                else:
                    yield result

    def _list_columns(self, result: Any) -> list[tuple[str, str]]:
        """Return the names and types of the columns of libpq's result."""
        names = make_names_unique(result.fname(index).decode() for index in range(result.nfields))
        return [(name, _find_type_name(self._connection, result.ftype(index))) for index, name in enumerate(names)]

    @contextmanager
    def _watch_for_errors_and_timeout(self, statement: Statement) -> Iterator[None]:
        """Log the statement, convert its errors to SqlError, and close the connection if the server stops answering.

        A server that still answers enforces the statement timeout itself, some seconds earlier.
        """
        subject = f"sql {self._namespace}/{self.pod} {describe_statement(statement.text)}"
        try:
            with self._watchdog.watch(), LoggedRequest(subject):
                yield
        except self._psycopg.Error as error:
            raise self._build_statement_error(error, statement) from None

    def run_read_only(self, statement: Statement, arguments: Arguments, collector: RowCollector = KEEP_ALL) -> Outcome:
        self._blank_placeholders(statement, arguments)
        self.run_internal_sql("BEGIN READ ONLY")
        try:
            return self.run(statement, arguments, collector)
        finally:
            self.rollback()

    def read_syntax(self, statement: Statement, arguments: Arguments) -> Row:
        return parse_in_engine(self._blank_placeholders(statement, arguments), self.read_text_rows)

    def begin(self) -> None:
        self.run_internal_sql("BEGIN")

    def commit(self) -> None:
        self.run_internal_sql("COMMIT")

    def rollback(self) -> None:
        """Roll the transaction back; do nothing if there is none, or the connection is lost."""
        if self._connection.info.transaction_status.name in ("INTRANS", "INERROR"):
            self.run_internal_sql("ROLLBACK")

    def _connect(self, host: str, port: int) -> Any:
        login = self._login
        options: dict[str, Any] = {
            "host": host,
            "port": port,
            "user": login.user,
            "dbname": login.database,
            "connect_timeout": login.connect_timeout,
            "application_name": "kaiwudb.kubernetes",
            "client_encoding": "utf8",
            "autocommit": True,
            "prepare_threshold": None,
            # Ignore this machine's ~/.pgpass and ~/.postgresql, so that only the task's options decide about logins.
            **dict.fromkeys(_FILE_OPTIONS, "/nonexistent/file"),
            "gssencmode": "disable",
            "sslmode": "disable" if self._target.insecure else login.tls_mode,
        }
        if login.password is not None:
            options["password"] = login.password
        if not self._target.insecure:
            if (name := login.tls_name or self._target.tls_name) != host:
                options |= {"hostaddr": host, "host": name}
            files = {"sslrootcert": login.tls_ca, "sslcert": login.tls_cert, "sslkey": login.tls_key}
            options |= {key: value for key, value in files.items() if value}
        if any("\0" in str(value) for value in options.values()):  # libpq would cut the options off there
            raise SqlError(Reason.LOGIN, "user, database or password contains a NUL character; remove it", pod=self.pod)
        _unset_libpq_environment_variables()
        try:
            return _build_connection_class_without_cancel(self._psycopg).connect(**options)
        except (self._psycopg.Error, UnicodeError) as error:
            raise self._build_login_error(_format_error_in_one_line(error)) from None

    def _build_login_error(self, text: str) -> SqlError:
        """Return the SqlError for a failed login. psycopg gives only a text, with the server's message after FATAL or ERROR."""
        if match := re.search(r"(?:FATAL|ERROR): +(.*)", text):
            message = match[1]
            reason = classify_sql_error(None, message)
            if reason == Reason.SQL:
                reason = Reason.NOT_FOUND if "does not exist" in message and "role" not in message else Reason.LOGIN
            return SqlError(reason, f"{self.pod} refuses the login: {message}", pod=self.pod)
        relay_error = self._relay.error.message if self._relay.error else ""
        if "connection refused" in relay_error:
            message = f"nothing listens on port {self._target.port} of {self.pod} (connection refused)"
        else:
            cause = relay_error or re.sub(r"^.*? failed: (?=\S)", "", re.sub(r"^connection failed: ", "", text))
            message = f"no SQL connection to {self.pod}: {cause}"
        return SqlError(Reason.CONNECTION, message, pod=self.pod)

    def _read_current_result(self, statement: Statement, cursor: Any, collector: RowCollector) -> Outcome:
        tag = cursor.statusmessage
        if cursor.rownumber is None:  # no rows; `description` can fail after SET client_encoding
            return Outcome(statement.number, tag, max(cursor.rowcount, 0))
        columns = self._list_columns(cursor.pgresult)
        kept, count = collector.collect([name for name, _kind in columns], cursor)
        return Outcome(statement.number, tag, count, columns, kept)

    def _build_statement_error(self, error: Any, statement: Statement) -> SqlError:
        text, diag, sqlstate = (
            _format_error_in_one_line(error),
            getattr(error, "diag", None),
            getattr(error, "sqlstate", None),
        )
        line = statement.find_line() + count_lines_before_error(diag.message_detail if diag else None)
        facts: dict[str, Any] = {"statement": statement.number or None, "line": line, "pod": self.pod}
        if self._timed_out:
            message = "no answer in time, so the connection was closed"
            return SqlError(Reason.TIMEOUT, message, may_have_run=not statement.is_read_only, **facts)
        if sqlstate is None and self._connection.broken:
            cause = f" ({self._relay.error.message})" if self._relay.error else ""
            message = mask_text(f"the connection to {self.pod} was lost{cause}")
            return SqlError(Reason.CONNECTION, message, may_have_run=not statement.is_read_only, **facts)
        return SqlError(
            classify_sql_error(sqlstate, text),
            mask_sql_error_message((diag and diag.message_primary) or text, statement.text),
            sqlstate=sqlstate if sqlstate != "XXUUU" else None,
            # The engine quotes the statement here, which may contain a password.
            detail=mask_text(diag.message_detail) if diag and diag.message_detail else None,
            hint=diag.message_hint if diag else None,
            **facts,
        )

    def _cut_connection_after_timeout(self) -> None:
        """Cut the connection from the watchdog's thread, so that libpq stops waiting for an answer."""
        self._timed_out = True
        self._shut_down_socket()

    def _shut_down_socket(self) -> None:
        self._relay.close_all_connections()
        with suppress(OSError, self._psycopg.Error), socket.socket(fileno=os.dup(self._connection.fileno())) as copy:
            copy.shutdown(socket.SHUT_RDWR)  # a scheduled backup has no relay

    def _close_connection(self) -> None:
        with suppress(self._psycopg.Error):  # the server may be gone
            self._connection.close()


def _lift_row_limit_if_internal(statement: Statement) -> str:
    """Return the statement's text. A query of the collection itself gets `LIMIT ALL`, so that no rows are missing."""
    return statement.text if statement.number else add_limit_all(statement.text)


def _build_connection_class_without_cancel(psycopg: Any) -> Any:
    """Return a subclass of psycopg's Connection that never sends a cancel request.

    The engine does not support them (KWDB 3.2.1, kwbase/pkg/sql/pgwire/server.go). psycopg would send one after each error in the middle of a result,
    over a new connection, and warn that the certificate files no longer exist.
    """

    class Connection(psycopg.Connection):  # type: ignore[misc]
        def cancel(self) -> None:
            """Send nothing."""

        def cancel_safe(self, **_options: Any) -> None:
            """Send nothing."""

    return Connection


def _unset_libpq_environment_variables() -> None:
    """Delete the variables from which libpq takes defaults, such as PGOPTIONS.

    They are not restored, because another thread may open a session at any moment.
    """
    for name in list(os.environ):
        if name.startswith("PG"):
            os.environ.pop(name, None)


def _build_text_loader_class(psycopg: Any, convert: Any) -> Any:
    """Return a psycopg loader class that applies `convert` to the text of a value."""

    class TextLoader(psycopg.adapt.Loader):  # type: ignore[misc]
        def load(self, data: Any) -> Any:
            return convert(bytes(data).decode())

    return TextLoader


@cache
def _build_escaping_loader_class(psycopg: Any, errors: str = "backslashreplace") -> Any:
    """Return a loader class for strings, which may hold any bytes. By default it escapes invalid ones, like the command line."""

    class EscapingLoader(psycopg.adapt.Loader):  # type: ignore[misc]
        def __init__(self, oid: int, context: Any = None) -> None:
            super().__init__(oid, context)
            self._encoding = self.connection.info.encoding

        def load(self, data: Any) -> str:
            return str(data, self._encoding, errors)

    return EscapingLoader


def _find_type_name(connection: Any, oid: int) -> str:
    info = connection.adapters.types.get(oid)
    if info is None:
        return str(oid)
    return info.name if info.oid == oid else f"{info.name}[]"


def _format_error_in_one_line(error: Any) -> str:
    return " ".join(str(error).split()) or type(error).__name__
