# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Calls and failures that all modules share."""

from unittest.mock import Mock

import pytest
from ansible.module_utils.basic import AnsibleModule
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import module
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.module import Module
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import in_process


def capture_module_call(**arguments):
    """Return the ModuleCall that a long module gets with these arguments."""
    work = Mock(return_value={})
    in_process.run_in_process(Module({"max_runtime": {"type": "str"}}, work, long=True), arguments, print)
    return work.call_args.args[1]


def test_max_runtime_becomes_the_time_limit_of_the_call():
    limits = [capture_module_call(max_runtime=typed).seconds for typed in (None, "90", "soon")]
    assert limits == [None, 90, None]
    alone = capture_module_call(_ansible_check_mode=True)
    assert alone.check and alone.run_id and not alone.again and alone.show is print


def test_module_reads_run_id_time_limit_and_previous_state_from_its_argument_remote_call():
    told = {"run_id": "r1", "seconds": 5.0, "again": True, "handover": {"locked": True, "steps": ["x"]}}
    call = capture_module_call(max_runtime="90", remote_call=told)
    assert (call.run_id, call.seconds, call.again) == ("r1", 5.0, True)
    assert call.handover.locked and call.handover.steps == ["x"]


@pytest.mark.parametrize(
    ("error", "reason"),
    [
        (TaskError("It cannot be.", "impossible"), "impossible"),
        (EngineError("timeout", "no answer", "kw-0", "sql"), "engine_timeout"),
        (KubeError(403, "Forbidden", "no"), "api_forbidden"),
    ],
)
def test_failure_of_a_module_has_the_same_fields_for_any_kind_of_error(error, reason):
    """Only a long module adds that nothing was changed."""
    fails = Mock(side_effect=error)
    short, long = (in_process.run_in_process(Module({}, fails, long=long), {}, print) for long in (False, True))
    for found in (short, long):
        assert found["failed"] and found["reason"] == reason and {"step", "node", "resumable"} <= set(found)
    assert short["msg"] == str(error) and long["msg"].startswith(str(error))
    assert ("Nothing was changed" in long["msg"]) is not isinstance(error, TaskError)


def test_caller_of_any_module_is_named_after_the_awx_job_or_else_the_user(monkeypatch):
    monkeypatch.setattr(module.socket, "gethostname", lambda: "awx-7")
    for name in ("AWX_JOB_ID", "JOB_ID", "INVENTORY_ID"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setattr(module.getpass, "getuser", lambda: "ann")
    assert module.describe_awx_job_or_user() == "ann on awx-7"
    monkeypatch.setenv("JOB_ID", "4711")
    assert module.describe_awx_job_or_user() == "ann on awx-7", "other schedulers set it, too"
    monkeypatch.setenv("INVENTORY_ID", "2")
    assert module.describe_awx_job_or_user() == "awx-job-4711 on awx-7"


def test_every_module_refuses_an_empty_required_option():
    """A playbook passes an empty text if the variable is not set."""
    named = {name: {"type": "str", "required": True} for name in ("name", "namespace")}
    found = in_process.run_in_process(Module(named, lambda *_asked: {}), {"name": "kw", "namespace": ""}, print)
    assert (found["failed"], found["reason"], found["option"]) == (True, "invalid_option", "namespace")


def test_every_module_shows_its_warnings_after_success_or_failure_and_does_not_return_them(monkeypatch):
    shown = []
    monkeypatch.setattr(AnsibleModule, "warn", lambda _self, text: shown.append(text))
    fails = Mock(side_effect=TaskError("It cannot be.", "impossible", warnings=["failed"]))
    for work in (fails, lambda _module, _call: {"warnings": ["succeeded"]}):
        assert "warnings" not in in_process.run_in_process(Module({}, work), {}, print)
    assert shown == ["failed", "succeeded"]
