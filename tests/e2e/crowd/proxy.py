# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An HTTP proxy on 127.0.0.1 that connects to only one server."""

from __future__ import annotations

import socket
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any


class _Tunnel(BaseHTTPRequestHandler):
    server: Proxy

    def do_CONNECT(self) -> None:  # pylint: disable=invalid-name
        if self.path != self.server.name:
            self.server.refused.append(self.path)
            self.send_error(403, f"this proxy leads to {self.server.name} only")
            return
        self.server.connections += 1
        with socket.create_connection(self.server.target) as there:
            self.send_response(200)
            self.end_headers()
            back = threading.Thread(target=_pump, args=(there, self.connection), daemon=True)
            back.start()
            _pump(self.connection, there)
            back.join()
        self.close_connection = True

    def log_message(self, *_args: Any) -> None:
        """Print nothing."""


def _pump(source: socket.socket, target: socket.socket) -> None:
    try:
        while data := source.recv(65536):
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)
    except OSError:  # one side has closed its connection
        pass


class Proxy(ThreadingHTTPServer):
    """The proxy. Its clients know the server by `name`, a HOST:PORT that no DNS server knows.

    Args:
        target: the real address of the server.
        connections: number of connections to the server.
        refused: other addresses that clients have asked for.
    """

    daemon_threads = True

    def __init__(self, name: str, target: tuple[str, int]) -> None:
        super().__init__(("127.0.0.1", 0), _Tunnel)
        self.name, self.target = name, target
        self.connections = 0
        self.refused: list[str] = []
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, args=(0.2,), daemon=True).start()
