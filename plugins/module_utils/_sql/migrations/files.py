# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads a folder of files that are named as Flyway names them, such as `V2__add_index.sql`."""

from __future__ import annotations

import hashlib
import os
import re
import zlib
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from ..._common.errors import InputError
from ..._common.log import suppress
from ..._common.wording import join_first_few
from ..script import parse_script, read_sql_file
from ..statements import Statement
from ..tokens import SplitError
from .placeholders import Placeholders

MAX_FILES = 100_000  # in the folder, also those without SQL
VERSION = r"[0-9]+(?:[._][0-9]+)*"
REPEATABLE = "R__"
_OPTION = "migrations"
_NAME = re.compile(
    rf"(?:[VBU](?P<version>{VERSION})|R(?=__))(?:__(?P<description>.*))?\.(?i:sql)"
)  # U undoes a version
_MISTYPED = re.compile(r"v[0-9].*\.sql", re.IGNORECASE)
_STEM = rf"(?:[VvB]{VERSION}(?=\.(?i:sql|java))|[VvB]{VERSION}__|R__).*"
# What the other files are. The first pattern that fits counts.
_NOT_RUN = {
    r"(?:(?:before|after)[A-Z][A-Za-z]+|createSchema)(?:__.*)?\.(?i:sql)": "Flyway's callbacks are not run",
    rf"{_STEM}\.(?:java|kt|scala|groovy|class)": "Java migrations are not run",
    r".*\.(?i:sql)\.conf": "Flyway's settings for single files are not read",
    r".*\.(?i:sql)": "files without a name like V2__add_index.sql or R__views.sql are not run",
    _STEM: "files that do not end in .sql are not run",
}
_HASH_ROUNDS = 100_000
_DESCRIPTION_LENGTH = 200  # in Flyway's table


@dataclass(frozen=True)
class Migration:
    """A file with the statements that lead to a version, or a repeatable one."""

    version: str  # such as 2 or 2.1; for a repeatable file, such as R__views
    path: Path
    checksum: str
    flyway_checksum: str
    placeholders: Placeholders

    @property
    def name(self) -> str:
        return self.path.name

    @property
    def is_baseline(self) -> bool:
        return self.name.startswith("B")

    @property
    def is_repeatable(self) -> bool:
        return self.version.startswith(REPEATABLE)

    def has_checksum(self, checksum: str) -> bool:
        return checksum in (self.checksum, self.flyway_checksum)

    def read_text(self) -> str:
        text = read_sql_file(str(self.path), _OPTION)
        if _build_migration(self.version, self.path, text, self.placeholders) != self:
            raise InputError(_OPTION, f"{self.name} has changed during this run; run again")
        return text

    def read_statements(self) -> list[Statement]:
        text = self.read_text()
        with suppress(SplitError):  # the next line reports it
            text = self.placeholders.fill(text)
        return parse_script([text], self.name)


@dataclass(frozen=True)
class Folder:
    """The migrations of a folder in their order, and warnings of its other files."""

    migrations: list[Migration]
    warnings: list[str]


def parse_version(text: str) -> tuple[int, ...]:
    """Return the numbers by which versions are sorted. As in Flyway, 1_0, 1.0 and 01 are all version 1."""
    numbers = [] if text.startswith(REPEATABLE) else [int(number) for number in re.findall(r"[0-9]+", text)]
    while numbers[1:] and numbers[-1] == 0:
        numbers.pop()
    return tuple(numbers)


def format_version(text: str) -> str:
    return ".".join(map(str, parse_version(text)))


def name_repeatable(description: str) -> str:
    """Return what identifies a repeatable file, in place of a version."""
    if len(description) > _DESCRIPTION_LENGTH:
        description = f"{description[: _DESCRIPTION_LENGTH - 3]}..."
    return REPEATABLE + description.replace("_", " ")


def compute_checksum(text: str) -> str:
    """Return the SHA-256 of a text. Line ends do not count, because git changes them on Windows."""
    return hashlib.sha256(text.replace("\r\n", "\n").rstrip("\n").encode()).hexdigest()


