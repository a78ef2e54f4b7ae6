# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Checks and expands local paths that users type."""

from __future__ import annotations

import os
import re
from pathlib import Path

from .errors import InputError

_NOT_LOCAL = re.compile(
    r"(?:^|/)[^/]*[:：](?:/|$)"  # s3:/x, file:///x, nas:/x
    r"|(?:^|/)[A-Za-z]:|\\|[\x00-\x1f]"  # D:\x, \\server\share; ansible -e turns \b of D:\backup into a backspace
    r"|\$\{?\w|^[~\"']"  # an unknown variable or user; quotes that the shell did not remove
)


def parse_local_path(option: str, value: object, advice: str = "write a path on this machine") -> str:
    """Return the absolute path of a file or directory to write, with `~` and environment variables expanded.

    A slash at the end is kept, because it marks a directory. Raise InputError for URLs, Windows paths and the like:
    used as a local path, `s3://x` would create a directory `./s3:`.
    """
    typed = str(value).strip()
    path = os.path.expanduser(os.path.expandvars(typed))
    if not path:
        raise InputError(option, f"is required; {advice}")
    if _NOT_LOCAL.search(path):
        raise InputError(option, f"{typed!r} is not allowed; {advice}")
    absolute = os.path.abspath(path)
    return os.path.join(absolute, "") if path.endswith("/") else absolute


def refuse_unwritable_path(option: str, path: str) -> None:
    """Raise InputError if no file can be created at this absolute path."""
    directory = os.path.dirname(path)
    if not os.path.isdir(directory):
        raise InputError(option, f"there is no directory {directory}; create it, or choose another path")
    if not os.access(directory, os.W_OK):
        raise InputError(option, f"directory {directory} cannot be written to; choose another path")


def refuse_path_in_installed_collection(option: str, path: str) -> None:
    """Raise InputError if this absolute path is inside an installed collection, whose next update would delete it."""
    for directory in (Path(path), *Path(path).parents):
        if directory.parent.parent.name == "ansible_collections" and (directory / "MANIFEST.json").exists():
            problem = f"{path} is inside the installed collection, and its next update would delete it"
            remedy = "Choose another directory; playbook_dir is the collection's own in its playbooks"
            raise InputError(option, f"{problem}. {remedy}")


def parse_file_path(option: str, value: object, default_name: str) -> str:
    """Return the absolute path of a file to write. If the value is a directory, append `default_name`."""
    path = parse_local_path(option, value)
    return os.path.join(path, default_name) if os.path.isdir(path) or path.endswith("/") else path
