# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The walk and the ledger of the long test in tests/e2e/pairs."""

from copy import deepcopy
from itertools import pairwise

import pytest

from tests.e2e.pairs import changes
from tests.e2e.pairs.contents import Contents
from tests.e2e.pairs.ledger import Ledger
from tests.e2e.pairs.walk import find_short_walk


@pytest.mark.parametrize("seed", [1, 2])
def test_walk_is_short_and_possible_and_has_all_pairs(seed):
    walk = find_short_walk(seed)
    assert len(set(pairwise(walk))) == 8 * 8 - 3
    assert len(walk) <= 66
    releases = [move for move in walk if move in ("upgrade", "roll_back", "lose_and_rebuild")]
    assert ("upgrade", "upgrade") not in pairwise(releases)
    assert {before for before, move in pairwise(["deploy", *releases]) if move == "roll_back"} == {"upgrade"}


def test_ledger_lets_a_dropped_table_come_back_but_not_a_renamed_one():
    contents = Contents(1)
    ledger = Ledger()
    for name in ("series.dropped", "series.old"):
        contents.draw_table(name).apply(ledger.tables)
    snapshot = deepcopy(ledger)
    changes.drop_table("series.dropped").apply(ledger.tables)
    changes.rename_table("series.old", to="series.new").apply(ledger.tables)
    ledger.accept_what_came_back(snapshot, snapshot.tables)
    assert list(ledger.list_differences(snapshot.tables)) == [
        "series.new is missing",
        "series.old should not exist",
    ]
