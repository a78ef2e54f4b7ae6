# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Whether a ResourceQuota has room for pods. Pure."""

from __future__ import annotations

import re
import typing as t
from collections import defaultdict
from decimal import Decimal

from ..._common.quantities import format_bytes, parse_quantity
from ..._common.types import Object
from . import scheduling

# The API server's message about a pod that exceeds a quota (k8s.io/apiserver, plugin/resourcequota). It lists only the
# exceeded resources.
_EXCEEDED = re.compile(r"exceeded quota: .*requested: (\S+), used: (\S+), limited: (\S+)")
_POD_COUNTS = ("pods", "count/pods")  # resources that count pods, whatever these request


def has_quota_for_pods(refusal: str, new_pods: int, ended_pods: t.Collection[Object], pods_in_dry_run: int = 1) -> bool:
    """Return whether a ResourceQuota has room for new pods after others have ended. If this is not known, return True.

    Args:
        refusal: the message with which the API server refused a pod in a dry run.
        pods_in_dry_run: for how many pods together that pod requested resources.
    """
    match = _EXCEEDED.search(refusal)
    if not match:
        return True
    wanted, used, limited = (_parse_resource_amounts(text) for text in match.groups())
    for name in wanted.keys() & used.keys() & limited.keys():
        freed = sum(_quota_used_by(pod, name) for pod in ended_pods)
        added = new_pods * wanted[name] / (1 if name in _POD_COUNTS else pods_in_dry_run)
        if used[name] - freed + added > limited[name]:
            return False
    return True


def quota_needed_for_new_pods(pod_count: int, claims: t.Collection[Object]) -> dict[str, Decimal]:
    """Return the quota that new pods and claims need, by resource.

    The CPU and memory of containers are left out, because a dry run checks them.
    """
    needed = defaultdict(Decimal, dict.fromkeys(_POD_COUNTS, Decimal(pod_count)))
    for claim in claims:
        size = parse_quantity(claim["spec"]["resources"]["requests"]["storage"])
        counted = {"persistentvolumeclaims": Decimal(1), "requests.storage": size}
        if storage_class := claim["spec"].get("storageClassName"):
            counted |= {f"{storage_class}.storageclass.storage.k8s.io/{name}": counted[name] for name in counted}
        for name, amount in {**counted, "count/persistentvolumeclaims": Decimal(1)}.items():
            needed[name] += amount
    return needed


def quota_needed_for_larger_claims(
    claims: t.Iterable[Object], size: str, new_class: str | None = None
) -> dict[str, Decimal]:
    """Return the additional quota that existing claims need with this size, and in `new_class` if given, by resource."""
    needed: defaultdict[str, Decimal] = defaultdict(Decimal)
    for claim in claims:
        more = max(Decimal(0), parse_quantity(size) - parse_quantity(claim["spec"]["resources"]["requests"]["storage"]))
        needed["requests.storage"] += more
        storage_class = claim["spec"].get("storageClassName")
        if new_class not in (None, storage_class):
            needed[f"{new_class}.storageclass.storage.k8s.io/requests.storage"] += parse_quantity(size)
            needed[f"{new_class}.storageclass.storage.k8s.io/persistentvolumeclaims"] += 1
        elif storage_class:
            needed[f"{storage_class}.storageclass.storage.k8s.io/requests.storage"] += more
    return needed


def describe_exceeded_quota(quotas: t.Iterable[Object], needed: t.Mapping[str, Decimal]) -> str:
    """Return which ResourceQuota the needed resources would exceed, and why; "" if none.

    A quota with scopes is ignored, because it counts only some pods.
    """
    for item in quotas:
        if item["spec"].get("scopes") or item["spec"].get("scopeSelector"):
            continue
        hard, used = (item.get("status", {}).get(key) or {} for key in ("hard", "used"))
        for name, more in needed.items():
            if name in hard and parse_quantity(used.get(name, 0)) + more > parse_quantity(hard[name]):
                amount = format_bytes(float(more)) if name.endswith("storage") else more
                limit = f"quota {item['metadata']['name']} allows {name}={hard[name]}"
                return f"{limit}. In use: {used.get(name, 0)}, additionally needed: {amount}"
    return ""


def _parse_resource_amounts(text: str) -> dict[str, Decimal]:
    """Parse the amounts in the API server's message, such as `pods=1,requests.cpu=500m`."""
    return {name: parse_quantity(amount) for name, _equals, amount in (item.partition("=") for item in text.split(","))}


def _quota_used_by(pod: Object, name: str) -> Decimal:
    """Return how much a pod uses of the quota for a resource, such as `limits.memory`, `requests.cpu` or `pods`."""
    if name in _POD_COUNTS:
        return Decimal(1)
    if name.startswith("limits."):
        return scheduling.resource_limits(pod).get(name.removeprefix("limits."), Decimal(0))
    return scheduling.requested_resources(pod).get(name.removeprefix("requests."), Decimal(0))
