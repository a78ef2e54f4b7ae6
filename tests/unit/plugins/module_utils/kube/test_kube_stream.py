# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Exit codes of exec, and the relay of port-forward with real sockets and a scripted WebSocket."""

from __future__ import annotations

import json
import os
import socket
import stat
import threading
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import stream
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import fails_with

websocket = pytest.importorskip("websocket")

POD = ("kw-0", "db")
FAILED = {"status": "Failure", "details": {"causes": [{"reason": "ExitCode", "message": "7"}]}}


def test_exit_code_is_read_from_the_exec_status() -> None:
    assert stream.parse_exit_code(b'{"metadata":{},"status":"Success"}', POD) == 0
    assert stream.parse_exit_code(json.dumps(FAILED).encode(), POD) == 7


@pytest.mark.parametrize(
    ("status", "reason"),
    [
        (b"", "ExecCut"),
        (b"command terminated", "ExecFailed"),
        (b'{"status":"Failure","message":"executable file not found"}', "ExecFailed"),
    ],
)
def test_status_without_an_exit_code_is_an_error(status: bytes, reason: str) -> None:
    with fails_with(reason) as caught:
        stream.parse_exit_code(status, POD)
    assert "kw-0" in str(caught.value)


class Frame:
    def __init__(self, data: bytes) -> None:
        self.data = data


class EchoSocket:
    """A WebSocket to a pod that sends back what it receives, over a pair of sockets."""

    def __init__(self) -> None:
        self.sock, self.far = socket.socketpair()
        threading.Thread(target=self._echo, daemon=True).start()
        self.closed = False

    def _echo(self) -> None:
        while data := self.far.recv(65536):
            self.far.sendall(data)

    def send_binary(self, data: bytes) -> None:
        self.sock.sendall(len(data).to_bytes(4, "big") + data)

    def recv_data_frame(self, _control: bool) -> tuple[int, Frame]:
        size = int.from_bytes(self._receive_exactly(4), "big")
        return websocket.ABNF.OPCODE_BINARY, Frame(self._receive_exactly(size))

    def _receive_exactly(self, count: int) -> bytes:
        data = b""
        while len(data) < count:
            piece = self.sock.recv(count - len(data))
            if not piece:
                raise websocket.WebSocketConnectionClosedException("gone")
            data += piece
        return data

    def close(self, **_options: Any) -> None:
        self.closed = True
        self.sock.close()


def echo(connection: socket.socket, data: bytes) -> bytes:
    threading.Thread(target=connection.sendall, args=(data,), daemon=True).start()
    got = b""
    while len(got) < len(data) and (piece := connection.recv(65536)):
        got += piece
    return got


def test_port_forward_over_a_unix_socket_passes_data_and_removes_the_socket() -> None:
    dialled: list[EchoSocket] = []

    def dial() -> EchoSocket:
        dialled.append(EchoSocket())
        return dialled[-1]

    with stream.PortForwarder(dial, 26257, None) as (directory, port):
        assert stat.S_IMODE(os.stat(directory).st_mode) == 0o700
        for _turn in range(2):
            with socket.socket(socket.AF_UNIX) as connection:
                connection.connect(f"{directory}/.s.PGSQL.{port}")
                blob = os.urandom(300_000)
                assert echo(connection, blob) == blob
    assert len(dialled) == 2  # the first stream, opened in advance, served the first connection
    assert all(ws.closed for ws in dialled)
    assert not os.path.exists(directory)


def test_port_forward_works_if_the_directory_for_temporary_files_has_a_long_path(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The path of a Unix socket has at most 107 bytes."""
    long = tmp_path / ("x" * 100)
    long.mkdir()
    monkeypatch.setattr("tempfile.tempdir", str(long))
    with stream.PortForwarder(EchoSocket, 26257, None) as (directory, port):
        assert os.path.exists(f"{directory}/.s.PGSQL.{port}") and len(directory) < 80
    assert not list(long.iterdir())


def test_open_connections_end_when_the_port_forward_is_closed() -> None:
    relay = stream.PortForwarder(EchoSocket, 1, ("127.0.0.1", 0))
    with relay as address, socket.create_connection(address) as connection:
        assert echo(connection, b"x") == b"x"
        relay.cut()
        connection.settimeout(5)
        assert connection.recv(1) == b""


def test_stopped_port_forward_ends_without_an_error() -> None:
    local, client = socket.socketpair()
    stop, stopped = socket.socketpair()
    stop.close()
    stopped.close()
    with local, client:
        assert stream.relay_until_closed(local, EchoSocket(), stopped) is None


def test_refused_port_forward_is_reported_at_once() -> None:
    def dial() -> Any:
        raise KubeError(403, "Forbidden", "no", "create", "pods/portforward", "kw-0", "db")

    with pytest.raises(KubeError, match="pods/portforward"), stream.PortForwarder(dial, 1, None):
        pass


def test_message_on_the_error_channel_of_a_port_forward_raises_a_connection_error() -> None:
    frames = [(websocket.ABNF.OPCODE_BINARY, Frame(data)) for data in (b"\0abc", b"\1", b"\1connection refused")]
    scripted = type("Scripted", (), {"recv_data_frame": lambda *_how: frames.pop(0)})()
    assert (stream._receive_forwarded_data(scripted), stream._receive_forwarded_data(scripted)) == (b"abc", b"")
    with pytest.raises(ConnectionError, match="connection refused"):
        stream._receive_forwarded_data(scripted)


def test_error_of_an_unreachable_kubelet_does_not_repeat_the_command_line() -> None:
    message = (
        'error sending request: Post "https://172.18.0.4:10250/exec/db/kw-1/kaiwudb?command=timeout&command=%2Fbin%2Fsh&error=1": '
        "dial tcp 172.18.0.4:10250: connect: connection refused"
    )
    error = stream._build_handshake_error(500, json.dumps({"message": message}).encode(), "exec", ("kw-1", "db"))
    assert error.message == (
        'error sending request: Post "https://172.18.0.4:10250/exec/db/kw-1/kaiwudb": dial tcp 172.18.0.4:10250: connect: connection refused'
    )


def test_refused_exec_has_the_reason_of_its_http_status() -> None:
    reasons = {400: "BadRequest", 401: "Unauthorized", 403: "Forbidden", 404: "NotFound", 502: "Unknown"}
    found = {status: stream._build_handshake_error(status, b"", "exec", ("kw-1", "db")).reason for status in reasons}
    assert found == reasons
