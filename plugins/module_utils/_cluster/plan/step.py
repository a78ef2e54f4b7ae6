# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Defines the steps of a plan. They are data: `step_kinds.py` says what each kind means. Pure.

A step's id is `KIND/SUBJECT`, such as `scale_out/kw-3`, and stays the same in every run. If a run is interrupted, the next
one looks at the cluster, plans again, and so finds the steps that are left.
"""

from __future__ import annotations

import typing as t
from dataclasses import KW_ONLY, dataclass, field

from ..._common.types import Object
from ..._engine.durability import SYNC_FILES
from ..._engine.profiles import RequiredSetting
from ..spec.names import Names, ordinal_in_name
from ..spec.operation_names import OperationName
from ..state.snapshot import Snapshot
from ..state.stuck_ranges import SPLIT_INTERVAL
from .step_kinds import STEP_KINDS, Kind, StepKind, Trait

if t.TYPE_CHECKING:
    from ..state.lost_node import PodDiagnosis, Replacement

# Object and field: (value before, value after). All planning functions add to it.
Changes = dict[str, tuple[t.Any, t.Any]]


@dataclass(frozen=True)
class Step:
    """One step of a plan. `kind_properties` has the properties that all steps of its kind share."""

    kind: Kind
    subject: str = ""  # what it acts on, such as a pod, or an object as KIND/NAME
    _: KW_ONLY  # pylint: disable=disallowed-name
    title: str
    operation: OperationName = OperationName.NONE  # the entry of option `operations` that allows it
    requested: bool = False  # whether the user asked for it in this run: if it is not allowed, the run is refused
    pod: str = ""  # the pod that it changes
    policy: str = ""  # the value of option `volumes`, if it gives up a claim or volume
    local: bool = False  # whether it touches a local volume
    is_update: bool = False  # whether only another release of the collection causes it

    @property
    def id(self) -> str:
        """The name of the step in the journal, in results and in messages."""
        return f"{self.kind}/{self.subject}" if self.subject else str(self.kind)

    @property
    def ordinal(self) -> int:
        """The ordinal of the step's pod. Raise ValueError if the step has no pod."""
        number = ordinal_in_name(self.pod or self.subject)
        if number is None:
            raise ValueError(f"internal error: step {self.id} has no pod, so it has no ordinal")
        return number

    @property
    def kind_properties(self) -> StepKind:
        return STEP_KINDS[self.kind]

    def has(self, trait: Trait) -> bool:
        return trait in self.kind_properties.traits

    def creates_object(self, object_kind: str) -> bool:
        """Return whether the step creates an object of this kind, such as `StatefulSet`."""
        return self.kind is Kind.CREATE and self.writes_object(object_kind)

    def writes_object(self, object_kind: str) -> bool:
        """Return whether the step creates or repairs an object of this kind."""
        return self.kind in (Kind.CREATE, Kind.REPAIR) and self.subject.startswith(f"{object_kind}/")

    def to_module_result(self) -> dict[str, t.Any]:
        result = {"id": self.id, "title": self.title, "operation": str(self.operation), "pod": self.pod}
        return {**result, "update": True} if self.is_update else result


def name_changed_object(step: Step, names: Names) -> str:
    """Return the name under which `Changes` has the step's object."""
    objects = {
        Kind.ACCOUNT: f"Secret/{names.app}",
        Kind.LOGIN: f"Secret/{step.subject}",
        Kind.SPREAD: f"setting/{SPLIT_INTERVAL}",
        Kind.DURABILITY: f"setting/{SYNC_FILES}",
    }
    return objects.get(step.kind, step.subject)


def select_changes_of_objects(changes: Changes, objects: t.Container[str]) -> set[str]:
    """Return the keys of `changes` that belong to these objects."""
    return {key for key in changes if key.partition(" ")[0] in objects}


@dataclass(frozen=True, kw_only=True)
class ObjectStep(Step):
    """A step that creates, changes or deletes an object. The namespace and the StatefulSet are created by other steps."""

    desired: Object | None = None  # the complete object
    patch: Object | None = None  # the merge patch for the existing object
    uid: str | None = None  # uid of the object to delete; None: whichever has the name


def plan_deletions(
    objects: t.Iterable[str],
    title: str,
    operation: OperationName,
    *,
    requested: bool = False,
    changes: Changes | None = None,
) -> list[Step]:
    """Return steps that delete objects. Each object is given as kind and name, such as `Service/kw`.

    If `changes` is given, add the deletions to it.
    """
    steps: list[Step] = [
        ObjectStep(Kind.DELETE, name, title=title, operation=operation, requested=requested) for name in objects
    ]
    if changes is not None:
        changes.update({step.subject: ("present", None) for step in steps})
    return steps


@dataclass(frozen=True, kw_only=True)
class RemovalStep(Step):
    """A step in the removal of a cluster."""

    objects: tuple[str, ...] = ()  # what it deletes, in the notation of `deletions.py`


@dataclass(frozen=True, kw_only=True)
class LoginStep(Step):
    """A step that creates, changes or deletes a Secret of declared users. Its subject is NAMESPACE/NAME."""

    live: Object | None = field(repr=False)
    desired: Object | None = field(repr=False)

    @property
    def diff(self) -> tuple[str | None, str | None]:
        """The texts for the diff, before and after."""
        if self.live and self.desired:
            return "(not shown)", "(hidden, changed)"
        return ("present", None) if self.live else (None, "created")


@dataclass(frozen=True)
class AdoptionPatch:
    """An existing object, and the merge patch that makes it part of the cluster."""

    kind: str
    name: str
    patch: Object


