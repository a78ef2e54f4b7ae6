# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A run waits until a new NodePort answers."""

import socket

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import Step
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps import node_port

from tests.support.cluster.factories import spec
from tests.support.cluster.fakes import Client
from tests.support.cluster.runs import context


@pytest.fixture
def wait_for_port(clock):
    """Return a function that waits for the port of pods on this machine, and returns the messages.

    Its argument `meanwhile` is called after each look.
    """

    def run(port, meanwhile=lambda: None):
        client = Client(clock)
        ctx = context(client, options=spec(ui="nodeport", ui_node_port=port))
        for pod in ctx.observed.pods.values():  # the address is new since the run last read the pods
            client.put({**pod, "status": {**pod["status"], "hostIP": "127.0.0.1"}})
        client.put(ctx.observed.objects["Service"]["kw-ui"])
        client.on_watch = meanwhile
        node_port.wait_until_node_port_answers(ctx, Step(Kind.ANSWER, "kw-ui", title=""))
        return ctx.handover.lines

    return run


def test_run_waits_until_new_node_port_answers(wait_for_port):
    with socket.socket() as server:
        server.bind(("127.0.0.1", 0))  # does not listen yet: connections are refused
        looks = []

        def start_listening():
            looks.append(1)
            if len(looks) == 3:
                server.listen()

        assert wait_for_port(server.getsockname()[1], start_listening) == []
        assert len(looks) >= 3


def test_refused_node_port_is_reported_and_does_not_fail_the_run(wait_for_port):
    with socket.socket() as server:
        server.bind(("127.0.0.1", 0))
        messages = wait_for_port(port := server.getsockname()[1])
    assert f"port {port} of 127.0.0.1 " in messages[-1]
