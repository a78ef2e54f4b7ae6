# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Renders the template of helper pods, which do one task and then end. Pure."""

from __future__ import annotations

import typing as t

from ..._common.quantities import parse_quantity
from ..._engine.start_command import find_database_container
from . import pod_template
from .names import COMPONENT, MANAGER, RESTART, Manifest, drop_empty_fields
from .pod_template import build_database_pod_template
from .spec import Spec

# The resources of a pod with a short task, if the database's pods have requests or limits. Quotas demand such values.
# They are small, so that the pod fits beside all others.
_SMALL_RESOURCES = {
    "requests": {"cpu": "10m", "memory": "64Mi", "ephemeral-storage": "10Mi"},
    "limits": {"cpu": "500m", "memory": "512Mi", "ephemeral-storage": "100Mi"},
}
_POLICY_FIELDS = ("seLinuxOptions", "seccompProfile", "appArmorProfile", "allowPrivilegeEscalation")
# Fields that all helper pods copy from the database's pods.
_COPIED_FIELDS = ("serviceAccountName", "runtimeClassName", "dnsPolicy", "dnsConfig", "hostAliases", "imagePullSecrets")
# Kubernetes does not relabel host paths, so SELinux denies them to the usual type container_t.
HOST_SELINUX_TYPE = "spc_t"


def build_helper_pod_template(
    spec: Spec,
    main_container: Manifest,
    *,
    volumes: t.Sequence[Manifest] = (),
    as_root: bool = False,
    foreign_image: bool = False,
) -> Manifest:
    """Return the template of a helper pod.

    It copies labels, annotations, account, priority, security context and resources of the database's pods, so that
    quotas, service meshes and admission policies that accept those pods accept this one, too.

    Args:
        main_container: the pod's container. Its name becomes the pod's label `app.kubernetes.io/component`.
        as_root: whether the pod must run as root, because it changes directories of the Kubernetes node.
        foreign_image: whether the container has another image than the database. Then it never runs as root.
    """
    database_template = build_database_pod_template(spec)
    database_pod = database_template["spec"]
    contexts = [
        item.get("securityContext") or {} for item in (database_pod, find_database_container(database_template))
    ]
    if foreign_image and spec.run_as != "openshift" and not (contexts[0] | contexts[1]).get("runAsNonRoot"):
        contexts = [pod_template.POD_SECURITY, pod_template.CONTAINER_SECURITY]
    pod_security, container_security = (_derive_security_context(context, as_root=as_root) for context in contexts)
    if any("hostPath" in volume for volume in volumes):
        inherited = (pod_security | container_security).get("seLinuxOptions") or {}
        container_security["seLinuxOptions"] = {"type": HOST_SELINUX_TYPE, **inherited}
    metadata = database_template["metadata"]
    labels = {**metadata["labels"], **spec.names.labels, COMPONENT: main_container["name"]}
    annotations = {key: value for key, value in (metadata.get("annotations") or {}).items() if key != RESTART}
    if as_root and spec.run_as == "openshift":
        annotations.pop(pod_template.REQUIRED_SCC, None)
    return {
        "metadata": {"labels": labels, **drop_empty_fields(annotations=annotations)},
        "spec": {
            "restartPolicy": "Never",
            "enableServiceLinks": False,
            "automountServiceAccountToken": False,
            # This gate keeps the pod from becoming ready. Otherwise a Service that selects the database's labels could
            # send clients here.
            "readinessGates": [{"conditionType": f"{MANAGER}/serves"}],
            "priorityClassName": database_pod.get("priorityClassName", ""),
            **{name: database_pod[name] for name in _COPIED_FIELDS if name in database_pod},
            "containers": [
                {
                    "terminationMessagePolicy": "FallbackToLogsOnError",
                    **drop_empty_fields(
                        securityContext={**container_security, **({"runAsUser": 0} if as_root else {})},
                        resources=cap_resources_at_database_values(spec, _SMALL_RESOURCES),
                    ),
                    **main_container,
                }
            ],
            **drop_empty_fields(securityContext=pod_security, volumes=list(volumes)),
        },
    }


def build_node_placement_fields(spec: Spec) -> Manifest:
    """Return the node selector, tolerations and node affinity of the database's pods, for use in another pod.

    Empty fields are included. Otherwise an existing CronJob would keep their former values.
    """
    database_pod = build_database_pod_template(spec)["spec"]
    return {
        "nodeSelector": database_pod.get("nodeSelector", {}),
        "tolerations": database_pod.get("tolerations", []),
        "affinity": drop_empty_fields(nodeAffinity=(database_pod.get("affinity") or {}).get("nodeAffinity")),
    }


def list_proxy_env_variables(spec: Spec) -> list[Manifest]:
    """Return the environment variables HTTP_PROXY, HTTPS_PROXY and NO_PROXY of the database's container."""
    variables = find_database_container(build_database_pod_template(spec))["env"]
    return [item for item in variables if item["name"].upper() in ("HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY")]


def cap_resources_at_database_values(spec: Spec, maximum: t.Mapping[str, t.Mapping[str, str]]) -> Manifest:
    """Return the requests and limits in `maximum`, each lowered to that of the database's container.

    Resources for which the database's container has no value are left out.
    """
    resources = find_database_container(build_database_pod_template(spec)).get("resources") or {}
    limits = resources.get("limits") or {}
    available = {"requests": {**limits, **(resources.get("requests") or {})}, "limits": limits}
    capped = {
        section: {
            name: min(amount, str(available[section][name]), key=parse_quantity)
            for name, amount in amounts.items()
            if name in available[section]
        }
        for section, amounts in maximum.items()
    }
    return drop_empty_fields(**capped)


def _derive_security_context(database_context: Manifest, *, as_root: bool) -> Manifest:
    """Return the security context of a helper pod, derived from that of the database, whose files it reads.

    A pod that runs as root only keeps the fields that admission policies may require.
    """
    if as_root:
        return {name: database_context[name] for name in _POLICY_FIELDS if name in database_context}
    # If the database runs as root, the helper pod does not inherit the settings that make it do so.
    excluded = {"privileged"} | ({*pod_template.ROOT_SECURITY} if database_context.get("fsGroup") == 0 else set())
    return {name: value for name, value in database_context.items() if name not in excluded}
