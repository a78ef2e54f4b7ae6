# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The proxy really disturbs requests; otherwise the fault tests would pass without proving anything."""

import json
import socket
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from tests.e2e.faults.proxy import CutStream, Delay, Proxy, Reply, Reset, parse_request

pytestmark = pytest.mark.subjects("simulator")

OUTPUT, GOODBYE = b"\x82\x06\x01hello", b"\x88\x02\x03\xe8"  # WebSocket frames
PODS = "/api/v1/namespaces/n/pods"


class Handler(BaseHTTPRequestHandler):
    """Answers with "hello". An exec then stays open until the event `go_on` is set."""

    def do_GET(self):  # pylint: disable=invalid-name
        self.server.paths.append(self.path)
        if "/exec" in self.path:
            self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\n\r\n" + OUTPUT)
            self.server.go_on.wait(10)
            self.wfile.write(GOODBYE)
        else:
            self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello")


@pytest.fixture
def server():
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as mine:
        mine.paths, mine.go_on = [], threading.Event()
        threading.Thread(target=mine.serve_forever, args=(0.01,), daemon=True).start()
        yield mine
        mine.go_on.set()
        mine.shutdown()


@pytest.fixture
def proxy(server, tmp_path):
    kubeconfig = tmp_path / "kubeconfig"
    kubeconfig.write_text(json.dumps({"clusters": [{"cluster": {"server": f"http://127.0.0.1:{server.server_port}"}}]}))
    with Proxy(kubeconfig) as mine:
        yield mine


def send(proxy, target, action=None):
    """Send a request that the proxy answers with this action, and return the connection."""
    proxy.on_request = lambda _request: action
    client = socket.create_connection(("127.0.0.1", int(proxy.url.rpartition(":")[2])))
    client.sendall(f"GET {target} HTTP/1.1\r\n\r\n".encode())
    return client


def read_until(client, end, seconds=10):
    client.settimeout(seconds)
    received = b""
    while end not in received:
        data = client.recv(65536)
        assert data, f"ended after {received!r}"
        received += data
    return received


@pytest.mark.parametrize(
    ("line", "resource", "name", "sort"),
    [
        (f"GET {PODS}/kw-0", "pods", "kw-0", "read"),
        (f"GET {PODS}?watch=1", "pods", "", "watch"),
        (f"GET {PODS}/kw-0/log?follow=true", "pods/log", "kw-0", "watch"),
        (f"GET {PODS}/kw-0/exec?command=ls", "pods/exec", "kw-0", "exec"),
        (f"POST {PODS}/kw-0/portforward?ports=1", "pods/portforward", "kw-0", "session"),
        (f"POST {PODS}/kw-0/eviction", "pods/eviction", "kw-0", "write"),
        ("GET /api/v1/namespaces/n", "namespaces", "n", "read"),
        ("DELETE /api/v1/persistentvolumes/v", "persistentvolumes", "v", "write"),
        ("PATCH /apis/apps/v1/namespaces/n/statefulsets/kw", "statefulsets", "kw", "write"),
        ("PATCH /apis/apps/v1/namespaces/n/statefulsets/kw?dryRun=All", "statefulsets", "kw", "read"),
        ("POST /apis/authorization.k8s.io/v1/selfsubjectaccessreviews", "selfsubjectaccessreviews", "", "read"),
        ("GET /version", "version", "", "read"),
    ],
)
def test_proxy_recognizes_the_object_and_kind_of_each_request(line, resource, name, sort):
    method, target = line.split(" ")
    request = parse_request(1, method, target)
    assert (request.resource, request.name, request.sort) == (resource, name, sort)


def test_answer_is_held_back_until_the_hook_on_answer_returns(proxy):
    released = threading.Event()
    proxy.on_answer = lambda _request: released.wait(10)
    client = send(proxy, "/version")
    with pytest.raises(TimeoutError):
        read_until(client, b"HTTP", 0.3)
    released.set()
    assert read_until(client, b"hello")


def test_output_of_an_exec_is_held_back_until_the_command_ends(proxy, server):
    client = send(proxy, f"{PODS}/p/exec")
    with pytest.raises(TimeoutError):
        read_until(client, OUTPUT, 0.3)
    server.go_on.set()
    assert read_until(client, GOODBYE).endswith(OUTPUT + GOODBYE)


def test_proxy_replies_instead_of_the_server(proxy, server):
    client = send(proxy, "/version", Reply(429, "TooManyRequests", (("Retry-After", "1"),)))
    assert read_until(client, b"Retry-After: 1\r\n").startswith(b"HTTP/1.1 429 ")
    assert server.paths == []


@pytest.mark.parametrize(("when", "forwarded"), [("before", []), ("after", ["/version"])])
def test_connection_is_reset_before_or_after_the_server_gets_the_request(proxy, server, when, forwarded):
    with pytest.raises(ConnectionResetError):
        read_until(send(proxy, "/version", Reset(when)), b"hello")
    assert server.paths == forwarded


@pytest.mark.parametrize("when", ["before", "after"])
def test_answer_is_delayed(proxy, when):
    with pytest.raises(TimeoutError):
        read_until(send(proxy, "/version", Delay(5, when)), b"hello", 0.3)


@pytest.mark.parametrize("cut", [CutStream(after_bytes=3), CutStream(after_seconds=0.3)])
def test_stream_is_cut_off(proxy, cut):
    with pytest.raises(ConnectionResetError):
        read_until(send(proxy, f"{PODS}/p/exec", cut), GOODBYE)


def test_exception_in_a_hook_is_raised_when_the_proxy_closes(proxy, tmp_path):
    with pytest.raises(ZeroDivisionError), Proxy(tmp_path / "kubeconfig") as failing:
        failing.on_answer = lambda _request: 1 / 0
        with pytest.raises(ConnectionResetError):
            read_until(send(failing, "/version"), b"hello")
