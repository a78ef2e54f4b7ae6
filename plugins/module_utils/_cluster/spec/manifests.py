# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Renders the Kubernetes objects of a cluster from its Spec. Pod template and volumes have files of their own. Pure."""

from __future__ import annotations

import json
import typing as t
from dataclasses import replace

from ..._common.times import format_lease_time
from ..._common.types import Object
from ..._engine.profiles import Profile
from ..._kube import secrets
from . import backup_schedule, cert_manager, certificates, monitoring, pod_template
from .alerts import build_alert_rules
from .connection_secret import AppConnection
from .dashboard import format_dashboard_json
from .names import (
    BACKUP,
    CLAIM_TEMPLATE_NAME,
    EXCERPT,
    IDENTITY,
    KEPT_BY_ARGO,
    MADE_FOR,
    OPTIONS,
    Manifest,
    Names,
    drop_empty_fields,
)
from .ports import list_ports_between_nodes, numbers_by_port_name
from .spec import Spec


def build_namespace(cluster: Spec | Names) -> Manifest:
    metadata = {"name": cluster.namespace, "annotations": {MADE_FOR: cluster.name}}
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}


def build_cluster_objects(spec: Spec, profile: Profile) -> list[Manifest]:
    """Return the cluster's Services, disruption budget, Secret and so on, but not its StatefulSet and volumes."""
    names, cert_manager_objects = spec.names, cert_manager.build_cert_manager_objects(spec)
    budget = {
        "maxUnavailable": 1,
        "selector": {"matchLabels": names.pod_selector},
        # Always allow the eviction of pods that are not ready. Otherwise two of them would block the draining of a
        # Kubernetes node.
        "unhealthyPodEvictionPolicy": "AlwaysAllow",
    }
    return [
        names.build_manifest("ServiceAccount", names.name, automountServiceAccountToken=False),
        *_build_services(spec, profile),
        names.build_manifest("PodDisruptionBudget", names.budget, spec=budget),
        *([_build_network_policy(spec, profile)] if spec.is_secure and spec.network_policy else []),
        # The Secret of a secure cluster has a password, so it is created later, together with the database user.
        *([] if spec.is_secure else [build_connection_secret(spec)]),
        *(names.build_manifest(kind, name, spec=body) for kind, name, body in cert_manager_objects),
        *_build_monitoring_objects(spec),
        *backup_schedule.build_backup_objects(spec),
    ]


def find_service_port(service: Object, name: str) -> Object:
    """Return the collection's port `sql` or `http` of a live Service, to which others may have added ports."""
    ports: list[Object] = service["spec"].get("ports") or [{}]
    return next((port for port in ports if port.get("name") == name), ports[0])


def _build_service_port(name: str, port: int, node_port: int | None = None) -> Manifest:
    # targetPort is a number, because the containers of adopted clusters may have other port names.
    return {"name": name, "port": port, "targetPort": port, "protocol": "TCP", **drop_empty_fields(nodePort=node_port)}


def _build_services(spec: Spec, profile: Profile) -> list[Manifest]:
    """Return the Services for the database nodes, for applications, for the UI, and for clients outside Kubernetes."""
    names = spec.names
    all_ports = [
        _build_service_port(name, number) for name, number in numbers_by_port_name(spec.values, profile).items()
    ]
    http = _build_service_port("http", spec.http_port)

    def build_service(name: str, *ports: Manifest, annotations: t.Any = None, **other_fields: t.Any) -> Manifest:
        body = {"selector": names.pod_selector, "ports": list(ports), **other_fields}
        return names.build_manifest("Service", name, annotations=annotations, spec=body)

    # The annotations are on the Service, because a change of the pods' annotations would restart them. Without a
    # scheme, Prometheus uses http.
    annotation_values = ("true", str(spec.http_port), monitoring.PATH, *(["https"] if spec.is_secure else []))
    scrape = (
        dict(zip(monitoring.ANNOTATIONS, annotation_values, strict=False)) if spec.monitoring == "annotations" else None
    )
    # Nodes must find each other before they are ready, because they only become ready after the initialisation.
    headless = {"clusterIP": "None", "publishNotReadyAddresses": True}
    public_sql = _build_service_port("sql", spec.sql_port, spec.sql_node_port)
    ui = build_service(names.ui, _build_service_port("http", spec.http_port, spec.ui_node_port), type="NodePort")
    services = [
        build_service(names.name, *all_ports, annotations=scrape, **headless),
        build_service(names.public, public_sql, http, annotations=spec.service_annotations, type=spec.service_type),
        *([ui] if spec.ui == "nodeport" else []),
        *([_build_outside_service(spec)] if spec.outside != "none" else []),
    ]
    for service in services:
        service["metadata"]["labels"] = {**(spec.service_labels or {}), **names.labels}
    return services


