# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""REST paths of the Kubernetes objects that this collection uses. Pure: imports neither kubernetes nor Ansible.

The table replaces discovery requests, which take time, need a cache, and may not be allowed. All versions in it exist in
every Kubernetes since 1.28 (https://kubernetes.io/docs/reference/using-api/deprecation-guide/).
"""

from __future__ import annotations

from typing import NamedTuple
from urllib.parse import quote


class ObjectKind(NamedTuple):
    """A kind of object and its REST path."""

    prefix: str  # ``/api/v1`` or ``/apis/GROUP/VERSION``
    plural: str
    namespaced: bool = True

    @property
    def api_version(self) -> str:
        return self.prefix.removeprefix("/apis/").removeprefix("/api/")

    @property
    def group(self) -> str:
        return self.api_version.rpartition("/")[0]


KINDS: dict[str, ObjectKind] = {
    "Namespace": ObjectKind("/api/v1", "namespaces", False),
    "Node": ObjectKind("/api/v1", "nodes", False),
    "Pod": ObjectKind("/api/v1", "pods"),
    "Service": ObjectKind("/api/v1", "services"),
    "ServiceAccount": ObjectKind("/api/v1", "serviceaccounts"),
    "ConfigMap": ObjectKind("/api/v1", "configmaps"),
    "Secret": ObjectKind("/api/v1", "secrets"),
    "Event": ObjectKind("/api/v1", "events"),
    "ResourceQuota": ObjectKind("/api/v1", "resourcequotas"),
    "PersistentVolume": ObjectKind("/api/v1", "persistentvolumes", False),
    "PersistentVolumeClaim": ObjectKind("/api/v1", "persistentvolumeclaims"),
    "StatefulSet": ObjectKind("/apis/apps/v1", "statefulsets"),
    "ControllerRevision": ObjectKind("/apis/apps/v1", "controllerrevisions"),
    "Deployment": ObjectKind("/apis/apps/v1", "deployments"),
    "Job": ObjectKind("/apis/batch/v1", "jobs"),
    "CronJob": ObjectKind("/apis/batch/v1", "cronjobs"),
    "PodDisruptionBudget": ObjectKind("/apis/policy/v1", "poddisruptionbudgets"),
    "NetworkPolicy": ObjectKind("/apis/networking.k8s.io/v1", "networkpolicies"),
    "Lease": ObjectKind("/apis/coordination.k8s.io/v1", "leases"),
    "EndpointSlice": ObjectKind("/apis/discovery.k8s.io/v1", "endpointslices"),
    "StorageClass": ObjectKind("/apis/storage.k8s.io/v1", "storageclasses", False),
    # Only where the Prometheus Operator is installed.
    "PodMonitor": ObjectKind("/apis/monitoring.coreos.com/v1", "podmonitors"),
    "PrometheusRule": ObjectKind("/apis/monitoring.coreos.com/v1", "prometheusrules"),
    # Only where cert-manager is installed.
    "Issuer": ObjectKind("/apis/cert-manager.io/v1", "issuers"),
    "Certificate": ObjectKind("/apis/cert-manager.io/v1", "certificates"),
    "CertificateRequest": ObjectKind("/apis/cert-manager.io/v1", "certificaterequests"),
    # Only where the snapshot controller is installed.
    "VolumeSnapshot": ObjectKind("/apis/snapshot.storage.k8s.io/v1", "volumesnapshots"),
    "VolumeSnapshotClass": ObjectKind("/apis/snapshot.storage.k8s.io/v1", "volumesnapshotclasses", False),
    "Role": ObjectKind("/apis/rbac.authorization.k8s.io/v1", "roles"),
    "RoleBinding": ObjectKind("/apis/rbac.authorization.k8s.io/v1", "rolebindings"),
    "ClusterRole": ObjectKind("/apis/rbac.authorization.k8s.io/v1", "clusterroles", False),
    "ClusterRoleBinding": ObjectKind("/apis/rbac.authorization.k8s.io/v1", "clusterrolebindings", False),
    "SelfSubjectAccessReview": ObjectKind("/apis/authorization.k8s.io/v1", "selfsubjectaccessreviews", False),
}


def build_rest_path(
    kind: str, name: str | None = None, namespace: str | None = None, subresource: str | None = None
) -> str:
    """Return the REST path of an object. Without a name, return the path of all objects of that kind.

    Raise KeyError if the kind is not in the table, and ValueError if a namespaced object has no namespace.
    """
    entry = KINDS[kind]
    parts = [entry.prefix]
    if entry.namespaced and namespace:
        parts += ["namespaces", quote(namespace, safe="")]
    elif entry.namespaced and name:
        raise ValueError(f"{kind} {name} needs a namespace")
    parts.append(entry.plural)
    if name:
        parts.append(quote(name, safe=""))
    if subresource:
        parts.append(subresource)
    return "/".join(parts)
