# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decides what happens if a variable would have no effect, because it is misspelt or its template is undefined."""

from __future__ import annotations

import re
import typing as t

from ..module_utils._common.errors import Reason, Refusal
from ..module_utils._common.values import parse_boolean
from ..module_utils._kube.connection_options import AUTH_ARGS
from . import mistyped_variables
from .option_variables import Values, VariableReader, select_variables

_STATE = "kaiwudb_state"
_SERIAL = "kaiwudb_serial"
_MAY_FAIL = "kaiwudb_max_fail_percentage"
_TARGET = (*AUTH_ARGS, "name", "namespace")
_SECURITY = (
    "*security*", "ca_*", "certificate*", "issuer", "network_policy", "*_clients", "outside*", "run_as",
    "deletion_protection",
)  # fmt: skip
_BACKUPS = ("backup_*", "restore_*", "s3_*", "verify_*")
_SQL = (
    "database*",
    "users",
    "grants",
    "zones",
    "settings",
    "streams",
    "sql_unless",
    "sql_single_transaction",
    "migrations*",
)
_ROLLOUTS = ("waves", "wave_*", "freeze")
# All plays use these outside their tasks, so every task checks them.
_OF_PLAYS = select_variables(("hosts", "serial", "max_fail_percentage", "strict"))
# Without the value of one of these, a run could change the wrong cluster, or leave one unprotected.
ESSENTIAL = _OF_PLAYS | select_variables((*_TARGET, *_SECURITY, *_BACKUPS, *_SQL, *_ROLLOUTS))


def check_variables(
    variables: Values, used: t.Collection[str], reader: VariableReader, extra_vars: t.Container[str] = ()
) -> list[str]:
    """Return a warning for each variable without effect. Raise Refusal for essential ones, or with `kaiwudb_strict`.

    Names without the collection's prefix belong to the user, and are never refused.

    Args:
        variables: all variables of the task.
        used: the names of those that the task uses, besides those that the reader has read already.
        reader: the reader of their values.
        extra_vars: the names of the variables that were given by `-e`.
    """
    for name in (*used, *_OF_PLAYS):
        reader.read(name)
    is_strict = read_strict(reader)
    undefined = {name: f"{name} has no value, because {why}" for name, why in sorted(reader.undefined.items())}
    if fatal := [line for name, line in undefined.items() if is_strict or name in ESSENTIAL]:
        remedy = "Define what is missing, or add | default(omit) to the template to leave the option out."
        raise Refusal("; ".join(fatal), Reason.UNDEFINED_VARIABLE, remedy)
    misspelt = mistyped_variables.explain_misspellings_of(ESSENTIAL.intersection(reader.rendered), variables)
    if fatal := [line for name, line in misspelt.items() if name.startswith(mistyped_variables.PREFIX)]:
        remedy = "Correct the name. If it is a variable of your own, give it another prefix."
        raise Refusal("; ".join(fatal), Reason.UNKNOWN_VARIABLE, remedy)
    unknown = mistyped_variables.explain_unknown_variables(variables)
    if unknown and is_strict:
        remedy = "Correct the name, or remove the variable: kaiwudb_strict=true allows only known variables."
        raise Refusal("; ".join(unknown), Reason.UNKNOWN_VARIABLE, remedy)
    ignored = [f"{line}; it is ignored" for line in undefined.values()]
    ignored += _check_state(variables, reader, must_stop=is_strict or _STATE in extra_vars)
    similar = {*misspelt.values(), *mistyped_variables.explain_misspelt_prefixes(variables)}
    return [*ignored, *unknown, *sorted(similar), *_check_batches(variables, reader)]


def read_strict(reader: VariableReader) -> bool:
    return parse_boolean("kaiwudb_strict", reader.read("kaiwudb_strict").get("kaiwudb_strict") or False)


def _check_batches(variables: Values, reader: VariableReader) -> list[str]:
    """Warn if all clusters are in one batch against `kaiwudb_serial`. Ansible forms batches without host variables."""
    serial = str(reader.rendered.get(_SERIAL, {}).get(_SERIAL) or "")
    hosts = variables.get("ansible_play_batch") or ()
    if "__kaiwudb_serial" not in variables or not (size := re.fullmatch(r"([1-9]\d*)(%?)", serial)):
        return []
    if not size[2] and str(reader.rendered.get(_MAY_FAIL, {}).get(_MAY_FAIL)) in ("100", "100%"):
        return []  # they take turns in one batch
    most = int(size[1]) * len(variables["ansible_play_hosts_all"]) // 100 if size[2] else int(size[1])
    if len(hosts) <= max(most, 1):
        return []
    return [f"{_SERIAL} makes no batches from the inventory, so a failure stops no other cluster. Give it with -e."]


def _check_state(variables: Values, reader: VariableReader, *, must_stop: bool) -> list[str]:
    """Warn of a `kaiwudb_state` that a role or playbook with its own operations does not follow, or raise Refusal."""
    state = reader.rendered.get(_STATE, {}).get(_STATE)
    if "__kaiwudb_operations" not in variables or state in (None, "", "present"):
        return []
    problem = f"{_STATE} is {state!r}, but only the role cluster follows it"
    remedy = "To stop, start or remove a cluster, use that role, or the playbooks stop, start and remove."
    if must_stop:
        raise Refusal(problem, Reason.INVALID_OPTION, remedy, option="state", resumable=False)
    return [f"{problem}; it is ignored. {remedy}"]
