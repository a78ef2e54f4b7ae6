# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The script that measures a sync, in a real shell."""

import subprocess

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context import disks


def test_measurement_gives_a_time_and_leaves_no_file(tmp_path):
    output = subprocess.check_output(["sh", "-c", disks.MEASURE_SYNC, "sh", tmp_path], text=True)
    assert 0 < disks.parse_sync_seconds(output) < 1
    assert list(tmp_path.iterdir()) == []


def test_full_disk_gives_no_time():
    assert disks.parse_sync_seconds("dd: No space left on device\n0 bytes copied, 0.0001 s, 0.0 kB/s") is None
