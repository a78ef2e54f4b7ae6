# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Makes the artifact that playbooks leave for the next job of a workflow."""

from __future__ import annotations

DOCUMENTATION = r"""
name: artifact
short_description: Sum up the results of a run for the next job of an AWX workflow
version_added: 1.4.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Says which clusters have changed or have work left, why others have failed, and which files were written.
options:
  _input:
    description: Results of the collection's modules by host. Give an empty one for a host that was not reached.
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Keep the result
  ansible.builtin.set_stats:
    data:
      my_job: "{{ {inventory_hostname: kaiwudb_result} | kaiwudb.kubernetes.artifact }}"
"""

RETURN = r"""
_value:
  description: Lists of hosts in C(changed) and C(unfinished), and texts by host in C(reasons) and C(files).
  type: dict
"""

import typing as t

from ..plugin_utils.job_artifact import build_artifact


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"artifact": build_artifact}
