# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The journal's record of the snapshot from before an upgrade, and of the way back to it. Pure."""

from __future__ import annotations

import typing as t
from dataclasses import asdict, dataclass, field

from ..._common import stored_format
from ..._common.quantities import format_bytes
from ..._common.remedy import Remedy
from ..._common.times import to_unix_time
from ..._common.types import StrEnum
from ..._common.wording import format_playbook_command
from .records import Failure

_FORMAT = 2  # adds the stages SEALING and GIVING_UP; records in other stages keep format 1
_SLOWEST_COPY = 10e6  # bytes per second


class Method(StrEnum):
    """How stores are copied, the preferred way first."""

    REFLINKS = "reflinks"
    VOLUME_SNAPSHOTS = "VolumeSnapshots"
    COPY = "plain copy"


class Stage(StrEnum):
    """How far a snapshot has come, in the usual order. Each is recorded before its first change."""

    SEALING = "sealing"  # the database becomes read-only; after a kill, the next run begins anew
    TAKING = "taking"  # the pods stop, and the stores are copied
    TRYING = "trying"  # the new release starts, and no client can write
    KEPT = "kept"  # clients may have written to the new release
    CHECKING = "checking"  # the pods stop, and all copies are checked; the stores are those of the new release
    RETURNING = "returning"  # the stores are replaced, so no pod may start
    RETURNED = "returned"  # the old release starts, and no client can write
    GIVING_UP = "giving up"  # the stores of the new release come back, so no pod may start
    LOADING = "loading"  # clients write, and the newer rows come back
    SPENT = "spent"  # it only has to be deleted


# For each stage, those that may follow it, the usual one first. `write_snapshot` allows no other change.
TRANSITIONS: t.Mapping[Stage | None, tuple[Stage | None, ...]] = {
    None: (Stage.SEALING,),
    Stage.SEALING: (Stage.TAKING, Stage.SPENT),
    Stage.TAKING: (Stage.TRYING, Stage.RETURNED),
    Stage.TRYING: (Stage.KEPT, Stage.CHECKING),
    Stage.KEPT: (Stage.SPENT, Stage.CHECKING),
    Stage.CHECKING: (Stage.RETURNING, Stage.KEPT, Stage.TRYING),
    Stage.RETURNING: (Stage.RETURNED, Stage.GIVING_UP),
    Stage.RETURNED: (Stage.LOADING, Stage.GIVING_UP),
    Stage.GIVING_UP: (Stage.CHECKING, Stage.RETURNING),
    Stage.LOADING: (Stage.SPENT,),
    Stage.SPENT: (None, Stage.SEALING),
}


