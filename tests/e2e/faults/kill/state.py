# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Compares a cluster with the desired state, without using the collection."""

from __future__ import annotations

import json
import re
import shutil
from dataclasses import dataclass, field
from typing import Any

from tests.support.kind import kindlab
from tests.support.kind.kindlab import Place, is_ready, kubectl

Object = dict[str, Any]
KINDS = "statefulsets,pods,persistentvolumeclaims,services,poddisruptionbudgets,configmaps,leases,serviceaccounts"
ID = "kaiwudb.kubernetes/cluster-id"
RETIRED = "kaiwudb.kubernetes/retired"


@dataclass(frozen=True)
class Wanted:
    """The desired state. With 0 replicas nothing of the cluster may be left. A stopped cluster has everything but pods."""

    replicas: int
    image: str = ""
    initialized: bool = True
    stopped: bool = False

    @property
    def pods(self) -> int:
        return 0 if self.stopped else self.replicas


@dataclass
class Found:
    """The actual state.

    Args:
        objects: objects of the namespace by kind and name.
        rows: the output of `node status --decommission`.
        ids: cluster id according to each pod.
        directories: directories of this namespace's volumes on all Kubernetes nodes; None if they cannot be read.
        holders: ids of all nodes that have replicas.
    """

    name: str
    namespace: str
    objects: dict[str, dict[str, Object]]
    volumes: dict[str, Object] = field(default_factory=dict)
    rows: list[dict[str, str]] = field(default_factory=list)
    ids: dict[str, str] = field(default_factory=dict)
    directories: list[str] | None = None
    holders: set[str] = field(default_factory=set)

    @property
    def journal(self) -> Object | None:
        kept = self.objects.get("ConfigMap", {}).get(f"{self.name}-journal")
        return json.loads(kept["data"]["journal"]) if kept else None


def compare(place: Place, name: str, wanted: Wanted, cluster_id: str) -> tuple[list[str], str]:
    """Return all differences from the desired state, and the id that the cluster must keep from now on.

    ``cluster_id`` is the id that it had before; "" for a new cluster.
    """
    try:
        found = read_state(place, name, wanted, all_ids=not cluster_id)
    except (AssertionError, IndexError) as error:  # from kubectl, or because the engine does not answer
        return [f"the state cannot be seen: {error}"], cluster_id
    lasting_id = cluster_id or next(iter(found.ids.values()), "")
    return list_differences(found, wanted, cluster_id), lasting_id if wanted.replicas else ""


def read_state(place: Place, name: str, wanted: Wanted, *, all_ids: bool = False) -> Found:
    """Read the state. With ``all_ids`` ask every pod for the cluster id, not only the first."""
    objects: dict[str, dict[str, Object]] = {}
    for item in json.loads(kubectl("--namespace", place.namespace, "get", KINDS, "--output=json"))["items"]:
        objects.setdefault(item["kind"], {})[item["metadata"]["name"]] = item
    selector = f"--selector=kaiwudb.kubernetes/namespace={place.namespace}"
    volumes = json.loads(kubectl("get", "persistentvolumes", selector, "--output=json"))["items"]
    found = Found(name, place.namespace, objects, {item["metadata"]["name"]: item for item in volumes})
    if wanted.pods and wanted.initialized:
        found.rows = place.node_rows(name)
        # Do not use the nodes' own counters: a stopped node keeps its last value.
        found.holders = set(re.findall(r"\d+", place.sql(name, "SELECT replicas FROM kwdb_internal.ranges_no_leases")))
        query = "SELECT value FROM kwdb_internal.node_build_info WHERE field = 'ClusterID'"
        for ordinal in range(wanted.replicas if all_ids else 1):
            found.ids[f"{name}-{ordinal}"] = place.sql(name, query, ordinal).split()[-1]
    listed = [kindlab.on_node(node, "ls", place.local_path, check=False).split() for node in kindlab.workers()]
    found.directories = sorted(name for names in listed for name in names) if shutil.which("docker") else None
    return found


def list_differences(found: Found, wanted: Wanted, cluster_id: str = "") -> list[str]:
    """Return a sentence for each difference from the desired state."""
    if not wanted.replicas:
        return _list_leftovers(found)
    comparisons = (_compare_statefulset, _compare_pods, _compare_volumes, _compare_lock_and_journal)
    said = [text for comparison in comparisons for text in comparison(found, wanted)]
    return said + (_compare_database(found, wanted, cluster_id) if wanted.initialized and wanted.pods else [])


def _list_leftovers(found: Found) -> list[str]:
    """Return what a removed cluster has left, except the namespace's own account and objects of others."""
    mine = [
        f"{kind} {name}"
        for kind, items in found.objects.items()
        for name, item in items.items()
        if kind in ("StatefulSet", "Pod", "PersistentVolumeClaim", "Lease")
        or (item["metadata"].get("labels") or {}).get("app.kubernetes.io/instance") == found.name
    ]
    mine += [f"PersistentVolume {name}" for name in found.volumes]
    mine += [f"directory {name}" for name in found.directories or ()]
    return [f"left behind: {', '.join(mine)}"] if mine else []


def _pod_names(found: Found, wanted: Wanted) -> list[str]:
    return [f"{found.name}-{ordinal}" for ordinal in range(wanted.replicas)]


