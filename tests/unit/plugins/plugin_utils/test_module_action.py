# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin: whether a module runs in Ansible's process or remotely, what is passed to it, how its plan,
progress and failure are shown, and warnings about variables and extra vars.
"""

import importlib
import os
import signal
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible import errors
from ansible.plugins.action import ActionBase
from ansible_collections.kaiwudb.kubernetes.plugins.action import kaiwudb_cluster, kaiwudb_db, kaiwudb_show, kaiwudb_sql
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common import interruption, wording
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.module import Module
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import module_action

from tests.support.cluster.runs import KW

PLUGINS = Path(module_action.__file__).parents[1]
THIS = {"ansible_python_interpreter": sys.executable}
ARGUMENTS = {name: {"type": "str"} for name in KW}
DONE = {"in_progress": False, "changed": True, "steps": ["upgrade/kw-2"]}


def work(_module, call):
    call.show("kw-2 waits")
    return {"changed": True, "told": os.environ.get("TOLD"), "plan_lines": [f"kw: check mode is {call.check}"]}


class Action(module_action.ModuleAction):
    """An action plugin whose calls of the module return `answers` in order. Each call takes as long as it may."""

    def __init__(self, answers, args=None, module=None, **task):
        self.MODULE = module or Module(ARGUMENTS, work, long=True)
        usual = {"check_mode": False, "no_log": False, "async_val": 0, "delegate_to": None, "action": "kaiwudb_cluster",
                 "get_ds": lambda: None, "vars": {}, "environment": []}  # fmt: skip
        self._task = SimpleNamespace(args={**KW, **(args or {})}, **{**usual, **task})
        self._connection = SimpleNamespace(transport="ssh", become=None)
        self._templar = SimpleNamespace(template=lambda text: text)
        self._loader, self.warnings = None, []
        self._display = SimpleNamespace(vvv=lambda *_args, **_more: None, warning=self.warnings.append)
        self.answers, self.now = answers, 100.0
        self.calls = []

    def _update_module_args(self, _name, module_args, _variables):
        module_args["_ansible_check_mode"] = self._task.check_mode

    def _compute_environment_string(self, wanted):  # pylint: disable=arguments-renamed
        wanted["TOLD"] = "by the task"

    def _execute_module(self, module_args=None, **how):
        self.calls.append({**(module_args or {}), **how})
        self.now += (module_args or {}).get("remote_call", {}).get("seconds", 0)
        return self.answers.pop(0)

    def run_with_this_python(self, **variables):
        """Run the task with the Python of this process."""
        return self.run(task_vars=THIS | variables)

    @property
    def remote_calls(self):
        return [call["remote_call"] for call in self.calls]


@pytest.fixture
def remote(monkeypatch):
    """Return a function that creates an action with a connection to another machine."""
    monkeypatch.setattr(ActionBase, "run", lambda _self, tmp=None, task_vars=None: {"base": True})

    def make(*answers, **task):
        made = Action(list(answers) or [{}], **task)
        monkeypatch.setattr(module_action, "time", SimpleNamespace(monotonic=lambda: made.now))
        return made

    return make


@pytest.fixture
def local(remote, monkeypatch):
    """Return a function that creates an action on the machine of the play."""
    monkeypatch.setattr(module_action, "_IS_FORK_SAFE", True)

    def make(**task):
        made = remote({"as": "module"}, **task)
        made._connection.transport = "local"
        return made

    return make


@pytest.fixture
def lines(monkeypatch):
    printed = []
    monkeypatch.setattr(module_action.screen, "print_immediately", printed.append)
    return printed


# ---- here, or as a module


def test_module_runs_in_process_on_the_same_machine_with_the_same_python(local, lines):
    action = local()
    result = action.run_with_this_python()
    assert not action.calls and (result["base"], result["changed"], result["told"]) == (True, True, "by the task")
    assert lines == ["kw    kw-2 waits"] and "TOLD" not in os.environ


def test_module_runs_as_usual_with_an_unknown_release_of_ansible(local, monkeypatch):
    monkeypatch.setattr(module_action.in_process.ansible_release, "__version__", "2.99.0")
    assert local().run_with_this_python()["as"] == "module"


@pytest.mark.parametrize(
    ("name", "here"), [("cluster", False), ("backup", False), ("live_page", True), ("port_forward", True)]
)
def test_on_macos_only_modules_that_show_an_address_run_in_process(local, monkeypatch, lines, name, here):
    monkeypatch.setattr(module_action, "_IS_FORK_SAFE", False)
    plugin = importlib.import_module(f"..kaiwudb_{name}", kaiwudb_cluster.__name__)
    action = local()
    action.SHOWS_ADDRESS = plugin.ActionModule.SHOWS_ADDRESS
    assert ("as" not in action.run_with_this_python()) is here


def test_module_does_not_run_in_process_with_another_python_or_over_a_remote_connection(local, remote):
    for variables in ({}, {"ansible_python_interpreter": "/nonexistent/python3"}):
        assert local().run(task_vars=variables)["as"] == "module"
    assert remote({"as": "module"}).run_with_this_python()["as"] == "module"


@pytest.mark.parametrize(
    ("user", "here"), [("me", True), ("another", False), ("nobody of that name", False), (None, False)]
)
def test_module_does_not_run_in_process_as_another_user(local, monkeypatch, lines, user, here):
    """Without a name, `become` means root."""
    known = {name: SimpleNamespace(pw_uid=uid) for name, uid in (("me", 1000), ("another", 1001), ("root", 0))}
    monkeypatch.setattr(module_action.os, "geteuid", lambda: 1000)
    monkeypatch.setattr(module_action, "pwd", SimpleNamespace(getpwnam=known.__getitem__))
    action = local()
    action._connection.become = SimpleNamespace(get_option=lambda _name: user)
    assert ("as" not in action.run_with_this_python()) is here


def test_delegated_task_uses_the_python_of_its_target(local, lines):
    other = {"ansible_python_interpreter": "/nonexistent/python3"}
    for own, theirs, here in ((other, THIS, True), (THIS, other, False), (THIS, {}, False)):
        variables = {**own, "ansible_delegated_vars": {"there": theirs}}
        assert ("as" not in local(delegate_to="there").run(task_vars=variables)) is here


def test_module_action_passes_the_names_of_variables_to_the_module_for_its_messages(local, remote):
    """The names are passed in the task's environment. Messages of the database do not change."""

    def fail(_module, _call):
        engine_error = EngineError("sql", 'column "replicas" does not exist', "kw-0", "sql")
        paused, cpu = map(wording.user_option_name, ("paused", "cpu"))
        raise TaskError(f"{engine_error}; set {paused} to false", "x", f"Or {cpu} to 2.")

    written = {"replicas": "{{ kaiwudb_replicas }}", "paused": "{{ kaiwudb_pause }}", "cpu": "{{ mine }}"}
    task = {"get_ds": lambda: {"kaiwudb_cluster": written}, "environment": [{"A": "b"}]}
    action = local(module=Module(ARGUMENTS, fail), **task)
    action._compute_environment_string = lambda wanted: wanted.update(action._task.environment[-1])
    message = action.run_with_this_python()["msg"]
    assert 'column "replicas" does not exist' in message and message.endswith("kaiwudb_pause to false. Or cpu to 2.")
    there = remote(**task)
    there.run()
    own, added = there._task.environment
    assert own == {"A": "b"} and "kaiwudb_pause" in added[wording.OPTION_VARIABLES]


