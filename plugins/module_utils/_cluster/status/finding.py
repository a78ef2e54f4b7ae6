# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""A problem of a cluster, or a hint, as data. The status lines, the report and the page render it. Pure."""

from __future__ import annotations

import typing as t
from dataclasses import KW_ONLY, dataclass, field

from ..._common.remedy import Remedy
from ..._common.types import StrEnum
from .condition import State


class FindingKind(StrEnum):
    """What was found. The values are returned to users, and are the codes of the page's sentences."""

    # The whole cluster.
    UNINITIALISED = "uninitialised"
    OTHER_DATABASE = "other_id"
    ASLEEP = "asleep"
    MAJORITY_LOST = "majority_lost"
    UPGRADE_STUCK = "upgrade_stuck"
    SINGLE_COPY = "single_copy"
    INSECURE = "insecure"
    WARNING = "warning"
    # Nodes.
    LEAVING = "leaving"
    WAITS = "waits"
    PODLESS = "podless"
    NOT_READY = "not_ready"
    NOT_READY_WHY = "not_ready_why"
    NOT_LIVE = "not_live"
    DRAINING = "draining"
    RESTARTED = "restarted"
    KEEPS_CRASHING = "keeps_crashing"
    STORE_LOST = "store_lost"
    STORE_DAMAGED = "store_damaged"
    MAJORITY_DAMAGED = "majority_damaged"
    MEMORY_MAPS = "memory_maps"
    # Replicas and disks.
    REPLICAS_DAMAGED = "replicas_damaged"
    REPLICAS_SUSPECT = "replicas_suspect"
    REPLICAS_UNKNOWN = "replicas_unknown"
    LOST_WRITE = "lost_write"
    NO_SOUND_REPLICA = "no_sound_replica"
    STUCK_UNSPLIT = "stuck_unsplit"
    STUCK_DEAD_KEPT = "stuck_dead_kept"
    STUCK_DISKS_FULL = "stuck_disks_full"
    STUCK_ONE_COPY = "stuck_one_copy"
    DISK_FULL = "disk_full"
    DISKS_FILL = "disks_fill"
    CLAIM_DELETED = "claim_deleted"
    VOLUME = "volume"
    # Changes that were begun, or are still to be made.
    INTERRUPTED = "interrupted"
    PAUSED = "paused"
    VERSION_HELD = "version_held"
    VERSION_RELEASED = "version_released"
    WINDOW = "window"
    REPLACING = "replacing"
    DRIFT = "drift"
    DURABILITY_DRIFT = "durability_drift"
    UPDATE = "update"
    # Time series.
    TABLE_SILENT = "table_silent"
    TABLE_EMPTY = "table_empty"
    TABLES_SILENT = "tables_silent"
    STREAM_STOPPED = "stream_stopped"
    # Backups and rebuilds.
    NO_BACKUP = "no_backup"
    BACKUP_FAILED = "backup_failed"
    BACKUP_OVERDUE = "backup_overdue"
    BACKUP_SUSPECT = "backup_suspect"
    HIDES_BACKUPS = "hides_backups"
    REBUILD_UNFINISHED = "rebuild_unfinished"
    HISTORY_BEGINS = "history_begins"
    HISTORY_LOADS = "history_loads"
    HISTORY_REACHES = "history_reaches"
    # Certificates.
    CERTIFICATES_END = "certificates_end"
    CERTIFICATES_ENDED = "certificates_ended"
    NEW_CA_WAITS = "new_ca_waits"  # the nodes still use the certificates of the old CA
    OLD_CA_TRUSTED = "ca_before"  # the nodes use those of the new CA


@dataclass(frozen=True)
class Finding:
    """Something about a cluster that needs attention, or that is good to know."""

    kind: FindingKind
    severity: State  # BAD, WARNING or HINT
    _: KW_ONLY  # pylint: disable=disallowed-name
    about: str = ""  # the pod, node or table; "" for the whole cluster
    facts: t.Mapping[str, t.Any] = field(default_factory=dict, hash=False)
    remedies: t.Sequence[Remedy] = field(default=(), hash=False)  # alternatives, the best one first

    @classmethod
    def from_result(cls, result: t.Mapping[str, t.Any]) -> Finding:
        return cls(
            FindingKind(result["kind"]),
            State(result["severity"]),
            about=result["about"],
            facts=result["facts"],
            remedies=[Remedy.from_result(remedy) for remedy in result["remedies"]],
        )

    def to_result(self) -> dict[str, t.Any]:
        return {
            "kind": str(self.kind),
            "severity": str(self.severity),
            "about": self.about,
            "facts": dict(self.facts),
            "remedies": [remedy.to_result() for remedy in self.remedies],
        }


def sort_by_severity(findings: t.Iterable[Finding]) -> list[Finding]:
    """Return the findings, the worst first."""
    return sorted(findings, key=lambda finding: (State.BAD, State.WARNING, State.HINT).index(finding.severity))
