# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Builds the modules that run a task on one cluster."""

from __future__ import annotations

import typing as t

from ansible.module_utils.basic import AnsibleModule

from .._cluster.run.run import run_task
from .._cluster.run.task import Task
from .._common.call import ModuleCall
from .._kube.client import Client
from .._kube.connection_options import AUTH_ARGS, read_connection_options
from .module import Module, Result


def build_task_module(arguments: t.Mapping[str, t.Any], create_task: t.Callable[[AnsibleModule], Task]) -> Module:
    """Return a module that runs a task on one cluster.

    Args:
        arguments: the module's arguments, without those of the connection.
        create_task: returns the task that the module's options describe, or raises InputError.
    """

    def run_module(module: AnsibleModule, call: ModuleCall) -> Result:
        return run_task(create_task(module), Client(read_connection_options(module)), call)

    return Module({**AUTH_ARGS, **arguments}, run_module, long=True)
