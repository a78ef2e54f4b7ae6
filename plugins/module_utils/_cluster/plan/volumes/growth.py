# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Decides whether volumes must grow, and to which size (option `storage_limit`). Pure."""

from __future__ import annotations

import math
import typing as t
from dataclasses import dataclass, replace

from ...._common import quantities
from ...._common.wording import user_option_name
from ...spec.spec import Spec
from ...state.observed import Observed
from ...state.volumes import claim_template_size, is_smaller
from .migration import find_smallest_claim_size

FULL_PERCENT = 75  # all volumes grow if one of them is fuller than this
GROWTH_DAYS = 28  # a larger volume has room for the growth of this many days
# Volumes grow by at least this factor. The growth of relational tables is not known, and some clouds
# resize a volume only once in six hours
# (https://docs.aws.amazon.com/ebs/latest/userguide/modify-volume-requirements.html).
MIN_GROWTH_FACTOR = 1.5
_GIB = 1024**3

LOCAL_VOLUME_ADVICE = (
    "local volumes do not grow by themselves, because each is a directory on a disk of a Kubernetes node. If a disk "
    "fills up, make room on it, or add nodes (playbook scale)"
)


@dataclass(frozen=True)
class VolumeUsage:
    """The use of one pod's volume. All sizes are in bytes."""

    pod: str
    size: int  # size of the volume
    used: int
    disk: int = 0  # size of the file system as the database sees it; 0 if it is not known

    @property
    def used_fraction(self) -> float:
        """The used part of the volume, from 0 to 1."""
        # A file system is a little smaller than its volume. If it is much smaller, the volume has just grown, and
        # the database still reports the former size.
        return self.used / (self.disk if 0.9 * self.size < self.disk < self.size else self.size)

    @property
    def used_percent(self) -> int:
        return round(100 * self.used_fraction)

    @property
    def is_on_shared_disk(self) -> bool:
        """Whether the volume is only a directory on a larger disk. Then enlarging its claim does not give it more room."""
        return self.disk > self.size * 1.1


@dataclass(frozen=True)
class VolumeGrowth:
    """The new size of all volumes, or why they cannot grow. Both are empty if they have enough room."""

    size: str = ""
    obstacle: str = ""


def find_nearly_full_volume(usages: t.Iterable[VolumeUsage]) -> VolumeUsage | None:
    """Return the fullest volume; None if no volume is more than `FULL_PERCENT` per cent full."""
    fullest = max(usages, key=lambda usage: usage.used_fraction, default=None)
    return fullest if fullest and fullest.used_fraction * 100 > FULL_PERCENT else None


def calculate_volume_growth(fullest_volume: VolumeUsage, limit: str, bytes_per_day: float | None) -> VolumeGrowth:
    """Return the new size for all volumes, given that one is nearly full; or the reason why they cannot grow.

    `limit` is option `storage_limit`. `bytes_per_day` is the daily growth of each volume; None if it is unknown.
    """
    max_bytes = int(quantities.parse_quantity(limit))
    if fullest_volume.is_on_shared_disk:
        disk = quantities.format_bytes(fullest_volume.disk)
        return VolumeGrowth(
            obstacle=f"it is a directory on a disk of {disk}. Make room there, or add nodes (playbook scale)"
        )
    if fullest_volume.size >= max_bytes:
        remedy = f"Raise {user_option_name('storage_limit')}, or add nodes (playbook scale)"
        return VolumeGrowth(obstacle=f"volumes have reached the limit of {limit}. {remedy}")
    desired_bytes = max(
        fullest_volume.size * MIN_GROWTH_FACTOR,
        (fullest_volume.used + GROWTH_DAYS * (bytes_per_day or 0)) * 100 / FULL_PERCENT,
    )
    desired_gib = math.ceil(desired_bytes / _GIB)
    return VolumeGrowth(limit if desired_gib * _GIB >= max_bytes else f"{desired_gib}Gi")


def explain_full_volume(spec: Spec, observed: Observed) -> str:
    """Return the message that a pod's volume is full, with the remedy that fits the cluster's storage options."""
    if spec.storage == "local":
        return "its disk is full: make room on it and run playbook deploy"
    size, limit = claim_template_size(observed.statefulset) or str(spec.storage_size), spec.storage_limit
    if limit and is_smaller(size, limit):
        option = user_option_name("storage_limit")
        return f"its volume is full: run playbook deploy. It enlarges volumes up to {option}, or says why not"
    option = user_option_name("storage_limit" if limit else "storage_size")
    return f"its volume is full: set {option} to more than {size} and run playbook deploy"


def copy_spec_with_actual_volume_size(spec: Spec, observed: Observed) -> Spec:
    """Return the spec with `storage_size` raised to the volumes' actual size, if they have grown automatically."""
    size = claim_template_size(observed.statefulset)
    if not spec.storage_limit or size is None:
        return spec
    reached = find_smallest_claim_size(observed) or size
    if is_smaller(spec.storage_limit, size) and is_smaller(reached, size):
        # The claims have not followed their template, and a lower limit takes the growth back.
        is_given = "storage_size" in spec.requested and not is_smaller(spec.storage_size, reached)
        values = {**spec.values, "storage_size": spec.storage_size if is_given else reached}
        return replace(spec, values=values, requested=spec.requested | {"storage_size"})
    return copy_spec_with_volume_size(spec, size) if is_smaller(spec.storage_size, size) else spec


def copy_spec_with_volume_size(spec: Spec, size: str) -> Spec:
    """Return a copy of the spec with this `storage_size`. The size does not count as requested by the user."""
    return replace(spec, values={**spec.values, "storage_size": size}, requested=spec.requested - {"storage_size"})
