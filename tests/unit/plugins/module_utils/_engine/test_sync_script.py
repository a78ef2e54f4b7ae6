# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The part of the pods' start script that keeps the durability in force, in a real shell."""

import subprocess

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import start_command

from tests.support.cluster.factories import spec, statefulset

FAKES = 'sleep() { :; }; find() { echo table; }; sync() { echo "$@" >> synced; exit; }; '


def run_script(folder, database):
    """Run the script beside a database that is this shell command, and return the pod's log."""
    (folder / "kwbase").write_text(f'#!/bin/sh\necho "$@" >> calls; {database}\n')
    (folder / "kwbase").chmod(0o700)
    script = start_command.build_sync_script(store="/store", sql_port=5, certs_dir="/certs")
    argv = ["sh", "-c", f"{FAKES}{script} wait", "sh", "./kwbase"]
    return subprocess.run(argv, cwd=folder, check=True, timeout=60, capture_output=True, text=True).stderr


def answer(folder, answers):
    (folder / "answers").write_text("\n".join(answers))
    return run_script(folder, 'sed -n "$(wc -l < calls)p" answers')


@pytest.mark.parametrize("answers", [["cannot dial", "UPDATE 1", "UPDATE 0"], ["SQLSTATE: 42P01"]])
def test_script_touches_the_setting_until_the_node_has_it_and_then_syncs(tmp_path, answers):
    assert answer(tmp_path, answers) == ""
    called = (tmp_path / "calls").read_text().splitlines()
    assert len(called) == len(answers)
    assert called[0].startswith('sql --certs-dir=/certs --host=localhost:5 -e UPDATE system.settings SET "lastUpdated"')
    assert (tmp_path / "synced").read_text() == "-f /store\n" * 2


def test_lasting_failure_is_logged_once_with_its_cause(tmp_path):
    warning, cause = answer(tmp_path, [*["no such host"] * 50, "UPDATE 0"]).splitlines()
    assert "ts.wal.wal_level is still not in force" in warning
    assert cause == "no such host"


def test_new_tables_are_synced_while_the_statement_fails(tmp_path):
    run_script(tmp_path, "[ -e synced ] && echo UPDATE 0")
    assert (tmp_path / "synced").exists()


@pytest.mark.parametrize("security", ["insecure", "generated"])
def test_start_script_does_not_hide_the_start_command(security):
    synced, fast = (
        statefulset(spec(security=security, durability=value))["spec"]["template"]["spec"]["containers"][0]
        for value in ("sync", "fast")
    )
    assert start_command.parse_start_settings(synced) == start_command.parse_start_settings(fast)
    assert start_command.parse_start_command(synced) == start_command.parse_start_command(fast)
