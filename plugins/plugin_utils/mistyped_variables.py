# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Finds mistyped variables."""

from __future__ import annotations

import difflib
import json
import typing as t

from ansible.parsing.splitter import split_args

from .known_variables import INTERNAL, KNOWN

PREFIX = "kaiwudb_"
OUTPUT_FILES = (f"{PREFIX}adopt_file", f"{PREFIX}report_file")  # paths that a playbook writes at its end
# kaiwudb_pause is for the playbook pause, kaiwudb_paused for inventories.
_OTHER_PAUSE_VARIABLE = {"kaiwudb_pause": "kaiwudb_paused", "kaiwudb_paused": "kaiwudb_pause"}
# What people guess, although it does not resemble the variable.
_MEANT = {
    f"{PREFIX}{guess}": f"{PREFIX}image" for guess in ("version", "release", "tag", "image_tag", "upgrade_version")
}


def explain_wrong_pause_variable(extra_vars: t.Mapping[str, t.Any], expected: str) -> list[str]:
    """Return a message if `-e` sets kaiwudb_paused although the playbook reads kaiwudb_pause, or the reverse."""
    other = _OTHER_PAUSE_VARIABLE.get(expected, "")
    if expected in extra_vars or extra_vars.get(other) in (None, ""):  # surveys send empty texts
        return []
    return [f"{other}: this playbook uses {expected} instead; write -e {expected}=…"]


def explain_values_cut_at_a_space(extra_var_arguments: t.Iterable[t.Any]) -> list[str]:
    """Return a message for each `-e name=value` of which Ansible drops a part, because it has an unquoted space."""
    messages = []
    for text in extra_var_arguments:
        words = [] if not isinstance(text, str) or text[:1] in ("@", "{", "[") else split_args(text)
        name, kept, lost = "", "", ""
        for word in [*words, "="]:
            if "=" not in word:
                lost += f" {word}"
                continue
            if lost and name.startswith(PREFIX):
                whole = f"{kept}{lost}"
                whole = whole if whole[0] in "[{" else json.dumps(whole, ensure_ascii=False)
                advice = f"Write -e '{{\"{name}\": {whole}}}'"
                messages.append(f"{name}: -e ends a value at a space, so {lost.strip()!r} is lost. {advice}")
            (name, _equals, kept), lost = word.partition("="), ""
    return messages


def explain_unknown_variables(variables: t.Iterable[str]) -> list[str]:
    """Return a message for each variable that has the collection's prefix, but is unknown to it."""
    messages = []
    names = {name.removeprefix(PREFIX): name for name in KNOWN - INTERNAL}
    for name in sorted(name for name in variables if name.startswith(PREFIX) and name not in KNOWN):
        near = difflib.get_close_matches(name.removeprefix(PREFIX), names, 1, 0.7)
        meant = _MEANT.get(name) or (near and names[near[0]])
        hint = f"; did you mean {meant}?" if meant else ""
        messages.append(f"this collection has no variable {name}{hint}")
    return messages


def explain_misspelt_prefixes(variables: t.Collection[str]) -> list[str]:
    """Return a message for each variable that resembles one of the collection's, but has a mistake in the prefix.

    There is no message if the correct variable is set, too.
    """
    messages = []
    for name, typed in _find_names_like_ours(variables).items():
        near = [] if name.startswith(PREFIX) else difflib.get_close_matches(typed, KNOWN, 1, 0.85)
        if near and near[0] not in variables:
            messages.append(f"{name} has no effect; did you mean {near[0]}?")
    return messages


def explain_misspellings_of(wanted: t.Collection[str], variables: t.Collection[str]) -> dict[str, str]:
    """Return a message by name for each unknown variable that is almost a wanted one, if that one is not set."""
    messages = {}
    names = {name.removeprefix(PREFIX): name for name in KNOWN}
    for name, typed in _find_names_like_ours(variables).items():
        for near in difflib.get_close_matches(typed.partition("_")[2], names, 1, 0.85):
            if names[near] in wanted and names[near] not in variables:
                messages[name] = f"{name} has no effect; did you mean {names[near]}?"
    return messages


def _find_names_like_ours(variables: t.Collection[str]) -> dict[str, str]:
    """Return the unknown variables that begin like the collection's, each with its name in lower case and with _."""
    unknown = sorted(name for name in variables if name[:1] in ("k", "K") and name not in KNOWN)
    typed = {name: name.lower().replace("-", "_") for name in unknown}
    # Compare only the prefix, which is fast: an inventory for Kubernetes itself may have hundreds of variables that
    # begin with kube_.
    return {name: text for name, text in typed.items() if difflib.get_close_matches(text[: len(PREFIX)], [PREFIX])}
