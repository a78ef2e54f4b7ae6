# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Implements exec and port-forward over WebSockets to the API server.

The stream client of the library kubernetes loses characters that are split between two frames, and has no timeout while
it connects. The protocols are described in https://kubernetes.io/docs/reference/using-api/api-concepts/ and
k8s.io/apimachinery/pkg/util/remotecommand (v4, v5).
"""

from __future__ import annotations

import contextlib
import io
import json
import os
import re
import select
import shutil
import socket
import ssl
import struct
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlencode

from .._common.log import log_ignored_error, suppress
from . import answers, errors
from .errors import ExecResult, KubeError
from .libraries import import_library
from .resources import build_rest_path
from .transport import Transport

CONNECT_TIMEOUT = 10.0
IDLE_TIMEOUT = 30.0  # to finish a frame that has begun; the stream itself may be idle for longer
PING_SECONDS = 5.0  # as kubectl; load balancers before an API server may close connections after 20 idle seconds
_STDOUT, _STDERR, _STATUS = 1, 2, 3  # channels
_V4 = "v4.channel.k8s.io"
_CHUNK = 65536

PodAndNamespace = tuple[str, str]


# ---- exec


def run_in_container(
    transport: Transport, pod: PodAndNamespace, container: str, command: Sequence[str], timeout: float
) -> ExecResult:
    """Run a command in a container; see ``Client.exec``."""
    deadline = time.monotonic() + timeout
    query = [("container", container), ("stdout", "true"), ("stderr", "true"), *(("command", word) for word in command)]
    ws = _connect_websocket(transport, pod, "exec", query, f"v5.channel.k8s.io,{_V4}", timeout)
    try:
        channels = _read_exec_output(ws, deadline, pod, timeout)
    finally:
        _close_websocket(ws)
    rc = parse_exit_code(channels[_STATUS], pod)
    return ExecResult(rc, channels[_STDOUT].decode("utf-8", "replace"), channels[_STDERR].decode("utf-8", "replace"))


def _read_exec_output(ws: Any, deadline: float, pod: PodAndNamespace, timeout: float) -> dict[int, bytearray]:
    """Read an exec stream until the server closes it. Return the bytes of stdout, stderr and the status, by channel."""
    import websocket

    channels = {_STDOUT: bytearray(), _STDERR: bytearray(), _STATUS: bytearray()}
    keepalive = _Keepalive(ws)
    while True:
        left = deadline - time.monotonic()
        if left <= 0:
            raise _build_pod_error(errors.EXEC_TIMEOUT, f"no exit code within {timeout:.0f} s", pod)
        ws.sock.settimeout(min(left, keepalive.ping_if_due()))
        try:
            opcode, frame = ws.recv_data_frame(True)
        except websocket.WebSocketTimeoutException:
            continue  # a ping or the deadline is due; the library keeps the beginning of an unfinished frame
        except (websocket.WebSocketException, OSError) as error:
            if channels[_STATUS]:
                return channels
            raise _build_pod_error(errors.EXEC_CUT, f"the stream was cut: {error}", pod) from error
        if opcode == websocket.ABNF.OPCODE_CLOSE:
            return channels
        data = bytes(frame.data)  # the first byte is the channel
        if opcode in (websocket.ABNF.OPCODE_BINARY, websocket.ABNF.OPCODE_TEXT) and data and data[0] in channels:
            channels[data[0]] += data[1:]


def parse_exit_code(status: bytes | bytearray, pod: PodAndNamespace) -> int:
    """Parse the exit code from the status channel, a ``Status`` object in JSON. Raise KubeError if it has none."""
    if not status:
        raise _build_pod_error(errors.EXEC_CUT, "the stream ended without an exit code", pod)
    try:
        answer = json.loads(bytes(status))
    except ValueError:
        raise _build_pod_error(errors.EXEC_FAILED, bytes(status[:300]).decode("utf-8", "replace"), pod) from None
    if answer.get("status") == "Success":
        return 0
    for cause in (answer.get("details") or {}).get("causes") or []:
        if cause.get("reason") == "ExitCode":
            return int(cause["message"])
    raise _build_pod_error(errors.EXEC_FAILED, str(answer.get("message") or "unknown"), pod)


# ---- port-forward


def open_port_websocket(transport: Transport, pod: PodAndNamespace, port: int) -> Any:
    """Open a WebSocket to a port of a pod and read its two start frames. Channel 0 has data, channel 1 errors."""
    import websocket

    ws = _connect_websocket(transport, pod, "portforward", [("ports", port)], _V4, CONNECT_TIMEOUT)
    try:
        expected = struct.pack("<H", port)
        for _channel in (0, 1):
            opcode, frame = ws.recv_data_frame(True)
            if opcode != websocket.ABNF.OPCODE_BINARY or bytes(frame.data)[1:] != expected:
                raise _build_pod_error(errors.CONNECTION, "port-forward got an unexpected answer", pod)
    except (websocket.WebSocketException, OSError) as error:
        _close_websocket(ws)
        raise _build_pod_error(errors.CONNECTION, f"port-forward was cut: {error}", pod) from error
    except KubeError:
        _close_websocket(ws)
        raise
    return ws


class PodSocket(io.RawIOBase):
    """A connection to a pod's port with the methods of a socket that `http.client` and TLS use. Raises OSError."""

    def __init__(self, ws: Any) -> None:
        self._ws, self._unread = ws, bytearray()

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        while not self._unread:
            data = _receive_forwarded_data(self._ws)
            if data is None:
                return 0
            self._unread += data
        count = min(len(buffer), len(self._unread))
        buffer[:count] = self._unread[:count]
        del self._unread[:count]
        return count

    def recv(self, size: int, _flags: int = 0) -> bytes:
        return self.read(size) or b""

    def recv_into(self, buffer: Any, _size: int = 0, _flags: int = 0) -> int:
        return self.readinto(buffer)

    def sendall(self, data: Any, _flags: int = 0) -> None:
        import websocket

        try:
            self._ws.send_binary(b"\0" + bytes(data))
        except websocket.WebSocketException as error:
            raise ConnectionError(str(error)) from error

    def settimeout(self, seconds: float | None) -> None:
        self._ws.sock.settimeout(seconds)

    def makefile(self, *_mode: Any, **_how: Any) -> io.BufferedReader:
        """Return a file to read from. Closing the file does not close the connection."""
        return build_buffered_reader(self)

    def close(self) -> None:
        if not self.closed:
            super().close()
            _close_websocket(self._ws)


