# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Cluster settings. They are compared with the stored values, because the engine shows rounded ones. Pure."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any

from ..._common import times
from ..._common.errors import InputError, Reason, Refusal
from .change import Change, Row, RunQuery, quote_literal
from .missing import refuse_unknown_name
from .trial import refuse_if_trial_fails

# Settings that only the collection itself changes, and when.
RESERVED_SETTINGS = {
    "version": "changes with an upgrade (playbook finalize)",
    "cluster.preserve_downgrade_option": "is set during an upgrade, and reset by playbook finalize",
}
_SECRET = re.compile(r"secret|password|passphrase|token|credential|license|(^|[._])key($|[._])")
_BOOLEANS = dict.fromkeys(("true", "yes", "on", "t", "y", "1"), True)
_BOOLEANS |= dict.fromkeys(("false", "no", "off", "f", "n", "0"), False)
_BYTES = re.compile(r"(-?)([0-9]+(?:\.[0-9]+)?)\s*([kmgtpe]?)(i?)b?")


@dataclass(frozen=True)
class Setting:
    """A declared cluster setting."""

    name: str
    value: str | None = field(repr=False)  # as text; None for the engine's default

    @property
    def is_secret(self) -> bool:
        return is_secret_setting(self.name)


def is_secret_setting(name: str) -> bool:
    """Return whether the setting's name suggests a secret value, such as a password or a token."""
    return bool(_SECRET.search(name.lower()))


def parse_setting(name: Any, value: Any, location: str = "setting") -> Setting:
    """Parse the declaration of a cluster setting. Raise InputError if its name or value is not valid."""
    name = str(name).strip().lower()
    if not re.fullmatch(r"[a-z][a-z0-9_]*(\.[a-z0-9_]+)*", name) or len(name) > 200:
        raise InputError(location, f"{name[:80]!r} is not a setting's name; SHOW ALL CLUSTER SETTINGS lists them")
    if when_it_changes := RESERVED_SETTINGS.get(name):
        raise InputError(location, f"{name} is managed by the collection: it {when_it_changes}; leave it out")
    if isinstance(value, (dict, list, tuple)) or "\0" in str(value):
        raise InputError(location, f"the value of {name} must be a text, a number or a boolean")
    given = None if value is None else str(value)
    # Ansible converts booleans to True and False.
    return Setting(name, given.lower() if given in ("True", "False") else given)


def plan_setting_changes(desired: Sequence[Setting], run_query: RunQuery) -> list[Change]:
    """Return the changes that these settings need. Raise Refusal if the engine does not know one of them.

    A declared value is stored even if it equals the default, because a later release may have another default.
    """
    if not desired:
        return []
    stored_rows = {row["name"]: row for row in run_query('SELECT name, value, "valueType" FROM system.settings')}
    changes = []
    for setting in desired:
        row = stored_rows.get(setting.name)
        if row is None:
            changes += [] if setting.value is None else [_build_set_or_reset(setting, None)]
            continue
        stored = row["value"] or ""
        if setting.value is None or not _is_same_value(setting, stored, row["valueType"] or "s", run_query):
            changes.append(_build_set_or_reset(setting, stored))
    if changes and (rows := run_query("SHOW ALL CLUSTER SETTINGS")):  # a cluster that is only planned returns no rows
        known = {row["variable"] for row in rows}
        for change in changes:
            refuse_unknown_name("setting", change.setting, known, "settings")
    return changes


