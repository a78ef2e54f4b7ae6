# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""``make test`` counts every failure."""

import time

import pytest

from tests.lab.runner import workspace
from tests.lab.runner.job import FAILED, SKIPPED, Check, Job
from tests.lab.runner.run import print_report


@pytest.mark.parametrize("body", ["assert False", "1 +", "import os; os._exit(1)", "import time; time.sleep(60)"])
def test_stage_fails_if_a_test_fails_is_broken_crashes_or_hangs(tmp_path, monkeypatch, body):
    monkeypatch.setattr(workspace, "LOGS", tmp_path)
    (tmp_path / "test_it.py").write_text(f"def test_it():\n    {body}\n")
    job = Job("trial")
    job.pytest(tmp_path / "test_it.py", seconds=3 if "sleep" in body else 60)
    assert job.count(FAILED)


STUCK = """
import signal, time, pytest
def test_right(): pass
def test_skipped(): pytest.skip("no moon")
def test_wrong():
    print("what the pod said")
    assert 6 * 7 == 41
def test_stuck():
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    time.sleep(600)
"""


@pytest.mark.parametrize("workers", [0, 1])
def test_stage_that_times_out_keeps_its_counts_and_the_texts_of_its_failures(tmp_path, monkeypatch, workers):
    monkeypatch.setattr(workspace, "LOGS", tmp_path)
    monkeypatch.setattr(workspace, "GRACE", 0)
    (tmp_path / "test_it.py").write_text(STUCK)
    job = Job("trial")
    job.pytest(tmp_path / "test_it.py", "-n", workers, seconds=30)
    assert [(check.outcome, check.why) for check in job.checks[:3]] == [
        ("passed", ""),
        ("skipped", "no moon"),
        ("failed", "assert (6 * 7) == 41"),
    ]
    assert "it took too long" in job.checks[3].why
    assert ">       assert 6 * 7 == 41" in job.log.read_text()
    assert "what the pod said" in job.log.read_text()


def test_test_that_outlasts_the_time_for_a_change_is_named_and_earlier_failures_count(tmp_path, monkeypatch):
    monkeypatch.setattr(workspace, "LOGS", tmp_path)
    monkeypatch.setattr(workspace, "GRACE", 0)
    (tmp_path / "test_it.py").write_text(STUCK)
    job = Job("trial", end=time.monotonic() + 30)
    job.pytest(tmp_path / "test_it.py", from_source=True, seconds=30)
    assert [check.outcome for check in job.checks] == ["passed", "skipped", "failed", "skipped"]
    assert job.checks[3].name.endswith("::test_stuck")
    assert job.checks[3].why.startswith("begun, but unfinished")


def test_report_sums_up_skipped_tests_and_names_failed_ones_last(capsys):
    job = Job("part")
    job.checks = [Check("a.py::x", FAILED, "wrong"), *(Check(f"b.py::{name}", SKIPPED, "no cluster") for name in "yz")]
    print_report([job], 1, may_use_cluster=False)
    assert capsys.readouterr().out.startswith("SKIPPED part: 2 of b.py (no cluster)\nFAILED  part: a.py::x (wrong)\n")