def _build_outside_service(spec: Spec) -> Manifest:
    """Return the Service through which clients outside Kubernetes reach SQL."""
    names, is_load_balancer = spec.names, spec.outside == "loadbalancer"
    port = _build_service_port("sql", spec.sql_port, None if is_load_balancer else spec.outside_port)
    if is_load_balancer and spec.outside_port:
        port["port"] = spec.outside_port
    body = {"selector": names.pod_selector, "ports": [port], "type": "LoadBalancer" if is_load_balancer else "NodePort"}
    if spec.outside_sources:
        body["externalTrafficPolicy"] = "Local"  # otherwise pods see the address of a Kubernetes node
        if is_load_balancer:
            body["loadBalancerSourceRanges"] = list(spec.outside_sources)
    return names.build_manifest("Service", names.outside, annotations=spec.outside_annotations, spec=body)


def _list_sql_clients(spec: Spec) -> list[Manifest]:
    """Return the peers that the NetworkPolicy admits to the SQL port; [] for everybody."""
    devices = [{"ipBlock": {"cidr": network}} for network in spec.outside_sources if spec.outside != "none"]
    if spec.sql_clients:
        backups = [{"podSelector": {"matchLabels": spec.names.backup_selector}}] if spec.backup_schedule else []
        return [*spec.sql_clients, *backups, *devices]
    if devices and spec.outside == "nodeport":  # a load balancer refuses others itself, and may hide their addresses
        return [{"namespaceSelector": {}}, *devices]
    return []


def _build_network_policy(spec: Spec, profile: Profile) -> Manifest:
    """Return the NetworkPolicy that says who can reach which port.

    Only database nodes can reach the brpc port, because its traffic is not encrypted and needs no login. The HTTP port
    is closed unless an option opens it, because over plain HTTP the database's REST interface mixes up its users.
    """
    names = spec.names

    def build_ingress_rule(clients: t.Sequence[t.Any] | None, *ports: int) -> Manifest:
        return {
            **drop_empty_fields(**{"from": clients}),
            "ports": [{"port": number, "protocol": "TCP"} for number in ports],
        }

    nodes = [{"podSelector": {"matchLabels": names.pod_selector}}]
    http = [*(spec.http_clients or ()), *(_PROMETHEUS if spec.monitoring != "none" else ())]
    rules = [
        build_ingress_rule(nodes, *list_ports_between_nodes(spec.values, profile)),
        build_ingress_rule(_list_sql_clients(spec), spec.sql_port),
        # Probes need no rule: a kubelet can always reach the pods on its own node.
        *([build_ingress_rule(http, spec.http_port)] if http else []),
        *([build_ingress_rule(None, spec.http_port)] if spec.ui == "nodeport" else []),
    ]
    body = {"podSelector": {"matchLabels": names.pod_selector}, "policyTypes": ["Ingress"], "ingress": rules}
    return names.build_manifest("NetworkPolicy", names.name, spec=body)


# Pods of Prometheus in any namespace, by the label that its operator and its Helm chart set.
_PROMETHEUS = [{"namespaceSelector": {}, "podSelector": {"matchLabels": {"app.kubernetes.io/name": "prometheus"}}}]


def _build_monitoring_objects(spec: Spec) -> list[Manifest]:
    """Return the objects for the Prometheus Operator and Grafana.

    The dashboard comes first: if it exists, later runs look for the other objects as well.
    """
    if spec.monitoring != "pod_monitor":
        return []
    names = spec.names
    # Prometheus connects to the pods' IP addresses, which are not in the certificates. The name localhost is in each of
    # them.
    tls = {"ca": {"secret": {"name": names.app, "key": "ca.crt"}}, "serverName": "localhost"}
    scrape = {
        "port": "http",
        "path": monitoring.PATH,
        **({"scheme": "https", "tlsConfig": tls} if spec.is_secure else {}),
        # By default, this label is the pod's address, which changes with each restart and would begin new time series.
        "relabelings": [{"sourceLabels": ["__meta_kubernetes_pod_name"], "targetLabel": "instance"}],
    }
    monitor = {
        "selector": {"matchLabels": names.pod_selector},
        "podTargetLabels": list(monitoring.TARGET_LABELS),
        "podMetricsEndpoints": [scrape],
    }
    # The name must be unique, because Grafana's sidecar copies the files of all ConfigMaps into one directory.
    file = f"kaiwudb.{spec.namespace}.{spec.name}.json"
    dashboard = {file: format_dashboard_json(spec.namespace, spec.name)}
    rules = build_alert_rules(spec.namespace, spec.name, replicated=not spec.single_replica)
    manifests = [
        names.build_manifest("ConfigMap", names.dashboard, data=dashboard),
        names.build_manifest("PrometheusRule", names.name, spec=rules),
        names.build_manifest("PodMonitor", names.name, spec=monitor),
    ]
    for item in manifests:
        sidecar = {"grafana_dashboard": "1"} if item["kind"] == "ConfigMap" else {}
        item["metadata"]["labels"] = {**(spec.monitoring_labels or {}), **sidecar, **names.labels}
    return manifests


