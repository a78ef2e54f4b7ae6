# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Finds a short walk in which each move directly follows each other one, wherever that is possible."""

from __future__ import annotations

from collections import deque
from itertools import pairwise, product
from random import Random

MOVES = ("change_schema", "migrate", "back_up", "restore", "lose_and_rebuild", "upgrade", "roll_back", "stop_and_start")
# There are only two releases, and a snapshot is lost with its cluster.
IMPOSSIBLE = {("upgrade", "upgrade"), ("roll_back", "roll_back"), ("lose_and_rebuild", "roll_back")}
PAIRS = frozenset(product(MOVES, MOVES)) - IMPOSSIBLE
_ATTEMPTS = 50


def find_short_walk(seed: int) -> list[str]:
    """Return moves for a cluster of the old release. The first is a backup, which restores and rebuilds need."""
    chance = Random(seed)
    return min((_draw_walk(chance) for _attempt in range(_ATTEMPTS)), key=len)


def _draw_walk(chance: Random) -> list[str]:
    walk = ["back_up"]
    while missing := PAIRS.difference(pairwise(walk)):
        longer_walks = deque([walk])  # a breadth-first search for the nearest missing pair
        while tuple(walk[-2:]) not in missing:
            walk = longer_walks.popleft()
            impossible = "upgrade" if _has_snapshot(walk) else "roll_back"
            longer_walks += ([*walk, move] for move in chance.sample(MOVES, len(MOVES)) if move != impossible)
    return walk


def _has_snapshot(walk: list[str]) -> bool:
    return find_first_change_of_release(walk[::-1]) == "upgrade"


def find_first_change_of_release(moves: list[str]) -> str | None:
    """Return the first of the moves that choose a release."""
    return next((move for move in moves if move in ("upgrade", "roll_back", "lose_and_rebuild")), None)
