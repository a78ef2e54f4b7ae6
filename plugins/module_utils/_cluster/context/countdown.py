# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Progress of work that brings a count down to 0: rate and time left, over several calls and runs. Pure."""

from __future__ import annotations

import typing as t

from ..._common.quantities import format_bytes
from ..._common.times import format_rounded_duration
from ..state.records import Progress
from ..state.transfers import LARGE_BYTES

REPORT_INTERVAL = 5.0  # minimum seconds between two progress lines about the same work


class Countdown:
    """The number of items that some work has left, such as replicas to move.

    `earlier_state` is the result of `state_for_journal` in an earlier call or run. From another run only the counts
    and the seconds without progress are used, because its clock may differ. Without those seconds, a run that is
    restarted again and again would never notice a stall.
    """

    def __init__(self, unit: str, run_id: str, earlier_state: Progress | None = None) -> None:
        self._unit, self._run_id = unit, run_id
        self._state = (earlier_state or Progress()).copy()
        if self._state.get("run") != run_id:
            counts = {key: value for key, value in self._state.items() if key in ("first", "left", "still")}
            self._state = t.cast(Progress, counts)
        self._reported_at: float | None = None

    def record_count_and_format_progress(self, remaining: int, now: float, remaining_bytes: int = 0) -> str:
        """Record how many items are left, and their size if they are large. Return a progress line.

        Return "" if the count has not changed, or if it is not 0 and the last line is less than
        `REPORT_INTERVAL` seconds old.
        """
        state = self._state
        is_new_count = remaining != state.get("left") or "moved" not in state
        if is_new_count:
            # Earlier runs may have seen this same count for some seconds.
            stalled_before = state.get("still") if remaining == state.get("left") else 0.0
            moved_at = now - max(0.0, stalled_before) if isinstance(stalled_before, (int, float)) else now
            highest = max(state.get("first", remaining), remaining)
            state.update(Progress(run=self._run_id, first=highest, left=remaining, moved=moved_at))
            state.setdefault("since", now)
            state.setdefault("from", remaining)
            if remaining_bytes or "bytes" in state:
                moved_bytes = state.get("bytes_moved", 0) + max(0, state.get("bytes", 0) - remaining_bytes)
                state.update(Progress(bytes=remaining_bytes, bytes_moved=moved_bytes))
        state["still"] = self.seconds_without_progress(now)
        is_too_soon = self._reported_at is not None and now - self._reported_at < REPORT_INTERVAL
        if not is_new_count or (remaining and is_too_soon):
            return ""
        self._reported_at = now
        return self.progress_text

    @property
    def progress_text(self) -> str:
        """The progress, such as `120 of 341 replicas left   2.1/s   about 1 min left`."""
        left, rate = self._state["left"], self.items_per_second
        text = f"{left} of {self._state['first']} {self._unit} left"
        rate_text = f"{rate:.1f}/s" if rate >= 0.05 else f"{rate * 3600:.1f}/h"
        if self._state.get("bytes"):
            left, moved = self._state["bytes"], self._state["bytes_moved"]
            text += f", {format_bytes(left)}"
            rate = (
                moved / self._seconds_of_work if moved >= LARGE_BYTES else 0.0
            )  # small items say nothing of the speed
            rate_text = f"{format_bytes(rate)}/s"
        return f"{text}   {rate_text}   about {format_rounded_duration(left / rate)} left" if rate and left else text

    @property
    def items_per_second(self) -> float:
        """Completed items per second between this run's first count and the last change."""
        return max(0.0, float(self._state["from"] - self._state["left"]) / self._seconds_of_work)

    @property
    def _seconds_of_work(self) -> float:
        return max(1.0, float(self._state["moved"] - self._state["since"]))

    def seconds_without_progress(self, now: float) -> float:
        """Return the seconds since the count last changed. Time in which no run was active does not count."""
        return max(0.0, now - float(self._state["moved"]))

    def reset_stall_time_for_next_run(self) -> None:
        """Let the next run count its time without progress from 0. Call this after a stall was reported."""
        self._state["still"] = 0.0

    def to_module_result(self) -> dict[str, float]:
        """Return the number of items now and at the start, and the rate."""
        return {
            f"{self._unit}_left": self._state["left"],
            f"{self._unit}_at_start": self._state["first"],
            "per_second": round(self.items_per_second, 2),
        }

    def state_for_journal(self) -> Progress:
        """Return the state that is stored in the journal, so that a later run can continue."""
        return self._state.copy()
