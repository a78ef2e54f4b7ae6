# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Reads the options of a cluster that somebody else created, and finds what prevents its adoption. Pure."""

from __future__ import annotations

import posixpath
import typing as t

from ..._common.types import Object
from ..._engine import start_command
from ..._engine.profiles import PROFILES, START_SINGLE_REPLICA, Profile, choose_profile
from ..spec import certificates
from ..spec.names import ADOPTED, CLAIM_TEMPLATE_NAME, CONTAINER, annotations_of, drop_empty_fields
from ..spec.options import BY_NAME, OPTIONS, Options, default_options
from ..spec.pod_template import NO_REPORTS
from ..spec.ports import PORTS
from ..spec.spec import Spec
from ..state.adopt import ForeignCluster

PROVISIONED = "pv.kubernetes.io/provisioned-by"
# Prefixes of labels and annotations that kubectl and Helm set for themselves.
_TOOL_PREFIXES = ("kubectl.kubernetes.io/", "meta.helm.sh/", "helm.sh/")
# Fields of a pod that options cover, that the collection sets itself, or that the API server fills in.
_IGNORED_POD_FIELDS = (
    "containers", "volumes", "affinity", "securityContext", "terminationGracePeriodSeconds", "nodeSelector", "tolerations", "imagePullSecrets",
    "priorityClassName", "serviceAccount", "serviceAccountName", "automountServiceAccountToken", "enableServiceLinks", "restartPolicy",
)  # fmt: skip
_POD_FIELD_DEFAULTS = {"dnsPolicy": "ClusterFirst", "schedulerName": "default-scheduler"}
_OWN_VARIABLES = ("POD_NAME", "LD_LIBRARY_PATH", start_command.NAMESPACE_VARIABLE)
# Flags that the collection itself writes into the start command.
_OWN_FLAGS = (
    "logtostderr", "insecure", "certs-dir", "join", "advertise-addr", "advertise-host", "advertise-port", "host",
    "http-host", "store", "s", "cache", "max-sql-memory", *(flag for port in PORTS for flag in port.flags),
)  # fmt: skip


class Adoption(t.NamedTuple):
    """The options of a StatefulSet that somebody else created, and what is in the way of its adoption."""

    options: dict[str, t.Any]  # in the form that `spec.resolve_spec` expects
    unsupported: list[str]  # settings that no option covers, one sentence each
    obstacles: list[str]  # why the cluster cannot be adopted, and what to do


def build_collection_pod_labels(found_cluster: ForeignCluster) -> dict[str, str]:
    return {**found_cluster.names.labels, **found_cluster.names.pod_selector}


def find_services_that_would_lose_pods(found_cluster: ForeignCluster) -> dict[str, Object]:
    """Return the Services whose selector would no longer match the pods after the adoption has changed their labels.

    This is usual for clusters from Helm charts. Services that an interrupted adoption has already changed are included.
    """
    new_labels = build_collection_pod_labels(found_cluster)
    changed = {key for key, value in new_labels.items() if found_cluster.pod_labels.get(key, value) != value}
    return {
        name: item
        for name, item in found_cluster.find_objects_selecting_pods("Service").items()
        if {*changed, ADOPTED} & item["spec"]["selector"].keys()
    }


def derive_options_from_cluster(found_cluster: ForeignCluster, requested: Options) -> Adoption:
    """Derive the options from the objects of a cluster to adopt, and find what prevents the adoption.

    The options in `requested` take precedence.
    """
    container = found_cluster.find_database_container
    spec = found_cluster.statefulset["spec"]
    command = start_command.parse_start_command(container)
    flags, subcommand = (command.flags, command.subcommand) if command else ((), "")
    program = start_command.parse_start_settings(container).binary
    profile = PROFILES[requested.get("engine") or choose_profile(container["image"]).name]
    options: dict[str, t.Any] = {
        "image": container["image"],
        "replicas": int(spec.get("replicas") or 0),
        "engine": profile.name,
        "single_node": subcommand == "start-single-node" or None,
        "single_replica": subcommand == START_SINGLE_REPLICA or None,
        "binary": program if program != profile.binary else None,
        **_derive_command_options(flags, profile),
        **_derive_security_options(found_cluster, requested),
        **_derive_storage_options(found_cluster),
        **_derive_pod_options(found_cluster, container),
    }
    options |= _derive_service_options(found_cluster, options["sql_port"] or 26257)
    return Adoption(
        {name: value for name, value in {**options, **requested}.items() if value not in (None, "", {}, [])},
        list(_find_unsupported_settings(found_cluster, flags)),
        list(_find_adoption_obstacles(found_cluster, flags, options)),
    )


