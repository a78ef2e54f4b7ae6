# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Refuses declarations that name an unknown user, role or database, before anything is changed. Pure."""

from __future__ import annotations

from collections.abc import Collection
from difflib import get_close_matches

from ..._common.errors import Reason, Refusal


def refuse_unknown_name(kind: str, name: str, existing: Collection[object], location: str) -> None:
    """Raise Refusal if `name` is not among the `existing` names, and suggest similar ones.

    The message begins with `location`, the declaration that has the name. `kind` is a word such as `database`.
    """
    if name in existing:
        return
    names = sorted(map(str, existing))
    candidates = get_close_matches(name, names, cutoff=0.7) or names
    more = f" and {len(candidates) - 10} more" if candidates[10:] else ""
    remedy = f"Correct the name. Existing names: {', '.join(candidates[:10]) or 'none'}{more}."
    raise Refusal(f"{location}: {kind} {name} does not exist", Reason.NOT_FOUND, remedy, missing=kind, resumable=False)
