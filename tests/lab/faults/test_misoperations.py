# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Mistakes of an operator are refused or have the stated result, and no acknowledged row is lost.

Rows of the same stage share a cluster. ``-n 2 --dist loadgroup`` runs two stages at a time.
"""


import pytest

from faults.figures import record
from faults.misoperations import ROWS, SHAPES, Stage, explain_unusable_cluster


@pytest.fixture(scope="module")
def stage(request, tmp_path_factory):
    """Create the cluster for a group of rows."""
    why = explain_unusable_cluster()
    if why:
        pytest.skip(why)
    mine = Stage(request.param, SHAPES[request.param], tmp_path_factory.mktemp(request.param))
    try:
        yield mine
    finally:
        mine.close()


def _list_cases():
    stages, cases = list(SHAPES), []
    for row in sorted(ROWS.values(), key=lambda row: stages.index(row.stage)):
        marks = [pytest.mark.xdist_group(row.stage)]
        cases.append(
            pytest.param(row.stage, row, id=row.row if row.stage == row.row else f"{row.stage}/{row.row}", marks=marks)
        )
    return cases


@pytest.mark.parametrize(("stage", "row"), _list_cases(), indirect=["stage"], scope="module")
def test_operator_mistake_has_the_documented_outcome(stage, row):
    """Make one mistake and record the result."""
    found = stage.play(row)
    record(found)
    said = "\n".join(stage.sent)
    print(f"\n{row.row}: {found.outcome}\n{said}")
    assert found.held, f"{row.does}\nexpected  {found.expected}\nfound     {found.outcome}\nmessages:\n{said}"


def test_at_least_45_operator_mistakes_are_tested():
    assert len(ROWS) >= 45
