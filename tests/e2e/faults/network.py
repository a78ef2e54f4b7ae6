# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Rules for requests to the API server that fail, chosen by their number among the requests of the same sort."""

from __future__ import annotations

import threading
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field

from tests.e2e.faults.proxy import Action, CutStream, Delay, Proxy, Reply, Request, Reset, Sort
from tests.e2e.faults.runner import Kill


@dataclass(frozen=True)
class Every:
    """A rule for the ``first`` request of a sort and every ``step``-th one after it; with step 0 only for the first.

    The ``actions`` are used in turn.
    """

    sort: Sort
    first: int
    step: int
    actions: tuple[Action, ...]

    def action(self, number: int) -> Action | None:
        """Return the action for the number-th request of the sort, or None."""
        turn, rest = divmod(number - self.first, self.step) if self.step else (0, number - self.first)
        return self.actions[turn % len(self.actions)] if turn >= 0 and rest == 0 else None


@dataclass
class Network(Kill):
    """Applies rules to all runs of a test. The numbers continue in the next run, so that it fails at other requests.

    Args:
        rules: without rules, requests are only recorded.
        only: HTTP methods to which the rules apply, if the server would not give such an answer to others.
        injected: a description of each injected fault.
        requests: the requests of the current run.
        resting: whether the rules are switched off.
    """

    rules: tuple[Every, ...] = ()
    only: tuple[str, ...] = ()
    injected: list[str] = field(default_factory=list)
    requests: list[Request] = field(default_factory=list)
    resting: bool = False

    def __post_init__(self) -> None:
        super().__init__(0)
        self._numbers: Counter[str] = Counter()
        self._one = threading.Lock()

    def arm(self, proxy: Proxy, end: Callable[[], None]) -> None:
        self.requests, proxy.on_request = proxy.requests, self._choose_action

    def _choose_action(self, request: Request) -> Action | None:
        if self.resting or (self.only and request.method not in self.only):
            return None
        with self._one:
            self._numbers[request.sort] += 1
            number = self._numbers[request.sort]
            rules = (rule.action(number) for rule in self.rules if rule.sort == request.sort)
            action = next((found for found in rules if found), None)
            if action:
                self.injected.append(f"{request.sort} {number} ({request.method} {request.resource}): {action}")
        return action


def everywhere(*actions: Action, first: int = 2) -> tuple[Every, ...]:
    """Return rules for several requests of each sort. There are many reads, so a smaller share of them is chosen."""
    return (
        Every("read", first + 3, 17, actions),
        Every("watch", first, 4, actions),
        Every("write", first + 3, 8, actions),
        Every("exec", first, 5, actions),
        Every("session", first, 3, actions),
    )


def conflicts() -> Network:
    """Answer with status 409, as if another client had written meanwhile."""
    return Network((Every("write", 4, 7, (Reply(409, "Conflict"),)),), only=("PATCH", "PUT", "DELETE"))


def busy() -> Network:
    """Answer with status 429 and Retry-After, like an overloaded API server."""
    return Network(everywhere(Reply(429, "TooManyRequests", headers=(("Retry-After", "1"),)), first=1))


def broken() -> Network:
    """Answer with status 500 and 503."""
    return Network(everywhere(Reply(500, "InternalError"), Reply(503, "ServiceUnavailable")))


def resets() -> Network:
    """Reset connections, in turn before the server gets the request and after it has answered."""
    return Network(everywhere(Reset("after"), Reset("before"), first=3))


def slow() -> Network:
    """Delay answers by one or two seconds. One read and one exec take longer than the timeout of an engine call."""
    one, two = Delay(1.0, "after"), Delay(2.0)
    return Network((
        Every("read", 25, 0, (Delay(12.0, "after"),)), Every("exec", 5, 0, (Delay(12.0),)),
        Every("read", 4, 19, (one, two)), Every("watch", 3, 5, (one,)), Every("write", 2, 5, (one, two)), Every("exec", 2, 4, (two, one)),
    ))  # fmt: skip


def far() -> Network:
    """Delay every answer by 400 ms, like a distant server."""
    sorts: tuple[Sort, ...] = ("read", "watch", "write", "exec", "session")
    return Network(tuple(Every(sort, 1, 1, (Delay(0.4),)) for sort in sorts))


def cut_watches() -> Network:
    """End watches early, before or after their first event."""
    return Network((Every("watch", 1, 2, (CutStream(after_seconds=0.1), CutStream(after_bytes=0))),))


def cut_execs() -> Network:
    """Cut engine calls while they run or after they have ended, and end SQL sessions early.

    The first call of a deployment is init.
    """
    return Network((
        Every("exec", 1, 3, (Reset("after"), CutStream(after_bytes=0))), Every("session", 1, 2, (CutStream(after_seconds=2.0),)),
    ))  # fmt: skip
