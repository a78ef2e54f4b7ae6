# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Names what each step may delete. Check mode shows it, and the step can delete no other object. Pure.

An object is named `Kind/name`, or `Kind/namespace/name` if it is in another namespace. Erased data is named
`directory NODE:PATH`, or `directory CLAIM:PATH` if it is known by its claim.
"""

from __future__ import annotations

import typing as t

from ..._common.store_files import SNAPSHOT_DIRECTORY
from ..._common.types import Object
from ..spec.names import Names
from ..spec.spec import Spec
from ..spec.volume_manifests import default_volume_directory
from ..state.observed import Observed
from ..state.ownership import is_piece_of_backup_program, is_probe
from ..state.snapshot import Method, Snapshot
from ..state.volumes import kube_node_of
from .step import LoginStep, RemovalStep, ReplaceStep, SnapshotStep, Step
from .step_kinds import Kind


def name_object(names: Names, obj: Object) -> str:
    meta = obj["metadata"]
    if meta.get("namespace") in (None, names.namespace):
        return f"{obj['kind']}/{meta['name']}"
    return f"{obj['kind']}/{meta['namespace']}/{meta['name']}"


def is_temporary(names: Names, obj: Object) -> bool:
    """Return whether an object of the cluster needs no naming, because it holds nothing that is not made again."""
    is_lock = name_object(names, obj) == f"Lease/{names.lock}"
    is_aid = is_lock or is_probe(names, obj) or is_piece_of_backup_program(names, obj)
    return is_aid or obj["kind"] in ("Pod", "Job", "ControllerRevision")


def list_deletions(spec: Spec, observed: Observed, step: Step) -> list[str]:
    """Return the names of all that the step may delete, even if it creates some of it again."""
    match step:
        case RemovalStep():
            return list(step.objects)
        case Step(kind=Kind.DELETE):
            return [step.subject]
        case LoginStep(desired=None) if step.live:
            return [name_object(spec.names, step.live)]
        case Step(kind=Kind.TEMPLATE | Kind.ADOPT):
            return [f"StatefulSet/{spec.name}"]
        case Step(kind=Kind.SECURITY):  # a change to secure deletes them if it is rolled back
            return [name_object(spec.names, obj) for obj in list_security_objects(observed)]
        case Step(kind=Kind.REBIND | Kind.RENEW):
            return [_name_claim(observed, step.ordinal)]
        case Step(kind=Kind.REUSE | Kind.DROP):
            return name_storage(spec, observed, [step.ordinal], step.policy)
        case Step(kind=Kind.SCALE_IN):
            return [f"Pod/{step.pod}", *name_storage(spec, observed, [step.ordinal], spec.volumes)]
        case Step(kind=Kind.RELEASE_VOLUME):
            erases = step.local and spec.volumes == "wipe"
            return name_storage(spec, observed, [step.ordinal], "wipe" if erases else "delete")
        case ReplaceStep(kind=Kind.CLEAN_DIRECTORY) if spec.volumes == "wipe":
            return [f"directory {step.kube_node}:{default_volume_directory(spec, step.ordinal)}"]
        case Step(kind=Kind.SNAPSHOT | Kind.TRIAL | Kind.ROLLBACK | Kind.DISCARD):
            return _name_snapshot_deletions(observed, step)
        case Step(kind=Kind.GIVE_UP) if observed.snapshot and observed.snapshot.old_volumes:
            return [_name_claim(observed, ordinal) for ordinal in range(observed.replicas)]
    return []


def list_security_objects(observed: Observed) -> list[Object]:
    """Return the cluster's objects that it does not need while it is insecure."""
    names = observed.names
    wanted = (("NetworkPolicy", names.name), ("Secret", names.certificates), ("Secret", names.ca))
    return [obj for kind, name in wanted if (obj := observed.objects[kind].get(name))]


def name_storage(spec: Spec, observed: Observed, ordinals: t.Iterable[int], policy: str) -> list[str]:
    """Return the claims, volumes and directories of these ordinals that go with this value of option `volumes`."""
    named = []
    for ordinal in sorted(ordinals):
        if spec.storage == "local" or policy != "retain":
            named.append(_name_claim(observed, ordinal))
        volume = observed.volume(ordinal)
        if volume and policy != "retain":
            named.append(name_object(spec.names, volume))
        if volume and policy == "wipe":
            named.append(f"directory {kube_node_of(volume)}:{volume['spec']['local']['path']}")
        elif spec.storage != "local" and policy == "wipe":
            named.append(f"directory {spec.names.claim_name(ordinal)}:/")
    return named


def _name_claim(observed: Observed, ordinal: int) -> str:
    return f"PersistentVolumeClaim/{observed.names.claim_name(ordinal)}"


def _name_snapshot_deletions(observed: Observed, step: Step) -> list[str]:
    """Return the copies of the snapshot, and the storage that a return to it replaces. A failed upgrade returns, too."""
    snapshot = observed.snapshot
    if isinstance(step, SnapshotStep) and not (snapshot and snapshot.id and step.snapshot.method is snapshot.method):
        snapshot = step.snapshot  # it has no id yet, and its copies are this run's own
    if snapshot is None:
        return []
    claims = list(map(observed.names.claim_name, range(observed.replicas)))
    if snapshot.method is not Method.VOLUME_SNAPSHOTS:
        return [f"directory {claim}:/{SNAPSHOT_DIRECTORY}" for claim in claims if snapshot.id]
    named = [f"VolumeSnapshot/{name}" for name in name_volume_snapshots(observed.names, snapshot) if snapshot.id]
    named += [f"PersistentVolume/{name}" for name, policy in snapshot.old_volumes.items() if policy != "Retain"]
    if step.kind is not Kind.DISCARD:
        named += [f"PersistentVolumeClaim/{claim}" for claim in claims]
    return named


def name_volume_snapshots(names: Names, snapshot: Snapshot) -> list[str]:
    """Return the names of the VolumeSnapshots, in the order of the ordinals."""
    return [f"{names.claim_name(ordinal)}-{snapshot.id}" for ordinal in range(snapshot.replicas)]
