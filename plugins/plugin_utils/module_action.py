# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The base of all action plugins of the collection.

They run a module in Ansible's own process if it would run on this machine anyway, with the same user and Python.
Otherwise, and on macOS, they call it as a module.
"""

from __future__ import annotations

import itertools
import json
import os
import pwd
import shutil
import sys
import time
import typing as t
import uuid
from shlex import quote

from ansible import constants, context
from ansible.plugins.action import ActionBase
from ansible.utils.vars import load_extra_vars

from ..module_utils._cluster.plan import deferred
from ..module_utils._common import interruption, values, wording
from ..module_utils._common.errors import InputError, Reason, Refusal
from ..module_utils._common.log import LOG_SWITCH, is_log_on, log_ignored_error, suppress
from ..module_utils._common.paths import parse_local_path
from ..module_utils._common.remedy import INVENTORY_ARGUMENTS
from ..module_utils._kube.errors import KubeError
from ..module_utils._kube.kubeconfig import read_kubeconfig
from ..module_utils._modules.discreet_module import RETURNED_LOG
from ..module_utils._modules.module import Module
from ..module_utils._page.files import load_page_files
from . import (
    awx,
    empty_variables,
    foreign_variables,
    in_process,
    mistyped_variables,
    option_variables,
    screen,
    short_failures,
    twins,
    typed_arguments,
    unsaved_extra_vars,
    variable_checks,
)
from .known_variables import READ_BY

Result = dict[str, t.Any]
# Durations in seconds of the calls of one run over a remote connection. The first ones are short, because progress only
# shows after a call. Later ones are longer, because each call starts the module again.
CALL_SECONDS = (5.0, 10.0, 20.0, 30.0)
# On macOS, system libraries kill a forked process, for example when boto3 asks for the proxies.
_IS_FORK_SAFE = sys.platform != "darwin"
_COLLECTION = "kaiwudb.kubernetes."


class ModuleAction(ActionBase):  # type: ignore[misc]  # Ansible ships no types
    """Runs the module `MODULE`, which subclasses set."""

    MODULE: Module
    SHOWS_ADDRESS = False  # whether the user needs its output while it runs, which only Ansible's process can print
    _supports_check_mode = True
    _supports_diff = True
    _supports_async = True

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> Result:
        result: Result = super().run(tmp, task_vars)
        self._variables = task_vars or {}
        host = str(self._variables.get("inventory_hostname") or "")
        # The inventory host, unless it is only the machine on which the play runs.
        self._host = "" if host in constants.LOCALHOST else host
        self._log_name = self._choose_line_prefix() or host
        with screen.show_log(self._log_name, no_log=self._task.no_log):
            return self._check_and_run(result)

    def _check_and_run(self, result: Result) -> Result:
        given = self._collect_module_arguments()
        if self._variable_names:
            # With these, messages name the variables that the user typed, and give commands to paste.
            for_messages = {
                wording.OPTION_VARIABLES: json.dumps(self._variable_names),
                INVENTORY_ARGUMENTS: self._format_inventory_and_limit(),
            }
            self._task.environment = [*(self._task.environment or ()), for_messages]
        for line in typed_arguments.explain_unquoted_values(self.MODULE.arguments, given, self._variable_names):
            self._display.warning(line)
        for line in typed_arguments.explain_doubtful_lifetimes(given):
            self._display.warning(line)
        arguments = typed_arguments.normalize_arguments(self.MODULE.arguments, given)
        self._task.args = self._build_inventory_arguments() | arguments
        try:
            with interruption.interrupt_on_signal(os.getppid()):
                self._refuse_or_warn_of_bad_variables()
                self._refuse_file_that_is_lost()
                self._tell_module_of_its_role()
                result.update(self._excuse_missing_cluster(self._run_module()))
        except Refusal as refusal:
            result.update(failed=True, changed=False, **refusal.result())
        except interruption.Interrupted as ended:
            # Send the signal again, now without a handler: Ansible's worker then ends itself and its children.
            os.kill(os.getpid(), ended.number)
            raise
        if result.get("failed"):
            # In a user's play, or with failed_when, other tasks may read the whole result.
            if "__kaiwudb_in_playbook" in self._variables and "reason" in result and not self._task.failed_when:
                return short_failures.fail_once(short_failures.shorten_for_terminal(result))
        elif result.get("changed") and "operations" in self.MODULE.arguments and not self._task.check_mode:
            is_removal = self._task.args.get("state") == "absent"
            result["inventory"] = {} if is_removal else self._find_extra_vars_to_save()
        return result

    def _excuse_missing_cluster(self, answer: Result) -> Result:
        """Turn the failure for a missing cluster into a warning, if this is check mode of a user's play."""
        empty = self.MODULE.result_without_cluster
        is_users_check = self._task.check_mode and "__kaiwudb_in_playbook" not in self._variables
        if empty is None or not is_users_check or answer.get("reason") != Reason.NO_CLUSTER:
            return answer
        cluster = f"cluster {self._task.args['name']} in namespace {self._task.args['namespace']}"
        self._display.warning(f"there is no {cluster}. This task will fail, unless an earlier one creates it.")
        return {**empty, "changed": True, "msg": "would run when the cluster exists"}

    def _collect_module_arguments(self) -> Result:
        """Return the task's arguments plus the options that `kaiwudb_*` variables set. Record the variables' names."""
        written = option_variables.find_written_arguments(self._task.get_ds(), self._task.action)
        reads = self._task.vars.get(option_variables.READS, ())
        read = option_variables.find_variables_to_read(self.MODULE.arguments, reads, written)
        self._variable_names = option_variables.map_options_to_variables(written, read)
        self._used_variables = option_variables.list_used_variables(written, reads)
        # These options ignore module_defaults, which are for the tasks of users.
        given = {name: value for name, value in self._task.args.items() if name not in read}
        self._reader = option_variables.VariableReader(self._variables, self._templar)
        if self._is_task_of_collection() and (fallbacks := self._look_behind_empty_extra_vars(read)):
            self._variables = {**self._variables, **fallbacks}
            self._templar.available_variables = self._variables
            # Ansible has rendered the arguments with the empty values.
            given = {name: value for name, value in given.items() if name not in written}
            given |= option_variables.VariableReader(written, self._templar).read_options({key: key for key in written})
            self._reader = option_variables.VariableReader(self._variables, self._templar)
        return given | option_variables.read_options_from_variables(read, self._reader)

    def _is_task_of_collection(self) -> bool:
        role = str(self._variables.get("ansible_role_name", ""))
        is_in_playbook = foreign_variables.PLAYBOOK in self._variables
        return option_variables.READS in self._task.vars or role.startswith(_COLLECTION) or is_in_playbook

    def _look_behind_empty_extra_vars(self, read: t.Mapping[str, str]) -> Result:
        """Return the inventory's values that replace empty extra variables, and warn of those that stay hidden."""
        playbook = str(self._variables.get(foreign_variables.PLAYBOOK))
        relevant = READ_BY.get(playbook) or {*read.values(), *self._used_variables}
        given = {name: value for name, value in load_extra_vars(self._loader).items() if name in relevant}
        needed = self._used_variables | {name for option, name in read.items() if option != "backup_options"}
        for name in needed.intersection(given):
            given |= self._reader.read(name)  # a template may be empty, such as that of an environment variable
        empty = empty_variables.list_empty_variables(given)
        if not empty:
            return {}
        inventory: option_variables.Values = {}
        is_complete = False
        with suppress(Exception):  # a script may fail this time
            inventory = unsaved_extra_vars.read_inventory_variables(self._loader, self._variables)
            is_complete = unsaved_extra_vars.can_read_whole_inventory(self._loader, self._variables)
        for line in empty_variables.explain_hidden_values(empty, inventory, is_complete=is_complete):
            self._display.warning(line)
        return empty_variables.select_fallbacks(empty, inventory)

    def _find_extra_vars_to_save(self) -> Result:
        """Return the variables given by `-e` that have another value in the inventory; {} if it is not known."""
        given = load_extra_vars(self._loader) if self._variable_names else {}
        if given.keys().isdisjoint(map(self._variable_names.get, unsaved_extra_vars.OPTIONS)):
            return {}
        # This is only a hint, so no error may fail the task, such as one in a template of the inventory.
        with suppress(Exception):
            inventory = unsaved_extra_vars.read_inventory_variables(self._loader, self._variables)
            names = [name for name in self._variable_names.values() if name in given and name in inventory]
            saved = {name: self._templar.template(inventory[name]) for name in names}
            return unsaved_extra_vars.diff_extra_vars_with_inventory(given, saved, self._variable_names)
        return {}

    def _build_inventory_arguments(self) -> Result:
        """Return the arguments `inventory` and `inventory_host`, if the module has them to suggest commands."""
        inventory = format_inventory_arguments(context.CLIARGS.get("inventory") or ())
        play = {"inventory": inventory, "inventory_host": self._host}
        return {name: value for name, value in play.items() if value and name in self.MODULE.arguments}

    def _format_inventory_and_limit(self) -> str:
        """Return the arguments of ansible-playbook that choose only this cluster."""
        inventory = format_inventory_arguments(context.CLIARGS.get("inventory") or ())
        return " ".join(filter(None, (inventory and f"-i {inventory}", self._host and f"--limit {quote(self._host)}")))

    def _refuse_or_warn_of_bad_variables(self) -> None:
        """Raise Refusal for invalid values. Warn of variables without effect, or refuse them."""
        if self._variable_names:  # otherwise it is a user's own task
            extra_vars = load_extra_vars(self._loader) if "kaiwudb_state" in self._variables else {}
            for line in variable_checks.check_variables(
                self._variables, self._used_variables, self._reader, extra_vars
            ):
                self._display.warning(line)
            if self._reader.rendered.get("kaiwudb_context", {}).get("kaiwudb_context", "unset") in ("", None):
                self._warn_of_empty_context()
        problems = mistyped_variables.explain_values_cut_at_a_space(context.CLIARGS.get("extra_vars") or ())
        problems += typed_arguments.explain_invalid_values(self.MODULE.arguments, self._task.args, self._variable_names)
        name = self._variable_names.get("paused") if "paused" in self.MODULE.arguments else None
        # Playbook pause reads kaiwudb_paused, too, unless kaiwudb_pause is set.
        if name and (name != "kaiwudb_pause" or self._variables.get(name) not in (None, "")):
            problems += mistyped_variables.explain_wrong_pause_variable(load_extra_vars(self._loader), name)
        for name in mistyped_variables.OUTPUT_FILES:
            if path := self._templar.template(self._variables.get(name) or ""):
                try:
                    parse_local_path(name, path)
                except InputError as error:
                    problems.append(error.msg)
        if problems:
            raise Refusal("; ".join(problems), Reason.INVALID_OPTION, resumable=False)
        if foreign_variables.PLAYBOOK in self._variables:
            self._check_what_the_playbook_was_given()

    def _check_what_the_playbook_was_given(self) -> None:
        """Warn of variables that are for other playbooks, or refuse them. Warn of two hosts for one cluster."""
        command = foreign_variables.read_command(load_extra_vars(self._loader))
        is_strict = variable_checks.read_strict(self._reader)
        warnings = foreign_variables.check_extra_vars(self._variables, command, is_strict=is_strict)
        if "operations" in self.MODULE.arguments:
            warnings += twins.explain_twins(self._variables, self._reader)
        for line in warnings:
            self._display.warning(line)

    def _warn_of_empty_context(self) -> None:
        """Name the context that is used. An unset environment variable may have emptied the inventory's."""
        arguments = self._task.args
        if arguments.get("in_cluster") or arguments.get("host"):
            return
        name = ""
        if self._connection.transport == "local":
            with suppress(KubeError):  # the module reports it
                kubeconfig = arguments.get("kubeconfig") or os.environ.get("K8S_AUTH_KUBECONFIG")
                name = os.environ.get("K8S_AUTH_CONTEXT") or read_kubeconfig(kubeconfig).current
        chosen = f"context {name}" if name else "the kubeconfig's current context"
        self._display.warning(f"kaiwudb_context of {self._choose_line_prefix()} is empty, so this run uses {chosen}")

    def _refuse_file_that_is_lost(self) -> None:
        """Check the path in the option that a playbook's task names in `__kaiwudb_keeps`, because it is the result."""
        option = self._task.vars.get("__kaiwudb_keeps")
        if option and self._connection.transport == "local":
            awx.refuse_path_that_is_lost(self._variable_names[option], str(self._task.args.get(option) or ""))

    def _tell_module_of_its_role(self) -> None:
        """Pass the roles of the play to the module, if the task belongs to one that does only a part of the work."""
        role = str(self._variables.get("ansible_role_name", "")).removeprefix(_COLLECTION)
        if role not in deferred.ROLES or option_variables.READS not in self._task.vars:
            return
        names = self._variables["ansible_role_names"]
        tags = self._variables.get("ansible_run_tags") or ["all"]
        call = deferred.RoleCall(
            role,
            play_roles=[name.removeprefix(_COLLECTION) for name in names if name.startswith(_COLLECTION)],
            has_tags="all" not in tags or bool(self._variables.get("ansible_skip_tags")),
            strict=variable_checks.read_strict(self._reader),
        )
        self._task.environment = [*(self._task.environment or ()), {deferred.ROLE_CALL: call.to_json()}]

    def _run_module(self) -> Result:
        """Run the module in this process if possible, else in a process of its own, and return its result."""
        if self._can_run_in_process():
            return self._run_in_process()
        if is_log_on():
            self._task.environment = [*(self._task.environment or ()), {LOG_SWITCH: "1"}]
        if "page_files" in self.MODULE.arguments:
            self._task.args["page_files"] = load_page_files()
        if self._task.async_val:
            return self._call_module(wrap_async=self._task.async_val)
        if not self.MODULE.long:
            return self._call_module()
        run_id = uuid.uuid4().hex[:8]
        try:
            return self._run_in_several_calls(run_id)
        except BaseException as error:
            if not isinstance(error, Exception):  # a signal, or the task's own timeout
                # If this happens between two calls, no module runs that could release the cluster's lock.
                last = {**self._task.args, "remote_call": {"run_id": run_id, "over": True}}
                self._call_module(module_args=last)
            raise

    # ---- in this process

    def _can_run_in_process(self) -> bool:
        """Return whether the module would run on this machine anyway, with this user and this Python."""
        if not in_process.is_known_release() or self._task.async_val or self._connection.transport != "local":
            return False
        if not _IS_FORK_SAFE and not self.SHOWS_ADDRESS:
            return False
        become = self._connection.become
        if become is not None:
            try:
                if pwd.getpwnam(become.get_option("become_user") or "root").pw_uid != os.geteuid():
                    return False
            except KeyError:  # there is no such user; Ansible reports that when it tries to become it
                log_ignored_error()
                return False
        variables = self._variables
        if self._task.delegate_to:
            variables = variables.get("ansible_delegated_vars", {}).get(self._task.delegate_to, {})
        python = constants.config.get_config_value("INTERPRETER_PYTHON", variables=variables)
        return is_current_interpreter(str(self._templar.template(python)).strip())

    def _run_in_process(self) -> Result:
        arguments, environment = in_process.prepare_call(self, self._variables)
        host = self._variables.get("inventory_hostname")
        self._display.vvv("runs in Ansible's own process: same machine, user and Python", host=host)
        with in_process.use_temporary_environment(environment):
            answer = in_process.run_in_process(self.MODULE, arguments, self._show_progress_line)
        self._show_plan_in_check_mode(answer)
        return answer

    # ---- as a module

    def _call_module(self, **how: t.Any) -> Result:
        """Run the module once in a process of its own, print its log, and return the rest of its result."""
        answer = dict(self._execute_module(task_vars=self._variables, **how))
        lines = answer.pop(RETURNED_LOG, ())
        if is_log_on():
            for line in lines:
                screen.print_log_line(self._log_name, line)
        return answer

    def _run_in_several_calls(self, run_id: str) -> Result:
        """Call the remote module again and again until the run is complete, and print its progress after each call."""
        start = time.monotonic()
        handover = None
        shown = 0
        limit = values.parse_seconds(self._task.args.get("max_runtime")) or 0.0  # the module refuses an invalid value
        for seconds in itertools.chain(CALL_SECONDS, itertools.repeat(CALL_SECONDS[-1])):
            left = limit - (time.monotonic() - start) if limit else float("inf")
            call = {
                "run_id": run_id,
                "seconds": max(1.0, min(seconds, left)),
                "again": left > seconds,
                "handover": handover,
            }
            answer = self._call_module(module_args={**self._task.args, "remote_call": call})
            if handover is None:  # this was the first call
                self._show_plan_in_check_mode(answer)
            handover = answer.pop("handover", None)
            lines = answer.get("progress") or []
            for line in lines[shown:]:
                self._show_progress_line(line)
            shown = len(lines)
            if handover is None:
                return answer
        raise AssertionError("unreachable")

    # ---- output

    def _choose_line_prefix(self) -> str:
        """Return the name with which printed lines begin: the inventory host, or else the cluster's name.

        In a user's loop one host may manage several clusters, so both are shown.
        """
        name = str(self._task.args.get("name") or "")
        is_in_users_loop = "ansible_loop_var" in self._variables and "__kaiwudb_in_playbook" not in self._variables
        if is_in_users_loop and self._host and name not in ("", self._host):
            return f"{self._host}/{name}"
        return self._host or name

    def _show_progress_line(self, line: str) -> None:
        if not self._task.no_log:
            screen.print_immediately(f"{self._choose_line_prefix()}    {line}")

    def _show_plan_in_check_mode(self, answer: Result) -> None:
        """Print the plan, unless the playbook does. It is printed in one piece, so that clusters do not interleave."""
        lines = answer.get("plan_lines") if self._variables.get("__kaiwudb_shows_plans", True) else None
        if self._task.check_mode and lines and not self._task.no_log:
            name = self._task.args.get("name") or (answer.get("cluster") or {}).get("name")
            plan = "\n".join(lines).removeprefix(f"{name}: ")
            screen.print_immediately(f"{self._choose_line_prefix()}: {plan}")


def format_inventory_arguments(sources: t.Iterable[str]) -> str:
    """Return the arguments of `-i` as the user would type them here, not with Ansible's absolute paths.

    Return nothing in AWX, whose inventory files do not exist after the job.
    """
    if awx.is_job():
        return ""
    here = os.path.join(os.getcwd(), "")
    return " -i ".join(quote(source.removeprefix(here)) for source in sources)


def is_current_interpreter(wanted: str) -> bool:
    """Return whether this process runs with the wanted interpreter.

    Paths are compared, because virtual environments may share a binary.
    """
    path = shutil.which(wanted)
    if path is None:
        return False
    theirs = os.path.abspath(path)
    ours = os.path.abspath(sys.executable)
    return theirs == ours or (os.path.dirname(theirs) == os.path.dirname(ours) and os.path.samefile(theirs, ours))
