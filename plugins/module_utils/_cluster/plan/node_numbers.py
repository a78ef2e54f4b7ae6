# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""A bare number in the option `node` is a pod's ordinal, but the user may have meant a node id. Pure."""

from __future__ import annotations

from ..._common.values import parse_integer
from ..._common.wording import user_option_name
from ..state.observed import Observed


def advise_on_node_id(observed: Observed, typed: str, *, accepts_id: bool) -> str:
    """Return how to choose the node whose id is the typed number; "" if there is none, or the number chooses it."""
    number = parse_integer(typed)
    row = next((row for row in observed.nodes or () if row.id == number), None)
    if row is None:
        return ""
    pod = observed.pod_of_database_node(row)
    if pod == observed.names.pod_name(row.id):
        return ""
    if not pod and not accepts_id:
        return f"Node id {row.id} has no pod."
    value = pod or f"id={row.id}"
    return f"For node id {row.id}, set {user_option_name('node')} to {value}."


def warn_of_ambiguous_number(observed: Observed, typed: str, pod: str, *, accepts_id: bool) -> list[str]:
    """Return a warning if the number that has chosen `pod` is also the id of another node."""
    advice = advise_on_node_id(observed, typed, accepts_id=accepts_id)
    if not advice:
        return []
    row = observed.database_node_of(pod)
    chosen = f"{pod} (node id {row.id})" if row else pod
    return [f"{user_option_name('node')}: {typed} is an ordinal, so it chooses pod {chosen}. {advice}"]
