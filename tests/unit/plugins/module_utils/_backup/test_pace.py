# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Progress messages of backups and restores."""

from types import SimpleNamespace

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import pace


def test_progress_is_reported_every_ten_seconds_with_the_time_left(monkeypatch):
    seconds, lines = iter([100, 109, 110, 119, 120, 130, 140]), list[str]()
    monkeypatch.setattr(pace, "time", SimpleNamespace(monotonic=lambda: next(seconds)))
    progress = pace.Progress(lines.append, 3, "row", "loaded")
    for done in (0, 0, 1, 0, 1, 1):
        if done:
            progress.add_to_done_count()
        progress.report_progress()
    assert lines == [
        "0 of 3 rows loaded",
        "1 of 3 rows loaded, 40 s left",
        "2 of 3 rows loaded, 15 s left",
        "3 of 3 rows loaded",
    ]
