# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_cluster_info` returns the state of a cluster, or watches it for a while."""

from __future__ import annotations

from functools import partial

from ansible.module_utils.basic import AnsibleModule

from .._cluster.spec.allowed_values import parse_requested_options
from .._cluster.spec.options import DESCRIBING, argument_spec
from .._cluster.state.series import parse_silence_limits
from .._cluster.status import status
from .._cluster.status.watch import ensure_stays_healthy
from .._common.call import ModuleCall
from .._kube.client import Client
from .._kube.connection_options import AUTH_ARGS, read_connection_options
from .._page.health import describe_cluster_problems
from .module import Module, Result


def run_module(module: AnsibleModule, call: ModuleCall) -> Result:
    requested, client = parse_requested_options(module.params), Client(read_connection_options(module))
    seconds, silence_limits = module.params["healthy_for"], parse_silence_limits(module.params["max_silence"])
    if seconds is None:
        result = status.read_cluster_info(client, requested, call, silence_limits, checks_replicas=True)
        result["problems"] = describe_cluster_problems(result)
    else:
        read_info = partial(status.read_cluster_info, client, requested, call)
        result = dict(ensure_stays_healthy(read_info, seconds, call.show))
    connection = {"server": client.server, "context": client.context, "requests": dict(client.counts)}
    return {"changed": False, **result, **connection}


_OWN_ARGUMENTS = {"healthy_for": {"type": "int"}, "max_silence": {"type": "raw"}}
MODULE = Module({**AUTH_ARGS, **argument_spec(*DESCRIBING, "backup_options"), **_OWN_ARGUMENTS}, run_module)
