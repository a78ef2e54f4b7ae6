# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What every backup, restore and rebuild gets from its module."""

from __future__ import annotations

import typing as t
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass, replace
from functools import partial

from .._backup.format import retention
from .._backup.format.backup_files import Backup
from .._backup.options import CommonOptions
from .._backup.reconnecting_session import OpenSession
from .._backup.storage.destination import Destination
from .._cluster.spec.names import Names
from .._cluster.spec.options import Options
from .._common.call import ModuleCall
from .._engine.suspect_periods import SuspectPeriod
from .._kube.client import Client
from .._sql.psycopg_session import WireSession
from . import suspect_replicas

Options_co = t.TypeVar("Options_co", bound=CommonOptions, covariant=True)
Result = dict[str, t.Any]
ChangeCluster = t.Callable[[Options, ModuleCall], Result]  # deploys or removes one, as kaiwudb_cluster does


@dataclass(frozen=True, kw_only=True, repr=False)
class BackupTask(t.Generic[Options_co]):
    """A task on one cluster and one location."""

    options: Options_co
    names: Names
    client: Client
    call: ModuleCall
    location: Destination
    warn: t.Callable[[str], None]
    connect: t.Callable[[Names], OpenSession]  # raises SqlError if no pod of that cluster runs
    check_guard: t.Callable[[], None] = lambda: None  # raises TaskError if the work must stop

    def warn_at_once(self, text: str) -> None:
        """Also show a warning now. Ansible prints warnings only at the end, which may be days away."""
        self.call.show(text)
        self.warn(text)

    def read_suspect_periods(self, cluster: t.Mapping[str, str]) -> t.Sequence[SuspectPeriod]:
        """Ask the cluster that has made a backup. Read the logs only of this task's own, as another may not answer."""
        is_own = (cluster["name"], cluster.get("namespace")) == (self.names.name, self.names.namespace)
        return suspect_replicas.read_suspect_periods(self.client, cluster, self.call if is_own else None)

    def protect(self, backup: Backup) -> t.ContextManager[None]:
        """Keep pruning away from a backup while this task reads it."""
        if self.call.check:
            return nullcontext()
        holder = f"{self.names.namespace}-{self.names.name}"
        return retention.protect_from_removal(self.location, backup, holder, self.warn_at_once)

    def guarded_by(self, check: t.Callable[[], None]) -> BackupTask[Options_co]:
        """Return a task that calls `check` before each SQL statement, and while it waits for workers."""

        @contextmanager
        def open_guarded(open_session: OpenSession, number: int, address: str | None) -> t.Iterator[t.Any]:
            with open_session(number, address) as session:
                yield _GuardedSession(session, check)

        return replace(self, check_guard=check, connect=lambda names: partial(open_guarded, self.connect(names)))


@dataclass(frozen=True)
class _GuardedSession:
    """A proxy that checks the guard before every use of a session."""

    _session: WireSession
    _check: t.Callable[[], None]

    def __getattr__(self, name: str) -> t.Any:
        self._check()
        return getattr(self._session, name)
