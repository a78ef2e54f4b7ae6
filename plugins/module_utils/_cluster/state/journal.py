# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The journal: what the cluster remembers of its runs, in a ConfigMap.

Observations count more. The journal decides only where the database's answer is ambiguous.
"""

from __future__ import annotations

import json
import typing as t
from dataclasses import dataclass, field, replace

from ..._common import stored_format
from ..._common.call import CompletedStep
from ..._common.times import to_unix_time
from ..._common.types import Object, StrEnum
from ..._kube.masking import mask_env_secrets
from ..spec.names import ordinal_in_name
from ..spec.operation_names import OperationName
from ..spec.options import Options
from . import records

# Format 1 had the key `from` instead of `origin`. The first journals in format 2 have no format number.
FORMAT = 2
MAX_HISTORY = 20  # number of finished operations in the history
MAX_STEPS = 60  # number of completed steps that each operation keeps


class Outcome(StrEnum):
    """How an operation has ended."""

    DONE = "done"
    UNDONE = "undone"
    HELD = "held"
    INTERRUPTED = "interrupted"
    ROLLED_BACK = "rolled back"


UNFINISHED_OUTCOMES = (Outcome.HELD, Outcome.INTERRUPTED)  # outcomes of operations that a later run continues


def convert_earlier_journal(stored: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Convert the journal of an earlier release to today's format. Raise TaskError (reason `format`) for a newer format."""
    if stored_format.get_supported_format_number(stored, FORMAT, "the cluster's journal") == FORMAT:
        return dict(stored)
    history = [_convert_earlier_operation(item) for item in _list_or_empty(stored.get("history"))]
    return {**stored, "operation": _convert_earlier_operation(stored.get("operation")), "history": history}


def _list_or_empty(stored: t.Any) -> list[t.Any]:
    return stored if isinstance(stored, list) else []


def _is_completed_step(stored: object) -> bool:
    return isinstance(stored, dict) and stored.keys() >= {"step", "seconds"}


def _convert_earlier_operation(stored: t.Any) -> t.Any:
    if not isinstance(stored, dict):
        return stored
    operation = {"origin" if key == "from" else key: value for key, value in stored.items()}
    if "within" in operation:
        operation["within"] = _convert_earlier_operation(operation["within"])
    # An earlier release, which could not read `from`, noted the failed image as the one to go back to. Only `was` has
    # the right image.
    before, origin = operation.get("was"), operation.get("origin")
    if isinstance(origin, dict) and isinstance(before, dict) and origin.get("image") == operation.get("image"):
        operation["origin"] = {**origin, "image": before.get("image") or origin.get("image")}
    return operation


