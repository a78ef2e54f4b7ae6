# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Work queues that several threads share."""

from __future__ import annotations

import threading
import typing as t
from collections import deque
from contextlib import AbstractContextManager, nullcontext
from itertools import islice

T = t.TypeVar("T")
V = t.TypeVar("V")
Worker = AbstractContextManager[t.Callable[[T], None]]

_MAX_THREADS = 8


def run_parallel(function: t.Callable[[T], V], items: t.Iterable[T]) -> dict[T, V]:
    """Call a function for all items in parallel and return the results by item. Stop at the first exception."""
    tasks = list(items)
    results: dict[T, V] = {}

    def call_and_store(item: T) -> None:
        results[item] = function(item)

    TaskQueue(tasks).run(min(_MAX_THREADS, len(tasks)), lambda _number: nullcontext(call_and_store), lambda: None)
    return {item: results[item] for item in tasks}


class TaskQueue(t.Generic[T]):
    """A queue of tasks for several threads. A task may add further tasks.

    The tasks are taken from their iterable one by one, so that a generator may have millions.
    The event `ended` is set when the work has ended, also by a failure.
    """

    def __init__(self, tasks: t.Iterable[T]) -> None:
        self.ended = threading.Event()
        self._later_tasks = iter(tasks)
        self._tasks = deque(islice(self._later_tasks, 1))
        self._running = 0  # number of tasks that a thread is working on
        self._error: BaseException | None = None
        self._changed = threading.Condition()

    def run(
        self, thread_count: int, open_worker: t.Callable[[int], Worker[T]], call_every_second: t.Callable[[], None]
    ) -> None:
        """Run all tasks in several threads, and return when they are done. Stop at the first exception and raise it.

        Args:
            open_worker: gets a thread's number, and returns a context manager that yields the function for doing a task.
            call_every_second: is called about once a second in the caller's thread.
        """
        threads = [
            threading.Thread(target=self._run_worker, args=(open_worker, number), daemon=True)
            for number in range(thread_count)
        ]
        try:
            for thread in threads:
                thread.start()
            while alive := [thread for thread in threads if thread.is_alive()]:
                with self._changed:
                    has_work = bool(self._running or self._tasks) and not self._error
                    if has_work:
                        self._changed.wait(1.0)
                if not has_work:  # the threads are ending, which they do not announce
                    alive[0].join(1.0)
                call_every_second()
        finally:  # also if a signal ends this thread
            self.ended.set()
        if self._error:
            raise self._error

    def add_first(self, task: T) -> None:
        """Put a task at the front of the queue, so that it runs next."""
        with self._changed:
            self._tasks.appendleft(task)
            self._changed.notify_all()

    def _run_worker(self, open_worker: t.Callable[[int], Worker[T]], number: int) -> None:
        try:
            with open_worker(number) as run_task:
                while (task := self._wait_for_next_task()) is not None:
                    run_task(task)
                    with self._changed:
                        self._running -= 1
                        self._changed.notify_all()
        except BaseException as error:  # run() raises it in its own thread
            with self._changed:
                self._error = self._error or error
                self._tasks.clear()
                self._changed.notify_all()
            self.ended.set()

    def _wait_for_next_task(self) -> T | None:
        """Wait for a task and return it; None if there will be no more tasks."""
        with self._changed:
            while not self._tasks and self._running and not self._error:  # a running task may still add tasks
                self._changed.wait()
            if not self._tasks or self._error or self.ended.is_set():
                self._changed.notify_all()
                return None
            self._running += 1
            task = self._tasks.popleft()
            if not self._tasks:
                self._tasks.extend(islice(self._later_tasks, 1))
            return task
