# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Makes the output of the playbook `status`."""

from __future__ import annotations

DOCUMENTATION = r"""
name: status
short_description: Show the state of KaiwuDB clusters as lines to read
positional: details
version_added: 1.1.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Shows one cluster in full. Several clusters get one line each, those with problems first.
options:
  _input:
    description: Results of M(kaiwudb.kubernetes.kaiwudb_cluster_info) by host. They may have failed.
    type: dict
    required: true
  details:
    description: Whether to show several clusters in full, too.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Show the state of a cluster
  ansible.builtin.debug:
    msg: "{{ {inventory_hostname: found} | kaiwudb.kubernetes.status }}"
"""

RETURN = r"""
_value:
  description: The lines.
  type: list
  elements: str
"""

import typing as t
from datetime import datetime, timezone


def format_current_status(results: t.Mapping[str, t.Any], details: t.Any = False) -> list[str]:
    # Ansible loads all filters of a collection to use one. Only this one needs the code of the page.
    from ..plugin_utils import status_table

    return status_table.format_status(results, details, datetime.now(timezone.utc))


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"status": format_current_status}
