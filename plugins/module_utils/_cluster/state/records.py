# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The records in the journal, as its JSON has them. An empty record means that there is none.

They are dictionaries, so that a run keeps the keys that another release has written. Any key may be missing.
"""

from __future__ import annotations

import typing as t

from ..._common.types import Object
from ..spec.options import Options


class Begun(t.TypedDict, total=False):
    who: str
    since: str


class Completed(t.TypedDict, total=False):
    who: str
    at: str


class EarlierCluster(t.TypedDict, total=False):
    image: str | None
    replicas: int
    options: Options


class Failure(t.TypedDict, total=False):
    """The error because of which a change is rolled back."""

    run: str  # the id of the run that rolls back
    reason: str
    msg: str
    node: str | None


class Rollback(Failure, total=False):
    step: str  # the one that failed
    target: Options  # the requested image and pod options
    paused: bool  # whether the run has run out of time


Progress = t.TypedDict(
    "Progress",
    {
        "node": int,  # the id of a leaving node
        "run": str,
        "first": int,  # the highest count
        "left": int,  # the last count
        "since": float,  # the time of this run's first count
        "from": int,  # this run's first count
        "moved": float,  # when the count last changed
        "still": float,  # the seconds since then
        "bytes": int,  # the size of the items that are left
        "bytes_moved": int,  # the size of those that this run has seen go
    },
    total=False,
)
VolumeMigration = t.TypedDict("VolumeMigration", {"class": "str | None", "size": str}, total=False)


class PulledImage(t.TypedDict, total=False):
    image: str
    nodes: list[str]  # the Kubernetes nodes on which it has run
    build: str


class LeavingPods(t.TypedDict, total=False):
    pods: list[str]
    replicas: int  # after they have left


class VersionHold(Begun, total=False):
    version: str  # the cluster version
    image: str | None  # from before the upgrade
    set: bool  # whether the database has the setting


class MaintenanceWindow(Begun, total=False):
    node: str  # the Kubernetes node
    was: str  # the time after which a node counted as dead before
    raised: str  # that time during the maintenance
    told: str  # the time that an earlier run has set
    set: bool  # whether the database has the setting


class LoadedCertificates(t.TypedDict, total=False):
    hash: str
    since: str
    until: str  # when the first one expires


class FullRestart(t.TypedDict, total=False):
    kind: str  # of the step
    operation: str
    template: Object  # of the pods before
    options: str  # the StatefulSet's annotation before
    offline: bool  # whether all pods stop before the first one starts
    failed: Failure


class DirectoryCleanup(t.TypedDict):
    node: str
    path: str
    done: bool


class ReplacementProgress(Begun, total=False):
    """The record also has the fields of `lost_node.Replacement`, which reads and writes them."""

    detaching: bool  # whether the claim is being deleted
    clearing: DirectoryCleanup  # the removal of old data from the directory of the new volume


class ClaimRescue(t.TypedDict, total=False):
    claim: Object  # the one that replaces a deleted claim
    policy: str  # the reclaim policy of its volume before


class AddedMetadata(t.TypedDict, total=False):
    uid: str  # of the object that is replaced
    labels: dict[str, str]
    annotations: dict[str, str]
    finalizers: list[str]


class OperationDetails(t.TypedDict, total=False):
    """The fields of `journal.Operation` that are set when a step begins."""

    step: str
    image: str
    replicas: int
    was: EarlierCluster
    origin: EarlierCluster
    undoing: Rollback
    has_series: bool
    pod: str
    why: str
    options: Options
