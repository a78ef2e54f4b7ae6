# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Derives options that the user has not set for a new cluster from the Kubernetes cluster. Pure.

That is done once, and the cluster remembers the result: no pod may restart or move because somebody adds a label, a storage class
or a node later.
"""

from __future__ import annotations

import difflib
import typing as t
from dataclasses import replace
from decimal import Decimal

from ..._common.errors import InputError, Reason, Refusal
from ..._common.quantities import parse_quantity
from ..._common.wording import pluralize, user_option_name
from ..._engine import start_command
from ..._engine.profiles import START_SINGLE_REPLICA
from ..spec import caches
from ..spec.allowed_values import parse_option
from ..spec.names import annotations_of
from ..spec.options import BY_NAME
from ..spec.pod_template import REQUIRED_SCC
from ..spec.spec import LOCAL_CLASS
from ..spec.volume_manifests import read_options_of_local_volume
from ..state import scheduling
from ..state.dns import parse_corefile_domains
from ..state.kube_nodes import localities_by_kube_node, obstacles_by_kube_node
from ..state.pods import find_database_container
from ..state.volumes import is_retired, is_smaller
from .machines import awaits_first_machine, may_get_more_machines
from .volumes.suitability import warn_of_shared_file_system

if t.TYPE_CHECKING:
    from ..._common.types import Object
    from ..spec.spec import Spec
    from ..state.observed import Observed

    # None if the account may not list the objects.
    _ListedObjects: t.TypeAlias = "t.Sequence[Object] | None"
    _ObjectReader: t.TypeAlias = "t.Callable[[], _ListedObjects]"

# Annotations of the default storage class. Kubernetes still accepts the older one, which some providers use.
_DEFAULT_CLASS = ("storageclass.kubernetes.io/is-default-class", "storageclass.beta.kubernetes.io/is-default-class")

# Provisioners whose volumes are host directories without node affinity: the volume does not say which Kubernetes node has it, so
# a pod that starts on another one has an empty volume. The provisioner of Kubernetes itself is for its tests, and its directories
# belong to root. Those of minikube and Docker Desktop can be used on a single node.
_TEST_PROVISIONER = "kubernetes.io/host-path"
_HOST_PATH_PROVISIONERS = (_TEST_PROVISIONER, "k8s.io/minikube-hostpath", "docker.io/hostpath")
NO_PROVISIONER = "kubernetes.io/no-provisioner"
_CLASSES_UNKNOWN = "the account may not list storage classes"

# KaiwuDB recommends 4 cores and 8 GB for a node in production. A machine of this size reports a little less than 8Gi.
_RECOMMENDED_CAPACITY = {"cpu": "4", "memory": "7500M"}
# The memory for new rows in each of four groups of time series. The default is 512 MiB.
_ROW_MEMORY_SETTING = "ts.mem_segment_size.max_limit"
_RECOMMENDED_REQUESTS = {"cpu": "4", "memory": "8Gi"}
# Every Kubernetes node also runs system pods. A pod that requests all resources of the node would stay Pending.
_NEEDED_ALLOCATABLE = {"cpu": "4500m", "memory": "9Gi"}


def choose_local_or_dynamic_storage(
    spec: Spec, observed: Observed, read_storage_classes: _ObjectReader, read_kube_nodes: _ObjectReader
) -> Spec:
    """Return the spec with `storage=dynamic` if a suitable storage class exists, else with `storage=local`.

    If `storage` is set already, return the spec unchanged. The two functions that read are only called if needed.
    """
    if "storage" in spec.requested or "storage" in spec.decided:
        return spec
    requested_class = spec.storage_class if "storage_class" in spec.requested else None

    def use_local_volumes(explanation: str) -> Spec:
        return spec.with_derived_option("storage", "local", explanation)

    def use_storage_class(explanation: str) -> Spec:
        return spec.with_derived_option("storage", "dynamic", explanation, storage_class=requested_class)

    local_options = ("local_path", "local_nodes", "local_pv_prepare")
    if given_option := next((name for name in local_options if name in spec.requested), ""):
        return use_local_volumes(f"{given_option} is given")
    if observed.options_from_claims:
        return use_storage_class("as the existing volumes")
    if observed.volumes:
        return use_local_volumes("as the existing volumes")
    storage_classes = read_storage_classes()
    if storage_classes is None:
        return use_local_volumes(_CLASSES_UNKNOWN)
    provisioning = [item for item in storage_classes if item.get("provisioner") != NO_PROVISIONER]
    explanation = f"no storage class {requested_class or 'is the default and'} provisions volumes"
    if chosen := next((item for item in provisioning if is_requested_storage_class(item, requested_class)), None):
        name = chosen["metadata"]["name"]
        if not _can_pod_lose_its_volume(spec, chosen, read_kube_nodes):
            return use_storage_class(f"storage class {name} provisions volumes")
        explanation = f"volumes of storage class {name} do not stay with the Kubernetes node that has the data"
    existing_names = [str(item["metadata"]["name"]) for item in storage_classes]
    if requested_class:
        _refuse_mistyped_storage_class(requested_class, existing_names)
    if requested_class not in (LOCAL_CLASS, *existing_names):
        _refuse_unasked_local_volumes(provisioning, explanation)
    return use_local_volumes(explanation)


def _refuse_unasked_local_volumes(provisioning_classes: t.Iterable[Object], explanation: str) -> None:
    """Raise InputError if a storage class could provide the volumes. In a cloud, a node's own disk ends with the node."""
    names = sorted(
        item["metadata"]["name"]
        for item in provisioning_classes
        if item.get("provisioner") not in _HOST_PATH_PROVISIONERS
    )
    if names:
        raise InputError(
            "storage_class",
            f"{explanation}. Set it to {' or '.join(names)}. To keep the data on the Kubernetes nodes' own disks, "
            f"which a cloud discards with their machines, set {user_option_name('storage')} to local",
        )


