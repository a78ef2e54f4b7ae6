# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The module kaiwudb_rebuild, which makes a lost cluster again from its options and its backups."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from ansible.module_utils.basic import AnsibleModule

from .._backup.options import RebuildOptions
from .._cluster.spec.allowed_values import parse_requested_options
from .._cluster.spec.names import Names
from .._cluster.spec.operation_names import OperationName
from .._cluster.spec.options import Options, argument_spec
from .._common.call import ModuleCall
from .._common.wording import user_option_name
from .._kube.connection_options import AUTH_ARGS
from .._recovery import preparation
from .._sql.psycopg_session import import_psycopg
from . import backups, kaiwudb_restore
from .kaiwudb_cluster import deploy_cluster
from .module import ArgumentSpec, Module, Result
from .schedule_options import prepare_options_for_backup_pods

ARGUMENTS: ArgumentSpec = {
    **backups.LOCATION,
    **backups.KEY,
    **backups.SOURCE,
    **{name: kaiwudb_restore.ARGUMENTS[name] for name in ("backup", "cluster", "accept_differences", "workers")},
    "parallel": backups.CLUSTER["parallel"],
}
_OPERATIONS = (OperationName.CREATE, OperationName.INITIALIZE, OperationName.RECONFIGURE)


def run_module(module: AnsibleModule, call: ModuleCall) -> Result:
    given = parse_requested_options(module.params)
    requested = _prepare_cluster_options(module, given)
    import_psycopg()
    worker_env = given.get("backup_options", {}).get("env")
    options = replace(RebuildOptions.from_arguments(module.params), worker_env=worker_env)
    names = Names(requested["name"], requested["namespace"])
    task = replace(backups.build_backup_task(module, call, options), names=names)
    return preparation.rebuild(task, requested, partial(deploy_cluster, task.client))


def _prepare_cluster_options(module: AnsibleModule, given: Options) -> Options:
    requested = prepare_options_for_backup_pods(given)
    for option in ("max_runtime", "operations"):
        if requested.pop(option, None):
            module.warn(f"{user_option_name(option)} has no effect on a rebuild, which runs until all is back.")
    return {**requested, "operations": _OPERATIONS}


MODULE = Module({**AUTH_ARGS, **argument_spec(), **ARGUMENTS}, run_module)
