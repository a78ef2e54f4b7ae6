# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The pods' start script, in a real shell."""

import os
import re
import subprocess

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import start_command
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.start_script import (
    CERTIFICATES_LATE,
    Preparation,
    build_reload_command,
    wrap_in_start_script,
)

from tests.support.start_scripts import list_preparations

SYNC_FAKES = """
sleep() { [ "$1" != 3600 ]; }
find() { echo table; }
sync() { echo "$@" >> synced; exit; }
"""


def run_script(folder, fakes, **preparation):
    """Run the script with these functions in place of programs. Wait for its loops instead of starting the database."""
    command = wrap_in_start_script(["./kwbase"], Preparation(store="store", sql_port=5, **preparation))
    command[2] = fakes + command[2].replace('exec "$@"', "wait")
    return subprocess.run(command, cwd=folder, check=False, timeout=60, capture_output=True, text=True)


def run_beside_database(folder, database):
    """Run the script beside a database that is this shell command, and return the pod's log."""
    (folder / "kwbase").write_text(f'#!/bin/sh\necho "$@" >> calls; {database}\n')
    (folder / "kwbase").chmod(0o700)
    return run_script(folder, f"{SYNC_FAKES}cp() {{ :; }}\n", is_secure=True, syncs_store=True).stderr


def answer(folder, answers):
    (folder / "answers").write_text("\n".join(answers))
    return run_beside_database(folder, 'sed -n "$(wc -l < calls)p" answers')


@pytest.mark.parametrize("answers", [["cannot dial", "UPDATE 1", "UPDATE 0"], ["SQLSTATE: 42P01"]])
def test_script_touches_the_setting_until_the_node_has_it_and_then_syncs(tmp_path, answers):
    assert answer(tmp_path, answers) == ""
    called = (tmp_path / "calls").read_text().splitlines()
    assert len(called) == len(answers)
    assert called[0].startswith('sql --certs-dir=/kaiwudb/certs --host=localhost:5 -e UPDATE system.settings SET "last')
    assert (tmp_path / "synced").read_text() == "-f store\n" * 2


def test_lasting_failure_is_logged_once_with_its_cause(tmp_path):
    warning, cause = answer(tmp_path, [*["no such host"] * 50, "UPDATE 0"]).splitlines()
    assert "ts.wal.wal_level is still not in force" in warning
    assert cause == "no such host"


def test_new_tables_are_synced_while_the_statement_fails(tmp_path):
    run_beside_database(tmp_path, "[ -e synced ] && echo UPDATE 0")
    assert (tmp_path / "synced").exists()


def test_old_log_files_of_time_series_are_deleted(tmp_path):
    logs = tmp_path / "store" / "logs"
    logs.mkdir(parents=True)
    for age, size in enumerate((30, 60, 20, 1)):
        for name in (f"TsEngine.2026-12-0{age}.log", f"kwbase.{age}.log"):
            with (logs / name).open("wb") as file:
                file.truncate(size * 10**6)
            os.utime(logs / name, (10**9 - age, 10**9 - age))
    (logs / "TsEngine.log").symlink_to("TsEngine.2026-12-00.log")
    done = run_script(tmp_path, "sleep() { mkdir only_once; }\n", adds_locality=True)
    assert (done.returncode, done.stdout, done.stderr) == (0, "", "")
    kept = sorted(path.name for path in logs.glob("TsEngine.*"))
    assert kept == ["TsEngine.2026-12-00.log", "TsEngine.2026-12-01.log", "TsEngine.log"]
    assert len(list(logs.glob("kwbase*"))) == 4


def test_pod_ends_if_it_cannot_copy_its_certificates(tmp_path):
    assert run_script(tmp_path, "cp() { false; }\n", is_secure=True).returncode == 1


@pytest.mark.parametrize(("mounted", "code", "output"), [("new", 0, "0077\n-HUP 1\n"), ("old", CERTIFICATES_LATE, "")])
def test_reload_copies_only_the_expected_certificates(mounted, code, output):
    command = build_reload_command({"ca.crt": "new"})
    fakes = f'cat() {{ printf {mounted}; }}\ncp() {{ umask; }}\nsignal() {{ echo "$@"; }}\n'
    command[2] = fakes + command[2].replace("kill", "signal")
    done = subprocess.run(command, check=False, timeout=60, capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (code, output)


def test_no_script_hides_the_start_command():
    for preparation in list_preparations():
        plain = ["/kwbase", "start", "--certs-dir=/kaiwudb/certs" if preparation.is_secure else "--insecure"]
        container = {"command": wrap_in_start_script(plain, preparation)}
        for parse in (start_command.parse_start_command, start_command.parse_start_settings):
            assert parse(container) == parse({"command": plain})
        assert start_command.has_sync_script(container) is preparation.syncs_store


def test_scripts_have_one_command_on_a_line_and_nothing_that_kubernetes_replaces():
    for preparation in list_preparations():
        script = wrap_in_start_script(["/kwbase"], preparation)[2]
        assert not re.search(r";(?! (then|do)\n)|& (?!has_data)|\$\$|\$\(\w+\)", script)
