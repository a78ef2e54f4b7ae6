# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Keeps a cluster from being open to the outside by accident. Pure."""

from __future__ import annotations

import typing as t
from ipaddress import ip_network

from ..._common.errors import InputError, Reason, Refusal
from ..._common.remedy import build_confirmation
from ..._common.wording import user_option_name
from ..spec.spec import Spec
from ..state.observed import Observed
from .step import ObjectStep, Step


def refuse_unenforced_sources(spec: Spec) -> None:
    """Raise InputError if nothing would keep out clients with other addresses than outside_sources."""
    if spec.outside_sources and spec.outside == "nodeport" and not (spec.is_secure and spec.network_policy):
        problem = "only the NetworkPolicy of a secure cluster can limit a node port, and this cluster has none"
        remedy = f"Set {user_option_name('outside')} to loadbalancer, or give [] to admit all addresses"
        raise InputError("outside_sources", f"{problem}. {remedy}")


def refuse_unconfirmed_opening(spec: Spec, observed: Observed, steps: t.Sequence[Step]) -> None:
    """Raise Refusal if a step opens an insecure cluster further than it was, and the user has not confirmed that.

    The public Service as a node port needs no confirmation, because inventories of all releases rely on it.
    """
    if spec.is_secure or spec.confirm == spec.name:
        return
    before = observed.options_in_force or {}
    admits_more = _admits_more_addresses(before.get("outside_sources"), spec.outside_sources)
    opened = {}
    if spec.outside != "none" and (spec.outside != before.get("outside") or admits_more):
        opened[f"Service/{spec.names.outside}"] = "outside"
    if spec.service_type == "LoadBalancer" and before.get("service_type") != "LoadBalancer":
        opened[f"Service/{spec.names.public}"] = "service_type"
    for step in steps:
        if isinstance(step, ObjectStep) and step.subject in opened:
            cause = f"{spec.name} is insecure. {_describe_opening(spec, opened[step.subject])}"
            remedy = (
                f"Set {user_option_name('security')} to generated first. To open it as it is, confirm with "
                f"{user_option_name('confirm')}={spec.name}."
            )
            raise Refusal(
                cause,
                Reason.INVALID_OPTION,
                remedy,
                remedies=[build_confirmation(spec.name)],
                option="confirm",
                resumable=False,
            )


def _admits_more_addresses(before: t.Sequence[str] | None, after: t.Sequence[str] | None) -> bool:
    """Return whether a new source range lies within no old one. Without ranges, all addresses are admitted."""
    if not before:
        return False
    old_ranges = [ip_network(text, strict=False) for text in before]

    def was_admitted(text: str) -> bool:
        new = ip_network(text, strict=False)
        return any(new[0] in old and new[-1] in old for old in old_ranges)

    return not after or not all(map(was_admitted, after))


def _describe_opening(spec: Spec, option: str) -> str:
    who = "everybody who reaches a Kubernetes node"
    if option == "outside" and spec.outside_sources:
        who = f"everybody in {user_option_name('outside_sources')}"
    elif spec.values[option].lower() == "loadbalancer":
        who = "everybody who reaches the load balancer, in many clouds the whole internet,"
    return f"With {user_option_name(option)}={spec.values[option]}, {who} is root without a password"


def warn_of_open_insecure_cluster(spec: Spec) -> list[str]:
    """Return a warning for each option that opens an insecure cluster to the outside."""
    closed = {"outside": "none", "service_type": "ClusterIP"}
    return [
        f"{spec.name} is insecure and open. {_describe_opening(spec, option)}. "
        f"Set {user_option_name('security')} to generated."
        for option, value in closed.items()
        if not spec.is_secure and spec.values[option] != value
    ]


def warn_of_hidden_client_addresses(spec: Spec) -> list[str]:
    """Return a warning if the NetworkPolicy judges outside clients by an address that it never sees."""
    has_policy = spec.is_secure and spec.network_policy and spec.sql_clients
    if not has_policy or spec.outside == "none" or spec.outside_sources:
        return []
    return [
        f"{spec.name}: clients outside Kubernetes arrive with the address of a Kubernetes node, so "
        f"{user_option_name('sql_clients')} admits all of them or none. Write their addresses into "
        f"{user_option_name('outside_sources')}."
    ]
