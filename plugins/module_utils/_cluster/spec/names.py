# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Defines the names, labels and annotations of all objects that the collection creates."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass

# pylint: disable-next=useless-import-alias
from ..._common.store_files import CLAIM_TEMPLATE_NAME as CLAIM_TEMPLATE_NAME  # other files import it from here
from ..._common.types import Object
from ..._kube.resources import KINDS

MANAGER = "kaiwudb.kubernetes"
APP = "app.kubernetes.io/name"
INSTANCE = "app.kubernetes.io/instance"
MANAGED_BY = "app.kubernetes.io/managed-by"
COMPONENT = "app.kubernetes.io/component"
NAMESPACE = f"{MANAGER}/namespace"  # on cluster-scoped objects: clusters in two namespaces may have the same name
# On the StatefulSet and on local volumes: the options that stay if a run does not give them.
OPTIONS = f"{MANAGER}/options"
PAUSED = f"{MANAGER}/paused"  # on the StatefulSet of a paused cluster: since when and by whom
STOPPED = f"{MANAGER}/stopped"  # on the StatefulSet of a stopped cluster: its number of nodes, since when and by whom; on its suspended CronJob
CLOSED = f"{MANAGER}/closed"  # in the selector of a Service: no pod has this label, so no client gets through
RESTART = f"{MANAGER}/restart-id"  # on pods: the value of option `restart_id`
REMINDER = f"{MANAGER}/reminder"  # on the StatefulSet, for a moment: makes its controller look at it again
ADOPTED = f"{MANAGER}/adopted"  # on adopted pods: selected by Services whose former label got another value
FORMER = f"{MANAGER}/former-revision"  # on the StatefulSet of adopted pods: their former revision, whose template only has other labels
MADE_FOR = f"{MANAGER}/made-for"  # on a namespace that the collection created: the cluster with which it is deleted
AT_WORK = f"{MANAGER}/at-work"  # on the lock's Lease: what the run that holds it is doing
RUN = f"{MANAGER}/run"  # on helper pods: the run that created them
CLUSTER_ID = f"{MANAGER}/cluster-id"  # on claims and volumes, because they outlive the journal
LAST_RELEASE = f"{MANAGER}/last-release"  # on a local volume, or else a claim: the release that last ran on it
STORE_IDENTITY = f"{MANAGER}/fingerprint"  # on claims and volumes: whose data they have (cluster, node, store, time)
STORE = f"{MANAGER}/store"  # the same in the format of earlier releases, which only had the node
RETIRED = f"{MANAGER}/retired"  # on volumes and claims: when their node left; no other node may use their data
OPENS = f"{MANAGER}/opens"  # on Secrets of declared users: namespace and name of the cluster for which they are
BACKUP = f"{MANAGER}/backup"  # on the Lease of the newest backup: the location of the backup
PROVED = f"{MANAGER}/proved"  # on the same Lease: when a restore last proved that a backup is usable
PROGRAM = f"{MANAGER}/program"  # on the CronJob for backups: the version of the program in its pods
IDENTITY = (
    f"{MANAGER}/identity"  # on Lease and CronJob: the fingerprint of the certificates and passwords in the backup
)
EXCERPT = f"{MANAGER}/excerpt"  # on Lease and CronJob, if not all is backed up: the number of databases or tables
WIPING = f"{MANAGER}/wiping"  # on claims: since when their data is being erased; database pods must not use them
ARCHIVED = f"{MANAGER}/archived"  # on volumes of a storage class: since when they are archived, without a claim
CORDONED = f"{MANAGER}/cordoned"  # on Kubernetes nodes that the collection cordoned: since when and by whom; it never uncordons others
CERTIFIED = f"{MANAGER}/certificates"  # on pods: the certificates that they should load; a change makes the kubelet update their files at once
LOCALITY = f"{MANAGER}/locality"  # on pods that wait for their zone; it makes the kubelet update their files at once
ZONE_LABEL = "topology.kubernetes.io/zone"  # on Kubernetes nodes
NODE = f"{MANAGER}/node"  # on volumes: the name of the Kubernetes node, if its hostname label is different
CONTAINER = "kaiwudb"
# On all new objects. Argo CD up to 2.14 uses the label INSTANCE for its applications. Without these annotations, it
# would delete the objects of a cluster that has the same name as an application.
KEPT_BY_ARGO = {
    "argocd.argoproj.io/compare-options": "IgnoreExtraneous",
    "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
}


Manifest = dict[str, t.Any]


def drop_empty_fields(**fields: t.Any) -> Manifest:
    """Return the fields that are not empty, for use in a manifest."""
    return {name: value for name, value in fields.items() if value}


class _ObjectName:
    """The name of one object: the cluster's name with an ending."""

    def __init__(self, ending: str) -> None:
        self.ending = ending

    def __get__(self, names: Names, _owner: type[Names]) -> str:
        return names.name + self.ending


