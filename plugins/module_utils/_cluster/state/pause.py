# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The mark of a paused cluster, and the refusal to change one. Pure."""

from __future__ import annotations

from ..._common.errors import Reason, Refusal
from ..._common.remedy import Remedy
from ..._common.types import Object
from ..spec.names import PAUSED, annotations_of

# A command, not an option to set: in an inventory it would end every later pause as well.
_REMEDY = "To end the pause, run playbook pause with -e kaiwudb_pause=false."
END_PAUSE = Remedy("pause", {"pause": False}, is_decision=True)


def find_who_paused(statefulset: Object | None) -> str:
    """Return who paused the cluster, and when; "" if it is not paused."""
    notes = annotations_of(statefulset)
    return notes[PAUSED] or "somebody" if PAUSED in notes else ""


def build_pause_refusal(name: str, paused_by: str, *steps: str) -> Refusal:
    """Return the refusal to change a paused cluster, with the ids of the refused steps if they are known."""
    explanation = f"{name} is paused ({paused_by})"
    if steps:
        explanation += f", but this run would do {steps[0]}"
    if steps[1:]:
        explanation += f" and {len(steps) - 1} more steps"
    return Refusal(
        explanation, Reason.PAUSED, _REMEDY, remedies=[END_PAUSE], step=next(iter(steps), None), resumable=False
    )