def _compare_statefulset(found: Found, wanted: Wanted) -> list[str]:
    live = found.objects.get("StatefulSet", {}).get(found.name)
    if live is None:
        return ["there is no StatefulSet"]
    said = []
    if live["spec"]["replicas"] != wanted.pods:
        said.append(f"the StatefulSet has {live['spec']['replicas']} replicas, not {wanted.pods}")
    image = live["spec"]["template"]["spec"]["containers"][0]["image"]
    if image != wanted.image:
        said.append(f"the template's image is {image}, not {wanted.image}")
    return said


def _compare_pods(found: Found, wanted: Wanted) -> list[str]:
    pods = found.objects.get("Pod", {})
    said = []
    if sorted(pods) != _pod_names(found, wanted)[: wanted.pods]:
        said.append(f"pods are {sorted(pods)}, not {_pod_names(found, wanted)[: wanted.pods]}")
    live = found.objects.get("StatefulSet", {}).get(found.name, {})
    revision = live.get("status", {}).get("updateRevision")
    for name in _pod_names(found, wanted):
        pod = pods.get(name)
        if pod is None:
            continue
        if pod["spec"]["containers"][0]["image"] != wanted.image:
            said.append(f"pod {name} runs {pod['spec']['containers'][0]['image']}, not {wanted.image}")
        if pod["metadata"]["labels"].get("controller-revision-hash") != revision:
            said.append(f"pod {name} is not of the newest template")
        if pod["metadata"].get("deletionTimestamp"):
            said.append(f"pod {name} is being deleted")
        if pod["status"]["phase"] != "Running" or (wanted.initialized and not is_ready(pod)):
            said.append(f"pod {name} is {pod['status']['phase']}, Ready {is_ready(pod)}")
    return said


def _compare_volumes(found: Found, wanted: Wanted) -> list[str]:
    names = _pod_names(found, wanted)
    claims, said = found.objects.get("PersistentVolumeClaim", {}), []
    if sorted(claims) != [f"datadir-{name}" for name in names]:
        said.append(f"claims are {sorted(claims)}, not those of {names}")
    expected = [f"{found.namespace}.{name}" for name in names]
    if sorted(found.volumes) != expected:
        said.append(f"volumes are {sorted(found.volumes)}, not {expected}")
    if found.directories is not None and found.directories != expected:
        said.append(f"directories on the nodes are {found.directories}, not {expected}")
    for kind, items in (("claim", claims), ("volume", found.volumes)):
        for name, item in items.items():
            if item["status"].get("phase") != "Bound":
                said.append(f"{kind} {name} is {item['status'].get('phase')}")
            if RETIRED in (item["metadata"].get("annotations") or {}):
                said.append(f"{kind} {name} is marked as left by a node")
    return said


def _compare_lock_and_journal(found: Found, wanted: Wanted) -> list[str]:
    said = []
    lease = found.objects.get("Lease", {}).get(f"{found.name}-lock")
    if lease is None or lease["spec"].get("holderIdentity"):
        said.append(f"the lock is {'missing' if lease is None else 'held by ' + lease['spec']['holderIdentity']}")
    journal = found.journal
    if journal is None:
        said.append("there is no journal")
    elif journal.get("operation"):
        said.append(f"the journal says that {journal['operation'].get('name')} is under way")
    elif bool(journal.get("initialized")) != wanted.initialized:
        said.append(f"the journal says initialized: {journal.get('initialized')}")
    elif journal.get("initializing") and wanted.initialized:
        said.append("the journal says that init is under way")
    return said


def _compare_database(found: Found, wanted: Wanted, cluster_id: str) -> list[str]:
    said = []
    ids = set(found.ids.values())
    noted = (found.journal or {}).get("cluster_id")
    if ids != {noted}:
        said.append(f"the pods say cluster {sorted(ids)}, the journal says {noted}")
    if cluster_id and ids != {cluster_id}:
        said.append(f"the pods say cluster {sorted(ids)}; it was {cluster_id}")
    stamped = {
        (item["metadata"].get("annotations") or {}).get(ID)
        for item in [*found.objects.get("PersistentVolumeClaim", {}).values(), *found.volumes.values()]
    }
    if stamped != {noted}:
        said.append(f"claims and volumes are stamped with {stamped}, the cluster is {noted}")
    staying = [row for row in found.rows if row["is_decommissioning"] != "true"]
    hosts = sorted(row["address"].split(".")[0] for row in staying)
    if hosts != _pod_names(found, wanted):
        said.append(f"nodes that stay are {hosts}, not {_pod_names(found, wanted)}")
    silent = [row["address"] for row in staying if (row["is_live"], row["is_available"]) != ("true", "true")]
    if silent:
        said.append(f"nodes {silent} are not live")
    tag = wanted.image.rpartition(":")[2]
    other = {row["build"] for row in staying if tag not in row["build"]}
    if other and tag[:1].isdigit():
        said.append(f"nodes run build {sorted(other)}, the image is {wanted.image}")
    holding = [row["id"] for row in found.rows if row not in staying and row["id"] in found.holders]
    if holding:
        said.append(f"nodes {holding} have left and still hold replicas")
    return said