def _receive_forwarded_data(ws: Any) -> bytes | None:
    """Return the data of the next frame; None if the pod has closed the stream.

    Raise ConnectionError with the message from the error channel, if there is one.
    """
    import websocket

    try:
        opcode, frame = ws.recv_data_frame(True)
    except websocket.WebSocketException as error:
        raise ConnectionError(str(error)) from error
    data = bytes(frame.data)
    if opcode == websocket.ABNF.OPCODE_CLOSE:
        return None
    if opcode != websocket.ABNF.OPCODE_BINARY:
        return b""
    if data[:1] != b"\0" and len(data) > 1:
        raise ConnectionError(data[1:].decode("utf-8", "replace"))
    return data[1:]


def build_buffered_reader(socket: Any) -> io.BufferedReader:
    """Return a buffered reader for a socket. Closing the reader leaves the socket open for the next answer."""
    return io.BufferedReader(_SocketReader(socket), _CHUNK)


class _SocketReader(io.RawIOBase):
    def __init__(self, socket: Any) -> None:
        self._socket = socket

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        return int(self._socket.recv_into(buffer))


@dataclass(eq=False)
class PortForwarder:
    """Forwards local connections to a pod; see ``Client.port_forward``."""

    open_websocket: Callable[[], Any]  # called for each connection
    port: int
    bind: tuple[str, int] | None
    # The last failure of a forwarded connection. Its client only sees that the connection has ended.
    error: KubeError | None = None
    _directory: str | None = None
    _threads: list[threading.Thread] = field(default_factory=list)

    def __enter__(self) -> tuple[str, int]:
        # Open the first stream now, so that a missing pod or permission is reported here. The first client gets it.
        self._first_websocket: Any = self.open_websocket()
        try:
            address = self._listen()
        except BaseException:
            _close_websocket(self._first_websocket)
            self._release_local_resources()
            raise
        self._start_thread(self._accept_connections)
        return address

    def close_all_connections(self) -> None:
        """Close the listener and all connections. Any thread may call this, also repeatedly."""
        with suppress(OSError):  # already closed
            self._stop.shutdown(socket.SHUT_RDWR)

    def __exit__(self, *_exc: object) -> None:
        self.close_all_connections()
        for thread in list(self._threads):
            thread.join(2)
        self._listener.close()
        if self._first_websocket is not None:
            _close_websocket(self._first_websocket)
        self._release_local_resources()

    def _listen(self) -> tuple[str, int]:
        # All threads select() on _stopped. It becomes readable when cut() closes _stop.
        self._stop, self._stopped = socket.socketpair()
        if self.bind is not None:
            self._listener = socket.create_server(self.bind, family=choose_address_family(self.bind[0]))
            host, port = self._listener.getsockname()[:2]
            return str(host), int(port)
        self._directory = tempfile.mkdtemp(prefix="kaiwudb-")  # mode 0700: only this user may connect
        if len(self._directory) > 80:  # the path of a Unix socket must not be longer than 107 bytes
            os.rmdir(self._directory)
            self._directory = tempfile.mkdtemp(prefix="kaiwudb-", dir="/tmp")
        path = f"{self._directory}/.s.PGSQL.{self.port}"
        self._listener = socket.create_server(path, family=socket.AF_UNIX)
        return self._directory, self.port

    def _release_local_resources(self) -> None:
        self._stop.close()
        self._stopped.close()
        if self._directory:
            shutil.rmtree(self._directory, ignore_errors=True)

    def _start_thread(self, target: Callable[..., None], *args: Any) -> None:
        thread = threading.Thread(target=target, args=args, daemon=True, name="kaiwudb-port-forward")
        self._threads.append(thread)
        thread.start()

    def _accept_connections(self) -> None:
        keepalive = _Keepalive(self._first_websocket)
        while True:
            seconds = keepalive.ping_if_due() if self._first_websocket else None
            readable = select.select([self._listener, self._stopped], [], [], seconds)[0]
            if self._stopped in readable:
                return
            if not readable:
                continue
            try:
                local, _peer = self._listener.accept()
            except OSError:
                log_ignored_error()
                return
            self._start_thread(self._forward_connection, local, self._first_websocket)
            self._first_websocket = None

    def _forward_connection(self, local: socket.socket, ws: Any) -> None:
        try:
            ws = ws or self.open_websocket()
            failure = relay_until_closed(local, ws, self._stopped)
            if failure:
                self.error = KubeError(0, errors.CONNECTION, failure)
        except KubeError as error:
            self.error = error
        finally:
            local.close()
            if ws is not None:
                _close_websocket(ws)


