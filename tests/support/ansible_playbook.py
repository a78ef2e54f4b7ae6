# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Runs playbooks with Ansible itself."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path


def run_playbook(folder: Path, *arguments: str, pipe: str = "", **environment: str) -> subprocess.CompletedProcess[str]:
    """Run `ansible-playbook` in a folder, and return its exit status and output.

    Args:
        pipe: What the shell does with the output, such as `| head -1`.
    """
    command = [str(Path(sys.executable).with_name("ansible-playbook")), *arguments]
    defaults = {"ANSIBLE_NOCOLOR": "1", "COLUMNS": "1000", "ANSIBLE_HOST_PATTERN_MISMATCH": "warning"}
    return subprocess.run(
        ["bash", "-c", f'"$@" {pipe}', "bash", *command],
        cwd=folder, env={**os.environ, **defaults, **environment}, capture_output=True, text=True, timeout=120, check=False,
    )  # fmt: skip
