# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Claims, volumes and pods in the states that tests of volumes and of lost nodes need."""

from __future__ import annotations

from typing import Any

from tests.support.cluster.factories import Object, claim, pod, store_annotation

PVC, PV = "PersistentVolumeClaim", "PersistentVolume"
DYNAMIC = {"storage": "dynamic"}


def with_metadata(original: Object, **fields: Any) -> Object:
    return {**original, "metadata": {**original["metadata"], **fields}}


def being_deleted(original: Object) -> Object:
    return with_metadata(original, deletionTimestamp="2026-11-24T10:00:00Z")


def bound_claim(ordinal: int, volume_name: str = "", **annotations: str) -> Object:
    """Return a claim with the uid `claim-ORDINAL`. By default it is bound to its local volume."""
    made = with_metadata(claim(ordinal, **annotations), uid=f"claim-{ordinal}")
    return {**made, "spec": {"volumeName": volume_name or f"db.kw-{ordinal}"}, "status": {"phase": "Bound"}}


def sized_claim(ordinal: int, size: str = "10Gi", volume_name: str = "", **status: Any) -> Object:
    """Return a bound claim of the storage class `fast` that requests and has this size."""
    made = bound_claim(ordinal, volume_name, **store_annotation(ordinal))
    made["spec"].update(resources={"requests": {"storage": size}}, storageClassName="fast")
    made["status"] |= {"capacity": {"storage": size}, **status}
    return made


def unscheduled_pod(ordinal: int, why: str) -> Object:
    made = pod(ordinal, phase="Pending", unschedulable=why)
    del made["spec"]["nodeName"]
    return made
