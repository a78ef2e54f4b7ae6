# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The faults that random_faults.py can put into Python source: each changes one operator, constant or statement.

Texts are never changed, because tests do not compare the wording of messages.
"""

from __future__ import annotations

import ast
import copy
import typing as t
from dataclasses import dataclass

_OPERATOR_PAIRS = (
    (ast.Eq, ast.NotEq), (ast.Lt, ast.LtE), (ast.Gt, ast.GtE), (ast.In, ast.NotIn), (ast.Is, ast.IsNot),
    (ast.And, ast.Or), (ast.Add, ast.Sub),
)  # fmt: skip
WRONG_OPERATORS = {right: wrong for pair in _OPERATOR_PAIRS for right, wrong in (pair, pair[::-1])}
WRONG_FUNCTIONS = {"any": "all", "all": "any", "min": "max", "max": "min"}


@dataclass(frozen=True)
class Fault:
    """An expression or statement, and the wrong text that replaces it."""

    node: ast.expr | ast.stmt
    wrong_text: str

    def apply(self, source: str) -> str:
        """Return the source with this fault. All other lines keep their numbers."""
        node, lines = self.node, source.encode().split(b"\n")
        first, last = node.lineno - 1, t.cast(int, node.end_lineno) - 1
        text = self.wrong_text + "\n" * (last - first)
        text = f"({text})" if isinstance(node, ast.expr) else text
        lines[first : last + 1] = [lines[first][: node.col_offset] + text.encode() + lines[last][node.end_col_offset :]]
        return b"\n".join(lines).decode()

    def __str__(self) -> str:
        return f"{ast.unparse(self.node)} → {self.wrong_text}"


def list_faults(node: ast.AST) -> t.Iterator[Fault]:
    """Yield all faults that can be put into this syntax tree, except into f-strings and blocks for type checkers."""
    if isinstance(node, ast.JoinedStr) or (isinstance(node, ast.If) and "TYPE_CHECKING" in ast.unparse(node.test)):
        return
    if isinstance(node, (ast.expr, ast.stmt)):
        yield from (Fault(node, text) for text in _list_wrong_texts(node))
    if isinstance(node, (ast.If, ast.IfExp)) and not isinstance(node.test, (ast.Compare, ast.UnaryOp)):
        yield Fault(node.test, f"not ({ast.unparse(node.test)})")
    for child in ast.iter_child_nodes(node):
        yield from list_faults(child)


def _list_wrong_texts(node: ast.expr | ast.stmt) -> t.Iterator[str]:
    match node:
        case ast.Compare(ops=[first, *others]):
            yield _unparse_with(node, ops=[WRONG_OPERATORS[type(first)](), *others])
        case ast.BoolOp(op=operator) | ast.BinOp(op=operator) if type(operator) in WRONG_OPERATORS:
            yield _unparse_with(node, op=WRONG_OPERATORS[type(operator)]())
        case ast.UnaryOp(op=ast.Not(), operand=operand):
            yield ast.unparse(operand)
        case ast.Constant(value=bool() as value):
            yield str(not value)
        case ast.Constant(value=int() | float() as value):
            yield str(value * 2 or 1)
        case ast.Call(func=ast.Name(id=name)) if name in WRONG_FUNCTIONS:
            yield _unparse_with(node, func=ast.Name(WRONG_FUNCTIONS[name]))
        case ast.Expr(value=ast.Call()) | ast.Raise() | ast.AugAssign() | ast.Break() | ast.Continue():
            yield "pass"


def _unparse_with(node: ast.AST, **fields: object) -> str:
    changed = copy.copy(node)
    vars(changed).update(fields)
    return ast.unparse(changed)
