# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Kubernetes' rules for which node can run a pod, applied to pods that do not exist yet. Pure.

In this module, `pod` is a pod or the pod template of a StatefulSet, with all options applied. Source:
https://kubernetes.io/docs/concepts/scheduling-eviction/assign-pod-node/ and related pages
"""

from __future__ import annotations

import typing as t
from collections import Counter
from dataclasses import dataclass
from decimal import Decimal

from ..._common.log import log_ignored_error, suppress
from ..._common.quantities import format_bytes, parse_quantity
from ..._common.types import Object
from .pods import find_condition

HOSTNAME_LABEL = "kubernetes.io/hostname"
CORDON_TAINT = "node.kubernetes.io/unschedulable"  # the taint of a cordoned node

ResourceAmounts = t.Mapping[str, Decimal]


# Reasons that other modules compare with.
CORDONED = "is cordoned"
NOT_READY = "is not ready"
GONE = "does not exist any more"


class Tainted(str):
    """The obstacle of a taint: a clause like the other obstacles, which also has the taint's key."""

    key: str

    @classmethod
    def by(cls, taint: Object) -> Tainted:
        obstacle = cls(f"has the taint {taint['key']}:{taint['effect']}")
        obstacle.key = taint["key"]
        return obstacle


def find_scheduling_obstacle(node: Object, pod: Object, used_resources: ResourceAmounts | None = None) -> str | None:
    """Return why the scheduler would not put a pod on this Kubernetes node now; None if it would.

    `used_resources` is what other pods on this node request. For anti-affinity and spread see `SpreadRules`.
    """
    labels = node["metadata"].get("labels") or {}
    if node["spec"].get("unschedulable") and not tolerates_cordon(pod):
        return CORDONED
    if not is_kube_node_ready(node):
        return NOT_READY
    for taint in node["spec"].get("taints") or ():
        if taint["effect"] in ("NoSchedule", "NoExecute") and not _is_taint_tolerated(taint, pod):
            return Tainted.by(taint)
    for key, value in (_spec_of(pod).get("nodeSelector") or {}).items():
        if labels.get(key) != value:
            return f"lacks the label {key}={value}"
    terms = (_required_affinity_rules(pod, "nodeAffinity") or {}).get("nodeSelectorTerms")
    if terms and not _matches_any_term(node, terms):
        return f"is not allowed by the pods' nodeAffinity ({_format_selector_terms(terms)})"
    return _explain_resource_shortage(node, requested_resources(pod), used_resources or {})


def tolerates_cordon(pod: Object) -> bool:
    """Return whether a pod can also be scheduled to cordoned nodes."""
    return _is_taint_tolerated({"key": CORDON_TAINT, "effect": "NoSchedule"}, pod)


def is_kube_node_ready(node: Object) -> bool:
    return bool(find_condition(node, "Ready").get("status") == "True")


def can_use_volume(node: Object, volume: Object) -> bool:
    """Return whether a pod on this Kubernetes node can use the PersistentVolume."""
    terms = ((volume["spec"].get("nodeAffinity") or {}).get("required") or {}).get("nodeSelectorTerms")
    return not terms or _matches_any_term(node, terms)


def requested_resources(pod: Object) -> dict[str, Decimal]:
    """Return the resources that a pod requests, including the overhead of its runtime class."""
    # If a resource has only a limit, the API server uses that as the request.
    return _combine_resource_amounts(sum, _total_container_resources(pod, "limits", "requests"), _runtime_overhead(pod))


def resource_limits(pod: Object) -> dict[str, Decimal]:
    """Return the resource limits of a pod, including the overhead of its runtime class where there is a limit."""
    overhead = _runtime_overhead(pod)
    return {
        name: amount + overhead.get(name, Decimal(0))
        for name, amount in _total_container_resources(pod, "limits").items()
    }


def _combine_resource_amounts(
    combine: t.Callable[[t.Iterable[Decimal]], t.Any], *amounts: ResourceAmounts
) -> dict[str, Decimal]:
    """Combine the amounts of each resource with `combine`, which is the function `sum` or `max`."""
    names = dict.fromkeys(name for each in amounts for name in each)
    return {name: combine(each.get(name, Decimal(0)) for each in amounts) for name in names}


