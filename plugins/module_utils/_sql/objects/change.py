# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What users, databases, grants, settings and zones share: the type of a change, and quoting for SQL. Pure."""

from __future__ import annotations

import unicodedata
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..._common.errors import Reason, Refusal
from ..._common.wording import user_option_name

Row = Mapping[str, Any]  # each value is a text, or None for NULL
RunQuery = Callable[[str], Sequence[Row]]  # runs a query and returns its rows
Diff = Mapping[str, tuple["str | None", "str | None"]]  # values before and after, by what differs; without secrets


@dataclass(frozen=True)
class Change:
    """A statement that changes the database, with its description for the user."""

    id: str  # unique in its plan and the same in each run, such as `user/app`
    title: str  # what it does, in one line
    statement: str
    # Values for `%s` in the statement, which must then contain no other percent sign.
    arguments: tuple[str, ...] = field(default=(), repr=False)
    diff: Diff = field(default_factory=dict, hash=False)  # what it changes
    deletes_in: str = ""  # name of the database if the change deletes values, otherwise empty
    hint: str = ""  # a sentence for users who do not want to delete values
    setting: str = ""  # the cluster setting that it changes


def quote_identifier(*names: str) -> str:
    """Quote a name for SQL. Several arguments are joined by dots: `"shop"."items"`."""
    return ".".join('"' + name.replace('"', '""') + '"' for name in names)


def quote_identifiers(names: Iterable[str]) -> str:
    return ", ".join(quote_identifier(name) for name in names)


def quote_literal(text: str) -> str:
    """Quote a text as an SQL string, for places where no placeholder is allowed."""
    quoted = "'" + text.replace("'", "''") + "'"
    if "\0" not in text:
        return quoted
    # A NUL would end the statement. Only in a string with the prefix e do backslashes have a meaning.
    return "e" + quoted.replace("\\", r"\\").replace("\0", r"\x00")


def is_printable(text: str) -> bool:
    """Return whether a text has no control characters, line separators or surrogates."""
    return not any(unicodedata.category(character) in ("Cc", "Cs", "Zl", "Zp") for character in text)


def format_diff(changes: Iterable[Change]) -> dict[str, str]:
    """Return the changes in the format of Ansible's diff, with one line for each value."""
    rows = {subject: values for change in changes for subject, values in change.diff.items()}
    before, after = (
        "".join(f"{subject}: {values[side]}\n" for subject, values in sorted(rows.items()) if values[side] is not None)
        for side in (0, 1)
    )
    return {"before": before, "after": after}


def refuse_unconfirmed_deletion(changes: Iterable[Change], confirm: str | None, cluster: str) -> None:
    """Raise Refusal if a change would delete data, unless `confirm` is the name of its database or of the cluster."""
    for change in changes:
        if change.deletes_in and confirm not in (change.deletes_in, cluster):
            names = " or ".join(dict.fromkeys(repr(name) for name in (change.deletes_in, cluster)))
            remedy = f"{change.hint} To confirm this, set it to {names}.".lstrip()
            why = f"{user_option_name('confirm')}: this change deletes data: {change.title}"
            raise Refusal(why, Reason.INVALID_OPTION, remedy, option="confirm", resumable=False)


def parse_in_engine(statement: str, run_query: RunQuery) -> Row:
    """Return a statement in the engine's notation under `sql`, or what is wrong with it under `error`."""
    return {row["field"]: row["message"] for row in run_query(f"SHOW SYNTAX {quote_literal(statement)}")}
