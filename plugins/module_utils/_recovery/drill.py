# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Verifies a backup in a test cluster of one node, which it creates and removes.

1. Remove a test cluster that an earlier run has left, unless workers have loaded rows into it: then continue.
2. Create one with the image, storage and placement of the live cluster.
3. Restore and compare everything; or, with a time limit, all but the time series, and a sample of those.
   A part of the disk always stays free, because it may be one of the live cluster.
4. Remove the test cluster, and say what was proved.
"""

from __future__ import annotations

import hashlib
import math
import time
from dataclasses import dataclass, replace

from .._backup.format import backup_files, retention
from .._backup.format.backup_files import Backup
from .._backup.format.summary import backup_to_dict
from .._backup.options import LATEST, VerificationOptions
from .._backup.reconnecting_session import RetryingSession
from .._backup.restoring import choice, limits
from .._backup.restoring.shares import WorkOrder
from .._backup.restoring.users_and_settings import restore_rule_for_duplicates
from .._cluster.spec.allowed_values import parse_requested_options
from .._cluster.spec.names import Names, drop_empty_fields
from .._cluster.spec.options import Options
from .._cluster.spec.spec import resolve_spec
from .._cluster.state import look
from .._cluster.state.no_cluster import explain_missing_cluster
from .._cluster.state.observed import Observed
from .._cluster.state.workers import parse_order
from .._common.errors import Reason, Refusal, TaskError
from .._common.log import suppress
from .._common.quantities import format_bytes
from .._common.times import format_duration
from .._common.wording import join_first_few, pluralize, user_option_name
from . import restoration
from .task import BackupTask, ChangeCluster, Result

LABEL = {"kaiwudb.kubernetes/made-for": "verification"}  # only a cluster with these pod labels is removed
_LIVE_NAMESPACE = "kaiwudb.kubernetes/verifies"  # a further pod label, which releases before 1.5.0 did not set
_INHERITED = (
    "engine", "image_pull_policy", "image_pull_secrets", "backup_image", "binary", "storage", "storage_class",
    "storage_size", "local_path", "node_selector", "tolerations", "run_as",
)  # fmt: skip
_IDENTITY_LINES = {
    "opened": "identity: {key} opens it",
    "closed": "identity: NOT VERIFIED, because {key} is not set",
    "none": "identity: this backup was made without {key}, so a rebuild would bring back neither CA nor passwords",
}


def name_test_cluster(name: str) -> str:
    """Return a name of at most 40 characters, which differs for each live cluster."""
    return _add_ending(name, 40)


def name_test_namespace(namespace: str) -> str:
    return _add_ending(namespace, 63)


def _add_ending(name: str, limit: int) -> str:
    ending = "-verify"
    if len(name + ending) > limit:
        ending = f"-{hashlib.sha256(name.encode()).hexdigest()[:6]}{ending}"
    return name[: limit - len(ending)] + ending


def is_test_cluster_left(observed: Observed, live_namespace: str) -> bool:
    """Return whether an earlier drill has left its cluster. Raise Refusal if another cluster or its data is there."""
    if observed.has_no_cluster and not observed.cluster_id:
        return False
    options = observed.options_in_force or observed.options_of_unfinished_removal or observed.journal.options
    if options.get("pod_labels") in (LABEL, LABEL | {_LIVE_NAMESPACE: live_namespace}):
        return True
    problem = (
        f"the test cluster would be called {observed.names.name}, but namespace {observed.names.namespace} already has "
        f"{'another cluster' if observed.statefulset else 'the volumes of a cluster'} with this name"
    )
    remedy = f"Set {user_option_name('test_namespace')} to another namespace."
    raise Refusal(problem, Reason.EXISTS, remedy, resumable=False)


def build_test_options(names: Names, live: Options, given: VerificationOptions) -> Options:
    """Return the options of the test cluster, from those of the live one and those that the user has given."""
    options = {"run_as": "image"} if live.get("security") == "insecure" else {}
    options |= {name: live[name] for name in ("image", *_INHERITED) if live.get(name)}
    options |= drop_empty_fields(storage_size=given.storage_size, run_as=given.run_as)
    fixed = {"single_node": True, "profile": "trial", "security": "generated", "create_namespace": True}
    identity = {"name": names.name, "namespace": names.namespace}
    return parse_requested_options({**options, **fixed, **identity, "operations": ["create", "initialize"]})


@dataclass(frozen=True, kw_only=True, repr=False)
class Drill:
    """One verification of a live cluster's backup."""

    task: BackupTask[VerificationOptions]
    deploy: ChangeCluster
    remove: ChangeCluster
    time_limit: float | None  # seconds

    @property
    def _test_names(self) -> Names:
        live = self.task.names
        return Names(
            name_test_cluster(live.name), self.task.options.test_namespace or name_test_namespace(live.namespace)
        )

    def run(self) -> Result:
        task, began = self.task, time.monotonic()
        live, cluster_id = self._read_live_cluster()
        labels = LABEL | {_LIVE_NAMESPACE: task.names.namespace}
        options = {**build_test_options(self._test_names, live, task.options), "pod_labels": labels}
        # With its id, because another cluster may have the same name.
        own_folder = "-".join(filter(None, (task.names.name, cluster_id[:8])))
        cluster, name = choice.choose_cluster_and_backup(
            replace(task.options, cluster=task.options.cluster or own_folder)
        )
        backup = choice.read_chosen_backup(
            task.location, cluster, name, task.warn_at_once, "", task.read_suspect_periods
        )
        is_left, order = self._find_earlier_drill()
        begun = self._read_backup_to_continue(order, backup, is_chosen=name != LATEST)
        if task.call.check:
            return self._describe_plan(begun or backup, options, is_left=is_left)
        holder = f"{self._test_names.namespace}-{self._test_names.name}"  # the restore renews this, and ends it
        retention.protect_for_a_week(task.location, begun or backup, holder, task.warn)
        if begun:
            task.call.show(f"continuing the interrupted verification of backup {begun.name}")
        elif is_left:
            self._remove_test_cluster()
        try:
            if not begun:
                self.deploy(options, task.call)
            creation_seconds = time.monotonic() - began
            deadline = None if self.time_limit is None else began + self.time_limit
            restored = self._restore(begun or backup, order.reserved_bytes if order and begun else None, deadline)
        except TaskError as error:
            self._clean_up_after(error)
            raise
        self._remove_test_cluster()
        result = describe_proof(task.names.name, begun or backup, restored, None if begun else creation_seconds)
        return result | {"took": format_duration(time.monotonic() - began)}

    def _read_live_cluster(self) -> tuple[Options, str]:
        """Return the options and the id of the live cluster; without one, the options that it is going to have."""
        client, names = self.task.client, self.task.names
        observed = look.read_cluster_objects(client, names, needs_volumes=False)
        if observed.statefulset is None:
            if (fallback := self.task.options.fallback) and fallback.get("image"):
                return dict(fallback), ""
            raise Refusal(explain_missing_cluster(client, names), Reason.NO_CLUSTER, resumable=False)
        spec = resolve_spec({"name": names.name, "namespace": names.namespace}, observed.options_in_force)
        return {**spec.options_to_record(), "image": observed.image}, observed.journal.cluster_id or ""

    def _find_earlier_drill(self) -> tuple[bool, WorkOrder | None]:
        """Return whether a test cluster exists, and the order of its workers. Raise Refusal for another cluster."""
        names = self._test_names
        observed = look.read_cluster_objects(self.task.client, names, needs_volumes=None)
        is_left = is_test_cluster_left(observed, self.task.names.namespace)
        return is_left, parse_order(observed.objects["ConfigMap"].get(names.workers)) if observed.statefulset else None

    def _read_backup_to_continue(self, order: WorkOrder | None, wanted: Backup, *, is_chosen: bool) -> Backup | None:
        """Return the backup that workers have begun to load, if it is the wanted one or was the latest one then."""
        if order is None or self.time_limit is not None or (is_chosen and order.backup != wanted.folder):
            return None
        if order.backup == wanted.folder:
            return wanted
        task = self.task
        backups = backup_files.list_backups(task.location, wanted.cluster_folder).backups
        if not any(each.folder == order.backup for each in backups):
            return None
        return choice.read_chosen_backup(
            task.location, wanted.cluster_folder, order.backup, task.warn_at_once, "", task.read_suspect_periods
        )

    def _describe_plan(self, backup: Backup, options: Options, *, is_left: bool) -> Result:
        names = self._test_names
        msg = f"{self.task.names.name}: would verify backup {backup.folder} in cluster {names.name} of namespace {names.namespace}"
        if is_left:
            msg += ", which an earlier verification has left; it would be removed with its data"
        lines = [msg] if is_left else [msg, *self.deploy(options, self.task.call)["plan_lines"]]
        return {
            "changed": True,
            "backup": backup_to_dict(backup.summary),
            "msg": msg,
            "plan_lines": lines,
            "status": [],
        }

    def _restore(self, backup: Backup, reserved_bytes: int | None, deadline: float | None) -> Result:
        options = replace(self.task.options, accept_differences=True)
        task = replace(self.task, names=self._test_names, options=options)
        if reserved_bytes is None:
            with RetryingSession(task.connect(task.names)) as session:
                restore_rule_for_duplicates(session, backup)
                disk = limits.read_disk(session)
            reserved_bytes, room = disk.reserve, disk.available - disk.reserve
            if deadline is None and backup.size > room:
                problem = f"the backup has {format_bytes(backup.size)}, but the test cluster's disk has room for {format_bytes(room)}"
                raise TaskError(problem, Reason.DISK_FULL, resumable=False)
        return restoration.restore(task, backup, limits=limits.Limits(reserved_bytes, deadline), is_drill=True)

    def _clean_up_after(self, error: TaskError) -> None:
        """Remove the test cluster, unless its workers go on, or another run uses it."""
        names = self._test_names
        if error.reason == Reason.DISK_FULL:
            error.add_remedy(f"If a storage class provides the disk, raise {user_option_name('storage_size')}.")
            if self.time_limit is None:
                error.add_remedy(f"Or verify a sample, with {user_option_name('time_limit')}=1h.")
        if self.task.client.get("ConfigMap", names.workers, names.namespace):
            error.add_remedy(f"Test cluster {names.name} stays, and the next run continues there.")
            return
        with suppress(TaskError):  # the next run removes it
            self._remove_test_cluster()

    def _remove_test_cluster(self) -> None:
        names = self._test_names
        options = {
            "name": names.name,
            "namespace": names.namespace,
            "operations": ["remove"],
            "volumes": "wipe",
            "deletion_protection": False,
            "waive": ["jobs_running"],  # the database may still list a session of the restore
            "confirm": names.name,
        }
        self.remove(parse_requested_options(options), self.task.call)


