# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The state of a cluster's backups, as far as Kubernetes knows it. Only the functions `read_…` send requests.

The backups themselves are not read. A backup by an Ansible task leaves a Lease. Scheduled backups leave the final
messages of their pods, and times in their CronJob.
"""

from __future__ import annotations

import typing as t
from dataclasses import asdict, dataclass, replace

from ..._backup.format.predecessors import explain_hidden_cluster
from ..._common import stored_format
from ..._common.log import LOG_LINE, suppress
from ..._common.quantities import format_bytes
from ..._common.times import format_rounded_duration, format_utc, to_unix_time
from ..._common.types import Object
from ..._common.wording import join_first_few, pluralize
from ..._engine.suspect_periods import SuspectPeriod
from ..._kube.client import Client
from ..._kube.errors import KubeError
from ..spec import backup_schedule, cron, workers
from ..spec.backup_schedule import CONTAINER
from ..spec.names import BACKUP, EXCERPT, IDENTITY, PROVED, Names, annotations_of
from ..spec.spec import Spec
from .observed import Observed
from .pods import find_condition
from .replica_findings import read_stored_periods


@dataclass(frozen=True)
class NewestBackup:
    """The newest finished backup, as far as it is known."""

    at: str  # time of the data in the backup
    where: str = ""
    rows: int | None = None
    size: int | None = None  # bytes
    # Numbers of databases and tables if it contains only some of them; 0 if it contains everything.
    databases: int = 0
    tables: int = 0
    identity: str = ""  # fingerprint of the certificates and passwords that it contains
    slow: bool = False  # whether its pod has worked long without the compiled psycopg


@dataclass(frozen=True)
class BackupState:
    """The state of a cluster's backups."""

    schedule: str = ""  # cron expression and time zone; "" if there is no schedule
    last: NewestBackup | None = None
    proved: str = ""  # when a restore last verified a backup
    failed: str = ""  # when the last backup failed; "" if a later one succeeded
    why: str = ""  # why it failed
    running: str = ""  # since when a backup has been running or waiting
    waits: str = ""  # why this backup is waiting
    overdue: float = 0  # by how many seconds a new backup is overdue
    progress: str = ""  # the last message of the running backup
    hides: str = ""  # describes the backups of an earlier cluster, whose place this empty one has taken
    suspect: str = ""  # the time series that were suspect during the last backup, and have been repaired since
    last_full: str = ""  # time of the last manual backup of everything, if later scheduled ones have only a part

    @classmethod
    def from_dict(cls, fields: t.Mapping[str, t.Any]) -> BackupState:
        last = fields.get("last")
        return cls(**{**fields, "last": NewestBackup(**last) if last else None})

    def to_dict(self) -> dict[str, t.Any]:
        return asdict(self)


def find_schedule_cronjob(observed: Observed, spec: Spec) -> Object | None:
    """Return the CronJob of the backup schedule; None if there is none.

    If this account may not read CronJobs, return the one that the collection would create for `spec`.
    """
    if observed.schedule_denied:
        return next((item for item in backup_schedule.build_backup_objects(spec) if item["kind"] == "CronJob"), None)
    return observed.objects["CronJob"].get(observed.names.scheduled_backups)


def read_backup_state(client: Client, names: Names, cronjob: Object | None, now: float) -> BackupState:
    """Read the state of the backups from their Lease and from the pods of the CronJob. Ignore what cannot be read."""
    lease, pods, refused_job, log = None, [], None, ""
    with suppress(KubeError):  # without the right to read these, all else is still reported
        lease = client.get("Lease", names.backup, names.namespace)
        if cronjob:
            pods = client.list("Pod", names.namespace, labels=names.backup_selector)[0]
            if not any(map(_is_pending_or_running, pods)):
                refused_job = _read_job_whose_pod_is_refused(client, names)
            if busy := next(filter(is_making_backup, pods), None):
                log = read_last_message(client, names, busy, CONTAINER)
    return replace(build_backup_state(lease, cronjob, pods, now, refused_job), progress=log)


def read_last_message(client: Client, names: Names, pod: Object, container: str) -> str:
    """Return the last line of a backup pod's output that is neither from its log of requests nor its report."""
    lines = client.logs(names.namespace, pod["metadata"]["name"], container).splitlines()
    messages = (line for line in reversed(lines) if not LOG_LINE.match(line) and not line.startswith("{"))
    return next(messages, "").strip()


