# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Results of the engine's commands, as the real database gave them."""

from __future__ import annotations

import re

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult

from tests import REPO

COMMANDS = REPO / "tests/integration/database/recordings/commands"


def read_recorded_result(name: str) -> ExecResult:
    """Return the result of a recorded command of the engine."""
    text = (COMMANDS / f"{name}.txt").read_text()
    match = re.fullmatch(r"\$ .*?\n# exit code (\d+)\n# stdout\n(.*?)# stderr\n?(.*)", text, re.DOTALL)
    assert match, name
    return ExecResult(int(match[1]), match[2], match[3])
