# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decides what an empty extra variable means, such as a blank answer of a survey. It hides the inventory's value."""

from __future__ import annotations

import typing as t

from .known_variables import FALLS_BACK, KNOWN

Values = t.Mapping[str, t.Any]


def is_empty(value: t.Any) -> bool:
    return value is None or (isinstance(value, str) and not value.strip())


def list_empty_variables(extra_vars: Values) -> list[str]:
    return [name for name in extra_vars if name in KNOWN and is_empty(extra_vars[name])]


def select_fallbacks(empty: t.Iterable[str], inventory: Values) -> dict[str, t.Any]:
    """Return the inventory's values that take the place of the empty variables."""
    return {name: inventory[name] for name in empty if name in FALLS_BACK and name in inventory}


def explain_hidden_values(empty: t.Iterable[str], inventory: Values, *, is_complete: bool) -> list[str]:
    """Return a warning for each empty variable that hides a value, or may hide one if `inventory` is not complete."""
    remedy = "To use that value, leave the variable out or repeat the value."
    warnings = []
    for name in empty:
        if name not in inventory and not is_complete:
            warnings.append(f"The extra variable {name} is empty, and hides any value that the inventory has. {remedy}")
        elif name not in FALLS_BACK and not is_empty(inventory.get(name)):
            warnings.append(f"The extra variable {name} is empty, so the inventory's value is not used. {remedy}")
    return warnings
