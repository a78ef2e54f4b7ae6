# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""API servers and proxies in this process, which record who sent each request and through which proxy."""

from __future__ import annotations

import base64
import socket
import socketserver
import ssl
import threading
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, ClassVar
from urllib.parse import urlsplit

SHOWN = ("authorization", "impersonate-")


class Log:
    """The recorded requests, by their path."""

    def __init__(self) -> None:
        self.requests: dict[str, dict[str, Any]] = {}
        # By the local port of a proxy's connection: its name, and the user who logged in to it.
        self.proxied: dict[int, str] = {}


class Server(ThreadingHTTPServer):
    """A server on all addresses of this machine, with TLS if `context` is given."""

    daemon_threads = True
    address_family = socket.AF_INET6

    def __init__(
        self, name: str, handler: type[socketserver.StreamRequestHandler], log: Log, context: ssl.SSLContext | None
    ) -> None:
        super().__init__(("::", 0), handler)
        self.name, self.log, self.context = name, log, context
        self.port = self.server_address[1]
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def get_request(self) -> tuple[Any, Any]:
        connection, address = super().get_request()
        if self.context:
            connection = self.context.wrap_socket(connection, server_side=True, do_handshake_on_connect=False)
        return connection, address

    def handle_error(self, *_args: Any) -> None:
        """Ignore errors, because some cases use a client that does not trust the certificate."""


class Api(BaseHTTPRequestHandler):
    """An API server on which every object exists and exec is forbidden."""

    protocol_version = "HTTP/1.1"
    server: Server

    def do_GET(self) -> None:  # pylint: disable=invalid-name
        log, secure = self.server.log, isinstance(self.connection, ssl.SSLSocket)
        peer = dict(item[0] for item in (self.connection.getpeercert() or {}).get("subject", ())) if secure else {}
        url = urlsplit(self.path)
        log.requests[url.path.rpartition("/api/")[2]] = {
            "server": self.server.name,
            "prefix": url.path.partition("/api/")[0],
            "headers": sorted(
                (name.lower(), value) for name, value in self.headers.items() if name.lower().startswith(SHOWN)
            ),
            "certificate": peer.get("commonName"),
            "asked for": getattr(self.connection, "asked_for", None),
            "proxy": log.proxied.get(self.client_address[1]),
        }
        forbidden = url.path.endswith("/exec")
        raw = b'{"kind": "Status", "code": 403}' if forbidden else b'{"status": {"token": "made"}}'
        self.send_response(403 if forbidden else 200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(raw)))
        self.end_headers()
        self.wfile.write(raw)

    def do_POST(self) -> None:  # pylint: disable=invalid-name
        self.rfile.read(int(self.headers.get("Content-Length") or 0))
        self.do_GET()

    def log_message(self, *_args: Any) -> None:
        """Print nothing: requests are recorded in `Log`."""


class Proxy(BaseHTTPRequestHandler):
    """An HTTP proxy that connects only to the servers of this process.

    It finds them by their port and ignores the host name.
    """

    protocol_version = "HTTP/1.1"
    server: Server
    ports: ClassVar[set[int]] = set()

    def _open(self, port: int | None) -> socket.socket | None:
        if port not in self.ports:
            self.send_error(502)
            return None
        there = socket.create_connection(("127.0.0.1", port))
        login = self.headers.get("Proxy-Authorization", "").partition(" ")[2]
        who = base64.b64decode(login).decode()
        self.server.log.proxied[there.getsockname()[1]] = f"{self.server.name} {who}".strip()
        return there

    def _forget(self, there: socket.socket) -> None:
        """Remove the entry of a closed connection, because its port can be used again."""
        self.server.log.proxied.pop(there.getsockname()[1], None)

    def do_CONNECT(self) -> None:  # pylint: disable=invalid-name
        there = self._open(urlsplit(f"//{self.path}").port)
        if there:
            self.send_response(200)
            self.end_headers()
            _relay(self.connection, there)
            self._forget(there)
            self.close_connection = True

    def do_GET(self) -> None:  # pylint: disable=invalid-name
        url = urlsplit(self.path)
        there = self._open(url.port)
        if there:
            asked = HTTPConnection("127.0.0.1", url.port or 80)
            asked.sock = there
            asked.putrequest(self.command, url.path, skip_host=True, skip_accept_encoding=True)
            for name, value in self.headers.items():
                if not name.lower().startswith("proxy-"):
                    asked.putheader(name, value)
            asked.endheaders(self.rfile.read(int(self.headers.get("Content-Length") or 0)))
            answer = asked.getresponse()
            raw = answer.read()
            self._forget(there)
            there.close()
            self.send_response(answer.status)
            self.send_header("Content-Length", str(len(raw)))
            self.end_headers()
            self.wfile.write(raw)

    do_POST = do_GET

    def log_message(self, *_args: Any) -> None:
        """Print nothing: requests are recorded in `Log`."""


class Socks(socketserver.StreamRequestHandler):
    """A SOCKS 5 proxy like `ssh -D`, for names and addresses. It connects only to the servers of this process."""

    server: Server

    def handle(self) -> None:
        _version, count = self.rfile.read(2)
        wants_login = 2 in self.rfile.read(count)
        self.wfile.write(bytes([5, 2 if wants_login else 0]))
        who = ""
        if wants_login:
            self.rfile.read(1)
            who = " " + ":".join(self.rfile.read(self.rfile.read(1)[0]).decode() for _part in range(2))
            self.wfile.write(b"\1\0")
        kind = self.rfile.read(4)[3]
        self.rfile.read({1: 4, 4: 16}.get(kind) or self.rfile.read(1)[0])
        port = int.from_bytes(self.rfile.read(2), "big")
        if port in Proxy.ports:
            there = socket.create_connection(("127.0.0.1", port))
            self.server.log.proxied[there.getsockname()[1]] = self.server.name + who
            self.wfile.write(b"\5\0\0\1" + bytes(6))
            _relay(self.connection, there)
            self.server.log.proxied.pop(there.getsockname()[1], None)


def _relay(near: socket.socket, far: socket.socket) -> None:
    """Pass data on in both directions, until both sides have closed."""
    back = threading.Thread(target=_pump, args=(far, near), daemon=True)
    back.start()
    _pump(near, far)
    back.join(5)


def _pump(source: socket.socket, target: socket.socket) -> None:
    try:
        while data := source.recv(65536):
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)
    except OSError:
        pass


def build_tls_context(certificate: Path, clients: Path) -> ssl.SSLContext:
    """Return a TLS context that accepts client certificates but does not require them."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate)
    context.load_verify_locations(clients)
    context.verify_mode = ssl.CERT_OPTIONAL

    def asked_for(connection: Any, name: str | None, _context: Any) -> None:
        if name and not name.startswith("["):  # urllib3 1 sends IPv6 addresses as names
            connection.asked_for = name.lower()

    context.sni_callback = asked_for  # type: ignore[assignment]
    return context
