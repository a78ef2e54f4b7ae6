# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A module for tests of the ways to run one. As a script it runs in its own process."""

from __future__ import annotations

from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.module import Module


def work(module: AnsibleModule, call: ModuleCall) -> dict[str, Any]:
    wanted = module.params
    if wanted["warns"]:
        module.warn(wanted["warns"])
    facts = {"login": f"ann:{wanted['password']}", "count": wanted["count"], "check": call.check}
    if wanted["fails"]:
        raise TaskError("It cannot be.", "impossible", **facts)
    return {"changed": True, "msg": "done", "diff": {"before": "", "after": "x"}, **facts}


MODULE = Module(
    {
        "count": {"type": "int", "required": True},
        "password": {"type": "str", "no_log": True},
        "warns": {"type": "str"},
        "fails": {"type": "bool", "default": False},
        "other": {"type": "str"},
    },
    work,
    rules={"mutually_exclusive": [("warns", "other")]},
)

if __name__ == "__main__":
    MODULE.main()
