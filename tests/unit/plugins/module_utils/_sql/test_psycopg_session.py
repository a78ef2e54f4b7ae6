# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Logins and results with psycopg. The server is a stand-in on the loopback interface."""

import contextlib
import socket
import ssl
import struct
import threading
from datetime import datetime, timezone
from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql import psycopg_session
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.pods import DatabasePod
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.psycopg_session import WireSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.session import Login, Outcome
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import create_ca, issue_certificate

from tests.support.failures import fails_with

pytest.importorskip("psycopg")
pytest.importorskip("cryptography")

TARGET = DatabasePod("kw-0", 26257, False, True, "db", None, "/certs", "kw-0.db")
NOW = datetime.now(timezone.utc)
CA = create_ca("ours", days=2, now=NOW)


def encode_message(kind, *parts):
    """Return a message of PostgreSQL's protocol."""
    content = b"".join(parts)
    return kind + (len(content) + 4).to_bytes(4, "big") + content


def encode_result(columns, *rows, tag="SELECT"):
    """Return the messages of a result. `columns` has the OID of each column's type."""
    fields = [name.encode() + b"\0" + struct.pack(">IHIhih", 0, 0, oid, -1, -1, 0) for name, oid in columns.items()]
    count = struct.pack(">H", len(columns))
    data = [
        encode_message(b"D", count, *(struct.pack(">I", len(cell)) + cell.encode() for cell in row)) for row in rows
    ]
    end = encode_message(b"C", tag.encode(), b"\0") if tag else b""
    return encode_message(b"T", count, *fields) + b"".join(data) + end


def encode_error(sqlstate, text, detail="", hint=""):
    fields = {"S": "ERROR", "C": sqlstate, "M": text, "D": detail, "H": hint}
    return encode_message(b"E", *(f"{key}{value}\0".encode() for key, value in fields.items() if value), b"\0")


INT4 = 23
HANG_UP = b"hang up"
PREPARED = encode_message(b"1") + encode_message(b"2")
READY = encode_message(b"Z", b"I")
WELCOME = encode_message(b"R", b"\0\0\0\0") + encode_message(b"K", b"\0\0\0\1\0\0\0\2") + READY


class Server:
    """A database server with TLS, and also the client and relay that lead to it."""

    def __init__(self, folder):
        self.greeting = WELCOME  # the answer to the login
        self.answers = []  # to the statements, in their order
        self.logins = []  # the client's certificate and startup message
        self.received = b""  # after the login
        self.disconnected = threading.Event()
        self.relay_events = []
        self.error = None  # of the relay
        made = issue_certificate(CA, "node", dns=["kw-0.db"], server=True, client=False, days=1, now=NOW)
        (folder / "server.pem").write_text(made.certificate + made.key)
        (folder / "ca.pem").write_text(CA.certificate)
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._tls.load_cert_chain(folder / "server.pem")
        self._tls.load_verify_locations(folder / "ca.pem")
        self._tls.verify_mode = ssl.CERT_OPTIONAL
        self._listener = socket.create_server(("127.0.0.1", 0))
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self):
        while True:
            connection, _peer = self._listener.accept()
            with contextlib.suppress(OSError), connection:
                connection.recv(8)  # the request for TLS
                connection.sendall(b"S")
                with self._tls.wrap_socket(connection, server_side=True) as secure:
                    self.logins.append((secure.getpeercert(), secure.recv(1000)))
                    answer = self.greeting
                    while answer != HANG_UP:
                        secure.sendall(answer)
                        request = secure.recv(1000)
                        self.received += request
                        answer = self.answers.pop(0) + READY if request and self.answers else HANG_UP
            self.disconnected.set()

    def port_forward(self, *_where, bind):
        self.relay_events.append(bind)
        return self

    def __enter__(self):
        return self._listener.getsockname()

    def __exit__(self, *_exc):
        self.relay_events.append("closed")

    def close_all_connections(self):
        self.relay_events.append("cut")


@pytest.fixture
def server(tmp_path):
    return Server(tmp_path)


def build_session(server, statement_timeout=0, **login):
    return WireSession(server, "db", TARGET, Login(**login), statement_timeout=statement_timeout)


def run_statement(server, text, *answers):
    server.answers = list(answers)
    with build_session(server) as session:
        return session.run(Statement(1, text), None)


def catch_login_error(server, **login):
    with pytest.raises(SqlError) as caught, build_session(server, **login):
        pass
    return caught.value