def choose_address_family(address: str) -> socket.AddressFamily:
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def relay_until_closed(local: socket.socket, ws: Any, stopped: socket.socket) -> str | None:
    """Copy data in both directions until one side closes its connection or `stopped` becomes readable.

    Return why the connection failed, such as the message from the pod's error channel; None if a side closed it. All
    this is done in one thread, because two threads must not use the same TLS socket.
    """
    import websocket

    local.setblocking(False)
    ws.sock.settimeout(IDLE_TIMEOUT)
    for_client = bytearray()  # data from the pod that the local client has not taken yet
    remote_open = True
    keepalive = _Keepalive(ws)
    while remote_open or for_client:
        readers: list[Any] = [stopped, local]
        pending = False
        # If the client reads slowly, read no more from the pod: its whole result may not fit into memory.
        if remote_open and len(for_client) < 16 * _CHUNK:
            readers.append(ws.sock)
            pending = _has_buffered_data(ws.sock)
        try:
            writers = [local] if for_client else []
            seconds = keepalive.ping_if_due() if remote_open else None
            readable, writable, _errors = select.select(readers, writers, [], 0 if pending else seconds)
            if stopped in readable:
                return None
            if writable:
                del for_client[: local.send(for_client)]
            if remote_open and (pending or ws.sock in readable):
                received = _receive_forwarded_data(ws)
                remote_open = received is not None
                for_client += received or b""
            if local in readable:
                data = local.recv(_CHUNK)
                if not data:
                    return None  # the protocol cannot close only one direction
                ws.send_binary(b"\0" + data)
        except ValueError:
            log_ignored_error()
            # The relay has closed `stopped` without waiting for this thread, which was blocked in an unfinished frame.
            return None
        except (websocket.WebSocketException, OSError) as error:
            if isinstance(error, BlockingIOError):
                continue
            return None if isinstance(error, (ConnectionResetError, BrokenPipeError)) else str(error)
    return None


def _has_buffered_data(sock: Any) -> bool:
    """Return whether the TLS layer has received data that nobody has read yet. select() does not report that."""
    if isinstance(sock, ssl.SSLSocket):
        return sock.pending() > 0
    inner = getattr(sock, "sslobj", None)  # urllib3's class for TLS through an HTTPS proxy
    return inner is not None and (inner.pending() > 0 or sock.incoming.pending > 0)


