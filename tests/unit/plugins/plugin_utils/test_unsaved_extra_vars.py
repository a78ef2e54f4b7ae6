# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory's own values, which -e hides from a task, read inside a real playbook."""

import pytest

from tests.support.ansible_playbook import run_playbook

FILES = {
    "play.yml": "[{hosts: all, gather_facts: false, connection: local, tasks: [{saved: {}}]}]",
    "action_plugins/saved.py": """
from ansible.plugins.action import ActionBase
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.unsaved_extra_vars import read_inventory_variables
class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        saved = read_inventory_variables(self._loader, task_vars)
        return {"msg": " ".join(saved[name] for name in "abcd")}
""",
    "site/hosts.yml": "kaiwudb: {hosts: {kw: {c: host, d: host}}, vars: {a: group, b: group}}",
    "site/group_vars/kaiwudb.yml": "{b: group_vars, c: group_vars}",
    "site/host_vars/kw.yml": "{d: host_vars}",
}


@pytest.mark.parametrize("source", ["site", "site/hosts.yml"])
@pytest.mark.exhaustive
def test_values_follow_the_precedence_of_ansible(tmp_path, source):
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    done = run_playbook(tmp_path, "-v", "-i", source, "-e", "a=1 b=2 c=3 d=4", "play.yml")
    assert '"group group_vars host host_vars"' in done.stdout
