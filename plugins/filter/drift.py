# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compares clusters with the inventory, for the playbook `drift`."""

from __future__ import annotations

DOCUMENTATION = r"""
name: drift
short_description: List the differences between an inventory and its KaiwuDB clusters
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Groups the differences that M(kaiwudb.kubernetes.kaiwudb_cluster) returns in check mode by kind, such as V(image), V(template), V(nodes), V(volumes),
    V(users) or V(budget).
options:
  _input:
    description: Results by host. Give an empty one for a host that was not reached.
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Show the differences
  ansible.builtin.debug:
    msg: "{{ ({inventory_hostname: kaiwudb_result} | kaiwudb.kubernetes.drift).lines }}"
"""

RETURN = r"""
_value:
  description:
    - C(clusters) has C(kinds), C(differences) and C(unknown) for each host. C(unknown) is the reason why a cluster could not be compared.
    - Each host also has C(updates), the objects that the next run changes because of an update of the collection. That is no drift.
    - C(differ) and C(unknown) are lists of hosts, C(lines) is a table of all clusters.
  type: dict
"""

import typing as t

from ..plugin_utils.drift import build_drift_report


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"drift": build_drift_report}