@pytest.mark.parametrize(
    ("reads", "wanted"), [([], KW), (["name"], KW | {"name": "mine"}), (["*"], {"name": "mine", "namespace": "shop"})]
)
def test_action_gives_the_task_of_a_role_its_variables_instead_of_module_defaults(remote, reads, wanted):
    action = remote(vars={"__kaiwudb_reads": reads} if reads else {})
    action.run(task_vars={"kaiwudb_name": "mine", "kaiwudb_namespace": "shop", "kaiwudb_image": "i"})
    assert action._task.args == wanted


def test_async_task_does_not_run_in_process(local):
    action = local(async_val=60)
    action.run_with_this_python()
    assert [call["wrap_async"] for call in action.calls] == [60] and "remote_call" not in action.calls[0]


def test_interpreter_counts_as_that_of_ansibles_own_process_only_by_its_path(tmp_path, monkeypatch):
    """Two virtual environments may share a binary, but have different libraries."""
    for name in ("here/python3.11", "there/python3"):
        (tmp_path / name).parent.mkdir()
        (tmp_path / name).symlink_to(sys.executable)
    (tmp_path / "here" / "python3").symlink_to("python3.11")
    monkeypatch.setattr(sys, "executable", str(tmp_path / "here" / "python3.11"))
    is_ours = {"here/python3.11": True, "here/python3": True, "there/python3": False, "here/python": False}
    assert {name: module_action.is_current_interpreter(f"{tmp_path}/{name}") for name in is_ours} == is_ours
    monkeypatch.setenv("PATH", f"{tmp_path}/here:{tmp_path}/there")
    assert module_action.is_current_interpreter("python3")