def build_inventory_variables(spec: Spec) -> Options:
    """Return the inventory variables of a cluster: the main options, and all others that differ from their defaults."""
    defaults = default_options()
    changed = {name: value for name, value in spec.options_to_record().items() if value != defaults[name]}
    always_included = ("name", "namespace", "image", "replicas", "security", "storage_size")
    options = changed | {name: spec.values[name] for name in always_included}
    return {f"kaiwudb_{option.name}": options[option.name] for option in OPTIONS if option.name in options}


def _find_port_in_flags(flags: t.Mapping[str, str], address_flag: str, *port_flags: str) -> int | None:
    """Return the port in `address_flag`, which has the form HOST:PORT, or else in one of the `port_flags`."""
    candidates = [flags.get(address_flag, "").rpartition(":")[2], *(flags.get(name, "") for name in port_flags)]
    return next((int(text) for text in candidates if text.isdigit()), None)


def _derive_command_options(flags: t.Sequence[start_command.Flag], profile: Profile) -> Options:
    """Derive the ports, memory sizes and extra arguments from the start command."""
    values = dict(flags)
    literals = {name: value for name, value in values.items() if "$" not in value}
    return {
        **{
            port.option: _find_port_in_flags(values, *port.flags) if port.exists_in(profile) else None for port in PORTS
        },
        "cache": literals.get("cache"),
        "max_sql_memory": literals.get("max-sql-memory"),
        "extra_args": [
            f"--{name}={value}" if value else f"--{name}"
            for name, value in _find_flags_without_option(flags)
            if "$" not in value
        ],
    }


def _find_flags_without_option(flags: t.Sequence[start_command.Flag]) -> list[start_command.Flag]:
    return [flag for flag in flags if flag.name not in _OWN_FLAGS]


def _derive_security_options(found_cluster: ForeignCluster, requested: Options) -> Options:
    if start_command.parse_start_settings(found_cluster.find_database_container).certs_dir is None:
        return {"security": "insecure"}
    complete_secrets = [
        name
        for name, files in found_cluster.secrets.items()
        if certificates.extract_certificate_files(files).keys() >= set(certificates.FILES)
    ]
    secret = requested.get("certificates_secret") or next(iter(complete_secrets), None)
    # A new NetworkPolicy could block applications that connect today.
    return {"security": "provided", "network_policy": False, "certificates_secret": secret}


def _derive_storage_options(found_cluster: ForeignCluster) -> Options:
    template = next(iter(found_cluster.statefulset["spec"].get("volumeClaimTemplates") or ()), None)
    if template is None:
        return {}
    volumes = list((found_cluster.volumes or {}).values())
    classes = [claim["spec"].get("storageClassName") for claim in found_cluster.claims.values()]
    storage_class = template["spec"].get("storageClassName") or next(iter(classes), None)
    created_by_hand = all(item["spec"].get("local") and PROVISIONED not in annotations_of(item) for item in volumes)
    # Without a class, a new local volume would not find its claim.
    local = bool(volumes) and created_by_hand and bool(storage_class)
    parents = [posixpath.dirname(item["spec"]["local"]["path"]) for item in volumes if local]
    return {
        "storage": "local" if local else "dynamic",
        "storage_class": storage_class,
        "storage_size": template["spec"]["resources"]["requests"]["storage"],
        "local_path": posixpath.commonpath(parents).rstrip("/") if local else None,
    }


def _derive_pod_options(found_cluster: ForeignCluster, container: Object) -> Options:
    """Derive the options of the pods from the existing pod template.

    Probes and stop hooks have no options. Pods get those of the collection when a changed option restarts them.
    """
    pod = found_cluster.pod_template["spec"]
    own_labels = build_collection_pod_labels(found_cluster)
    anti_affinity = (pod.get("affinity") or {}).get("podAntiAffinity") or {}
    is_required = bool(anti_affinity.get("requiredDuringSchedulingIgnoredDuringExecution"))
    variables = {
        item["name"]: item["value"]
        for item in container.get("env") or ()
        if "value" in item and item["name"] not in _OWN_VARIABLES and item != NO_REPORTS
    }
    kept_labels = {
        key: value
        for key, value in found_cluster.pod_labels.items()
        if key not in own_labels and not key.startswith(_TOOL_PREFIXES)
    }
    if find_services_that_would_lose_pods(found_cluster):
        kept_labels[ADOPTED] = found_cluster.names.name
    return {
        "image_pull_policy": container.get("imagePullPolicy"),
        "image_pull_secrets": [item["name"] for item in pod.get("imagePullSecrets") or ()],
        "resources": container.get("resources"),
        "env": variables,
        "anti_affinity": "required" if is_required else "preferred",
        "node_selector": pod.get("nodeSelector"),
        "tolerations": pod.get("tolerations"),
        "pod_labels": kept_labels,
        "pod_annotations": find_user_annotations(found_cluster.pod_template),
        "run_as": "image",
        "pod_security_context": pod.get("securityContext"),
        "container_security_context": container.get("securityContext"),
        "priority_class": pod.get("priorityClassName"),
        "termination_grace_period": pod.get("terminationGracePeriodSeconds"),
        "pod_overrides": drop_empty_fields(spec=_derive_pod_overrides(found_cluster, container)),
    }