def _total_container_resources(pod: Object, *sections: str) -> dict[str, Decimal]:
    """Return the sum of the containers' resources, or the largest amount of an init container if it is higher.

    `sections` are `limits`, `requests` or both. A later section overrides an earlier one.
    """

    def resources_of(container: Object) -> ResourceAmounts:
        resources = container.get("resources") or {}
        return _parse_quantities(
            {name: value for key in sections for name, value in (resources.get(key) or {}).items()}
        )

    init_containers = _spec_of(pod).get("initContainers") or ()
    sidecars = [item for item in init_containers if item.get("restartPolicy") == "Always"]
    together = _combine_resource_amounts(sum, *map(resources_of, [*(_spec_of(pod).get("containers") or ()), *sidecars]))
    return _combine_resource_amounts(max, together, *map(resources_of, init_containers))


def _runtime_overhead(pod: Object) -> ResourceAmounts:
    """Return what the pod's runtime class needs in addition to the containers, for example for a sandbox."""
    return _parse_quantities(_spec_of(pod).get("overhead") or {})


def requests_by_kube_node(pods: t.Iterable[Object]) -> dict[str, dict[str, Decimal]]:
    """Return the resources that the pods on each Kubernetes node request together. Pods that have ended do not count."""
    by_node: dict[str, list[ResourceAmounts]] = {}
    for pod in pods:
        node_name = pod["spec"].get("nodeName")
        if node_name and pod.get("status", {}).get("phase") not in ("Succeeded", "Failed"):
            by_node.setdefault(node_name, []).append(requested_resources(pod))
    return {node_name: _combine_resource_amounts(sum, *amounts) for node_name, amounts in by_node.items()}


def copy_injected_tolerations(template: Object, pod: Object, former_template: Object) -> Object:
    """Return `template` plus the tolerations that admission webhooks added to `pod`, which they will add again.

    `former_template` is the template from which `pod` was created.
    """
    own = former_template["spec"].get("tolerations") or ()
    injected = [item for item in _spec_of(pod).get("tolerations") or () if item not in own]
    spec = template["spec"]
    return {**template, "spec": {**spec, "tolerations": [*(spec.get("tolerations") or ()), *injected]}}


def _parse_quantities(quantities: t.Mapping[str, t.Any]) -> ResourceAmounts:
    """Parse the quantity of each resource, such as `2Gi`. Leave out invalid ones."""
    amounts = {}
    for name, quantity in quantities.items():
        with suppress(ValueError):
            amounts[name] = parse_quantity(quantity)
    return amounts


def _explain_resource_shortage(node: Object, requested: ResourceAmounts, used_resources: ResourceAmounts) -> str | None:
    """Return a text that says which resource the Kubernetes node has too little of; None if it has enough of all."""
    allocatable = node.get("status", {}).get("allocatable")
    if not allocatable:
        return None
    for name, amount in requested.items():
        total, used = parse_quantity(allocatable.get(name, 0)), used_resources.get(name, Decimal(0))
        if amount and amount > total - used:
            total_text, used_text, wanted_text = (_format_resource_amount(name, each) for each in (total, used, amount))
            others = f" (other pods request {used_text})" if amount <= total else ""
            return f"has {total_text} {name} for pods{others}, but this pod requests {wanted_text}"
    return None


def _format_resource_amount(name: str, amount: Decimal) -> str:
    return format_bytes(float(amount)) if name != "cpu" and amount >= 1024 else f"{amount.normalize():f}"


def _spec_of(pod: Object) -> Object:
    """Return the spec of a pod; {} if option `pod_overrides` has removed it."""
    return pod.get("spec") or {}


def _required_affinity_rules(pod: Object, kind: str) -> t.Any:
    """Return the required rules of the pod's affinity of this kind, such as `podAntiAffinity`; None if it has none."""
    return ((_spec_of(pod).get("affinity") or {}).get(kind) or {}).get("requiredDuringSchedulingIgnoredDuringExecution")


def _is_taint_tolerated(taint: Object, pod: Object) -> bool:
    return any(
        item.get("effect") in (None, "", taint["effect"])
        and item.get("key") in (None, "", taint["key"])
        and (
            item.get("operator", "Equal") == "Exists"
            or (item.get("key") == taint["key"] and (item.get("value") or "") == (taint.get("value") or ""))
        )
        for item in _spec_of(pod).get("tolerations") or ()
    )


# ---- expressions in selectors and affinities


def _matches_any_term(node: Object, terms: t.Iterable[Object]) -> bool:
    """Return whether a Kubernetes node matches one of the terms of a node selector. An empty term matches no node."""
    labels, fields = node["metadata"].get("labels") or {}, {"metadata.name": node["metadata"]["name"]}
    for term in terms:
        matches = [_matches_expression(item, labels) for item in term.get("matchExpressions") or ()]
        matches += [_matches_expression(item, fields) for item in term.get("matchFields") or ()]
        if matches and all(matches):
            return True
    return False


