# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""How many old parts a backup checks and reads again."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format.budget import calculate_budget


@pytest.mark.parametrize(
    ("minutes", "parts", "is_read_only", "expected"),
    [
        (60, 50_000, False, (2000, 100)),
        (1, 50_000, False, (33, 2)),
        (1, 2000, False, (2000, 2)),
        (60, 2001, True, (0, 0)),
        (60, 2000, True, (2000, 0)),
    ],
)
def test_budget_follows_the_time_and_rests_while_clients_wait(minutes, parts, is_read_only, expected):
    assert calculate_budget(60 * minutes, "19700101T000000Z", parts, is_read_only=is_read_only)[:2] == expected
