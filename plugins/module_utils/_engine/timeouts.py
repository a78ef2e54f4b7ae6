# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Adapts the timeout of engine commands to a busy database."""

from __future__ import annotations

MAX_TIMEOUT = 30.0  # seconds; a small query that takes longer means that the cluster has no quorum


class AdaptiveTimeout:
    """The current timeout in seconds. It doubles after each timeout, and is reset after a quick answer."""

    def __init__(self, seconds: float) -> None:
        self.seconds = self._initial = seconds

    def double_after_timeout(self) -> None:
        self.seconds = min(2 * self.seconds, max(self._initial, MAX_TIMEOUT))

    def reset_if_answer_was_quick(self, seconds: float) -> None:
        if seconds < self._initial / 2:
            self.seconds = self._initial
