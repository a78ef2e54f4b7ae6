# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Lists the clusters at which a rollout would fail, for the playbook `rollout`."""

from __future__ import annotations

DOCUMENTATION = r"""
name: obstacles
short_description: List the clusters at which a rollout would fail
positional: limit
version_added: 1.1.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - These are clusters that cannot be reached, and clusters that lack nodes or replicas although no operation is running. Clusters that do not exist yet are not
    in the list.
options:
  _input:
    description: Results of M(kaiwudb.kubernetes.kaiwudb_cluster_info) by host.
    type: dict
    required: true
  limit:
    description: The value of C(--limit) in this run. The commands in C(lines) then use it, too.
    type: str
    default: ""
"""

EXAMPLES = r"""
- name: Stop if a cluster has a problem
  ansible.builtin.assert:
    that: "({inventory_hostname: found} | kaiwudb.kubernetes.obstacles).hosts | length == 0"
"""

RETURN = r"""
_value:
  description: >-
    C(hosts) has the names of these clusters, C(lines) the reasons as lines to read. C(stopped) has the names of clusters that playbook C(stop) has stopped,
    which are no obstacle, and C(stopped_lines) since when and by whom.
  type: dict
"""

import typing as t

from ..plugin_utils.waves import find_clusters_to_leave_out


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"obstacles": find_clusters_to_leave_out}
