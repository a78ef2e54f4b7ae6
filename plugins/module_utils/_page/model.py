# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The data that the page of clusters shows. Pure.

The live page builds it anew every few seconds, a report saves it once.
"""

from __future__ import annotations

import typing as t

from .._cluster.status.condition import State

Report = t.Mapping[str, t.Any]  # result of `report.build_report`


class Sentence(t.TypedDict):
    """A sentence as its code in words.py and the values to fill in, so that the page can show it in the reader's language."""

    code: str
    figures: dict[str, t.Any]


class Concern(Sentence):
    """Something that needs attention."""

    state: State
    about: str  # the pod or node; empty for the whole cluster
    remedy: str  # playbook that solves it, with its options: "replace_node -e kaiwudb_node=orders-2"; may be empty


class MetricLines(t.TypedDict):
    """The cluster's metrics of the last minutes: one value for each moment, None if no node answered."""

    at: list[float]  # the moments, in seconds since 1970, oldest first
    statements: list[float | None]  # statements a second, on all nodes together
    errors: list[float | None]  # failed statements a second
    latency: list[float | None]  # 99th percentile of the slowest node, in milliseconds
    connections: list[float | None]  # open SQL connections
    clock: list[float | None]  # largest clock offset of a node, in milliseconds


class Table(t.TypedDict):
    """The size of a database table, its health and, for a time series, its newest data."""

    database: str
    name: str
    size: int | None  # bytes of one replica, for time series as stored on the disk; None: not known
    ranges: int
    underreplicated: int  # ranges with too few replicas
    unavailable: int  # ranges without a majority
    bad_replicas: bool  # whether a time series has damaged or suspect replicas
    newest: str | None  # time of the newest value of a time series; empty if it has none, None if not known
    age: float | None  # age of the newest value in seconds, when the table was read
    rate: float | None  # new rows a second of a time series
    silent: bool  # whether the time series has received nothing for too long


class SlowStatement(t.TypedDict):
    """A slow SQL statement of an application, without its constants."""

    text: str
    database: str
    count: int
    mean: float  # mean latency in milliseconds


class DatabaseJob(t.TypedDict):
    """A background job of the database."""

    id: int
    type: str
    description: str
    state: str
    done: float | None  # 0 to 1
    since: str


class Insight(t.TypedDict):
    """Information that comes from the database itself, not from Kubernetes."""

    lines: MetricLines
    tables: list[Table] | None  # tables with missing replicas first, then the largest; None: not known yet
    more_tables: int  # number of tables that are not in the list
    statements: list[SlowStatement] | None  # the slowest statements; None: not known
    jobs: list[DatabaseJob] | None  # jobs that have not ended; None: not known
    causes: list[tuple[str, int]]  # SQLSTATE of recently failed statements, and how often each occurred


class StepProgress(t.TypedDict):
    """One step of the operation under way."""

    id: str  # id of the step in the plan: "upgrade/orders-2"
    node: int | None  # node ID of the step's pod in the database
    state: t.Literal["done", "now", "next"]
    seconds: float | None  # duration, until now for the current step
    waits: str  # what the step waits for, as the run reports it; empty if it does not wait
    gates: list[GateResult]


class GateResult(t.TypedDict):
    """The result of a gate: a condition that must hold before a step."""

    name: str
    holds: bool
    text: str


class CurrentOperation(t.TypedDict):
    """The operation under way, with its steps."""

    name: str  # upgrade, scale_in, ...
    change: str  # "3.2.1 → 3.2.2"
    who: str
    since: str
    stopped: bool  # no run works on it any more; the same playbook continues it
    pods: str  # the pods that the current step restarts together; empty for a single one
    steps: list[StepProgress]


class ClusterData(t.TypedDict):
    """What the page shows about one cluster."""

    host: str  # the cluster's name in the inventory
    seen: str  # time of the last successful look, in the journal's format; empty: none yet
    trouble: str  # why the cluster cannot be read at present; empty if it can
    report: Report | None  # None: none yet
    work: CurrentOperation | None
    insight: Insight | None  # None in a support bundle, or if neither metrics nor SQL can be read


class PageData(t.TypedDict):
    """Everything that the page shows."""

    made: str  # time of creation, in the journal's format
    live: bool  # True: the served page, which renews itself. False: a saved file
    inventory: str  # argument of -i in the commands that the page shows, quoted for a shell; empty: not known
    clusters: list[ClusterData]
