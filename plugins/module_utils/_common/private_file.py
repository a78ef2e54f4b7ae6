# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Writes and locks files that only their owner may read."""

from __future__ import annotations

import fcntl
import os
import tempfile
import typing as t
from contextlib import contextmanager

from .errors import InputError
from .log import suppress


def write_private_file(path: str, data: bytes, option: str = "dest") -> None:
    """Write a file atomically and with mode 0600. If that fails, raise InputError for `option`."""
    with open_private_file(path, option) as file:
        file.write(data)


@contextmanager
def open_private_file(path: str, option: str) -> t.Iterator[t.BinaryIO]:
    """Yield a file with mode 0600, which gets this path if the block succeeds. Convert OSError to InputError."""
    temporary = ""
    try:
        handle, temporary = tempfile.mkstemp(dir=os.path.dirname(path) or ".", prefix=".")
        with os.fdopen(handle, "wb") as file:
            yield file
        os.replace(temporary, path)
    except OSError as error:
        raise InputError(option, f"{path} cannot be written: {error.strerror or error}") from error
    finally:
        with suppress(OSError):
            os.unlink(temporary)


@contextmanager
def hold_file_lock(path: str) -> t.Iterator[None]:
    """Lock the file for the duration of the block, after waiting for other processes that have locked it.

    The lock is a hidden file beside it. If that cannot be created, raise InputError for the option `dest`.
    """
    lock_file = os.path.join(os.path.dirname(path), f".{os.path.basename(path)}.lock")
    while True:
        try:
            handle = os.open(lock_file, os.O_RDWR | os.O_CREAT, 0o600)
        except OSError as error:
            raise InputError("dest", f"{path} cannot be written: {error.strerror or error}") from error
        fcntl.flock(handle, fcntl.LOCK_EX)
        if _is_same_file(handle, lock_file):
            break
        os.close(handle)  # the previous owner has deleted this lock file; another process may have created a new one
    try:
        yield
    finally:
        with suppress(FileNotFoundError):
            os.unlink(lock_file)
        os.close(handle)


def _is_same_file(handle: int, path: str) -> bool:
    """Return whether the path still refers to the file that is open as `handle`."""
    with suppress(FileNotFoundError):
        return os.path.samestat(os.fstat(handle), os.stat(path))
    return False
