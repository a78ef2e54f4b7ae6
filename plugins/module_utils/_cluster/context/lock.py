# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The lock that allows only one run at a time for each cluster: a Lease, taken by compare-and-swap and renewed by a thread."""

from __future__ import annotations

import itertools
import threading
import time
import typing as t

from ..._common.errors import Reason, Refusal, TaskError
from ..._common.log import log_ignored_error, suppress
from ..._common.times import format_lease_time, to_unix_time
from ..._common.types import Object
from ..._kube.client import Client
from ..._kube.errors import KubeError
from ..spec.names import AT_WORK, Manifest, Names, has_cluster_labels
from ..state.journal import Journal

# Seconds without renewal after which the run that holds the lock counts as dead.
LEASE_SECONDS = 20
# Seconds between two renewals; half as many if the run has something new to report.
RENEWAL_INTERVAL = 5.0


def build_lock_lease(names: Names, holder: str, now: str, seconds: int) -> Manifest:
    body = {"holderIdentity": holder, "acquireTime": now, "renewTime": now, "leaseDurationSeconds": seconds}
    return names.build_manifest("Lease", names.lock, spec=body)


def refuse_foreign_lease(lease: Object | None, names: Names) -> None:
    if lease and not has_cluster_labels(lease, names):
        cause = f"Lease {names.lock} has the name of the lock of {names.name}, but not the labels of this cluster"
        remedy = "Choose another name for the cluster, or delete that object."
        raise Refusal(cause, Reason.FOREIGN_OBJECT, remedy, resumable=False)


def may_have_active_run(client: Client, names: Names) -> bool:
    """Return False if the journal has an unfinished operation on which no run is working, else True.

    If the Lease or the journal cannot be read, return True.
    """
    with suppress(KubeError):
        return is_operation_running_or_finished(client, names, client.get("Lease", names.lock, names.namespace))
    return True


def describe_overdue_renewal(client: Client, names: Names) -> str:
    """Return a sentence if the lock's renewal is overdue; else "". It proves nothing, because clocks may differ."""
    with suppress(KubeError):
        spec = (client.get("Lease", names.lock, names.namespace) or {}).get("spec", {})
        renewed_at = to_unix_time(spec.get("renewTime"))
        if spec.get("holderIdentity") and renewed_at and (seconds := time.time() - renewed_at) > LEASE_SECONDS:
            return f"the run has been silent for {seconds:.0f} s. If it was interrupted, run the same playbook again."
    return ""


def is_operation_running_or_finished(client: Client, names: Names, lease: Object | None) -> bool:
    """Return whether a run is working on the operation in the journal, or the operation has ended.

    `lease` is the cluster's Lease as it was last read.
    """
    spec = (lease or {}).get("spec", {})
    renewed_at = to_unix_time(spec.get("renewTime"))
    # The clocks of two machines may differ by a minute.
    is_renewed = renewed_at is None or time.time() - renewed_at < LEASE_SECONDS + 60
    if spec.get("holderIdentity") and is_renewed:
        return True
    return not Journal.from_configmap(client.get("ConfigMap", names.journal, names.namespace)).operation