def compute_flyway_checksum(text: str) -> str:
    """Return the CRC-32 of the lines without their ends, as a signed number."""
    checksum = zlib.crc32(text.encode().translate(None, b"\r\n"))
    return str(checksum - 2**32 if checksum >= 2**31 else checksum)


def read_folder(folder: str, placeholders: Placeholders | None = None) -> Folder:
    """Read a folder and its subfolders. Raise InputError for a version that is mistyped or used twice."""
    if not folder.strip():
        raise InputError(_OPTION, "must be given: the folder with files like V1__create_tables.sql")
    found: dict[tuple[str, str], Migration] = {}
    others: dict[str, list[str]] = {}
    for path in _list_files(Path(folder)):
        if not (match := _NAME.fullmatch(path.name)):
            if kind := _describe_other_file(path.name):
                others.setdefault(kind, []).append(path.name)
        elif not path.name.startswith("U"):
            version = format_version(match["version"] or "") or name_repeatable(match["description"] or "")
            if twin := found.get((path.name[0], version)):
                what = "description" if twin.is_repeatable else "version"
                raise InputError(_OPTION, f"{twin.path} and {path} have the same {what}; give one a new {what}")
            name = path.name if match["description"] else path.name.replace("__", "")  # as Flyway has it
            values = (placeholders or Placeholders()).add_built_in(filename=name)
            found[path.name[0], version] = _build_migration(version, path, read_sql_file(str(path), _OPTION), values)
    warnings = [f"{kind}: {join_first_few(names, 20)}" for kind, names in others.items()]
    if not found:
        problem = f"{folder} has no file with a name like V1__create_tables.sql"
        raise InputError(_OPTION, "; ".join([problem, *warnings]))
    return Folder(sorted(found.values(), key=lambda migration: rank_version(migration.version)), warnings)


def rank_version(version: str) -> tuple[bool, tuple[int, ...], bytes]:
    """Return the key for sorting. Repeatable files come last, in Java's order of their descriptions."""
    return version.startswith(REPEATABLE), parse_version(version), version.encode("utf-16-be", "replace")


def _describe_other_file(name: str) -> str:
    if _MISTYPED.fullmatch(name):  # once later files have run, it could not be applied any more
        problem = "has no version between a capital V and two underscores"
        raise InputError(_OPTION, f"{name} {problem}; name it like V2__add_index.sql")
    return next((kind for pattern, kind in _NOT_RUN.items() if re.fullmatch(pattern, name)), "")


def _build_migration(version: str, path: Path, text: str, placeholders: Placeholders) -> Migration:
    """Add the checksums. As in Flyway, those of a repeatable file change with the values of its placeholders."""
    checksum = compute_checksum(text)
    filled = placeholders.fill_verbatim(text) if version.startswith(REPEATABLE) else text
    if filled != text:
        checksum = _hash_slowly(compute_checksum(filled), checksum)
    return Migration(version, path, checksum, compute_flyway_checksum(filled), placeholders)


@cache
def _hash_slowly(text: str, salt: str) -> str:
    """Return a hash from which a password is hard to guess."""
    return hashlib.pbkdf2_hmac("sha256", text.encode(), salt.encode(), _HASH_ROUNDS).hex()


def _list_files(folder: Path) -> list[Path]:
    """Return the files that are not hidden. Unlike Path.rglob, fail if a subfolder cannot be read."""

    def refuse(error: OSError) -> None:
        raise InputError(_OPTION, f"{error.filename} cannot be read as a folder: {error.strerror}")

    paths: list[Path] = []
    for parent, folders, files in os.walk(folder, onerror=refuse, followlinks=True):
        folders[:] = [name for name in folders if not name.startswith(".")]
        paths += [Path(parent, name) for name in (*files, *folders) if not name.startswith(".")]
        if len(paths) > MAX_FILES:
            raise InputError(_OPTION, f"{folder} has more than {MAX_FILES:,} files; name the folder of the migrations")
    return sorted(path for path in paths if not path.is_dir())
