# SPDX-License-Identifier: GPL-3.0-or-later
"""A port that a cluster has reserved is not given to another one."""

import random
import socket
from pathlib import Path

import pytest

from local import cluster as local
from local.cluster import Cluster, ClusterError


def test_reserved_port_is_not_given_to_another_cluster(monkeypatch, tmp_path):
    """Two clusters that try the same ports in the same order get different ones.

    If no port is left, there is an error.
    """
    monkeypatch.setattr(local, "PORT_RANGE", range(31000, 31040))
    monkeypatch.setattr(random, "sample", lambda population, _count: list(population))
    with Cluster(Path("kwbase"), tmp_path / "one") as one, Cluster(Path("kwbase"), tmp_path / "two") as two:
        for number in (1, 2, 3):
            one.declare(number)
            two.declare(number)
        assert len(one.held) == len(two.held) == 9
        assert not set(one.held) & set(two.held)
        with pytest.raises(ClusterError, match="no free port"):
            while True:
                two.port()
    with Cluster(Path("kwbase"), tmp_path / "three") as three:
        assert three.port() in one.held


def test_only_one_server_can_listen_on_a_reserved_port(tmp_path):
    """A server that uses SO_REUSEADDR, as in Go and C++, can listen on a reserved port. A second one cannot."""
    with Cluster(Path("kwbase"), tmp_path) as cluster:
        address = ("127.0.0.1", cluster.port())
        with pytest.raises(ConnectionRefusedError), socket.create_connection(address):
            pass
        with (
            socket.create_server(address),
            socket.create_connection(address),
            pytest.raises(OSError, match="in use"),
        ):
            socket.create_server(address)
