# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Exec and port-forward outlast the idle limit of a load balancer."""

import base64
import hashlib
import select
import socket
import threading
import time
from http.server import BaseHTTPRequestHandler
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import stream
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.client import Client

from tests.support.failures import fails_with
from tests.support.idle_relay import idle_relay, serve

pytest.importorskip("urllib3")
pytest.importorskip("websocket")

IDLE_LIMIT = 0.8
STATEMENT_SECONDS = 1.5 * IDLE_LIMIT
PING, PONG = b"\x89\x80", b"\x8a\0"


def frame(data):
    return bytes([0x82, len(data)]) + data


class SlowPod(BaseHTTPRequestHandler):
    """An API server whose pod answers later than the idle limit. The command `halves` pauses within a frame."""

    has_answered = threading.Event()

    def do_GET(self):
        key = hashlib.sha1(f"{self.headers['Sec-WebSocket-Key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11".encode())
        self.wfile.write(b"HTTP/1.1 101 OK\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n")
        self.wfile.write(b"Sec-WebSocket-Accept: %s\r\n\r\n" % base64.b64encode(key.digest()))
        answer = frame(b"\1done") + frame(b'\3{"status":"Success"}')
        if "portforward" in self.path:
            self.wfile.write(frame(b"\0\1\0") + frame(b"\1\1\0"))
            answer = frame(b"\0done")
        early = 4 if "halves" in self.path else 0
        self.wfile.write(answer[:early])
        end = time.monotonic() + STATEMENT_SECONDS
        while select.select([self.connection], [], [], max(0, end - time.monotonic()))[0]:
            if not self.is_next_frame_a_ping():
                return
            if not early:
                self.wfile.write(PONG)
        self.wfile.write(answer[early:] + b"\x88\0")
        self.has_answered.set()
        while self.is_next_frame_a_ping():
            pass

    def is_next_frame_a_ping(self):
        return self.connection.recv(6, socket.MSG_WAITALL).startswith(PING)


@pytest.fixture
def client(monkeypatch):
    monkeypatch.setattr(stream, "PING_SECONDS", 0.05)
    for name in ("no_proxy", "NO_PROXY"):
        monkeypatch.setenv(name, "127.0.0.1")
    SlowPod.has_answered.clear()
    with serve(SlowPod) as server, idle_relay(server, IDLE_LIMIT) as (host, port):
        yield Client({"host": f"http://{host}:{port}", "api_key": "s3cr3t"})


def read_forwarded_answer(client, before_connecting=lambda: None):
    with client.port_forward("db", "kw-0", 1, bind=("127.0.0.1", 0)) as address:
        before_connecting()
        with socket.create_connection(address, timeout=10) as connection:
            return connection.recv(9)


@pytest.mark.parametrize("command", ["silent", "halves"])
def test_exec_outlasts_the_idle_limit(client, command):
    assert client.exec("db", "kw-0", "kaiwudb", [command], timeout=10).stdout == "done"


def test_port_forward_outlasts_the_idle_limit(client):
    assert read_forwarded_answer(client) == b"done"


def test_port_forward_serves_a_first_client_that_comes_after_the_idle_limit(client):
    assert read_forwarded_answer(client, lambda: SlowPod.has_answered.wait(10)) == b"done"


def test_relay_cuts_streams_without_pings(client, monkeypatch):
    monkeypatch.setattr(stream, "PING_SECONDS", 60)
    monkeypatch.setitem(globals(), "STATEMENT_SECONDS", 60)
    assert read_forwarded_answer(client) == b""
    with fails_with("ExecCut"):
        client.exec("db", "kw-0", "kaiwudb", ["silent"], timeout=10)


def test_pongs_do_not_extend_the_timeout_of_exec(client):
    with fails_with("ExecTimeout"):
        client.exec("db", "kw-0", "kaiwudb", ["silent"], timeout=0.3)


def test_pings_keep_their_interval_even_if_they_fail(monkeypatch):
    monkeypatch.setattr(stream, "time", Mock(monotonic=Mock(side_effect=[0, 1, 5, 7])))
    ws = Mock(ping=Mock(side_effect=BrokenPipeError))
    keepalive = stream._Keepalive(ws)
    assert [keepalive.ping_if_due() for _turn in range(3)] == [4, 5, 3]
    assert ws.ping.call_count == 1
