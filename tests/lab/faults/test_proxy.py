# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The proxy for the fault tests disturbs requests as it promises. The server behind it has fixed answers."""

import socket
import threading
import time

import pytest
import yaml

from faults.proxy import CutStream, Delay, Proxy, Reply, Reset, parse_request

FRAMES = b"\x82\x06\x01hello\x82\x7e\x00\x80" + b"\x01" + b"x" * 127  # a short frame and one with a 16-bit length
GOODBYE = b"\x88\x02\x03\xe8"
PODS = "/api/v1/namespaces/n/pods"

pytestmark = pytest.mark.quick


class Server:
    """A server that keeps connections open and records what it receives."""

    def __init__(self):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        self.heads = []
        self.from_client = b""
        self.connections = 0
        self.go_on = threading.Event()  # streams stop in the middle until this is set
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        while True:
            try:
                sock = self.listener.accept()[0]
            except OSError:
                return
            self.connections += 1
            threading.Thread(target=self._serve, args=(sock,), daemon=True).start()

    def _serve(self, sock):
        with sock, sock.makefile("rb") as lines:
            while True:
                head = b"".join(iter(lines.readline, b"\r\n")) if (first := lines.readline()) else b""
                if not first:
                    return
                head = first + head
                self.heads.append(head.decode())
                length = next((int(x[15:]) for x in head.split(b"\r\n") if x.lower().startswith(b"content-length:")), 0)
                body = lines.read(length)
                if b"/exec" in first or b"/portforward" in first:
                    sock.sendall(b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\n" + FRAMES[:8])
                    self.from_client += lines.read1()
                    self.go_on.wait(10)
                    sock.sendall(FRAMES[8:] + GOODBYE)
                    lines.read()  # wait until the client has closed the connection
                    return
                if b"watch=1" in first:
                    sock.sendall(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\none\n\r\n")
                    self.go_on.wait(10)
                    sock.sendall(b"4\r\ntwo\n\r\n0\r\n\r\n")
                    return
                if b"chunked" in first:
                    sock.sendall(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n")
                else:
                    sock.sendall(
                        b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body) + 2, b"<" + body + b">")
                    )


class Client:
    """A connection to the proxy that sends heads and reads bytes."""

    def __init__(self, proxy):
        self.sock = socket.create_connection(("127.0.0.1", int(proxy.url.rpartition(":")[2])), timeout=10)

    def send(self, line, body=b"", *fields):
        head = [f"{line} HTTP/1.1", "Host: me", "Authorization: Bearer mine", f"Content-Length: {len(body)}", *fields]
        self.sock.sendall("\r\n".join([*head, "", ""]).encode() + body)

    def read(self, until):
        """Read until the data contains ``until``. Raise ConnectionError if the stream ends before."""
        got = b""
        while until not in got:
            data = self.sock.recv(65536)
            if not data:
                raise ConnectionError(f"ended after {got!r}")
            got += data
        return got


@pytest.fixture
def server():
    mine = Server()
    yield mine
    mine.go_on.set()
    mine.listener.close()


@pytest.fixture
def config(server, tmp_path):
    path = tmp_path / "kubeconfig"
    path.write_text(yaml.safe_dump({
        "contexts": [{"name": "c", "context": {"cluster": "k"}}], "current-context": "c",
        "clusters": [{"name": "k", "cluster": {"server": server.url}}],
    }))  # fmt: skip
    return path


@pytest.fixture
def proxy(config):
    with Proxy(config) as mine:
        yield mine


def apply_to_all_requests(proxy, action):
    proxy.on_request = lambda _request: action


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
    assert request.namespace == ("n" if "/namespaces/n/" in target else "")


def test_proxy_forwards_requests_and_answers_unchanged(proxy, server):
    told = []
    proxy.on_answer = lambda request: told.append(("answer", request.status))
    proxy.on_relayed = lambda request: told.append(("relayed", request.status))
    client = Client(proxy)
    client.send(f"POST {PODS}", b"{}")
    assert client.read(b">") == b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\n<{}>"
    client.send("GET /chunked")
    assert client.read(b"0\r\n\r\n").endswith(b"\r\n\r\n3\r\nabc\r\n0\r\n\r\n")
    assert [(r.number, r.method, r.body) for r in proxy.requests] == [(1, "POST", b"{}"), (2, "GET", b"")]
    assert server.connections == 1, "one connection of the client is one to the server"
    assert "Authorization: Bearer mine" in server.heads[0] and "Host: me" not in server.heads[0]
    assert told[:3] == [("answer", 200), ("relayed", 200), ("answer", 200)]


def test_proxy_relays_an_answer_only_after_its_on_answer_hook_returns(proxy):
    held = threading.Event()
    proxy.on_answer = lambda _request: (held.wait(10), None)[1]
    client = Client(proxy)
    client.send("GET /version")
    client.sock.settimeout(0.3)
    with pytest.raises(TimeoutError):
        client.sock.recv(1)
    held.set()
    client.sock.settimeout(10)
    assert client.read(b"<>")


def test_proxy_can_reply_instead_of_the_server(proxy, server):
    apply_to_all_requests(proxy, Reply(429, "TooManyRequests", "later", (("Retry-After", "1"),)))
    client = Client(proxy)
    for _twice in range(2):  # the connection stays open
        client.send("GET /version")
        answer = client.read(b'"}')
        assert answer.startswith(b"HTTP/1.1 429 ") and b"Retry-After: 1\r\n" in answer and b'"later"' in answer
    assert server.heads == []


@pytest.mark.parametrize(("when", "seen"), [("before", 0), ("after", 1)])
def test_proxy_resets_the_connection_before_or_after_the_request_is_sent(proxy, server, when, seen):
    apply_to_all_requests(proxy, Reset(when))  # type: ignore[arg-type]
    client = Client(proxy)
    client.send("GET /version")
    with pytest.raises(ConnectionResetError):
        client.read(b">")
    assert len(server.heads) == seen


@pytest.mark.parametrize("when", ["before", "after"])
def test_proxy_delays_an_answer_by_the_chosen_time(proxy, server, when):
    apply_to_all_requests(proxy, Delay(0.4, when))  # type: ignore[arg-type]
    client = Client(proxy)
    began = time.monotonic()
    client.send("GET /version")
    assert client.read(b"<>")
    assert time.monotonic() - began >= 0.4


def test_watch_events_are_relayed_immediately(proxy, server):
    client = Client(proxy)
    client.send(f"GET {PODS}?watch=1")
    assert b"one\n" in client.read(b"one\n\r\n")
    server.go_on.set()
    assert client.read(b"0\r\n\r\n").startswith(b"4\r\ntwo\n")


@pytest.mark.parametrize("cut", [CutStream(after_bytes=3), CutStream(after_seconds=0.3)])
@pytest.mark.parametrize(("target", "end"), [("?watch=1", b"two"), ("/p/exec?command=x", GOODBYE)])
def test_proxy_cuts_off_a_stream(proxy, cut, target, end):
    apply_to_all_requests(proxy, cut)
    client = Client(proxy)
    client.send(f"GET {PODS}{target}")
    assert client.read(b"\r\n\r\n")
    with pytest.raises(ConnectionResetError):
        client.read(end)


def test_proxy_holds_back_exec_output_until_the_command_ends_but_relays_input(proxy, server):
    answered = []
    proxy.on_answer = answered.append
    client = Client(proxy)
    client.send(f"GET {PODS}/p/exec?command=x", b"", "Upgrade: websocket")
    assert client.read(b"\r\n\r\n").endswith(b"\r\n\r\n"), "the handshake alone"
    client.sock.sendall(b"input")
    client.sock.settimeout(0.3)
    with pytest.raises(TimeoutError):
        client.sock.recv(1)
    assert not answered
    client.sock.settimeout(10)
    server.go_on.set()
    assert client.read(GOODBYE) == FRAMES + GOODBYE
    assert server.from_client == b"input" and [request.status for request in answered] == [101]


def test_port_forward_data_is_relayed_immediately(proxy):
    client = Client(proxy)
    client.send(f"GET {PODS}/p/portforward?ports=1", b"", "Upgrade: websocket")
    assert client.read(b"hello").endswith(FRAMES[:8])


def test_proxy_can_drop_the_output_of_an_exec(proxy, server):
    answered = []
    proxy.on_answer = answered.append
    apply_to_all_requests(proxy, Reset("after"))
    server.go_on.set()
    client = Client(proxy)
    client.send(f"GET {PODS}/p/exec?command=x", b"", "Upgrade: websocket")
    assert client.read(b"\r\n\r\n")
    client.sock.sendall(b"input")
    with pytest.raises(ConnectionResetError):
        client.read(GOODBYE)
    assert len(answered) == 1, "the stream had ended at the server"


def test_exception_in_a_proxy_hook_is_raised_when_the_proxy_closes(config):
    def failing_hook(_request):
        raise ValueError("a defect of the test")

    with pytest.raises(ValueError, match="a defect of the test"), Proxy(config) as proxy:
        proxy.on_answer = failing_hook
        client = Client(proxy)
        client.send("GET /version")
        with pytest.raises(ConnectionResetError):
            client.read(b">")
