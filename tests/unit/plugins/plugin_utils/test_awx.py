# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Output and files of jobs in AWX."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import awx
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.job_artifact import build_artifact
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.run_table import format_run_summary

MOUNTS = [
    "1 0 0:1 / / rw - overlay overlay rw",
    "2 1 8:1 /tmp/awx_7 /runner rw shared:1 - ext4 /dev/sda1 rw",
    "3 1 0:9 / /mnt/my\\040backups rw - nfs4 nas:/backups rw",
    "4 1 8:1 /pods/1/volumes/kubernetes.io~empty-dir/cache /cache rw - ext4 /dev/sda1 rw",
]


@pytest.mark.parametrize("path", ["/tmp/backups", "/runner/project", "/cache/x", "/mnt/my backups2"])
def test_files_of_the_container_are_temporary(path):
    assert awx.is_temporary(path, MOUNTS)


def test_files_on_a_volume_last():
    assert not awx.is_temporary("/mnt/my backups/orders", MOUNTS)


def test_events_are_short_and_have_the_whole_text():
    text = "\n".join([*(f"  line  {number}" for number in range(500)), "", "word " * 600])
    events = awx.split_into_events(text)
    assert max(len(event.replace("\n", "\r\n")) for event in events) < 1024
    assert "\n".join(events).split() == text.split()
    assert events[0].startswith("  line  0\n  line  1\n")


def test_table_and_artifact_say_what_is_left(monkeypatch):
    monkeypatch.setenv("AWX_JOB_ID", "7")
    results = {
        "a": {"in_progress": True, "inventory": {"kaiwudb_image": "new"}},
        "b": {"remaining": ["upgrade/b-0"]},
        "c": {"dest": "s3://reports/c.html"},
        "d": {},
    }
    table = "\n".join(format_run_summary(results, "deploy"))
    for text in (
        "continues",
        "1 step left",
        "Not finished within kaiwudb_max_runtime: a",
        "Go on with d under Clusters",
    ):
        assert text in table
    assert "into the inventory" not in table
    artifact = build_artifact(results)
    assert (artifact["unfinished"], artifact["files"]) == (["a", "b", "d"], {"c": "s3://reports/c.html"})
