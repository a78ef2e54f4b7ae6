# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A LivingWorld whose stores have rows and can be copied. Devices write whenever the database lets them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.live_snapshot import FIND_COPY
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import CLOSED, ordinal_in_name
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.snapshots.file_copies import SCRIPTS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import READ_ONLY_SETTING
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import ExecResult

from tests.support.cluster.fakes import Clock, finished_status
from tests.support.cluster.living_world import BEFORE_NEW_ROWS, LivingWorld
from tests.support.cluster.world import Object

ACTIONS = {script: action for action, script in SCRIPTS.items()}
GIB = 2**30


@dataclass
class Copy:
    """The snapshot of one store."""

    release: str
    rows: set[int]
    settings: dict[str, str]
    is_returned: bool = False


@dataclass
class Backups:
    """Stands for `NewerRows`."""

    world: SnapshotWorld
    location: str | None = "/backups"
    failure: str = ""
    saved: dict[str, set[int]] = field(default_factory=dict)
    sparse: list[str] = field(default_factory=list)
    refused_devices: list[str] = field(default_factory=list)
    late_writes: list[str] = field(default_factory=list)  # a table for each backup that a client writes past

    def list_changed_tables(self, _since: float, _time_limit: int | None = None) -> list[str]:
        return self.late_writes if self.world.is_read_only else ["shop.pumps"]

    def save(self, *, is_read_only: bool) -> str:
        assert is_read_only or not self.world.is_read_only
        if self.failure:
            raise TaskError(self.failure, "destination")
        folder = f"kw-1/{len(self.saved)}"
        self.saved[folder] = set(self.world.rows)
        return folder

    def list_sparse_tables(self) -> list[str]:
        return self.sparse

    def end_client_sessions(self) -> None:
        assert self.world.is_read_only

    def list_unsaved_tables(self, _folder: str) -> list[str]:
        return [self.late_writes.pop()] if self.late_writes else []

    def survey(self, _folder: str, since: float, _earlier: dict[str, Any]) -> dict[str, Any]:
        assert self.world.is_read_only
        return {"since": since}

    def carry_back_schema(self, _folder: str, survey: dict[str, Any]) -> dict[str, Any]:
        assert self.world.is_read_only
        return survey

    def prepare_tables(self, _folder: str, survey: dict[str, Any]) -> list[str]:
        assert survey and not self.world.is_read_only
        return list(self.refused_devices)

    def load(self, folder: str, _survey: dict[str, Any]) -> list[str]:
        self.world.rows |= self.saved[folder]
        return []


