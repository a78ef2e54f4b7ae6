# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Returns the `serial` of the playbook `rollout`.

Ansible needs it before the play begins, so the variables of the rollout are also checked here.
"""

from __future__ import annotations

DOCUMENTATION = r"""
name: waves
short_description: Return the sizes of the waves of a rollout
version_added: 1.0.0
author:
  - kaiwudb.kubernetes contributors (@kaiwudb)
description:
  - Use it for the C(serial) of a play. It returns C(kaiwudb_waves) from the inventory or from C(-e), and 1, 10%, 50%, 100% without it.
  - It fails if this or another variable of the rollout is wrong for any host.
  - In check mode all hosts are in one wave, so that you see all plans.
options:
  _terms:
    description: Not used.
  ignore_check_mode:
    description: Return the waves of a real run in check mode, too.
    type: bool
    default: false
    version_added: 1.6.0
"""

EXAMPLES = r"""
- name: Change one cluster first, then more
  hosts: kaiwudb
  serial: "{{ query('kaiwudb.kubernetes.waves') }}"
  max_fail_percentage: 0
  tasks: []
"""

RETURN = r"""
_raw:
  description: Numbers of hosts, and percentages.
  type: list
  elements: raw
"""

import os
import typing as t

from ansible import context
from ansible.errors import AnsibleError
from ansible.plugins.lookup import LookupBase
from ansible.template import Templar

from ..module_utils._common.errors import Refusal
from ..plugin_utils import waves
from .clusters import read_inventory_hosts

NAME = "kaiwudb_waves"


class LookupModule(LookupBase):  # type: ignore[misc]  # Ansible ships no types
    def run(self, terms: list[t.Any], variables: dict[str, t.Any] | None = None, **options: t.Any) -> list[t.Any]:
        if context.CLIARGS.get("syntax"):  # nothing runs, and there may be no inventory
            return ["100%"]
        sizes: list[list[waves.Wave]] = []
        try:
            for _host, variables_of in read_inventory_hosts(self._loader):
                rollout = self._render_rollout_variables(variables_of)
                waves.refuse_invalid_variables(rollout, os.getcwd())
                if rollout.get(NAME) and (size := waves.parse_wave_sizes(rollout[NAME])) not in sizes:
                    sizes.append(size)
            if sizes[1:]:
                first_list, other_list = sizes[:2]
                problem = f"one host has {first_list}, and another has {other_list}"
                raise ValueError(f"{NAME}: {problem}; give all hosts the same list")
        except ValueError as error:
            raise AnsibleError(Refusal(str(error), "invalid_option").msg) from None
        if context.CLIARGS.get("check") and not options.get("ignore_check_mode"):
            return ["100%"]
        return sizes[0] if sizes else list(waves.WAVES)

    def _render_rollout_variables(self, variables: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
        """Return a host's rollout variables, such as `kaiwudb_waves`, with their templates rendered."""
        given = {name: variables[name] for name in waves.ROLLOUT_VARIABLES if name in variables}
        templar = Templar(self._loader, variables=dict(variables)) if "{{" in str(given) else None
        return {name: templar.template(value) if templar else value for name, value in given.items()}
