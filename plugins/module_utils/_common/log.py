# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The log that -vvv shows: requests with their outcome and duration, retries, and ignored errors.

A line consists of names, codes and numbers. It never has the message of an error, because servers quote values there.
"""

from __future__ import annotations

import contextlib
import logging
import os
import re
import sys
import threading
import time
import traceback
import typing as t

LOG_SWITCH = "KAIWUDB_LOG"  # environment variable; 1 turns the log on in a module's own process and in a backup pod
LOG_LINE = re.compile(r"\d\d:\d\d:\d\d\.\d{3} ")  # how each line begins
SLOW_SECONDS = 5.0  # then a request is logged before its end, which may never come
LOGGER = logging.getLogger("kaiwudb.kubernetes")
LOGGER.setLevel(logging.INFO)
LOGGER.propagate = False  # Ansible's log_path would get each line twice


class _LineHandler(logging.Handler):
    def __init__(self, write: t.Callable[[str], None]) -> None:
        super().__init__()
        self._write = write

    def emit(self, record: logging.LogRecord) -> None:
        clock = time.strftime("%H:%M:%S", time.gmtime(record.created))
        thread = "" if record.threadName == threading.main_thread().name else f"[{record.threadName}] "
        self._write(f"{clock}.{int(record.msecs):03} {thread}{record.getMessage()}")


@contextlib.contextmanager
def send_log_to(write: t.Callable[[str], None], *, is_wanted: bool = True) -> t.Iterator[None]:
    """Call `write` with each line that any thread logs during the block. The loggers of libraries stay off."""
    handlers = LOGGER.handlers
    level = LOGGER.level
    if is_wanted:
        LOGGER.handlers = [_LineHandler(write)]
        LOGGER.setLevel(logging.DEBUG)
    try:
        yield
    finally:
        LOGGER.setLevel(level)
        LOGGER.handlers = handlers


def is_log_on() -> bool:
    return LOGGER.isEnabledFor(logging.DEBUG)


def is_switch_set() -> bool:
    return os.environ.get(LOG_SWITCH) == "1"


class LoggedRequest(contextlib.AbstractContextManager["LoggedRequest"]):
    """A request that begins now. The end of its `with` block logs the duration, and `outcome` or the exception."""

    def __init__(self, subject: str) -> None:
        self.outcome = "ok"
        self._subject = subject
        self._began = time.monotonic()
        self._reminder = threading.Timer(SLOW_SECONDS, LOGGER.debug, ("%s: still running", subject))
        if is_log_on():
            self._reminder.name = threading.current_thread().name
            self._reminder.daemon = True
            self._reminder.start()

    def __exit__(self, _kind: object, error: BaseException | None, _traceback: object) -> None:
        self.end(error)

    def end(self, error: BaseException | None) -> None:
        self._reminder.cancel()
        outcome = _describe_error(error) if error else self.outcome
        LOGGER.debug("%s: %s (%.0f ms)", self._subject, outcome, 1000 * (time.monotonic() - self._began))


class suppress(contextlib.suppress):
    """A `contextlib.suppress` that logs the error."""

    def __exit__(self, *exception: t.Any) -> bool:
        is_suppressed = super().__exit__(*exception)
        if is_suppressed:
            log_ignored_error()
        return is_suppressed


def log_ignored_error(*, depth: int = 0) -> None:
    """Log the error that is being handled. A context manager passes `depth=1`, so that the line names its user."""
    _log_current_error("ignored", depth)


def log_retry() -> None:
    """Log that the error that is being handled leads to another attempt."""
    _log_current_error("retry after", 0)


def _log_current_error(verb: str, depth: int) -> None:
    _kind, error, trace = sys.exc_info()
    if error and is_log_on():
        frame, line = list(traceback.walk_tb(trace))[depth]
        place = f"{frame.f_code.co_name} ({os.path.basename(frame.f_code.co_filename)}:{line})"
        LOGGER.debug("%s %s in %s", verb, _describe_error(error), place)


def _describe_error(error: BaseException) -> str:
    """Return the class and the codes of an error, such as `KubeError 403 Forbidden`."""
    codes = (str(getattr(error, name, None) or "") for name in ("status", "errno", "sqlstate", "reason"))
    return " ".join([type(error).__name__, *(code for code in codes if re.fullmatch(r"\w{1,40}", code))])