def take_options_from_local_volumes(spec: Spec, observed: Observed) -> Spec:
    """Return the spec with the options of the existing local volumes, as far as the user has not given others."""
    volumes = [volume for _name, volume in sorted(observed.volumes.items()) if not is_retired(volume)]
    if spec.storage != "local" or not volumes:
        return spec
    for name, value in read_options_of_local_volume(volumes[0]).items():
        if name not in spec.requested and (parsed := parse_option(BY_NAME[name], value)) != spec.values[name]:
            spec = spec.with_derived_option(name, parsed, "as the existing volumes")
    return spec


def _refuse_mistyped_storage_class(requested_name: str, existing_names: t.Sequence[str]) -> None:
    """Raise InputError if the requested storage class does not exist, but one with a similar name does.

    Any other name is allowed, because local volumes can have a class that does not exist.
    """
    for similar_name in difflib.get_close_matches(requested_name, existing_names, n=1, cutoff=0.7):
        if similar_name != requested_name:
            problem = f"there is no storage class {requested_name!r}; did you mean {similar_name!r}?"
            remedy = f"To use this name for local volumes, set {user_option_name('storage')} to local"
            raise InputError("storage_class", f"{problem} {remedy}")


def warn_of_ignored_storage_class(spec: Spec) -> tuple[str, ...]:
    """Return a warning if a new cluster uses local volumes although the user has named a storage class, or may have one."""
    decided = spec.storage == "local" and "storage" in spec.decided
    names_class = "storage_class" in spec.requested and spec.storage_class != LOCAL_CLASS
    if not decided or not (names_class or spec.decided["storage"] == _CLASSES_UNKNOWN):
        return ()
    where = "the data is stored on the Kubernetes nodes' own disks"
    return (f"{spec.name}: {spec.decided['storage']}, so {where}, in {spec.local_path}",)


def is_requested_storage_class(storage_class: Object, requested_name: str | None) -> bool:
    """Return whether the storage class has the requested name or, if no name is requested, is the default class."""
    if requested_name:
        return bool(storage_class["metadata"]["name"] == requested_name)
    return any(annotations_of(storage_class).get(name) == "true" for name in _DEFAULT_CLASS)


def _can_pod_lose_its_volume(spec: Spec, storage_class: Object, read_kube_nodes: _ObjectReader) -> bool:
    """Return whether a pod with a volume of this class can start on a Kubernetes node that does not have its data."""
    if storage_class.get("provisioner") not in _HOST_PATH_PROVISIONERS:
        return False
    if storage_class["provisioner"] == _TEST_PROVISIONER:
        return True
    kube_nodes = read_kube_nodes()
    return kube_nodes is None or sum(not reason for reason in obstacles_by_kube_node(spec, kube_nodes).values()) > 1


