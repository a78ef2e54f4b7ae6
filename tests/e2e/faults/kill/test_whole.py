# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Kills whole plays instead of only the module. The next play must reach the desired state."""

import pytest

from tests.e2e.faults.kill.chain import NOTHING, REMOVE, Chain
from tests.e2e.faults.kill.state import Wanted
from tests.e2e.faults.runner import AnsibleRun, Kill
from tests.support.kind.kindlab import IMAGE, UPGRADE_IMAGE

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("lock", "controller")]


@pytest.mark.quick
def test_killed_play_is_continued_by_the_next_one(tmp_path):
    """Deploy, upgrade and remove are each killed once, in the middle.

    The upgrade's next play must take over the lock.
    """
    chain = Chain("whole ansible", 1, tmp_path)
    with chain.living():
        for operation, number, wanted, options in (
            ("deploy", 20, Wanted(3, IMAGE), {}),
            ("upgrade", 14, Wanted(3, UPGRADE_IMAGE), {"image": UPGRADE_IMAGE}),
            ("remove", 10, NOTHING, REMOVE),
        ):  # fmt: skip
            kill = Kill(number)
            row = f"{operation}: killed at request {number}"
            chain.kill_and_repeat(row, kill, wanted, takeover=operation == "upgrade", start=AnsibleRun, **options)
            assert kill.victim, f"{operation} ended before its request {number}"
    assert not chain.failures, "\n".join(chain.failures)
