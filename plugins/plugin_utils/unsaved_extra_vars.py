# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Finds variables whose value in `-e` differs from the inventory.

The next run without `-e` would undo the change, or refuse to.
"""

from __future__ import annotations

import json
import typing as t

import yaml
from ansible.inventory.helpers import get_group_vars, sort_groups
from ansible.inventory.host import Host
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.vars.plugins import get_vars_from_inventory_sources

from ..module_utils._cluster.spec.options import DESCRIBING
from ..module_utils._common.log import log_ignored_error
from ..module_utils._kube import masking

Variables = t.Mapping[str, t.Any]
OPTIONS = tuple(name for name in DESCRIBING if name not in ("name", "namespace", "profile"))


def diff_extra_vars_with_inventory(
    extra_vars: Variables, inventory: Variables, variable_by_option: t.Mapping[str, str]
) -> dict[str, dict[str, t.Any]]:
    """Return the variables whose value in `-e` differs from the inventory, with both values (`wanted`, `inventory`).

    Secrets in them are masked.

    Args:
        extra_vars: variables given by `-e`.
        inventory: the inventory's values of the same variables.
        variable_by_option: for each option, the name of its variable.
    """
    return {
        name: {
            "wanted": masking.mask_secrets(_parse_extra_var_value(extra_vars[name]), option),
            "inventory": masking.mask_secrets(saved, option),
        }
        for option, name in variable_by_option.items()
        if option in OPTIONS and extra_vars.get(name) not in (None, "")
        if (saved := inventory.get(name)) not in (None, "") and _format_value(saved) != _format_value(extra_vars[name])
    }


def format_inventory_lines(differences: t.Mapping[str, Variables]) -> list[str]:
    """Return the variables as lines to copy into an inventory."""
    return [
        f"    {name}: {_format_as_one_line_yaml(item['wanted'])}  # instead of {_format_value(item['inventory'])}"
        for name, item in differences.items()
    ]


def read_inventory_variables(loader: DataLoader, task_vars: Variables) -> Variables:
    """Return a host's variables in the inventory, without rendering templates.

    A task cannot see the values that -e overrides, so this reads the inventory again. It leaves out the sources of
    inventory plugins, which would ask their servers once more for every host.
    """
    sources = [source for source in task_vars["ansible_inventory_sources"] if not _configures_plugin(loader, source)]
    host = InventoryManager(loader, sources).hosts.get(task_vars["inventory_hostname"]) if sources else None
    return collect_host_variables(loader, sources, host) if host else {}


def can_read_whole_inventory(loader: DataLoader, task_vars: Variables) -> bool:
    """Return whether `read_inventory_variables` leaves out no source."""
    return not any(_configures_plugin(loader, source) for source in task_vars["ansible_inventory_sources"])


def collect_host_variables(loader: DataLoader, sources: t.Sequence[str], host: Host) -> Variables:
    """Return the variables of a host and its groups, from the inventory and from group_vars and host_vars."""
    groups = sort_groups(host.get_groups())
    folders = [*sources, loader.get_basedir()]
    return {
        **get_group_vars(groups),
        **get_vars_from_inventory_sources(loader, folders, groups, "all"),
        **host.get_vars(),
        **get_vars_from_inventory_sources(loader, folders, [host], "all"),
    }


def _configures_plugin(loader: DataLoader, source: str) -> bool:
    return source.endswith((".yml", ".yaml")) and "plugin" in (loader.load_from_file(source) or {})


def _parse_extra_var_value(value: t.Any) -> t.Any:
    """Convert a text from `-e` into an integer or boolean if it is one. Return any other value unchanged."""
    if not isinstance(value, str):
        return value
    try:
        read = yaml.safe_load(value)
    except yaml.YAMLError:
        log_ignored_error()
        return value
    return read if isinstance(read, (bool, int)) else value


def _format_value(value: t.Any) -> str:
    return value.strip() if isinstance(value, str) else json.dumps(value, default=str, ensure_ascii=False)


def _format_as_one_line_yaml(value: t.Any) -> str:
    plain = json.loads(json.dumps(value, default=str))  # YAML does not know Ansible's own types of text
    text: str = yaml.safe_dump(plain, allow_unicode=True, default_flow_style=True, width=10**6)
    return text.removesuffix("...\n").strip()
