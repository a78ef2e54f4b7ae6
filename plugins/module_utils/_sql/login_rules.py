# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Blocks all logins to a secure cluster but root's, for which the engine has a rule of its own. Pure.

The block stands before the user's rules, so that any run can remove it without a record of them.
"""

from __future__ import annotations

from .objects.change import quote_literal

SETTING = "server.host_based_authentication.configuration"
_BLOCK = "host all all all reject\nhost all all all reject"  # twice, which tells it from a rule of the user


def add_block(rules: str) -> str:
    return "\n".join(filter(None, (_BLOCK, remove_block(rules))))


def is_blocked(rules: str) -> bool:
    return rules.startswith(_BLOCK)


def remove_block(rules: str) -> str:
    return rules[len(_BLOCK) + 1 :] if is_blocked(rules) else rules


def format_change(rules: str) -> str:
    return f"SET CLUSTER SETTING {SETTING} = {quote_literal(rules)}"
