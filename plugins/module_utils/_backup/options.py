# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The options of backups and restores, named as in their modules. They have no repr, because some are secret."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass, field, fields

from .source import Source
from .storage.bucket import S3_ARGS
from .storage.destination import Destination, open_destination

LATEST = "latest"


@dataclass(frozen=True, kw_only=True, repr=False)
class CommonOptions:
    name: str
    namespace: str
    location: str = ""
    s3: t.Mapping[str, str] = field(default_factory=dict)  # those of `S3_ARGS` that are set
    key: str | None = None
    parallel: int = 2
    workers: int | None = None
    worker_env: t.Mapping[str, str] | None = None  # `env` among the options of scheduled backups
    source: Source | None = None

    @classmethod
    def from_arguments(cls, arguments: t.Mapping[str, t.Any]) -> t.Self:
        """Select the options from a module's arguments or a pod's settings, whose types are checked already."""
        given = {item.name: arguments[item.name] for item in fields(cls) if item.name in arguments}
        if given.get("source"):
            given["source"] = Source.from_option(given["source"])
        return cls(**given, s3={name: arguments[name] for name in S3_ARGS if arguments.get(name) is not None})

    def open_location(self) -> Destination:
        return open_destination({"location": self.location, **self.s3})


@dataclass(frozen=True, kw_only=True, repr=False)
class BackupOptions(CommonOptions):
    databases: t.Sequence[str] | None = None
    tables: t.Sequence[str] | None = None
    as_of: str | None = None
    passwords: bool = False
    reread: bool = False
    keep: int | None = None
    keep_for: str | None = None


@dataclass(frozen=True, kw_only=True, repr=False)
class RestoreOptions(CommonOptions):
    backup: str = LATEST
    cluster: str | None = None
    include: t.Sequence[str] = ()
    accept_differences: bool = False


@dataclass(frozen=True, kw_only=True, repr=False)
class VerificationOptions(RestoreOptions):
    test_namespace: str | None = None
    storage_size: str | None = None
    run_as: str | None = None
    fallback: t.Mapping[str, t.Any] | None = None


@dataclass(frozen=True, kw_only=True, repr=False)
class RebuildOptions(RestoreOptions):
    confirm: str | None = None
    backup_claim: str | None = None
