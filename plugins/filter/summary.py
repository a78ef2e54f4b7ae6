# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Makes the table at the end of the playbooks that change clusters."""

from __future__ import annotations

DOCUMENTATION = r"""
name: summary
short_description: Show the results of a run as a table
positional: asked
version_added: 1.1.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - The table has a line for each cluster. Below it stands what to do next.
options:
  _input:
    description: Results of the collection's modules by host. Give an empty one for a host that was not reached.
    type: dict
    required: true
  asked:
    description: Name of the playbook, such as V(deploy).
    type: str
    required: true
  by_host:
    description: Texts that replace O(asked) for some hosts, such as V(scale 5).
    type: dict
    version_added: 1.5.0
"""

EXAMPLES = r"""
- name: Show what was done
  ansible.builtin.debug:
    msg: "{{ {inventory_hostname: kaiwudb_result} | kaiwudb.kubernetes.summary('deploy') }}"
"""

RETURN = r"""
_value:
  description: The lines.
  type: list
  elements: str
"""

import typing as t

from ..plugin_utils.run_table import format_run_summary


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"summary": format_run_summary}