def test_action_passes_a_signal_to_the_worker_after_it_has_ended_the_module(local):
    heard = []
    action = local(module=Module(ARGUMENTS, lambda _module, _call: signal.raise_signal(signal.SIGTERM)))
    before = signal.signal(signal.SIGTERM, lambda number, _frame: heard.append(number))
    try:
        with pytest.raises(interruption.Interrupted):
            action.run_with_this_python()
    finally:
        signal.signal(signal.SIGTERM, before)
    assert heard == [signal.SIGTERM]


@pytest.mark.parametrize("name", sorted(path.stem for path in (PLUGINS / "module_utils/_modules").glob("kaiwudb_*.py")))
def test_every_module_has_an_action_plugin(name):
    package = "ansible_collections.kaiwudb.kubernetes.plugins"
    action = importlib.import_module(f"{package}.action.{name}").ActionModule
    module = importlib.import_module(f"{package}.module_utils._modules.{name}").MODULE
    assert issubclass(action, module_action.ModuleAction) and action.MODULE is module


def test_actions_support_check_mode_and_modules_also_async():
    """Otherwise Ansible skips or refuses the task. A text is shown without a connection to the host."""
    module, show = kaiwudb_cluster.ActionModule, kaiwudb_show.ActionModule
    assert module._supports_check_mode and module._supports_async and show._supports_check_mode
    assert not show._requires_connection and not show.TRANSFERS_FILES


# ---- one run in several calls


def unfinished_answer(*lines, **handover):
    return {"in_progress": True, "progress": list(lines), "handover": {"locked": True, **handover}}


def test_remote_module_is_called_until_the_run_is_complete(remote, lines):
    progress = ["kw-2 waits", "kw-2 runs", "kw-1 waits", "kw-1 runs"]
    answers = [unfinished_answer(*progress[:count]) for count in (1, 3, 3, 3, 3)]
    action = remote(*answers, {**DONE, "progress": progress})
    result = action.run()
    assert [call["seconds"] for call in action.remote_calls] == [5.0, 10.0, 20.0, 30.0, 30.0, 30.0]
    assert {call["again"] for call in action.remote_calls} == {True}
    assert len({call["run_id"] for call in action.remote_calls}) == 1
    assert action.calls[0]["name"] == "kw" and (result["base"], result["steps"]) == (True, ["upgrade/kw-2"])
    assert lines == [f"kw    {line}" for line in progress]


def test_state_of_a_remote_call_is_passed_to_the_next_one_and_left_out_of_the_result(remote):
    action = remote(unfinished_answer(waiting={"for": "x"}), unfinished_answer(), DONE)
    result = action.run()
    handovers = [None, {"locked": True, "waiting": {"for": "x"}}, {"locked": True}]
    assert [call["handover"] for call in action.remote_calls] == handovers
    assert "handover" not in result and not result["in_progress"]


def test_remote_module_is_not_called_again_after_a_failure(remote, lines):
    failed = {"failed": True, "msg": "no", "progress": ["a", "b"]}
    action = remote(unfinished_answer("a"), failed, DONE)
    assert action.run()["failed"] and len(action.calls) == 2 and lines == ["kw    a", "kw    b"]


@pytest.mark.parametrize(
    ("limit", "calls"),
    [("18", [(5.0, True), (10.0, True), (3.0, False)]), (5, [(5.0, False)]), (6, [(5.0, True), (1.0, False)])],
)
def test_remote_calls_end_at_max_runtime_and_the_last_one_is_marked(remote, limit, calls):
    """The module releases the lock in the last call."""
    unfinished = {"in_progress": True, "at": "x"}
    action = remote(*(unfinished_answer() for _number in calls[1:]), unfinished, args={"max_runtime": limit})
    result = action.run()
    assert [(call["seconds"], call["again"]) for call in action.remote_calls] == calls
    assert result["in_progress"] and not result.get("failed")


@pytest.mark.parametrize("nonsense", ["soon", None, "", [1]])
def test_action_passes_an_invalid_max_runtime_on_to_the_module(remote, nonsense):
    action = remote(DONE, args={"max_runtime": nonsense})
    action.run()
    assert action.calls[0]["max_runtime"] == nonsense and action.remote_calls[0]["seconds"] == 5.0


