# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choice of the pod and the local port for a port-forward."""

import re
import socket
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube import stream
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_port_forward
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_port_forward import (
    choose_local_port,
    find_pod_and_port_number,
)
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.in_process import run_in_process

from tests.support.sql.pods import pod


def test_forward_goes_to_the_named_port_of_a_ready_pod():
    ports = [{"name": "sql", "containerPort": 26257}, {"name": "http", "containerPort": 8081}]
    pods = [pod("kw-0", ready=False, ports=ports), pod("kw-1", ports=ports)]
    assert [find_pod_and_port_number(pods, name) for name in ("http", "sql")] == [("kw-1", 8081), ("kw-1", 26257)]
    assert find_pod_and_port_number([], "http") is None


def test_busy_local_port_is_replaced_by_a_free_one_only_if_it_is_the_default(monkeypatch):
    with socket.create_server(("127.0.0.1", 0)) as other:
        address, port = other.getsockname()
        assert choose_local_port(address, port) == port
        monkeypatch.setattr(f"{choose_local_port.__module__}.DEFAULT_PORT", port)
        assert choose_local_port(address, port) == 0
        with socket.create_connection((address, port)):
            other.accept()[0].close()
    assert choose_local_port(address, port) == port  # although a closed connection still waits on it


@pytest.fixture
def busy_ipv6_port():
    try:
        server = socket.create_server(("::1", 0), family=socket.AF_INET6)
    except OSError:
        pytest.skip("this machine has no IPv6")
    with server:
        yield server.getsockname()[1]


def test_module_listens_on_an_ipv6_address_and_shows_it_in_brackets(monkeypatch, busy_ipv6_port):
    """The default port is busy, so that the search for a free one must use IPv6 too."""
    client, lines = SimpleNamespace(server="https://fake"), []
    client.list = lambda *_where, **_how: ([pod("kw-0", ports=[{"name": "http", "containerPort": 8080}])], "1")
    client.port_forward = lambda _namespace, _pod, port, bind: stream.PortForwarder(Mock, port, bind)
    monkeypatch.setattr(kaiwudb_port_forward, "Client", lambda _connection: client)
    monkeypatch.setattr(kaiwudb_port_forward, "DEFAULT_PORT", busy_ipv6_port)
    monkeypatch.setattr(stream, "relay_until_closed", lambda local, *_rest: local.sendall(b"pod"))

    def connect_to_shown_port(_seconds):
        with socket.create_connection(("::1", int(re.search(r"\[::1\]:(\d+)", lines[0])[1])), timeout=10) as connection:
            assert connection.recv(3) == b"pod"

    options = {"name": "kw", "namespace": "db", "address": "::1", "local_port": busy_ipv6_port, "seconds": 5}
    monkeypatch.setattr(kaiwudb_port_forward, "time", clock := Mock(spec=["sleep"]))
    clock.sleep.side_effect = connect_to_shown_port
    result = run_in_process(kaiwudb_port_forward.MODULE, options, lines.append)
    assert re.fullmatch(r"\[::1\]:\d+", result["address"]) and not result["changed"]
    clock.sleep.assert_called_once_with(5)
    assert lines[0].split()[0] == result["msg"].split()[0] == f"http://{result['address']}"
