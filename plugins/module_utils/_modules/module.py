# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The base of all modules: checks the arguments, runs the module's work, and returns its result or error to Ansible."""

from __future__ import annotations

import getpass
import os
import socket
import sys
import time
import traceback
import typing as t
from dataclasses import dataclass, field

from .._cluster.run.transient_errors import convert_to_task_error
from .._cluster.spec.allowed_values import refuse_empty_name_or_namespace

# pylint: disable-next=useless-import-alias
from .._cluster.spec.options import ArgumentSpec as ArgumentSpec  # other files import it from here
from .._common import interruption, values
from .._common.awx_job import read_awx_job_id
from .._common.call import Handover, ModuleCall
from .._common.errors import TaskError
from .._common.log import is_log_on, is_switch_set, send_log_to, suppress
from .._common.types import StrEnum
from .._engine.errors import EngineError
from .._kube.errors import KubeError
from .._sql.errors import SqlError
from .discreet_module import DiscreetModule

Result = dict[str, t.Any]
Show = t.Callable[[str], None]

# Arguments that name the cluster on which a module works.
CLUSTER_ARGUMENTS: ArgumentSpec = {
    "name": {"type": "str", "required": True},
    "namespace": {"type": "str", "required": True},
}
# Set by the action plugin if it divides a run into several short calls. Keys: run_id, seconds, again and handover, or
# run_id and over.
REMOTE_CALL: dict[str, t.Any] = {"remote_call": {"type": "dict"}}


@dataclass(frozen=True)
class Module:
    """A module of the collection: its arguments and its function."""

    arguments: t.Mapping[str, t.Any]  # argument spec
    work: t.Callable[[DiscreetModule, ModuleCall], Result]  # returns the module's result
    # Further arguments of AnsibleModule, such as mutually_exclusive.
    rules: t.Mapping[str, t.Any] = field(default_factory=dict)
    long: bool = False  # whether a run may be divided into several short calls
    # What a user's task returns in check mode if an earlier task has yet to create the cluster; None: it fails.
    result_without_cluster: Result | None = None

    def run(self, module_class: type[DiscreetModule] = DiscreetModule, show: Show = lambda _line: None) -> t.NoReturn:
        """Run the module, and exit with its result or error. `show` prints a line of progress for the user."""
        spec = {**self.arguments, **(REMOTE_CALL if self.long else {})}
        module = module_class(argument_spec=spec, supports_check_mode=True, **self.rules)
        returns_log = is_switch_set() and not is_log_on()  # in Ansible's process, the action plugin prints it
        try:
            refuse_empty_name_or_namespace(
                {name: module.params[name] for name, facts in spec.items() if facts.get("required")}
            )
            with send_log_to(module.keep_log_line, is_wanted=returns_log):
                result = self.work(module, _build_module_call(module, show))
        except (TaskError, EngineError, KubeError, SqlError) as error:
            failure = error.to_task_error() if isinstance(error, SqlError) else convert_to_task_error(error)
            # Short modules do one thing, which has failed, so their message need not say that nothing was changed.
            plain_message = {} if self.long else {"msg": str(error)}
            result = {**failure.result(), **plain_message}
            _pop_and_show_warnings(module, result)
            module.fail_json(**_replace_enums(result))
        except Exception as error:
            if returns_log:  # Ansible's own report of the crash would lack the log
                module.fail_json(f"{type(error).__name__}: {error}", exception=traceback.format_exc())
            raise
        if not module._diff:
            result.pop("diff", None)
        _pop_and_show_warnings(module, result)
        module.exit_json(**_replace_enums(result))
        raise AssertionError("exit_json ends the process")

    def main(self) -> None:
        """Run the module as a process of its own."""
        try:
            with interruption.interrupt_on_signal(os.getppid(), output_descriptor=1):
                self.run()
        except interruption.Interrupted as ended:
            sys.exit(128 + ended.number)  # pylint: disable=ansible-bad-function


def _replace_enums(value: t.Any) -> t.Any:
    """Return a result with plain texts for the members of enums, which Ansible does not accept."""
    if isinstance(value, dict):
        return {key: _replace_enums(item) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [_replace_enums(item) for item in value]
    return str(value) if isinstance(value, StrEnum) else value


def _pop_and_show_warnings(module: DiscreetModule, result: Result) -> None:
    for text in result.pop("warnings", ()):
        module.warn(text)


def _build_module_call(module: DiscreetModule, show: Show) -> ModuleCall:
    remote_call = module.params.get("remote_call") or {}
    # A value that is no time is refused later, together with the other options.
    limit = values.parse_seconds(module.params.get("max_runtime")) or None
    return ModuleCall(
        who=describe_awx_job_or_user(),
        run_id=remote_call.get("run_id") or f"{os.getpid()}-{time.time():.0f}",
        check=module.check_mode,
        seconds=remote_call.get("seconds", limit),
        again=bool(remote_call.get("again")),
        only_releases_lock=bool(remote_call.get("over")),
        handover=Handover.from_dict(remote_call.get("handover")),
        show=show,
    )


def describe_awx_job_or_user() -> str:
    """Return the name of the AWX job, or of the user and machine, for the lock and the journal."""
    host = socket.gethostname()
    if job := read_awx_job_id():
        return f"awx-job-{job} on {host}"
    with suppress(KeyError, OSError):  # a container's user without a name
        return f"{getpass.getuser()} on {host}"
    return f"uid {os.getuid()} on {host}"
