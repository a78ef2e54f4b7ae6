# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Stops a run after a signal, or when its caller has died, but never in the middle of a write."""

from __future__ import annotations

import contextlib
import os
import select
import signal
import threading
import time
import typing as t

SIGNALS = (signal.SIGINT, signal.SIGTERM)
CLEANUP_SECONDS = 3.0  # for cleanup after a signal, such as releasing the lock; further signals are ignored meanwhile
CALLER_CHECK_SECONDS = 1.0  # between two checks whether the caller is still alive


class Interrupted(BaseException):
    """A signal has ended the run.

    This is not an Exception, so that code which handles failures does not catch it. `number` is the signal's number.
    """

    def __init__(self, number: int) -> None:
        super().__init__(f"ended by {signal.Signals(number).name}")
        self.number = number


class _SignalState:
    """State of the main thread, because Python runs signal handlers only there."""

    open_writes = 0
    delayed_signal = 0  # number of a signal that arrived during a write; 0 if there was none
    ended_at = float("-inf")  # time.monotonic() when Interrupted was raised


@contextlib.contextmanager
def delay_signals() -> t.Iterator[None]:
    """Postpone SIGINT and SIGTERM until the end of the block, so that a write completes. A second signal ends it."""
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    _SignalState.open_writes += 1
    try:
        yield
    finally:
        _SignalState.open_writes -= 1
        if _SignalState.delayed_signal and not _SignalState.open_writes:
            _raise_interrupted(_SignalState.delayed_signal)


def _handle_signal(number: int, _frame: object) -> None:
    """Raise Interrupted. During a write, postpone the first signal; during the cleanup, ignore all signals."""
    if time.monotonic() - _SignalState.ended_at < CLEANUP_SECONDS:  # programs that stop a job often send two signals
        return
    if _SignalState.open_writes and not _SignalState.delayed_signal:  # a second signal ends the run even during a write
        _SignalState.delayed_signal = number
        return
    _raise_interrupted(number)


def _raise_interrupted(number: int) -> t.NoReturn:
    _SignalState.delayed_signal, _SignalState.ended_at = 0, time.monotonic()
    raise Interrupted(number)


def get_cleanup_deadline() -> float:
    """Return the deadline for cleanup after a signal, as a time.monotonic() value; infinity if there was no signal."""
    return _SignalState.ended_at + CLEANUP_SECONDS if _SignalState.ended_at > float("-inf") else float("inf")


def _terminate_when_caller_is_gone(
    parent_pid: int, output_descriptor: int | None, block_ended: threading.Event
) -> None:
    """Send SIGTERM to this process when its parent has died or nobody reads its output any more."""
    listener = select.poll()
    if output_descriptor is not None:
        listener.register(output_descriptor, 0)  # poll() always reports a closed pipe, even if no event is requested
    while not block_ended.wait(CALLER_CHECK_SECONDS):
        if os.getppid() != parent_pid or listener.poll(0):  # an orphaned process gets another parent (getppid(2))
            os.kill(os.getpid(), signal.SIGTERM)
            return


@contextlib.contextmanager
def interrupt_on_signal(parent_pid: int | None = None, output_descriptor: int | None = None) -> t.Iterator[None]:
    """Raise Interrupted inside the block when a signal arrives or the caller has died. Only works in the main thread.

    Args:
        parent_pid: if it is given, the end of this process interrupts the block.
        output_descriptor: with `parent_pid`, the block is also interrupted when the reader closes this file
            descriptor. The parent alone is not enough: it may be a shell or SSH server that outlives the caller.
    """
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    block_ended, _SignalState.ended_at = threading.Event(), float("-inf")
    old_handlers = {number: signal.signal(number, _handle_signal) for number in SIGNALS}
    if parent_pid is not None:
        arguments = (parent_pid, output_descriptor, block_ended)
        threading.Thread(target=_terminate_when_caller_is_gone, args=arguments, daemon=True).start()
    try:
        yield
    finally:
        block_ended.set()
        _SignalState.ended_at = float("-inf")
        for number, handler in old_handlers.items():
            signal.signal(number, handler)
