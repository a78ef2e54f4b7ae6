# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The record of completed steps that a run hands from call to call."""

from types import SimpleNamespace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common import call


@pytest.mark.parametrize(("end", "seconds"), [(100.26, 0.3), (90.0, 0.0)], ids=["later", "clock set back"])
def test_record_of_a_completed_step_in_the_handover_has_its_duration_and_gates(end, seconds, monkeypatch):
    handover = call.Handover(at={"id": "a", "since": 100.0}, proven={"quorum": "3 of 3"})
    monkeypatch.setattr(call, "time", SimpleNamespace(time=lambda: end))
    handover.record_completed_steps(["a"], str)
    assert handover.times == [{"step": "a", "at": "100.0", "seconds": seconds, "gates": {"quorum": "3 of 3"}}]
