# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Mistakes of an operator are refused or have the stated result, and no acknowledged row is lost.

Rows of the same stage share a cluster, which each of them restores.
"""

import pytest

from tests.e2e.faults.figures import record
from tests.e2e.faults.misoperations import ROWS, SHAPES, Stage

pytestmark = pytest.mark.thorough
MARKS = {
    "scaling": [pytest.mark.subjects("scaling"), pytest.mark.part("faults-scaling")],
    "upgrading": [pytest.mark.subjects("upgrades"), pytest.mark.part("faults-upgrading")],
}


@pytest.fixture(scope="module")
def stage(request, tmp_path_factory):
    """Create the cluster for a group of rows."""
    mine = Stage(SHAPES[request.param], tmp_path_factory.mktemp(request.param))
    yield mine
    mine.close()


def _list_cases():
    for row in sorted(ROWS.values(), key=lambda row: list(SHAPES).index(row.stage)):
        name = row.row if row.stage == row.row else f"{row.stage}/{row.row}"
        marks = MARKS.get(row.stage, [pytest.mark.subjects("removal", "core"), pytest.mark.part("faults-mistakes")])
        yield pytest.param(row.stage, row, id=name, marks=marks)


@pytest.mark.parametrize(("stage", "row"), list(_list_cases()), indirect=["stage"], scope="module")
def test_operator_mistake_has_the_documented_outcome(stage, row):
    """Make one mistake and record the result."""
    found = stage.play(row)
    record(found)
    said = "\n".join(stage.sent)
    print(f"\n{row.row}: {found.outcome}\n{said}")
    assert found.held, f"{row.does}\nexpected  {found.expected}\nfound     {found.outcome}\nmessages:\n{said}"
