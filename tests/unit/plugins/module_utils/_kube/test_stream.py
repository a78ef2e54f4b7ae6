# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The relay of port-forward with real sockets and a scripted WebSocket, and parsing of the exit status and refusals
of exec.
"""

import json
import os
import socket
import stat
import threading
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import stream
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.failures import fails_with

websocket = pytest.importorskip("websocket")

POD = ("kw-0", "db")
FAILED = {"status": "Failure", "details": {"causes": [{"reason": "ExitCode", "message": "7"}]}}


def test_exit_code_is_read_from_the_exec_status():
    assert stream.parse_exit_code(b'{"metadata":{},"status":"Success"}', POD) == 0
    assert stream.parse_exit_code(json.dumps(FAILED).encode(), POD) == 7


@pytest.mark.parametrize(
    ("status", "reason", "cause"),
    [
        (b"", "ExecCut", "the stream ended without an exit code"),
        (b"x" * 1000, "ExecFailed", "x" * 300),
        (b'{"status":"Failure","message":"executable file not found"}', "ExecFailed", "executable file not found"),
    ],
)
def test_status_without_an_exit_code_is_an_error(status, reason, cause):
    with fails_with(reason, message=f"pod kw-0 in namespace db: {cause}"):
        stream.parse_exit_code(status, POD)


class EchoSocket:
    """A WebSocket to a pod that sends back what it receives. Its socket has one byte for each waiting frame."""

    def __init__(self):
        self.sock, self.far = socket.socketpair()
        self.frames, self.closed = [], False

    def send_binary(self, data):
        self.frames.append(data)
        self.far.send(b".")

    def recv_data_frame(self, _control):
        self.sock.recv(1)
        return websocket.ABNF.OPCODE_BINARY, SimpleNamespace(data=self.frames.pop(0))

    def close(self, **_options):
        self.closed = True
        self.sock.close()


def echo(connection, data):
    threading.Thread(target=connection.sendall, args=(data,), daemon=True).start()
    got = b""
    while len(got) < len(data) and (piece := connection.recv(65536)):
        got += piece
    return got


def test_port_forward_over_a_unix_socket_passes_data_and_removes_the_socket():
    streams = [EchoSocket(), EchoSocket()]
    with stream.PortForwarder(dial := Mock(side_effect=streams), 26257, None) as (directory, port):
        assert stat.S_IMODE(os.stat(directory).st_mode) == 0o700
        for _turn in range(2):
            with socket.socket(socket.AF_UNIX) as connection:
                connection.connect(f"{directory}/.s.PGSQL.{port}")
                blob = os.urandom(300_000)
                assert echo(connection, blob) == blob
    assert dial.call_count == 2  # the first stream, opened in advance, served the first connection
    assert all(ws.closed for ws in streams)
    assert not os.path.exists(directory)


def test_port_forward_works_if_the_directory_for_temporary_files_has_a_long_path(tmp_path, monkeypatch):
    """The path of a Unix socket has at most 107 bytes."""
    long = tmp_path / "x".ljust(100 - len(str(tmp_path)), "x")
    long.mkdir()
    monkeypatch.setattr("tempfile.tempdir", str(long))
    with stream.PortForwarder(EchoSocket, 26257, None) as (directory, port):
        assert os.path.exists(f"{directory}/.s.PGSQL.{port}") and len(directory) < 80
    assert not list(long.iterdir())


@pytest.mark.parametrize("is_closed_early", [True, False])
def test_closing_a_port_forward_ends_its_connections_threads_and_sockets(is_closed_early):
    relay = stream.PortForwarder(EchoSocket, 1, ("127.0.0.1", 0))
    with socket.socket() as connection:
        connection.settimeout(5)
        with relay as address:
            connection.connect(address)
            assert echo(connection, b"x") == b"x"
            if is_closed_early:
                relay.close_all_connections()
                assert connection.recv(1) == b""
        assert not [thread for thread in threading.enumerate() if thread.name == "kaiwudb-port-forward"]
        assert connection.recv(1) == b"" and relay.error is None
    assert {each.fileno() for each in vars(relay).values() if isinstance(each, socket.socket)} == {-1}


def test_client_that_does_not_read_cannot_block_the_end_of_a_port_forward():
    """Nor can the pod fill this machine's memory meanwhile."""
    (local, client), (stop, stopped), pod = socket.socketpair(), socket.socketpair(), EchoSocket()
    for _frame in range(5):
        pod.send_binary(b"\0" + bytes(600_000))
    relay = threading.Thread(target=stream.relay_until_closed, args=(local, pod, stopped), daemon=True)
    with local, client, stop, stopped:
        relay.start()
        relay.join(0.1)
        stop.close()
        relay.join(5)
        assert not relay.is_alive() and pod.frames and pod.sock.gettimeout() == stream.IDLE_TIMEOUT


