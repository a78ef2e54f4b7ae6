# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Finds extra variables that belong to another playbook, above all those that select a node, table, time or state.

All playbooks of a run, and all jobs of an AWX workflow, get the same extra variables. So a variable that another
playbook of the run reads is no mistake. It is only refused if it is certain that nothing else reads it.
"""

from __future__ import annotations

import re
import typing as t
from dataclasses import dataclass
from pathlib import Path

import yaml
from ansible import context

from ..module_utils._common.errors import Reason, Refusal
from ..module_utils._common.log import suppress
from .empty_variables import is_empty
from .known_variables import ARGUMENTS, LASTING, READ_BY, REFUSED_BY, SELECTS, SIMILAR, STATE_OF
from .option_variables import Values

PLAYBOOK = "__kaiwudb_playbook"  # every play of the collection sets it
_COLLECTION = "kaiwudb.kubernetes."
_ROOT = Path(__file__).resolve().parents[2]
_IMPORTS = ("import_playbook", "ansible.builtin.import_playbook", "ansible.legacy.import_playbook")
_STATE = "kaiwudb_state"
_MAX_NAMED = 3
_PURPOSES = SELECTS | SIMILAR


@dataclass(frozen=True)
class Command:
    """What the user has given to ansible-playbook."""

    playbooks: t.Sequence[str]
    extra_vars: Values
    extra_var_arguments: t.Sequence[str] = ()  # the texts after -e

    def is_typed(self, name: str) -> bool:
        """Return whether an extra variable is on the command line itself, instead of in a file."""
        return any(_mentions(text, name) for text in self.extra_var_arguments)


@dataclass(frozen=True)
class Run:
    """The plays of one call of ansible-playbook."""

    playbooks: frozenset[str] = frozenset()  # of the collection
    other_plays: tuple[str, ...] = ()  # as text. They may also read variables that they do not name

    def __add__(self, other: Run) -> Run:
        return Run(self.playbooks | other.playbooks, self.other_plays + other.other_plays)


def read_command(extra_vars: Values) -> Command:
    return Command(context.CLIARGS.get("args") or (), extra_vars, context.CLIARGS.get("extra_vars") or ())


def check_extra_vars(variables: Values, command: Command, *, is_strict: bool) -> list[str]:
    """Return a warning for each variable that the task's playbook ignores.

    Raise Refusal if ignoring it would do harm, and with `kaiwudb_strict` for every selector.
    """
    playbook = str(variables.get(PLAYBOOK))
    if playbook not in READ_BY:
        return []
    given = {name for name, value in command.extra_vars.items() if _is_argument(name, command) and not is_empty(value)}
    foreign = sorted(given - READ_BY[playbook])
    if not foreign:
        return []
    run = read_run(command.playbooks) + Run(frozenset({playbook}))
    is_whole_run_known = not run.other_plays and "awx_workflow_job_id" not in command.extra_vars
    chosen = {SELECTS.get(name) for name in given & READ_BY[playbook]}
    warnings = []
    for name in foreign:
        if _has_effect(name, run, variables):
            continue
        problem = f"playbook {playbook} does not read {name}"
        remedy = _name_what_is_meant(name, playbook)
        is_harmful = name in REFUSED_BY.get(playbook, ()) and SELECTS[name] not in chosen
        is_mistake = is_whole_run_known and name in SELECTS and (name not in LASTING or command.is_typed(name))
        if is_mistake and (is_harmful or is_strict):
            raise Refusal(problem, Reason.INVALID_OPTION, remedy, resumable=False)
        if name in SELECTS or is_whole_run_known:
            warnings.append(f"{problem}; it is ignored. {remedy}")
    return warnings


def read_run(names: t.Iterable[str], folder: Path = Path()) -> Run:
    """Return the plays of playbooks, and of those that they import."""
    run = Run()
    for name in names:
        path = (folder / name).resolve()
        own = path.stem if path.parent == _ROOT / "playbooks" else name.partition(_COLLECTION)[2]
        if own in READ_BY:
            run += Run(frozenset({own}))
            continue
        for play in _load_plays(path):
            imported = [play[key] for key in _IMPORTS if key in play]
            run += read_run(imported, path.parent) if imported else Run(other_plays=(repr(play),))
    return run


def _load_plays(path: Path) -> list[Values]:
    """Return one empty play for what cannot be read: a template, a pipe, or a playbook of another collection."""
    plays = None
    if path.is_file():
        with suppress(OSError, yaml.YAMLError):
            plays = yaml.load(path.read_bytes(), yaml.BaseLoader)  # noqa: S506 - it builds only texts
    return plays if isinstance(plays, list) else [{}]


def _is_argument(name: str, command: Command) -> bool:
    """Return whether a variable is meant for this run. A file (-e @FILE) may hold settings for all playbooks."""
    return name in SELECTS or (name in ARGUMENTS and command.is_typed(name))


def _has_effect(name: str, run: Run, variables: Values) -> bool:
    """Return whether a play reads a variable, also through a role or a template, or does anyway what it says."""
    if name == _STATE and variables.get(name) in ("present", *map(STATE_OF.get, run.playbooks)):
        return True
    if any(_mentions(play + _read_role_arguments(play), name) for play in run.other_plays):
        return True
    read = set().union(*(READ_BY[playbook] for playbook in run.playbooks))
    with suppress(Exception):  # a vault may be closed
        return name in read or any(_mentions(repr(variables.get(other)), name) for other in read)
    return False


def _read_role_arguments(play: str) -> str:
    """Return the argument specs of the collection's roles that a play names."""
    roles = [role for role in (_ROOT / "roles").iterdir() if _mentions(play, _COLLECTION + role.name)]
    return "".join((role / "meta/argument_specs.yml").read_text(encoding="utf-8") for role in roles)


def _mentions(text: str, name: str) -> bool:
    return re.search(rf"\b{name}\b", text) is not None


def _name_what_is_meant(name: str, playbook: str) -> str:
    """Return the playbook's own variables for the same purpose, and the playbooks that read this one."""
    own = sorted(other for other in READ_BY[playbook] if _PURPOSES.get(other, other) == _PURPOSES.get(name))
    readers = [other for other, read in READ_BY.items() if name in read]
    readers.sort(key=lambda other: other != "deploy")
    if name == _STATE:
        owner = "the role cluster; there are also the playbooks stop, start and remove"
    elif len(readers) > _MAX_NAMED:
        owner = f"playbooks such as {readers[0]}"
    else:
        owner = "playbook " + " or ".join(readers)
    advice = f"Use {' or '.join(own)} here" if own else "Leave it out to run this playbook"
    return f"{advice}. {name} is for {owner}."
