# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads a KaiwuDB cluster that was created without this collection, by hand or with Helm."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass

from ..._common.errors import Reason, Refusal, TaskError
from ..._common.types import Object
from ..._engine import start_command
from ..._engine.profiles import PROFILES
from ..._kube.client import Client
from ..._kube.errors import fallback_if_forbidden
from ..._kube.secrets import decode_secret
from ..spec.names import ADOPTED, Names, ordinal_in_name
from .pods import find_database_container
from .scheduling import matches_selector

# Kinds that are listed completely, because their objects can have any name.
LISTED_KINDS = ("Service", "PodDisruptionBudget", "ServiceAccount")
_PROGRAMS = {profile.binary.rpartition("/")[2] for profile in PROFILES.values()}


@dataclass(frozen=True)
class ForeignCluster:
    """The Kubernetes objects of a cluster that was created without this collection, by name."""

    names: Names
    statefulset: Object
    pods: t.Mapping[str, Object]
    claims: t.Mapping[str, Object]
    # PersistentVolumes by the name of their claims; None if this account may not read them.
    volumes: t.Mapping[str, Object] | None
    objects: t.Mapping[str, t.Mapping[str, Object]]
    secrets: t.Mapping[str, t.Mapping[str, str]]
    neighbours: t.Sequence[Object] = ()  # the other pods of the namespace that have not ended

    @property
    def pod_template(self) -> Object:
        template: Object = self.statefulset["spec"]["template"]
        return template

    @property
    def find_database_container(self) -> Object:
        return find_database_container(self.pod_template)

    @property
    def pod_labels(self) -> dict[str, str]:
        return dict(self.pod_template["metadata"].get("labels") or {})

    def protects_other_pods(self, budget: Object) -> bool:
        selector = budget["spec"].get("selector")
        return any(matches_selector(selector, pod["metadata"].get("labels") or {}) for pod in self.neighbours)

    def find_objects_selecting_pods(self, kind: str) -> dict[str, Object]:
        """Return the objects of this kind whose selector matches the cluster's pods, by name."""

        def selects_pods(item: Object) -> bool:
            selector = item["spec"].get("selector") or {}
            wanted = selector.get("matchLabels", {}) if kind == "PodDisruptionBudget" else selector
            return bool(wanted) and wanted.items() <= {**self.pod_labels, ADOPTED: self.names.name}.items()

        return {name: item for name, item in self.objects[kind].items() if selects_pods(item)}


def runs_kaiwudb(statefulset: Object) -> bool:
    """Return whether the start command of the StatefulSet looks like that of KaiwuDB, by its program or its flags."""
    container = find_database_container(statefulset["spec"]["template"])
    command = start_command.parse_start_command(container)
    if command is None:
        return False
    program = start_command.parse_start_settings(container).binary or ""
    has_known_flag = bool({"insecure", "certs-dir", "join"} & {flag.name for flag in command.flags})
    return has_known_flag or program.rpartition("/")[2] in _PROGRAMS


def read_name_of_only_cluster(client: Client, namespace: str) -> str:
    """Return the name of the only KaiwuDB cluster in the namespace. Raise TaskError unless there is exactly one."""
    statefulsets = client.list("StatefulSet", namespace)[0]
    names = sorted(item["metadata"]["name"] for item in statefulsets if runs_kaiwudb(item))
    if not names:
        raise _build_missing_cluster_error(client, Names("", namespace), statefulsets)
    if (count := len(names)) > 1:
        why = f"namespace {namespace} has {count} KaiwuDB clusters: {', '.join(names)}"
        raise Refusal(why, Reason.SEVERAL_CLUSTERS, "Give the name of one of them.", clusters=names, resumable=False)
    return str(names[0])


