# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What each kind of step means for a plan: its traits, its rights, and how it resumes. Pure.

To see what a kind does, and behind which gates, find the use of its `Kind` in the package `steps`.
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass
from enum import Enum, auto

from ..._common.types import StrEnum

Permission = tuple[str, str, str, bool]  # verb, resource, API group, whether namespaced


_EXEC = ("create", "pods/exec", "", True)
_FORWARD = ("create", "pods/portforward", "", True)
_SECRETS = (("get", "secrets", "", True), ("patch", "secrets", "", True))
_CREATE_POD = ("create", "pods", "", True)
_DELETE_POD = ("delete", "pods", "", True)
_PATCH_CLAIM = ("patch", "persistentvolumeclaims", "", True)
_DELETE_CLAIM = ("delete", "persistentvolumeclaims", "", True)
_PATCH_VOLUME = ("patch", "persistentvolumes", "", False)
_PATCH_SET = ("patch", "statefulsets", "apps", True)
_DELETE_SET = ("delete", "statefulsets", "apps", True)
_PATCH_POD = ("patch", "pods", "", True)
_REVISIONS = (
    ("list", "controllerrevisions", "apps", True),
    ("delete", "controllerrevisions", "apps", True),
)
_PATCH_NODE = ("patch", "nodes", "", False)
VOLUME_PERMISSIONS = (
    _PATCH_VOLUME,
    ("delete", "persistentvolumes", "", False),
    _CREATE_POD,
    _DELETE_POD,
)
VOLUME_SNAPSHOT_PERMISSIONS = (
    *((verb, "volumesnapshots", "snapshot.storage.k8s.io", True) for verb in ("get", "create", "delete")),
    ("create", "persistentvolumeclaims", "", True),
    _PATCH_CLAIM,
    _DELETE_CLAIM,
    ("get", "persistentvolumes", "", False),
    _PATCH_VOLUME,
)
_SCHEDULE = (
    ("get", "cronjobs", "batch", True),
    ("patch", "cronjobs", "batch", True),
    ("get", "jobs", "batch", True),
    ("create", "jobs", "batch", True),
    ("delete", "jobs", "batch", True),
)
_RESTART = (_EXEC, _PATCH_SET, _DELETE_POD)
_SWITCH_SECURITY = (
    *_SECRETS,
    ("delete", "secrets", "", True),
    ("delete", "networkpolicies", "networking.k8s.io", True),
)
_REMOVE = (
    _DELETE_SET,
    _DELETE_POD,
    ("delete", "services", "", True),
    _DELETE_CLAIM,
    ("delete", "configmaps", "", True),
    *_REVISIONS,
)


class Kind(StrEnum):
    """What a step does."""

    CREATE = "create"
    REPAIR = "repair"
    DELETE = "delete"
    SETTLE = "settle"
    ANSWER = "answer"
    CLOSE = "close"
    RECHECK = "recheck"
    PAUSE = "pause"
    RESUME = "resume"
    STOP = "stop"
    START = "start"
    AMEND = "amend"
    CERTIFICATES = "certificates"
    ISSUANCE = "issuance"
    ACCOUNT = "account"
    SECURITY = "security"
    SQL = "sql"
    LOGIN = "login"
    STREAMS = "streams"
    RELAX = "relax"
    SCHEDULE = "schedule"
    VOLUME = "volume"
    REUSE = "reuse"
    FREE = "free"
    DROP = "drop"
    RECLAIM = "reclaim"
    RESCUE = "rescue"
    RECOVER = "recover"
    RECORD = "record"
    TEMPLATE = "template"
    EXPAND = "expand"
    REBIND = "rebind"
    RENEW = "renew"
    INITIALIZE = "initialize"
    REMEMBER = "remember"
    SPREAD = "spread"
    DURABILITY = "durability"
    SCALE_OUT = "scale_out"
    SCALE_IN = "scale_in"
    DECOMMISSION = "decommission"
    RECOMMISSION = "recommission"
    PREPULL = "prepull"
    SETTING = "setting"
    PRESERVE = "preserve"
    UPGRADE = "upgrade"
    RECONFIGURE = "reconfigure"
    REVERT = "revert"
    FULL_STOP = "full_stop"
    PROBE = "probe"
    SNAPSHOT = "snapshot"
    TRIAL = "trial"
    SAVE = "save"
    ROLLBACK = "rollback"
    GIVE_UP = "give_up"
    RELOAD = "reload"
    OPEN = "open"
    DISCARD = "discard"
    FINALIZE = "finalize"
    RELEASE = "release"
    DECOMMISSION_LOST = "decommission_lost"
    RELEASE_VOLUME = "release_volume"
    CLEAN_DIRECTORY = "clean_directory"
    JOIN = "join"
    DRAINED = "drained"
    EXTEND = "extend"
    CORDON = "cordon"
    EVICT = "evict"
    KEPT = "kept"
    UNCORDON = "uncordon"
    RETURN = "return"
    RESTORE = "restore"
    WHOLE = "whole"
    LABEL = "label"
    ADOPT = "adopt"
    REMOVE = "remove"


