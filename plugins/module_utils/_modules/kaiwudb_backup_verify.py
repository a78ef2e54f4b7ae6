# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The module M(kaiwudb.kubernetes.kaiwudb_backup_verify), which restores a backup into a temporary cluster."""

from __future__ import annotations

from functools import partial

from ansible.module_utils.basic import AnsibleModule

from .._backup.options import VerificationOptions
from .._common.backup_limits import parse_duration_option
from .._common.call import ModuleCall
from .._kube.connection_options import AUTH_ARGS
from .._recovery.drill import Drill
from .._sql.psycopg_session import import_psycopg
from . import backups, kaiwudb_restore
from .kaiwudb_cluster import deploy_cluster, remove_cluster
from .module import CLUSTER_ARGUMENTS, ArgumentSpec, Module, Result

ARGUMENTS: ArgumentSpec = {
    **{name: kaiwudb_restore.ARGUMENTS[name] for name in ("backup", "cluster", "workers")},
    "parallel": backups.CLUSTER["parallel"],
    "time_limit": {"type": "str"},
    "test_namespace": {"type": "str"},
    "storage_size": {"type": "str"},
    "run_as": {"type": "str"},
    "fallback": {"type": "dict"},
}


def run_module(module: AnsibleModule, call: ModuleCall) -> Result:
    time_limit = parse_duration_option("time_limit", module.params["time_limit"])
    import_psycopg()
    task = backups.build_backup_task(module, call, VerificationOptions.from_arguments(module.params))
    deploy, remove = partial(deploy_cluster, task.client), partial(remove_cluster, task.client)
    return Drill(task=task, deploy=deploy, remove=remove, time_limit=time_limit).run()


MODULE = Module({**AUTH_ARGS, **CLUSTER_ARGUMENTS, **backups.LOCATION, **backups.KEY, **ARGUMENTS}, run_module)
