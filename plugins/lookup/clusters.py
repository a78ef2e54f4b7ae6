# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Finds the hosts of an inventory that are KaiwuDB clusters. All playbooks use it."""

from __future__ import annotations

DOCUMENTATION = r"""
name: clusters
short_description: Return the hosts of the inventory that are KaiwuDB clusters
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Use it for the C(hosts) of a play, if the inventory also has hosts that are no KaiwuDB clusters.
  - The clusters are the hosts of the group C(kaiwudb). Without this group they are all hosts with C(kaiwudb_namespace), except those in the group
    C(kaiwudb_kubernetes_nodes). Hosts that an earlier play added (M(ansible.builtin.add_host)) count, too.
  - If you set C(kaiwudb_namespace) for all hosts, for example with C(-e), create the group C(kaiwudb). Otherwise all hosts count as clusters.
  - If the group exists, a warning lists the hosts outside of it that have C(kaiwudb_namespace), because they are left out.
options:
  _terms:
    description:
      - A pattern of hosts to return instead. An empty one has no effect.
      - The lookup fails if a part of the pattern is neither a host nor a group, or if no host is left.
    type: list
    elements: str
"""

EXAMPLES = r"""
- name: Read the state of all clusters, or of those in -e kaiwudb_hosts=PATTERN
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  tasks:
    - name: Read the state
      kaiwudb.kubernetes.kaiwudb_cluster_info:
        name: "{{ inventory_hostname }}"
        namespace: "{{ kaiwudb_namespace }}"
"""

RETURN = r"""
_raw:
  description: Names of hosts, or patterns.
  type: list
  elements: str
"""

import difflib
import typing as t

from ansible import context
from ansible.errors import AnsibleError
from ansible.inventory.manager import InventoryManager, split_host_pattern
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.lookup import LookupBase
from ansible.utils.display import Display
from ansible.vars.manager import VariableManager

from ..plugin_utils import awx, empty_variables, inventory_files, screen, unsaved_extra_vars

GROUP = "kaiwudb"
NODES = "kaiwudb_kubernetes_nodes"
NAMESPACE = "kaiwudb_namespace"


class LookupModule(LookupBase):  # type: ignore[misc]  # Ansible ships no types
    @screen.show_log("lookup")
    def run(self, terms: list[t.Any], variables: dict[str, t.Any] | None = None, **_options: t.Any) -> list[str]:
        play_vars = variables or {}
        groups = play_vars.get("groups", {})
        patterns = [str(term) for term in self._flatten(terms) if term]
        if context.CLIARGS.get("syntax"):  # nothing runs, and there may be no inventory
            return patterns or [GROUP if groups.get(GROUP) else "all"]
        if patterns:
            _refuse_unmatched_patterns(patterns, groups, self._loader)
            return patterns
        sources = context.CLIARGS.get("inventory") or ()
        if not awx.is_job():  # AWX has read the project's files when it imported the inventory
            basedir = self._loader.get_basedir()
            for line in inventory_files.explain_ignored_variable_files(sources, basedir, groups, groups.get("all", ())):
                Display().warning(line)
        candidates = [name for name in groups.get("all", ()) if name not in groups.get(NODES, ())]
        if groups.get(GROUP):
            outside = [name for name in candidates if name not in groups[GROUP]]
            _warn_of_hosts_outside_group(self._select_hosts_with_namespace(outside, play_vars))
            return [GROUP]
        hosts = candidates if play_vars.get(NAMESPACE) else self._select_hosts_with_namespace(candidates, play_vars)
        if not hosts:
            if problems := inventory_files.explain_unreadable_inventories(sources):
                raise AnsibleError(f"The inventory cannot be read: {'; '.join(problems)}. Nothing was run.")
            raise AnsibleError(
                f"No host of this run is a KaiwuDB cluster. Put your clusters into the group {GROUP} of the "
                f"inventory, one host for each, or give them a {NAMESPACE}. You can also name the hosts: -e "
                "kaiwudb_hosts=PATTERN."
            )
        return hosts

    def _select_hosts_with_namespace(self, hosts: list[str], variables: t.Mapping[str, t.Any]) -> list[str]:
        """Return the hosts that have a value for `kaiwudb_namespace`."""
        if not hosts:
            return []
        has_hostvars = "hostvars" in variables
        variables_of = variables["hostvars"].raw_get if has_hostvars else dict(read_inventory_hosts(self._loader)).get
        return [name for name in hosts if (variables_of(name) or {}).get(NAMESPACE)]


def _refuse_unmatched_patterns(
    patterns: list[str], groups: t.Mapping[str, t.Sequence[str]], loader: DataLoader
) -> None:
    """Raise AnsibleError if a part of the pattern matches nothing, or no host is left.

    Otherwise Ansible would do nothing and report success. With a typing mistake after `!`, it would even run on the
    host that should be left out.
    """
    inventory = InventoryManager(loader, sources=[], parse=False)
    for group, hosts in groups.items():
        inventory.add_group(group)
        for host in hosts:
            inventory.add_host(host, group)
    for part in split_host_pattern(split_host_pattern(patterns)):
        name = part.lstrip("!&")
        if name not in groups and not inventory.get_hosts(name):
            near = difflib.get_close_matches(name, {*groups, *groups.get("all", ())}, 1, 0.7)
            hint = f" Did you mean {near[0]}?" if near else ""
            raise AnsibleError(f"No host and no group of the inventory is called {name}. Nothing was run.{hint}")
    inventory.subset(context.CLIARGS.get("subset"))
    if not inventory.get_hosts(patterns):
        raise AnsibleError(f"{','.join(patterns)} matches no host of this run. Nothing was run.")


def _warn_of_hosts_outside_group(hosts: t.Sequence[str]) -> None:
    """Warn of hosts that have a `kaiwudb_namespace`, but are left out because they are not in the group `kaiwudb`."""
    if hosts:  # the first release treated them as clusters
        Display().warning(
            f"{', '.join(hosts[:5])}{' and others' if hosts[5:] else ''} {'have' if hosts[1:] else 'has'} a "
            f"{NAMESPACE}, but {'are' if hosts[1:] else 'is'} left out: only hosts of the group {GROUP} are "
            "KaiwuDB clusters. Put them into the group, or name the hosts: -e kaiwudb_hosts=PATTERN."
        )


def read_inventory_hosts(loader: DataLoader) -> t.Iterator[tuple[str, t.Mapping[str, t.Any]]]:
    """Yield the hosts of the inventory with their variables.

    This reads the inventory again, because Ansible has no hostvars yet when it determines the hosts of the first play.
    """
    sources = context.CLIARGS.get("inventory")
    inventory = InventoryManager(loader, sources=sources)
    manager = VariableManager(loader, inventory, version_info=None)
    empty = empty_variables.list_empty_variables(manager.extra_vars)
    for host in inventory.get_hosts():
        hidden = unsaved_extra_vars.collect_host_variables(loader, sources or (), host) if empty else {}
        fallbacks = empty_variables.select_fallbacks(empty, hidden)
        yield host.name, {**manager.get_vars(host=host, include_hostvars=False), **fallbacks}
