# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Sorts any number of lines with a bounded amount of memory."""

from __future__ import annotations

import heapq
import itertools
import json
import typing as t
from contextlib import ExitStack
from tempfile import TemporaryFile

_MOST_BYTES = 40 << 20  # in memory; enough for a usual part
_LINES_AT_A_TIME = 200


def sort_lines(batches: t.Iterable[list[str]]) -> t.Iterator[list[str]]:
    """Yield all lines in order, again in batches. What exceeds the memory waits in sorted temporary files."""
    with ExitStack() as stack:
        runs: list[t.Iterator[str]] = []
        lines: list[str] = []
        size = 0
        for batch in batches:
            lines += batch
            size += sum(map(str.__sizeof__, batch))
            if size > _MOST_BYTES:
                file = stack.enter_context(TemporaryFile("w+", encoding="ascii"))
                file.writelines(json.dumps(part) + "\n" for part in _split(sorted(lines)))
                file.seek(0)
                runs.append(itertools.chain.from_iterable(map(json.loads, file)))
                lines.clear()
                size = 0
        lines.sort()
        yield from _split(heapq.merge(lines, *runs))


def _split(lines: t.Iterable[str]) -> t.Iterator[list[str]]:
    remaining = iter(lines)
    while batch := list(itertools.islice(remaining, _LINES_AT_A_TIME)):
        yield batch
