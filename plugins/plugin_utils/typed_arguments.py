# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Converts the arguments of a task from the forms in which people type them, and finds invalid ones. Pure.

Ansible's own checks do not accept blanks around values or units. Their messages name the module's option instead of the
variable that the user typed.
"""

from __future__ import annotations

import re
import typing as t

from ..module_utils._cluster.spec.options import OPTIONS
from ..module_utils._common import values
from ..module_utils._common.errors import InputError
from ..module_utils._common.log import log_ignored_error, suppress
from ..module_utils._common.times import spell_out_doubtful_m
from ..module_utils._common.unquoted_texts import refuse_unquoted_number

Values = t.Mapping[str, t.Any]  # the arguments of a task
Kind = t.Mapping[str, t.Any]  # type, choices and other properties of an argument
Spec = t.Mapping[str, Kind]  # a module's argument spec

# Options that are numbers of seconds or hours, with the seconds in that unit. Users may also type durations, such as
# 5m.
_UNITS = {
    **dict.fromkeys(
        ("connect_timeout", "gc_ttlseconds", "healthy_for", "max_runtime", "seconds", "statement_timeout"), 1
    ),
    "hours": 3600,
}
# Options whose text stays exactly as typed, because it is written into the database, or because any change of it would
# restart pods.
_EXACT = ("comment", "value", *(option.name for option in OPTIONS if option.scope not in ("identity", "run")))
_NAMES = ("database", "user")
# Ages at which the database deletes data, and the lists of a cluster in which they also occur.
_LIFETIMES = {"retentions": "databases", "gc_ttlseconds": "zones"}


def normalize_arguments(arguments: Spec, given: Values) -> dict[str, t.Any]:
    """Convert values to the form that Ansible's own checks accept.

    Texts become lists, and numbers lose their units. Blanks around values are removed.
    """
    return {name: _normalize_argument(name, arguments.get(name, {}), value) for name, value in given.items()}


def _normalize_argument(name: str, kind: Kind, value: t.Any) -> t.Any:
    if isinstance(value, (str, list)) and kind.get("type") == "list" and kind.get("elements") == "str":
        return [item.strip() if isinstance(item, str) else item for item in values.parse_list(name, value)]
    if kind.get("type") == "dict" and not kind.get("options") and not kind.get("no_log") and _is_typed_as_list(value):
        pairs = [str(each).partition("=") for each in values.parse_list(name, value)]
        return {old.strip(): new.strip() for old, _equals, new in pairs}
    if not isinstance(value, str) or name in _EXACT:
        return value
    if kind.get("type") == "dict" and not value.strip():  # an unanswered question of a survey
        return None
    if kind.get("no_log"):  # if the secret were a blank, Ansible would hide every blank of the result
        return value if value.strip() else ""
    if name in _UNITS:
        return value if (number := values.parse_number_or_duration(value, _UNITS[name])) is None else str(number)
    if name.endswith("_bytes"):
        return value if (number := values.parse_byte_size(value)) is None else str(number)
    return value.strip() if kind.get("type", "str") in ("str", "path") else value


def _is_typed_as_list(value: t.Any) -> bool:
    """Return whether the value of a dictionary option was typed as a list, such as `shop.a=shop.b, shop.c`.

    JSON and `a=b c=d` do not count, because Ansible itself converts them to a dictionary.
    """
    if isinstance(value, str):
        if value.lstrip().startswith("["):
            return True
        words = [] if re.search("[{\"']", value) else re.split(r"[,\s]+", value.strip(", \n"))
        return any(word and "=" not in word for word in words)
    return isinstance(value, list) and all(isinstance(item, str) for item in value)


def explain_invalid_values(arguments: Spec, given: Values, names: t.Mapping[str, str]) -> list[str]:
    """Return a message for each value that its option does not allow.

    Args:
        given: the values that `normalize_arguments` returns.
        names: the variable behind each option.
    """
    messages = []
    for name, value in given.items():
        problem = "" if value is None or value == "" else _explain_invalid_value(arguments.get(name, {}), value)
        messages += [f"{names.get(name, name)}: {problem}"] if problem else []
    return messages


def _explain_invalid_value(kind: Kind, value: t.Any) -> str:
    """Return why a value does not fit an option's type or choices; "" if it fits."""
    word, choices, options = str(value).strip(), kind.get("choices"), kind.get("options")
    items = value if isinstance(value, list) else [value]
    if any(isinstance(item, str) and "\0" in item for item in items):  # it would cut off Ansible's log of the task
        return "has a NUL character; remove it"
    if kind.get("type") == "int" and not isinstance(value, int) and not re.fullmatch(r"[+-]?[0-9]{1,18}(\.0*)?", word):
        return f"{word[:80]!r} is not a whole number"
    if kind.get("type") == "bool" and not isinstance(value, (int, float)):
        try:
            values.parse_boolean("", value)
        except InputError:
            log_ignored_error()
            return f"{word[:80]!r} is not a boolean; allowed are true and false"
    if choices and not isinstance(value, bool) and (wrong := [repr(item) for item in items if item not in choices]):
        return f"{', '.join(wrong)[:80]} is not allowed; allowed are {', '.join(choices)}"
    if kind.get("type") == "dict" and options and not _is_dictionary(value):
        return f"must be a dictionary with some of {', '.join(options)}"
    if kind.get("elements") == "dict" and options and not all(map(_is_dictionary, items)):
        return f"must be a list of dictionaries with some of {', '.join(options)}"
    return ""


def _is_dictionary(value: t.Any) -> bool:
    """Return whether a value is a dictionary, or a text in one of the forms that Ansible converts to one."""
    if isinstance(value, str):
        return bool(re.fullmatch(r"\{.*\}|\w+=.*", value.strip(), re.DOTALL))
    return isinstance(value, t.Mapping)


def explain_unquoted_values(arguments: Spec, given: Values, names: t.Mapping[str, str]) -> list[str]:
    """Return a message for each password or name that YAML has read as a number or boolean, because it has no quotes.

    Ansible would silently convert it back to a text, but not always to the same one.
    """
    messages = []
    for name, value in given.items():
        kind = arguments.get(name, {})
        if kind.get("type") == "str" and (kind.get("no_log") or name in _NAMES):
            try:
                refuse_unquoted_number(names.get(name, name), value)
            except InputError as error:
                messages.append(error.msg)
    return messages


def explain_doubtful_lifetimes(given: Values) -> list[str]:
    """Return a message for each lifetime of data whose `m` or `M` means minutes, but may be meant as months."""
    messages = []
    for option, list_option in _LIFETIMES.items():
        entries = [given]
        with suppress(InputError):
            entries += values.parse_list_or_dict(list_option, given.get(list_option) or [], list)
        for value in (entry.get(option) for entry in entries if isinstance(entry, t.Mapping)):
            if spellings := spell_out_doubtful_m(value):
                problem = f"{option}: {value!r} counts minutes, not months, and the database deletes what is older"
                messages.append(f"{problem}. Write {' or '.join(spellings)}.")
    return messages
