# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads a folder of files that are named as Flyway names them, such as `V2__add_index.sql`."""

from __future__ import annotations

import hashlib
import os
import re
from dataclasses import dataclass
from pathlib import Path

from ..._common.errors import InputError
from ..script import parse_script, read_sql_file
from ..statements import Statement

MAX_FILES = 100_000  # in the folder, also those without SQL
_OPTION = "migrations"
_NAME = re.compile(r"([VU])([0-9]+(?:[._][0-9]+)*)(?:__.*)?\.sql")  # U undoes a version


@dataclass(frozen=True)
class Migration:
    """A file with the statements that lead to a version."""

    version: str  # such as 2 or 2.1
    path: Path
    checksum: str

    @property
    def name(self) -> str:
        return self.path.name

    def read_statements(self) -> list[Statement]:
        text = read_sql_file(str(self.path), _OPTION)
        if compute_checksum(text) != self.checksum:
            raise InputError(_OPTION, f"{self.name} has changed during this run; run again")
        return parse_script([text], self.name)


def parse_version(text: str) -> tuple[int, ...]:
    """Return the numbers by which versions are sorted. As in Flyway, 1_0, 1.0 and 01 are all version 1."""
    numbers = [int(number) for number in re.findall(r"[0-9]+", text)]
    while numbers[1:] and numbers[-1] == 0:
        numbers.pop()
    return tuple(numbers)


def compute_checksum(text: str) -> str:
    """Return the SHA-256 of a text. Line ends do not count, because git changes them on Windows."""
    return hashlib.sha256(text.replace("\r\n", "\n").rstrip("\n").encode()).hexdigest()


def read_migrations(folder: str) -> list[Migration]:
    """Return the migrations in a folder and its subfolders, in their order. Raise InputError for a wrong name."""
    if not folder.strip():
        raise InputError(_OPTION, "must be given: the folder with files like V1__create_tables.sql")
    found: dict[tuple[int, ...], Migration] = {}
    for path in _list_sql_files(Path(folder)):
        if not (match := _NAME.fullmatch(path.name)):
            raise InputError(_OPTION, f"{path.name} has no version; name it like V2__add_index.sql, or move it away")
        if match[1] == "U":
            continue
        numbers = parse_version(match[2])
        if numbers in found:
            raise InputError(_OPTION, f"{found[numbers].path} and {path} have the same version; give one a new version")
        checksum = compute_checksum(read_sql_file(str(path), _OPTION))
        found[numbers] = Migration(".".join(map(str, numbers)), path, checksum)
    if not found:
        raise InputError(_OPTION, f"{folder} has no file with a name like V1__create_tables.sql")
    return [found[numbers] for numbers in sorted(found)]


def _list_sql_files(folder: Path) -> list[Path]:
    """Return the files that are not hidden. Unlike Path.rglob, fail if a subfolder cannot be read."""

    def refuse(error: OSError) -> None:
        raise InputError(_OPTION, f"{error.filename} cannot be read as a folder: {error.strerror}")

    paths: list[Path] = []
    for parent, folders, files in os.walk(folder, onerror=refuse, followlinks=True):
        folders[:] = [name for name in folders if not name.startswith(".")]
        paths += [Path(parent, name) for name in (*files, *folders) if not name.startswith(".")]
        if len(paths) > MAX_FILES:
            raise InputError(_OPTION, f"{folder} has more than {MAX_FILES:,} files; name the folder of the migrations")
    return sorted(path for path in paths if path.suffix.lower() == ".sql" and not path.is_dir())
