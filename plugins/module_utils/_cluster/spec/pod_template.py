# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Renders the template of the database pods from a cluster's Spec. Pure."""

from __future__ import annotations

import typing as t

from ..._engine import start_command, start_script
from ..._engine.earlier_start_scripts import is_script_of_a_release
from ..._engine.profiles import PROFILES, Profile
from . import caches
from .diff import merge_overrides
from .names import CLAIM_TEMPLATE_NAME, CONTAINER, RESTART, ZONE_LABEL, Manifest, drop_empty_fields
from .ports import numbers_by_port_name
from .spec import Spec
from .store_place import keep_store_in_given_mount

TMP_VOLUME = "kaiwudb-tmp"  # a name that no volume in pod_overrides is likely to have
_TMP = "/tmp"  # noqa: S108 - inside the pod
# Without it KWDB sends reports to its vendor, and asks the metadata addresses of clouds (KWDB/KWDB, server/updates.go).
NO_REPORTS = {"name": "KWBASE_SKIP_ENABLING_DIAGNOSTIC_REPORTING", "value": "true"}

# Fields that earlier releases rendered differently, with their former values.
_EARLIER_VALUES = {
    "readinessProbe.periodSeconds": 2,
    "readinessProbe.failureThreshold": 2,
    "spec.securityContext.fsGroup": None,
    "spec.securityContext.fsGroupChangePolicy": None,
}


def find_differences_due_to_earlier_release(differences: t.Mapping[str, tuple[t.Any, t.Any]]) -> set[str]:
    """Return the paths that differ only because an earlier release of the collection wrote the template differently.

    `differences` has the existing and the desired value for each path.
    """
    return {
        path for path, sides in differences.items() if _was_written_by_earlier_release(path.rpartition("].")[2], *sides)
    }


def _was_written_by_earlier_release(field: str, live: t.Any, desired: t.Any) -> bool:
    """Return whether the existing value of a field is what an earlier release of the collection wrote."""
    if field in ("spec.volumes", "volumeMounts"):
        merged_by_name = merge_overrides([], desired or [])
        without_tmp = [
            [item for item in items if item["name"] != TMP_VOLUME] for items in (desired or (), merged_by_name)
        ]
        return list(live or ()) in (merged_by_name, *without_tmp)
    if field == "env":
        return list(live or ()) == [item for item in desired or () if item != NO_REPORTS]
    if is_script_of_other_release(field, live, desired):
        return True
    if field == "spec.securityContext":
        return not live and desired == ROOT_SECURITY
    if field == "spec.securityContext.fsGroup" and live == POD_SECURITY["fsGroup"]:  # root in an own container context
        return bool(desired == ROOT_SECURITY["fsGroup"])
    return field in _EARLIER_VALUES and bool(live == _EARLIER_VALUES[field])


def is_script_of_other_release(path: str, live: t.Any, desired: t.Any) -> bool:
    """Return whether a field that differs is the start script, which nobody has edited or overridden."""
    return path.endswith("command[2]") and all(is_script_of_a_release(script or "") for script in (live, desired))


