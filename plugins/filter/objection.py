# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Returns why an answer of Prometheus stops the next wave, for the playbook `rollout`."""

from __future__ import annotations

DOCUMENTATION = r"""
name: objection
short_description: Check the answer of a Prometheus query for problems
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Each row of the answer counts as a problem, as in an alert. If the answer is one number, as with a comparison of scalars, 0 is a problem.
options:
  _input:
    description: The JSON answer of C(/api/v1/query).
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Stop if an alert fires
  ansible.builtin.assert:
    that: answer.json | kaiwudb.kubernetes.objection == ''
"""

RETURN = r"""
_value:
  description: The first problems, or an empty text if there are none.
  type: str
"""

import typing as t

from ..plugin_utils.waves import explain_why_query_stops_rollout


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"objection": explain_why_query_stops_rollout}
