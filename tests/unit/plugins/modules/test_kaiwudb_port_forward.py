# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choice of the pod and the local port for a port-forward."""

import socket

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_port_forward import (
    choose_local_port,
    find_pod_and_port_number,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.sql.pods import pod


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
