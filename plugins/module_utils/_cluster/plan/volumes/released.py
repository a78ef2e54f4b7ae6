# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds volumes that have outlived the cluster's claims, for example after its namespace was deleted. Pure.

They are never bound automatically: a claim may have had several, and only the user knows which of them has the data.
"""

from __future__ import annotations

import typing as t

from ...._common.types import Object
from ...._common.wording import user_option_name
from ...spec.names import ARCHIVED, annotations_of, ordinal_in_name
from ...spec.spec import Spec
from ...state.observed import Observed
from ...state.pods import is_being_deleted
from ...state.volumes import is_retired, is_smaller

# The volume stays reserved for the claim's name, so no other claim can take it.
_REBIND = """kubectl patch pv VOLUME -p '{"spec":{"claimRef":{"uid":null,"resourceVersion":null}}}'"""


def warn_of_unused_volumes(spec: Spec, observed: Observed, all_volumes: t.Iterable[Object]) -> list[str]:
    """Return a warning if a new StatefulSet would not use volumes that were kept from earlier claims of its pods."""
    local_names = {volume["metadata"]["name"] for volume in observed.volumes.values()}
    by_ordinal: dict[int, list[Object]] = {}
    for volume in all_volumes:
        claim = volume["spec"].get("claimRef") or {}
        ordinal = ordinal_in_name(claim.get("name") or "") or 0
        is_own = (claim.get("namespace"), claim.get("name")) == (spec.namespace, spec.names.claim_name(ordinal))
        is_reused = spec.storage == "local" and volume["metadata"]["name"] in local_names
        if is_own and not is_reused and not is_being_deleted(volume):
            by_ordinal.setdefault(ordinal, []).append(volume)
    unused = [
        _describe_volume(volume)
        for ordinal, volumes in sorted(by_ordinal.items())
        if not any(_will_be_mounted(spec, observed, ordinal, volume) for volume in volumes)
        for volume in volumes
        if volume["spec"].get("persistentVolumeReclaimPolicy") == "Retain" and not is_retired(volume)
    ]
    if not unused:
        return []
    return [
        f"{spec.name} starts WITHOUT the data on its kept volumes: {', '.join(unused)}. They stay untouched. "
        f"To use them: 1. If the empty cluster exists already, run playbook remove with {user_option_name('volumes')}"
        f"=archive. 2. For one of these volumes per claim, run {_REBIND}. 3. Run deploy with "
        f"{user_option_name('storage')}=dynamic, and their storage class, size and number."
    ]


def _will_be_mounted(spec: Spec, observed: Observed, ordinal: int, volume: Object) -> bool:
    """Return whether the pod with this ordinal gets the volume, which names the pod's claim."""
    if ordinal >= spec.replicas or spec.storage == "local":
        return False
    if bound_name := (observed.claim(ordinal) or {}).get("spec", {}).get("volumeName"):
        return bool(bound_name == volume["metadata"]["name"])
    is_too_small = is_smaller(volume["spec"]["capacity"]["storage"], spec.storage_size)
    return not volume["spec"]["claimRef"].get("uid") and not is_too_small


def _describe_volume(volume: Object) -> str:
    facts = {
        "claim": volume["spec"]["claimRef"]["name"],
        "class": volume["spec"].get("storageClassName"),
        "size": volume["spec"]["capacity"]["storage"],
        "created": volume["metadata"].get("creationTimestamp"),
        "archived": annotations_of(volume).get(ARCHIVED),
    }
    details = ", ".join(f"{name} {value}" for name, value in facts.items() if value)
    return f"{volume['metadata']['name']} ({details})"
