# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choice of the pod and the local port for a port-forward."""

from __future__ import annotations

import socket

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_port_forward import (
    DEFAULT_PORT,
    choose_local_port,
    find_pod_and_port_number,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.sql.pods import pod


def test_forward_goes_to_the_named_port_of_a_ready_pod():
    ports = [{"name": "sql", "containerPort": 26257}, {"name": "http", "containerPort": 8081}]
    pods = [pod("kw-0", ready=False, ports=ports), pod("kw-1", ports=ports)]
    assert find_pod_and_port_number(pods, "http") == ("kw-1", 8081) and find_pod_and_port_number(pods, "sql") == ("kw-1", 26257)
    assert find_pod_and_port_number([], "http") is None


def test_busy_local_port_is_replaced_by_a_free_one_only_if_it_is_the_default():
    with socket.socket() as other:
        try:
            other.bind(("127.0.0.1", DEFAULT_PORT))
        except OSError:
            pass  # another process already uses the port
        else:
            other.listen()
        assert choose_local_port("127.0.0.1", DEFAULT_PORT) == 0
        assert choose_local_port("127.0.0.1", 18080) == 18080
