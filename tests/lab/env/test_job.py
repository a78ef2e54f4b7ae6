# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""``make test`` counts every failure."""

import pytest
import workspace
from job import FAILED, Job


@pytest.mark.parametrize("body", ["assert False", "1 +", "import os; os._exit(1)", "import time; time.sleep(60)"])
def test_stage_fails_if_a_test_fails_is_broken_crashes_or_hangs(tmp_path, monkeypatch, body):
    monkeypatch.setattr(workspace, "LOGS", tmp_path)
    (tmp_path / "test_it.py").write_text(f"def test_it():\n    {body}\n")
    job = Job("trial")
    job.pytest(tmp_path / "test_it.py", seconds=3 if "sleep" in body else 60)
    assert job.count(FAILED)
