# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Work in several threads."""

import threading
from contextlib import nullcontext

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.parallel import TaskQueue, run_parallel


def test_task_queue_runs_added_tasks_and_stops_at_the_first_failure():
    done = []
    queue = TaskQueue([3])

    def count_down(number):
        done.append(number)
        if number:
            queue.add_first(number - 1)

    queue.run(4, lambda _number: nullcontext(count_down), lambda: None)
    assert done == [3, 2, 1, 0] and queue.ended.is_set()

    def fail(number):
        raise ValueError(number)

    with pytest.raises(ValueError, match="1"):
        TaskQueue([1, 2, 3]).run(1, lambda _number: nullcontext(fail), lambda: None)


def test_run_parallel_starts_all_calls_together_and_keeps_their_order():
    both = threading.Barrier(2, timeout=10)

    def wait_for_other_thread(number):
        both.wait()
        return number * 10

    assert (
        list(run_parallel(wait_for_other_thread, [2, 1]).items()) == [(2, 20), (1, 10)]
        and run_parallel(wait_for_other_thread, []) == {}
    )


def test_task_queue_reports_progress_while_tasks_run_in_daemon_threads():
    reported, daemons = threading.Event(), list[bool]()

    def repeat_until_reported(attempts_left):
        daemons.append(threading.current_thread().daemon)
        if attempts_left and not reported.wait(0.001):
            queue.add_first(attempts_left - 1)

    queue = TaskQueue([2000])
    queue.run(1, lambda _number: nullcontext(repeat_until_reported), reported.set)
    assert reported.is_set() and all(daemons)


def test_failure_of_a_task_tells_running_tasks_to_end():
    were_told = []

    def wait_or_fail(must_fail):
        if must_fail:
            raise ValueError
        were_told.append(queue.ended.wait(2))

    queue = TaskQueue([False, True])
    with pytest.raises(ValueError):
        queue.run(2, lambda _number: nullcontext(wait_or_fail), lambda: None)
    assert were_told == [True]


def test_added_task_starts_in_an_idle_thread_while_its_parent_runs():
    both = threading.Barrier(2, timeout=2)

    def meet_added_task(is_parent):
        if is_parent:
            threading.Event().wait(0.01)  # lets the other thread become idle
            queue.add_first(False)
        both.wait()

    queue = TaskQueue([True])
    queue.run(2, lambda _number: nullcontext(meet_added_task), lambda: None)
