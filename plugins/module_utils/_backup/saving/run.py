# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Makes one backup, for an Ansible task or for a CronJob."""

from __future__ import annotations

import re
import time
import typing as t
from functools import partial

from ..._common.backup_limits import parse_backup_limits
from ..._common.errors import InputError, Reason, Refusal, TaskError
from ..._common.identity_secrets import Secrets, refuse_short_key
from ..._common.wording import user_option_name
from ..._engine.doubtful_crashes import describe_lost_rows, describe_unchecked_rows, warn_of_crashes
from ..._engine.suspect_periods import SuspectPeriod
from ..format import backup_files, identity, retention, suspect_backups
from ..format.backup_files import Backup, mark_as_begun
from ..format.predecessors import describe_cluster_of, find_hidden_backup
from ..format.summary import Summary
from ..options import BackupOptions
from ..reconnecting_session import OpenSession, RetryingSession
from ..restoring.restore_plan import REBUILD_COMMENT
from ..schema.items import normalize_table_name
from ..storage.destination import Destination
from . import faults, gaps, planning, readable_period, take
from .as_of import parse_past_moment
from .blocking_transactions import report_blocking_transactions
from .moving_ranges import wait_for_settled_ranges

_MOST_STEPS_WITHOUT_PROGRESS = 5  # backups in a row that reach no further back


class BackupResult(t.NamedTuple):
    """The result of making a backup."""

    backup: Backup  # in check mode the one that would be made
    continued: bool  # whether it completes the backup of an interrupted run
    removed: list[str]  # names of older backups that were removed, or would be
    warnings: list[str]  # about damaged older backups, and ranges that moved


class Workers(t.NamedTuple):
    """The pods that may make a large backup."""

    choose_count: gaps.ChooseShareCount | None = None
    # Lets them finish a begun backup and all its steps, and returns whether they have tried. None in their own pods.
    save: t.Callable[[Backup], bool] | None = None

    @property
    def is_own_pod(self) -> bool:
        return self.choose_count is not None and self.save is None


NO_WORKERS = Workers()


def parse_backup_request(options: BackupOptions) -> planning.BackupRequest:
    """Check the options, and return what to back up. Raise InputError if an option is invalid."""
    for table in options.tables or ():
        if not re.fullmatch(r"[^.]+(\.[^.]+){1,2}", table):
            raise InputError(
                "tables", f"{table!r} is not a full table name. Write DATABASE.TABLE, such as shop.orders."
            )
    parse_backup_limits(keep=options.keep, keep_for=options.keep_for)
    refuse_short_key("key", options.key)
    outside = {"address": options.source.address} if options.source else {}
    return planning.BackupRequest(
        {"name": options.name, "namespace": options.namespace, **outside},
        tuple(options.databases) if options.databases else None,
        tuple(map(normalize_table_name, options.tables)) if options.tables else None,
        parse_past_moment("as_of", options.as_of, time.time()),
        options.passwords,
        options.reread,
    )


def make_backup(
    destination: Destination,
    open_session: OpenSession,
    options: BackupOptions,
    say: t.Callable[[str], None],
    *,
    secrets: Secrets | None = None,
    check_mode: bool = False,
    workers: Workers = NO_WORKERS,
    keeps_older: bool = False,
    check_logs: t.Callable[[], faults.LogCheck] = faults.LogCheck,
    stored_periods: t.Sequence[SuspectPeriod] = (),
) -> BackupResult:
    """Make a backup or complete an interrupted one, then remove old backups. In check mode, only plan it.

    The cluster's secrets are saved only if the options have a key. If a backup leaves old values to the next one, make
    that one too. If the database refuses to read a table, which may have changed meanwhile, begin again once; then
    leave it out. With `keeps_older`, remove not even unfinished backups. `check_logs` is called before and after
    the rows of time series are read, because a node can be repaired or killed meanwhile. A backup without time
    series marks the older ones by `stored_periods`.
    """

    def check_logs_for(new: Backup) -> faults.LogCheck:
        has_series = any(table.series for table in new.catalogue.tables)
        return check_logs() if has_series else faults.LogCheck(stored_periods)

    attempt = partial(
        _make_one_backup,
        destination,
        open_session,
        options,
        say,
        secrets or {},
        check_logs_for,
        check_mode,
        keeps_older,
        workers,
    )

    def attempt_twice() -> BackupResult:
        try:
            return attempt()
        except TaskError as error:
            if error.reason != Reason.SCHEMA_CHANGE:
                raise
            say(f"beginning again: {error.why}")
            return attempt(skips_unreadable=True)

    with report_blocking_transactions(open_session, say):
        result = attempt_twice()
        steps: list[Summary] = []
        while result.backup.reaches and not check_mode and not result.backup.summary.has_met_short_replica:
            steps = [*steps[-_MOST_STEPS_WITHOUT_PROGRESS:], result.backup.summary]
            _raise_if_steps_do_not_catch_up(steps)
            say(f"backup {steps[-1].name} has all values back to {steps[-1].reaches}; older values follow")
            following = attempt_twice()
            removed = [name for name in result.removed + following.removed if name != steps[-1].name]
            warnings = list(dict.fromkeys(result.warnings + following.warnings))
            result = BackupResult(following.backup, False, removed, warnings)
    faults.raise_if_incomplete(result.backup.summary)
    return result