def find_user_annotations(item: Object) -> dict[str, str]:
    """Return the annotations of an object, except those that kubectl and Helm set for themselves."""
    return {key: value for key, value in annotations_of(item).items() if not key.startswith(_TOOL_PREFIXES)}


def _find_extra_mounts(container: Object) -> list[Object]:
    """Return the mounts of the container, except those of the store and of the certificates."""
    mounts = [item for item in container.get("volumeMounts") or () if item["name"] != CLAIM_TEMPLATE_NAME]
    certs_dir = start_command.parse_start_settings(container).certs_dir
    certificate_volumes = {item["name"] for item in mounts if item["mountPath"] == certs_dir}
    return [item for item in mounts if item["name"] not in certificate_volumes]


def _derive_pod_overrides(found_cluster: ForeignCluster, container: Object) -> Options:
    """Return the parts of the pod template that no other option covers, for option `pod_overrides`."""
    pod = found_cluster.pod_template["spec"]
    account = pod.get("serviceAccountName")
    mounts = _find_extra_mounts(container)
    subdirectory = _find_store_subdirectory(container)
    replaced = {item["name"] for item in container.get("volumeMounts") or ()} - {item["name"] for item in mounts}
    database = drop_empty_fields(
        envFrom=container.get("envFrom"),
        workingDir=container.get("workingDir"),
        env=[item for item in container.get("env") or () if "value" not in item and item["name"] not in _OWN_VARIABLES],
        volumeMounts=[*mounts, *([{"name": CLAIM_TEMPLATE_NAME, "subPath": subdirectory}] if subdirectory else [])],
    )
    other_containers = [item for item in pod["containers"] if item is not container]
    fields = {key: value for key, value in pod.items() if key not in _IGNORED_POD_FIELDS}
    return {key: value for key, value in fields.items() if value != _POD_FIELD_DEFAULTS.get(key)} | drop_empty_fields(
        affinity={key: value for key, value in (pod.get("affinity") or {}).items() if key != "podAntiAffinity"},
        serviceAccountName=account if account not in ("default", found_cluster.names.name) else None,
        containers=[*([{"name": CONTAINER, **database}] if database else []), *other_containers],
        volumes=[item for item in pod.get("volumes") or () if item["name"] not in (CLAIM_TEMPLATE_NAME, *replaced)],
    )


def _find_store_subdirectory(container: Object) -> str:
    """Return the path of the data directory inside its volume; "" for the top, ".." if it is outside the volume."""
    mount: Object = next(
        (item for item in container.get("volumeMounts") or () if item["name"] == CLAIM_TEMPLATE_NAME), {}
    )
    command = start_command.parse_start_command(container)
    flags = dict(command.flags) if command else {}
    text = flags.get("store") or flags.get("s") or mount.get("mountPath", "")
    store = next((part.partition("=")[2] for part in text.split(",") if part.startswith("path=")), text)
    if not mount or not store.startswith("/"):
        return "" if mount else ".."
    relative_path = posixpath.relpath(store, mount["mountPath"])
    parts = [mount.get("subPath", ""), "" if relative_path == "." else relative_path]
    return ".." if relative_path.startswith("..") else "/".join(filter(None, parts))


def _derive_service_options(found_cluster: ForeignCluster, port: int) -> Options:
    """Derive type, annotations and node port from the existing public Service."""
    public = found_cluster.objects["Service"].get(found_cluster.names.public)
    if public is None:
        return {}
    kind = public["spec"].get("type", "ClusterIP")
    node_ports = [item.get("nodePort") for item in public["spec"].get("ports") or () if item["port"] == port]
    return {
        "service_type": kind,
        "service_annotations": find_user_annotations(public),
        "sql_node_port": next(iter(node_ports), None) if kind == "NodePort" else None,
    }