@dataclass(frozen=True, kw_only=True)
class LabelStep(Step):
    """A step that labels objects which somebody else created, so that they become part of the cluster."""

    patches: tuple[AdoptionPatch, ...]


@dataclass(frozen=True, kw_only=True)
class AdoptStep(Step):
    """A step that replaces a StatefulSet which somebody else created by one of the collection."""

    statefulset: Object  # the new StatefulSet


@dataclass(frozen=True)
class KubeNodeChoice:
    """The Kubernetes node for an ordinal's volume, its zone ("" if it has none or is unknown), and the reason for this choice."""

    node: str
    zone: str
    explanation: str


@dataclass(frozen=True, kw_only=True)
class VolumeStep(Step):
    """A step that creates a local volume."""

    node: str
    directory: str
    choice: KubeNodeChoice
    hostname: str | None = None  # the node's label `kubernetes.io/hostname`, if known
    created_by_pod: bool = True  # whether a helper pod creates the directory
    directory_exists: bool = False  # whether the directory exists already, because the previous volume had the same one


@dataclass(frozen=True, kw_only=True)
class OldStoreStep(Step):
    """A step that archives or erases old data, or deletes its claim, as the policy says."""

    # Id of a node that the engine lists as decommissioned. Its data may only go if no range has a replica there.
    decommissioned_id: int | None = None


@dataclass(frozen=True, kw_only=True)
class ReuseVolumeStep(Step):
    """A step that binds a kept volume to a new claim."""

    can_check_directory: bool = True  # whether a helper pod can check its directory first


@dataclass(frozen=True, kw_only=True)
class ScaleOutStep(Step):
    """A step that adds a database node."""

    replicas: int = 0  # the StatefulSet's new size; 0: one more


@dataclass(frozen=True, kw_only=True)
class CertificateStep(Step):
    """A step that changes certificates and waits until every pod has loaded them."""

    # Certificates of the user or of cert-manager, by file name; empty if the collection issues them.
    files: t.Mapping[str, str] = field(default_factory=dict, repr=False)


@dataclass(frozen=True, kw_only=True)
class ScheduleStep(Step):
    """A step that gives the pods of scheduled backups new settings or a new program."""

    starts_backup: bool = False  # whether it starts a backup at once, as a test


@dataclass(frozen=True, kw_only=True)
class NodeStep(Step):
    """A step that decommissions a database node, or that cancels its decommissioning."""

    node_id: int  # the database's id of the node


@dataclass(frozen=True, kw_only=True)
class CloseOperationStep(Step):
    """A step that marks an operation on a single node as ended, because the run that did it was killed before."""

    pod_stays: bool = False  # whether a scale in was to remove the pod, which now stays


@dataclass(frozen=True, kw_only=True)
class PullImageStep(Step):
    """A step that runs the new image once on each Kubernetes node that needs it, so that it is pulled there."""

    kube_node_by_pod: t.Mapping[str, str]  # Kubernetes node by pod


@dataclass(frozen=True, kw_only=True)
class SettingStep(Step):
    """A step that changes a cluster setting because an upgrade needs another value."""

    needs: RequiredSetting


@dataclass(frozen=True, kw_only=True)
class RestartStep(Step):
    """A step that restarts a pod, or all pods together, with a new image or new options."""

    options: tuple[str, ...] = ()  # names of the options that changed
    summary: str = field(default="", compare=False)  # what changes, as the title says it after the node
    later_pods: tuple[str, ...] = field(default=(), compare=False)  # the pods that the same run restarts after it
    pre_pull: tuple[str, ...] = ()  # Kubernetes nodes on which the image must have run
    # With the option `restart_together`: the pods that restart at the same time, `pod` first. They do not go from the highest
    # ordinal down.
    batch: tuple[str, ...] = ()


@dataclass(frozen=True, kw_only=True)
class SnapshotStep(RestartStep):
    """A step that stops all pods and copies their stores."""

    snapshot: Snapshot  # its method and size


@dataclass(frozen=True, kw_only=True)
class ReleaseVersionStep(Step):
    """A step that lets the database raise its cluster version again after an upgrade."""

    is_upgrade_undone: bool = False  # whether the upgrade was undone, so that the version stays as it is


@dataclass(frozen=True, kw_only=True)
class ReplaceStep(Step):
    """A step in the replacement of a lost node."""

    lost_node: Replacement
    loss: PodDiagnosis
    ids: tuple[int, ...] = ()  # ids of the database nodes to decommission
    kube_node: str = ""  # the Kubernetes node whose directory is checked or cleaned
    drained_pods: tuple[str, ...] = ()  # other damaged ones, which first give up their leases


@dataclass(frozen=True, kw_only=True)
class MaintenanceStep(Step):
    """A step that drains a Kubernetes node, or takes it back into service."""

    kube_node: str = ""
    seconds: int = 0  # how long the database waits for the node before it replaces its replicas
    pods: tuple[str, ...] = ()  # the pods on it
    ignored_pods: tuple[str, ...] = ()  # pods for which the step does not wait
    uid: str = ""  # of the pod that is evicted


# Classes of steps that the journal can show as interrupted, by kind. All others are of class Step.
_CLASS_BY_KIND: t.Mapping[Kind, type[Step]] = {
    Kind.SCALE_OUT: ScaleOutStep,
    Kind.UPGRADE: RestartStep,
    Kind.RECONFIGURE: RestartStep,
    Kind.REVERT: RestartStep,
}


def rebuild_interrupted_step(kind: Kind, subject: str, *, title: str, operation: OperationName, pod: str) -> Step:
    """Rebuild a step that an earlier run did not complete, so that this run can complete it."""
    return _CLASS_BY_KIND.get(kind, Step)(kind, subject, title=title, operation=operation, pod=pod)
