# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A variable that is misspelt or has an undefined template never counts as "not given" in silence.

Ansible itself runs the playbooks. Their kubeconfig does not exist, so a run that is not refused ends there.
"""

import re

import pytest
import yaml

from tests.support.ansible_playbook import run_playbook

UNDEFINED = "{{ nowhere }}"
BASE = {"kaiwudb_namespace": "db", "kaiwudb_kubeconfig": "missing-kubeconfig", "kaiwudb_size_devices": 10}


def play(folder, playbook, hosts, *arguments):
    """Run a playbook of the collection for these hosts with their variables, and return what it prints."""
    (folder / "hosts.yml").write_text(yaml.safe_dump({"kaiwudb": {"vars": BASE, "hosts": hosts}}))
    done = run_playbook(folder, "-i", "hosts.yml", f"kaiwudb.kubernetes.{playbook}", *arguments)
    return done.stdout + " ".join(done.stderr.split())  # ansible-core before 2.19 wraps its warnings


def find_row(output, host):
    return next(line for line in output.splitlines() if line.split()[:2] == [host, "deploy"])


CASES = {
    "context": ({"kaiwudb_context": UNDEFINED}, "undefined_variable"),
    "name": ({"kaiwudb_name": UNDEFINED}, "undefined_variable"),
    "security": ({"kaiwudb_network_policy": UNDEFINED}, "undefined_variable"),
    "users": (
        {"kaiwudb_users": "{{ team }}", "team": [{"name": "a", "password": "hunter2"}, {"password": UNDEFINED}]},
        "undefined_variable",
    ),
    "scheduled": ({"kaiwudb_backup_schedule": "daily", "kaiwudb_backup_keep": UNDEFINED}, "undefined_variable"),
    "strict": ({"kaiwudb_cpu": UNDEFINED, "kaiwudb_strict": True}, "undefined_variable"),
    "misspelt": ({"kaiwudb_contxt": "far"}, "unknown_variable"),
    "prefix": ({"kaiwdb_grants": [], "kubedb_name": "a", "KAIWUDB_HOST": "b", "kaiwudb_strict": True}, ""),
    "harmless": ({"kaiwudb_memory": UNDEFINED}, ""),
    "omitted": ({"kaiwudb_context": "{{ nowhere | default(omit) }}"}, ""),
    "unused": ({"kaiwudb_backup_location": UNDEFINED, "kaiwudb_wave_query": UNDEFINED}, ""),
    "own": ({"kaiwudb_user": "app", "kaiwudb_users": ["{{ kaiwudb_user }}"]}, ""),
}


def test_deploy_stops_only_for_essential_variables_and_names_them(tmp_path):
    output = play(tmp_path, "deploy", {host: variables for host, (variables, _reason) in CASES.items()})
    reasons = {host: find_row(output, host).split()[-1] for host in CASES}
    refused = {host: reason if reason.endswith("_variable") else "" for host, reason in reasons.items()}
    assert refused == {host: reason for host, (_variables, reason) in CASES.items()}
    for name in ("context", "name", "users", "backup_keep", "memory"):
        assert f"kaiwudb_{name} has no value, because 'nowhere' is undefined" in output
    assert "kaiwudb_contxt has no effect; did you mean kaiwudb_context?" in output
    assert "kaiwdb_grants has no effect; did you mean kaiwudb_grants?" in output
    assert "hunter2" not in output


@pytest.mark.exhaustive
def test_variable_with_a_default_in_the_playbook_is_checked_too(tmp_path):
    output = play(tmp_path, "backup", {"db": {"kaiwudb_backup_databases": UNDEFINED}})
    assert "kaiwudb_backup_databases has no value, because 'nowhere' is undefined" in output


@pytest.mark.exhaustive
def test_rollout_does_not_begin_with_a_misspelt_freeze(tmp_path):
    output = play(tmp_path, "rollout", {"db": {"kaiwudb_freez": "Fri 16:00-24:00"}})
    assert "kaiwudb_freez has no effect; did you mean kaiwudb_freeze?" in output
    assert "in waves" not in output


@pytest.mark.parametrize(("strict", "has_proposal"), [("false", True), ("true", False)])
@pytest.mark.exhaustive
def test_size_reports_a_misspelt_variable(tmp_path, strict, has_proposal):
    variables = f"kaiwudb_size_devices=3000 kaiwudb_size_value=10 kaiwudb_strict={strict}"
    output = play(tmp_path, "size", {"db": {}}, "-e", variables)
    assert "did you mean kaiwudb_size_values?" in output
    assert ("kaiwudb_storage_size:" in output) is has_proposal


@pytest.mark.exhaustive
def test_state_that_deploy_does_not_follow_is_named_and_stops_the_run_if_it_is_on_the_command_line(tmp_path):
    assert "only the role cluster follows it; it is ignored" in play(
        tmp_path, "deploy", {"a": {"kaiwudb_state": "absent"}}
    )
    assert "invalid_option" in find_row(play(tmp_path, "deploy", {"a": {}}, "-e", "kaiwudb_state=stopped"), "a")


@pytest.mark.exhaustive
def test_every_cluster_gets_its_turn_if_all_may_fail(tmp_path):
    """Ansible alone would end the run at the first batch that fails as a whole."""
    output = play(tmp_path, "deploy", {"a": {}, "b": {}}, "-e", "kaiwudb_serial=1 kaiwudb_max_fail_percentage=100")
    assert "failed" in find_row(output, "b")


@pytest.mark.parametrize("playbook", ["verify_backup", "recover_table"])
@pytest.mark.parametrize(("percentage", "failed"), [(100, ["a", "b"]), (0, ["a"])])
@pytest.mark.exhaustive
def test_playbooks_that_need_room_go_on_one_by_one_and_still_fail(tmp_path, playbook, percentage, failed):
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump({"kaiwudb": {"vars": BASE, "hosts": {"a": {}, "b": {}}}}))
    variables = f"kaiwudb_serial=1 kaiwudb_max_fail_percentage={percentage} kaiwudb_table=shop.orders"
    done = run_playbook(tmp_path, "-i", "hosts.yml", f"kaiwudb.kubernetes.{playbook}", "-e", variables)
    assert done.returncode == 2
    assert re.findall(r"(?m)^(\w) +: ok=.* failed=[1-9]", done.stdout) == failed


@pytest.mark.exhaustive
def test_scale_without_a_number_has_a_reason_code(tmp_path):
    assert '"reason": "invalid_option"' in play(tmp_path, "scale", {"a": {}})