def warn_of_unsafe_storage_class(
    spec: Spec, read_storage_classes: _ObjectReader, kube_nodes: _ListedObjects
) -> tuple[str, ...]:
    """Return a warning if the storage class is a network file system, or does not keep pods with their data."""
    if spec.storage != "dynamic":
        return ()
    matching_class = next(
        (item for item in read_storage_classes() or () if is_requested_storage_class(item, spec.storage_class)), None
    )
    if matching_class is None:
        return ()
    if "storage" not in spec.requested or not _can_pod_lose_its_volume(spec, matching_class, lambda: kube_nodes):
        return tuple(warn_of_shared_file_system(spec, matching_class))
    return (
        f"{spec.name}: the data does not stay on one Kubernetes node with storage class "
        f"{matching_class['metadata']['name']}: if a pod starts on another node, its volume is empty. For "
        f"important data set {user_option_name('storage')} to local, or choose another "
        f"{user_option_name('storage_class')}, before you create the cluster.",
    )


def detect_cluster_domain(spec: Spec, read_corefile: t.Callable[[], str]) -> Spec:
    """Return the spec with `cluster_domain` taken from the configuration of CoreDNS, unless the option is set."""
    if "cluster_domain" in spec.requested or "cluster_domain" in spec.decided:
        return spec
    domains = parse_corefile_domains(read_corefile())
    if not domains or spec.cluster_domain in domains:
        return spec
    return spec.with_derived_option("cluster_domain", domains[0], "according to the DNS of the Kubernetes cluster")


def choose_default_locality(spec: Spec, kube_nodes: _ListedObjects) -> Spec:
    """Return the spec with `locality=node` if the option is not set and the Kubernetes nodes have zones, or may get them.

    This is decided only once, so that pods do not restart when somebody labels the nodes later.
    """
    if spec.locality or not spec.is_replicated:
        return spec
    if localities_by_kube_node(kube_nodes):
        return spec.with_derived_option("locality", "node", "the Kubernetes nodes have zones")
    if awaits_first_machine(spec, kube_nodes):
        return spec.with_derived_option("locality", "node", "Kubernetes nodes that are added later may have zones")
    return spec


def choose_automatic_caches(spec: Spec, options: t.Iterable[str] = tuple(caches.FLAGS)) -> Spec:
    """Return the spec with `auto` for those of these caches that neither the user nor the profile has sized."""
    unset = [name for name in options if name not in spec.requested and spec.values[name] == caches.QUARTER]
    return replace(spec, values={**spec.values, **dict.fromkeys(unset, caches.AUTO)})


def choose_durability(spec: Spec, observed: Observed) -> Spec:
    """Return the spec with the former durability, or with `auto` for production, unless the option is set."""
    if spec.durability or spec.engine != "kwdb":
        return spec
    if observed.journal.initialized:
        former = observed.journal.options.get("durability")
        return spec.with_derived_option("durability", former, "as before") if former else spec
    if observed.cluster_id:
        return spec.with_derived_option("durability", "auto", "the existing data keeps its mode")
    if spec.profile != "production":
        return spec
    return spec.with_derived_option(
        "durability", "auto", "journal on ext4 with data=journal (Linux 5.10 or later), or else the far slower sync"
    )


def choose_forgotten_durability(spec: Spec, observed: Observed) -> Spec:
    """Return the spec with a mode that syncs for production. If the cluster has one, it stays."""
    if spec.durability or spec.profile != "production" or spec.engine != "kwdb":
        return spec
    former = observed.stored_options.get("durability", "fast")
    explanation = "time series reach the disk before they are acknowledged"
    return spec.with_derived_option("durability", "sync" if former == "fast" else former, explanation)


