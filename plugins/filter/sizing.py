# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Proposes the size of a cluster, for the playbook `size`."""

from __future__ import annotations

DOCUMENTATION = r"""
name: sizing
short_description: Propose the size of a cluster for devices that write measurements
version_added: 1.2.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - The figures behind it were measured. C(docs/en/benchmarks.md) has them, and the method.
options:
  _input:
    description: Number of devices.
    type: int
    required: true
  every:
    description: Time between two rows of a device, such as V(100ms), V(1s) or V(5m).
    type: str
    default: 1s
  values:
    description: Number of values in a row.
    type: int
    default: 1
  retention:
    description: How long rows are kept.
    type: str
    default: 365d
  durability:
    description: The cluster's option C(durability). By default V(sync) if the disks are fast enough for it, or else V(journal).
    type: str
    version_added: 1.4.0
  sync_time:
    description: The time that a sync takes on the volumes, as the first deployment prints it.
    type: str
    default: 2ms
    version_added: 1.5.0
"""

EXAMPLES = r"""
- name: Show the variables for 3,000 devices
  ansible.builtin.debug:
    msg: "{{ (3000 | kaiwudb.kubernetes.sizing(every='1s', values=4, retention='90d')).lines }}"
"""

RETURN = r"""
_value:
  description: C(lines) for an inventory, after comments that say what they are for; or a C(failure), if a value is not allowed.
  type: dict
"""

import typing as t

from ..module_utils._cluster.spec.sizing import ORDINARY_SYNC, format_size_proposal, parse_load
from ..module_utils._common.errors import InputError


def propose_cluster_size(
    devices: t.Any,
    every: t.Any = "1s",
    values: t.Any = 1,
    retention: t.Any = "365d",
    durability: t.Any = "",
    sync_time: t.Any = ORDINARY_SYNC,
) -> dict[str, t.Any]:
    """Return inventory lines with a cluster size for this load (`lines`), or an error message (`failure`)."""
    try:
        load = parse_load(devices, every, values, retention, durability, sync_time)
        return {"lines": format_size_proposal(load), "failure": ""}
    except InputError as error:
        return {"lines": [], "failure": f"kaiwudb_{error.msg}"}


class FilterModule:
    def filters(self) -> dict[str, t.Callable[..., t.Any]]:
        return {"sizing": propose_cluster_size}
