# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads which variables docs/variables.yml declares for each playbook, and writes known_variables.py from that."""

from __future__ import annotations

import fnmatch
import functools
import textwrap
from collections.abc import Iterable

import yaml

from . import generate
from .generate import PREFIX, Entry

SOURCE = "docs/variables.yml"
TABLES = {
    "CONNECTION": generate.CONNECTION,
    "OPTIONS": [name for name in generate.ALL if name != "operations"],  # most playbooks choose their operations
    "DESCRIBING": generate.OPTIONS.DESCRIBING,
    "VOLUMES": generate.VOLUMES,
    "SCHEDULE": [f"backup_{name}" for name in generate.SCHEDULE_OPTIONS],
}
FORMER = {option.name: option.former for option in generate.OPTIONS.OPTIONS if option.former}


@functools.cache
def load_source() -> Entry:
    return dict(yaml.safe_load(generate.read(SOURCE)))


@functools.cache
def list_documented() -> list[str]:
    """Return the variables of playbooks and roles that have a row, without their prefix."""
    sections = [section for section in load_source()["sections"] if not section.get("of_example")]
    return [name.removeprefix(PREFIX) for section in sections for name in section["rows"]]


def expand(words: Iterable[str]) -> set[str]:
    """Return the variables that names, patterns and sets stand for, with their former names and without prefix."""
    sets = TABLES | load_source()["sets"]
    names: set[str] = set()
    for word in words:
        found = expand(sets[word]) if word in sets else fnmatch.filter(list_documented(), word)
        if not found:
            raise ValueError(f"{SOURCE} has no row for {PREFIX}{word}")
        names.update(found)
    return names | {FORMER[name] for name in names & FORMER.keys()}


@functools.cache
def map_playbooks_to_variables() -> dict[str, set[str]]:
    return {name: expand(playbook["reads"]) for name, playbook in load_source()["playbooks"].items()}


def build_known_variables() -> str:
    """Return the content of plugins/plugin_utils/known_variables.py."""
    source = load_source()
    playbooks = source["playbooks"]
    refused = {name: expand(playbook["refuses"]) for name, playbook in playbooks.items() if "refuses" in playbook}
    states = {name: playbook["state"] for name, playbook in playbooks.items() if "state" in playbook}
    known = "".join(f'        "{PREFIX}{name}",\n' for name in sorted({*expand(["*"]), *source["internal"]}))
    tables = {
        "INTERNAL": _format_names(source["internal"]),
        "READ_BY": _format_names_by_playbook(map_playbooks_to_variables()),
        "REFUSED_BY": _format_names_by_playbook(refused),
        "STATE_OF": _format_texts(states),
        "SELECTS": _format_purposes(source["selectors"]),
        "SIMILAR": _format_purposes(source["similar"]),
        "ARGUMENTS": _format_names(expand(["*"]) - expand(source["for_all"])),
        "LASTING": _format_names(expand(source["lasting"])),
        "FALLS_BACK": _format_names(expand(source["falls_back"]) - expand(source["never_falls_back"])),
    }
    return (
        generate.PYTHON_HEAD.replace("the table of options", SOURCE)
        + f'"""The variables of the collection, and of each playbook. {SOURCE} explains the tables."""\n\n'
        + "from __future__ import annotations\n\n\n"
        + "def _add_prefix(names: str) -> frozenset[str]:\n"
        + f'    return frozenset(f"{PREFIX}{{name}}" for name in names.split())\n\n\n'
        + f"KNOWN = frozenset(\n    {{\n{known}    }}\n)\n"
        + "".join(f"{name} = {text}\n" for name, text in tables.items())
    )


def _format_names(names: Iterable[str], indent: str = "") -> str:
    lines = textwrap.indent(textwrap.fill(" ".join(sorted(names)), 110), indent + "    ")
    return f'_add_prefix("""\n{lines}\n{indent}""")'


def _format_names_by_playbook(names: dict[str, set[str]]) -> str:
    return "{\n" + "".join(f'    "{key}": {_format_names(each, "    ")},\n' for key, each in names.items()) + "}"


def _format_purposes(purposes: dict[str, list[str]]) -> str:
    return _format_texts({PREFIX + name: key for key, words in purposes.items() for name in sorted(expand(words))})


def _format_texts(texts: dict[str, str]) -> str:
    return "{\n" + "".join(f'    "{key}": "{text}",\n' for key, text in texts.items()) + "}"