def _matches_expression(expression: Object, values: t.Mapping[str, str]) -> bool:
    """Return whether labels or fields (`values`) match one expression of a selector, such as `pool In db`."""
    value, wanted = values.get(expression["key"]), list(expression.get("values") or ())
    operator = expression["operator"]
    if operator in ("In", "NotIn"):
        return (value in wanted) is (operator == "In")
    if operator in ("Exists", "DoesNotExist"):
        return (value is not None) is (operator == "Exists")
    try:  # Gt and Lt compare whole numbers
        number, limit = int(value or ""), int(wanted[0])
    except (ValueError, IndexError):
        log_ignored_error()
        return False
    return number > limit if operator == "Gt" else number < limit


def _format_selector_terms(terms: t.Iterable[Object]) -> str:

    def format_expression(rule: Object) -> str:
        return " ".join(filter(None, (rule["key"], rule["operator"], ",".join(rule.get("values") or ()))))

    rules_by_term = ((*(term.get("matchExpressions") or ()), *(term.get("matchFields") or ())) for term in terms)
    return " or ".join(" and ".join(map(format_expression, rules)) for rules in rules_by_term)


def matches_selector(selector: Object | None, labels: t.Mapping[str, str]) -> bool:
    """Return whether the labels match the selector. An empty selector matches all labels, None matches none."""
    if selector is None:
        return False
    same = all(labels.get(key) == value for key, value in (selector.get("matchLabels") or {}).items())
    return same and all(_matches_expression(item, labels) for item in selector.get("matchExpressions") or ())


# ---- distribution of a cluster's pods


@dataclass(frozen=True)
class SpreadRules:
    """The rules by which pods of one template must be spread over Kubernetes nodes."""

    exclusive_labels: tuple[str, ...]  # node labels: only one pod may run on nodes with the same value
    max_skews: tuple[tuple[str, int], ...]  # node label: by how much the numbers of pods for its values may differ

    @classmethod
    def from_pod(cls, pod: Object) -> SpreadRules:
        """Return the required anti-affinity and topology spread rules of a pod that apply to pods with its own labels."""
        labels = (pod.get("metadata") or {}).get("labels") or {}
        terms = _required_affinity_rules(pod, "podAntiAffinity") or ()
        constraints = _spec_of(pod).get("topologySpreadConstraints") or ()
        strict = [item for item in constraints if item.get("whenUnsatisfiable", "DoNotSchedule") == "DoNotSchedule"]

        def selects_own_pods(rule: Object) -> bool:
            return matches_selector(rule.get("labelSelector"), labels)

        return cls(
            tuple(item["topologyKey"] for item in filter(selects_own_pods, terms)),
            tuple((item["topologyKey"], int(item.get("maxSkew", 1))) for item in filter(selects_own_pods, strict)),
        )

    def find_unusable_nodes(
        self, nodes_with_pods: t.Sequence[str], candidates: t.Sequence[str], nodes: t.Mapping[str, Object]
    ) -> dict[str, str]:
        """Return the `candidates` on which these rules allow no further pod, each with the reason.

        `nodes_with_pods` has the Kubernetes node of each existing pod. `nodes` has all Kubernetes nodes by name.
        It is empty if they may not be listed; then only the rules about host names are applied.
        """

        def label_value(node: str, key: str) -> str | None:
            label = (nodes.get(node, {}).get("metadata", {}).get("labels") or {}).get(key)
            return node if label is None and key == HOSTNAME_LABEL else label

        reasons: dict[str, str] = {}
        for key in self.exclusive_labels:
            occupied = {label_value(node, key) for node in nodes_with_pods} - {None}
            why = "already has a pod of this cluster"
            why = why if key == HOSTNAME_LABEL else f"has the same {key} as a Kubernetes node that {why}"
            reasons.update({node: why for node in candidates if label_value(node, key) in occupied})
        if not nodes:
            return reasons
        for key, max_skew in self.max_skews:
            counts = Counter(label_value(node, key) for node in nodes_with_pods)
            least = min(
                (counts[label] for node in candidates if (label := label_value(node, key)) is not None), default=0
            )
            for node in candidates:
                label = label_value(node, key)
                if label is None:
                    reasons[node] = f"lacks the label {key}, by which the pods are spread"
                elif counts[label] + 1 - least > max_skew:
                    reasons[node] = f"would have more pods in its {key} than the pods' topologySpreadConstraints allow"
        return reasons