@dataclass(frozen=True)
class Operation:
    """A change of the cluster, such as an upgrade, over all runs that work on it. An empty operation counts as false."""

    name: str = ""
    who: str = ""  # who began the newest of its runs
    since: str = ""  # when the first run began
    step: str = ""  # the current step
    image: str | None = None  # the requested image
    replicas: int | None = None  # the requested number of replicas
    was: records.EarlierCluster = field(default_factory=records.EarlierCluster)  # image and number of replicas
    origin: records.EarlierCluster = field(default_factory=records.EarlierCluster)  # image and options for a rollback
    undoing: records.Rollback = field(default_factory=records.Rollback)  # why it is rolled back, and by which run
    has_series: bool | None = None  # of an upgrade: whether there were time series when the database last answered
    down: tuple[str, ...] = ()  # pods that were already down before their restart
    moving: records.Progress = field(default_factory=records.Progress)  # progress of a leaving node
    steps: tuple[CompletedStep, ...] = ()  # completed steps, with their times and gates
    pod: str = ""  # of an operation on one node: its pod
    why: str = ""  # of a replacement: the reason
    options: Options = field(default_factory=dict)  # of a removal: the options of the cluster
    within: Operation | None = None  # the interrupted operation, which is the current one again when this one ends
    until: str = ""  # when it ended
    outcome: str = ""  # how it ended
    took: float | None = None  # seconds from its beginning to its end

    def __bool__(self) -> bool:
        return bool(self.name)

    @classmethod
    def from_dict(cls, stored: t.Any) -> Operation:
        """Parse an operation from the journal's JSON; an empty one if there is none. Invalid fields are ignored."""
        if not isinstance(stored, dict) or not isinstance(stored.get("name"), str):
            return cls()
        steps, down = (_list_or_empty(stored.get(name)) for name in ("steps", "down"))
        return cls(
            **stored_format.select_fields_of_right_type(cls, stored),
            steps=tuple(filter(_is_completed_step, steps)),
            down=tuple(map(str, down)),
            within=Operation.from_dict(stored.get("within")) or None,
        )

    def to_dict(self) -> dict[str, t.Any]:
        """Return the fields for the journal and for output, without empty ones."""
        fields = {name: value for name, value in vars(self).items() if value not in (None, "", (), {})}
        if self.within:
            fields["within"] = self.within.to_dict()
        return {name: list(value) if isinstance(value, tuple) else value for name, value in fields.items()}

    def without_gate_results(self) -> Operation:
        """Return the operation without the gates of its steps, which would make the journal too large."""
        steps = tuple(step.copy() for step in self.steps)
        for step in steps:
            step.pop("gates", None)
        return replace(self, steps=steps)

    def to_history_entry(self, now: str, outcome: str) -> Operation:
        """Return the operation with its end time and outcome. An upgrade back to the original image counts as undone."""
        is_undone = (
            self.name == OperationName.UPGRADE and self.image is not None and self.image == self.was.get("image")
        )
        began, ends = to_unix_time(self.since), to_unix_time(now)
        return replace(
            self,
            until=now,
            outcome=Outcome.UNDONE if is_undone and outcome == Outcome.DONE else outcome,
            # The times may come from the clocks of two machines.
            took=None if began is None or ends is None else max(0.0, ends - began),
            step="",
            # A later run that continues must still be able to go back.
            origin=self.origin if outcome in UNFINISHED_OUTCOMES else {},
            undoing={},
            down=(),
            moving={},
            within=None,
        )


# Operations on a single database node. A later run of another operation does not end them.
NODE_OPERATIONS = (OperationName.DECOMMISSION, OperationName.RECOMMISSION, OperationName.REPLACE_NODE)
# Operations that interrupt another one. When they end, that is the current one again.
INTERRUPTING_OPERATIONS = (*NODE_OPERATIONS, OperationName.MAINTAIN_NODE)