def test_connection_ignores_libpq_files_and_variables_of_the_machine(server, tmp_path, monkeypatch):
    """If ~/.postgresql/root.crt exists, libpq verifies the server, and sends it the certificate in the same directory."""
    home = tmp_path / "home" / ".postgresql"
    home.mkdir(parents=True)
    other = create_ca("of another database", days=2, now=NOW)
    mine = issue_certificate(other, "me", server=False, client=True, days=1, now=NOW)
    files = {"root.crt": other.certificate, "postgresql.crt": mine.certificate, "postgresql.key": mine.key}
    for name, text in files.items():
        (home / name).write_text(text)
        (home / name).chmod(0o600)
    monkeypatch.setenv("HOME", str(home.parent))
    monkeypatch.setenv("PGSERVICE", "nowhere")
    monkeypatch.setenv("PGOPTIONS", "-c search_path=elsewhere")
    with build_session(server, password="x"):
        pass
    certificate, startup_message = server.logins[0]
    assert not certificate and b"user\0root\0" in startup_message and b"elsewhere" not in startup_message


def test_session_presents_its_certificate_and_verifies_the_name_of_the_server(server, tmp_path):
    root = issue_certificate(CA, "root", server=False, client=True, days=1, now=NOW)
    file = tmp_path / "root.pem"
    file.write_text(root.certificate + root.key)
    file.chmod(0o600)
    login = {"tls_mode": "verify-full", "tls_ca": str(tmp_path / "ca.pem"), "tls_cert": str(file), "tls_key": str(file)}
    with build_session(server, 0, **login):
        assert server.logins[0][0]["subject"] == ((("commonName", "root"),),)
    assert catch_login_error(server, **login, tls_name="kw-1.db").reason == "connection"


def test_end_of_a_psycopg_session_closes_connection_and_relay(server):
    with build_session(server) as _session:
        assert server.relay_events == [("127.0.0.1", 0)]
    assert server.relay_events[1:] == ["closed"] and server.disconnected.wait(2)


def test_psycopg_session_closes_its_relay_if_the_connection_is_lost_right_after_the_login(server):
    assert catch_login_error(server, statement_timeout=9).reason == "connection"
    assert server.relay_events[1:] == ["closed"]


@pytest.mark.parametrize(("greeting", "relay_error", "reason", "cause"), [
    (encode_error("28P01", "wrong password"), "", "login", "wrong password"),
    (encode_error("28000", "role x does not exist"), "", "login", "role x"),
    (encode_error("3D000", "database x does not exist"), "", "not_found", "database x"),
    (encode_error("57P01", "server is not accepting clients"), "", "draining", "kw-0"),
    (HANG_UP, "dial tcp: connection refused", "connection", "port 26257"),
    (HANG_UP, "the pod is gone", "connection", "the pod is gone"),
])  # fmt: skip
def test_failed_login_has_its_reason_and_closes_the_relay_once(server, greeting, relay_error, reason, cause):
    server.greeting, server.error = greeting, SimpleNamespace(message=relay_error)
    session = build_session(server)
    with fails_with(reason, cause, pod="kw-0"), session:
        pass
    session.__exit__()
    assert server.relay_events[1:] == ["closed"]


@pytest.mark.parametrize(("password", "reason"), [("hunter2\0x", "login"), ("hunter2\udcff", "connection")])
def test_psycopg_login_neither_sends_nor_shows_a_password_with_invalid_characters(server, password, reason):
    error = catch_login_error(server, password=password)
    assert (error.reason, server.logins) == (reason, []) and "hunter2" not in str(error)


@pytest.mark.parametrize(
    ("statement", "near", "shown"),
    [
        ("ALTER USER ann WITH PASSWORDD 'hunter2' foo", "passwordd", "(masked)"),
        ("ALTER USER ann PASSWORD hunter2", "hunter2", "(masked)"),
        ("ALTER USER ann\nWITH PASSWORD 'hunter2' x", "x", "(masked)"),
        ("SELEC 'hunter2'", "selec", "selec"),
    ],
)
def test_psycopg_session_masks_a_password_in_a_syntax_error(server, statement, near, shown):
    error = encode_error("42601", f'at or near "{near}": syntax error', f"source SQL:\n{statement}\n   ^", "try again")
    facts = {"message": f'at or near "{shown}": syntax error', "detail": "source SQL:\n(masked)", "hint": "try again"}
    with fails_with("syntax", sqlstate="42601", statement=1, **facts):
        run_statement(server, statement, error)