def test_short_module_is_called_once_without_remote_call(remote):
    action = remote(module=Module(ARGUMENTS, work))
    action.run(task_vars={"a": 1})
    assert action.calls == [{"task_vars": {"a": 1}}]


# ---- output


def test_action_shows_the_plan_lines_of_the_module_as_one_text_in_check_mode(remote, local, lines):
    answer = {**DONE, "plan_lines": ["kw: upgrade", "  1 upgrade/kw-2"]}
    remote(answer, check_mode=True).run()
    assert lines == ["kw: upgrade\n  1 upgrade/kw-2"]
    remote(answer).run()
    local(check_mode=True).run_with_this_python()
    assert lines[1:] == ["kw    kw-2 waits", "kw: check mode is True"]


def test_shown_plan_contains_the_name_of_the_cluster_once(remote, lines):
    answer = {**DONE, "cluster": {"name": "kw"}, "plan_lines": ["kw: nothing to do"]}
    remote(answer, args={"name": None}, check_mode=True).run(task_vars={"inventory_hostname": "orders"})
    assert lines == ["orders: nothing to do"]


def test_task_with_no_log_shows_nothing(remote, local, lines):
    answer = {**DONE, "plan_lines": ["kw: upgrade"], "progress": ["a"]}
    remote(answer, check_mode=True, no_log=True).run()
    local(no_log=True).run_with_this_python()
    assert lines == []


@pytest.mark.parametrize(
    ("host", "label"), [("orders-eu", "orders-eu"), ("localhost", "kw"), ("127.0.0.1", "kw"), (None, "kw")]
)
def test_progress_lines_begin_with_the_inventory_host(remote, local, lines, host, label):
    """Two clusters may have the same name."""
    variables = {} if host is None else {"inventory_hostname": host}
    remote({**DONE, "progress": ["kw-2 waits"]}).run(task_vars=variables)
    local().run_with_this_python(**variables)
    assert lines == [f"{label}    kw-2 waits"] * 2
    remote({**DONE, "plan_lines": ["kw: upgrade", "  1 kw: x"]}, check_mode=True).run(task_vars=variables)
    assert lines[2:] == [f"{label}: upgrade\n  1 kw: x"]


@pytest.mark.parametrize(("host", "label"), [("f1", "f1/kw"), ("kw", "kw"), ("localhost", "kw")])
def test_progress_lines_in_a_loop_name_the_cluster(local, lines, host, label):
    local().run_with_this_python(inventory_hostname=host, ansible_loop_var="item")
    assert lines == [f"{label}    kw-2 waits"]


