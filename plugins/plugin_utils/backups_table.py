# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The table of backups, from a result of M(kaiwudb.kubernetes.kaiwudb_backup_info). Pure."""

from __future__ import annotations

import typing as t
from datetime import datetime

from ..module_utils._backup.format.summary import DOUBTFUL_ROWS, DOUBTFUL_VALUES
from ..module_utils._backup.schema.catalogue import NO_PAST
from ..module_utils._common.quantities import format_bytes
from ..module_utils._common.tables import format_table
from ..module_utils._common.times import UTC_FORMAT, format_rounded_duration
from ..module_utils._common.wording import join_first_few

BackupFacts = t.Mapping[str, t.Any]  # a backup as the module returns it
HEAD = ("backup", "moment (UTC)", "age", "rows", "size", "verified", "")


def format_backups_table(backups: t.Sequence[BackupFacts], now: datetime, has_namesakes: bool = False) -> list[str]:
    """Format the backups that the module returns as a table, and return its lines.

    `has_namesakes` says whether the location also has backups of another cluster with the same name.
    """
    names_by_id = {backup["cluster"]["id"]: backup["cluster"]["name"] for backup in backups}
    is_ambiguous = has_namesakes or len({*names_by_id.values()}) < len(names_by_id)
    shows_cluster = is_ambiguous or len(names_by_id) > 1
    head = ("cluster", *HEAD) if shows_cluster else HEAD
    rows = [
        [_format_cluster_name(backup["cluster"], is_ambiguous), *_format_row(backup, now)][0 if shows_cluster else 1 :]
        for backup in backups
    ]
    return format_table(head, rows)


def _format_cluster_name(cluster: t.Mapping[str, str], is_ambiguous: bool) -> str:
    """Return the name by which a restore finds the cluster's backups.

    It includes the id if several clusters have the same name.
    """
    return f"{cluster['name']}-{cluster['id'][:8]}" if is_ambiguous else cluster["name"]


def _format_row(backup: BackupFacts, now: datetime) -> list[str]:
    moment = datetime.strptime(backup["at"], UTC_FORMAT)
    return [
        backup["name"],
        f"{moment:%Y-%m-%d %H:%M}",
        format_rounded_duration((now.replace(tzinfo=None) - moment).total_seconds()),
        f"{backup['rows']:,}",
        format_bytes(backup["size"]),
        _format_verification(backup["verified"]),
        _format_restrictions(backup),
    ]


def _format_restrictions(backup: BackupFacts) -> str:
    """Return a note that the backup is incomplete or has only some databases or tables; else an empty text."""
    if not backup["finished"]:
        return "unfinished: cannot be restored"
    if backup.get("lacks"):
        return f"INCOMPLETE: {_format_faults(backup['lacks'])}"
    if backup["reaches"]:
        return f"only values since {backup['reaches']}"
    notes = [f"only {join_first_few(backup['only'], 3)}"] if backup["only"] else []
    if NO_PAST in backup["left_out"].values():
        notes.append("no time series")
    return "; ".join(notes)


def _format_faults(faults: t.Sequence[str]) -> str:
    def select(prefix: str) -> list[str]:
        return [name.removeprefix(prefix) for name in faults if name.startswith(prefix)]

    clauses = {
        "may lack": [name for name in faults if not name.startswith((DOUBTFUL_ROWS, DOUBTFUL_VALUES))],
        "may have missing or wrong rows of": select(DOUBTFUL_ROWS),
        "may have wrong values of": select(DOUBTFUL_VALUES),
    }
    return "; ".join(f"{words} {join_first_few(names, 5)}" for words, names in clauses.items() if names)


def _format_verification(verification: BackupFacts | None) -> str:
    """Return when the backup was verified, or that the restored rows differed."""
    if not verification:
        return "-"
    date, _separator, time = str(verification["at"]).partition("T")
    if not verification["good"]:
        return f"NO: differs, {date}"
    return f"{date} {time[:5]}, a sample" if "sample" in verification else f"{date} {time[:5]}"
