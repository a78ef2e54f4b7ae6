# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds the Lua functions that later releases of KWDB refuse or cannot run. Pure.

KWDB's commit b4e86c5b5 has removed Lua's libraries, and refuses to create a function that calls or defines another.
"""

from __future__ import annotations

import json
import re
import typing as t

FIRST_RESTRICTED_RELEASE = (3, 2, 2)
QUERY = (
    "SELECT name, kwdbdb_internal.pb_to_json('kwbase.sql.sqlbase.FunctionDescriptor', descriptor)::STRING AS about "
    "FROM system.user_defined_routine WHERE routine_type = 2 ORDER BY name"
)
_COMMENT_OR_TEXT = re.compile(r"""(?:--)?\[(=*)\[.*?\]\1\]|--[^\n]*|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'""", re.DOTALL)
_OWN_HEAD = re.compile(r"\bfunction\s+\w+\s*\(")
_KEYWORD = re.compile(r"\b(and|do|else|elseif|if|in|not|or|repeat|return|then|until|while)\b")
_CALL_OR_LIBRARY = re.compile(r"""[\w)\]]\s*[("{]|\b(math|string|table|os|io)\s*\.(?!\.)""")


def list_restricted_functions(rows: t.Iterable[t.Mapping[str, t.Any]]) -> list[str]:
    """Return the names of the functions, in the result of `QUERY`, that make a call or use a library."""
    return [row["name"] for row in rows if _is_restricted(json.loads(row["about"]).get("functionBody", ""))]


def _is_restricted(body: str) -> bool:
    code = _COMMENT_OR_TEXT.sub(lambda match: " " if match[0].startswith("--") else '"', body)
    return bool(_CALL_OR_LIBRARY.search(_KEYWORD.sub(";", _OWN_HEAD.sub("(", code, count=1))))
