# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds the backups of a lost cluster, whose place an empty one with its name has taken or is about to take."""

from __future__ import annotations

import typing as t

from ..._common.times import to_unix_time
from ..._common.wording import pluralize

if t.TYPE_CHECKING:
    from .summary import Summary

FEW_ROWS = 1000  # migrations and their records put some rows into a cluster that has no data yet


def find_newest_of_each_cluster(backups: t.Iterable[Summary]) -> list[Summary]:
    """Return each cluster's newest finished backup, if possible a full one. Those without rows come last."""
    newest: dict[str, Summary] = {}
    for backup in sorted(backups, key=lambda each: (not (each.reaches or each.asked.get("tables")), each.seconds)):
        if backup.finished:
            newest[backup.cluster_folder] = backup
    return sorted(newest.values(), key=lambda each: (each.rows > 0, each.seconds), reverse=True)


def describe_cluster_of(backup: Summary) -> str:
    content = f"{pluralize(backup.rows, 'row')} in {pluralize(backup.tables, 'table')} as of {backup.formatted_time}"
    return f"{backup.cluster_folder} ({content}, namespace {backup.cluster.get('namespace')})"


def find_hidden_backup(backups: t.Sequence[Summary], cluster: t.Mapping[str, str], created: float) -> Summary | None:
    """Return the last backup of the cluster's predecessor, while the cluster is nearly empty and was not restored.

    A namesake in another namespace is no predecessor. Nor is one that has made backups since the Unix time `created`:
    it lives in another Kubernetes.
    """
    for backup in backups:
        restore = backup.verified or {}
        is_restored_here = restore.get("cluster") == f"{cluster['name']} in {cluster['namespace']}"
        is_restored_since = (to_unix_time(restore.get("at")) or 0) >= created
        if backup.rows and is_restored_here and is_restored_since:
            return None
    own_rows = max((each.rows for each in backups if each.cluster["id"] == cluster["id"]), default=0)
    namesakes = find_newest_of_each_cluster(
        each for each in backups if each.cluster.get("namespace") == cluster["namespace"]
    )
    return next((each for each in namesakes if own_rows < min(each.rows, FEW_ROWS) and each.seconds < created), None)


def explain_hidden_cluster(description: str) -> str:
    return (
        f"this cluster is empty or nearly so, and has taken the place of {description}. If that one was lost, run "
        "playbook rebuild, which prints the way on. If the new start is intended, move that folder of backups away, or "
        f"make a backup once the cluster has {FEW_ROWS:,} rows."
    )
