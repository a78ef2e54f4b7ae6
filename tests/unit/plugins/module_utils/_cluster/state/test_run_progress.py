# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The progress of a run in the cluster's Lease."""

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import AT_WORK
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.run_progress import RunProgress


def read_from_lease(text):
    return RunProgress.from_lease({"metadata": {"annotations": {AT_WORK: text}}})


def test_progress_in_the_lease_has_a_size_limit():
    gates = tuple({"name": f"gate_{number}", "holds": False, "text": "r" * 100_000} for number in range(20))
    later = tuple(f"upgrade/kw-{number}" for number in range(900))
    text = RunProgress("upgrade/kw-1", "", "w" * 300_000, gates, later).to_json()
    assert len(text) < 20_000 and len(read_from_lease(text).gates) == 20


def test_progress_is_read_back_from_the_lease():
    gates = ({"name": "a", "holds": True, "text": "1"},)
    work = RunProgress("upgrade/kw-1", "2026-12-21T10:00:00Z", "≥ 3 ranges", gates, ("upgrade/kw-0",))
    assert read_from_lease(work.to_json()) == work and "≥" in work.to_json()
    for text in (RunProgress().to_json(), "[1]", '{"later": 3}', '{"gates": [1]}', "nonsense"):
        assert read_from_lease(text) == RunProgress() == RunProgress.from_lease(None)
