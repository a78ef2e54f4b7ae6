# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Work in several threads."""

import threading
from contextlib import contextmanager, nullcontext

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.parallel import TaskQueue, run_parallel


def run_queue(queue, thread_count, run_task, report_progress=lambda: None):
    queue.run(thread_count, lambda _number: nullcontext(run_task), report_progress)


def test_task_queue_runs_added_tasks_and_stops_at_the_first_failure():
    done, queue = [], TaskQueue([3])

    def count_down(number):
        done.append(number)
        if number:
            queue.add_first(number - 1)

    run_queue(queue, 4, count_down)
    assert done == [3, 2, 1, 0] and queue.ended.is_set()
    with pytest.raises(ValueError, match="first"):
        run_queue(TaskQueue(["first", "second"]), 1, int)


def test_run_parallel_starts_all_calls_together_and_keeps_their_order():
    both = threading.Barrier(2, timeout=10)

    def wait_for_other_thread(number):
        both.wait()
        return number * 10

    assert list(run_parallel(wait_for_other_thread, [2, 1]).items()) == [(2, 20), (1, 10)]
    assert run_parallel(wait_for_other_thread, []) == {}


def test_task_queue_reports_progress_while_tasks_run_in_daemon_threads():
    reported, daemons = threading.Event(), []

    def repeat_until_reported(attempts_left):
        daemons.append(threading.current_thread().daemon)
        if attempts_left and not reported.wait(0.001):
            queue.add_first(attempts_left - 1)

    queue = TaskQueue([2000])
    run_queue(queue, 1, repeat_until_reported, reported.set)
    assert reported.is_set() and all(daemons)


def test_failure_of_a_task_tells_running_tasks_to_end():
    were_told = []

    def wait_or_fail(must_fail):
        if must_fail:
            raise ValueError
        were_told.append(queue.ended.wait(2))

    queue = TaskQueue([False, True])
    with pytest.raises(ValueError):
        run_queue(queue, 2, wait_or_fail)
    assert were_told == [True]


def test_added_task_starts_in_an_idle_thread_while_its_parent_runs():
    both = threading.Barrier(2, timeout=2)

    def meet_added_task(is_parent):
        if is_parent:
            threading.Event().wait(0.01)  # lets the other thread become idle
            queue.add_first(False)
        both.wait()

    queue = TaskQueue([True])
    run_queue(queue, 2, meet_added_task)


def test_task_queue_does_not_spin_while_a_worker_closes():
    reports = []

    @contextmanager
    def open_worker(_number):
        yield str
        threading.Event().wait(0.05)  # the time that a session takes to close

    TaskQueue([1]).run(1, open_worker, lambda: reports.append(None))
    assert len(reports) < 20