def restore_options_from_pods(spec: Spec, observed: Observed) -> Spec:
    """Return the spec with the locality, start mode, durability, resources and caches of a pod that lost its StatefulSet."""
    pod = observed.pods[min(observed.pods)]
    if not spec.durability and start_command.has_sync_script(find_database_container(pod)):
        spec = spec.with_derived_option("durability", "auto", "as its pods run")
    if not spec.locality and any(volume["name"] == "topology" for volume in pod["spec"].get("volumes") or ()):
        own_region = any(start_command.OWN_REGION in word for word in find_database_container(pod).get("command") or ())
        spec = spec.with_derived_option("locality", "node" if own_region else "zone", "as its pods run")
    command = start_command.parse_start_command(find_database_container(pod))
    if command and command.subcommand == START_SINGLE_REPLICA and not spec.single_replica:
        spec = spec.with_derived_option("single_replica", True, "as its pods run")
    if not spec.run_as and REQUIRED_SCC in annotations_of(pod):
        spec = spec.with_derived_option("run_as", "openshift", "as its pods run")
    resources = find_database_container(pod).get("resources")
    if resources and not _has_resource_options(spec):
        spec = spec.with_derived_option("resources", resources, "as its pods run")
    size = caches.calculate_automatic_size(find_database_container(pod))
    if command and size != caches.QUARTER:
        spec = choose_automatic_caches(
            spec, [name for name, flag in caches.FLAGS.items() if (flag, size) in command.flags]
        )
    return spec


def format_lost_options_warning(spec: Spec) -> str:
    return (
        f"{spec.name}: its StatefulSet and its journal are gone, and with them the options that were given earlier. "
        "Options that are not in the inventory now have their defaults, so the next run may restart pods. "
        "Read its plan first."
    )


def choose_default_resource_requests(
    spec: Spec, kube_nodes: _ListedObjects, read_pods: t.Callable[[t.Collection[str]], _ListedObjects]
) -> Spec:
    """Return the spec with the recommended CPU and memory requests, if every usable Kubernetes node has them free.

    `read_pods` lists the pods on these nodes, and is only called if needed.
    """
    resources = {"requests": dict(_RECOMMENDED_REQUESTS)}
    if not _has_resource_options(spec) and awaits_first_machine(spec, kube_nodes):
        explanation = (
            "KaiwuDB advises it for production, and autoscalers choose machines by it. "
            f"For machines of up to 4 cores or 8Gi, set {user_option_name('resources')}"
        )
        return spec.with_derived_option("resources", resources, explanation)
    sizes = _find_sizes_of_usable_nodes(spec, kube_nodes, "allocatable")
    if not sizes or warn_of_small_nodes(spec, kube_nodes):  # then the warning says that pods request nothing
        return spec
    amounts = f"{_RECOMMENDED_REQUESTS['cpu']} cores and {_RECOMMENDED_REQUESTS['memory']}"
    if tight_nodes := [name for name in sorted(sizes) if not _has_enough_resources(sizes[name], _NEEDED_ALLOCATABLE)]:
        explanation = (
            f"nothing is requested, because a request of {amounts} would leave no room for system pods on "
            f"{', '.join(tight_nodes)}"
        )
        return spec.with_derived_option("resources", {}, explanation)
    other_pods = read_pods(sizes)
    if other_pods is None:
        explanation = "the account may not see what other pods request, so nothing is requested"
        return spec.with_derived_option("resources", {}, explanation)
    used = scheduling.requests_by_kube_node(other_pods)
    full_nodes = [
        name for name in sorted(sizes) if not _has_enough_resources(sizes[name], _RECOMMENDED_REQUESTS, used.get(name))
    ]
    if full_nodes:
        explanation = f"{', '.join(full_nodes)} does not have {amounts} free, which KaiwuDB advises for production"
        return spec.with_derived_option("resources", {}, explanation)
    return spec.with_derived_option("resources", resources, "KaiwuDB advises it for production")


def warn_of_small_nodes(spec: Spec, kube_nodes: _ListedObjects) -> tuple[str, ...]:
    """Return a warning if Kubernetes nodes are smaller than recommended and the user has not set the resources of pods."""
    sizes = _find_sizes_of_usable_nodes(spec, kube_nodes, "capacity")
    small = {name: size for name, size in sizes.items() if not _has_enough_resources(size, _RECOMMENDED_CAPACITY)}
    if not small:
        return ()
    name = min(small, key=lambda item: [parse_quantity(small[item][key]) for key in _RECOMMENDED_CAPACITY])
    actual_size = f"{small[name]['cpu']} cores and {float(parse_quantity(small[name]['memory'])) / 1e9:.1f} GB"
    more = f" ({len(small)} Kubernetes nodes have less than advised)" if len(small) > 1 else ""
    return (
        f"{spec.name}: KaiwuDB advises 4 cores and 8 GB for each node in production, but {name} has {actual_size}{more}. "
        "This is enough for a trial. The pods request nothing; to change this, set kaiwudb_resources.",
    )


