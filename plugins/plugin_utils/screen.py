# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Prints text for the user, in a terminal and in AWX. It is printed without changes, so that it can be copied."""

from __future__ import annotations

import os
import re
import select
import typing as t
from contextlib import contextmanager

from ansible import constants
from ansible.utils.display import Display

from ..module_utils._common.log import send_log_to, suppress
from . import awx

_JSON_CALLBACKS = re.compile(r"(?:^|\.)jsonl?$")  # they print one JSON document, such as ansible.posix.json


# Standard output of Ansible's main process, which imports this file. Its workers have none.
_OUTPUT = -1
with suppress(OSError):
    _OUTPUT = os.dup(1)


def print_immediately(text: str) -> None:
    """Print text at once, even while the task runs. If the output is a JSON document, print to standard error."""
    if not _is_output_closed():
        for part in awx.split_into_events(text) if awx.is_job() else [text]:
            Display().display(part, stderr=bool(_JSON_CALLBACKS.search(constants.DEFAULT_STDOUT_CALLBACK)))


@contextmanager
def show_log(name: str, *, no_log: bool = False) -> t.Iterator[None]:
    """Print the log of the block if the user has given -vvv. Each line begins with the name."""
    with send_log_to(lambda line: print_log_line(name, line), is_wanted=Display().verbosity >= 3 and not no_log):
        yield


def print_log_line(name: str, line: str) -> None:
    if not _is_output_closed():
        Display().vvv(line, host=name)


def _is_output_closed() -> bool:
    """Return whether standard output is a broken pipe, as after `| head`.

    If a worker printed a line then, Ansible would wait forever.
    """
    if _OUTPUT < 0:
        return False
    poll = select.poll()
    poll.register(_OUTPUT, 0)
    return any(event & select.POLLERR for _file, event in poll.poll(0))