# ---- WebSocket


class _Keepalive:
    """The timer for the pings of one WebSocket."""

    def __init__(self, ws: Any) -> None:
        self._ws = ws
        self._due = time.monotonic() + PING_SECONDS

    def ping_if_due(self) -> float:
        """Send a ping if one is due. Return the seconds until the next one."""
        import websocket

        now = time.monotonic()
        if now >= self._due:
            # The reader reports a lost connection, after the data that has arrived before.
            with suppress(websocket.WebSocketException, OSError):
                self._ws.ping()
            self._due = now + PING_SECONDS
        return self._due - now


def _connect_websocket(
    transport: Transport,
    pod: PodAndNamespace,
    action: str,
    query: Sequence[tuple[str, object]],
    protocols: str,
    timeout: float,
) -> Any:
    """Open a WebSocket for an action on a pod: `exec` or `portforward`."""
    websocket = import_library("websocket")
    server = transport.connection.server.replace("http", "ws", 1)
    path = build_rest_path("Pod", *pod, action)
    headers = [f"{name}: {value}" for name, value in transport.fetch_auth_headers()]
    seconds = min(CONNECT_TIMEOUT, max(timeout, 1.0))
    with _convert_connection_errors(transport, seconds, pod, sent=False):
        sock = transport.open_socket(seconds)
    ws: Any = websocket.WebSocket(enable_multithread=False)
    with _convert_connection_errors(transport, seconds, pod, sent=True):
        try:
            ws.connect(
                f"{server}{path}?{urlencode(query)}",
                header=[f"Sec-WebSocket-Protocol: {protocols}", *headers],
                timeout=seconds,
                suppress_origin=True,
                socket=sock,
                redirect_limit=0,  # a redirect would send the credentials to another server
            )
        except websocket.WebSocketBadStatusException as error:
            raise _build_handshake_error(error.status_code, getattr(error, "resp_body", None), action, pod) from None
        if ws.getstatus() != 101:
            ws.shutdown()
            raise _build_handshake_error(ws.getstatus(), None, action, pod)
    return ws


@contextlib.contextmanager
def _convert_connection_errors(
    transport: Transport, seconds: float, pod: PodAndNamespace, *, sent: bool
) -> Iterator[None]:
    """Convert connection errors into KubeError. `sent` says whether the server may have received the request."""
    import urllib3
    import websocket

    try:
        yield
    except (urllib3.exceptions.HTTPError, websocket.WebSocketException, OSError, ValueError) as error:
        server = transport.connection.server_and_proxy_text
        reason, text, _unsent = answers.classify_connection_error(error, server, seconds)
        raise _build_pod_error(reason, text, pod, unsent=not sent and reason != errors.TLS) from None


# If a kubelet does not answer, the API server repeats its URL with the whole command.
_COMMAND = re.compile(r'(?<=\w)\?[\w-]+=[^\s"]+')


def _build_handshake_error(status: int, body: Any, action: str, pod: PodAndNamespace) -> KubeError:
    reason = {403: "Forbidden", 404: "NotFound", 401: "Unauthorized", 400: "BadRequest"}.get(status, "Unknown")
    message = f"HTTP {status}"
    raw = body if isinstance(body, bytes) else b""
    try:
        answer = json.loads(raw)
        reason = str(answer.get("reason") or reason)
        message = str(answer.get("message") or message)
    except ValueError:
        log_ignored_error()
        message = raw[:300].decode("utf-8", "replace").strip() or message
    message = _COMMAND.sub("", message)
    # The server's version decides which verb is missing; see `answers.list_rbac_verbs_for_exec`.
    match = re.search(r" cannot (\w+) resource", message)
    verb = action
    if status == 403:
        verb = match[1] if match else "get"
    kind = f"pods/{action}" if status == 403 else "Pod"
    return KubeError(status, reason, message, verb, kind, *pod, pause=1.0 if status == 429 else 0.0)


def _close_websocket(ws: Any) -> None:
    try:
        ws.close(timeout=0)  # send a close frame, but do not wait for the answer
    except Exception:  # the connection was already lost
        log_ignored_error()
        ws.shutdown()


def _build_pod_error(reason: str, message: str, pod: PodAndNamespace, *, unsent: bool = False) -> KubeError:
    name, namespace = pod
    return KubeError(0, reason, f"pod {name} in namespace {namespace}: {message}", unsent=unsent)
