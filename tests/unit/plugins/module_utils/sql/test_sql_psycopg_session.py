# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Logins and results with psycopg. The server is a stand-in on the loopback interface."""

from __future__ import annotations

import contextlib
import socket
import ssl
import struct
import threading
from collections.abc import Iterator
from datetime import datetime, timezone
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.pods import DatabasePod
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.psycopg_session import WireSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.session import Login
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.statements import Statement
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._tls.certificates import (
    CertificateAndKey,
    create_ca,
    issue_certificate,
)

pytest.importorskip("psycopg")
pytest.importorskip("cryptography")

TARGET = DatabasePod("kw-0", 26257, False, True, "db", None, "/certs", "kw-0.db")
NOW = datetime.now(timezone.utc)


def encode_message(kind: bytes, *parts: bytes) -> bytes:
    """Return a message of PostgreSQL's protocol."""
    content = b"".join(parts)
    return kind + (len(content) + 4).to_bytes(4, "big") + content


def encode_column(name: bytes) -> bytes:
    """Return the description of a result with one column of type INT4."""
    return encode_message(b"T", b"\0\1", name, b"\0", struct.pack(">IHIhih", 0, 0, 23, 4, -1, 0))


def encode_row(value: bytes) -> bytes:
    return encode_message(b"D", b"\0\1", len(value).to_bytes(4, "big"), value)


READY = encode_message(b"Z", b"I")
WELCOME = encode_message(b"R", b"\0\0\0\0") + encode_message(b"K", b"\0\0\0\1\0\0\0\2") + READY


class Server:
    """A server with TLS that refuses each login unless it has an answer. `logins` has the clients' certificates and startup messages."""

    def __init__(self, folder: Path, ca: CertificateAndKey) -> None:
        self.answer = b""  # to the one statement of a session
        self.statement = b""  # that statement
        made = issue_certificate(ca, "node", dns=["kw-0.db"], server=True, client=False, days=1, now=NOW)
        (folder / "server.pem").write_text(made.certificate + made.key)
        (folder / "ca.pem").write_text(ca.certificate)
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._tls.load_cert_chain(folder / "server.pem")
        self._tls.load_verify_locations(folder / "ca.pem")
        self._tls.verify_mode = ssl.CERT_OPTIONAL
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.logins: list[tuple[Any, bytes]] = []
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self) -> None:
        while True:
            connection, _peer = self._listener.accept()
            with contextlib.suppress(OSError), connection:
                connection.recv(8)  # the wish for TLS
                connection.sendall(b"S")
                with self._tls.wrap_socket(connection, server_side=True) as secure:
                    self.logins.append((secure.getpeercert(), secure.recv(1000)))
                    if self.answer:
                        secure.sendall(WELCOME)
                        self.statement = secure.recv(1000)
                        secure.sendall(self.answer)
                        secure.recv(1000)
                    else:
                        secure.sendall(encode_message(b"E", b"SFATAL\0C28P01\0Mnobody may\0\0"))

    @contextlib.contextmanager
    def _yield_address(self) -> Iterator[Any]:
        yield self._listener.getsockname()

    def port_forward(self, *_args: Any, **_more: Any) -> Any:
        """Return the server's address like the client's method of this name."""
        relay = self._yield_address()
        relay.error = None  # type: ignore[attr-defined]
        return relay


@pytest.fixture
def server(tmp_path: Path) -> Server:
    return Server(tmp_path, create_ca("ours", days=2, now=NOW))


def build_session(server: Server, **login: Any) -> WireSession:
    return WireSession(server, "db", TARGET, Login(**login))  # type: ignore[arg-type]


def catch_login_error(server: Server, **login: Any) -> SqlError:
    with pytest.raises(SqlError) as caught, build_session(server, **login):
        pass
    return caught.value


