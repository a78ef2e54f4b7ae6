#!/usr/bin/python
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0 OR GPL-3.0-or-later
# Apache License 2.0 or GNU General Public License v3.0+, as you choose (see LICENSES)

from __future__ import annotations

DOCUMENTATION = r"""
module: kaiwudb_show
short_description: Print lines of text as they are (for the collection's own playbooks)
version_added: 1.1.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Prints text without the quotes and commas that M(ansible.builtin.debug) adds, so that you can copy it.
  - Only the playbooks of this collection should use it, because it may change with every release. Use M(ansible.builtin.debug) in your own plays.
  - If the output is for programs, as with the callback C(ansible.posix.json), the lines go to standard error.
options:
  lines:
    description:
      - Lines to print.
    type: list
    elements: str
    default: []
  failure:
    description:
      - If this is not empty, the task fails with this message.
    type: str
    default: ""
  msg:
    description:
      - Value of RV(msg) for programs. By default O(lines).
    type: raw
attributes:
  action:
    description: Has an action plugin of the same name, which does the work.
    support: full
  async:
    description: Can be used with C(async).
    support: none
  check_mode:
    description: Can run in check mode and return what it would do, without changing anything.
    support: full
    details:
      - This action does not change anything.
  diff_mode:
    description: Returns details on what has changed, or in check mode would change, when diff is asked for.
    support: N/A
    details:
      - This action does not change anything.
  idempotent:
    description: When run twice in a row outside check mode with the same arguments, the second run does not change anything.
    support: full
    details:
      - This action does not change anything.
seealso:
  - module: ansible.builtin.debug
"""

EXAMPLES = r"""
- name: Show the state of a cluster
  kaiwudb.kubernetes.kaiwudb_show:
    lines: "{{ found.status }}"
"""

RETURN = r"""
msg:
  description: O(failure) if it is not empty, otherwise O(msg) or O(lines).
  returned: always
  type: raw
reason:
  description: Code of the failure, such as V(invalid_option).
  returned: if a variable is missing or wrong
  type: str
  version_added: 1.4.0
"""
