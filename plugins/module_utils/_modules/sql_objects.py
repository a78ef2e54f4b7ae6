# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What the modules for users, databases, grants, settings, streams and zones share."""

from __future__ import annotations

import typing as t

from .._cluster.context.guard import warn_of_change_during_pause
from .._cluster.spec.names import Names
from .._common.call import ModuleCall
from .._common.errors import Refusal
from .._common.wording import pluralize
from .._kube.client import Client
from .._kube.connection_options import AUTH_ARGS, read_connection_options
from .._sql.login import open_admin_session
from .._sql.objects.change import Change, format_diff, refuse_unconfirmed_deletion
from .._sql.objects.declared import DeclaredObjects
from .._sql.psycopg_session import import_psycopg
from .._sql.session import Login
from .discreet_module import DiscreetModule
from .kaiwudb_sql import list_running_pods_or_fail
from .module import CLUSTER_ARGUMENTS, ArgumentSpec, Module, Result

STATE: dict[str, t.Any] = {"type": "str", "choices": ["present", "absent"], "default": "present"}
LOGIN_ARGUMENTS: ArgumentSpec = {
    **CLUSTER_ARGUMENTS,
    "login_user": {"type": "str"},
    "login_password": {"type": "str", "no_log": True},
}


def build_sql_object_module(
    arguments: t.Mapping[str, t.Any], parse_options: t.Callable[[dict[str, t.Any]], DeclaredObjects], **rules: t.Any
) -> Module:
    """Return a module that changes users, databases, grants, settings, streams or zones.

    Args:
        parse_options: converts the module's options to declared objects, or raises TaskError if a value is not allowed.
        rules: further arguments of AnsibleModule.
    """

    def run_module(module: DiscreetModule, _call: ModuleCall) -> Result:
        declared = parse_options({name: module.params[name] for name in arguments if name != "confirm"})
        module.hide([setting.value for setting in declared.settings if setting.is_secret and setting.value])
        client = Client(read_connection_options(module))
        import_psycopg()
        result = _plan_and_apply_changes(client, module.params, declared, module.check_mode)
        if result["changed"]:
            warn_of_change_during_pause(client, Names(module.params["name"], module.params["namespace"]), module.warn)
        return result | {"server": client.server}

    no_changes: Result = {"queries": [], "changes": []}
    all_arguments = {**AUTH_ARGS, **LOGIN_ARGUMENTS, **arguments}
    return Module(all_arguments, run_module, rules=rules, result_without_cluster=no_changes)


def build_admin_login(params: t.Mapping[str, t.Any]) -> Login:
    """Return the login that the options `login_user` and `login_password` describe; root by default."""
    return Login(database="system", user=params.get("login_user") or "root", password=params.get("login_password"))


def _plan_and_apply_changes(
    client: Client, params: t.Mapping[str, t.Any], declared: DeclaredObjects, check_mode: bool
) -> Result:
    """Bring the objects to their declared state, except in check mode, and return the module's result."""
    login = build_admin_login(params)
    secret = login.password or next((user.password for user in declared.users if user.password), None)
    names = Names(params["name"], params["namespace"])
    with open_admin_session(client, names, list_running_pods_or_fail(client, names, password=secret), login) as session:
        try:
            changes = declared.plan_changes(session.read_text_rows)
        except Refusal as refusal:
            if not check_mode or refusal.facts.get("missing") not in ("user or role", "database", "table"):
                raise
            # In check mode, an earlier task or item of a loop has not created it.
            warning = f"{refusal.why}. This task will fail, unless an earlier one creates it."
            return _build_module_result([], session.pod, check_mode) | {
                "changed": True,
                "msg": warning,
                "warnings": [warning],
            }
        refuse_unconfirmed_deletion(changes, params.get("confirm"), params["name"])
        if not check_mode:
            for change in changes:
                session.apply_change(change)
    return _build_module_result(changes, session.pod, check_mode)


def _build_module_result(changes: t.Sequence[Change], pod: str, check_mode: bool) -> Result:
    titles = [change.title for change in changes]
    more = f", and {pluralize(len(titles) - 3, 'more change')}" if titles[3:] else ""
    summary = f"{'would: ' if check_mode else ''}{'; '.join(titles[:3])}{more}" if titles else "nothing to do"
    return {
        "changed": bool(changes),
        "msg": f"{pod}: {summary}",
        "queries": [change.statement for change in changes],
        "changes": titles,
        "diff": format_diff(changes),
        "pod": pod,
    }
