# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The countdown of a falling number: rate, time left and stalls, also across calls and runs."""

import json

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.countdown import (
    REPORT_INTERVAL,
    Countdown,
)

THEN = 1.7e9


def countdown_after(readings, run="r1", known=None):
    """Return the countdown after these readings (count, seconds since THEN), and its message for each one."""
    progress = Countdown("replicas", run, known)
    return progress, [progress.record_count_and_format_progress(left, THEN + seconds) for left, seconds in readings]


def test_countdown_reports_rate_and_time_left_from_its_second_reading_on():
    progress, messages = countdown_after([(341, 0), (241, 50), (120, 100)])
    assert messages == [
        "341 of 341 replicas left",
        "241 of 341 replicas left   2.0/s   about 2 min left",
        "120 of 341 replicas left   2.2/s   about 54 s left",
    ]
    assert progress.items_per_second == pytest.approx(2.21) and progress.to_module_result()["per_second"] == 2.21


def test_countdown_reports_fast_progress_at_intervals_and_at_its_end():
    seconds = (0, 1, 2, REPORT_INTERVAL - 0.1, REPORT_INTERVAL, REPORT_INTERVAL + 1, REPORT_INTERVAL + 2)
    progress, messages = countdown_after(list(zip((20, 19, 18, 17, 16, 1, 0), seconds, strict=True)))
    assert [bool(line) for line in messages] == [True, False, False, False, True, False, True]
    assert countdown_after([(20, 0), (19, 3)])[0].seconds_without_progress(THEN + 4) == 1.0
    assert messages[-1] == "0 of 20 replicas left" and progress.items_per_second == 20 / seconds[-1]


def test_rising_count_resets_the_stall_time_and_gives_a_rate_of_zero():
    """The count rises when ranges split while a node leaves."""
    progress, messages = countdown_after([(10, 0), (14, 20)])
    assert messages[1] == "14 of 14 replicas left" and progress.items_per_second == 0.0
    assert progress.seconds_without_progress(THEN + 21) == 1.0
    progress.record_count_and_format_progress(7, THEN + 40)
    assert progress.progress_text == "7 of 14 replicas left   0.1/s   about 2 min left"


def test_rate_of_a_countdown_is_calculated_over_at_least_one_second():
    progress, _messages = countdown_after([(100, 0), (90, 0.001)])
    assert progress.items_per_second == 10.0


# ---- several calls of one run


def test_countdown_of_the_next_call_continues_from_that_of_the_previous_one():
    first, _messages = countdown_after([(341, 0), (241, 50)])
    saved = first.state_for_journal()
    first.record_count_and_format_progress(200, THEN + 60)  # a later reading does not change what was saved
    second = Countdown("replicas", "r1", saved)
    assert second.record_count_and_format_progress(241, THEN + 80) == ""
    assert second.seconds_without_progress(THEN + 80) == 30.0
    assert (
        second.record_count_and_format_progress(141, THEN + 100) == "141 of 341 replicas left   2.0/s   about 70 s left"
    )
    assert second.to_module_result()["replicas_at_start"] == 341


# ---- several runs


@pytest.mark.parametrize("ahead", [-400.0, 400.0])
def test_clock_difference_between_two_runs_causes_no_stall(ahead):
    """A run is killed, and the next one starts on a machine whose clock is ahead or behind."""
    first, _messages = countdown_after([(341, 0), (241, 50)], run="r1")
    second = Countdown("replicas", "r2", first.state_for_journal())
    assert second.record_count_and_format_progress(241, THEN + ahead) == "241 of 341 replicas left"
    assert second.seconds_without_progress(THEN + ahead) == 0.0 and second.items_per_second == 0.0
    assert second.seconds_without_progress(THEN + ahead + 299) == 299.0
    second.record_count_and_format_progress(231, THEN + ahead + 300)
    assert second.items_per_second == pytest.approx(10 / 300)
    assert second.to_module_result() == {"replicas_left": 231, "replicas_at_start": 341, "per_second": 0.03}


def test_countdown_finds_a_stall_across_several_short_runs():
    """Each run watches for a minute, on a machine with a different clock and hours after the last one.

    The count never changes.
    """
    known = {}
    for run, began in (("r1", 0.0), ("r2", -5e6), ("r3", 4e4), ("r4", 9e4), ("r5", 10.0)):
        progress, _messages = countdown_after([(7, began), (7, began + 60)], run=run, known=known)
        assert progress.items_per_second == 0.0
        known = json.loads(json.dumps(progress.state_for_journal()))
    assert progress.seconds_without_progress(THEN + 70) == 300.0
    later, _messages = countdown_after([(7, 0), (6, 1)], run="r6", known=known)
    assert later.seconds_without_progress(THEN + 1) == 0.0
    moved, _messages = countdown_after([(6, 0)], run="r6", known=known)
    assert moved.seconds_without_progress(THEN) == 0.0


def test_time_without_progress_restarts_from_zero_after_a_reported_stall():
    first, _messages = countdown_after([(7, 0), (7, 300)])
    first.reset_stall_time_for_next_run()
    second, _messages = countdown_after([(7, 0)], run="r2", known=first.state_for_journal())
    assert second.seconds_without_progress(THEN) == 0.0


@pytest.mark.parametrize(
    "known",
    [
        *(None, {}, {"node": 4}, {"run": "r1"}, {"run": "r0", "moved": 5.0, "since": 1.0, "from": 99}),
        *({"run": "r0", "left": 7, "first": 7, "still": nonsense} for nonsense in ("x", None, -5.0, float("nan"))),
    ],
)
def test_countdown_starts_from_zero_without_valid_saved_state(known):
    progress, messages = countdown_after([(7, 0)], known=known)
    assert messages == ["7 of 7 replicas left"] and progress.seconds_without_progress(THEN + 3) == 3.0
