# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Stores one line for each row of the fault tests. `report.py` makes tables and figures from them.

``KAIWUDB_FAULTS_RECORD`` names the file; the default is .lab/results/faults.jsonl. All workers of a test run append to
it.
"""

from __future__ import annotations

import json
import os
from collections.abc import Iterable
from dataclasses import asdict, dataclass
from pathlib import Path

from tests import REPO

RECORD = Path(os.environ.get("KAIWUDB_FAULTS_RECORD") or REPO / ".lab" / "results" / "faults.jsonl")
MATRICES = ("kill", "misoperation", "fault", "control")


@dataclass(frozen=True)
class Row:
    """A row of a matrix with its outcome.

    Args:
        matrix: one of MATRICES.
        row: a name that is unique in the matrix.
        expected: the expected outcome as text.
        outcome: the actual outcome as text.
        held: whether the outcome is as expected.
        operations: number of runs of the collection.
        faults: number of injected faults, such as kills and refused requests.
        acknowledged: number of rows that the workload wrote.
        lost: number of those that are missing.
        retries_failed: number of statements that also failed when they were retried.
        humans: number of cases in which runs alone could not repair the cluster.
        disturbs_nodes: whether the fault itself stops database nodes. Failed retries are then counted separately.
        does: what happens in this row, if its name does not say it.
    """

    matrix: str
    row: str
    expected: str
    outcome: str
    held: bool
    operations: int = 0
    faults: int = 0
    acknowledged: int = 0
    lost: int = 0
    retries_failed: int = 0
    humans: int = 0
    disturbs_nodes: bool = False
    does: str = ""


def record(row: Row) -> None:
    """Append a row to the file in a single write, so that rows of several workers do not mix."""
    assert row.matrix in MATRICES, row.matrix
    RECORD.parent.mkdir(parents=True, exist_ok=True)
    with RECORD.open("a", encoding="utf-8") as lines:
        lines.write(json.dumps(asdict(row)) + "\n")


def read(file: Path) -> list[Row]:
    """Return all rows of the file."""
    return [Row(**json.loads(line)) for line in file.read_text(encoding="utf-8").splitlines()] if file.exists() else []


def figures(rows: Iterable[Row]) -> dict[str, int]:
    """Return the totals. The matrix "control" is left out, because it is meant to lose data."""
    counted = [row for row in rows if row.matrix != "control"]
    disturbed = sum(row.retries_failed for row in counted if row.disturbs_nodes)
    return {
        "rows of the matrices": len(counted),
        "rows not as expected": sum(not row.held for row in counted),
        "operations tried": sum(row.operations for row in counted),
        "faults injected": sum(row.faults for row in counted),
        "acknowledged rows": sum(row.acknowledged for row in counted),
        "acknowledged rows lost": sum(row.lost for row in counted),
        "retries that failed, database nodes undisturbed": sum(row.retries_failed for row in counted) - disturbed,
        "retries that failed where the fault took database nodes": disturbed,
        "runs that needed a human": sum(row.humans for row in counted),
    }
