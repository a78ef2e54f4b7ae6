# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The status lines about the snapshot from before an upgrade. Pure."""

from __future__ import annotations

from ..._common.times import format_rounded_duration
from ..plan.snapshot import explain_outdated_snapshot
from ..state.growth import DiskForecast
from ..state.observed import Observed
from ..state.series import DAY
from ..state.snapshot import Method, Snapshot, Stage
from ..state.verdict import DONE, Verdict

_FULL_PERCENT = 80
_SOON = 14 * DAY


def format_snapshot_lines(observed: Observed, disks: DiskForecast | None, stored: Verdict = DONE) -> list[str]:
    """Return the lines. `stored` says whether the storage has the snapshot."""
    snapshot = observed.snapshot
    if snapshot is None or snapshot.stage is Stage.SEALING or snapshot.is_upgrading or snapshot.is_rolling_back:
        return []
    if snapshot.is_useless:
        return ["  snapshot no longer needed. Playbook finalize deletes it"]
    age = format_rounded_duration(observed.at.timestamp() - snapshot.seconds)
    problem = explain_outdated_snapshot(observed, snapshot)
    use = "Playbook upgrade with this image rolls back"
    if problem or stored.never:
        use = f"NO ROLLBACK: {problem or stored.why}"
    elif not stored.done:
        use = f"A rollback would have to wait: {stored.why}"
    lines = [
        f"  snapshot of {snapshot.image}, {age} old, {snapshot.method}: {snapshot.describe_space()}",
        f"           {use}. Playbook finalize deletes it",
    ]
    if danger := _explain_danger_to_disks(observed, snapshot, disks):
        lines.append(f"  warning  {danger}. DELETE THE SNAPSHOT with playbook finalize, or enlarge the volumes")
    return lines


def _explain_danger_to_disks(observed: Observed, snapshot: Snapshot, disks: DiskForecast | None) -> str:
    if disks is None or snapshot.method is Method.VOLUME_SNAPSHOTS:
        return ""
    if disks.used_percent >= _FULL_PERCENT:
        return f"a disk is {disks.used_percent} % full"
    seconds = disks.seconds_until_full
    if snapshot.method is Method.REFLINKS and disks.written_per_day:  # expired rows free no space meanwhile
        free = disks.capacity * (100 - disks.used_percent) / 100
        if snapshot.size * observed.replicas > free:
            seconds = min(seconds or _SOON, free / disks.written_per_day * DAY)
    return f"a disk may be full in {format_rounded_duration(seconds)}" if seconds and seconds < _SOON else ""