def _read_job_whose_pod_is_refused(client: Client, names: Names) -> tuple[str, str] | None:
    """Return creation time and error of a backup Job whose pod the API server refuses; None if there is none."""
    for job in client.list("Job", names.namespace, labels=names.backup_selector)[0]:
        status, meta = job.get("status") or {}, job["metadata"]
        ended = any(item["type"] in ("Complete", "Failed") for item in status.get("conditions") or ())
        if not ended and not status.get("active") and (error := read_why_pods_are_refused(client, names, job)):
            return str(meta.get("creationTimestamp") or ""), error
    return None


def read_why_pods_are_refused(client: Client, names: Names, job: Object) -> str:
    """Return the error of a quota or an admission policy, which is only in the Job's events; "" if there is none."""
    events = client.events(names.namespace, job["metadata"]["name"])
    messages = [str(event.get("message", "")) for event in events if event.get("reason") == "FailedCreate"]
    return messages[-1].rpartition("Error creating: ")[2] if messages else ""


def build_backup_state(
    lease: Object | None,
    cronjob: Object | None,
    pods: t.Sequence[Object],
    now: float,
    refused_job: tuple[str, str] | None = None,
) -> BackupState:
    """Derive the state of the backups from the objects that they leave in Kubernetes.

    Manual backups leave the `lease`, scheduled ones the `cronjob` and its `pods`. `refused_job` says since when
    the API server refuses to create such a pod, and why.
    """
    notes = annotations_of(lease)
    at, due = (to_unix_time((lease or {}).get("spec", {}).get(key)) for key in ("acquireTime", "renewTime"))
    manual_extent = stored_format.parse_json_dict(notes.get(EXCERPT))
    manual, proved = None, notes.get(PROVED, "")
    if at is not None:
        facts = {"at": format_utc(at), "where": notes.get(BACKUP), "identity": notes.get(IDENTITY)}
        manual = _build_newest_backup(manual_extent | facts)
    if cronjob is None:
        return BackupState("", manual, proved, overdue=max(0.0, now - due) if due else 0)
    spec, status = cronjob["spec"], cronjob.get("status") or {}
    succeeded_at = status.get("lastSuccessfulTime") or ""
    scheduled_extent = stored_format.parse_json_dict(annotations_of(cronjob).get(EXCERPT))
    facts = {"at": succeeded_at, "identity": annotations_of(cronjob).get(IDENTITY)}
    scheduled = _build_newest_backup(scheduled_extent | facts) if succeeded_at else None
    ended = sorted(filter(None, map(find_end_time_and_report, pods)), key=lambda item: item[0])
    if reports := [report for _when, report in ended if "at" in report]:
        scheduled = _build_newest_backup(reports[-1])  # the pods' messages say more than the CronJob
    if manual_extent and scheduled and not scheduled_extent:  # a full backup counts more than a newer partial one
        manual = None
    last = max(filter(None, (manual, scheduled)), key=lambda item: item.at, default=None)
    failed, report = ended[-1] if ended and "at" not in ended[-1][1] else ("", {})
    if not failed and not status.get("active"):
        failed = str(status.get("lastScheduleTime") or "")
    why = str(report.get("failed") or "its pod no longer exists. See the events of the backup's Job")
    running, waits = refused_job or ("", "")
    # A running pod counts more than a pending one.
    if pod := max(filter(_is_pending_or_running, pods), key=lambda item: item["status"]["phase"], default=None):
        running, waits = str(pod["metadata"].get("creationTimestamp") or ""), explain_why_pod_waits(pod)
    max_age = cron.longest_interval_seconds(spec["schedule"]) * 1.25 + 3600
    since = last.at if last else cronjob["metadata"].get("creationTimestamp") or format_utc(now)
    return BackupState(
        f"{spec['schedule']} {spec.get('timeZone') or 'UTC'}",
        last,
        proved,
        failed if failed > succeeded_at else "",
        why if failed > succeeded_at else "",
        running,
        waits,
        max(0.0, now - (to_unix_time(since) or now) - max_age, now - due if due and scheduled_extent else 0.0),
        hides=str(reports[-1].get("hides") or "") if reports and last is scheduled else "",
        last_full=manual.at if manual and last is scheduled and scheduled_extent and not manual_extent else "",
    )


