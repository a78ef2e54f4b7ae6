# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""How far a rebuild has come, as its ConfigMap records it, and what has to wait for it. Pure."""

from __future__ import annotations

import json
import typing as t
from dataclasses import asdict, dataclass, field

from ..._common import stored_format
from ..._common.times import format_rounded_duration
from ..._common.types import Object, StrEnum
from ..spec.names import Manifest, Names

_FORMAT = 1
_KEY = "rebuild"
_MAX_SILENCE = 60  # seconds without a record after which no run is loading the history
_SQL_OPTIONS = ("users", "databases", "grants", "settings", "zones")
# A stream would summarise half of the history, and a backup would save half of it.
_NEED_ALL_ROWS = ("streams", "backup_schedule", "backup_options")


class Phase(StrEnum):
    """What a rebuild has to do next."""

    SCHEMA = "schema"  # create the cluster, and restore everything but the rows of time series
    HISTORY = "history"  # load these rows, while clients use the cluster
    DEPLOY = "deploy"  # create what has waited for all rows, and check the replicas
    DONE = "done"


@dataclass(frozen=True)
class Rebuild:
    """The state of a rebuild."""

    backup: str = ""  # its folder
    phase: Phase = Phase.SCHEMA
    cluster_id: str = ""  # of the new cluster
    parts: int = 0  # number of parts of the history that were tried, counted from the newest one
    failed: t.Mapping[str, str] = field(default_factory=dict)  # why some of these are not whole, by their numbers
    percent: int = 0  # of the rows of the history
    reaches: str = ""  # the time from which all values are back
    seconds_left: float | None = None
    recorded: float = 0  # Unix time
    tables: t.Mapping[str, str] = field(default_factory=dict)  # by id: why a table keeps its temporary name

    @classmethod
    def from_configmap(cls, configmap: Object | None) -> Rebuild | None:
        stored = stored_format.parse_json_dict(((configmap or {}).get("data") or {}).get(_KEY))
        stored_format.get_supported_format_number(stored, _FORMAT, "the record of the rebuild")
        if stored.get("phase") not in list(Phase):
            return None
        return cls(phase=Phase(stored["phase"]), **stored_format.select_fields_of_right_type(cls, stored))

    def to_configmap(self, names: Names) -> Manifest:
        stored = json.dumps({stored_format.FORMAT_KEY: _FORMAT, **asdict(self)})
        return names.build_manifest("ConfigMap", names.rebuild, data={_KEY: stored})

    def is_loading(self, now: float) -> bool:
        return self.phase is Phase.HISTORY and now - self.recorded < _MAX_SILENCE

    def to_result(self, now: float) -> dict[str, t.Any]:
        return {
            "backup": self.backup,
            "open": self.phase is not Phase.SCHEMA,
            "loading": self.is_loading(now),
            "percent": self.percent,
            "reaches": self.reaches or None,
            "seconds_left": self.seconds_left if self.is_loading(now) else None,
        }

    def describe(self, now: float) -> str:
        if self.phase is Phase.SCHEMA:
            return f"not open yet: playbook rebuild has to restore tables and users of backup {self.backup}"
        if self.phase is Phase.DEPLOY:
            return "the history is back; playbook rebuild has to start streams and backups, and check the replicas"
        text = f"{self.percent} % of the history is loaded"
        if self.reaches:
            text += f", all values back to {self.reaches}"
        if self.tables:
            text += f"; NOT RESTORED: {next(iter(self.tables.values()))}"
        if not self.is_loading(now):
            return f"{text}; NO RUN COMPLETES THE REBUILD. Run playbook rebuild again"
        if self.seconds_left:
            text += f"; about {format_rounded_duration(self.seconds_left)} left"
        return text


def omit_options_that_wait(requested: t.Mapping[str, t.Any], rebuild: Rebuild | None) -> dict[str, t.Any]:
    """Return the options without those that no run may apply in this phase of a rebuild."""
    if rebuild is None or rebuild.phase not in (Phase.SCHEMA, Phase.HISTORY):
        return dict(requested)
    waiting = (*_NEED_ALL_ROWS, *(_SQL_OPTIONS if rebuild.phase is Phase.SCHEMA else ()))
    options = {name: value for name, value in requested.items() if name not in waiting}
    if "databases" in options:
        options["databases"] = tuple(map(_omit_comment, options["databases"]))
    return options


def _omit_comment(database: t.Any) -> t.Any:
    """Return the declaration of a database without its comment, which tells backups of the rebuild."""
    if not isinstance(database, t.Mapping):
        return database
    return {name: value for name, value in database.items() if name != "comment"}


def warn_of_waiting_options(cluster_name: str, rebuild: Rebuild | None) -> list[str]:
    if rebuild is None or rebuild.phase is Phase.DEPLOY:
        return []
    waiting = "streams and backups" if rebuild.phase is Phase.HISTORY else "declared SQL objects and backups"
    return [f"{cluster_name}: {waiting} wait for playbook rebuild, which is not complete."]
