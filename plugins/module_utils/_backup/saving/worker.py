# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Makes a backup with the pods of an Indexed Job, which share nothing but its files.

1. The first pod makes the backup, step by step, as a run without workers does. It divides the new rows of each step.
2. The others find their shares in `begun.json`, and save them as an interrupted run would have.
3. The first pod reuses what they have saved, and reads the rest. So the backup never depends on the others.
"""

from __future__ import annotations

import time
import typing as t

from ..._common.errors import Reason, TaskError
from ..._common.wording import pluralize
from ..format import backup_files, slices
from ..format.backup_files import Backup
from ..options import BackupOptions
from ..pace import MESSAGE_INTERVAL
from ..reconnecting_session import OpenSession
from ..refusals import ignore_failures
from ..restoring.shares import WorkOrder
from ..schema import tags
from ..storage.destination import Destination
from . import planning, run
from .faults import REASONS_OF_ONE_TABLE
from .moving_ranges import wait_for_settled_ranges
from .reading import SliceReader

Say = t.Callable[[str], None]
_LONGEST_PAUSE = 30  # seconds between looks for the next step
_MOST_IDLE_SECONDS = 6 * 3600  # without a next step, the first pod has probably failed


def save_share(
    destination: Destination,
    open_session: OpenSession,
    options: BackupOptions,
    order: WorkOrder,
    share: int,
    say: Say,
) -> list[str]:
    """Do one pod's work until the backup is whole. Return warnings for the user."""
    request = run.parse_backup_request(options)
    helped, idle_since = "", time.monotonic()
    while (idle_seconds := time.monotonic() - idle_since) < _MOST_IDLE_SECONDS:
        backups = backup_files.list_backups(destination, order.backup.partition("/")[0]).backups
        if not any(each.seconds >= order.seconds for each in backups):
            raise TaskError(f"the workers find no backup {order.backup} in {destination.url}", Reason.DESTINATION)
        if run.find_whole_successor(backups, order.seconds, request.stored_options):
            break
        if share == 0:
            workers = run.Workers(lambda _values: order.shares)
            return run.make_backup(destination, open_session, options, say, workers=workers, keeps_older=True).warnings
        step = None if backups[0].folder == helped else planning.read_backup_to_continue(destination, backups, request)
        if step and step.folder != helped:
            rows = help_with_step(destination, open_session, step, share, options.parallel, say)
            say(f"saved {pluralize(rows, 'row')} of backup {step.name}")
            helped, idle_since = step.folder, time.monotonic()
        else:
            time.sleep(min(_LONGEST_PAUSE, 1 + idle_seconds / 10))
    return []


def help_with_step(
    destination: Destination, open_session: OpenSession, step: Backup, share: int, session_count: int, say: Say
) -> int:
    """Save one share of a backup, until the first pod has finished or abandoned it. Return the number of rows."""
    tables = map(tags.remove_secondary_tags, step.catalogue.tables)
    divided = (each for table in tables for each in slices.divide_into_slices(table, step.before.get(table.id, ())))
    reader, checked = SliceReader(destination, step, {}), time.monotonic()

    def raise_if_step_has_ended() -> None:
        nonlocal checked
        if time.monotonic() - checked >= MESSAGE_INTERVAL:
            checked = time.monotonic()
            if destination.read_file_sizes({f"{step.folder}/manifest.json", f"{step.folder}/dead.json"}):
                raise TaskError("the backup has ended", Reason.NOT_FOUND)

    # The first pod deals with a table that was dropped or altered, or cannot be read.
    with ignore_failures(*REASONS_OF_ONE_TABLE), wait_for_settled_ranges(open_session, step, say, say):
        own = [each for each in divided if each.share == share]
        reader.save_slices(open_session, own, session_count, raise_if_step_has_ended)
    return reader.rows
