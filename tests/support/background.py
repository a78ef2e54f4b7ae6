# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Threads, programs and HTTP servers that run beside a test."""

from __future__ import annotations

import os
import signal
import subprocess
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from tests.support.local_cluster import die_with_parent


@contextmanager
def in_background(*works: Callable[[threading.Event], object]) -> Iterator[None]:
    """Run each function in a thread. It gets an event that is set at the end of the block, and must not fail."""
    over, errors = threading.Event(), []

    def run(work: Callable[[threading.Event], object]) -> None:
        try:
            work(over)
        except Exception as error:
            errors.append(error)

    threads = [threading.Thread(target=run, args=(work,), daemon=True) for work in works]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        over.set()
        for thread in threads:
            thread.join(60)
        if errors:
            raise errors[0]


def repeating(work: Callable[[], object], pause: float) -> AbstractContextManager[None]:
    """Call a function again and again in a thread, until the end of the block."""

    def repeat(over: threading.Event) -> None:
        while not over.is_set():
            work()
            over.wait(pause)

    return in_background(repeat)


@contextmanager
def serving(handler: type[BaseHTTPRequestHandler]) -> Iterator[str]:
    """Run an HTTP server on 127.0.0.1, and yield its URL."""
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


@contextmanager
def running(argv: Sequence[str | Path], log: Path, **how: Any) -> Iterator[subprocess.Popen[bytes]]:
    """Run a program that appends its output to `log`. At the end, kill it with its descendants."""
    with log.open("ab") as file:
        streams: dict[str, Any] = {"stdin": subprocess.DEVNULL, "stdout": file, "stderr": file}
        process = subprocess.Popen(argv, preexec_fn=die_with_parent, **streams, **how)
    try:
        yield process
    finally:
        kill_process_tree(process)


def kill_process_tree(process: subprocess.Popen[bytes]) -> None:
    if process.poll() is None:  # otherwise its pid may belong to another process by now
        signal_process_tree(process.pid, signal.SIGKILL)
    process.wait()


def signal_process_tree(pid: int, number: int) -> None:
    """Send a signal to a process and its descendants. A process group is not enough: Ansible starts new sessions."""
    for each in [pid, *_list_descendants(pid)]:
        with suppress(ProcessLookupError):
            os.kill(each, number)


def _list_descendants(pid: int) -> list[int]:
    found = []
    with suppress(FileNotFoundError, ProcessLookupError):
        for task in Path(f"/proc/{pid}/task").iterdir():
            for child in (task / "children").read_text().split():
                found += [int(child), *_list_descendants(int(child))]
    return found


def output_of(*argv: str | Path, seconds: float = 120, **how: Any) -> str:
    """Run a program, check that it succeeds, and return its standard output."""
    done = subprocess.run(argv, capture_output=True, text=True, timeout=seconds, check=False, **how)
    assert done.returncode == 0, f"{argv}: {done.stdout[-3000:]}{done.stderr[-3000:]}"
    return done.stdout
