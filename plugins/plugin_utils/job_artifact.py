# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a run leaves for the next job of an AWX workflow."""

from __future__ import annotations

import typing as t

from .run_table import Result, has_written_backup


def build_artifact(results: t.Mapping[str, Result]) -> dict[str, t.Any]:
    """Return what the next job of a workflow learns from these results."""
    results = dict(sorted(results.items()))
    return {
        "changed": [host for host, result in results.items() if result.get("changed")],
        "unfinished": [host for host, result in results.items() if not result or _has_work_left(result)],
        "reasons": {host: result["reason"] for host, result in results.items() if result.get("reason")},
        "files": {host: file for host, result in results.items() if (file := _find_file(result))},
    }


def _has_work_left(result: Result) -> bool:
    return any(result.get(key) for key in ("in_progress", "held", "remaining"))


def _find_file(result: Result) -> str:
    """Return the address that a run has written, or the name of the backup that it has verified or found as the newest."""
    if has_written_backup(result):
        return str(result["location"])
    backup = result.get("newest") or (result.get("backup") if "sample" in result else None) or {}
    return str(result.get("dest") or result.get("result_file") or backup.get("name") or "")