def warn_of_low_memory_limit(spec: Spec) -> tuple[str, ...]:
    """Return a warning if the caches of time series could exceed the pods' memory limit."""
    limit = spec.memory or ((spec.resources or {}).get("limits") or {}).get("memory")
    if spec.engine != "kwdb" or _ROW_MEMORY_SETTING in (spec.settings or {}):
        return ()
    if not limit or not is_smaller(limit, _RECOMMENDED_CAPACITY["memory"]):
        return ()
    return (
        f"{spec.name}: {limit} of memory is enough without time series. With time series, their caches need up to "
        f"3 GiB in addition. Set {user_option_name('memory')} to 8Gi, or limit these caches with "
        f"{user_option_name('settings')}={{{_ROW_MEMORY_SETTING}: 128MiB, ts.block.lru_cache.max_limit: 256MiB}}.",
    )


def _has_resource_options(spec: Spec) -> bool:
    return any(spec.values[name] is not None for name in ("cpu", "memory", "resources"))


def _find_sizes_of_usable_nodes(spec: Spec, kube_nodes: _ListedObjects, status_field: str) -> dict[str, Object]:
    """Return CPU and memory of each Kubernetes node that can run a pod; {} if the user has set resources for pods.

    `status_field` is `allocatable` or `capacity`.
    """
    if kube_nodes is None or _has_resource_options(spec):
        return {}
    usable_nodes = {name for name, reason in obstacles_by_kube_node(spec, kube_nodes).items() if not reason}
    sizes = {node["metadata"]["name"]: node.get("status", {}).get(status_field) for node in kube_nodes}
    return {name: size for name, size in sizes.items() if name in usable_nodes and size}


def _has_enough_resources(
    size: Object, needed: t.Mapping[str, str], used_resources: t.Mapping[str, Decimal] | None = None
) -> bool:
    return all(
        parse_quantity(size[name]) - (used_resources or {}).get(name, 0) >= parse_quantity(amount)
        for name, amount in needed.items()
    )


def refuse_too_few_kube_nodes(spec: Spec, kube_nodes: _ListedObjects) -> None:
    if may_get_more_machines(spec, kube_nodes):
        return
    reasons = obstacles_by_kube_node(spec, kube_nodes)
    usable_nodes = sorted(name for name, reason in reasons.items() if not reason)
    needed_count = spec.replicas if spec.anti_affinity == "required" else 1
    if len(usable_nodes) >= needed_count:
        return
    usable_count = len(usable_nodes)
    usable_names = f" ({', '.join(usable_nodes)})" if usable_nodes else ""
    reasons_of_others = "".join(f"; {name} {reason}" for name, reason in sorted(reasons.items()) if reason)
    explanation = (
        f"{spec.name} needs {pluralize(needed_count, 'Kubernetes node')} for "
        f"{pluralize(spec.replicas, 'database node')}, but only {usable_count} can be used"
        f"{usable_names}{reasons_of_others}"
    )
    more_nodes = (
        f"Kubernetes nodes, or allow more of them with {user_option_name('local_nodes')}, "
        f"{user_option_name('node_selector')} or tolerations"
    )
    remedy = f"Add {more_nodes}."
    if usable_count in (1, 2):
        remedy = (
            f"On a small Kubernetes cluster set {user_option_name('profile')} to trial, which allows several "
            f"database nodes on one Kubernetes node. Or set {user_option_name('single_node')} to true for one "
            f"database node without replicas. For production: add {more_nodes}."
        )
    elif usable_nodes:
        remedy = (
            f"Add {more_nodes}. Or lower {user_option_name('replicas')}, or set "
            f"{user_option_name('anti_affinity')} to preferred."
        )
    raise Refusal(explanation, Reason.NO_NODE, remedy)


def list_automatically_chosen_options(spec: Spec) -> tuple[dict[str, t.Any], ...]:
    """Return the options that were derived from the Kubernetes cluster, each with its value and the reason."""
    return tuple({"option": name, "value": spec.values[name], "why": why} for name, why in spec.decided.items())
