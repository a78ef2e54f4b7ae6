# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Modules in Ansible's own process, compared with modules in a process of their own."""

import datetime
import json
import os
import re
import socket
import subprocess
import sys
import uuid
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible.utils.display import Display
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.module import Module
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import in_process

from tests.support import trial
from tests.support.ansible_playbook import run_playbook

BASE = {"count": "7", "password": "hunter2-hunter2"}


def run_in_own_process(arguments):
    command, given = [sys.executable, trial.__file__], json.dumps({"ANSIBLE_MODULE_ARGS": arguments})
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(path for path in sys.path if path)}
    done = subprocess.run(command, input=given, capture_output=True, text=True, env=environment, check=False)
    assert done.stdout, done.stderr
    result = json.loads(done.stdout)
    assert done.returncode == int(bool(result.get("failed")))
    result.pop("_ansible_new_secrets", None)  # as Ansible does with the output of a process
    return result


@pytest.fixture
def warned(monkeypatch):
    """Return the warnings that were printed. Since ansible-core 2.19 they are printed at once and missing in the result."""
    messages = []
    monkeypatch.setattr(Display, "warning", lambda _self, msg, *_args, **_more: messages.append(msg))
    return messages


def run_in_this_process(arguments):
    return in_process.run_in_process(trial.MODULE, arguments, lambda _line: None)


@pytest.mark.parametrize("arguments", [
    {}, {"_ansible_check_mode": True, "_ansible_diff": True}, {"warns": "Mind the gap."}, {"warns": "Mind the gap.", "fails": True},
    {"count": "many"}, {"count": None}, {"nonsense": 1}, {"warns": "x", "other": "y"},
])  # fmt: skip
def test_in_process_result_equals_that_of_a_separate_process(arguments, warned):
    password = f"hunter2-{uuid.uuid4()}"  # Ansible lists only secrets that are new to the process
    given = {**BASE, "password": password, "_ansible_module_name": "trial", **arguments}
    there, found = run_in_own_process(given), run_in_this_process(given)
    warned += found.pop("warnings", [])
    # Ansible reads both a text and its own data since 2.19.
    assert warned == [item if isinstance(item, str) else item["event"]["msg"] for item in there.pop("warnings", [])]
    assert found == there
    assert "hunter2" not in json.dumps(found)


def test_result_does_not_contain_the_warnings_of_the_previous_loop_item(warned):
    warnings = [run_in_this_process({**BASE, **more}).get("warnings", []) for more in ({"warns": "Mind the gap."}, {})]
    assert [*warned, *warnings[0]] == ["Mind the gap."] and warnings[1] == []


def test_warnings_that_older_ansible_keeps_in_the_process_are_cleared(monkeypatch):
    monkeypatch.setattr(in_process, "warnings", SimpleNamespace(_global_warnings=["Mind the gap."]))
    run_in_this_process(BASE)
    assert in_process.warnings._global_warnings == []


def test_module_in_ansibles_process_shows_progress_at_once_and_hides_other_output(capsys):
    lines = []

    def print_and_show(module, call):
        print("noise")
        call.show("at work")
        return {"seen": list(lines)}

    assert in_process.run_in_process(Module({}, print_and_show), {}, lines.append)["seen"] == ["at work"]
    assert capsys.readouterr().out == ""


def test_temporary_files_of_a_module_in_ansibles_process_are_deleted():
    """Ansible's workers skip Python's exit handlers."""

    def leave_a_temporary_file(module, _call):
        Path(module.tmpdir, "x").write_text("")
        return {"where": module.tmpdir}

    assert not Path(in_process.run_in_process(Module({}, leave_a_temporary_file), {}, print)["where"]).exists()


# ---- what the process has in common with other tasks


@pytest.mark.parametrize("failure", [None, RuntimeError, SystemExit])
def test_environment_and_directory_are_restored_after_the_task(tmp_path, monkeypatch, failure):
    monkeypatch.setenv("KEPT", "before")
    before = dict(os.environ), os.getcwd()
    expectation = pytest.raises(failure) if failure else nullcontext()
    with expectation, in_process.use_temporary_environment({"KEPT": "now", "NEW": 1}):
        assert (os.environ["KEPT"], os.environ["NEW"]) == ("now", "1")
        os.environ["MORE"] = "left by the module"
        os.chdir(tmp_path)
        if failure:
            raise failure
    assert (dict(os.environ), os.getcwd()) == before


class Text(str):
    """A subclass of str, like the texts of templates and vaults."""

    def __str__(self):  # pylint: disable=invalid-str-returned
        return self


class Number(int):
    """A subclass of int, like tagged values."""


def test_module_arguments_are_converted_to_plain_types():
    given = {Text("a"): [Text("b"), (Number(3), 1.5, True, None)], 1: datetime.date(2026, 11, 23), "c": {"d"}}
    found = in_process.to_json_types(given)
    assert found == {"a": ["b", [3, 1.5, True, None]], "1": "2026-11-23", "c": ["d"]}
    text, (number, *_rest) = found["a"]
    assert {type(key) for key in found} == {str} and type(text) is str and type(number) is int  # pylint: disable=unidiomatic-typecheck


@pytest.mark.exhaustive
def test_failed_task_shows_its_log_from_any_process_unless_it_has_no_log(tmp_path):
    (tmp_path / "python").write_text(f'#!/bin/sh\nexec "{sys.executable}" "$@"\n')
    (tmp_path / "python").chmod(0o755)
    pythons = {"inside": sys.executable, "apart": str(tmp_path / "python")}
    hosts = {name + end: {"ansible_python_interpreter": pythons[name]} for name in pythons for end in ("", "-hidden")}
    (tmp_path / "hosts.yml").write_text(json.dumps({"all": {"hosts": hosts}}))
    with socket.socket() as refusing:
        refusing.bind(("127.0.0.1", 0))
        server = f"http://127.0.0.1:{refusing.getsockname()[1]}"
        arguments = {"name": "kw", "namespace": "db", "query": "SELECT 1", "host": server}
        task = {"kaiwudb.kubernetes.kaiwudb_sql": arguments, "no_log": "{{ 'hidden' in inventory_hostname }}"}
        (tmp_path / "play.yml").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": [task]}]))
        callback = {"ANSIBLE_STDOUT_CALLBACK": "kaiwudb.kubernetes.plain"}
        output = run_playbook(tmp_path, "play.yml", "-ihosts.yml", "-clocal", "-vvv", **callback).stdout
    for line in (r"list /api\S+: KubeError ConnectionFailed \(", "retry after KubeError"):
        assert set(re.findall(rf"<(\S+)> \S+ {line}", output)) == set(pythons)
    assert "<apart> runs in Ansible's own process" not in output
    assert "kaiwudb_log" not in output
