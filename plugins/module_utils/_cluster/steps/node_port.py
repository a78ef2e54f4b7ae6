# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Waits until the HTTP port can be reached through its NodePort."""

from __future__ import annotations

import socket

from ..._common.log import LoggedRequest, log_ignored_error
from ..context.context import Context
from ..context.waiting import wait_until_done
from ..plan.step import Step
from ..plan.step_kinds import Kind
from ..state import verdict
from .part import Part

# Seconds for which connections may be refused. After that the reason is not a slow node, but something like a firewall.
MAX_REFUSED_SECONDS = 60.0
_CONNECT_TIMEOUT = 2.0  # seconds


def wait_until_node_port_answers(ctx: Context, step: Step) -> None:
    """Wait until the Kubernetes nodes of the cluster's pods accept connections at the NodePort.

    If this machine cannot reach them, say so, but do not fail.
    """
    service = ctx.client.get("Service", ctx.names.ui, ctx.names.namespace) or {}
    port = next((entry.get("nodePort") for entry in service.get("spec", {}).get("ports") or ()), None)
    ctx.refresh_pods()
    addresses = ctx.observed.kube_node_addresses()
    if not port:
        return
    unreachable: set[str] = set()

    def check_port_on_all_nodes() -> verdict.Verdict:
        refused = []
        for address in addresses:
            try:
                with LoggedRequest(f"connect {address}:{port}"):
                    socket.create_connection((address, port), _CONNECT_TIMEOUT).close()
            except ConnectionRefusedError:
                log_ignored_error()
                refused.append(address)
            except OSError:  # this machine cannot reach the node
                log_ignored_error()
                unreachable.add(address)
        if not refused or ctx.handover.timers.refused.count_seconds_true() > MAX_REFUSED_SECONDS:
            unreachable.update(refused)
            return verdict.DONE
        return verdict.Verdict.not_yet(f"Kubernetes node {refused[0]} does not accept connections at port {port} yet")

    wait_until_done(ctx, check_port_on_all_nodes, step.id, poll_seconds=0.5)
    if unreachable:
        ctx.report_progress(
            f"port {port} of {', '.join(sorted(unreachable))} does not answer this machine; perhaps a firewall blocks it"
        )


PARTS = {
    Kind.ANSWER: [Part(wait_until_node_port_answers)],
}
