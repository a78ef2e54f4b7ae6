# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Makes the table of waves at the end of the playbook `rollout`."""

from __future__ import annotations

DOCUMENTATION = r"""
name: rollout
short_description: Show a rollout in waves as a table
positional: failures, waves
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - The table has a line for each cluster, with its wave, what was done, and why its wave stopped.
options:
  _input:
    description: Results of M(kaiwudb.kubernetes.kaiwudb_cluster) by host, in the order of the rollout. Give an empty one for a host whose wave has not begun.
    type: dict
    required: true
  failures:
    description: For each host the reason why its wave stops, or an empty text.
    type: list
    elements: str
    required: true
  waves:
    description: Sizes of the waves, as in C(serial).
    type: raw
    required: true
"""

EXAMPLES = r"""
- name: Show the table
  ansible.builtin.debug:
    msg: "{{ ({inventory_hostname: kaiwudb_result} | kaiwudb.kubernetes.rollout([''], [1])).lines }}"
"""

RETURN = r"""
_value:
  description: C(lines) is the table, C(stopped) the list of hosts that are incomplete. C(over) is true if this was the last wave.
  type: dict
"""

import typing as t

from ..plugin_utils.waves import build_rollout_summary


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"rollout": build_rollout_summary}