class Trait(Enum):
    """Something that plans and runs have to know about a step."""

    ALL_AT_ONCE = auto()  # successive steps of this kind are done together; the parts get the list of them
    DISRUPTIVE = auto()  # interrupts a node or cannot be undone, so gates are checked before it
    HARMLESS = auto()  # changes nothing that the gates of a later step check
    REFRESHES_STATE = auto()  # the run reads the state of the cluster again after it
    WAITS = auto()  # ends when every pod is ready and its database node is live
    RESTARTS_PODS = auto()  # restarts pods with a new image or new options, which a rollback can undo
    STARTS_PODS = auto()  # starts a pod from the template, whose release must suit the other pods and the data
    STOPS_ALL_PODS = auto()  # starts them again only when all have stopped
    STOPS_STREAMS = auto()  # its last part changes the nodes that run, so streams stop before that part
    VOLUMES = auto()  # also needed if only volumes are to be created
    ADDS_NODE = auto()  # adds a pod with a new database node
    WAKES_PODS = auto()  # lets the missing pods of a stopped cluster start
    REMOVES_NODE = auto()  # moves the data of a node away, and removes its pod
    MOVES_DATA = auto()  # lets replicas move or gives up a store, so the run checks the replicas before and after
    EMPTIES_NODE = auto()  # moves all replicas off a node
    KEEPS_NODE = auto()  # cancels the decommissioning of a node
    DISCARDS_VOLUME = auto()  # gives an existing pod a new, empty volume
    REPLACES_CLAIM = auto()  # gives the pod's volume another claim
    ENLARGES_CLAIMS = auto()  # gives claims the size of option `storage_size`, which is usually larger
    UNBLOCKS_RANGES = auto()  # corrects what may prevent ranges from moving
    CHANGES_PLAN = auto()  # only its result shows which steps have to follow
    ONLY_RECORDS = auto()  # only ends an earlier operation in the journal
    ONLY_WAITS = auto()  # changes nothing
    NEEDS_COPIES = auto()  # would lose data in a cluster that keeps one copy, so it is refused there
    OUTAGE_WITHOUT_COPIES = auto()  # lets queries hang in such a cluster, so the user has to confirm it


class Resume(Enum):
    """When a later run has to complete an interrupted step."""

    WHILE_POD_STAYS = auto()  # while the StatefulSet has the pod
    ONCE_POD_IS_GONE = auto()
    WITH_SAME_IMAGE = auto()  # while the same image is wanted
    FOR_CLUSTER = auto()  # if it is about the whole cluster and not about a pod


@dataclass(frozen=True, kw_only=True)
class StepKind:
    """Everything that the steps of one kind share."""

    traits: t.AbstractSet[Trait] = frozenset()
    permissions: tuple[Permission, ...] = ()  # in addition to those of every run
    object_verb: str = ""  # for a step whose subject is an object's kind and name: the verb of the right that it needs
    included_in: Kind | None = None  # a step that does the same among other things, so that one is enough
    resumes: Resume | None = None
    corrected_drift: str = ""  # the row of playbook drift that it corrects


