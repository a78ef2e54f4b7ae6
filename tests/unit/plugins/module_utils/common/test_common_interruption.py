# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""How a signal, a killed parent or a closed output ends the work."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.interruption import (
    SIGNALS,
    Interrupted,
    delay_signals,
    interrupt_on_signal,
)


@pytest.mark.parametrize("number", SIGNALS)
def test_signal_interrupts_the_run(number: int) -> None:
    before = signal.getsignal(number)
    with pytest.raises(Interrupted) as ended, interrupt_on_signal():
        signal.raise_signal(number)
        pytest.fail("the work goes on")
    assert ended.value.number == number and not isinstance(ended.value, Exception)
    assert signal.getsignal(number) is before


@pytest.mark.parametrize("failure", [None, OSError("connection reset")])
def test_signal_during_a_write_interrupts_the_run_after_the_write(failure: OSError | None) -> None:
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


def test_second_signal_interrupts_a_write() -> None:
    with pytest.raises(Interrupted) as ended, interrupt_on_signal(), delay_signals():
        signal.raise_signal(signal.SIGINT)
        signal.raise_signal(signal.SIGTERM)
        pytest.fail("the write goes on")
    assert ended.value.number == signal.SIGTERM


def test_signal_is_not_delayed_by_a_write_of_another_thread() -> None:
    begun, over = threading.Event(), threading.Event()

    def write_until_released() -> None:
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


def start_script_below_a_shell(script: str) -> subprocess.Popen[str]:
    shell = subprocess.Popen(
        ["sh", "-c", '"$0" -c "$1"; :', sys.executable, script],
        stdout=subprocess.PIPE,
        text=True,
        env=os.environ | {"PYTHONPATH": os.pathsep.join(path for path in sys.path if path)},
    )
    assert shell.stdout is not None and shell.stdout.readline() == "begun\n"
    return shell


def test_module_process_ends_when_its_parent_is_killed() -> None:
    """If a job is killed, nobody sends a signal to the processes that it has started."""
    with start_script_below_a_shell(SCRIPT) as shell:
        assert shell.stdout is not None
        shell.kill()
        killed = time.monotonic()
        assert shell.stdout.read() == "ended by SIGTERM\n"
        assert time.monotonic() - killed < 2


def test_module_process_ends_when_its_output_is_closed(tmp_path: Path) -> None:
    """If a play is stopped, the shell between Ansible and the module keeps running."""
    output = tmp_path / "said"
    script = SCRIPT.replace("os.getppid()", "os.getppid(), output_descriptor=1").replace(
        "print(ended)", f"open({str(output)!r}, 'w').write(str(ended))"
    )
    with start_script_below_a_shell(script) as shell:
        assert shell.stdout is not None
        shell.stdout.close()
        closed = time.monotonic()
        assert shell.wait(10) == 0 and output.read_text() == "ended by SIGTERM"
        assert time.monotonic() - closed < 3
