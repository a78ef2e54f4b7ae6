# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Without its guards the collection loses rows or gets stuck. So the misoperation tests do find such errors."""

import os
from pathlib import Path

import pytest

from tests.e2e.faults.control.patches import PATCHES, copy_without_guards
from tests.e2e.faults.control.rows import ROWS, assess_damage
from tests.e2e.faults.figures import Row, record
from tests.e2e.faults.misoperations import Stage

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("scaling", "lock")]

INSTALLED = Path(os.environ["ANSIBLE_COLLECTIONS_PATH"])


@pytest.mark.quick
@pytest.mark.parametrize("name", PATCHES)
def test_every_patch_that_disables_a_safety_check_still_applies(name, tmp_path):
    copy_without_guards([name], INSTALLED, tmp_path)


@pytest.mark.parametrize("row", ROWS, ids=lambda row: row.row)
def test_operator_mistake_loses_nothing_with_safety_checks_and_is_recorded_without_them(row, tmp_path):
    """With its guards the collection loses nothing. Without them, the rows marked `harms` do damage."""
    bare = copy_without_guards(row.guards, INSTALLED, tmp_path / "bare")
    stage = Stage(row.shape, tmp_path / "stage", INSTALLED)
    try:
        stage.ready()
        row.prepare(stage)
        stage.seen.clear()
        row.asks(stage)
        guarded = "; ".join(stage.seen)
        assert guarded in row.expected, stage.sent
        assert row.silent or stage.search() == (0, []), "rows were lost with the guards on"
        if row.again:
            stage.place.good("kw", **stage.base)
        stage.seen.clear()
        stage.place.collections = bare
        try:
            row.asks(stage)
        except AssertionError as error:
            stage.note(str(error).splitlines()[0])
        bare_outcome = "; ".join(stage.seen)
        if row.silent:
            stage.mends()  # start the stopped nodes, so that only damage from the run remains
        found, lost = assess_damage(stage, row, bare_outcome)
    finally:
        stage.close()
    bad = not found.startswith("harmless")
    guards = ", ".join(PATCHES[name].what for name in row.guards)
    record(Row(
        "control", row.row, f"{row.does} With guards: {guarded}", f"{guards}: {bare_outcome}; {found}", bad,
        operations=stage.operations, faults=stage.faults, lost=lost, disturbs_nodes=True,
    ))  # fmt: skip
    assert bad or not row.harms, f"without the guards: {bare_outcome}; {found}"
