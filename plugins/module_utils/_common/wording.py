# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Words that messages share: numbers with nouns, and the names of options."""

from __future__ import annotations

import functools
import json
import os
import re
from collections.abc import Sequence

from .remedy import Remedy

# Environment variable with JSON: option -> Ansible variable that sets it. Tasks set it for their module.
OPTION_VARIABLES = "KAIWUDB_OPTION_VARIABLES"
NOTHING_CHANGED = "Nothing was changed."


def pluralize(number: int, noun: str) -> str:
    """Return the number followed by the noun in singular or plural: `1 node`, `3 nodes`."""
    return f"{number} {noun}" + ("" if number == 1 else "s")


def user_option_name(name: str) -> str:
    """Return an option's name as the user knows it: the variable `kaiwudb_replicas` if that was set, else `replicas`.

    The name may continue with an index or a key, such as `users[0].name`.
    """
    word = re.match(r"\w*", name)[0]  # type: ignore[index]  # matches always
    return _parse_option_variables(os.environ.get(OPTION_VARIABLES, "{}")).get(word, word) + name[len(word) :]


def format_playbook_command(playbook: str, **options: object) -> str:
    """Return the command that runs a playbook of the collection on this cluster, with these options as variables."""
    return Remedy(playbook, options).format_command()


@functools.lru_cache(maxsize=1)
def _parse_option_variables(text: str) -> dict[str, str]:
    return dict(json.loads(text))


def join_first_few(texts: Sequence[str], count: int, separator: str = ", ") -> str:
    """Join the first `count` texts, and say how many were omitted: `a, b and 3 more`."""
    return separator.join(texts[:count]) + (f" and {len(texts) - count} more" if texts[count:] else "")
