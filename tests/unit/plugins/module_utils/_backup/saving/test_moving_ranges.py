# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""How a backup of time series on KWDB 3.0 and 3.1 waits while ranges move between nodes."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import moving_ranges
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

from tests.support.answers import take_next_answer
from tests.support.backup.factories import TABLE, FakeDatabase, build_backup

SETTLED = [{"range_id": 1, "replicas": [1, 2, 3], "learner_replicas": []}]
COPYING = [{**SETTLED[0], "learner_replicas": [4]}]
MOVED = [{**SETTLED[0], "replicas": [1, 2, 4]}]
SPLIT = [*SETTLED, {**MOVED[0], "range_id": 2}]


class Cluster(FakeDatabase):
    """A cluster that tells these places of its ranges one after the other, and then repeats the last."""

    def __init__(self, *answers):
        super().__init__()
        self.answers = list(answers)

    def answer(self, sql):
        if "ranges" not in sql:
            return []
        if not self.answers:
            raise TaskError("no right to read the ranges", "sql")
        return take_next_answer(self.answers)


@pytest.fixture
def back_up(monkeypatch):
    """Return a function that makes a backup, and returns the seconds that it waited and its number of warnings."""

    def run(cluster, release="3.1.0", series=True):
        pauses, warnings = [], []
        monkeypatch.setattr(moving_ranges.time, "sleep", pauses.append)
        backup = replace(
            build_backup(replace(TABLE, series=series)), cluster={"version": f"KaiwuDB {release} (x86_64)"}
        )
        with moving_ranges.wait_for_settled_ranges(cluster.open_session, backup, print, warnings.append):
            waited = sum(pauses)
        return waited, len(warnings)

    return run


@pytest.mark.parametrize(
    ("answers", "seconds", "warnings"),
    [
        pytest.param([SETTLED], 10, 0, id="nothing moves"),
        pytest.param([SETTLED, SPLIT], 10, 0, id="a range splits"),
        pytest.param([SETTLED, COPYING, MOVED], 30, 0, id="a range moves before the backup"),
        pytest.param([SETTLED, SETTLED, MOVED], 10, 1, id="a range moves during the backup"),
        pytest.param([COPYING], 600, 1, id="a copy never ends"),
        pytest.param([], 10, 0, id="the ranges cannot be read"),
    ],
)
def test_backup_waits_for_moving_ranges_and_warns_if_they_move_while_it_reads(back_up, answers, seconds, warnings):
    assert back_up(Cluster(*answers)) == (seconds, warnings)


@pytest.mark.parametrize(
    ("release", "series", "waits"),
    [
        ("V3.0.0", True, True),
        ("3.0", True, True),
        ("3.1.0", False, False),
        ("3.2", True, False),
        ("unknown", True, False),
    ],
)
def test_only_backups_of_time_series_on_3_0_and_3_1_wait_for_moving_ranges(back_up, release, series, waits):
    assert back_up(Cluster(COPYING), release, series) == ((600, 1) if waits else (0, 0))
