# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""All rights that Ansible's account needs, each with its reason. Pure.

The rights to write come from the steps (`permissions`). This file adds the rights to read and to wait. Both are used
for examples/rbac and by the module M(kaiwudb.kubernetes.kaiwudb_account).
"""

from __future__ import annotations

import typing as t
from dataclasses import dataclass

from ..._common.types import Object
from ..._kube.resources import KINDS
from ..run import missing_rights

API = "rbac.authorization.k8s.io/v1"
_OBJECT_VERBS = "get list create patch delete"
_ALL_VERBS = "get list watch create patch delete"


@dataclass(frozen=True)
class RequiredRights:
    """Rights of the account, and what they are for."""

    why: str  # one sentence
    resources: str  # plural names, if necessary with `/subresource`, separated by spaces
    verbs: str  # separated by spaces; those that steps need are added


@dataclass(frozen=True)
class Rule:
    """One rule of a Role."""

    why: str  # empty if it is the same as for the previous rule
    group: str
    resources: tuple[str, ...]
    verbs: tuple[str, ...]

    def to_manifest(self) -> dict[str, t.Any]:
        return {"apiGroups": [self.group], "resources": list(self.resources), "verbs": list(self.verbs)}


IN_NAMESPACE: tuple[RequiredRights, ...] = (
    RequiredRights(
        "The objects of a cluster, and its journal, a ConfigMap.",
        "statefulsets services serviceaccounts configmaps persistentvolumeclaims poddisruptionbudgets",
        _OBJECT_VERBS,
    ),
    RequiredRights(
        "Its pods: the run waits for them, and creates short-lived ones that make directories or pull an image.",
        "pods",
        "get list watch create delete",
    ),
    RequiredRights(
        "What the StatefulSet's controller leaves behind when a cluster is removed.", "controllerrevisions", "list"
    ),
    RequiredRights("The lock, which allows only one run at a time.", "leases", _ALL_VERBS),
    RequiredRights(
        "The Secret NAME-app, for applications, and the certificates of secure clusters. The run reads them by name, so it needs neither list nor watch.",
        "secrets",
        "get create patch delete",
    ),
    RequiredRights(
        "The database's own command line in the pods, and SQL through the API server. They need get, and since Kubernetes 1.35 create.",
        "pods/exec pods/portforward",
        "get create",
    ),
    RequiredRights("Why a pod does not start: its logs", "pods/log", "get"),
    RequiredRights("and its events.", "events", "list"),
    RequiredRights(
        "Optional: whether a quota has room for all pods of a cluster. Without this right a run only notices a full quota while it waits for pods.",
        "resourcequotas",
        "list",
    ),
    RequiredRights("Only for secure clusters: who can reach which port.", "networkpolicies", "get create patch delete"),
    RequiredRights("Only for security: cert_manager.", "issuers certificates", _OBJECT_VERBS),
    RequiredRights("Why cert-manager issues no certificate.", "certificaterequests", "list"),
    RequiredRights("Only for backup_schedule,", "cronjobs", _OBJECT_VERBS),
    RequiredRights(
        "and its first backup, which begins at once. Also for the workers of a large backup or restore.", "jobs", "list"
    ),
    RequiredRights("Only for monitoring: pod_monitor.", "podmonitors prometheusrules", _OBJECT_VERBS),
    RequiredRights("Optional: without it, upgrade_snapshot copies files.", "volumesnapshots", "get create delete"),
    RequiredRights("Only for the maintenance of a Kubernetes node.", "pods/eviction", "create"),
    RequiredRights(
        "Optional, also the list of jobs and cronjobs: before a run deletes a namespace that it created, "
        "it lists what else is in it. The namespace stays unless the account may also list all other kinds.",
        "deployments",
        "list",
    ),
)
CLUSTER_WIDE: tuple[RequiredRights, ...] = (
    RequiredRights("Local volumes.", "persistentvolumes", _OBJECT_VERBS),
    RequiredRights(
        "The Kubernetes nodes with their zones and taints. patch is only for maintenance, to cordon them.",
        "nodes",
        "get list",
    ),
    RequiredRights(
        "Whether a storage class can expand its volumes, and which one is the default for a new cluster.",
        "storageclasses",
        "get list",
    ),
    RequiredRights("Optional: whether upgrade_snapshot can use VolumeSnapshots.", "volumesnapshotclasses", "list"),
    RequiredRights("Only for create_namespace.", "namespaces", "get create delete"),
)


def build_role_rules(required: t.Sequence[RequiredRights]) -> list[Rule]:
    """Return the RBAC rules that grant these rights. Resources with the same API group and verbs share a rule."""
    step_rights = missing_rights.list_rights_of_all_steps()
    rules = []
    for rights in required:
        resources_by_group_and_verbs: dict[tuple[str, tuple[str, ...]], list[str]] = {}
        for resource in rights.resources.split():
            group = next(kind.group for kind in KINDS.values() if kind.plural == resource.partition("/")[0])
            wanted = {
                *rights.verbs.split(),
                *(verb for verb, name, api_group, _namespaced in step_rights if (name, api_group) == (resource, group)),
            }
            verbs = tuple(verb for verb in _ALL_VERBS.split() if verb in wanted)
            resources_by_group_and_verbs.setdefault((group, verbs), []).append(resource)
        for number, ((group, verbs), resources) in enumerate(resources_by_group_and_verbs.items()):
            rules.append(Rule("" if number else rights.why, group, tuple(resources), verbs))
    return rules


def build_account_with_roles(
    name: str, namespace: str, account_namespace: str | None = None
) -> tuple[list[Object], list[Object]]:
    """Return two lists: the ServiceAccount with its Role and RoleBinding, and its ClusterRole with its binding.

    The names of the cluster-wide objects contain the namespace, because accounts in two namespaces may have different
    rights. If the ServiceAccount is in another namespace (`account_namespace`), it is left out.
    """
    subject = {"kind": "ServiceAccount", "name": name, "namespace": account_namespace or namespace}
    metadata = {"name": name, "namespace": namespace}
    in_namespace, cluster_wide = (
        [rule.to_manifest() for rule in build_role_rules(each)] for each in (IN_NAMESPACE, CLUSTER_WIDE)
    )
    namespaced_objects = _build_role_and_binding("Role", metadata, in_namespace, subject)
    if account_namespace in (None, namespace):
        namespaced_objects.insert(0, {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata})
    return namespaced_objects, _build_role_and_binding(
        "ClusterRole", {"name": f"{namespace}.{name}"}, cluster_wide, subject
    )


def build_role_for_secrets(subject: Object, metadata: dict[str, str], secret_names: t.Iterable[str]) -> list[Object]:
    """Return a Role for exactly these Secrets, and its binding. Server-side apply can create one by its name."""
    rule = Rule("", "", ("secrets",), ("get", "create", "patch", "delete")).to_manifest()
    return _build_role_and_binding("Role", metadata, [{**rule, "resourceNames": sorted(secret_names)}], subject)


def _build_role_and_binding(
    kind: str, metadata: dict[str, str], rules: t.Sequence[Object], subject: Object
) -> list[Object]:
    common_fields = {"apiVersion": API, "metadata": metadata}
    reference = {"apiGroup": API.partition("/")[0], "kind": kind, "name": metadata["name"]}
    return [
        {**common_fields, "kind": kind, "rules": rules},
        {**common_fields, "kind": f"{kind}Binding", "roleRef": reference, "subjects": [subject]},
    ]
