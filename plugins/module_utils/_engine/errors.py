# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Classifies error messages of the engine's command line by stable reasons. Pure: imports neither kubernetes nor Ansible.

The texts come from the engine's source (kwbase/pkg/cli/error.go) and from recorded runs in the tests. They are matched as
substrings, because the engine writes the same error in different forms.
"""

from __future__ import annotations

import re
from dataclasses import dataclass

from .._kube.errors import ExecResult

# Message of `start` if another process uses the store. For some seconds that may be the previous container.
STORE_IN_USE = re.compile(r"IO error: (While )?lock.*: Resource temporarily unavailable")

# Message of `start` if it has not reached another node for 30 s.
UNREACHABLE = "unable to contact the other nodes"

# Message of `start` if an earlier start has created the store, but not its start mode file.
NO_START_MODE = "cluster start mode file does not exist"

# Part of the message with which the database stops if its disk is full. RocksDB begins it with a capital letter.
NO_SPACE = re.compile("no space left on device", re.IGNORECASE)

# Reason -> parts of its messages. The order matters: "cannot dial server" may be followed by a more exact cause.
_MESSAGES_BY_REASON = {
    "waiting_for_init": ("node waiting for init", "before it has been initialized"),
    "mpp": ("cannot be decommissioned in mpp mode",),
    "upgrading": ("when cluster has node UPGRADING", "can not upgrade nodes when cluster has node"),
    "unknown_node": ("node not in the liveness table", "doesn't exist", "could not parse node_id", "unable to parse"),
    "draining": ("server is shutting down", "server is not accepting clients", "node is shutting down"),
    "quorum": ("cluster has node unreachable",),
    "security": ("SSL authentication error", "cannot establish secure connection to insecure server"),
    "certificates": ("cannot load certificates", "problem with client cert", "problem with CA certificate"),
    "forbidden": ("is not allowed to perform this RPC",),
    "login": (
        "password authentication failed",
        "does not have login privilege",
        "authentication rejected by configuration",
        "no server.host_based_authentication.configuration entry",
    ),
    "unreachable": (
        "cannot dial server",
        "Failed to connect to the node",
        "initial connection heartbeat failed",
        "connection refused",
        "server closed the connection",
    ),
    "timeout": ("operation timed out", "statement timeout", "context deadline exceeded"),
    "usage": ("unknown flag", "unknown command", "requires at least", "invalid argument"),
    "binary_missing": (
        "No such file or directory",
        "executable file not found",
        "can't execute",
        "failed to run command",
    ),
}
# With these reasons the same command may succeed in another pod.
RETRY_IN_OTHER_POD = frozenset({"unreachable", "timeout", "draining", "waiting_for_init", "pod_gone", "cut"})


@dataclass(eq=False)
class EngineError(Exception):
    """A failed query or command of the engine. It never contains a password."""

    # A key of `_MESSAGES_BY_REASON`, or: sql (with sqlstate), pod_gone, cut (lost connection), no_pod, refused, output (unreadable).
    reason: str
    text: str  # the engine's message
    pod: str = ""
    command: str = ""  # the subcommand without arguments
    sqlstate: str | None = None
    detail: str | None = None
    hint: str | None = None
    lines_before_error: int = 0  # of a statement with a syntax error

    def __str__(self) -> str:
        state = f" (SQLSTATE {self.sqlstate})" if self.sqlstate else ""
        at = f" at {self.pod}" if self.pod else ""
        return f"{self.command or 'engine'}{at}: {self.text}{state} [{self.reason}]"


class NoSession(Exception):
    """No SQL session is possible. Use the command line instead."""


def was_killed_by_timeout(rc: int) -> bool:
    """Return whether the exit code shows that ``timeout -s KILL`` killed the command: 137, or 124 with old busybox."""
    return rc in (124, 137)


def find_command_error(result: ExecResult) -> EngineError | None:
    """Return the error of a command by its exit code and output; None if it succeeded."""
    if result.rc == 0:
        return None
    text = f"{result.stderr}\n{result.stdout}"
    message, sqlstate = _find_error_or_warning(text), _find_labelled_value(text, "SQLSTATE")
    if was_killed_by_timeout(result.rc):
        warning = f". Its last warning: {message}" if message else ""
        return EngineError(
            "timeout", f"the database did not answer within the time limit, so the command was ended{warning}"
        )
    known_reasons = (reason for reason, parts in _MESSAGES_BY_REASON.items() if any(part in text for part in parts))
    fallback_reason = "sql" if sqlstate or 'Failed running "sql"' in text else "refused"
    # Some SQL errors, such as 57014 (statement timeout), have a reason of their own. They keep their SQLSTATE.
    return EngineError(
        next(known_reasons, fallback_reason),
        message or _find_last_meaningful_line(text),
        sqlstate=sqlstate,
        detail=_find_labelled_value(text, "DETAIL"),
        hint=_find_labelled_value(text, "HINT"),
        lines_before_error=count_lines_before_error(result.stderr),
    )


def count_lines_before_error(detail: str | None) -> int:
    """Count the lines between a statement's first word and its syntax error, which the detail marks with a caret."""
    match = re.search(r"source SQL:\n(.*)\n *\^$", detail or "", re.DOTALL | re.MULTILINE)
    return match[1].count("\n") if match else 0


def _find_error_or_warning(text: str) -> str:
    """Return the message after `ERROR:`, with the cause of a failed connection; else the last warning, or ""."""
    match = re.search(r"^ERROR: (.*)$", text, re.MULTILINE)
    if match:
        cause = re.search(r"^ERROR: cannot dial server\.\n(?:.+\n)*\n(.+)$", text, re.MULTILINE)
        return f"{match[1].strip()} {cause[1].strip()}" if cause else match[1].strip()
    warnings = re.findall(r"^warning: (.*)$", text, re.MULTILINE)
    return warnings[-1].strip() if warnings else ""


# A fatal log entry, a panic of Go, or the error that ends the command, up to the stack traces or "Failed running".
_FATAL = re.compile(
    r"^(?:F\d{6} [\d:.]+ \d+ \S+ +|panic: |fatal error: |ERROR: )(.+?)(?=^ERROR: |^goroutine |^\S+\n\t|^Failed running |\Z)",
    re.MULTILINE | re.DOTALL,
)
_ASSERTION = re.compile(r"(\b\w+\.\w+:\d+: .*Assertion `.*' failed)")  # of the time series engine
_SHOWN_LOG_LINES = 20  # how many lines of a log are shown to the user


def find_crash_cause(log: str) -> tuple[str, list[str]]:
    """Return the fatal error in a container's log as one sentence, and the lines of the log from there on.

    Without one, return the log's end. Usually that is only `Failed running "start"` or the end of a stack trace.
    """
    match = _FATAL.search(log) or _ASSERTION.search(log)
    if match is None:
        return _find_last_meaningful_line(log), log.strip().splitlines()[-_SHOWN_LOG_LINES:]
    return " ".join(match[1].split()), log[match.start() :].strip().splitlines()[:_SHOWN_LOG_LINES]


def _find_last_meaningful_line(text: str) -> str:
    """Return the last line that is neither empty nor `Failed running …`."""
    lines = [line.strip() for line in text.splitlines() if line.strip() and not line.startswith("Failed running")]
    return lines[-1] if lines else "no output"


def _find_labelled_value(text: str, name: str) -> str | None:
    """Return the value in the line `NAME: value`, such as `SQLSTATE: 42601`; None if there is no such line."""
    match = re.search(rf"^{name}: (.*)$", text, re.MULTILINE)
    return match[1].strip() if match else None