def refuse_values_of_wrong_type(desired: Sequence[Setting], changes: Sequence[Change], run_query: RunQuery) -> None:
    """Raise Refusal if the engine cannot read a new value. It checks the limits of a value only when it stores it."""
    statements = {change.setting: change.statement for change in changes}
    rows = {row["variable"]: row for row in run_query("SHOW ALL CLUSTER SETTINGS")} if changes else {}
    for setting in desired:
        if setting.name not in statements or setting.value is None or setting.is_secret:  # errors show the value
            continue
        subject = f"setting {setting.name}"
        if expected := _find_expected_form(setting.value, rows.get(setting.name, {})):
            cause = f"the database refuses {subject}: {setting.value[:60]!r} is not {expected}"
            raise Refusal(cause, Reason.INVALID_OPTION, "Correct its value.", resumable=False)
        refuse_if_trial_fails(subject, f"EXPLAIN {statements[setting.name]}", "Correct its value.", run_query)


def _find_expected_form(value: str, row: Row) -> str:
    """Return what a size or a choice should look like; "" if it may be right. `EXPLAIN` takes any text for these."""
    if row.get("setting_type") == "z" and not re.match(r"\s*-?[0-9.]", value):
        return "a size such as 16MiB"
    if row.get("setting_type") == "e" and (listed := re.search(r"\[([^][]+ = \d+)\]$", row["description"])):
        choices = dict(choice.rsplit(" = ", 1) for choice in re.findall(r"\s*(.+? = \d+),?", listed[1]))
        return "" if value.lower() in (*choices, *choices.values()) else f"one of {', '.join(choices)}"
    return ""


def _build_set_or_reset(setting: Setting, stored: str | None) -> Change:
    name, value = setting.name, setting.value
    arguments: tuple[str, ...] = ()
    before, after = (stored and "(set)", value and "(another one)") if setting.is_secret else (stored, value)
    if value is None:
        title, statement = f"{name} goes back to its default", f"RESET CLUSTER SETTING {name}"
    elif setting.is_secret:  # not in the statement, which error messages may contain
        title, statement, arguments = f"{name} gets another value", f"SET CLUSTER SETTING {name} = %s", (value,)
    else:  # a literal works for all types, an argument not for enumerations
        title = f"{name} = {' '.join(value.split())[:60]}"
        statement = f"SET CLUSTER SETTING {name} = {quote_literal(value)}"
    return Change(f"setting/{name}", title, statement, arguments, {f"setting/{name}": (before, after)}, setting=name)


def _is_same_value(setting: Setting, stored: str, type_letter: str, run_query: RunQuery) -> bool:
    """Return whether the declared and the stored value mean the same, such as `5m` and `300s`.

    A declared value that cannot be parsed counts as different: the engine then refuses it.
    """
    value = setting.value or ""
    if type_letter == "e" and not value.isdigit():  # stored as a number, shown by its name
        return value.lower() == str(next(iter(run_query(f"SHOW CLUSTER SETTING {setting.name}")[0].values()))).lower()
    parsers: dict[str, Callable[[str], object]] = {
        "b": _BOOLEANS.get,
        "d": _parse_seconds,
        "z": _parse_bytes,
        "i": _parse_number,
        "f": _parse_number,
    }
    parse_value = parsers.get(type_letter)
    if parse_value is None:
        return value == stored
    parsed = parse_value(value.strip().lower())
    return parsed is not None and parsed == parse_value(stored.strip().lower())


def _parse_number(text: str) -> Decimal | None:
    return Decimal(text) if re.fullmatch(r"[+-]?([0-9]+\.?[0-9]*|\.[0-9]+)(e[+-]?[0-9]{1,3})?", text) else None


def _parse_seconds(text: str) -> float | None:
    """Parse a duration such as `45m`, `1h30m`, `45m0s` or `00:45:00`. A number without a unit means seconds."""
    number = _parse_number(text)
    seconds = times.parse_duration(text) if number is None else float(number)
    return None if seconds is None else round(seconds, 9)


def _parse_bytes(text: str) -> int | None:
    """Parse a size such as `16MiB`, `16 MB` or `16777216`."""
    match = _BYTES.fullmatch(text)
    if not match:
        return None
    size = int(Decimal(match[2]) * (1024 if match[4] else 1000) ** " kmgtpe".index(match[3] or " "))
    return -size if match[1] else size