def _build_pod_anti_affinity(spec: Spec) -> Manifest:
    term = {"labelSelector": {"matchLabels": spec.names.pod_selector}, "topologyKey": "kubernetes.io/hostname"}
    if spec.anti_affinity == "required":
        return {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    preferred = {"weight": 100, "podAffinityTerm": term}
    return {"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [preferred]}}


def _build_zone_spread(spec: Spec) -> list[Manifest]:
    """Return the rule by which the scheduler spreads pods over zones; [] if their local volumes do that.

    It is no requirement. A volume ties its pod to a zone, where a strict rule would refuse it if the zones are uneven,
    as they are while one of them is down.
    """
    if not spec.scheduler_chooses_zones:
        return []
    pods = {"matchLabels": spec.names.pod_selector}
    return [{"topologyKey": ZONE_LABEL, "maxSkew": 1, "whenUnsatisfiable": "ScheduleAnyway", "labelSelector": pods}]


def _build_field_variable(name: str, path: str) -> Manifest:
    return {"name": name, "valueFrom": {"fieldRef": {"apiVersion": "v1", "fieldPath": path}}}


def _build_requests_and_limits(spec: Spec) -> Manifest:
    amounts = drop_empty_fields(cpu=spec.cpu, memory=spec.memory)
    return dict(spec.resources or drop_empty_fields(requests=amounts, limits=amounts))


def _format_as_kubernetes_text(value: t.Any) -> str:
    """Convert a value that YAML has read as a boolean or a number back to the text that Kubernetes requires."""
    return str(value).lower() if isinstance(value, bool) else str(value)


def _build_toleration(item: t.Mapping[str, t.Any]) -> Manifest:
    return {key: _format_as_kubernetes_text(value) if key == "value" else value for key, value in item.items()}


def _build_http_probe(path: str, *, scheme: str = "HTTP", period: int, timeout: int, failures: int) -> Manifest:
    request = {"path": path, "port": "http", "scheme": scheme}
    return {"httpGet": request, "periodSeconds": period, "timeoutSeconds": timeout, "failureThreshold": failures}


def _needs_zone_configmap(spec: Spec) -> bool:
    """Return whether pods read their zone from the ConfigMap when they start."""
    return spec.passes_zone_to_pods and not spec.single_node and not spec.has_own_locality


# Security contexts for the Pod Security Standard `restricted`. The database writes into its store, which belongs to the
# group, and into /tmp. The kubelet only changes the owner of all files if the top directory of the store has another
# group. So pods that run as root use another group. If the cluster returns to `restricted`, the kubelet then makes the
# files of root writable again.
POD_SECURITY = {"fsGroup": 1000, "fsGroupChangePolicy": "OnRootMismatch"}
ROOT_SECURITY = {"fsGroup": 0, "fsGroupChangePolicy": "OnRootMismatch"}
CONTAINER_SECURITY = {
    "runAsNonRoot": True,
    "runAsUser": 1000,
    "runAsGroup": 1000,
    "allowPrivilegeEscalation": False,
    "capabilities": {"drop": ["ALL"]},
    "readOnlyRootFilesystem": True,
    "seccompProfile": {"type": "RuntimeDefault"},
}
# OpenShift assigns user and group from the ranges of the namespace, and refuses all others.
_OPENSHIFT_POD_SECURITY = {"fsGroupChangePolicy": "OnRootMismatch"}
_OPENSHIFT_CONTAINER_SECURITY = {
    name: value for name, value in CONTAINER_SECURITY.items() if name not in ("runAsUser", "runAsGroup")
}
# Without this annotation, the helper pods of an administrator would get the constraint anyuid, which assigns no user.
REQUIRED_SCC = "openshift.io/required-scc"


def _uses_restricted_pod_security(spec: Spec, profile: Profile) -> bool:
    """Return whether pods comply with the Pod Security Standard `restricted`."""
    return spec.run_as == "restricted" or (spec.run_as is None and spec.is_secure and not profile.privileged)


def _build_pod_security_context(spec: Spec, profile: Profile) -> Manifest:
    """Return the user's own context, or the one whose group suits the user of the container.

    An own context gets no group unless user 1000 needs it, because OpenShift chooses that group itself.
    """
    if spec.run_as == "openshift":
        return dict(spec.pod_security_context or _OPENSHIFT_POD_SECURITY)
    own, container = spec.pod_security_context, _build_container_security_context(spec, profile)
    is_restricted = _uses_restricted_pod_security(spec, profile)
    if own:
        lacks_group = is_restricted and not spec.container_security_context and "fsGroup" not in own
        return {**POD_SECURITY, **own} if lacks_group else dict(own)
    is_root = not (container.get("runAsUser") or container.get("runAsNonRoot"))
    return POD_SECURITY if is_restricted and not is_root else ROOT_SECURITY


def _build_container_security_context(spec: Spec, profile: Profile) -> Manifest:
    if spec.run_as == "openshift":
        return dict(spec.container_security_context or _OPENSHIFT_CONTAINER_SECURITY)
    default_context = (
        CONTAINER_SECURITY
        if _uses_restricted_pod_security(spec, profile)
        else drop_empty_fields(privileged=profile.privileged)
    )
    return dict(spec.container_security_context or default_context)


def _has_tmp_mount_in_overrides(spec: Spec) -> bool:
    """Return whether `pod_overrides` mounts a volume at /tmp."""
    containers = ((spec.pod_overrides or {}).get("spec") or {}).get("containers") or ()
    return any(mount.get("mountPath") == _TMP for item in containers for mount in item.get("volumeMounts") or ())


def _build_volumes(spec: Spec, profile: Profile) -> dict[str, tuple[Manifest, Manifest]]:
    """Return the pod's volumes except the data volume, as name: (volume mount, volume source)."""
    volumes: dict[str, tuple[Manifest, Manifest]] = {}
    is_read_only = _build_container_security_context(spec, profile).get("readOnlyRootFilesystem")
    if is_read_only and not _has_tmp_mount_in_overrides(spec):
        # The database writes temporary files there, when it joins time series with many relational rows (MMapFile::open
        # in mmap_file.cpp).
        volumes[TMP_VOLUME] = {"mountPath": _TMP}, {"emptyDir": {}}
    if _needs_zone_configmap(spec):
        zones = {"configMap": {"name": spec.names.topology, "optional": True}}
        volumes["topology"] = {"mountPath": start_command.TOPOLOGY, "readOnly": True}, zones
    if spec.is_secure:
        secret = {"secret": {"secretName": spec.names.certificates, "defaultMode": 0o400}}
        volumes["certificates"] = {"mountPath": start_command.CERTIFICATES, "readOnly": True}, secret
        # In memory: copies of the certificates that only the database's user can read.
        copies = {"emptyDir": {"medium": "Memory", "sizeLimit": "1Mi"}}
        volumes["certs"] = {"mountPath": start_command.CERTS_DIR}, copies
    return volumes


def build_database_pod_template(spec: Spec) -> Manifest:
    """Return the template of the database's pods, as the scheduler will see it: with option `pod_overrides` applied."""
    return build_pod_template(spec, PROFILES[spec.engine], supports_sleep_action=False)


def build_pod_template(spec: Spec, profile: Profile, *, supports_sleep_action: bool) -> Manifest:
    """Return the template of the database pods.

    `supports_sleep_action` says whether the API server knows `preStop.sleep`, which it does from Kubernetes 1.30 on.
    """
    pod: Manifest = {
        "serviceAccountName": spec.names.name,
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,  # variables of a Service could override the database's own (KWBASE_PORT)
        "terminationGracePeriodSeconds": spec.termination_grace_period,
        "affinity": _build_pod_anti_affinity(spec),
        "containers": [_build_database_container(spec, profile, supports_sleep_action=supports_sleep_action)],
        **drop_empty_fields(
            volumes=[{"name": name, **content} for name, (_mount, content) in _build_volumes(spec, profile).items()],
            nodeSelector={key: _format_as_kubernetes_text(value) for key, value in (spec.node_selector or {}).items()},
            tolerations=[_build_toleration(item) for item in spec.tolerations or ()],
            imagePullSecrets=[{"name": name} for name in spec.image_pull_secrets],
            securityContext=_build_pod_security_context(spec, profile),
            priorityClassName=spec.priority_class,
            topologySpreadConstraints=_build_zone_spread(spec),
        ),
    }
    annotations = {**(spec.pod_annotations or {}), **drop_empty_fields(**{RESTART: spec.restart_id})}
    if spec.run_as == "openshift":
        annotations.setdefault(REQUIRED_SCC, "restricted-v2")
    labels = {**(spec.pod_labels or {}), **spec.names.labels, **spec.names.pod_selector}
    pod_template = {"metadata": {"labels": labels, **drop_empty_fields(annotations=annotations)}, "spec": pod}
    if spec.pod_overrides:
        pod_template = merge_overrides(pod_template, spec.pod_overrides)
        keep_store_in_given_mount(pod_template)
    return pod_template


def _resolve_cache_size(spec: Spec, size: str) -> str:
    if size != caches.AUTO:
        return size
    container = {"resources": _build_requests_and_limits(spec)}
    for override in ((spec.pod_overrides or {}).get("spec") or {}).get("containers") or ():
        if isinstance(override, dict) and override.get("name") == CONTAINER:
            container = merge_overrides(container, override)
    return caches.calculate_automatic_size(container)


def _build_start_command(spec: Spec, profile: Profile) -> list[str]:
    names = spec.names
    certs_dir = start_command.CERTS_DIR if spec.is_secure else None
    command = start_command.build_start_command(
        profile,
        binary=spec.binary,
        advertise=f"$(POD_NAME).{names.service_dns_name(names.name)}:{spec.sql_port}",
        # Always the first three nodes, because a change of this list would restart every pod.
        join=[] if spec.single_node else [names.pod_address(ordinal, spec.sql_port) for ordinal in range(3)],
        sql_port=spec.sql_port,
        http_port=spec.http_port,
        brpc_port=spec.brpc_port,
        single_node=spec.single_node,
        single_replica=spec.single_replica,
        certs_dir=certs_dir,
        cache=_resolve_cache_size(spec, spec.cache),
        max_sql_memory=_resolve_cache_size(spec, spec.max_sql_memory),
        extra=list(spec.extra_args),
    )
    preparation = start_script.Preparation(
        store=profile.store,
        sql_port=spec.sql_port,
        only_namespace=spec.namespace if spec.guards_namespace else "",
        is_secure=spec.is_secure,
        adds_locality=_needs_zone_configmap(spec),
        awaits_locality=spec.scheduler_chooses_zones,
        has_own_region=spec.locality == "node",
        syncs_store=spec.has_sync_script,
    )
    return start_script.wrap_in_start_script(command, preparation)


def _build_database_container(spec: Spec, profile: Profile, *, supports_sleep_action: bool) -> Manifest:
    ports = numbers_by_port_name(spec.values, profile)
    scheme = "HTTPS" if spec.is_secure else "HTTP"
    namespace_variable = _build_field_variable(start_command.NAMESPACE_VARIABLE, "metadata.namespace")
    pre_stop_action = (
        {"sleep": {"seconds": spec.pre_stop_seconds}}
        if supports_sleep_action
        else {"exec": {"command": ["sleep", str(spec.pre_stop_seconds)]}}
    )
    return {
        "name": CONTAINER,
        "image": spec.image,
        "imagePullPolicy": spec.image_pull_policy,
        "command": _build_start_command(spec, profile),
        "env": [
            _build_field_variable("POD_NAME", "metadata.name"),
            *([namespace_variable] if spec.guards_namespace else []),
            *([_build_field_variable("KAIWUDB_KUBE_NODE", "spec.nodeName")] if spec.scheduler_chooses_zones else []),
            *([{"name": "LD_LIBRARY_PATH", "value": profile.library_path}] if profile.library_path else []),
            *([NO_REPORTS] if profile.reports_to_vendor and NO_REPORTS["name"] not in (spec.env or {}) else []),
            *({"name": key, "value": str(value)} for key, value in (spec.env or {}).items()),
        ],
        "ports": [{"name": name, "containerPort": port, "protocol": "TCP"} for name, port in ports.items()],
        # Not with ready=1: pods are not ready before the initialisation, and this probe would kill them. The long limit
        # is for the recovery of large stores.
        "startupProbe": _build_http_probe("/health", period=1, timeout=5, failures=1800),
        "livenessProbe": _build_http_probe("/health", period=10, timeout=10, failures=6),
        # With TLS, if the cluster is secure. Over plain HTTP, a node with an unusable certificate would count as ready.
        "readinessProbe": _build_http_probe("/health?ready=1", scheme=scheme, period=1, timeout=5, failures=4),
        "volumeMounts": [
            {"name": CLAIM_TEMPLATE_NAME, "mountPath": profile.store},
            *({"name": name, **mount} for name, (mount, _content) in _build_volumes(spec, profile).items()),
        ],
        **drop_empty_fields(
            lifecycle={"preStop": pre_stop_action} if spec.pre_stop_seconds else None,
            resources=_build_requests_and_limits(spec),
            securityContext=_build_container_security_context(spec, profile),
        ),
    }