def _build_newest_backup(stored: t.Mapping[str, t.Any]) -> NewestBackup:
    """Return the backup that an annotation or a pod's final message describes. Invalid values are ignored."""
    return NewestBackup(**stored_format.select_fields_of_right_type(NewestBackup, stored))


def _select_periods_at(backup_time: str, periods: t.Iterable[SuspectPeriod]) -> list[SuspectPeriod]:
    moment = to_unix_time(backup_time)  # in whole seconds
    return [period for period in periods if moment and period.since <= moment + 1 <= period.until]


def _select_periods_of_newest_backup(backups: BackupState, periods: t.Sequence[SuspectPeriod]) -> list[SuspectPeriod]:
    """Return the periods during the newest backup, and during the last one of all databases."""
    times = (backups.last.at if backups.last else "", backups.last_full)
    return [period for backup_time in times for period in _select_periods_at(backup_time, periods)]


def find_suspect_backup_in_lease(lease: Object | None, periods: t.Iterable[SuspectPeriod]) -> str:
    """Return the location of the backup that the Lease records, if it is from one of these periods; else ""."""
    backup_time = (lease or {}).get("spec", {}).get("acquireTime") or ""
    return annotations_of(lease).get(BACKUP, "") if _select_periods_at(backup_time, periods) else ""


def add_suspect_tables(backups: BackupState, observed: Observed) -> BackupState:
    """Return the state with the time series that were suspect during the newest backup, once all have been repaired."""
    periods = read_stored_periods(observed)
    if not all(period.has_ended for period in periods):
        return backups
    tables = sorted({period.table for period in _select_periods_of_newest_backup(backups, periods)})
    return replace(backups, suspect=join_first_few(tables, 3))


def warn_of_forgotten_doubts(backups: BackupState, known: t.Sequence[SuspectPeriod], name: str) -> list[str]:
    """Return a warning for a removal if only the cluster may know that its backups are suspect."""
    periods = _select_periods_of_newest_backup(backups, known)
    if not periods:
        return []
    tables = join_first_few(sorted({period.table for period in periods}), 3)
    since = format_utc(min(period.since for period in periods))
    return [
        f"the backups of {name} since {since} may have wrong values of {tables}. This run cannot mark them without "
        "access to their kaiwudb_backup_location, so they look complete once the cluster is removed. For a rebuild or "
        "restore, set kaiwudb_restore_backup to a backup from before that time."
    ]


def has_current_full_backup(lease: Object | None, now: float) -> bool:
    """Return whether the Lease records a backup of all data that is not overdue yet."""
    due = to_unix_time((lease or {}).get("spec", {}).get("renewTime"))
    return EXCERPT not in annotations_of(lease) and due is not None and due > now


def describe_newest_backup(backups: BackupState, now: float) -> str:
    """Return a clause such as `the newest is 3 h old, only 1 table`."""
    last = backups.last
    if last is None:
        return "there is none yet"
    parts = ((last.databases, "database"), (last.tables, "table"))
    extent = "".join(f", only {pluralize(number, what)}" for number, what in parts if number)
    return f"the newest is {format_rounded_duration(now - (to_unix_time(last.at) or now))} old{extent}"


def format_backup_state(backups: BackupState, now: float) -> list[str]:
    """Format the state of the backups as lines of the status."""
    return [f"  backup   {line}" for line in describe_backup_state(backups, now)]