def test_action_passes_inventory_path_and_host_to_modules_that_have_these_options(remote, monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(module_action.context, "CLIARGS", {"inventory": [f"{tmp_path}/my fleet.yml", "/etc/more.yml"]})
    for name in ("JOB_ID", "AWX_JOB_ID"):
        monkeypatch.delenv(name, raising=False)
    known = {"inventory": "'my fleet.yml' -i /etc/more.yml", "inventory_host": "orders-eu"}
    module = Module(ARGUMENTS | {"inventory": {}, "inventory_host": {}}, work)
    for action, host, wanted in (
        (remote(module=module), "orders-eu", known),
        (remote(module=module, args={"inventory_host": "x"}), "localhost", known | {"inventory_host": "x"}),
        (remote(), "orders-eu", {}),
    ):
        action.run(task_vars={"inventory_hostname": host})
        assert action._task.args == KW | wanted
    monkeypatch.setenv("AWX_JOB_ID", "7")  # the files of an AWX job are gone afterwards
    assert module_action.format_inventory_arguments(["/runner/inventory"]) == ""


# ---- variables of the user

CLUSTER = Module({"replicas": {"type": "int"}, "image": {}, "cpu": {}, "paused": {}, "operations": {}}, work)
ROLE_TASK = {"module": CLUSTER, "vars": {"__kaiwudb_reads": ["*"]}}


@pytest.mark.parametrize(
    ("variables", "reason", "problem"),
    [
        ({"kaiwudb_replicas": "three"}, "invalid_option", "kaiwudb_replicas: 'three'"),
        ({"kaiwudb_pause": "true"}, "invalid_option", "-e kaiwudb_paused="),
        ({"kaiwudb_report_file": "s3://b/report.html"}, "invalid_option", "s3://b"),
        ({"kaiwudb_replica": 3, "kaiwudb_strict": "true"}, "unknown_variable", "kaiwudb_replica;"),
        ({"kaiwudb_replica": 3}, None, "kaiwudb_replica;"),
        ({"kaiwdb_replicas": 3, "kaiwudb_strict": "true"}, None, "kaiwdb_replicas "),
    ],
)
def test_bad_variable_is_refused_before_the_module_runs_or_warned_of(remote, monkeypatch, variables, reason, problem):
    monkeypatch.setattr(module_action, "load_extra_vars", lambda _loader: variables)
    action = remote(**ROLE_TASK)
    result = action.run(task_vars=variables)
    if reason:
        assert (result["failed"], result["changed"], result["reason"], action.calls) == (True, False, reason, [])
        assert problem in result["msg"] and result["resumable"] is (reason == "unknown_variable")
    else:
        assert [problem in warning for warning in action.warnings] == [True] and len(action.calls) == 1


@pytest.mark.parametrize(("inventory", "reason"), [({}, None), ({"kaiwudb_pause": True}, "invalid_option")])
def test_playbook_pause_accepts_kaiwudb_paused_unless_kaiwudb_pause_is_set(remote, monkeypatch, inventory, reason):
    """Otherwise kaiwudb_pause would silently win over the extra var."""
    extra_vars = {"kaiwudb_paused": "false"}
    monkeypatch.setattr(module_action, "load_extra_vars", lambda _loader: extra_vars)
    task = {"kaiwudb_cluster": {"paused": "{{ kaiwudb_pause | default(kaiwudb_paused) }}"}}
    action = remote(module=CLUSTER, get_ds=lambda: task)
    assert action.run(task_vars=inventory | extra_vars).get("reason") == reason
    assert len(action.calls) == (0 if reason else 1)


def test_action_of_a_users_own_task_runs_the_module_without_checks_of_variables(remote):
    """The module has the option paused, but the task has no variable for it."""
    action = remote(module=CLUSTER)
    assert "failed" not in action.run(task_vars={"kaiwudb_replica": 3, "kaiwudb_strict": True}) and not action.warnings


@pytest.mark.parametrize(
    ("saved", "check_mode", "expected"),
    [
        ("a:1", False, {"kaiwudb_image": {"wanted": "a:2", "inventory": "a:1"}}),
        ("{{ nowhere }}", False, {}),
        ("a:1", True, None),
    ],
)
def test_action_reports_extra_vars_that_differ_from_the_inventory_after_a_run_that_changes_the_cluster(
    remote, monkeypatch, saved, check_mode, expected
):
    def render(value):
        if value == "{{ nowhere }}":
            raise errors.AnsibleUndefinedVariable("'nowhere' is undefined")
        return value

    extra_vars = {"kaiwudb_image": "a:2", "kaiwudb_replicas": 4}
    inventory = {"kaiwudb_image": saved, "kaiwudb_cpu": 1}
    monkeypatch.setattr(module_action.unsaved_extra_vars, "read_inventory_variables", lambda *_arguments: inventory)
    monkeypatch.setattr(module_action, "load_extra_vars", lambda _loader: extra_vars)
    action = remote({"changed": True}, check_mode=check_mode, **ROLE_TASK)
    action._templar.template = render
    result = action.run(task_vars={"inventory_hostname": "kw", **extra_vars})
    assert result.get("inventory") == expected


@pytest.mark.parametrize("state", ["present", "absent"])
def test_values_of_a_removal_are_not_proposed_for_the_inventory(remote, state):
    action = remote({"changed": True}, args={"state": state}, module=kaiwudb_cluster.ActionModule.MODULE)
    action._find_extra_vars_to_save = lambda: {"kaiwudb_deletion_protection": {"wanted": False, "inventory": True}}
    assert bool(action.run_with_this_python()["inventory"]) == (state == "present")


@pytest.mark.parametrize("plugin", [kaiwudb_sql, kaiwudb_db])
@pytest.mark.parametrize(("check_mode", "variables", "fails"), [
    (True, {}, False), (False, {}, True), (True, {"__kaiwudb_in_playbook": True}, True),
])  # fmt: skip
def test_sql_in_a_play_that_would_create_its_cluster_only_warns(remote, plugin, check_mode, variables, fails):
    missing = {"failed": True, "reason": "no_cluster", "msg": "there is none"}
    action = remote(missing, module=plugin.ActionModule.MODULE, check_mode=check_mode, failed_when=["false"])
    result = action.run_with_this_python(**variables)
    assert result.get("failed", False) == fails
    assert len(action.warnings) == (not fails)
