# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Names statements and commands for the log. Only known words are kept, because any other may be a secret. Pure."""

from __future__ import annotations

import os
import re
import typing as t

_LEADING_COMMENTS = re.compile(r"^(?:\s+|--[^\n]*|/\*.*?\*/)+", re.DOTALL)
_KEYWORDS = re.compile(
    r"(?:\s*(?:ALTER|BEGIN|CALL|CANCEL|COMMENT|COMMIT|CREATE|DELETE|DROP|EXPLAIN|EXPORT|GRANT|IMPORT|INSERT|RESET|REVOKE"
    r"|ROLLBACK|SELECT|SET|SHOW|TRUNCATE|UPDATE|UPSERT|USE|VALUES|WITH|CLUSTER|DATABASE|FUNCTION|INDEX|PROCEDURE|RANGE"
    r"|READ ONLY;?|ROLE|SCHEMA|SEQUENCE|SETTING|STREAM|SYNTAX|TABLE|TRIGGER|TS|USER|VIEW|ZONE)S?(?!\w))+",
    re.IGNORECASE,
)
# Only before the first character that may begin a string or a comment.
_SYSTEM_TABLE = re.compile(r"""SELECT [^'"$/-]*?( FROM (?:kwdb_internal|system|information_schema|pg_catalog)\.\w+)""")
_SUBCOMMANDS = ("init", "sql", "node", "status", "decommission", "recommission", "version")


def describe_statement(text: str) -> str:
    """Return the kind of a statement, such as `ALTER USER` or `SELECT FROM system.settings`."""
    text = _LEADING_COMMENTS.sub("", text, count=1)
    keywords = _KEYWORDS.match(text)
    if not keywords:
        return "other statement"
    table = _SYSTEM_TABLE.match(text)
    return " ".join(keywords[0].upper().split()) + (table[1] if table else "")


def describe_command(command: t.Sequence[str]) -> str:
    """Return a command's program, subcommand and kinds of statements, such as `kwbase sql [SHOW USERS]`."""
    program, *arguments = command[4:] if tuple(command[:3]) == ("timeout", "-s", "KILL") else command
    subcommand = [word for word in arguments[:2] if word in _SUBCOMMANDS]
    statements = [word.partition("=")[2] for word in arguments if word.startswith("--execute=")]
    return " ".join([os.path.basename(program), *subcommand, *(f"[{describe_statement(text)}]" for text in statements)])