class SnapshotWorld(LivingWorld):
    """Fails as soon as a pod runs on a mixture of stores, or on one that a newer release has opened."""

    def __init__(self, clock: Clock, *, empty: bool = False) -> None:
        self.releases: dict[int, str] = {}  # by ordinal: the newest image that has opened the store
        self.copies: dict[int, Copy] = {}
        self.newer: Copy | None = None  # what a return has moved aside
        self.rows: set[int] = set()
        self.acknowledged: set[int] = set()
        self.seen: set[str] = set()  # uids of pods
        self.has_reflinks, self.free = False, 80 * GIB
        self.failing_action = ""
        self.has_copying_client = False  # COPY passes the read-only mode
        self.backups = Backups(self)
        super().__init__(clock, empty=empty)
        self.settings[READ_ONLY_SETTING] = "false"
        self.series = ["meters"]

    def state(self) -> dict[str, Any]:
        stores = {
            "releases": list(self.releases.items()),
            "copies": [(ordinal, asdict(copy)) for ordinal, copy in self.copies.items()],
            "sets": {"rows": self.rows, "acknowledged": self.acknowledged, "seen": self.seen},
            "backups": self.backups.saved,
        }
        return {"cluster": super().state(), **stores}

    @classmethod
    def from_state(cls, clock: Clock, state: Mapping[str, Any]) -> SnapshotWorld:
        world = super().from_state(clock, state["cluster"])
        world.releases = dict(state["releases"])
        world.copies = {ordinal: Copy(**copy | {"rows": set(copy["rows"])}) for ordinal, copy in state["copies"]}
        world.backups.saved = {folder: set(rows) for folder, rows in state["backups"].items()}
        for name, members in state["sets"].items():
            setattr(world, name, set(members))
        return world

    @property
    def is_read_only(self) -> bool:
        return self.settings.get(READ_ONLY_SETTING) == "true"

    @property
    def is_service_open(self) -> bool:
        return CLOSED not in self.objects["Service", "kw-public"]["spec"]["selector"]

    def _running_pods(self) -> list[Object]:
        return [pod for pod in self._database_pods() if pod["spec"].get("nodeName")]

    def _schedule_pods(self) -> None:
        held = [
            pod
            for pod in self._database_pods()
            if self.templates[int(pod["metadata"]["labels"]["controller-revision-hash"][1:]) - 1]["spec"].get(
                "schedulingGates"
            )
        ]
        if not held:
            super()._schedule_pods()

    def settle(self) -> None:
        super().settle()
        for pod in self._running_pods():
            if pod["metadata"]["uid"] not in self.seen:
                self.seen.add(pod["metadata"]["uid"])
                pod["metadata"]["creationTimestamp"] = format_utc(self.clock.time())
            ordinal, image = ordinal_in_name(pod["metadata"]["name"]) or 0, pod["spec"]["containers"][0]["image"]
            assert len({copy.is_returned for copy in self.copies.values()}) <= 1, "a pod runs on a mixture"
            assert not self.series or self.releases.get(ordinal, BEFORE_NEW_ROWS) <= image, (
                "a newer release has the store"
            )
            self.releases[ordinal] = image
        can_write = not self.is_read_only or (self.has_copying_client and self.is_service_open)
        if sum(row["live"] for row in self.engine.values()) >= 2 and can_write:
            self.rows.add(len(self.acknowledged))
            self.acknowledged.add(len(self.acknowledged))

    def exec(self, namespace: str, pod: str, container: str, argv: Sequence[str], *, timeout: float) -> ExecResult:
        if SCRIPTS["measure"] in argv:
            return ExecResult(
                0, f"{self.has_reflinks:d} {20 * GIB // 1024} {self.free} {self.free} {100 * GIB} 1 2049", ""
            )
        if FIND_COPY in argv:
            return ExecResult(0, "whole" if ordinal_in_name(pod) in self.copies else "missing", "")
        return super().exec(namespace, pod, container, argv, timeout=timeout)

    def _answer_sql(self, statement: str, number: int) -> str:
        if statement.startswith(f"SET CLUSTER SETTING {READ_ONLY_SETTING}"):
            self.settings[READ_ONLY_SETTING] = statement.rpartition(" ")[2]
            return "SET CLUSTER SETTING\n"
        assert not (self.is_read_only and statement.startswith(("SET ", "RESET "))), statement
        return super()._answer_sql(statement, number)

    def _run_helper_pod(self, pod: Object) -> Object:
        action = ACTIONS.get(pod["spec"]["containers"][0]["command"][2])
        if action is None:
            return super()._run_helper_pod(pod)
        if action == self.failing_action:
            return finished_status(1, "No space left on device")
        ordinal = ordinal_in_name(pod["metadata"]["name"]) or 0
        copy = self.copies.get(ordinal)
        assert action in ("check", "delete") or not self._running_pods()
        if action == "take" and copy is None:
            self.copies[ordinal] = Copy(self.releases[ordinal], set(self.rows), dict(self.settings))
        elif action == "return" and copy and not copy.is_returned:
            if not any(each.is_returned for each in self.copies.values()):
                self.newer = Copy(self.releases[ordinal], self.rows, self.settings)
            copy.is_returned = True
            self.releases[ordinal], self.rows, self.settings = copy.release, set(copy.rows), dict(copy.settings)
        elif action == "undo" and copy.is_returned:
            copy.is_returned = False
            self.releases[ordinal], self.rows, self.settings = self.newer.release, self.newer.rows, self.newer.settings
        elif action == "delete":
            self.copies.pop(ordinal, None)
        return finished_status(message="whole" if copy and not copy.is_returned else "missing")