@dataclass(frozen=True)
class Journal:
    """The notes about all runs on a cluster. A journal is immutable: methods that note something return a new one."""

    cluster_id: str | None = None  # the database's cluster id; known after `init`
    initializing: records.Begun = field(default_factory=records.Begun)  # who began `init`, and when
    initialized: records.Completed = field(default_factory=records.Completed)  # who completed `init`, and when
    operation: Operation = field(default_factory=Operation)  # the current operation
    history: tuple[Operation, ...] = ()  # the last finished operations, oldest first
    # The steps of finished operations, until a run has checked the replicas and volumes after them.
    unchecked: tuple[str, ...] = ()
    # The options in force, without secrets, in case the StatefulSet's annotation is lost.
    options: Options = field(default_factory=dict)
    # For each option that was changed after the cluster's creation: since when, and by whom.
    given: t.Mapping[str, records.Begun] = field(default_factory=dict)
    pulled: records.PulledImage = field(default_factory=records.PulledImage)  # during an upgrade
    leaving: records.LeavingPods = field(default_factory=records.LeavingPods)
    unfinalized: records.VersionHold = field(default_factory=records.VersionHold)  # while an upgrade can be undone
    # The StatefulSet while it is recreated with larger claims, because it is missing for a moment.
    recreate: Object = field(default_factory=dict)
    # While volumes are replaced by those of another class or a smaller size: the confirmed class and size.
    migration: records.VolumeMigration = field(default_factory=records.VolumeMigration)
    window: records.MaintenanceWindow = field(default_factory=records.MaintenanceWindow)
    certificates: records.LoadedCertificates = field(default_factory=records.LoadedCertificates)  # of every pod
    switching: records.FullRestart = field(default_factory=records.FullRestart)
    replacing: t.Mapping[str, records.ReplacementProgress] = field(default_factory=dict)  # by pod
    # Image that an admission policy wrote into the cluster's objects -> the requested image.
    rewritten: t.Mapping[str, str] = field(default_factory=dict)
    # Cluster settings that the collection has set once, and their values. Somebody may have changed them since.
    settings: t.Mapping[str, str] = field(default_factory=dict)
    # While all nodes stop or ranges move: the cluster settings that were changed to keep all rows, and their old values.
    hardened: t.Mapping[str, str] = field(default_factory=dict)
    # The streams that a run has stopped while nodes change, and since when.
    streams: t.Mapping[str, str] = field(default_factory=dict)
    # The snapshot of all stores from before an upgrade. Only `snapshot.Snapshot` reads and writes it.
    snapshot: t.Mapping[str, object] = field(default_factory=dict)
    # The login Secrets of declared users, as NAMESPACE/NAME, and their users.
    logins: t.Mapping[str, str] = field(default_factory=dict)
    # While a claim or volume is replaced: its uid, and the metadata of others for its successor, by KIND/NAME.
    additions: t.Mapping[str, records.AddedMetadata] = field(default_factory=dict)
    rescues: t.Mapping[str, records.ClaimRescue] = field(default_factory=dict)  # of deleted claims, by pod

    @classmethod
    def from_configmap(cls, configmap: t.Mapping[str, t.Any] | None) -> Journal:
        """Read the journal from its ConfigMap. Without a ConfigMap it is empty.

        Entries of the wrong type are ignored. Raise TaskError (reason `format`) for a newer format.
        """
        text = ((configmap or {}).get("data") or {}).get("journal")
        stored = convert_earlier_journal(stored_format.parse_json_dict(text))
        valid = stored_format.select_fields_of_right_type(cls, stored)
        if not all(isinstance(valid.get("recreate", {}).get(part), dict) for part in ("metadata", "spec")):
            valid.pop("recreate", None)
        value_types = {"replacing": dict, "additions": dict, "rescues": dict, "rewritten": str, "hardened": str}
        for name, value_type in value_types.items():
            valid[name] = {key: value for key, value in valid.get(name, {}).items() if isinstance(value, value_type)}
        history = filter(None, map(Operation.from_dict, _list_or_empty(stored.get("history"))))
        return cls(
            **valid,
            operation=Operation.from_dict(stored.get("operation")),
            history=tuple(history),
            unchecked=tuple(map(str, _list_or_empty(stored.get("unchecked")))),
        )

    @property
    def last_operation(self) -> Operation:
        """The current operation, else the one that ended last; empty if there was none."""
        return self.operation or (self.history[-1] if self.history else Operation())

    def to_configmap_data(self) -> dict[str, str]:
        operations = {"operation": self.operation.to_dict(), "history": [item.to_dict() for item in self.history]}
        return {"journal": json.dumps({stored_format.FORMAT_KEY: FORMAT, **vars(self), **operations}, sort_keys=True)}

    def record_current_options(self, options: Options, who: str, now: str) -> Journal:
        """Return the journal with the cluster's current options, and with when and by whom each was last changed."""
        options, before = mask_env_secrets(options), mask_env_secrets(self.options)
        if options == self.options:
            return self
        changed = [name for name in options if options[name] != before.get(name)] if self.options else []
        given = {name: row for name, row in self.given.items() if name in options}
        since = self.operation.since or now
        return replace(self, options=options, given=given | {name: {"since": since, "who": who} for name in changed})

    def begin_operation(self, name: str, who: str, now: str, **details: t.Unpack[records.OperationDetails]) -> Journal:
        """Return the journal with this operation as the current one. If it is current already, update its details.

        An operation in `INTERRUPTING_OPERATIONS` suspends the current one until it ends. Any other one replaces it.
        """
        current = self.operation
        if current.name == name:
            return replace(self, operation=replace(current, who=who, **details))
        outer = current if current and name in INTERRUPTING_OPERATIONS else None
        return replace(self, operation=Operation(name, who, now, within=outer, **details))

    def record_image_rewritten_by_policy(self, requested: str, image: str) -> Journal:
        """Note that an admission policy replaced the image `requested` by `image`. If they are equal, remove such a note."""
        others = {name: original for name, original in self.rewritten.items() if name != image}
        return replace(self, rewritten=others if image == requested else {**others, image: requested})

    def remove_from_leaving_pods(self, pod: str) -> Journal:
        """Remove a pod that has left the cluster from the leaving pods, and clear the current step."""
        pods = [name for name in self.leaving_pods if name != pod]
        operation = replace(self.operation, step="")
        return replace(self, leaving={**self.leaving, "pods": pods} if pods else {}, operation=operation)

    def cancel_pod_removal(self, pod: str) -> Journal:
        """Note that this pod stays in the cluster, because its removal was cancelled.

        Pods leave from the highest ordinal down, so those with lower ordinals stay as well.
        """
        if pod not in self.leaving_pods:
            return self
        ordinal = ordinal_in_name(pod) or 0
        pods = [name for name in self.leaving_pods if (ordinal_in_name(name) or 0) > ordinal]
        return replace(self, leaving={"pods": pods, "replicas": ordinal + 1} if pods else {})

    def was_decommissioned(self, pod: str) -> bool:
        """Return whether the user has decommissioned this pod's node, and not recommissioned or replaced it since."""
        newest_first = (self.operation, *reversed(self.history))
        names = (item.name for item in newest_first if item.name in NODE_OPERATIONS and item.pod == pod)
        return next(names, "") == OperationName.DECOMMISSION

    @property
    def leaving_pods(self) -> list[str]:
        return list(map(str, _list_or_empty(self.leaving.get("pods"))))

    def begin_pod_replacement(self, replacement: t.Mapping[str, object], who: str, now: str) -> Journal:
        """Note that a pod is being replaced.

        `replacement` has the fields of `lost_node.Replacement`. If an earlier run has noted the same, its note stays.
        """
        pod = str(replacement["pod"])
        if replacement.items() <= self.replacing.get(pod, {}).items():
            return self
        record = t.cast(records.ReplacementProgress, {"who": who, "since": now, **replacement})
        return replace(self, replacing={**self.replacing, pod: record})

    def end_pod_replacement(self, pod: str) -> Journal:
        """Remove the note that this pod is being replaced."""
        return replace(self, replacing={name: lost for name, lost in self.replacing.items() if name != pod})

    def add_completed_steps(self, steps: t.Sequence[CompletedStep]) -> Journal:
        """Add completed steps to the current operation, which keeps only the last `MAX_STEPS`.

        Without a current operation, nothing is noted.
        """
        if not self.operation or not steps:
            return self
        return replace(self, operation=replace(self.operation, steps=(*self.operation.steps, *steps)[-MAX_STEPS:]))

    def end_operation(self, now: str, outcome: str) -> Journal:
        """Move the current operation to the history. If it interrupted another one, that becomes the current one again.

        The end of an upgrade also clears the list of Kubernetes nodes that pulled its image, unless it was interrupted.
        The steps await the last checks, except after a rollback, which fails its run, and after a maintenance.
        """
        if not self.operation:
            return self
        history = (*map(Operation.without_gate_results, self.history), self.operation.to_history_entry(now, outcome))
        ends_upgrade = self.operation.name == OperationName.UPGRADE and outcome != Outcome.INTERRUPTED
        own_steps = (*(item["step"] for item in self.operation.steps), self.operation.step)
        needs_checks = outcome != Outcome.ROLLED_BACK and self.operation.name != OperationName.MAINTAIN_NODE
        steps = (*self.unchecked, *own_steps) if needs_checks else self.unchecked
        return replace(
            self,
            operation=self.operation.within or Operation(),
            history=history[-MAX_HISTORY:],
            unchecked=tuple(dict.fromkeys(filter(None, steps))),
            pulled={} if ends_upgrade else self.pulled,
        )
