# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Finds hosts of a play that are the same cluster. Each would overwrite what the other describes."""

from __future__ import annotations

import collections
import json
import typing as t

from ..module_utils._common.log import suppress
from .option_variables import Values, VariableReader

_NAME = "kaiwudb_name"
_PLACE = tuple(f"kaiwudb_{name}" for name in ("namespace", "context", "kubeconfig", "host", "in_cluster", "proxy"))


def explain_twins(variables: Values, reader: VariableReader) -> list[str]:
    """Return a warning for each cluster that has several hosts. Only the first host looks, as it reads all others."""
    host = variables.get("inventory_hostname")
    hosts: list[str] = variables.get("ansible_play_hosts") or []
    if len(hosts) < 2 or host != hosts[0]:
        return []
    hostvars = variables["hostvars"]
    own = reader.read_options({name: name for name in (_NAME, *_PLACE)})
    with suppress(Exception):
        # The variables of a play are not in hostvars, and may tell the hosts apart.
        if _identify_cluster(hosts[0], own) == _identify_cluster(hosts[0], hostvars[host]):
            return [_explain(group) for group in _group_by_cluster(hosts, hostvars) if len(group) > 1]
    return []


def _explain(hosts: list[str]) -> str:
    return (
        f"The hosts {' and '.join(hosts)} are the same cluster, so each overwrites the values of the other. "
        "Give each its own kaiwudb_name, kaiwudb_namespace or kaiwudb_context, or keep only one of them."
    )


def _group_by_cluster(hosts: t.Iterable[str], hostvars: t.Mapping[str, Values]) -> list[list[str]]:
    groups = collections.defaultdict(list)
    for host in hosts:
        with suppress(Exception):  # the host's own task reports a template that fails
            variables = hostvars[host]
            is_local = variables.get("ansible_connection", "local") in ("local", "ansible.builtin.local")
            jump_host = "" if is_local else f"{variables.get('ansible_host', host)}:{variables.get('ansible_port')}"
            groups[jump_host, _identify_cluster(host, variables)].append(host)
    return list(groups.values())


def _identify_cluster(host: str, variables: Values) -> str:
    place = [variables.get(name) or "" for name in _PLACE]
    return json.dumps([variables.get(_NAME) or host, *place], sort_keys=True, default=str)
