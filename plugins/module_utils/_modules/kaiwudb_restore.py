# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The module M(kaiwudb.kubernetes.kaiwudb_restore), which restores a backup to new tables and compares the rows."""

from __future__ import annotations

import typing as t

from ansible.module_utils.basic import AnsibleModule

from .._backup.options import LATEST, RestoreOptions
from .._backup.restoring import users_and_settings
from .._backup.restoring.choice import choose_cluster_and_backup, read_chosen_backup
from .._common import values
from .._common.call import ModuleCall
from .._common.errors import InputError
from .._common.unquoted_texts import parse_text, refuse_unquoted_number
from .._kube.connection_options import AUTH_ARGS
from .._recovery import restoration
from .backups import CLUSTER, KEY, LOCATION, build_backup_task
from .module import ArgumentSpec, Module, Result

ARGUMENTS: ArgumentSpec = {
    "backup": {"type": "str", "default": LATEST},
    "cluster": {"type": "str"},
    "databases": {"type": "raw"},
    "tables": {"type": "dict"},
    "include": {"type": "list", "elements": "str", "choices": list(users_and_settings.INCLUDE), "default": []},
    "accept_differences": {"type": "bool", "default": False},
    "workers": {"type": "int"},
}


def parse_old_and_new_names(option: str, value: t.Any) -> dict[str, str] | None:
    """Parse which databases or tables to restore under which names, such as `shop=shop_old, crm`.

    The value may also be a list or a dictionary. Return new names by old names; None if nothing is given.
    """
    if value in (None, "", [], {}):
        return None
    if isinstance(value, str):
        if value.lstrip().startswith("{"):  # as `-e` and surveys pass it
            value = values.parse_list_or_dict(option, value, dict)
        else:
            value = list(values.parse_text_list(option, value))
    if isinstance(value, dict):
        pairs = [
            (parse_text(option, old), refuse_unquoted_number(f"{option}.{old}", new)) for old, new in value.items()
        ]
    elif isinstance(value, list) and all(isinstance(name, str) for name in value):
        pairs = [name.partition("=")[::2] for name in value]  # `old=new`, as users type it in surveys
    else:
        raise InputError(option, "must be a list of names, or a dictionary of old names to new ones")
    names = {old.strip(): new.strip() or old.strip() for old, new in pairs}
    if len(set(names.values())) < len(names):
        raise InputError(option, "two entries have the same new name. Give each a different one.")
    return names


def run_module(module: AnsibleModule, call: ModuleCall) -> Result:
    params = module.params
    databases, tables = (parse_old_and_new_names(option, params[option]) for option in ("databases", "tables"))
    task = build_backup_task(module, call, RestoreOptions.from_arguments(params))
    own_id = restoration.read_cluster_id(task.client, task.names)
    cluster, name = choose_cluster_and_backup(task.options)
    selected = list(databases or tables or ())
    backup = read_chosen_backup(
        task.location, cluster, name, task.warn_at_once, own_id, task.read_suspect_periods, selected
    )
    return restoration.restore(task, backup, databases=databases, tables=tables)


MODULE = Module(
    {**AUTH_ARGS, **CLUSTER, **LOCATION, **KEY, **ARGUMENTS},
    run_module,
    rules={"mutually_exclusive": [("databases", "tables")]},
)