def _find_unsupported_settings(found_cluster: ForeignCluster, flags: t.Sequence[start_command.Flag]) -> t.Iterator[str]:
    """Yield the settings that no option covers, one sentence each."""
    sizes = [flag for flag in flags if flag.name in ("cache", "max-sql-memory")]
    for name, value in (*sizes, *_find_flags_without_option(flags)):
        if "$" in value:
            yield f"--{name}={value} of the start command, because it contains a shell variable"
    if found_cluster.statefulset["spec"].get("volumeClaimTemplates") and found_cluster.volumes is None:
        yield (
            "type of the volumes, because this account may not read PersistentVolumes. They are treated as if a storage "
            "class had created them"
        )
    mounted = [item["name"] for item in _find_extra_mounts(found_cluster.find_database_container)]
    if len(set(mounted)) < len(mounted):
        yield "second mount of volumes that the database container mounts twice"


def _find_adoption_obstacles(
    found_cluster: ForeignCluster, flags: t.Sequence[start_command.Flag], options: Options
) -> t.Iterator[str]:
    """Yield the reasons why the cluster cannot be adopted, each with what to do."""
    names = found_cluster.names
    spec = found_cluster.statefulset["spec"]
    new_cluster_advice = (
        "This cannot be changed: create a new cluster (playbook deploy) and move the data there "
        "(playbooks backup and restore)."
    )
    claims = [item["metadata"]["name"] for item in spec.get("volumeClaimTemplates") or ()]
    store_count = sum(flag.name in ("store", "s") for flag in flags)
    if claims != [CLAIM_TEMPLATE_NAME]:
        problem = f"its claims are called {', '.join(claims)}, not" if claims else "it has no claim template called"
        yield f"{problem} {CLAIM_TEMPLATE_NAME}. {new_cluster_advice}"
    elif store_count > 1 or _find_store_subdirectory(found_cluster.find_database_container) == "..":
        yield f"its data is not only on claim {CLAIM_TEMPLATE_NAME}. {new_cluster_advice}"
    if spec.get("serviceName") != names.name:
        yield (
            f"its headless Service is {spec.get('serviceName') or 'none'}, not {names.name}, so its nodes "
            f"have other addresses. Create the StatefulSet again with serviceName: {names.name} (kubectl delete "
            f"statefulset {names.name} --cascade=orphan, then apply), wait until its pods have restarted, and run "
            "this again."
        )
    if (spec.get("ordinals") or {}).get("start"):
        yield f"its pods are numbered from {spec['ordinals']['start']}, not from 0. {new_cluster_advice}"
    scale_command = f"kubectl scale statefulset {names.name} --replicas=3"
    if options["replicas"] == 2:
        yield f"it has 2 pods, but a cluster needs three. Give it a third one: {scale_command}"
    if options["replicas"] == 1 and not options["single_node"] and any(flag.name == "join" for flag in flags):
        yield f"it has 1 pod, but a cluster needs three. Give it two more: {scale_command}"
    for owner in (found_cluster.statefulset["metadata"].get("ownerReferences") or ())[:1]:
        owner_name = f"{owner['kind']} {owner['name']}"
        yield f"it belongs to {owner_name}, which would create it again. Delete {owner_name} with --cascade=orphan"
    budget = found_cluster.objects["PodDisruptionBudget"].get(names.budget)
    if budget and found_cluster.protects_other_pods(budget):
        yield f"PodDisruptionBudget {names.budget} protects other pods, but the collection needs its name. Rename it"
    ports = {options[port.option] or BY_NAME[port.option].default for port in PORTS}
    for name in (names.name, names.public):
        service = found_cluster.objects["Service"].get(name)
        if service is None:
            continue
        if name not in found_cluster.find_objects_selecting_pods("Service"):
            yield f"Service {name} belongs to other pods, but the collection needs its name. Rename it"
        if name == names.name and service["spec"].get("clusterIP") != "None":
            yield f"Service {name} is not headless. Delete it, and create it again with clusterIP: None"
        extra_ports = sorted(item["port"] for item in service["spec"].get("ports") or () if item["port"] not in ports)
        if extra_ports:
            yield (
                f"Service {name} has port {', '.join(map(str, extra_ports))}, which the database does not use. Create "
                "another Service for this port"
            )