@dataclass(frozen=True, kw_only=True)
class Snapshot:
    """A snapshot of all stores."""

    stage: Stage
    method: Method
    id: str = ""  # in the names of its directories and objects
    since: str = ""  # when the writers were shut out for it
    image: str = ""  # of the release that wrote it
    target: str = ""  # the image of the upgrade
    replicas: int = 0
    size: int = 0  # bytes of the largest store
    snapshot_class: str = ""  # the VolumeSnapshotClass
    sealed: bool = False  # whether a run may have left the database read-only
    outdated: str = ""  # why it can no longer be used
    # The journal's fields of these names as of the snapshot. They describe its stores.
    streams: t.Mapping[str, str] = field(default_factory=dict)
    hardened: t.Mapping[str, str] = field(default_factory=dict)
    tried_at: str = ""  # when the pods of the new release were created
    returned_at: str = ""  # when the stores of the old release were back
    watcher: str = ""  # the last run that knew the new release to be read-only
    failure: Failure = field(default_factory=Failure)  # why the upgrade returns by itself
    location: str = ""  # of the backup of the new release
    backup: str = ""  # its folder
    survey: t.Mapping[str, object] = field(default_factory=dict)  # see `rollback.survey.Survey`
    old_volumes: t.Mapping[str, str] = field(default_factory=dict)  # replaced volumes, with their reclaim policies
    restored_volumes: t.Mapping[str, str] = field(default_factory=dict)  # likewise, until they have the pods' claims
    kube_nodes: t.Mapping[str, str] = field(default_factory=dict)  # where each pod has last run

    @classmethod
    def from_journal(cls, stored: t.Mapping[str, t.Any]) -> Snapshot | None:
        stored_format.get_supported_format_number(stored, _FORMAT, "the record of the snapshot")
        if stored.get("stage") not in list(Stage) or stored.get("method") not in list(Method):
            return None
        fields = stored_format.select_fields_of_right_type(cls, stored)
        return cls(stage=Stage(stored["stage"]), method=Method(stored["method"]), **fields)

    def to_journal(self) -> dict[str, t.Any]:
        number = _FORMAT if self.stage in (Stage.SEALING, Stage.GIVING_UP) else 1
        return {stored_format.FORMAT_KEY: number, **{name: value for name, value in asdict(self).items() if value}}

    def to_result(self, *, is_stored: bool) -> dict[str, t.Any]:
        facts = {"image": self.image, "since": self.since, "method": self.method.value, "size": self.size}
        return {**facts, "usable": is_stored and self.stage is Stage.KEPT and not self.outdated}

    @property
    def seconds(self) -> float:
        """Its moment as a Unix time."""
        return to_unix_time(self.since) or 0.0

    @property
    def longest_copy_seconds(self) -> float:
        return self.size / _SLOWEST_COPY

    @property
    def is_upgrading(self) -> bool:
        return self.stage in (Stage.TAKING, Stage.TRYING)

    @property
    def is_rolling_back(self) -> bool:
        return self.stage in (Stage.CHECKING, Stage.RETURNING, Stage.RETURNED, Stage.GIVING_UP, Stage.LOADING)

    @property
    def is_useless(self) -> bool:
        return self.stage in (Stage.SEALING, Stage.SPENT)

    @property
    def has_newer_stores(self) -> bool:
        """Whether a rollback is under way, and the stores of the new release still exist and have every row."""
        return self.is_rolling_back and self.stage is not Stage.LOADING and bool(self.tried_at) and not self.failure

    def describe_space(self) -> str:
        size = format_bytes(self.size)
        return {
            Method.VOLUME_SNAPSHOTS: f"up to {size} for each node, outside its volume",
            Method.REFLINKS: f"up to {size} on each disk, as the database replaces its files",
            Method.COPY: f"{size} on each disk",
        }[self.method]

    def format_rollback_command(self, cluster_name: str, **more_options: str) -> str:
        return format_playbook_command("upgrade", image=self.image, confirm=cluster_name, **more_options)

    def format_upgrade_command(self, cluster_name: str) -> str:
        return format_playbook_command("upgrade", image=self.target, confirm=cluster_name)

    def list_ways_on(self, cluster_name: str) -> list[Remedy]:
        """Return the remedies that `describe_ways_on` names, in the same order."""
        back = Remedy("upgrade", {"image": self.image, "confirm": cluster_name}, is_decision=True)
        forward = Remedy("upgrade", {"image": self.target, "confirm": cluster_name}, is_decision=True)
        if self.is_rolling_back:
            return [back, forward] if self.has_newer_stores else [back]
        if self.is_upgrading:
            return [forward, back]
        if self.sealed and self.is_useless:
            return [Remedy("upgrade", {"image": self.image})]
        return [forward] if self.sealed else []

    def describe_effect(self) -> str:
        """Return what clients notice of an unfinished upgrade or rollback."""
        return "NO CLIENT CAN WRITE or connect" if self.sealed else "rows may be missing, and streams and backups wait"

    def describe_ways_on(self, cluster_name: str) -> str:
        """Return the commands that lead from an unfinished upgrade or rollback to a serving database; else ""."""
        back = self.format_rollback_command(cluster_name)
        forward = self.format_upgrade_command(cluster_name)
        if self.has_newer_stores:
            return f"To complete the rollback: {back}   To give it up without a loss: {forward}"
        if self.is_rolling_back:
            return f"To complete the rollback: {back}"
        if self.is_upgrading:
            return f"To complete the upgrade: {forward}   To return to the old release: {back}"
        if self.sealed and self.is_useless:
            return f"To let clients write: {format_playbook_command('upgrade', image=self.image)}"
        return f"To let clients write: {forward}" if self.sealed else ""


def warn_of_unfinished_snapshot(cluster_name: str, snapshot: Snapshot | None) -> list[str]:
    """Return a warning while the database is read-only because of a snapshot, or lacks rows after a rollback."""
    if snapshot is None or not (ways := snapshot.describe_ways_on(cluster_name)):
        return []
    state = snapshot.describe_effect()
    work = "rollback" if snapshot.is_rolling_back else "upgrade"
    return [f"{cluster_name}: {state} until the {work} is complete. Check that no run is at work. {ways}"]