def describe_backup_state(backups: BackupState, now: float) -> list[str]:
    """Return the state of the backups, one fact on a line; [] if there is neither a backup nor a schedule."""

    def format_age(moment: str) -> str:
        return format_rounded_duration(now - (to_unix_time(moment) or now))

    if backups == BackupState():
        return []
    last, schedule = backups.last, f"; schedule {backups.schedule}" if backups.schedule else ""
    size = f", {last.rows:,} rows, {format_bytes(last.size or 0)}" if last and last.rows is not None else ""
    where = f", in {last.where}" if last and last.where else ""
    line = f"{describe_newest_backup(backups, now)}{size}{where}"
    line += f"; one was verified {format_age(backups.proved)} ago" if backups.proved else ""
    line += f"; A NEW ONE IS {format_rounded_duration(backups.overdue)} OVERDUE" if backups.overdue else ""
    lines = [f"{line}{schedule}"]
    if backups.hides:
        lines.append(f"DATA MAY BE MISSING: {explain_hidden_cluster(backups.hides)}")
    if backups.suspect:
        lines.append(
            f"IT MAY HAVE WRONG VALUES of {backups.suspect} from before the repair. Make a backup of all databases"
        )
    if backups.failed:
        lines.append(f"THE LAST ONE FAILED {format_age(backups.failed)} ago: {backups.why}")
    if backups.running:
        activity = f"one has been {'waiting' if backups.waits else 'running'} for {format_age(backups.running)}"
        lines.append(": ".join(filter(None, (activity, backups.waits or backups.progress))))
    if last and last.slow:
        lines.append("with psycopg[binary], the pods would read faster: see examples/backup-image")
    return lines


def format_cost_of_loss(backups: BackupState, identity: str) -> list[str]:
    """Return the status line that says what clients would need after a rebuild, for a secure cluster with a backup.

    The identity is the fingerprint of the cluster's certificates and passwords.
    """
    if not backups.last or not identity or backups.hides:
        return []
    if not backups.last.where and (backups.running or backups.failed):
        return []  # its pod is gone, and the CronJob has the fingerprint of the backup that began after it
    if backups.last.identity == identity:
        line = "it has the CA and the passwords, encrypted: after a loss, clients need no change"
    elif backups.last.identity:
        line = "certificates or passwords have changed since: after a loss, the old ones would return. Make a backup"
    else:
        line = "it lacks the CA and the passwords: after a loss, every client needs new ones. Set kaiwudb_backup_key"
    return [f"  backup   {line}"]


def _is_pending_or_running(pod: Object) -> bool:
    return pod.get("status", {}).get("phase") in ("Pending", "Running")


def is_making_backup(pod: Object) -> bool:
    """Return whether a pod is making a backup. Its other containers may still run after the backup has ended."""
    return pod.get("status", {}).get("phase") == "Running" and find_end_time_and_report(pod) is None


def find_end_time_and_report(pod: Object) -> tuple[str, dict[str, t.Any]] | None:
    """Return when the pod's backup ended, and its report; None if it has not ended.

    The report of a failed backup has the key `failed`.
    """
    statuses = pod.get("status", {}).get("containerStatuses") or ()
    own = [item for item in statuses if item.get("name") in (CONTAINER, workers.CONTAINER)] or statuses[:1]
    end = own[0].get("state", {}).get("terminated") if own else None
    if end is None:
        return None
    text = str(end.get("message") or "").strip()
    report = stored_format.parse_json_dict(text)
    if not report or (end.get("exitCode") and "failed" not in report):
        report = {"failed": text.splitlines()[-1] if text else end.get("reason") or "no output"}
    return str(end.get("finishedAt") or ""), report


def explain_why_pod_waits(pod: Object) -> str:
    """Return why a backup pod has not started, or why it still runs after its backup; "" if no reason is known."""
    statuses = pod.get("status", {}).get("containerStatuses") or ()
    if find_end_time_and_report(pod):
        others = ", ".join(item["name"] for item in statuses if "running" in item.get("state", {}))
        return others and (
            f"the backup has ended, but container {others} of pod {pod['metadata']['name']} still runs "
            "and blocks the next backup. Exclude this container with kaiwudb_pod_annotations or kaiwudb_pod_labels"
        )
    return ": ".join(filter(None, find_waiting_reason_and_message(pod)))


def find_waiting_reason_and_message(pod: Object) -> tuple[str, str]:
    """Return what the kubelet or the scheduler says about a pod that has not started; "" for what is not known."""
    statuses = pod.get("status", {}).get("containerStatuses") or ()
    reasons = [item.get("state", {}).get("waiting") or {} for item in statuses]
    scheduled = find_condition(pod, "PodScheduled")
    reasons += [scheduled] if scheduled.get("status") == "False" else []
    problems = (item for item in reasons if item.get("reason") not in (None, "ContainerCreating", "PodInitializing"))
    reason = next(problems, {})
    return reason.get("reason") or "", reason.get("message") or ""
