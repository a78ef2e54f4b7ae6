# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A TCP relay on the loopback address that cuts idle connections, like a load balancer."""

import select
import socket
import socketserver
import threading
from contextlib import contextmanager, suppress


@contextmanager
def serve(handler):
    """Yield the address of a TCP server with this handler."""
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), handler) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield server.server_address
        finally:
            server.shutdown()


def idle_relay(target, idle_seconds):
    """Return a context manager that yields the address of a relay to the target."""

    class Relay(socketserver.BaseRequestHandler):
        def handle(self):
            with suppress(OSError), socket.create_connection(target) as server:
                peers = {self.request: server, server: self.request}
                while readable := select.select(list(peers), [], [], idle_seconds)[0]:
                    data = readable[0].recv(65536)
                    if not data:
                        return
                    peers[readable[0]].sendall(data)

    return serve(Relay)
