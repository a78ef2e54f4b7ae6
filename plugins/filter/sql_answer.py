# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Makes the output of the playbook `sql`."""

from __future__ import annotations

DOCUMENTATION = r"""
name: sql_answer
short_description: Show the results of SQL statements as tables
version_added: 1.1.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Shows the rows of each statement, or what it did. If rows are too wide for a table, or have texts of several lines, each value gets its own line.
  - C(NULL) means no value, C('') an empty text. At most 100 rows are shown.
options:
  _input:
    description: Result of M(kaiwudb.kubernetes.kaiwudb_sql).
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Show the rows
  ansible.builtin.debug:
    msg: "{{ found | kaiwudb.kubernetes.sql_answer }}"
"""

RETURN = r"""
_value:
  description: The lines.
  type: list
  elements: str
"""

import typing as t

from ..plugin_utils.sql_answer import format_sql_result


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"sql_answer": format_sql_result}
