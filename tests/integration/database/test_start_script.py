# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""ShellCheck accepts each variant of the script that starts the database."""

import subprocess

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import start_script

from tests.support.start_scripts import list_preparations

pytestmark = [pytest.mark.subjects("upgrades"), pytest.mark.needs("shellcheck"), pytest.mark.part("conformance")]


def test_shellcheck_finds_nothing_in_any_variant(tmp_path):
    commands = [start_script.wrap_in_start_script(["/kwbase"], item) for item in list_preparations()]
    scripts = {command[2] for command in (*commands, start_script.build_reload_command({}))}
    for number, script in enumerate(sorted(scripts)):
        (tmp_path / f"{number}.sh").write_text(script)
    command = ["shellcheck", "--norc", "--shell=sh", *tmp_path.iterdir()]
    done = subprocess.run(command, check=False, timeout=120, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
