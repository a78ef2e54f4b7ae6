# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Finds inventory files that Ansible cannot read or ignores, so that their variables have no effect."""

from __future__ import annotations

import codecs
import difflib
import os
import re
import typing as t
from pathlib import Path

import yaml

from ..module_utils._common.log import suppress

_ENDINGS = ("", ".yml", ".yaml", ".json")  # of files with variables
# If more files match no host or group, they belong to another inventory. Searching similar names for all of them could
# take minutes.
_MAX_UNMATCHED = 5
# Full-width characters and special blanks that input methods produce, and the characters that YAML needs instead.
_INTENDED = {"：": ":", "，": ",", "\u3000": " ", "\u00a0": " "}
_FULL_WIDTH = re.compile(f"[{''.join(_INTENDED)}]")
_MAX_SIZE = 10**7  # bytes; larger files are no inventories


class _Loader(yaml.SafeLoader):
    """A YAML loader that ignores Ansible's own tags, such as !vault."""


_Loader.add_multi_constructor("!", lambda _loader, _tag, _node: None)


def explain_unreadable_inventories(sources: t.Iterable[str]) -> list[str]:
    """Return a message for each inventory that does not exist or that Ansible cannot read."""
    messages = []
    for path in _select_path_sources(sources):
        if path.is_file() and not _is_utf8_without_bom(_read_bytes_or_empty(path)):
            messages.append(f"{_shorten_path(path)} must be saved as UTF-8, without a byte order mark (BOM)")
        elif path.is_file() and not os.access(path, os.X_OK) and (problem := _describe_syntax_error(path)):
            messages.append(f"{_shorten_path(path)}{problem}")
        elif not path.exists():
            messages.append(f"{_shorten_path(path)} does not exist")
    return messages


def _describe_syntax_error(path: Path) -> str:
    """Return line and description of the first error in an inventory file, or an empty text."""
    text = _read_bytes_or_empty(path).decode()
    if path.suffix not in (".yml", ".yaml", ".json"):
        return _describe_ini_error(path, text)
    try:
        yaml.load(text, Loader=_Loader)  # noqa: S506 - it builds no objects
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        line, column = (mark.line, mark.column) if mark else (0, 0)
        lines = text.splitlines()
        for number in range(max(0, line - 1), min(line + 1, len(lines))):
            if found := _FULL_WIDTH.search(lines[number]):
                problem = f"{found[0]!r} is a full-width character. Write {_INTENDED[found[0]]!r}"
                return f", line {number + 1}, character {found.start() + 1}: {problem}"
        hint = ". Put a value with a colon into quotes" if "mapping values" in str(error.problem) else ""
        hint = ". Write spaces instead of the tab" if "'\\t'" in str(error.problem) else hint
        return f", line {line + 1}, character {column + 1}: {error.problem}{hint}"
    except yaml.YAMLError as error:
        return f": {error}"
    return ""


def _describe_ini_error(path: Path, text: str) -> str:
    """Return the first error in an inventory in Ansible's INI format, with Ansible's own message."""
    from ansible.errors import AnsibleError
    from ansible.inventory.data import InventoryData
    from ansible.parsing.dataloader import DataLoader
    from ansible.plugins.loader import inventory_loader

    try:
        inventory_loader.get("ini").parse(InventoryData(), DataLoader(), str(path.absolute()), cache=False)
    except AnsibleError as error:
        message = str(error).strip().splitlines()[0].removeprefix("Failed to parse inventory: ")
        spaced_lines = (at for at, line in enumerate(text.splitlines(), 1) if re.match(r"[^#;\[]*(\s=|=\s)", line))
        number = next(spaced_lines, 0) if "key=value" in message else 0
        return f", line {number}: write = without spaces around it" if number else f": {message}"
    return ""


def _select_path_sources(sources: t.Iterable[str]) -> list[Path]:
    """Return the inventories that are files or directories, without lists of hosts such as `-i orders,`."""
    return [Path(source) for source in sources if "," not in source]


def _read_bytes_or_empty(path: Path) -> bytes:
    with suppress(OSError), path.open("rb") as file:  # a hint must not fail the run
        return file.read(_MAX_SIZE)
    return b""


def _is_utf8_without_bom(data: bytes) -> bool:
    with suppress(UnicodeDecodeError):
        return "\0" not in data.decode() and not data.startswith(codecs.BOM_UTF8)
    return False


def explain_ignored_variable_files(
    sources: t.Iterable[str], playbook_directory: str, groups: t.Collection[str], hosts: t.Collection[str]
) -> list[str]:
    """Return a message for each file in group_vars or host_vars that sets `kaiwudb_*` variables, but is not used.

    Args:
        sources: the inventories.
        playbook_directory: directory of the playbook. Ansible reads group_vars and host_vars there and beside the
            inventories.
    """
    inventory_directories = [
        path if path.is_dir() else path.parent for path in _select_path_sources(sources) if path.exists()
    ]
    if not inventory_directories:
        return []
    searched = {Path(playbook_directory).resolve(), *(path.resolve() for path in inventory_directories)}
    messages = []
    for directory in sorted({*searched, Path.cwd()}):
        for kind, names in (("group_vars", dict.fromkeys(groups)), ("host_vars", dict.fromkeys(hosts))):
            files = {
                path: (path.name, "") if path.is_dir() else (path.stem, path.suffix)
                for path in sorted((directory / kind).glob("*"))
            }
            unmatched = sum(name not in names for name, _ending in files.values())
            for path, (name, ending) in files.items():
                may_be_mistyped = name not in names and unmatched <= _MAX_UNMATCHED
                near = difflib.get_close_matches(name, names, 1, 0.8) if may_be_mistyped else []
                shown = _shorten_path(path)
                if directory not in searched:
                    if (name in names or near) and _sets_collection_variables(path):
                        expected = _shorten_path(inventory_directories[0] / kind)
                        messages.append(f"{shown} is not read: Ansible looks beside the inventory, in {expected}")
                elif ending == ".txt" and _sets_collection_variables(path):
                    messages.append(f"{shown} is not read: its name must end with .yml")
                elif ending in _ENDINGS and near and _has_mistyped_file_name(path, name):
                    messages.append(f"{shown} applies to no host; did you mean {near[0]}{ending}?")
    return messages


def _has_mistyped_file_name(path: Path, name: str) -> bool:
    """Return whether a file in group_vars or host_vars probably has a mistyped name.

    That is so if the file sets variables of the collection, and no inventory beside group_vars mentions `name`. All
    inventories there are searched, because they may share group_vars.
    """
    inventories = (each for each in path.parents[1].iterdir() if each.is_file())
    word = re.compile(rb"(?<![\w.-])" + re.escape(name.encode()) + rb"(?![\w.-])")
    return _sets_collection_variables(path) and not any(word.search(_read_bytes_or_empty(each)) for each in inventories)


def _sets_collection_variables(path: Path) -> bool:
    """Return whether the file, or a file in the directory, sets a variable of the collection."""
    files = [each for each in path.rglob("*") if each.is_file()] if path.is_dir() else [path]
    return any(b"kaiwudb_" in _read_bytes_or_empty(each).replace(b"\0", b"") for each in files)


def _shorten_path(path: Path) -> str:
    """Return the path relative to the current directory if it is below it; otherwise unchanged."""
    return os.path.relpath(path) if path.is_relative_to(Path.cwd()) else str(path)
