# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The gate that keeps a damaged replica of a time series from spreading, and the last sound one from going. Pure."""

from __future__ import annotations

from ..._common.wording import user_option_name
from ..state import replica_check
from ..state.observed import Observed
from ..state.replica_check import Answer, ReplicaCheck
from .gate import Gate

NAME = "replicas_equal"


def check_replicas_are_equal(check: ReplicaCheck, observed: Observed) -> Gate:
    """Return the gate that fails if a replica is damaged or suspect. It holds if that is unknown."""
    if not check.findings:
        return Gate(NAME, check.answer.value, Answer.EQUAL.value, True)
    sentence, repair = replica_check.describe_repair(check, observed)
    problem = replica_check.describe_findings(check, observed)
    remedy = f"Run again after the repair. {sentence} {repair.format_command()}"
    return Gate(NAME, check.answer.value, Answer.EQUAL.value, False, f"{problem}.", remedy=remedy, remedies=(repair,))


def check_sound_replica_remains(check: ReplicaCheck, observed: Observed, node_ids: tuple[int, ...]) -> Gate:
    """Return the gate that holds if every range of these nodes keeps its sound replicas, and has one elsewhere."""
    if not check.findings:
        return check_replicas_are_equal(check, observed)
    limit = "a sound one remains"
    tables = sorted({table for node in node_ids for table in check.risk_of(node).needed_for})
    if not tables:
        return Gate(NAME, limit, limit, True)
    pod = replica_check.find_pod_to_repair(check, observed)
    if pod or check.is_disputed:
        sentence, repair = replica_check.describe_repair(check, observed)
    else:
        sentence, repair = replica_check.describe_way_through_backup(check, tables)
    if pod:
        sentence = (
            f"A sound replica of {', '.join(tables[:3])} would be lost with this node, so {pod} comes first. {sentence}"
        )
    waiver = f"To replace it anyway, set {user_option_name('waive')}={NAME}."
    problem = replica_check.describe_findings(check, observed)
    return Gate(
        NAME,
        check.answer.value,
        limit,
        False,
        f"{problem}.",
        remedy=f"{waiver} {sentence} {repair.format_command()}",
        remedies=(repair,),
    )