def _build_missing_cluster_error(client: Client, names: Names, statefulsets: t.Sequence[Object]) -> TaskError:
    """Return the error for a cluster that does not exist. It lists the StatefulSets of the namespace as a hint."""
    databases = [item["metadata"]["name"] for item in statefulsets if runs_kaiwudb(item)]
    others = [item["metadata"]["name"] for item in statefulsets if not runs_kaiwudb(item)]
    wanted = f"StatefulSet {names.name}" if names.name else "KaiwuDB cluster"
    hint = f"{', '.join(databases) or 'none'}{'; other StatefulSets: ' + ', '.join(others) if others else ''}"
    why = f"there is no {wanted} in namespace {names.namespace} of {client.server}. KaiwuDB clusters there: {hint}"
    return Refusal(why, Reason.NO_CLUSTER, "Correct the name, the namespace or the context.", resumable=False)


def read_foreign_cluster(client: Client, names: Names, certificates_secret: str = "") -> ForeignCluster:
    """Read the StatefulSet of a cluster to adopt, and its pods, claims, volumes, Services and certificates.

    Raise Refusal if the StatefulSet does not exist or does not run KaiwuDB.
    """
    namespace = names.namespace
    statefulset = client.get("StatefulSet", names.name, namespace)
    if statefulset is None:
        raise _build_missing_cluster_error(client, names, client.list("StatefulSet", namespace)[0])
    if not runs_kaiwudb(statefulset):
        why = (
            f"StatefulSet {names.name} in namespace {namespace} does not run KaiwuDB: its first container has no start "
            "command with --join, --insecure or --certs-dir"
        )
        remedy = "If a script starts the database, write its command into the StatefulSet first."
        raise Refusal(why, Reason.NOT_KAIWUDB, remedy, resumable=False)
    ordinals = range(int(statefulset["spec"].get("replicas") or 0))
    pods = _index_by_name(client.get("Pod", names.pod_name(each), namespace) for each in ordinals)
    claims = _index_by_name(client.get("PersistentVolumeClaim", names.claim_name(each), namespace) for each in ordinals)
    objects = {kind: _index_by_name(client.list(kind, namespace)[0]) for kind in LISTED_KINDS}
    secrets = _read_certificate_secrets(client, names, statefulset, certificates_secret)
    neighbours = [pod for pod in client.list("Pod", namespace)[0] if _is_neighbour(names, pod)]
    return ForeignCluster(
        names, statefulset, pods, claims, _read_volumes_of_claims(client, claims), objects, secrets, neighbours
    )


def _is_neighbour(names: Names, pod: Object) -> bool:
    name = pod["metadata"]["name"]
    has_ended = pod.get("status", {}).get("phase") in ("Succeeded", "Failed")
    return not has_ended and name != names.pod_name(ordinal_in_name(name) or 0)


def _index_by_name(objects: t.Iterable[Object | None]) -> dict[str, Object]:
    return {item["metadata"]["name"]: item for item in objects if item is not None}


def _read_volumes_of_claims(client: Client, claims: t.Mapping[str, Object]) -> dict[str, Object] | None:
    """Read the PersistentVolumes, and return them by their claims' names; None if the account may not read them."""

    def read_existing_volumes() -> dict[str, Object]:
        found = {
            name: client.get("PersistentVolume", str(claim["spec"].get("volumeName"))) for name, claim in claims.items()
        }
        return {name: volume for name, volume in found.items() if volume is not None}

    return fallback_if_forbidden(read_existing_volumes, None)


def _read_certificate_secrets(
    client: Client, names: Names, statefulset: Object, secret_name: str
) -> dict[str, dict[str, str]]:
    """Read the Secret with this name, or else all Secrets that the pods mount. Read none for an insecure cluster."""
    if start_command.parse_start_settings(find_database_container(statefulset["spec"]["template"])).certs_dir is None:
        return {}
    mounted = statefulset["spec"]["template"]["spec"].get("volumes") or ()
    wanted = [secret_name] if secret_name else [item["secret"]["secretName"] for item in mounted if "secret" in item]
    return {name: decode_secret(client.get("Secret", name, names.namespace)) for name in wanted}
