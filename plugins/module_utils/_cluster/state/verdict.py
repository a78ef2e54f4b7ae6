# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The result of a check during a wait: done, not yet, or never without help; and why. Pure."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field, replace
from enum import Flag, auto

from ..._common.remedy import Remedy
from ..._common.types import Object


class Cause(Flag):
    """Why a pod does not run, where waits treat that differently. The scheduler may report several at once."""

    OTHER = 0
    PENDING = auto()  # Kubernetes gives no reason yet
    CLAIM = auto()  # the scheduler names a claim
    UNBOUND_CLAIM = auto()
    FEW_RESOURCES = auto()  # no Kubernetes node has enough CPU or memory
    PULL_BACK_OFF = auto()  # the pod's status lacks the registry's answer, which only its events have


@dataclass(frozen=True, kw_only=True)
class Verdict:
    """The state of something that a run waits for: `DONE`, `not_yet` or `stuck`, and why."""

    done: bool
    why: str = ""
    never: str = ""  # reason code if waiting cannot help; else ""
    # Seconds after which the wait ends if `never` is set: each such cause also occurs for a moment in healthy clusters.
    patience: float = 0.0
    pod: str = ""
    container: str = ""
    progress: str = ""  # how far it has come, for a person
    kind: str = ""  # an identifier of the cause, if `why` contains text that varies
    may_last: float = 0.0  # seconds for which the cause may stay the same, if that is longer than the wait's own limit
    remedies: tuple[Remedy, ...] = ()  # for the failure, if the wait ends with this verdict
    # The parts of which `why` is made, for a pod that does not run.
    cause: Cause = field(default=Cause.OTHER, compare=False)
    predicate: str = field(default="", compare=False)  # what it says about the pod, such as `crashes: exit code 1`
    reported: str = field(default="", compare=False)  # what Kubernetes has said, in its own words

    @classmethod
    def not_yet(cls, why: str, *, pod: str = "", progress: str = "", kind: str = "", may_last: float = 0.0) -> Verdict:
        return cls(done=False, why=why, pod=pod, progress=progress, kind=kind, may_last=may_last)

    @classmethod
    def stuck(
        cls,
        why: str,
        *,
        reason: str,
        patience: float = 0.0,
        pod: str = "",
        container: str = "",
        remedies: tuple[Remedy, ...] = (),
    ) -> Verdict:
        """Return a verdict that fails the wait with `reason` once it has lasted for `patience` seconds."""
        return cls(
            done=False, why=why, never=reason, patience=patience, pod=pod, container=container, remedies=remedies
        )

    @property
    def cause_id(self) -> str:
        """A key for the cause of the delay, without text that varies. A wait compares it to detect progress."""
        return self.kind or (f"{self.never} {self.pod}" if self.never else self.why)


DONE = Verdict(done=True)


def worst_verdict(verdicts: t.Iterable[Verdict]) -> Verdict:
    """Return the first verdict that is a permanent failure, else the first that is not done, else `DONE`."""
    return max(verdicts, key=lambda verdict: (not verdict.done, bool(verdict.never)), default=DONE)


def check_each_pod(
    pods: t.Mapping[str, Object], names: t.Iterable[str], check: t.Callable[..., Verdict], state: str
) -> Verdict:
    """Check each of these pods, and return the worst verdict, with a progress text such as `2 of 3 pods ready`.

    `check` gets each pod, or None if it does not exist, and its name. `state` ends the progress text.
    """
    verdicts = [check(pods.get(name), name) for name in names]
    worst = worst_verdict(verdicts)
    if worst.done or len(verdicts) == 1:
        return worst
    return replace(worst, progress=f"{sum(verdict.done for verdict in verdicts)} of {len(verdicts)} {state}")