def make_current_backup(make: t.Callable[[], BackupResult], say: t.Callable[[str], None]) -> BackupResult:
    """Call `make` for a backup. If that completes an interrupted one, which keeps its earlier moment, make another."""
    first = make()
    if not first.continued or not first.backup.finished or first.backup.asked.get("as_of"):
        return first
    say(f"completed the interrupted backup of {first.backup.formatted_time}; now a new one begins")
    second = make()
    warnings = list(dict.fromkeys(first.warnings + second.warnings))
    return BackupResult(second.backup, True, first.removed + second.removed, warnings)


def _raise_if_steps_do_not_catch_up(steps: t.Sequence[Summary]) -> None:
    if len(steps) > _MOST_STEPS_WITHOUT_PROGRESS and all(step.reaches >= steps[0].reaches for step in steps):
        raise TaskError(
            f"backup {steps[-1].name} has only the values since {steps[-1].reaches}, because rows are written or "
            "changed faster than backups read them",
            Reason.STALLED,
            f"Raise {user_option_name('parallel')}, and run again to continue.",
        )


def _make_one_backup(
    destination: Destination,
    open_session: OpenSession,
    options: BackupOptions,
    say: t.Callable[[str], None],
    secrets: Secrets,
    check_logs: t.Callable[[Backup], faults.LogCheck],
    check_mode: bool,
    keeps_older: bool,
    workers: Workers,
    skips_unreadable: bool = False,
) -> BackupResult:
    limits = parse_backup_limits(keep=options.keep, keep_for=options.keep_for)
    warnings = list(limits.warnings)
    backup, is_begun = _plan_backup(destination, open_session, options, workers)
    _refuse_half_rebuilt_databases(backup)
    logs = faults.LogCheck()

    def read_logs(new: Backup) -> bool:
        """Return whether the plan of the new backup is outdated by what they show."""
        nonlocal logs
        logs = check_logs(new)
        older = backup_files.list_backups_of_cluster(destination, new.cluster) if logs.periods else []
        marked = suspect_backups.mark_suspect_backups(destination, older, logs.periods, check_mode=check_mode)
        return bool(marked) or any(period.has_ended and new.seconds <= period.until for period in logs.periods)

    def mark_suspect_tables(new: Backup) -> None:
        read_logs(new)
        new.catalogue.left_out.update(suspect_backups.describe_suspect_tables(new, logs.periods))
        new.catalogue.left_out.update(describe_lost_rows(logs.crashes))
        if starts := faults.find_unchecked_starts(open_session, logs):
            new.catalogue.left_out.update(
                describe_unchecked_rows(_select_starts_after_a_backup(destination, new, starts))
            )

    def remove_older(new: Backup) -> BackupResult:
        removed = retention.remove_old_backups(
            destination,
            new,
            limits.number,
            limits.seconds,
            warnings.append,
            say=say,
            check_mode=check_mode,
            only_steps=keeps_older,
            unchecked_starts=faults.find_unchecked_starts(open_session, logs),
            crashes=logs.crashes,
            suspect_periods=logs.periods,
        )
        crashes = warn_of_crashes(options.name, logs.crashes)
        return BackupResult(new, is_begun, removed, [*warnings, *logs.warnings, *crashes])

    if read_logs(backup):
        backup, is_begun = _plan_backup(destination, open_session, options, workers)
    backup.catalogue.left_out.update(suspect_backups.describe_suspect_tables(backup, logs.periods))
    if check_mode:
        if backup.summary.faults:
            warnings.append("a real run would make this backup, but then fail, because it would be incomplete.")
        return remove_older(backup)
    if not is_begun:
        mark_as_begun(destination, backup)
    elif not workers.is_own_pod:  # for which the run has begun it
        say(f"continuing the interrupted backup of {backup.formatted_time}")

    def save_identity(folder: str) -> None:
        if options.key:
            with RetryingSession(open_session) as session:
                own_identity = identity.query_identity(session.run_sql, secrets)
            identity.write_identity(destination, folder, own_identity, options.key)

    save_identity(backup.folder)
    if backup.share_count and workers.save and workers.save(backup):
        backups = backup_files.list_backups(destination, backup.cluster_folder).backups
        whole = find_whole_successor(backups, backup.seconds, backup.asked)
        saved = backup_files.read_backup(destination, whole.folder) if whole else None
        if saved is None:  # they may have come some steps further
            return _make_one_backup(
                destination,
                open_session,
                options,
                say,
                secrets,
                check_logs,
                check_mode,
                keeps_older,
                NO_WORKERS,
                skips_unreadable,
            )
        if saved.folder != backup.folder:
            save_identity(saved.folder)
        backup = saved
        mark_suspect_tables(backup)
    else:
        with wait_for_settled_ranges(open_session, backup, say, warnings.append):
            backup = take.save_planned_backup(
                open_session,
                destination,
                backup,
                options.parallel,
                say,
                warnings.append,
                skips_unreadable=skips_unreadable,
                mark_suspect_tables=mark_suspect_tables,
            )
    return remove_older(backup)


