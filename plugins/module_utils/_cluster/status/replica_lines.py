# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The status lines about the replicas of time series. Pure."""

from __future__ import annotations

from ..._engine.doubtful_crashes import describe_crashes
from ..state import replica_check
from ..state.observed import Observed
from ..state.replica_check import ReplicaCheck


def format_replica_lines(check: ReplicaCheck, observed: Observed) -> list[str]:
    """Return what was compared, what was left out, the nodes with findings, and their repair; [] without time series."""
    if not check:
        return []
    answer = check.answer.upper() if check.findings else check.answer
    lines = [f"{answer}: {replica_check.describe_coverage(check)}", *(f"not checked: {gap}" for gap in check.gaps)]
    if check.crashes:
        lines.append(describe_crashes(check.crashes))
    if check.findings:
        lines += [replica_check.describe_node(check, observed, node) for node in check.nodes]
        sentence, repair = replica_check.describe_repair(check, observed)
        lines += [sentence, repair.format_command()]
    return [f"  {'' if number else 'replicas':<9}{line}" for number, line in enumerate(lines)]
