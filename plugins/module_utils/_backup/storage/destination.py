# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The place where backups are stored: a local directory or an S3 bucket."""

from __future__ import annotations

import errno
import os
import re
import shutil
import tempfile
import typing as t
from contextlib import contextmanager

from ..._common import text_files
from ..._common.errors import InputError, Reason, TaskError
from ..._common.log import log_ignored_error, suppress
from ..._common.paths import parse_local_path
from .bucket import Bucket


class Destination(t.Protocol):
    """A store for files with names such as `a/b/c`. Every method raises TaskError (destination) if it fails."""

    url: str

    def write_file(self, name: str, content: t.BinaryIO) -> None:
        """Write a file completely or not at all. Replace an existing one."""

    def open_file(self, name: str) -> t.BinaryIO | None:
        """Open a file for reading. Return None if it does not exist."""

    def list_files(self, prefix: str = "") -> list[str]:
        """Return the names of all files that begin with the prefix, sorted."""

    def list_file_sizes(self, prefix: str = "", skipped_folder: str = "") -> dict[str, int]:
        """Return the sizes in bytes of all files that begin with the prefix, by name; `ARCHIVED` for archived ones.

        Folders with the name `skipped_folder` are not listed, however many files they have.
        """

    def read_file_sizes(self, names: t.Collection[str]) -> dict[str, int]:
        """Return the sizes of those of these files that exist, as `list_file_sizes` does."""

    def delete_files(self, names: t.Sequence[str]) -> None:
        """Delete files. Ignore those that do not exist."""


def write_file_once(destination: Destination, name: str, content: t.BinaryIO) -> None:
    """Write a file. Keep that of an earlier attempt if the destination refuses to replace it, as locked buckets do."""
    try:
        destination.write_file(name, content)
    except TaskError:
        if name not in destination.list_files(name):
            raise
        log_ignored_error()


def open_destination(options: t.Mapping[str, t.Any], location_option: str = "location") -> Destination:
    """Return the bucket or directory for the location in a module's options. Raise InputError if it is invalid.

    The location is a path or `s3://BUCKET/PREFIX`. The name of a single backup at its end is ignored.
    """
    url, _backup = split_off_backup_folder(options[location_option])
    if match := re.fullmatch(r"s3://([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])(?:/+(.+))?", url):
        return Bucket(match[1], match[2] or "", options)
    return Directory(parse_local_path(location_option, url, "write a local directory or s3://BUCKET/PREFIX"))


def split_off_backup_folder(location: object) -> tuple[str, str | None]:
    """Split a location into the bucket or directory, and the backup's folder at its end; None if it has no folder.

    Results show locations such as `/backups/orders-1c2d3e4f/20261219T080000Z-5a2b`, and users copy them.
    """
    text = re.sub(r"^s3://", "s3://", str(location or "").strip(), flags=re.IGNORECASE)
    text = text.rstrip("/") or text[:1]
    match = re.search(r"(?<=/)[^/]+-[0-9a-f]{8}/\d{8}T\d{6}Z-[0-9a-f]{4}$", text)
    return (text[: match.start()].rstrip("/") or "/", match[0]) if match else (text, None)


class Directory:
    """A local directory. Only its owner can read it, because a backup contains everything that the database protects."""

    def __init__(self, path: str) -> None:
        self.url = path

    def write_file(self, name: str, content: t.BinaryIO) -> None:
        path = os.path.join(self.url, name)
        folder = os.path.dirname(path)
        with self._raise_failures_as_task_error("written"):
            os.makedirs(folder, 0o700, exist_ok=True)
            handle, temporary = tempfile.mkstemp(prefix=".", dir=folder)
            try:
                with os.fdopen(handle, "wb") as file:
                    shutil.copyfileobj(content, file)
                    file.flush()
                    os.fsync(file.fileno())
                os.replace(temporary, path)
            except BaseException:
                with suppress(OSError):
                    os.unlink(temporary)
                raise
            handle = os.open(folder, os.O_RDONLY)
            try:
                os.fsync(handle)  # so that the new name survives a power failure, too
            finally:
                os.close(handle)

    def open_file(self, name: str) -> t.BinaryIO | None:
        with self._raise_failures_as_task_error("read"):
            with suppress(FileNotFoundError):
                return open(os.path.join(self.url, name), "rb")
            return None

    def list_file_sizes(self, prefix: str = "", skipped_folder: str = "") -> dict[str, int]:
        return self.read_file_sizes(self.list_files(prefix, skipped_folder))

    def read_file_sizes(self, names: t.Collection[str]) -> dict[str, int]:
        sizes = {}
        with self._raise_failures_as_task_error("read"):
            for name in names:
                with suppress(FileNotFoundError):
                    sizes[name] = os.path.getsize(os.path.join(self.url, name))
        return sizes

    def list_files(self, prefix: str = "", skipped_folder: str = "") -> list[str]:
        names = []
        with self._raise_failures_as_task_error("read"):
            for folder, folders, files in os.walk(os.path.join(self.url, os.path.dirname(prefix))):
                if skipped_folder in folders:
                    folders.remove(skipped_folder)
                subfolder = os.path.relpath(folder, self.url)
                names += [
                    file if subfolder == "." else f"{subfolder}/{file}" for file in files if not file.startswith(".")
                ]
        return sorted(name for name in names if name.startswith(prefix))

    def delete_files(self, names: t.Sequence[str]) -> None:
        with self._raise_failures_as_task_error("written"):
            for name in names:
                path = os.path.join(self.url, name)
                with suppress(FileNotFoundError):
                    os.unlink(path)
                folder = os.path.dirname(path)
                while folder != self.url:  # delete parent folders that are empty now
                    try:
                        os.rmdir(folder)
                    except OSError:
                        log_ignored_error()
                        break
                    folder = os.path.dirname(folder)

    @contextmanager
    def _raise_failures_as_task_error(self, operation: str) -> t.Iterator[None]:
        """Convert an OSError in the block into a TaskError. `operation` is read or written."""
        try:
            yield
        except OSError as error:
            remedy = (
                " Free some space, and run again to continue." if error.errno in (errno.ENOSPC, errno.EDQUOT) else ""
            )
            cause = os.strerror(error.errno) if error.errno else str(error)
            raise TaskError(f"{self.url} cannot be {operation}: {cause}.{remedy}", Reason.DESTINATION) from error


def read_ca_file(given: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return the options of a location with the content of its CA file, which pods cannot read."""
    options = dict(given)
    if certificate := options.pop("s3_ca_cert", None):
        try:
            options["s3_ca"] = text_files.read_text_file(certificate, 10**7)
        except OSError as error:
            raise InputError(
                "s3_ca_cert", f"{certificate} cannot be read: {error.strerror}. Check the path."
            ) from error
        except ValueError as error:
            raise InputError("s3_ca_cert", f"{certificate} {error}") from error
    return options