def test_data_that_tls_has_buffered_is_forwarded_although_the_socket_is_silent(monkeypatch):
    (local, client), (stop, stopped), pod = socket.socketpair(), socket.socketpair(), EchoSocket()
    frames = [(websocket.ABNF.OPCODE_BINARY, Mock(data=b"\0abc")), (websocket.ABNF.OPCODE_CLOSE, Mock(data=b""))]
    pod.recv_data_frame = Mock(side_effect=frames)
    monkeypatch.setattr(stream, "_has_buffered_data", lambda _sock: True)
    relay = threading.Thread(target=stream.relay_until_closed, args=(local, pod, stopped), daemon=True)
    with local, client, stop, stopped:
        relay.start()
        relay.join(5)
        assert not relay.is_alive() and client.recv(9) == b"abc"


@pytest.mark.parametrize(("decrypted", "encrypted", "expected"), [(0, 0, False), (1, 0, True), (0, 1, True)])
def test_data_buffered_by_tls_through_a_proxy_is_noticed(decrypted, encrypted, expected):
    tls, incoming = SimpleNamespace(pending=lambda: decrypted), SimpleNamespace(pending=encrypted)
    assert stream._has_buffered_data(SimpleNamespace(sslobj=tls, incoming=incoming)) is expected


def test_relay_of_a_port_forward_ends_without_an_error_when_it_is_stopped():
    (local, client), (stop, stopped) = socket.socketpair(), socket.socketpair()
    stop.close()
    stopped.close()
    with local, client:
        assert stream.relay_until_closed(local, EchoSocket(), stopped) is None


def test_refused_port_forward_is_reported_at_once():
    dial = Mock(side_effect=KubeError(403, "Forbidden", "no", "create", "pods/portforward", "kw-0", "db"))
    with pytest.raises(KubeError, match="pods/portforward"), stream.PortForwarder(dial, 1, None):
        pass


def test_message_on_the_error_channel_ends_the_connection_and_becomes_the_error_of_the_port_forward():
    pod = EchoSocket()
    relay = stream.PortForwarder(lambda: pod, 1, ("127.0.0.1", 0))
    with relay as address, socket.create_connection(address, timeout=5) as connection:
        pod.send_binary(b"\1")  # an empty message is no error
        assert echo(connection, b"abc") == b"abc"
        pod.send_binary(b"\1!")
        assert connection.recv(1) == b""
    assert relay.error and (relay.error.status, relay.error.reason, relay.error.message) == (0, "ConnectionFailed", "!")


KUBELET = 'error sending request: Post "https://172.18.0.4:10250/exec/db/kw-1/kaiwudb{}": dial tcp 172.18.0.4:10250'
COMMAND = "?command=timeout&command=%2Fbin%2Fsh&error=1"


@pytest.mark.parametrize(
    ("status", "body", "reason", "message"),
    [
        (400, b"", "BadRequest", "HTTP 400"),
        (401, b"{}", "Unauthorized", "HTTP 401"),
        (403, b"no\n", "Forbidden", "no"),
        (404, b"x" * 1000, "NotFound", "x" * 300),
        (500, b'{"reason": "InternalError", "message": "no"}', "InternalError", "no"),
        (500, json.dumps({"message": KUBELET.format(COMMAND)}).encode(), "Unknown", KUBELET.format("")),
        (502, None, "Unknown", "HTTP 502"),
    ],
)
def test_refused_exec_has_reason_and_message_of_the_answer_without_the_command_line(status, body, reason, message):
    error = stream._build_handshake_error(status, body, "exec", POD)
    assert (error.reason, error.message, error.pause) == (reason, message, 0)
