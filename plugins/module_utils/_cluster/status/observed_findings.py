# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds the problems and hints that need more than the result of `kaiwudb_cluster_info`, with their remedies. Pure."""

from __future__ import annotations

import typing as t

from ..._common.errors import TaskError
from ..._common.log import log_ignored_error
from ..._common.remedy import Remedy
from ..context.context import Context
from ..plan import single_replica
from ..plan.certificates import calculate_time_of_automatic_ca_switch, plan_certificates
from ..plan.volumes import claims
from ..run.result import list_standing_warnings
from ..spec.operation_names import OperationName
from ..state import other_database
from ..state.damaged_stores import is_majority_damaged
from ..state.engine_health import EngineHealth
from ..state.lost_majority import build_removal_before_rebuild, explain_lost_majority, list_remedies_for_lost_majority
from ..state.observed import Observed
from ..state.pods import describe_last_termination, has_crashed_again_lately, is_pod_ready
from ..state.way_back import build_replacement_of_store, list_remedies_for_down_pod, list_remedies_for_leaving_node
from .condition import State
from .finding import Finding, FindingKind

_NEW_CA_FIRST = "Give all applications the new ca.crt."


def list_observed_findings(ctx: Context, health: EngineHealth | None, damaged_pods: t.Sequence[str]) -> list[Finding]:
    """Return the problems and hints. `damaged_pods` are those that crash on their own files."""
    observed = ctx.observed
    return [
        *_find_other_database(observed),
        *(_find_damaged_stores(observed, health, damaged_pods) if damaged_pods else _find_lost_majority(observed)),
        *_find_repeated_crashes(observed),
        *_find_single_copy(observed),
        *_find_ca_replacement(ctx),
        *(_build_hint(FindingKind.VOLUME, text) for text in claims.list_terminating_volume_warnings(observed)),
        *(_build_hint(FindingKind.WARNING, text) for text in list_standing_warnings(ctx)),
    ]


def list_remedies_by_pod(observed: Observed, damaged_pods: t.Sequence[str]) -> dict[str, list[Remedy]]:
    """Return the remedies for each pod that is down or leaving. A damaged store is a finding of its own."""
    remedies = {}
    for pod in observed.expected_pods():
        node = observed.database_node_of(pod)
        if node is not None and node.is_decommissioning and node.is_live:
            remedies[pod] = list_remedies_for_leaving_node(observed, node)
        elif pod not in damaged_pods and not observed.is_serving(pod):
            remedies[pod] = list_remedies_for_down_pod(observed, pod)
    return remedies


def _build_hint(kind: FindingKind, text: str) -> Finding:
    return Finding(kind, State.HINT, facts={"text": text})


def _find_other_database(observed: Observed) -> t.Iterator[Finding]:
    if other_database.serves_other_database(observed):
        remedies = other_database.list_other_database_remedies(observed)
        yield Finding(FindingKind.OTHER_DATABASE, State.BAD, facts={"id": observed.served_id}, remedies=remedies)


def _find_damaged_stores(observed: Observed, health: EngineHealth | None, pods: t.Sequence[str]) -> t.Iterator[Finding]:
    if is_majority_damaged(observed, health, pods):
        removal = build_removal_before_rebuild(observed)
        yield Finding(FindingKind.MAJORITY_DAMAGED, State.BAD, about=", ".join(pods), remedies=[removal])
        return
    for pod in pods:
        replacement = build_replacement_of_store(observed, pod)
        yield Finding(FindingKind.STORE_DAMAGED, State.WARNING, about=pod, remedies=[replacement])


def _find_lost_majority(observed: Observed) -> t.Iterator[Finding]:
    why = explain_lost_majority(observed, causes_known=True)
    if not why:
        return
    remedies = list_remedies_for_lost_majority(observed)
    yield Finding(FindingKind.MAJORITY_LOST, State.BAD, facts={"why": why}, remedies=remedies)


def _find_repeated_crashes(observed: Observed) -> t.Iterator[Finding]:
    """Yield the pods that are ready between their crashes. A pod that is down is a finding of its own."""
    for name, pod in observed.pods.items():
        if is_pod_ready(pod) and has_crashed_again_lately(pod, observed.at.timestamp()):
            facts = {"why": describe_last_termination(pod)}
            bundle = Remedy("support_bundle")
            yield Finding(FindingKind.KEEPS_CRASHING, State.WARNING, about=name, facts=facts, remedies=[bundle])


def _find_single_copy(observed: Observed) -> t.Iterator[Finding]:
    if risks := single_replica.describe_risks_of_single_copy(observed):
        yield _build_hint(FindingKind.SINGLE_COPY, risks)


def _find_ca_replacement(ctx: Context) -> t.Iterator[Finding]:
    """Yield the phase of a replacement of the CA. In both phases, `finalize` locks out clients that lack the new CA."""
    if not ctx.spec.is_secure or ctx.observed.secret_denied:
        return
    try:
        steps = plan_certificates(ctx.spec, ctx.observed, {})
    except TaskError:  # the plan reports this error
        log_ignored_error()
        return
    waiting = {step.subject for step in steps if step.operation == OperationName.FINALIZE}
    finalize = Remedy("finalize", first=_NEW_CA_FIRST, is_decision=True)
    if "replace" in waiting:
        is_trusted = all(step.subject != "trust" for step in steps)
        day = f"{calculate_time_of_automatic_ca_switch(ctx.observed, is_new_ca_trusted=is_trusted):%Y-%m-%d}"
        remedies = [Remedy(first=_NEW_CA_FIRST), finalize]
        yield Finding(FindingKind.NEW_CA_WAITS, State.HINT, facts={"day": day}, remedies=remedies)
    elif "distrust" in waiting:
        yield Finding(FindingKind.OLD_CA_TRUSTED, State.HINT, remedies=[finalize])
