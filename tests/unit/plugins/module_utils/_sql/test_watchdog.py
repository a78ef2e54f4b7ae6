# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The watchdog of a session."""

import threading
import time

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.watchdog import Watchdog


def test_only_the_time_of_a_watched_block_counts():
    timed_out = threading.Event()
    watchdog = Watchdog(0.5, timed_out.set)
    with watchdog:
        with watchdog.watch():
            pass
        assert not timed_out.wait(0.8)
        began = time.monotonic()
        with watchdog.watch():
            assert timed_out.wait(30)
        assert time.monotonic() - began >= 0.5
