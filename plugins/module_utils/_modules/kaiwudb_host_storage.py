# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_host_storage` prepares the disk of a Kubernetes node for volumes."""

from __future__ import annotations

import contextlib
import grp
import pwd
import typing as t
import uuid

from ansible.module_utils.basic import AnsibleModule

from .._common import values
from .._common.call import ModuleCall
from .._common.errors import InputError, Reason, Refusal, TaskError
from .._host_storage.node import Node
from .._host_storage.options import StorageSpec, parse_bytes, parse_optional_file_mode, refuse_invalid_spec
from .._host_storage.plan import HostStep, plan_storage
from .module import Module, Result

REACTION = {"type": "str", "choices": ["warn", "fail", "ignore"], "default": "warn"}
ARGUMENTS: dict[str, t.Any] = {
    "path": {"type": "str", "default": "/var/lib/kaiwudb"},
    "device": {"type": "str"},
    "fstype": {"type": "str", "choices": ["ext4", "xfs"]},
    "mount_options": {"type": "list", "elements": "str"},
    "owner": {"type": "str"},
    "group": {"type": "str"},
    "mode": {"type": "str"},
    "min_free": {"type": "str"},
    "directories": {"type": "list", "elements": "str", "default": []},
    "new_directories": {"type": "list", "elements": "str", "default": []},
    "transparent_hugepages": REACTION,
    "clock": REACTION,
    "max_map_count": {"type": "int"},
}
# The second pass does what is only visible after a mount. The third one confirms that nothing is left to do.
MAX_PASSES = 3


def resolve_user_or_group_id(option: str, name: str | None, look_up: t.Callable[[str], int]) -> int | None:
    """Return the id of a user or group, given by name or number; None if not given. Raise InputError if unknown."""
    if not name:
        return None
    if (number := values.parse_integer(name)) is not None and number >= 0:
        return number
    try:
        return look_up(name)
    except (KeyError, ValueError):  # ValueError: the text cannot be a name
        problem = f"there is no {option} {name!r} on this node; give an existing name, or a numeric id"
        raise InputError(option, problem) from None


def parse_storage_spec(params: dict[str, t.Any]) -> StorageSpec:
    """Return the storage that the module's options describe. Raise InputError if an option is not valid."""
    options = params["mount_options"]
    spec = StorageSpec(
        path=params["path"].strip().rstrip("/") or "/",
        device=params["device"] or None,
        fstype=params["fstype"],
        mount_options=tuple(option.strip() for option in options) if options else None,
        owner=resolve_user_or_group_id("owner", params["owner"], lambda name: pwd.getpwnam(name).pw_uid),
        group=resolve_user_or_group_id("group", params["group"], lambda name: grp.getgrnam(name).gr_gid),
        mode=parse_optional_file_mode(params["mode"]),
        min_free=parse_bytes("min_free", params["min_free"]),
        directories=tuple(params["directories"]),
        new_directories=tuple(params["new_directories"]),
        huge_pages=params["transparent_hugepages"],
        clock=params["clock"],
        max_map_count=params["max_map_count"],
    )
    refuse_invalid_spec(spec)
    return spec


def prepare_disk(node: Node, spec: StorageSpec, check_mode: bool) -> Result:
    """Read the node's state, plan, and do the steps, until no step is left. In check mode only read and plan.

    A TaskError lists the steps that were done before it.
    """
    done: list[HostStep] = []
    new_uuid = str(uuid.uuid4())
    try:
        for _pass in range(MAX_PASSES):
            observed = node.read_state(spec)
            plan = plan_storage(spec, observed, new_uuid)
            if check_mode or not plan.steps:
                break
            for step in plan.steps:
                node.apply_host_step(step, spec)
                done.append(step)
        else:
            problem = f"{spec.path}: step {plan.steps[0].id} was repeated, but had no lasting effect"
            raise TaskError(problem, Reason.NOT_SETTLED, "Find out which program undoes it.")
    except (TaskError, OSError) as error:
        failed = error if isinstance(error, TaskError) else TaskError(str(error), Reason.SYSTEM)
        done_steps = [step.id for step in done]
        facts = {**failed.facts, "changed": bool(done), "steps": done_steps}
        if not done:
            raise Refusal(failed.msg, failed.reason, **facts) from error
        remedy = f"These steps were done before: {', '.join(done_steps)}."
        raise TaskError(failed.msg, failed.reason, remedy, **facts) from error
    steps, mount = list(plan.steps) if check_mode else done, plan.mount
    names = ", ".join(step.id for step in steps)
    return {
        "changed": bool(steps),
        "msg": f"{spec.path}: " + (("would do " if check_mode else "") + names if steps else "nothing to do"),
        "steps": [step.id for step in steps],
        "storage": {
            "path": spec.path,
            "mount": mount and mount.target,
            "source": mount and mount.source,
            "fstype": mount and mount.fstype,
            "uuid": (observed.device.uuid or None) if observed.device else None,
            "free": observed.free,
        },
        "host": {
            "transparent_hugepages": observed.huge_pages,
            "clock_synchronised": observed.synchronised,
            "max_map_count": observed.max_map_count,
        },
        "warnings": list(plan.warnings),
        "diff": {
            "before": "".join(f"{step.changed_object}: {step.before}\n" for step in steps),
            "after": "".join(f"{step.changed_object}: {step.after}\n" for step in steps),
        },
    }


def run_module(module: AnsibleModule, _call: ModuleCall) -> Result:
    module.run_command_environ_update = {"LC_ALL": "C", "LANG": "C"}
    node, spec = Node(module.run_command, module.atomic_move), parse_storage_spec(module.params)
    with contextlib.nullcontext() if module.check_mode else node.hold_node_lock():
        return prepare_disk(node, spec, module.check_mode)


MODULE = Module(ARGUMENTS, run_module)
