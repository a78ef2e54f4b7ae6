# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Decides how often a query is repeated, so that a page takes less than a hundredth of a processor of the database. Pure."""

from __future__ import annotations

_PAUSE_FACTOR = 100  # the pause after a query is so many times as long as its answer took


class QuerySchedule:
    """When a query is due again. A database that answers slowly is queried less often.

    `min_interval` is the shortest time between two queries, `max_pause` the longest pause after a slow answer.
    """

    def __init__(self, min_interval: float, max_pause: float = 120.0) -> None:
        self.min_interval, self._max_pause = min_interval, max_pause
        self._next_query = self._pause_end = float("-inf")

    def is_due(self, now: float) -> bool:
        return now >= self._next_query

    def schedule_next_query(self, asked_at: float, answered_at: float) -> None:
        self._pause_end = answered_at + min(_PAUSE_FACTOR * (answered_at - asked_at), self._max_pause)
        self._next_query = max(self._pause_end, answered_at + self.min_interval)

    def make_due_within(self, now: float, seconds: float) -> None:
        """Make the query due within so many seconds. The pause that follows a slow answer is not shortened."""
        self._next_query = max(self._pause_end, min(self._next_query, now + seconds))
