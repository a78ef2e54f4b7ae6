# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Decides whether a run may change a cluster: it must not be paused, and no other run may have its lock.

1. `check()` before the first change, also in check mode. A run with a plan has just read the cluster, and asks
   `refuse_steps_during_pause` instead.
2. `hold()` around all changes.
3. `check()` wherever the work can be left for a later run, and `check_lock()` before the writes in between.

The section "Modules during a pause" of the manual lists the modules that are exempt.
"""

from __future__ import annotations

import contextlib
import math
import threading
import time
import typing as t

from ..._common.call import ModuleCall
from ..._common.errors import Reason, TaskError
from ..._common.log import log_ignored_error, suppress
from ..._kube.client import Client
from ..._kube.errors import KubeError, suppress_http_status
from ..._sql.errors import SqlError
from ..spec.names import Names
from ..state.journal import Journal
from ..state.pause import build_pause_refusal, find_who_paused
from .lock import Lock, refuse_foreign_lease

PAUSE_INTERVAL = 5.0  # seconds for which `check_cheaply` trusts its last answer


class Guard:
    """The permission of one run to change one cluster. Several threads may check it.

    Args:
        warn: If given, an account that may not read the pause gets a warning instead of an error.
    """

    def __init__(
        self, client: Client, names: Names, call: ModuleCall, warn: t.Callable[[str], None] | None = None
    ) -> None:
        self._client = client
        self._names = names
        self._call = call
        self._warn = warn
        self._lock: Lock | None = None
        self._may_read_pause = True
        self._unpaused_at = -math.inf
        self._mutex = threading.RLock()

    def check(self) -> None:
        """Raise TaskError if another run has taken the lock (lock_lost), or if the cluster is paused (paused)."""
        self.check_lock()
        if paused_by := self._read_pause_if_allowed():
            raise build_pause_refusal(self._names.name, paused_by)
        self._unpaused_at = time.monotonic()

    def check_cheaply(self) -> None:
        """Check like `check`, but read the pause only every few seconds. This is for work with many statements."""
        with self._mutex:
            if time.monotonic() - self._unpaused_at < PAUSE_INTERVAL:
                self.check_lock()
            else:
                self.check()

    def check_lock(self) -> None:
        """Raise TaskError (lock_lost) if another run has taken the lock."""
        with self._mutex:
            taker = self._lock.read_who_took_lock_away() if self._lock else ""
        if taker:
            explanation = f"{taker} has taken over the lock of {self._names.name}, so this run stops"
            raise TaskError(explanation, Reason.LOCK_LOST, "Run again when the other run has ended.", resumable=True)

    @contextlib.contextmanager
    def hold(
        self,
        *,
        show: t.Callable[[str], None] | None = None,
        describe_operation: t.Callable[[], str] = str,
        describe_progress: t.Callable[[], str] = str,
        has_next_call: t.Callable[[], bool] = bool,
    ) -> t.Iterator[None]:
        """Hold the cluster's lock for the block, and keep it if the run has a next call. See `Lock` for the texts."""
        handover = self._call.handover
        self._lock = lock = Lock(
            self._client,
            self._names,
            self._call.lock_holder,
            is_already_held=handover.locked,
            describe_progress=describe_progress,
        )
        self.check_lock()  # the machine may have slept since an earlier call of this run took the lock
        try:
            lock.take(describe_operation, show or self._call.show)
            handover.locked = True
            self._unpaused_at = -math.inf  # the last holder may have paused the cluster
            yield
        finally:
            if not lock.lost:  # otherwise threads that outlive the block must stop, too
                self.forget_lock()
            if has_next_call():
                lock.stop_renewing()
            else:
                lock.release()
                handover.locked = False

    def check_lock_is_own(self) -> None:
        """Raise the Refusal with which `hold` would leave another program's Lease alone. This is for check mode."""
        with suppress_http_status(403):
            refuse_foreign_lease(self._client.get("Lease", self._names.lock, self._names.namespace), self._names)

    def forget_lock(self) -> None:
        """Stop checking the lock, because this run is about to release or delete it."""
        with self._mutex:
            self._lock = None

    def release_kept_lock(self) -> None:
        """Release the lock that an earlier call of this run has kept."""
        Lock(self._client, self._names, self._call.lock_holder).release()

    def _read_pause_if_allowed(self) -> str:
        try:
            return _read_pause(self._client, self._names) if self._may_read_pause else ""
        except KubeError as error:
            if error.status != 403 or self._warn is None:
                raise
            log_ignored_error()
            self._may_read_pause = False
            self._warn(f"this account may not get StatefulSets, so a pause of {self._names.name} does not stop it.")
            return ""


def warn_of_change_during_pause(client: Client, names: Names, warn: t.Callable[[str], None]) -> None:
    """Warn if the cluster is paused. This is for modules that are exempt, and never fails."""
    with suppress(KubeError):
        if paused_by := _read_pause(client, names):
            warn(f"{names.name} is paused ({paused_by}), but a pause does not stop SQL statements.")


def warn_of_other_database(
    client: Client,
    names: Names,
    query: t.Callable[[str], t.Sequence[t.Mapping[str, str | None]]],
    warn: t.Callable[[str], None],
) -> None:
    """Warn if `query` reaches another database than the recorded one. This is for runs without a plan, and never fails."""
    with suppress(KubeError, SqlError, TaskError):
        recorded_id = Journal.from_configmap(client.get("ConfigMap", names.journal, names.namespace)).cluster_id
        rows = query("SELECT kwdb_internal.cluster_id()::STRING AS id") if recorded_id else ()
        if any(row["id"] != recorded_id for row in rows):
            warn(
                f"{names.name}: the pods serve ANOTHER DATABASE than the recorded one, {recorded_id}. "
                "Playbook status tells where the old data may still be."
            )


def _read_pause(client: Client, names: Names) -> str:
    return find_who_paused(client.get("StatefulSet", names.name, names.namespace))
