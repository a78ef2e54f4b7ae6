# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Objects with which an administrator restricts a team's namespace: quota, limits, image policy, mutating webhook."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from tests.e2e.crowd.webhook import REGISTRY

Object = dict[str, Any]

# Enough for four pods with the webhook's containers, and for two short-lived pods.
_QUOTA = {
    "pods": "6",
    "requests.cpu": "2",
    "requests.memory": "3Gi",
    "limits.cpu": "12",
    "limits.memory": "8Gi",
    "persistentvolumeclaims": "4",
}
_LIMITS = {
    "type": "Container", "min": {"cpu": "20m", "memory": "64Mi"}, "max": {"cpu": "2", "memory": "2Gi"},
    "default": {"cpu": "200m", "memory": "128Mi"}, "defaultRequest": {"cpu": "20m", "memory": "64Mi"},
}  # fmt: skip
_IMAGES = (
    "(object.spec.containers + (has(object.spec.initContainers) ? object.spec.initContainers : []))"
    f".all(item, item.image.startsWith('{REGISTRY}'))"
)


def build_namespace_restrictions(namespace: str) -> list[Object]:
    """Return the quota and the limits."""
    return [
        {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "team", "namespace": namespace}, "spec": {"hard": _QUOTA}},
        {"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "team", "namespace": namespace}, "spec": {"limits": [_LIMITS]}},
    ]  # fmt: skip


def build_cluster_restrictions(namespace: str, webhook: Mapping[str, str], *, policies: bool) -> list[Object]:
    """Return the webhook and, if the API server supports policies (since Kubernetes 1.30), the image policy."""
    common = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": namespace}}
    only = {"matchLabels": {"kubernetes.io/metadata.name": namespace}}
    pods = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": ["CREATE"]}
    sets = {**pods, "apiGroups": ["apps"], "resources": ["statefulsets"], "operations": ["CREATE", "UPDATE"]}
    mesh = {
        "name": "mesh.crowd.test", "clientConfig": dict(webhook), "rules": [pods, sets], "namespaceSelector": only, "failurePolicy": "Ignore",
        "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 10,
    }  # fmt: skip
    found: list[Object] = [{**common, "kind": "MutatingWebhookConfiguration", "webhooks": [mesh]}]
    if policies:
        asked = {
            "failurePolicy": "Ignore", "matchConstraints": {"namespaceSelector": only, "resourceRules": [pods]},
            "validations": [{"expression": _IMAGES, "message": f"images come from {REGISTRY}"}],
        }  # fmt: skip
        bound = {"policyName": namespace, "validationActions": ["Deny"]}
        found.append({**common, "kind": "ValidatingAdmissionPolicy", "spec": asked})
        found.append({**common, "kind": "ValidatingAdmissionPolicyBinding", "spec": bound})
    return found