def test_connection_ignores_libpq_files_and_variables_of_the_machine(
    server: Server, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """If ~/.postgresql/root.crt exists, libpq verifies the server, and sends it the certificate in the same directory."""
    home = tmp_path / "home" / ".postgresql"
    home.mkdir(parents=True)
    other = create_ca("of another database", days=2, now=NOW)
    mine = issue_certificate(other, "me", server=False, client=True, days=1, now=NOW)
    for name, text in (
        ("root.crt", other.certificate),
        ("postgresql.crt", mine.certificate),
        ("postgresql.key", mine.key),
    ):
        (home / name).write_text(text)
        (home / name).chmod(0o600)
    monkeypatch.setenv("HOME", str(home.parent))
    monkeypatch.setenv("PGSERVICE", "nowhere")
    monkeypatch.setenv("PGOPTIONS", "-c search_path=elsewhere")
    assert catch_login_error(server, password="x").reason == "login"
    certificate, startup_message = server.logins[0]
    assert not certificate and b"user\0root\0" in startup_message and b"elsewhere" not in startup_message


@pytest.mark.parametrize("password", ["hunter2\0x", "hunter2\udcff"])
def test_password_with_invalid_characters_is_not_in_the_error(server: Server, password: str) -> None:
    assert "hunter2" not in str(catch_login_error(server, password=password))
    assert server.logins == []


@pytest.mark.parametrize(
    ("statement", "near", "shown"),
    [
        ("ALTER USER ann WITH PASSWORDD 'hunter2' foo", "passwordd", "(masked)"),
        ("ALTER USER ann PASSWORD hunter2", "hunter2", "(masked)"),
        ("ALTER USER ann\nWITH PASSWORD 'hunter2' x", "x", "(masked)"),
        ("SELEC 'hunter2'", "selec", "selec"),
    ],
)
def test_password_is_masked_in_a_syntax_error(server: Server, statement: str, near: str, shown: str) -> None:
    session = build_session(server)
    session._connection = SimpleNamespace(broken=False)
    diag = SimpleNamespace(
        message_primary=f'at or near "{near}": syntax error',
        message_detail=f"source SQL:\n{statement}\n               ^",
        message_hint=None,
    )
    found = session._build_statement_error(SimpleNamespace(diag=diag, sqlstate="42601"), Statement(1, statement))
    assert (found.message, found.detail) == (f'at or near "{shown}": syntax error', "source SQL:\n(masked)")


@pytest.mark.parametrize(("text", "may_have_run"), [("INSERT INTO t VALUES (1)", True), ("SELECT 1", False)])
def test_only_a_write_may_have_run_after_a_lost_connection(server: Server, text: str, may_have_run: bool) -> None:
    """Otherwise the write would be repeated at another pod."""
    session = build_session(server)
    session._connection, session._relay = SimpleNamespace(broken=True), SimpleNamespace(error=None)
    for session._timed_out, reason in ((False, "connection"), (True, "timeout")):
        found = session._build_statement_error(SimpleNamespace(sqlstate=None), Statement(1, text))
        assert (found.reason, found.may_have_run) == (reason, may_have_run)


def test_procedure_returns_several_results(server: Server) -> None:
    """KWDB 3.2.1 sends an empty result first."""
    server.answer = b"".join(
        [encode_message(b"T", b"\0\0"), encode_column(b"a"), encode_row(b"1"), encode_message(b"C", b"CALL PROCEDURE result1 0\0"),
         encode_column(b"b"), encode_row(b"2"), encode_row(b"3"), encode_message(b"C", b"CALL PROCEDURE\0"), READY]
    )  # fmt: skip
    with build_session(server) as session:
        found = session.run(Statement(1, "CALL p()"), None)
    assert [found.rows, *(each.rows for each in found.further)] == [[{"a": 1}], [{"b": 2}, {"b": 3}]]


def test_error_within_a_result_sends_no_cancel_request(
    server: Server, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """The engine does not support it, and the certificate files for another connection are deleted."""
    wrong = encode_message(b"E", b"SERROR\0C22012\0Mdivision by zero\0\0")
    server.answer = b"".join(
        [encode_message(b"1"), encode_message(b"2"), encode_column(b"a"), encode_row(b"1"), wrong, READY]
    )
    with build_session(server, tls_ca=str(tmp_path / "ca.pem")) as session:
        (tmp_path / "ca.pem").unlink()
        with pytest.raises(SqlError, match="division by zero"):
            list(session.stream_text_rows(Statement(1, "SELECT a FROM t")))
    assert (caplog.messages, len(server.logins)) == ([], 1)


@pytest.mark.parametrize(("number", "limited"), [(0, b"t LIMIT ALL\0"), (1, b"t\0")])
def test_only_queries_of_the_collection_get_limit_all(server: Server, number: int, limited: bytes) -> None:
    server.answer = encode_column(b"a") + encode_row(b"1") + encode_message(b"C", b"SELECT 1\0") + READY
    with build_session(server) as session:
        session.run(Statement(number, "SELECT a FROM t"), None)
    assert b"SELECT a FROM " + limited in server.statement