@pytest.mark.parametrize(("text", "may_have_run"), [("INSERT INTO t VALUES (1)", True), ("SELECT 1", False)])
def test_psycopg_session_reports_only_a_write_as_possibly_run_after_a_lost_connection(server, text, may_have_run):
    """Otherwise the write would be repeated at another pod."""
    with fails_with("connection", may_have_run=may_have_run):
        run_statement(server, text)


@pytest.mark.parametrize(("text", "may_have_run"), [("INSERT INTO t VALUES (1)", True), ("SELECT 1", False)])
def test_connection_is_cut_after_silence_beyond_the_statement_timeout(server, text, may_have_run, monkeypatch):
    watchdog = MagicMock()
    monkeypatch.setattr(psycopg_session, "Watchdog", watchdog)
    server.answers = [encode_message(b"C", b"SET\0")]
    with fails_with("timeout", may_have_run=may_have_run), build_session(server, statement_timeout=9) as session:
        seconds, watchdog.return_value.watch().__enter__.side_effect = watchdog.call_args.args  # it runs out at once
        session.run(Statement(1, text), None)
    assert b"statement_timeout = '9s'" in server.received and server.relay_events[1:] == ["cut", "closed"]
    assert seconds > 9 and watchdog.return_value.__exit__.called


def test_psycopg_result_has_json_values_and_the_names_of_their_types(server):
    oids = {"a": INT4, "b": 1700, "c": 1114, "d": 1007, "e": 99999}
    answer = encode_result(oids, ["1", "1.50", "0044-03-15 12:00:00 BC", "{2}", "x"])
    row = {"a": 1, "b": "1.50", "c": "0044-03-15T12:00:00 BC", "d": [2], "e": "x"}
    columns = [("a", "int4"), ("b", "numeric"), ("c", "timestamp"), ("d", "int4[]"), ("e", "99999")]
    assert run_statement(server, "SELECT *", answer) == Outcome(1, "SELECT", 1, columns, [row])


def test_procedure_returns_several_results(server):
    """KWDB 3.2.1 sends an empty result first."""
    answer = encode_result({}, tag="") + encode_result({"a": INT4}, ["1"], tag="CALL PROCEDURE result1 0")
    found = run_statement(server, "CALL p()", answer + encode_result({"b": INT4}, ["2"], ["3"], tag="CALL PROCEDURE"))
    assert [found.rows, *(each.rows for each in found.further)] == [[{"a": 1}], [{"b": 2}, {"b": 3}]]


def test_streamed_rows_are_text_and_an_error_among_them_sends_no_cancel_request(server, tmp_path, caplog):
    """The engine does not support it, and the certificate files for another connection are deleted."""
    server.answers = [PREPARED + encode_result({"a": INT4}, ["1"], tag=tag) for tag in ("SELECT", "")]
    server.answers[1] += encode_error("XXUUU", "division by zero")
    with build_session(server, tls_ca=str(tmp_path / "ca.pem")) as session:
        (tmp_path / "ca.pem").unlink()
        assert list(session.stream_text_rows(Statement(1, "SELECT a FROM t"))) == [("1",)]
        with fails_with("sql", "division by zero", sqlstate=None):
            list(session.stream_text_rows(Statement(1, "SELECT a FROM t")))
    assert (caplog.messages, len(server.logins)) == ([], 1)


def test_psycopg_session_adds_limit_all_only_to_queries_of_the_collection(server):
    server.answers = [encode_result({"a": INT4}, ["1"])] * 2
    with build_session(server) as session:
        assert session.read_text_rows("SELECT a FROM own") == [{"a": "1"}]
        session.run(Statement(1, "SELECT a FROM users"), None)
    assert b"FROM own LIMIT ALL\0" in server.received and b"FROM users\0" in server.received


def test_psycopg_error_for_a_missing_argument_is_not_mistaken_for_a_lost_connection(server):
    with build_session(server) as session, fails_with("sql", "placeholders", may_have_run=False):
        session.run(Statement(1, "INSERT INTO t VALUES (%s, %s)"), [1])


@pytest.mark.parametrize(("tag", "row_count"), [("UPDATE 3", 3), ("CREATE TABLE", 0)])
def test_psycopg_result_of_a_write_has_the_number_of_changed_rows(server, tag, row_count):
    assert run_statement(server, tag, encode_message(b"C", tag.encode(), b"\0")) == Outcome(1, tag, row_count)
