# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Returns the end of a freeze window, for the playbook `rollout`."""

from __future__ import annotations

DOCUMENTATION = r"""
name: frozen
short_description: Return the end of the present freeze window
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Returns the time (UTC) at which the present freeze window ends, or an empty text if there is none. Windows that follow each other count as one.
options:
  _input:
    description:
      - List of windows. Each has dates (C(from) and C(to)), weekdays (C(days), such as V([sat, sun])), hours (C(hours), such as V(08:00-18:00)), or weekdays
        and hours.
      - All times are UTC, unless a date names its time zone, such as V(2026-12-24T18:00+08:00).
    type: list
    elements: dict
    required: true
"""

EXAMPLES = r"""
- name: Stop on weekends and over Christmas
  ansible.builtin.assert:
    that: freeze | kaiwudb.kubernetes.frozen == ''
  vars:
    freeze:
      - {days: [sat, sun]}
      - {from: 2026-12-24, to: 2026-12-26}
"""

RETURN = r"""
_value:
  description: The time, such as V(2026-12-27T00:00:00Z), or an empty text.
  type: str
"""

import typing as t
from datetime import datetime, timezone

from ansible.errors import AnsibleFilterError

from ..module_utils._common.times import UTC_FORMAT
from ..plugin_utils.freeze import find_freeze_end


def format_freeze_end(windows: t.Any) -> str:
    """Return when the current freeze ends, in UTC; "" if there is none now."""
    try:
        end = find_freeze_end(windows, datetime.now(timezone.utc))
    except ValueError as error:
        raise AnsibleFilterError(f"kaiwudb_freeze: {error}") from None
    return end.strftime(UTC_FORMAT) if end else ""


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"frozen": format_freeze_end}