_INTERRUPTS_NODES = {Trait.DISRUPTIVE, Trait.REFRESHES_STATE, Trait.WAITS, Trait.STOPS_STREAMS}
_EMPTIES_NODE = {Trait.MOVES_DATA, Trait.EMPTIES_NODE, Trait.NEEDS_COPIES}

STEP_KINDS: t.Mapping[Kind, StepKind] = {
    # Objects, and steps that wait, or end or pause the work.
    Kind.CREATE: StepKind(traits={Trait.HARMLESS}, object_verb="patch", resumes=Resume.FOR_CLUSTER),
    Kind.REPAIR: StepKind(traits={Trait.HARMLESS}, object_verb="patch"),
    Kind.DELETE: StepKind(traits={Trait.HARMLESS}, object_verb="delete"),
    Kind.SETTLE: StepKind(traits={Trait.WAITS, Trait.ONLY_WAITS}, permissions=(_EXEC,)),
    Kind.ANSWER: StepKind(traits={Trait.ONLY_WAITS}),
    Kind.CLOSE: StepKind(traits={Trait.ONLY_RECORDS}),
    Kind.RECHECK: StepKind(traits={Trait.HARMLESS}, permissions=(_EXEC,)),
    Kind.PAUSE: StepKind(permissions=(_PATCH_SET,)),
    Kind.RESUME: StepKind(traits={Trait.HARMLESS}, permissions=(_PATCH_SET,)),
    Kind.STOP: StepKind(traits={Trait.DISRUPTIVE, Trait.STOPS_STREAMS}, permissions=(_EXEC, _PATCH_SET, _DELETE_POD)),
    Kind.START: StepKind(
        traits={Trait.REFRESHES_STATE, Trait.WAITS, Trait.WAKES_PODS}, permissions=(_EXEC, _PATCH_SET)
    ),
    Kind.AMEND: StepKind(permissions=(_PATCH_SET,), corrected_drift="template"),
    # Certificates, and the secrets that go with them.
    Kind.CERTIFICATES: StepKind(
        traits={Trait.HARMLESS}, permissions=(_EXEC, _FORWARD, *_SECRETS, _PATCH_POD), corrected_drift="certificates"
    ),
    Kind.ISSUANCE: StepKind(
        traits={Trait.HARMLESS, Trait.REFRESHES_STATE, Trait.CHANGES_PLAN},
        permissions=_SECRETS,
        corrected_drift="certificates",
    ),
    Kind.ACCOUNT: StepKind(traits={Trait.HARMLESS}, permissions=(_FORWARD, *_SECRETS), corrected_drift="account"),
    Kind.SECURITY: StepKind(
        traits=_INTERRUPTS_NODES,
        permissions=(*_RESTART, *_SWITCH_SECURITY),
        corrected_drift="security",
    ),
    # Users, databases and other SQL objects that the inventory declares.
    Kind.SQL: StepKind(traits={Trait.HARMLESS, Trait.ALL_AT_ONCE}, permissions=(_FORWARD,)),
    Kind.LOGIN: StepKind(traits={Trait.HARMLESS, Trait.ALL_AT_ONCE}, corrected_drift="account"),
    Kind.STREAMS: StepKind(traits={Trait.HARMLESS}, permissions=(_EXEC,), corrected_drift="streams"),
    Kind.RELAX: StepKind(traits={Trait.HARMLESS}, permissions=(_EXEC,), corrected_drift="settings"),
    # Scheduled backups.
    Kind.SCHEDULE: StepKind(traits={Trait.HARMLESS}, permissions=_SCHEDULE, corrected_drift="backups"),
    # Volumes and their claims.
    Kind.VOLUME: StepKind(
        traits={Trait.VOLUMES, Trait.ALL_AT_ONCE}, permissions=VOLUME_PERMISSIONS, corrected_drift="volumes"
    ),
    Kind.REUSE: StepKind(
        traits={Trait.VOLUMES, Trait.MOVES_DATA},
        permissions=(*VOLUME_PERMISSIONS, _DELETE_CLAIM),
        corrected_drift="volumes",
    ),
    Kind.FREE: StepKind(
        traits={Trait.VOLUMES, Trait.ALL_AT_ONCE}, permissions=VOLUME_PERMISSIONS, corrected_drift="volumes"
    ),
    Kind.DROP: StepKind(traits={Trait.MOVES_DATA}, permissions=(_DELETE_CLAIM,)),
    Kind.RECLAIM: StepKind(
        traits=_INTERRUPTS_NODES | {Trait.REPLACES_CLAIM},
        permissions=(_EXEC, _DELETE_POD, _PATCH_CLAIM, _PATCH_VOLUME),
        resumes=Resume.WHILE_POD_STAYS,
        corrected_drift="volumes",
    ),
    Kind.RESCUE: StepKind(
        traits={Trait.REFRESHES_STATE},
        permissions=(
            ("get", "persistentvolumes", "", False),
            _PATCH_VOLUME,
            _PATCH_CLAIM,
            ("create", "persistentvolumeclaims", "", True),
        ),
        corrected_drift="volumes",
    ),
    Kind.RECOVER: StepKind(traits={Trait.REFRESHES_STATE}, permissions=VOLUME_PERMISSIONS),
    Kind.RECORD: StepKind(traits={Trait.HARMLESS}, permissions=(_EXEC, _PATCH_CLAIM), included_in=Kind.SCALE_OUT),
    # Larger volumes.
    Kind.TEMPLATE: StepKind(
        traits={Trait.HARMLESS, Trait.REFRESHES_STATE}, permissions=(_DELETE_SET, _PATCH_SET), corrected_drift="volumes"
    ),
    Kind.EXPAND: StepKind(
        traits={Trait.HARMLESS, Trait.REFRESHES_STATE, Trait.ENLARGES_CLAIMS},
        permissions=(_PATCH_CLAIM,),
        resumes=Resume.FOR_CLUSTER,
        corrected_drift="volumes",
    ),
    Kind.REBIND: StepKind(
        traits=_INTERRUPTS_NODES | {Trait.REPLACES_CLAIM, Trait.ENLARGES_CLAIMS, Trait.OUTAGE_WITHOUT_COPIES},
        permissions=(_EXEC, _DELETE_POD, _DELETE_CLAIM, _PATCH_CLAIM, _PATCH_VOLUME),
        resumes=Resume.WHILE_POD_STAYS,
        corrected_drift="volumes",
    ),
    Kind.RENEW: StepKind(
        traits=_INTERRUPTS_NODES | _EMPTIES_NODE | {Trait.DISCARDS_VOLUME, Trait.ENLARGES_CLAIMS},
        permissions=(_EXEC, _DELETE_POD, _DELETE_CLAIM, _PATCH_CLAIM),
        resumes=Resume.WHILE_POD_STAYS,
        corrected_drift="volumes",
    ),
    # Initialisation, and database nodes that join or leave.
    Kind.INITIALIZE: StepKind(
        traits={Trait.REFRESHES_STATE, Trait.WAITS},
        permissions=(_EXEC, _PATCH_CLAIM),
        resumes=Resume.FOR_CLUSTER,
        corrected_drift="missing",
    ),
    Kind.REMEMBER: StepKind(
        traits={Trait.HARMLESS, Trait.REFRESHES_STATE, Trait.WAITS}, permissions=(_EXEC, _PATCH_CLAIM)
    ),
    Kind.SPREAD: StepKind(traits={Trait.HARMLESS, Trait.UNBLOCKS_RANGES}, permissions=(_EXEC,)),
    Kind.DURABILITY: StepKind(traits={Trait.HARMLESS}, permissions=(_EXEC,), corrected_drift="settings"),
    Kind.SCALE_OUT: StepKind(
        traits={
            Trait.REFRESHES_STATE,
            Trait.WAITS,
            Trait.STARTS_PODS,
            Trait.STOPS_STREAMS,
            Trait.ADDS_NODE,
            Trait.MOVES_DATA,
        },
        permissions=(_EXEC, _PATCH_SET, _PATCH_CLAIM),
        resumes=Resume.WHILE_POD_STAYS,
        corrected_drift="nodes",
    ),
    Kind.SCALE_IN: StepKind(
        traits=_INTERRUPTS_NODES | _EMPTIES_NODE | {Trait.REMOVES_NODE},
        permissions=(_EXEC, _PATCH_SET, _DELETE_CLAIM),
        resumes=Resume.ONCE_POD_IS_GONE,
        corrected_drift="nodes",
    ),
    Kind.DECOMMISSION: StepKind(
        traits=_EMPTIES_NODE | {Trait.DISRUPTIVE}, permissions=(_EXEC,), corrected_drift="nodes"
    ),
    Kind.RECOMMISSION: StepKind(
        traits={Trait.REFRESHES_STATE, Trait.KEEPS_NODE}, permissions=(_EXEC, _PATCH_CLAIM), corrected_drift="nodes"
    ),
    # A new image or new options.
    Kind.PREPULL: StepKind(
        traits={Trait.HARMLESS}, permissions=(_CREATE_POD, _DELETE_POD, ("get", "pods/log", "", True))
    ),
    Kind.SETTING: StepKind(traits={Trait.HARMLESS}, permissions=(_EXEC,)),
    Kind.PRESERVE: StepKind(traits={Trait.HARMLESS}, permissions=(_EXEC,)),
    Kind.UPGRADE: StepKind(
        traits=_INTERRUPTS_NODES | {Trait.RESTARTS_PODS, Trait.STARTS_PODS},
        permissions=_RESTART,
        included_in=Kind.FULL_STOP,
        resumes=Resume.WITH_SAME_IMAGE,
        corrected_drift="image",
    ),
    Kind.RECONFIGURE: StepKind(
        traits=_INTERRUPTS_NODES | {Trait.RESTARTS_PODS, Trait.STARTS_PODS},
        permissions=_RESTART,
        included_in=Kind.FULL_STOP,
        resumes=Resume.WITH_SAME_IMAGE,
        corrected_drift="template",
    ),
    Kind.REVERT: StepKind(
        traits={Trait.DISRUPTIVE, Trait.REFRESHES_STATE, Trait.STOPS_STREAMS},
        permissions=_RESTART,
        included_in=Kind.FULL_STOP,
        resumes=Resume.WITH_SAME_IMAGE,
        corrected_drift="template",
    ),
    Kind.FULL_STOP: StepKind(
        traits=_INTERRUPTS_NODES | {Trait.STARTS_PODS, Trait.STOPS_ALL_PODS, Trait.OUTAGE_WITHOUT_COPIES},
        permissions=_RESTART,
        corrected_drift="template",
    ),
    # An upgrade with a snapshot of all stores, and the way back.
    Kind.PROBE: StepKind(traits={Trait.HARMLESS}, permissions=(_CREATE_POD, _DELETE_POD)),
    Kind.SNAPSHOT: StepKind(
        traits={Trait.DISRUPTIVE, Trait.STOPS_STREAMS, Trait.STOPS_ALL_PODS}, permissions=(*_RESTART, _CREATE_POD)
    ),
    Kind.TRIAL: StepKind(
        traits={Trait.REFRESHES_STATE, Trait.WAITS, Trait.STARTS_PODS, Trait.STOPS_ALL_PODS},
        permissions=(*_RESTART, _CREATE_POD),
        corrected_drift="image",
    ),
    Kind.SAVE: StepKind(traits={Trait.HARMLESS}, permissions=(_FORWARD, _CREATE_POD, _DELETE_POD)),
    Kind.ROLLBACK: StepKind(
        traits=_INTERRUPTS_NODES | {Trait.STOPS_ALL_PODS}, permissions=(*_RESTART, _CREATE_POD), corrected_drift="image"
    ),
    Kind.GIVE_UP: StepKind(
        traits={Trait.REFRESHES_STATE, Trait.WAITS, Trait.STOPS_ALL_PODS},
        permissions=(*_RESTART, _CREATE_POD),
        corrected_drift="image",
    ),
    Kind.RELOAD: StepKind(permissions=(_FORWARD,)),
    Kind.OPEN: StepKind(traits={Trait.HARMLESS}, permissions=(_EXEC,), corrected_drift="settings"),
    Kind.DISCARD: StepKind(traits={Trait.HARMLESS}, permissions=(_CREATE_POD, _DELETE_POD)),
    Kind.FINALIZE: StepKind(traits={Trait.DISRUPTIVE}, permissions=(_EXEC,)),
    Kind.RELEASE: StepKind(permissions=(_EXEC,)),
    # Replacement of a lost node.
    Kind.DECOMMISSION_LOST: StepKind(
        traits={Trait.DISRUPTIVE, Trait.REFRESHES_STATE, Trait.NEEDS_COPIES, Trait.MOVES_DATA}, permissions=(_EXEC,)
    ),
    Kind.RELEASE_VOLUME: StepKind(
        traits={
            Trait.DISRUPTIVE,
            Trait.REFRESHES_STATE,
            Trait.DISCARDS_VOLUME,
            Trait.STOPS_STREAMS,
            Trait.NEEDS_COPIES,
            Trait.MOVES_DATA,
        },
        permissions=(_EXEC, _DELETE_POD, _DELETE_CLAIM),
    ),
    Kind.CLEAN_DIRECTORY: StepKind(permissions=VOLUME_PERMISSIONS),
    Kind.JOIN: StepKind(traits={Trait.REFRESHES_STATE}, permissions=(_EXEC, _PATCH_CLAIM)),
    Kind.DRAINED: StepKind(traits={Trait.REFRESHES_STATE, Trait.MOVES_DATA}, permissions=(_EXEC, _PATCH_CLAIM)),
    # Maintenance of a Kubernetes node.
    Kind.EXTEND: StepKind(traits={Trait.HARMLESS}, permissions=(_EXEC,)),
    Kind.CORDON: StepKind(traits={Trait.HARMLESS}, permissions=(_PATCH_NODE,)),
    Kind.EVICT: StepKind(
        traits={Trait.DISRUPTIVE, Trait.REFRESHES_STATE, Trait.STOPS_STREAMS},
        permissions=(_EXEC, ("create", "pods/eviction", "", True)),
    ),
    Kind.KEPT: StepKind(permissions=(_EXEC,)),
    Kind.UNCORDON: StepKind(permissions=(_PATCH_NODE,)),
    Kind.RETURN: StepKind(traits={Trait.REFRESHES_STATE}, permissions=(_EXEC,)),
    Kind.RESTORE: StepKind(traits={Trait.HARMLESS}, permissions=(_EXEC,)),
    Kind.WHOLE: StepKind(permissions=(_EXEC,)),
    # Adoption of a cluster that somebody else created.
    Kind.LABEL: StepKind(
        traits={Trait.HARMLESS},
        permissions=(
            _PATCH_CLAIM,
            _PATCH_POD,
            ("patch", "services", "", True),
            ("patch", "serviceaccounts", "", True),
            ("patch", "poddisruptionbudgets", "policy", True),
        ),
    ),
    Kind.ADOPT: StepKind(
        traits={Trait.HARMLESS, Trait.REFRESHES_STATE},
        permissions=(_EXEC, _DELETE_SET, _PATCH_SET, _PATCH_POD, *_REVISIONS),
    ),
    # Removal of a cluster.
    Kind.REMOVE: StepKind(permissions=_REMOVE),
}


class StepId(t.NamedTuple):
    """The kind and the subject of a step, which the journal, the handover and results hold as `KIND/SUBJECT`."""

    kind: Kind | None  # None: no step, or a kind that only another release of the collection has
    subject: str

    def has(self, trait: Trait) -> bool:
        return self.kind is not None and trait in STEP_KINDS[self.kind].traits


def parse_step_id(text: str) -> StepId:
    """Parse the id of a step, such as `upgrade/kw-2`. No other code takes an id apart."""
    kind, _slash, subject = text.partition("/")
    return StepId(Kind(kind) if kind in STEP_KINDS else None, subject)


def format_step_summary(step_ids: t.Sequence[str]) -> str:
    """Return step ids in one line, such as `create ×5, initialize, upgrade ×3`."""
    kinds = [str(parse_step_id(step).kind or step) for step in step_ids]
    return ", ".join(
        kind if kinds.count(kind) == 1 else f"{kind} ×{kinds.count(kind)}" for kind in dict.fromkeys(kinds)
    )
