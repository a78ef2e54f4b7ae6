# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Text that the collection prints in Ansible's output."""

import json

import pytest

from tests.support.ansible_playbook import run_playbook

PLAY = """
- hosts: all
  connection: local
  gather_facts: false
  tasks:
    - name: Show it
      kaiwudb.kubernetes.kaiwudb_show:
        lines: ["  a 'quoted', \\"word\\"", 订单]
    - name: End
      kaiwudb.kubernetes.kaiwudb_show:
        failure: "{{ 'so it is' if inventory_hostname == 'b' else '' }}"
"""
CALLBACK = """
import json
from ansible.plugins.callback import CallbackBase
class CallbackModule(CallbackBase):
    CALLBACK_VERSION, CALLBACK_TYPE, CALLBACK_NAME = 2.0, "stdout", "json"
    def v2_playbook_on_stats(self, stats):
        print(json.dumps({"failures": stats.failures}))
"""


def play(tmp_path, pipe="", **environment):
    (tmp_path / "play.yml").write_text(PLAY, encoding="utf-8")
    return run_playbook(tmp_path, "-i", "a,b,", "play.yml", pipe=pipe, **environment)


def test_kaiwudb_show_prints_lines_unchanged_and_failures_once(tmp_path):
    done = play(tmp_path)
    assert "\n  a 'quoted', \"word\"\n订单\n" in done.stdout, done.stdout + done.stderr
    assert done.returncode == 2 and (done.stdout + done.stderr).count("so it is") == 1


@pytest.mark.exhaustive
def test_progress_lines_do_not_break_json_output(tmp_path):
    (tmp_path / "json.py").write_text(CALLBACK)
    done = play(tmp_path, ANSIBLE_STDOUT_CALLBACK="json", ANSIBLE_CALLBACK_PLUGINS=str(tmp_path))
    assert json.loads(done.stdout) == {"failures": {"b": 1}}, done.stdout
    assert "订单" in done.stderr


@pytest.mark.parametrize("pipe", ["| head -1", "| true"])
@pytest.mark.exhaustive
def test_closed_output_does_not_block_ansible(tmp_path, pipe):
    play(tmp_path, pipe)  # TimeoutExpired, if it waited


@pytest.mark.exhaustive
def test_plain_callback_prints_a_failure_once(tmp_path):
    done = play(tmp_path, ANSIBLE_STDOUT_CALLBACK="kaiwudb.kubernetes.plain")
    said = [line for line in (done.stdout + done.stderr).splitlines() if "so it is" in line]
    assert said == ["fatal: [b]: so it is"] and done.returncode == 2, done.stdout + done.stderr


@pytest.mark.exhaustive
def test_plain_callback_prints_the_whole_result_with_v(tmp_path):
    done = play(tmp_path, ANSIBLE_STDOUT_CALLBACK="kaiwudb.kubernetes.plain", ANSIBLE_VERBOSITY="1")
    assert '"msg": "so it is"' in done.stdout