def build_app_connection(spec: Spec, password: str = "") -> AppConnection:
    """Return the address and login for applications inside Kubernetes. Only a secure cluster uses `password`."""
    address = AppConnection(spec.names.service_dns_name(spec.names.public), spec.sql_port)
    if not spec.is_secure:
        return address
    # `verify-full` would need the path of the CA's file, and each application mounts the Secret at another place.
    return replace(address, user=certificates.APP_USER, password=password, sslmode="require")


def build_connection_secret(spec: Spec, password: str = "", ca: str = "") -> Manifest:
    """Return the Secret with which applications connect. `ca` has the CA's certificates in a secure cluster."""
    entries = build_app_connection(spec, password).secret_entries()
    return build_secret(spec, spec.names.app, entries | drop_empty_fields(**{"ca.crt": ca}))


def build_secret(spec: Spec, name: str, texts: t.Mapping[str, str]) -> Manifest:
    return spec.names.build_manifest("Secret", name, data=secrets.encode_secret(texts))


def build_topology_configmap(spec: Spec, localities: t.Mapping[str, str]) -> Manifest:
    """Return the ConfigMap that tells each pod its locality."""
    data = {pod: f"{locality}\n" for pod, locality in localities.items()}
    return spec.names.build_manifest("ConfigMap", spec.names.topology, data=data)


def format_options_annotation(spec: Spec) -> str:
    """Return the value of the StatefulSet's annotation that records the options in force."""
    return json.dumps(spec.options_to_record(), sort_keys=True)


def build_statefulset(spec: Spec, profile: Profile, *, supports_sleep_action: bool) -> Manifest:
    names = spec.names
    # While a local volume is being replaced, its new claim would otherwise take any free volume of the class.
    own_volumes = {"matchLabels": names.volume_selector} if spec.storage == "local" else None
    claim = {
        "metadata": {"name": CLAIM_TEMPLATE_NAME, "labels": names.labels, "annotations": dict(KEPT_BY_ARGO)},
        "spec": {
            "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": {"storage": spec.storage_size}},
            **drop_empty_fields(storageClassName=spec.storage_class, selector=own_volumes),
        },
    }
    body = {
        "replicas": spec.replicas,
        "serviceName": names.name,
        # Pods start together, because pod 0 only becomes ready when there is a quorum.
        "podManagementPolicy": "Parallel",
        "updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"partition": 0}},
        "selector": {"matchLabels": names.pod_selector},
        "template": pod_template.build_pod_template(spec, profile, supports_sleep_action=supports_sleep_action),
        "volumeClaimTemplates": [claim],
    }
    annotations = {OPTIONS: format_options_annotation(spec)}
    return names.build_manifest("StatefulSet", names.name, annotations=annotations, spec=body)


def build_journal_configmap(names: Names, data: t.Mapping[str, str]) -> Manifest:
    return names.build_manifest("ConfigMap", names.journal, data=dict(data))


def build_backup_lease(
    names: Names,
    data_time: float,
    next_due: float | None,
    location: str,
    excerpt: t.Mapping[str, int] | None = None,
    identity: str = "",
) -> Manifest:
    """Return the Lease that records the newest backup, from which Prometheus can tell when a backup is overdue.

    `data_time` is the time of the data in the backup, and `next_due` when the next backup is expected, both in
    seconds since 1970. For a partial backup, `excerpt` has the number of its databases or tables. The identity is the
    fingerprint of the certificates and passwords that the backup has.
    """
    times = {"acquireTime": data_time, **drop_empty_fields(renewTime=next_due)}
    body = {"holderIdentity": "kaiwudb_backup", **{key: format_lease_time(time) for key, time in times.items()}}
    annotations = {BACKUP: location} | ({EXCERPT: json.dumps(excerpt)} if excerpt else {})
    if identity:
        annotations[IDENTITY] = identity
    return names.build_manifest("Lease", names.backup, annotations=annotations, spec=body)
