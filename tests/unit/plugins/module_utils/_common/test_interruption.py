# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""How a signal, a killed parent or a closed output ends the work."""

import os
import signal
import subprocess
import sys
import threading
import time
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common import interruption
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.interruption import (
    Interrupted,
    delay_signals,
    interrupt_on_signal,
)


@pytest.mark.parametrize("number", interruption.SIGNALS)
def test_signal_interrupts_the_run(number):
    before = signal.getsignal(number)
    with pytest.raises(Interrupted) as ended, interrupt_on_signal():
        signal.raise_signal(number)
        pytest.fail("the work goes on")
    assert ended.value.number == number and not isinstance(ended.value, Exception)
    assert signal.getsignal(number) is before


@pytest.mark.parametrize("failure", [None, OSError("connection reset")])
def test_signal_during_a_write_interrupts_the_run_after_the_write(failure):
    done = []
    with pytest.raises(Interrupted), interrupt_on_signal():
        with delay_signals():
            with delay_signals():
                signal.raise_signal(signal.SIGTERM)
                done.append("inner")
            done.append("outer")
            if failure:
                raise failure
        pytest.fail("the work goes on")
    assert done == ["inner", "outer"]
    with interrupt_on_signal(), delay_signals():
        pass  # nothing is left of it


def test_second_signal_interrupts_a_write():
    with pytest.raises(Interrupted) as ended, interrupt_on_signal(), delay_signals():
        signal.raise_signal(signal.SIGINT)
        signal.raise_signal(signal.SIGTERM)
        pytest.fail("the write goes on")
    assert ended.value.number == signal.SIGTERM


def test_signal_is_not_delayed_by_a_write_of_another_thread():
    begun, over = threading.Event(), threading.Event()

    def write_until_released():
        with interrupt_on_signal(), delay_signals():
            begun.set()
            over.wait(10)

    thread = threading.Thread(target=write_until_released)
    thread.start()
    try:
        assert begun.wait(10)
        with pytest.raises(Interrupted), interrupt_on_signal():
            signal.raise_signal(signal.SIGTERM)
            pytest.fail("the work goes on")
    finally:
        over.set()
        thread.join()


def test_further_signals_are_ignored_until_the_cleanup_deadline():
    with interrupt_on_signal():
        assert interruption.get_cleanup_deadline() == float("inf")
        with pytest.raises(Interrupted):
            signal.raise_signal(signal.SIGTERM)
        signal.raise_signal(signal.SIGTERM)
        assert 0 < interruption.get_cleanup_deadline() - time.monotonic() <= interruption.CLEANUP_SECONDS


def test_caller_is_watched_until_its_output_is_closed_or_the_block_ends(monkeypatch):
    monkeypatch.setattr(interruption, "CALLER_CHECK_SECONDS", 0.001)
    reader, writer = os.pipe()
    earlier_threads = set(threading.enumerate())
    with interrupt_on_signal(os.getppid(), writer):
        (watcher,) = set(threading.enumerate()) - earlier_threads
    watcher.join(2)
    assert watcher.daemon and not watcher.is_alive()
    with pytest.raises(Interrupted), interrupt_on_signal(os.getppid(), writer):
        os.close(reader)
        threading.Event().wait(2)
    os.close(writer)


SCRIPT = """
import os, time
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.interruption import Interrupted, interrupt_on_signal
try:
    with interrupt_on_signal(os.getppid()):
        print("begun", flush=True)
        time.sleep(30)
except Interrupted as ended:
    print(ended)
"""


def test_module_process_ends_when_its_parent_is_killed():
    """If a job is killed, nobody sends a signal to the processes that it has started."""
    command = ["sh", "-c", '"$0" -c "$1"; :', sys.executable, SCRIPT]
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(path for path in sys.path if path)}
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=environment) as shell:
        assert shell.stdout.readline() == "begun\n"
        shell.kill()
        killed = time.monotonic()
        assert shell.stdout.read() == "ended by SIGTERM\n"
        assert time.monotonic() - killed < 2


@pytest.mark.parametrize("is_orphaned", [False, True])
def test_process_is_terminated_only_if_its_parent_has_died(monkeypatch, is_orphaned):
    monkeypatch.setattr(interruption, "os", system := Mock(getppid=lambda: 1 if is_orphaned else 77))
    interruption._terminate_when_caller_is_gone(77, None, Mock(wait=Mock(side_effect=[False, True])))
    assert system.kill.called is is_orphaned