def _select_starts_after_a_backup(destination: Destination, new: Backup, starts: t.Sequence[float]) -> list[float]:
    """Return the starts for which an older backup could be the better one. The first start of a cluster has none."""
    backups = backup_files.list_backups_of_cluster(destination, new.cluster)
    return [start for start in starts if any(each.finished and each.seconds < start for each in backups)]


def _plan_backup(
    destination: Destination, open_session: OpenSession, options: BackupOptions, workers: Workers
) -> tuple[Backup, bool]:
    request = parse_backup_request(options)
    with RetryingSession(open_session) as session:
        try:
            return planning.plan_backup(session, request, destination, workers.choose_count)
        except TaskError as error:
            if not request.as_of:
                raise
            tables, gc_seconds = request.tables or (), planning.read_gc_ttl_seconds(session.run_sql)
            raise readable_period.add_readable_period_to_error(
                error, session, tables, request.as_of, options.as_of, time.time(), gc_seconds
            ) from error


def find_whole_successor(
    backups: t.Iterable[Summary], begun_seconds: float, asked: t.Mapping[str, t.Any]
) -> Summary | None:
    """Return a finished backup with these options and all values, as of this Unix time or a later one."""
    whole = (each for each in backups if each.finished and not each.reaches and each.asked == asked)
    return next((each for each in whole if each.seconds >= begun_seconds), None)


def _refuse_half_rebuilt_databases(backup: Backup) -> None:
    """Raise Refusal while a rebuild is unfinished. Single tables may be saved, because they count as no full backup."""
    if backup.asked.get("tables"):
        return
    for database in backup.catalogue.databases:
        if database.comment.endswith(REBUILD_COMMENT):
            problem = f"database {database.name} is being rebuilt, so a backup would lack a part of the history"
            raise Refusal(
                problem, Reason.REBUILDING, "Wait for playbook rebuild, or run it again if it was interrupted."
            )


def describe_cluster_hidden_by(destination: Destination, new: Backup) -> str:
    """Describe the predecessor of the cluster that has made this backup, if it is empty; else return ""."""
    if new.row_count or not new.finished or new.asked.get("tables"):
        return ""
    backups = backup_files.list_backups(destination, new.cluster["name"]).backups
    first = min((each.seconds for each in backups if each.is_of_cluster(new.cluster)), default=new.seconds)
    hidden = find_hidden_backup(backups, new.cluster, first)
    return describe_cluster_of(hidden) if hidden else ""