@dataclass(frozen=True)
class Names:
    """The names, labels and selectors of a cluster's objects."""

    name: str
    namespace: str
    domain: str = "cluster.local"

    public = _ObjectName("-public")  # the Service for applications
    ui = _ObjectName("-ui")  # the Service that opens a node port for the HTTP port
    outside = _ObjectName("-outside")  # the Service that opens SQL to clients outside Kubernetes
    budget = _ObjectName("-budget")
    journal = _ObjectName("-journal")
    rebuild = _ObjectName("-rebuild")  # the ConfigMap that records how far playbook rebuild has come
    lock = _ObjectName("-lock")
    topology = _ObjectName("-topology")  # the ConfigMap that tells each pod the zone of its volume
    dashboard = _ObjectName("-dashboard")
    app = _ObjectName("-app")  # the Secret with which applications connect to the database
    users = _ObjectName("-users")  # the Secret with the passwords that the collection generated for declared users
    certificates = _ObjectName("-certificates")  # the Secret with the certificates of the nodes and of root
    ca = _ObjectName("-ca")  # the Secret with the CA's key, unless the user keeps it elsewhere
    node = _ObjectName("-node")  # the Certificate of the nodes, if cert-manager issues it
    root = _ObjectName("-root")  # the Certificate of root, if cert-manager issues it
    backup = _ObjectName("-kaiwudb-backup")  # the Lease that records the last backup, and when the next one is due
    scheduled_backups = _ObjectName("-backups")  # the CronJob for backups, its ServiceAccount, and its pods' Secret
    workers = _ObjectName("-workers")  # the Job that moves time series, and the ConfigMap that owns all its objects

    @property
    def labels(self) -> dict[str, str]:
        """The labels of every object of the cluster."""
        return {APP: "kaiwudb", INSTANCE: self.name, MANAGED_BY: MANAGER}

    @property
    def selector(self) -> dict[str, str]:
        """The selector for all objects of the cluster."""
        return {APP: "kaiwudb", INSTANCE: self.name}

    @property
    def client_services(self) -> tuple[str, ...]:
        return self.public, self.outside, self.ui

    @property
    def pod_selector(self) -> dict[str, str]:
        """The selector for database pods. Helper pods do not match it."""
        return {**self.selector, COMPONENT: "database"}

    @property
    def backup_selector(self) -> dict[str, str]:
        """The selector for the pods of scheduled backups."""
        return {**self.selector, COMPONENT: "backup"}

    @property
    def worker_selector(self) -> dict[str, str]:
        """The selector for the pods that load time series from a backup."""
        return {**self.selector, COMPONENT: "worker"}

    @property
    def volume_selector(self) -> dict[str, str]:
        """The selector for the cluster's local PersistentVolumes, which belong to no namespace."""
        return {**self.selector, NAMESPACE: self.namespace}

    def build_manifest(
        self, kind: str, name: str, *, annotations: t.Mapping[str, t.Any] | None = None, **body: t.Any
    ) -> Manifest:
        """Return the manifest of an object of the cluster. `body` has its other fields, such as `spec` or `data`."""
        all_annotations = {**KEPT_BY_ARGO, **(annotations or {})}
        metadata = {"name": name, "namespace": self.namespace, "labels": self.labels, "annotations": all_annotations}
        return {"apiVersion": KINDS[kind].api_version, "kind": kind, "metadata": metadata, **body}

    def program_configmap_names(self, archive_name: str, user: str = "") -> list[str]:
        """Return the names of the eight ConfigMaps that can hold pieces of an archive; by default for backups."""
        first = f"{user or self.scheduled_backups}-{archive_name}"
        return [first, *(f"{first}-{number}" for number in range(2, 9))]

    def pod_name(self, ordinal: int) -> str:
        return f"{self.name}-{ordinal}"

    def claim_name(self, ordinal: int) -> str:
        return f"{CLAIM_TEMPLATE_NAME}-{self.name}-{ordinal}"

    def volume_name(self, ordinal: int) -> str:
        """Return the name of a pod's local PersistentVolume. The dot after the namespace makes the name unambiguous."""
        return f"{self.namespace}.{self.name}-{ordinal}"

    def probe_name(self, ordinal: int) -> str:
        """Return the name of the temporary claim or VolumeSnapshot with which a run tries the storage."""
        return f"{self.claim_name(ordinal)}.probe"

    @property
    def probe_instance(self) -> str:
        """The instance label of probes. It differs from the cluster's, so that nothing takes them for stores."""
        return f"{self.name}.probe"

    def volume_preparer_pod_name(self, ordinal: int) -> str:
        """Return the name of the helper pod that prepares a volume. The dot avoids collisions with database pods."""
        return f"{self.name}.volume-{ordinal}"

    def image_puller_pod_name(self, ordinal: int) -> str:
        """Return the name of the helper pod that pulls a new image on the Kubernetes node of this database pod."""
        return f"{self.name}.pull-{ordinal}"

    def service_dns_name(self, name: str) -> str:
        """Return the fully qualified DNS name of a Service."""
        return f"{name}.{self.namespace}.svc.{self.domain}"

    def pod_dns_name(self, ordinal: int) -> str:
        """Return the fully qualified DNS name of a pod, which its database node tells the other nodes."""
        return f"{self.pod_name(ordinal)}.{self.service_dns_name(self.name)}"

    def pod_address(self, ordinal: int, port: int) -> str:
        return f"{self.pod_dns_name(ordinal)}:{port}"


def ordinal_in_name(name: str) -> int | None:
    """Return the ordinal at the end of the name of a pod, claim or volume; None if there is none."""
    tail = name.rpartition("-")[2]
    return int(tail) if tail.isdigit() else None


def without_argo_annotations(obj: Object) -> Manifest:
    """Return a copy of the object without the annotations for Argo CD, which only new objects get."""
    annotations = {key: value for key, value in annotations_of(obj).items() if key not in KEPT_BY_ARGO}
    return {**obj, "metadata": {**obj["metadata"], "annotations": annotations}}


def annotations_of(obj: Object | None) -> t.Mapping[str, str]:
    """Return the annotations of an object; {} if there is no object."""
    annotations: t.Mapping[str, str] = (obj or {}).get("metadata", {}).get("annotations") or {}
    return annotations


def has_cluster_labels(obj: Object, names: Names) -> bool:
    labels = obj["metadata"].get("labels") or {}
    return all(labels.get(key) == value for key, value in names.labels.items())
