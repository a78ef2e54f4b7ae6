# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The module M(kaiwudb.kubernetes.kaiwudb_restore), which restores a backup to new tables and compares the rows."""

from __future__ import annotations

import time
import typing as t
from contextlib import nullcontext, suppress
from dataclasses import replace

from ansible.module_utils.basic import AnsibleModule

from .._backup.format import backup_files, identity, retention
from .._backup.format.backup_files import Backup
from .._backup.reconnecting_session import OpenSession, RetryingSession
from .._backup.restoring import damaged_files, restore, restore_obstacles, restore_plan, users_and_settings
from .._backup.restoring.choice import LATEST, choose_cluster_and_backup, plan_restore, read_chosen_backup
from .._backup.storage.destination import Destination, open_destination
from .._cluster.run.lock import Lock, wrap_show_with_lock_check
from .._cluster.spec.names import Names
from .._common import values
from .._common.call import ModuleCall
from .._common.errors import InputError, Reason, Refusal, TaskError
from .._common.times import format_duration, format_utc
from .._common.unquoted_texts import parse_text, refuse_unquoted_number
from .._common.wording import pluralize
from .._kube.client import Client
from .._kube.connection_options import AUTH_ARGS, read_connection_options
from .backups import (
    CLUSTER,
    KEY,
    LOCATION,
    backup_to_dict,
    build_session_opener,
    prepare_workers,
    read_cluster_id,
    record_verification_in_lease,
)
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
    location = open_destination(params)
    client = Client(read_connection_options(module))
    own_id = read_cluster_id(client, Names(params["name"], params["namespace"]))
    backup = read_chosen_backup(location, *choose_cluster_and_backup(params), module.warn, own_id)
    saved_identity = _open_identity(module, location, backup)
    if saved_identity:
        backup = saved_identity.add_to(backup)
    plan = plan_restore(location, backup, databases, tables, params["include"])
    open_session = build_session_opener(client, params)
    with RetryingSession(open_session) as session:
        leftovers = restore_obstacles.check_target_and_find_leftovers(session, plan)
    target_cluster = f"{params['namespace']}-{params['name']}"
    with nullcontext() if module.check_mode else retention.protect_from_removal(location, backup, target_cluster):
        result = _check_files_and_restore(module, call, client, open_session, location, plan, leftovers.of_others)
    if saved_identity:
        return result | {"identity": "opened"}
    if not identity.has_identity(location, backup.folder):
        return result | {"identity": "none"}
    return result | {"identity": "wrong_key" if params["key"] else "closed"}


def _open_identity(module: AnsibleModule, location: Destination, backup: Backup) -> identity.Identity | None:
    """Return the backup's identity if the key opens it. Rows are not encrypted, so they do not need the right key."""
    params = module.params
    try:
        return identity.read_identity(location, backup.folder, params["key"]) if params["key"] else None
    except Refusal as error:
        if error.reason != Reason.WRONG_KEY or {"users", "settings"} & set(params["include"]):
            raise
        module.warn(f"{error.why}. This restore does not need it, but a rebuild from this backup would.")
        return None


def _check_files_and_restore(
    module: AnsibleModule,
    call: ModuleCall,
    client: Client,
    open_session: OpenSession,
    location: Destination,
    plan: restore_plan.RestorePlan,
    leftover_tables: t.Sequence[str],
) -> Result:
    """Check the files, restore the backup unless in check mode, and return the module's result.

    `leftover_tables` are those that interrupted restores of other backups have left.
    """
    params, backup, began = module.params, plan.backup, time.monotonic()
    run_workers = prepare_workers(module, client, plan, call.show)
    if run_workers and not module.check_mode:  # they check the files of time series
        damaged_files.refuse_lost_files(location, plan)
        damaged_files.refuse_damaged_files(location, replace(plan, history_later=True), params["parallel"], call.show)
    else:
        damaged_files.refuse_damaged_files(location, plan, params["parallel"], call.show)
    check_seconds = time.monotonic() - began
    result: Result = {
        "changed": True,
        "backup": backup_to_dict(backup.summary),
        "left_out": plan.left_out,
        "warnings": restore.format_not_restored_warnings(plan.left_out),
        "server": client.server,
    }
    if leftover_tables:
        result["warnings"].append(
            f"interrupted restores have left the tables {', '.join(leftover_tables)}. Drop them if nobody needs them."
        )
    description = f"{pluralize(len(plan.tables), 'table')} of backup {backup.folder}"
    if module.check_mode:
        msg = f"{params['name']}: would restore {description}; all its files are correct"
        took = format_duration(time.monotonic() - began)
        return result | {"tables": [], "status": [msg], "did": "", "took": took, "msg": msg}
    lock = Lock(client, Names(params["name"], params["namespace"]), call.lock_holder)
    lock.take(lambda: "", call.show)
    try:
        show = wrap_show_with_lock_check(lock, params["name"], call.show)
        restored = restore.restore_backup(
            open_session, location, plan, params["parallel"], show, params["accept_differences"], run_workers
        )
    except TaskError as error:
        if error.reason == Reason.DIFFERS:
            _save_comparison_in_backup(module, location, plan, error.facts["tables"])
        error.facts["changed"] = True
        raise
    finally:
        lock.release()
    compared = [vars(table) for table in restored.tables]
    if _save_comparison_in_backup(module, location, plan, compared):
        record_verification_in_lease(client, backup)
    rows = pluralize(sum(table.rows for table in restored.tables), "row")
    differences = [table.differences for table in restored.tables if not table.same]
    outcome = f"rows and checksums are as of {backup.formatted_time}"
    if differences:
        outcome = f"found differences from the backup in {pluralize(len(differences), 'table')}"
    msg = f"{params['name']}: restored {description}, {rows}; {outcome}"
    lines = [
        table.differences or f"{table.table}: {pluralize(table.rows, 'row')}, same as in the backup"
        for table in restored.tables
    ]
    return result | {
        "tables": compared,
        "left_out": plan.left_out | restored.left_out,
        "warnings": [*result["warnings"], *restore.format_not_restored_warnings(restored.left_out), *differences],
        "status": [msg, *lines],
        "seconds": round(time.monotonic() - began, 1),
        "history_seconds": round(check_seconds + restored.history_seconds, 1),
        "did": f"{pluralize(len(compared), 'table')}, {rows}",
        "took": format_duration(time.monotonic() - began),
        "msg": msg,
    }


def _save_comparison_in_backup(
    module: AnsibleModule, location: Destination, plan: restore_plan.RestorePlan, tables: list[t.Any]
) -> bool:
    """Save the result of the comparison in the backup. Return whether the restore has verified the backup.

    Do this only if the whole backup was restored. Ignore failures to write, because the backup is verified anyway.
    """
    if (
        plan.backup.reaches
        or len(tables) != len(plan.tables)
        or {target.item.id for target in plan.tables} != set(plan.backup.parts)
    ):
        return False
    is_same = all(table["same"] for table in tables)
    verification = {
        "good": is_same,
        "at": format_utc(),
        "cluster": f"{module.params['name']} in {module.params['namespace']}",
    }
    with suppress(TaskError):
        backup_files.save_verification_result(location, plan.backup, verification | {"tables": tables})
    return is_same


MODULE = Module(
    {**AUTH_ARGS, **CLUSTER, **LOCATION, **KEY, **ARGUMENTS},
    run_module,
    rules={"mutually_exclusive": [("databases", "tables")]},
)
