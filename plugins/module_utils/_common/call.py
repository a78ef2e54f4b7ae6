# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Parameters of a module call, and the state that a run hands from one call to the next.

Usually a run is one call. Over a remote connection it is several short calls, because Ansible shows output only after
a call has ended.
"""

from __future__ import annotations

import time
import typing as t
from dataclasses import asdict, dataclass, field, fields


class Timer(dict[str, float]):
    """The Unix time since which a condition has been true without a break, for each subject, such as a pod."""

    def count_seconds_true(self, subject: str = "", is_true_now: bool = True) -> float:
        """Return for how many seconds a condition has been true without a break. Call this at every check of it."""
        if not is_true_now:
            self.pop(subject, None)
            return 0.0
        now = time.time()
        self[subject] = min(self.get(subject, now), now)  # restart if the system clock was set back
        return now - self[subject]


@dataclass
class Timers:
    """The durations that a run measures, over all its calls."""

    ranges_whole: Timer = field(default_factory=Timer)  # every range has all its replicas
    ranges_available: Timer = field(default_factory=Timer)  # every range has a live majority
    series_readable: Timer = field(default_factory=Timer)  # every node can query time series
    setting: Timer = field(default_factory=Timer)  # the setting of this name is in force
    hopeless: Timer = field(default_factory=Timer)  # a step waits for something that will not happen
    unscheduled: Timer = field(default_factory=Timer)  # the scheduler has overlooked this pod
    ending: Timer = field(default_factory=Timer)  # the pod with this uid is ending
    resizing: Timer = field(default_factory=Timer)  # the file system of this claim waits for a restart of its pod
    uploading: Timer = field(default_factory=Timer)  # the storage has cut snapshots, but not completed them
    checkpoint: Timer = field(default_factory=Timer)  # this step waits for a checkpoint of time series
    refused: Timer = field(default_factory=Timer)  # a node port refuses connections


class CurrentStep(t.TypedDict, total=False):
    """The step that has begun and not ended."""

    id: str
    since: float


class CompletedStep(t.TypedDict, total=False):
    """A step as the journal stores it."""

    step: str
    at: str
    seconds: float
    gates: dict[str, str]


class FirstPlan(t.TypedDict, total=False):
    """The fields of a module's result that describe the run's first plan."""

    plan: dict[str, t.Any]
    plan_lines: list[str]
    remaining: list[str]
    diff: dict[str, str]
    warnings: list[str]


class Wait(t.TypedDict, total=False):
    """A wait that the next call continues."""

    step: str
    troubles: list[str]  # the causes so far
    since: float  # when the last of them appeared
    said: bool  # whether it was reported


class Notes(t.TypedDict, total=False):
    """What single steps and modules remember."""

    begins: bool  # whether this run began the operation, and not an earlier one
    step_without_series: str  # the last step that found no time series
    not_enlarged: tuple[str, str]  # why a rollback could not expand its restored volumes, and the reason
    failed_streams: dict[str, str]
    stream_starts: dict[str, int]
    found: t.Sequence[str]  # remarks on an adopted cluster
    lost_on: str  # the Kubernetes node whose loss the user has confirmed
    loss: dict[str, str | None]  # the first diagnosis of a lost node
    replica_check: dict[str, t.Any]  # the last check of replicas, its time, and the processes that ran then
    move_watched_at: float  # when the nodes were last looked at during a move
    first_checkpoints: dict[str, str]  # by pod: its last checkpoints when the run began to wait for a new one


@dataclass
class Handover:
    """The state of a run. Each call of the run gets it from the call before as JSON."""

    changed: bool = False  # whether the run has changed the cluster
    locked: bool = False  # whether the run keeps its lock until the next call
    steps: list[str] = field(default_factory=list)  # ids of completed steps
    times: list[CompletedStep] = field(default_factory=list)  # completed steps that are not in the journal yet
    at: CurrentStep = field(default_factory=CurrentStep)
    proven: dict[str, str] = field(default_factory=dict)  # passed gates of the current step: name -> measured value
    lines: list[str] = field(default_factory=list)  # progress messages
    first: FirstPlan = field(default_factory=FirstPlan)
    requests: dict[str, int] = field(default_factory=dict)  # number of API requests of earlier calls, by kind
    began: float = field(default_factory=time.time)
    timers: Timers = field(default_factory=Timers)
    waiting: Wait = field(default_factory=Wait)
    replaced: dict[str, str] = field(default_factory=dict)  # pod and revision -> uid of the pod that was replaced
    confirmed: int = 0  # successive checks that found no replica on the node that is being decommissioned
    notes: Notes = field(default_factory=Notes)

    @classmethod
    def from_dict(cls, data: t.Mapping[str, t.Any] | None) -> Handover:
        """Restore a run's state from the result of `to_dict`. Without data, return the state of a new run."""
        values = {item.name: data[item.name] for item in fields(cls) if data and item.name in data}
        timers = {name: Timer(since) for name, since in values.pop("timers", {}).items()}
        return cls(**values, timers=Timers(**timers))

    def to_dict(self) -> dict[str, t.Any]:
        return asdict(self)

    def record_step_start(self, step: str) -> None:
        """Record the start of a step. A step that continues after an interruption keeps its first start time."""
        if self.at.get("id") != step:
            self.at = {"id": step, "since": time.time()}
            self.proven = {}

    def record_completed_steps(self, steps: t.Sequence[str], format_time: t.Callable[[float], str]) -> None:
        """Record that these steps were completed together. `format_time` formats a Unix time for the journal."""
        began = float(self.at.get("since") or time.time())
        seconds = round(max(0.0, time.time() - began), 1)
        self.steps += steps
        gates: CompletedStep = {"gates": self.proven} if self.proven else {}
        self.times += [{"step": step, "at": format_time(began), "seconds": seconds, **gates} for step in steps]
        self.at, self.proven = {}, {}


@dataclass
class ModuleCall:
    """Parameters of one call of a module, beside the user's options."""

    who: str = "somebody"  # the user's name, for the lock and the journal
    run_id: str = ""  # the same for all calls of one run
    check: bool = False  # whether this is check mode
    seconds: float | None = None  # time limit of the call
    again: bool = False  # whether the caller makes further calls until the run is finished
    only_releases_lock: bool = False  # whether this call only releases the lock
    handover: Handover = field(default_factory=Handover)
    show: t.Callable[[str], None] = lambda _line: None  # prints a progress message immediately

    @property
    def lock_holder(self) -> str:
        """The name under which this run holds the lock."""
        return f"{self.who}/{self.run_id}"