class Lock:
    """The lock of one run on one cluster.

    Another run's lock is taken over if its renew time does not change for `LEASE_SECONDS` seconds. That is observed,
    and not calculated from this machine's clock, which may be wrong by minutes.

    `holder` has the form `who/run id`. When the same run comes back with its next call, it still holds the lock.
    `is_already_held` says whether an earlier call has kept the lock for this one. `describe_progress` returns what
    the run is doing. This is written into the Lease with each renewal, and sooner if it has changed.
    """

    def __init__(
        self,
        client: Client,
        names: Names,
        holder: str,
        *,
        is_already_held: bool = False,
        describe_progress: t.Callable[[], str] = str,
    ) -> None:
        self._client, self._names, self._holder, self._describe_progress = client, names, holder, describe_progress
        self._describe_operation: t.Callable[[], str] = str
        self._written_progress = ""
        self._stop = threading.Event()
        self._thread: threading.Thread | None = None
        self.lost = ""  # who has taken the lock from this run
        # The lock is not renewed between two calls.
        self._renewed = (0.0, 0.0) if is_already_held else self._read_clocks()

    def take(self, describe_operation: t.Callable[[], str], show_message: t.Callable[[str], None]) -> None:
        """Take the lock, or raise TaskError (locked), which names the run that holds it.

        `describe_operation` returns what that run is doing, for the error message. The lock of a dead run is taken
        over, and `show_message` reports it.
        """
        self._describe_operation = describe_operation
        lease = self._read_lease() or self._create_lease()
        waiting_since, renew_time = time.monotonic(), lease["spec"].get("renewTime")
        first_holder = self._find_other_holder(lease)
        while other_holder := self._find_other_holder(lease):
            if other_holder != first_holder or lease["spec"].get("renewTime") != renew_time:
                raise self._build_locked_error(lease)
            if time.monotonic() - waiting_since > LEASE_SECONDS:
                show_message(f"took over the lock of {other_holder}, which was not renewed for {LEASE_SECONDS} s")
                break
            self._wait_for_lease_change()
            lease = self._read_lease() or self._create_lease()
        refuse_foreign_lease(lease, self._names)
        self._write_holder(lease, self._holder)
        self._renewed = self._read_clocks()
        self._thread = threading.Thread(target=self._renew_repeatedly, daemon=True)
        self._thread.start()

    def read_who_took_lock_away(self) -> str:
        """Return who has taken the lock from this run; "" while this run holds it.

        If the lock was not renewed in time, for example because the machine slept, another run may have it. Then ask
        the API server first. Raise KubeError while it does not answer.
        """
        while not self.lost and self._is_renewal_overdue():
            with suppress(TaskError):  # another run has just changed the Lease: look again
                self._renew_once()
        return self.lost

    @staticmethod
    def _read_clocks() -> tuple[float, float]:
        """Return both clocks: the monotonic one may stop while the machine sleeps, and the wall clock can be set back."""
        return time.monotonic(), time.time()

    def _is_renewal_overdue(self) -> bool:
        """Return whether the lock was last renewed so long ago that another run may have taken it over."""
        return any(now - then > LEASE_SECONDS for now, then in zip(self._read_clocks(), self._renewed, strict=True))

    def stop_renewing(self) -> None:
        """Keep the lock for the next call of this run: stop renewing it, but do not release it."""
        self._stop.set()
        if self._thread:
            self._thread.join(RENEWAL_INTERVAL)

    def release(self) -> None:
        """Release the lock. If another run holds it by now, leave it alone."""
        self.stop_renewing()
        # Ignore errors: the lock may have been taken over, or deleted with its namespace. But try again, because only
        # the connection may have failed. Then the next run would have to wait until this lock counts as dead.
        for _turn in range(3):
            with suppress(TaskError, KubeError):
                lease = self._read_lease()
                if lease and lease["spec"].get("holderIdentity") == self._holder:
                    self._write_holder(lease, "")
                return

    def _find_other_holder(self, lease: Object) -> str:
        """Return which other run holds the lock; "" if none does."""
        holder = lease["spec"].get("holderIdentity") or ""
        return "" if holder == self._holder else holder

    def _read_lease(self) -> Object | None:
        return self._client.get("Lease", self._names.lock, self._names.namespace)

    def _create_lease(self) -> Object:
        """Create the Lease and return it. If another run has just created it, return that one."""
        try:
            return self._client.create(build_lock_lease(self._names, self._holder, format_lease_time(), LEASE_SECONDS))
        except KubeError as error:
            if error.status != 409:
                raise
            log_ignored_error()
            return self._read_lease() or self._create_lease()

    def _write_holder(self, lease: Object, holder: str, *, attempts: int = 3) -> None:
        """Write `holder` into the Lease, if it is unchanged since it was read.

        Raise TaskError (locked) if another run was faster.
        """
        now, progress = format_lease_time(), self._describe_progress()
        # If this run has no progress yet, remove that of the run before.
        meta = {"resourceVersion": lease["metadata"]["resourceVersion"], "annotations": {AT_WORK: progress or None}}
        spec = {"holderIdentity": holder, "renewTime": now}
        if lease["spec"].get("holderIdentity") != holder:
            spec["acquireTime"] = now
        try:
            self._client.patch("Lease", self._names.lock, self._names.namespace, {"metadata": meta, "spec": spec})
            self._written_progress = progress
        except KubeError as error:
            if progress and 400 <= error.status < 500 and error.status != 409:
                # Perhaps the API server refuses the annotation. Try again without it, rather than lose the lock.
                self._describe_progress = str
                return self._write_holder(lease, holder, attempts=attempts)
            if error.status != 409:
                raise
            newest = self._read_lease()
            if attempts > 1 and newest and newest["spec"].get("holderIdentity") == self._holder:
                # The Lease was changed by a late renewal of this same run.
                return self._write_holder(newest, holder, attempts=attempts - 1)
            raise self._build_locked_error(newest or lease) from error

    def _build_locked_error(self, lease: Object) -> TaskError:
        """Return the error that names the run that holds the lock, and what it is doing."""
        spec, operation = lease["spec"], self._describe_operation()
        holder = (spec.get("holderIdentity") or "somebody").split("/")[0]
        acquired, renewed = (f"{spec[key][:19]} UTC" if spec.get(key) else "?" for key in ("acquireTime", "renewTime"))
        message = (
            f"another run is working on this cluster: {holder}, since {acquired}"
            f"{f' ({operation})' if operation else ''}. It last renewed its lock at {renewed}"
        )
        return Refusal(message, Reason.LOCKED, "Wait until that run ends, or cancel it.", holder=holder, resumable=True)

    def _wait_for_lease_change(self) -> None:
        """Wait until the Lease changes, for two seconds at most."""
        fields = {"metadata.name": self._names.lock}
        # Get the version from a list: that of a Lease that has not changed for long may be too old to start a watch.
        version = self._client.list("Lease", self._names.namespace, fields=fields)[1]
        events = self._client.watch("Lease", self._names.namespace, fields=fields, resource_version=version, timeout=2)
        next(iter(events), None)

    def _renew_once(self) -> None:
        """Renew the lock once. If another run has taken it, even if only for a while, note that it is lost."""
        lease, began = self._read_lease(), self._read_clocks()
        if lease is None:
            self.lost = "nobody (it was deleted)"
        elif lease["spec"].get("holderIdentity") != self._holder:
            self.lost = self._find_other_holder(lease) or "another run, which has ended since"
        else:
            self._write_holder(lease, self._holder)
            self._renewed = began

    def _renew_repeatedly(self) -> None:
        """Renew the lock until it is released or lost."""
        for turn in itertools.count(1):
            if self._stop.wait(RENEWAL_INTERVAL / 2) or self.lost:
                return
            # Ignore all errors, such as an API server that does not answer for a moment: the next turn tries again in
            # time.
            with suppress(Exception):
                if not turn % 2 or self._describe_progress() != self._written_progress:
                    self._renew_once()
