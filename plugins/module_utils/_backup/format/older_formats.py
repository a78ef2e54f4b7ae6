# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Converts `manifest.json` and `begun.json` of earlier releases to the current format. Pure."""

from __future__ import annotations

import typing as t

from ..._common.errors import Reason, TaskError

FORMAT = 5  # has `Part.filled`, and texts that need not be UTF-8; format 4 needs no conversion
SUMMARY_FORMATS = (2, 3, 4, 5)  # formats with the current form of `summary.json`


def convert_to_current_format(manifest: dict[str, t.Any]) -> dict[str, t.Any]:
    """Convert the content of a manifest to the current format. Raise TaskError (format) if a newer release wrote it."""
    format_number = manifest["format"]
    if format_number not in range(1, FORMAT + 1):
        raise TaskError(
            f"a newer release of this collection made this backup (format {format_number}; this release reads up to "
            f"format {FORMAT}). Update the collection.",
            Reason.FORMAT,
            resumable=False,
        )
    if format_number == 1:  # no backup reused parts of older ones
        manifest = {**manifest, "follows": "", "before": {}}
    if format_number < 3:  # rows of time series had all tags, and there were no aggregates to find changes
        series_ids = {str(item["id"]) for item in manifest["catalogue"]["items"] if item.get("series")}
        manifest = {
            **manifest,
            "before": {table_id: parts for table_id, parts in manifest["before"].items() if table_id not in series_ids},
        }
    if format_number < 4:  # every backup had all rows, and listed all parts in its manifest
        manifest = {**manifest, "reaches": "", "reread": False, "checked": None}
    return manifest
