# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What is different in a job of AWX: its output is cut into events, it has no command line, and it loses its files."""

from __future__ import annotations

import os
import re
import textwrap
import typing as t
from pathlib import Path
from shlex import quote

from ..module_utils._common.awx_job import read_awx_job_id
from ..module_utils._common.errors import Reason, Refusal
from ..module_utils._common.log import log_ignored_error

EVENT_CHARACTERS = 900  # AWX shows 1,024 of each event, with colours and line ends
_TEMPORARY_FILE_SYSTEMS = ("overlay", "fuse.fuse-overlayfs", "tmpfs")
_JOB_DIRECTORY = "/runner"


def is_job() -> bool:
    return bool(read_awx_job_id())


def describe_cluster_choice(pattern: str) -> str:
    """Return how the user chooses these clusters for another run."""
    return f"{pattern} under Clusters" if is_job() else f"--limit {quote(pattern)}"


def split_into_events(text: str) -> list[str]:
    """Split a text between lines, and longer lines between words, so that AWX shows all of each part."""
    events: list[list[str]] = []
    room = 0
    for line in text.split("\n"):
        for piece in textwrap.wrap(line, EVENT_CHARACTERS) if len(line) > EVENT_CHARACTERS else [line]:
            if len(piece) >= room:
                events.append([])
                room = EVENT_CHARACTERS
            events[-1].append(piece)
            room -= len(piece) + len("\r\n")
    return ["\n".join(lines) for lines in events]


def refuse_path_that_is_lost(variable: str, path: str) -> None:
    """Raise Refusal if a file that this process writes there would end with the job."""
    if not path or "://" in path or not is_job():
        return
    try:
        mounts = Path("/proc/self/mountinfo").read_text(encoding="utf-8", errors="replace").splitlines()
    except OSError:
        log_ignored_error()
        return
    if is_temporary(os.path.realpath(os.path.expanduser(os.path.expandvars(path.strip()))), mounts):
        cause = f"{variable}: {path} is in the job's container, whose files are lost when the job ends"
        remedy = "Name a directory on a volume of the job's pod, or a bucket where that is possible."
        raise Refusal(cause, Reason.DESTINATION, remedy, resumable=False)


def is_temporary(path: str, mounts: t.Iterable[str]) -> bool:
    """Return whether a path is on no lasting volume. `mounts` are the lines of /proc/self/mountinfo."""
    place, is_lost = "", False
    for line in mounts:
        fields = line.split()
        mount_point = re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), fields[4])
        if Path(path).is_relative_to(mount_point) and len(mount_point) >= len(place):
            place, kind = mount_point, fields[fields.index("-") + 1]
            is_lost = kind in _TEMPORARY_FILE_SYSTEMS or place == _JOB_DIRECTORY or "~empty-dir/" in fields[3]
    return is_lost
