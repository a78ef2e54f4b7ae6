# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A failure is one line in the collection's playbooks, and a complete result for programs and plays of users."""

import json

import pytest

from tests.support.ansible_playbook import run_playbook

ARGUMENTS = ("-i", "orders,", "-e", "kaiwudb_namespace=db kaiwudb_confirm=billing")
OWN_PLAY = """
- hosts: all
  connection: local
  gather_facts: false
  vars: {ansible_python_interpreter: "{{ ansible_playbook_python }}"}
  roles: [kaiwudb.kubernetes.remove]
"""


@pytest.mark.exhaustive
def test_playbook_prints_its_failure_once_and_keeps_it_for_the_next_job(tmp_path):
    done = run_playbook(
        tmp_path, *ARGUMENTS, "kaiwudb.kubernetes.remove", ANSIBLE_SHOW_CUSTOM_STATS="1", JOB_ID="1", INVENTORY_ID="1"
    )
    output = done.stdout + done.stderr
    (line,) = (line for line in output.splitlines() if "kaiwudb_confirm: " in line)
    assert json.loads(line.removeprefix("fatal: [orders]: FAILED! => ")).keys() == {"changed", "msg", "reason"}
    assert "Origin:" not in output
    assert json.loads(done.stdout.partition("RUN:")[2]) == {
        "kaiwudb_job": {
            "changed": [],
            "failed": ["orders"],
            "reasons": {"orders": "invalid_option"},
            "unfinished": [],
            "files": {},
        }
    }


@pytest.mark.parametrize("playbook", [("-v", "kaiwudb.kubernetes.remove"), ("own.yml",)])
@pytest.mark.exhaustive
def test_result_is_complete_with_v_and_in_a_play_of_the_user(tmp_path, playbook):
    (tmp_path / "own.yml").write_text(OWN_PLAY)
    assert '"resumable": false' in run_playbook(tmp_path, *ARGUMENTS, *playbook).stdout


@pytest.mark.exhaustive
def test_playbook_backups_shows_its_table_although_it_fails(tmp_path):
    variables = f"kaiwudb_backup_location={tmp_path} kaiwudb_backup_max_age=1h kaiwudb_kubeconfig={tmp_path}/missing"
    done = run_playbook(tmp_path, *ARGUMENTS, "-e", variables, "kaiwudb.kubernetes.backups")
    assert "backup_too_old" in done.stdout
    assert f"orders    backups in {tmp_path}" in done.stdout
