# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Tells from its tokens what a SQL statement may do. A command that is not known here may write. Pure.

The database cannot be asked instead: it writes time series even in a read-only transaction, and no rollback undoes that.

A statement can contain others (KWDB 3.2.2, kwbase/pkg/sql/parser/sql.y):

    WITH name AS (STATEMENT) STATEMENT
    SELECT * FROM [STATEMENT]
    EXPLAIN ANALYZE (options) STATEMENT

It has the strongest effect of all its commands and function calls.
"""

from __future__ import annotations

import itertools
import typing as t
from collections.abc import Iterator
from enum import IntEnum

from .tokens import tokenize


class Effect(IntEnum):
    """What a statement may do, from the weakest effect to the strongest."""

    READ = 0
    SESSION = 1  # changes only its own session, as USE does
    TRANSACTION = 2  # begins or ends one
    PLAN = 3  # plans a statement that may write, without running it
    WRITE = 4


class Action(t.NamedTuple):
    """A command, clause or function call in a statement."""

    word: str
    effect: Effect
    is_nested: bool = False  # whether it stands in parentheses or brackets


_COMMANDS = {
    **dict.fromkeys(("SELECT", "VALUES", "TABLE", "SHOW", "DESCRIBE", "WITH", "EXPLAIN"), Effect.READ),
    **dict.fromkeys(("SET", "RESET", "USE", "DISCARD"), Effect.SESSION),
    **dict.fromkeys(
        ("BEGIN", "START", "COMMIT", "END", "ROLLBACK", "ABORT", "SAVEPOINT", "RELEASE"), Effect.TRANSACTION
    ),
    **dict.fromkeys(("PREPARE", "DEALLOCATE"), Effect.PLAN),
}
_ROW_COMMANDS = ("INSERT", "UPSERT", "UPDATE", "DELETE")
_ANALYZE = ("ANALYZE", "ANALYSE")
# The functions of kwbase/pkg/sql/sem/builtins that change or end something. Users' functions count as reads: those in
# Lua cannot reach the data. Against those in SQL, check mode relies on its read-only transaction.
_WRITING_FUNCTIONS = frozenset({"NEXTVAL", "SETVAL", "RELOCATE_RANGE", "SET_VMODULE", "FORCE_PANIC", "FORCE_LOG_FATAL"})


def find_effect(text: str) -> Effect:
    """Return the strongest effect of a statement."""
    effect = Effect.READ
    is_only_planned = False
    for position, action in enumerate(_iterate_actions(text)):
        if action.word in ("EXPLAIN", "PREPARE") and position == 0:
            is_only_planned = True
        elif action.word in _ANALYZE:
            is_only_planned = False
        elif action.effect is Effect.WRITE:  # the rest of an INSERT may be megabytes
            return Effect.PLAN if is_only_planned else Effect.WRITE
        effect = max(effect, action.effect)
    return effect


def has_result_rows(text: str) -> bool:
    """Return whether a statement answers with rows instead of a command tag."""
    first, *others = _iterate_actions(text)
    clauses = [action.word for action in others if not action.is_nested]
    if first.word == "EXPLAIN" or clauses[-1:] == ["RETURNING"]:
        return True
    return first.effect is Effect.READ and not {"INTO", *_ROW_COMMANDS}.intersection(clauses)


def has_written_no_row(text: str, command_tag: str) -> bool:
    """Return whether a tag such as ``UPDATE 0`` proves that a write has changed nothing. It omits nested writes."""
    if not (command_tag.startswith(_ROW_COMMANDS) and command_tag.endswith(" 0")):
        return False
    first, *others = (action.word for action in _iterate_actions(text) if action.effect is Effect.WRITE)
    return first in _ROW_COMMANDS and not others


def _iterate_actions(text: str) -> Iterator[Action]:
    """Yield what a statement does, beginning with its first command."""
    depth = 0
    with_depths: set[int] = set()  # where the list of a WITH has not ended yet
    expects_command = True
    previous = ""
    pairs = itertools.pairwise(itertools.chain(_iterate_words(text), [""]))
    for word, following in pairs:
        is_nested = depth > 0
        if previous in ("EXPLAIN", *_ANALYZE) and expects_command and _begins_options(word, following):
            for option in _take_options(pairs) if word == "(" else [word]:
                yield Action(option, Effect.WRITE if option == "DEBUG" else Effect.READ)  # DEBUG stores a report
        elif word in ("(", "["):
            expects_command |= following == "WITH"
            expects_command |= word == "[" and following in ("EXPLAIN", *_ROW_COMMANDS)
            expects_command |= depth in with_depths and previous in ("AS", "MATERIALIZED")
            depth += 1
        elif expects_command:
            is_cluster_setting = word in ("SET", "RESET") and following == "CLUSTER"
            yield Action(word, Effect.WRITE if is_cluster_setting else _COMMANDS.get(word, Effect.WRITE), is_nested)
            expects_command = word == "EXPLAIN"
            if word == "WITH":
                with_depths.add(depth)
        elif word in (")", "]"):
            depth -= 1
            if depth in with_depths and following not in (",", "AS"):
                with_depths.remove(depth)
                expects_command = True
        elif (effect := _judge_clause(previous, word, following)) is not None:
            yield Action(word, effect, is_nested)
        previous = word
    if expects_command:
        yield Action("", Effect.WRITE)


def _iterate_words(text: str) -> Iterator[str]:
    """Yield the tokens in upper case, without comments. A name keeps its quotes, and of a string only a quote stays."""
    for kind, start, end in tokenize(text):
        if kind in ("string", "dollar"):
            yield "'"
        elif kind != "blank":
            yield text[start:end].upper()


def _begins_options(word: str, following: str) -> bool:
    """Return whether a word after EXPLAIN belongs to its options, and not to the explained statement."""
    return word in _ANALYZE or (word == "(" and following not in ("(", *_COMMANDS))


def _take_options(pairs: Iterator[tuple[str, str]]) -> Iterator[str]:
    """Consume the words up to the closing parenthesis, and yield them without quotes."""
    for word, _following in pairs:
        if word == ")":
            return
        yield word.strip('"')


def _judge_clause(previous: str, word: str, following: str) -> Effect | None:
    """Return the effect of a word inside a command; None if the word does not matter."""
    if word == ";" or (following == "(" and word.strip('"').rpartition(".")[2] in _WRITING_FUNCTIONS):
        return Effect.WRITE
    if previous in (".", "AS"):  # here even a reserved word is a name
        return None
    if word == "INTO":  # SELECT sets variables with it
        return Effect.SESSION
    return Effect.READ if word == "RETURNING" and following != "NOTHING" else None