def describe_proof(name: str, backup: Backup, restored: Result, creation_seconds: float | None) -> Result:
    """Return the result of a drill from that of its restore. Raise TaskError if the backup is not good.

    Args:
        creation_seconds: For the test cluster; None if the drill was interrupted, so that its times say nothing.
    """
    key, tables = user_option_name("key"), restored["tables"]
    facts = {field: restored[field] for field in ("changed", "backup", "tables", "left_out", "identity", "warnings")}
    if differences := [table["differences"] for table in tables if not table["same"]]:
        problem = f"backup {backup.name} was restored with differences: {'; '.join(differences)}"
        raise TaskError(
            problem, Reason.DIFFERS, "The test cluster is removed. Make a new backup and verify it.", **facts
        )
    if restored["identity"] == "wrong_key":
        problem = f"{key} does not open the CA and the passwords of backup {backup.name}, so a rebuild would fail"
        raise TaskError(
            problem, Reason.WRONG_KEY, "Give the key with which it was made, or make a new backup.", **facts
        )
    series = {item.display_name: backup.count_rows_of(item.id) for item in backup.catalogue.tables if item.series}
    sample = {table["table"]: table["rows"] for table in tables if table["table"] in series}
    lines = [_describe_table(table["table"], table["rows"], series.get(table["table"], 0)) for table in tables]
    sampled, total = sum(sample.values()), sum(series[table] for table in sample)
    extent = f"{pluralize(len(tables), 'table')}, {pluralize(sum(table['rows'] for table in tables), 'row')}"
    if sampled < total:
        others = f", {pluralize(len(tables) - len(sample), 'relational table')}," if len(tables) > len(sample) else ""
        extent = (
            f"the schema{others} and a sample of {sampled} of {pluralize(total, 'row')} of time series. "
            "Their other files exist, but were not read"
        )
    msg = f"{name}: verified backup {backup.folder}, as of {backup.formatted_time}: {extent}"
    if doubted := list(backup.summary.doubted_tables):
        msg += f". BUT it may have saved wrong or too few values of {join_first_few(doubted, 3)}"
    lines.append(_IDENTITY_LINES[restored["identity"]].format(key=key))
    if creation_seconds is not None and (sampled or not total):
        opening = creation_seconds + restored["seconds"] - restored["history_seconds"]
        whole = opening + restored["history_seconds"] * max(1, total) / max(1, sampled)
        opening_time, whole_time = map(_format_rounded_up, (opening, whole))
        lines.append(
            f"rebuild: at the speed of this single node, open for clients within {opening_time}, and complete within {whole_time}"
        )
    return facts | {"msg": msg, "status": [msg, *lines], "sample": sampled < total}


def _format_rounded_up(seconds: float) -> str:
    minutes = math.ceil(seconds / 60)
    return f"{minutes} min" if minutes < 120 else f"{math.ceil(minutes / 60)} h"


def _describe_table(name: str, rows: int, series_rows: int) -> str:
    if rows >= series_rows:
        return f"{name}: {pluralize(rows, 'row')}, same as in the backup"
    if rows:
        return f"{name}: {rows} of {pluralize(series_rows, 'row')}, same as in the backup"
    return f"{name}: only its definition and its devices were verified"
