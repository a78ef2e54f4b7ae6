# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A stand-in for a kubelet: it answers exec and port-forward requests of the API server, by WebSocket, for pods that do not run.

One real database answers for the pods of all clusters. Its nodes advertise the addresses of the first cluster. For
other clusters the namespace is replaced in every request and answer, so all namespaces must have names of the same
length.
"""

from __future__ import annotations

import base64
import hashlib
import json
import select
import socket
import ssl
import struct
import subprocess
import threading
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

STORE = "/kaiwudb/deploy/kaiwudb-container"  # in a pod
_MAGIC = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11"  # RFC 6455
_DATA, _CLOSE = 2, 8


class Kubelet:
    """Listens on `port` of 127.0.0.1 until it is closed.

    `addresses` and `stores` are those of the database's nodes, by ordinal.
    """

    def __init__(
        self, certificate: Path, key: Path, program: Path, addresses: list[str], stores: list[Path], namespace: str
    ) -> None:
        self.program, self.addresses, self.stores, self.namespace = program, addresses, stores, namespace.encode()
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._tls.load_cert_chain(certificate, key)
        self._listener = socket.create_server(("127.0.0.1", 0), backlog=64)
        self.port: int = self._listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        self._listener.close()

    def _accept(self) -> None:
        while True:
            try:
                connection, _peer = self._listener.accept()
            except OSError:
                return
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)  # as in every Go program
            threading.Thread(target=self._serve, args=(connection,), daemon=True).start()

    def _serve(self, connection: socket.socket) -> None:
        try:
            with self._tls.wrap_socket(connection, server_side=True) as stream:
                head = b""
                while b"\r\n\r\n" not in head:
                    head += stream.recv(4096) or _raise_eof()
                first, *lines = head.split(b"\r\n\r\n")[0].decode().split("\r\n")
                headers = {
                    name.lower(): value.strip() for name, _colon, value in (line.partition(":") for line in lines)
                }
                accept = base64.b64encode(hashlib.sha1(headers["sec-websocket-key"].encode() + _MAGIC).digest())
                stream.sendall(
                    b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                    b"Sec-WebSocket-Protocol: v4.channel.k8s.io\r\nSec-WebSocket-Accept: " + accept + b"\r\n\r\n"
                )
                url = urlsplit(first.split()[1])
                what, namespace, pod = url.path.strip("/").split("/")[:3]
                ordinal = int(pod.rpartition("-")[2])
                address = self.addresses[ordinal]
                if what == "exec":
                    self._exec(stream, parse_qs(url.query)["command"], address, self.stores[ordinal])
                else:
                    self._forward(stream, int(parse_qs(url.query)["port"][0]), address, namespace.encode())
                stream.sendall(_encode_frame(struct.pack(">H", 1000), _CLOSE))
        except (OSError, EOFError):
            return  # the client went away

    def _exec(self, stream: ssl.SSLSocket, command: list[str], address: str, store: Path) -> None:
        """Run the command with the local database program, against the pod's node and its store."""
        words = [str(self.program) if word.endswith("/kwbase") else word for word in command]
        words = [f"--host={address}" if word.startswith("--host=") else word for word in words]
        words = [word.replace(STORE, str(store)) for word in words]
        done = subprocess.run(words, capture_output=True, stdin=subprocess.DEVNULL, check=False)
        status: dict[str, object] = {"status": "Success"}
        if done.returncode:
            cause = {"reason": "ExitCode", "message": str(done.returncode)}
            status = {"status": "Failure", "reason": "NonZeroExitCode", "details": {"causes": [cause]}}
        for channel, data in ((1, done.stdout), (2, done.stderr), (3, json.dumps(status).encode())):
            stream.sendall(_encode_frame(bytes([channel]) + data))

    def _forward(self, stream: ssl.SSLSocket, port: int, address: str, namespace: bytes) -> None:
        for channel in (0, 1):
            stream.sendall(_encode_frame(bytes([channel]) + struct.pack("<H", port)))
        host, _colon, there = address.rpartition(":")
        with socket.create_connection((host, int(there))) as node:
            while True:
                ready = [stream] if stream.pending() else select.select([stream, node], [], [])[0]
                if stream in ready:
                    kind, data = _read_frame(stream)
                    if kind == _CLOSE:
                        return
                    node.sendall(data[1:].replace(namespace, self.namespace))
                if node in ready:
                    data = node.recv(1 << 16)
                    if not data:
                        return
                    stream.sendall(_encode_frame(b"\0" + data.replace(self.namespace, namespace)))


def _raise_eof() -> bytes:
    raise EOFError


def _encode_frame(data: bytes, kind: int = _DATA) -> bytes:
    size = len(data)
    if size < 126:
        return bytes([0x80 | kind, size]) + data
    return bytes([0x80 | kind, 126]) + struct.pack(">H", size) + data if size < 1 << 16 else (
        bytes([0x80 | kind, 127]) + struct.pack(">Q", size) + data
    )  # fmt: skip


def _read_frame(stream: ssl.SSLSocket) -> tuple[int, bytes]:
    """Return the kind and the content of the next WebSocket frame. Frames of clients are masked."""
    kind, size = _read_exactly(stream, 2)
    size &= 0x7F
    if size > 125:
        size = int.from_bytes(_read_exactly(stream, 2 if size == 126 else 8), "big")
    mask = _read_exactly(stream, 4)
    data = _read_exactly(stream, size)
    key = (mask * (size // 4 + 1))[:size]
    return kind & 0x0F, (int.from_bytes(data, "big") ^ int.from_bytes(key, "big")).to_bytes(size, "big")


def _read_exactly(stream: ssl.SSLSocket, size: int) -> bytes:
    data = b""
    while len(data) < size:
        data += stream.recv(size - len(data)) or _raise_eof()
    return data
