# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Functions that create the objects of an API server and the rows of an engine. The cluster is always db/kw.

They use the collection's own manifests only for objects that an earlier run has written.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.gate import Gate
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.cluster import plan_cluster
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.plan import Plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import manifests, volume_manifests
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.allowed_values import (
    parse_requested_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import (
    LAST_RELEASE,
    STORE_IDENTITY,
    Names,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.options import OPTIONS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.spec import Spec, resolve_spec
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.engine_health import (
    EngineHealth,
    Job,
    Store,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal, Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.look import (
    ALL_KINDS,
    read_engine_health,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.observed import Observed
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.ranges import Range
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.store_identity import StoreIdentity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.parse import NodeRow
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES

from tests.support.cluster.fakes import copied
from tests.support.failures import check_resumable

Object = dict[str, Any]
# The collection does not know the cluster version of 3.3.0, so an upgrade to it waits until the user finalises it.
OLD, NEW, NEXT_MINOR = "kwdb/kwdb:3.2.1", "kwdb/kwdb:3.2.2", "kwdb/kwdb:3.3.0"
ID = "0d8b4f4c-4c5a-4b8e-9d4e-2f6a3f1f7c11"
NAMES = Names("kw", "db")
LABELS = {
    "app.kubernetes.io/name": "kaiwudb",
    "app.kubernetes.io/instance": "kw",
    "app.kubernetes.io/managed-by": "kaiwudb.kubernetes",
}
# What Services and the StatefulSet select.
POD_LABELS = {
    "app.kubernetes.io/name": "kaiwudb",
    "app.kubernetes.io/instance": "kw",
    "app.kubernetes.io/component": "database",
}
REQUIRED = {"name": "kw", "namespace": "db", "image": OLD, "security": "insecure"}
DEFAULT = {option.name: option.default for option in OPTIONS}

RETIRED = {"kaiwudb.kubernetes/retired": "2026-11-23T09:30:00Z"}


def spec(**options: Any) -> Spec:
    """Return the options of a new cluster; by default it has three nodes with the image OLD."""
    return resolve_spec(parse_requested_options({**REQUIRED, **options}), None)


def spec_for(state: Observed, **options: Any) -> Spec:
    """Return the options of a run on this cluster. An existing cluster needs only its name and namespace."""
    required = REQUIRED if state.options_in_force is None else {"name": "kw", "namespace": "db"}
    return resolve_spec(parse_requested_options({**required, **options}), state.options_in_force)


def pod(
    ordinal: int,
    *,
    image: str = OLD,
    revision: str = "r1",
    ready: bool = True,
    phase: str = "Running",
    waiting: tuple[str, str] | None = None,
    exit_code: int | None = None,
    restarts: int = 0,
    deleting: bool = False,
    unschedulable: str = "",
) -> Object:
    """Create a pod of the cluster.

    Args:
        waiting: Reason and message of the container, if it is waiting.
        exit_code: The exit code of the container, if it has ended.
    """
    state: Object = {"running": {"startedAt": "2026-11-23T09:00:00Z"}}
    if waiting:
        state = {"waiting": {"reason": waiting[0], "message": waiting[1]}}
    elif exit_code is not None:
        state = {"terminated": {"exitCode": exit_code}}
    conditions = [{"type": "Ready", "status": "True" if ready else "False"}]
    if unschedulable:
        conditions = [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": unschedulable}]
    status: Object = {"phase": phase, "conditions": conditions}
    if not unschedulable and (phase != "Pending" or waiting):
        status["containerStatuses"] = [{"name": "kaiwudb", "image": image, "restartCount": restarts, "state": state}]
    meta: Object = {
        "name": f"kw-{ordinal}",
        "namespace": "db",
        "uid": f"pod-{ordinal}",
        "labels": {**LABELS, "app.kubernetes.io/component": "database", "controller-revision-hash": revision},
    }
    if deleting:
        meta["deletionTimestamp"] = "2026-11-23T10:00:00Z"
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": meta,
        "spec": {"nodeName": f"w{ordinal + 1}", "containers": [{"name": "kaiwudb", "image": image}]},
        "status": status,
    }


def unready_pods() -> list[Object]:
    return [pod(ordinal, ready=False) for ordinal in range(3)]


def with_managed_fields(original: Object, editor: str = "") -> Object:
    """Return the pod with `managedFields`, in which the API server notes who has set which field.

    Args:
        editor: The field manager that has changed the image of this pod, if any.
    """

    def entry(manager: str, container: Object) -> Object:
        fields = {"f:spec": {"f:containers": {'k:{"name":"kaiwudb"}': container}}}
        return {"manager": manager, "operation": "Update", "fieldsType": "FieldsV1", "fieldsV1": fields}

    image: Object = {"f:image": {}}
    entries = [entry("kube-controller-manager", {".": {}, "f:name": {}, **({} if editor else image)})]
    entries += [entry(editor, image)] if editor else []
    kubelet = {"manager": "kubelet", "operation": "Update", "subresource": "status", "fieldsV1": {"f:status": {}}}
    return {**original, "metadata": {**original["metadata"], "managedFields": [*entries, kubelet]}}


def row(node_id: int, ordinal: int | None = None, **fields: Any) -> NodeRow:
    """Return the row of a healthy node on the pod with that ordinal. Without an ordinal its address is NULL."""
    address = None if ordinal is None else f"kw-{ordinal}.kw.db.svc.cluster.local:26257"
    healthy = {"is_available": True, "is_live": True, "is_decommissioning": False, "is_draining": False}
    return NodeRow(
        **{"id": node_id, "address": address, "build": "V3.2.1", "gossiped_replicas": 20, **healthy, **fields}
    )


def removed_row(node_id: int, ordinal: int | None = None, **fields: Any) -> NodeRow:
    """Return the row of a decommissioned node that no longer runs."""
    dead = {"is_available": False, "is_live": False, "is_decommissioning": True, "gossiped_replicas": 0}
    return row(node_id, ordinal, **{**dead, **fields})


THIRD_NODE_DEAD = (row(1, 0), row(2, 1), row(3, 2, is_live=False))


def claim(ordinal: int, **annotations: str) -> Object:
    meta: Object = {"name": f"datadir-kw-{ordinal}", "namespace": "db", "labels": dict(LABELS)}
    if annotations:
        meta["annotations"] = annotations
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": meta, "spec": {}}


def volume(ordinal: int, node: str | None = None, *, uid: str = "", **annotations: str) -> Object:
    """Create a local volume with a fixed Kubernetes node.

    Args:
        uid: The uid of the claim that it is bound to.
    """
    manifest = copied(volume_manifests.build_local_volume(spec(), ordinal, node or f"w{ordinal + 1}"))
    if uid:
        manifest["spec"]["claimRef"]["uid"] = uid
    if annotations:
        manifest["metadata"]["annotations"] = annotations
    return manifest


def kube_node(
    name: str,
    *,
    zone: str = "",
    taints: Sequence[Mapping[str, str]] = (),
    cordoned: bool = False,
    ready: bool = True,
    **labels: str,
) -> Object:
    meta = {"name": name, "labels": {**labels, **({"topology.kubernetes.io/zone": zone} if zone else {})}}
    body: Object = {"taints": list(taints)} if taints else {}
    if cordoned:
        body["unschedulable"] = True
    conditions = [{"type": "Ready", "status": "True" if ready else "Unknown"}]
    return {"apiVersion": "v1", "kind": "Node", "metadata": meta, "spec": body, "status": {"conditions": conditions}}


def storage_class(name: str, provisioner: str = "example.com/disk", *, default: bool = False, **fields: Any) -> Object:
    annotations = {"storageclass.kubernetes.io/is-default-class": "true"} if default else {}
    meta = {"name": name, "annotations": annotations}
    return {"kind": "StorageClass", "metadata": meta, "provisioner": provisioner, **fields}


WORKERS = [kube_node(f"w{number}") for number in range(1, 6)]
ZONED = [kube_node("a1", zone="a"), kube_node("a2", zone="a"), kube_node("b1", zone="b"), kube_node("c1", zone="c")]


def statefulset(options: Spec, *, replicas: int | None = None, partition: int = 0, is_observed: bool = True) -> Object:
    """Create an existing StatefulSet of revision r1.

    Args:
        is_observed: Whether its controller has seen the newest generation.
    """
    manifest = copied(manifests.build_statefulset(options, PROFILES[options.engine], supports_sleep_action=True))
    manifest["metadata"].update(uid="sts-1", generation=4, resourceVersion="77")
    manifest["spec"]["replicas"] = options.replicas if replicas is None else replicas
    manifest["spec"]["updateStrategy"]["rollingUpdate"]["partition"] = partition
    manifest["status"] = {
        "observedGeneration": 4 if is_observed else 3,
        "updateRevision": "r1",
        "currentRevision": "r1",
    }
    return manifest


def updated_statefulset(partition: int, **options: Any) -> Object:
    """Create a StatefulSet whose template with these options is revision r2, while r1 is still the current one."""
    manifest = statefulset(spec(**options), partition=partition)
    manifest["status"]["updateRevision"] = "r2"
    return manifest


def index_by_name(*objects: Object) -> dict[str, Object]:
    return {item["metadata"]["name"]: item for item in objects}


def observed(
    *objects: Object,
    journal: Journal | None = None,
    nodes: Iterable[NodeRow] | None = None,
    namespace: Mapping[str, Any] | None = None,
    has_namespace: bool = True,
    **fields: Any,
) -> Observed:
    """Return the state of a Kubernetes cluster with only these objects.

    Args:
        has_namespace: Whether the namespace exists.
    """
    by_kind: dict[str, dict[str, Object]] = {kind: {} for kind in ALL_KINDS}
    for item in objects:
        by_kind[item["kind"]][item["metadata"]["name"]] = item
    namespace_object = {"metadata": {"name": "db"}} if namespace is None else namespace
    rows = None if nodes is None else tuple(nodes)
    silence = "" if rows is not None else "no pod is ready"
    return Observed(
        NAMES,
        namespace_object if has_namespace else None,
        by_kind,
        journal or Journal(),
        nodes=rows,
        **{"engine_silence": silence, **fields},
    )


def store_annotation(ordinal: int, rows: Sequence[NodeRow] = ()) -> dict[str, str]:
    """Return the store identity annotation for the volume of a pod.

    Args:
        rows: The nodes of the cluster; by default node N+1 is on pod N. If none is on the pod, the result is empty.
    """
    address = row(0, ordinal).address
    on_pod = [item for item in rows or [row(ordinal + 1, ordinal)] if item.address == address]
    node = max(on_pod, key=lambda item: (bool(item.is_live), item.id), default=None)
    if node is None:
        return {}
    return {STORE_IDENTITY: StoreIdentity(ID, node.id, node.id).to_json(), LAST_RELEASE: str(node.build).lstrip("V")}


JOURNAL = Journal(
    cluster_id=ID,
    initialized={"at": "2026-11-23T09:00:00Z", "who": "dba"},
    settings={"kv.kvserver.ts_split_interval": "0"},
)


def live(
    replicas: int = 3,
    *,
    options: Spec | None = None,
    pods: Sequence[Object] | None = None,
    nodes: Sequence[NodeRow] | None = None,
    journal: Journal = JOURNAL,
    extra: Sequence[Object] = (),
    without: Sequence[str] = (),
    sts: Object | None = None,
    **fields: Any,
) -> Observed:
    """Return the state of a healthy cluster whose objects are as the collection writes them.

    Args:
        extra: Additional objects, or replacements for those with the same name.
        without: Missing objects, as `KIND/NAME`.
    """
    wanted = options or spec(replicas=replicas)
    objects: list[Object] = [
        *copied(manifests.build_cluster_objects(wanted, PROFILES[wanted.engine])),
        sts or statefulset(wanted),
    ]
    objects += list(pods) if pods is not None else [pod(ordinal, image=wanted.image) for ordinal in range(replicas)]
    rows = nodes if nodes is not None else [row(ordinal + 1, ordinal) for ordinal in range(replicas)]
    for ordinal in range(replicas):
        annotations = store_annotation(ordinal, rows) if journal.cluster_id else {}
        objects += [claim(ordinal, **annotations), volume(ordinal, uid=f"claim-{ordinal}", **annotations)]
    by_name = {f"{item['kind']}/{item['metadata']['name']}": item for item in [*objects, *extra]}
    return observed(
        *(item for name, item in by_name.items() if name not in without), journal=journal, nodes=rows, **fields
    )


def without_engine(state: Observed, error: str = "cannot dial server") -> Observed:
    """Return a copy of the state in which the engine did not answer."""
    return replace(state, nodes=None, engine_silence=error)


def uninitialized(pods: Sequence[Object] | None = None, **fields: Any) -> Observed:
    """Return the state of a cluster that was created, but not initialised yet. By default its pods run."""
    fields = {"nodes": [], "journal": Journal(), **fields}
    return without_engine(live(pods=unready_pods() if pods is None else pods, **fields))


def cluster_with_builds(*builds: str | None, image: str = OLD, **fields: Any) -> Observed:
    """Return the state of a cluster whose nodes report these builds, and whose template has this image."""
    rows = [row(ordinal + 1, ordinal, build=build) for ordinal, build in enumerate(builds)]
    return live(len(builds), nodes=rows, **{"options": spec(image=image), **fields})


def ranges(
    replicas: Sequence[int] = (1, 2, 3), count: int = 4, *, wanted: int = 3, name: str = "bank.accounts"
) -> tuple[Range, ...]:
    return tuple(Range(number, name, frozenset(replicas), wanted) for number in range(1, count + 1))


def engine_health(
    all_ranges: Sequence[Range] | None = None, *, jobs: Sequence[Job] = (), stores: Sequence[Store] = (), **fields: Any
) -> EngineHealth:
    return EngineHealth(tuple(ranges() if all_ranges is None else all_ranges), tuple(jobs), tuple(stores), **fields)


def range_row(replicas: str | None = "{1,2,3}", start: Any = "/Table/60", *table: str | None) -> dict[str, Any]:
    """Return a range as a row of the engine's view.

    Args:
        table: Its database and table; by default bank.accounts.
    """
    database, name = table or ("bank", "accounts")
    columns = {"range_id": "7", "start_pretty": start, "replicas": replicas}
    return {**columns, "database_name": database, "table_name": name}


class Engine:
    """An engine with fixed rows for each table of its virtual schema.

    It records all requests in `asked`, and raises EngineError for those that it has no answer to.

    Args:
        nodes: The answer to `node status`.
        ids: The node ids that pods report.
        tables: The rows of each table. `series` stands for the query for ranges of time series.
    """

    profile = PROFILES["kwdb"]

    def __init__(
        self, nodes: Sequence[NodeRow] | None = None, ids: Mapping[str, int] | None = None, **tables: Sequence[Object]
    ) -> None:
        names = ("zones", "ranges_no_leases", "jobs", "kv_store_status", "cluster_settings")
        self.nodes, self.ids, self.asked = nodes, ids or {}, list[Any]()
        self.tables: dict[str, Any] = {**dict.fromkeys(names, ()), **tables}

    def read_node_status(self, *, pods: list[str]) -> Sequence[NodeRow]:
        self.asked.append(pods)
        if self.nodes is None:
            raise EngineError("hung", "node status did not answer", pods[0], "node status")
        return self.nodes

    def read_cluster_id(self, _pod: str = "") -> str:
        return ID

    def read_node_id(self, name: str) -> int:
        self.asked.append(name)
        if name not in self.ids:
            raise EngineError("hung", "did not answer", name, "sql")
        return self.ids[name]

    def run_query(self, _statement: str) -> list[Any]:
        return []

    def run_queries(self, *statements: str) -> list[Any]:
        self.asked += statements
        names = [
            "series" if "TS_RANGE" in text else text.partition("kwdb_internal.")[2].split()[0] for text in statements
        ]
        if not self.tables.keys() >= set(names):
            raise EngineError("sql", "column does not exist", "kw-0", "sql")
        return [self.tables[name] for name in names]


def health_from_tables(**tables: Sequence[Object]) -> EngineHealth:
    """Return the engine's health as it is read from these tables."""
    health = read_engine_health(Engine(**tables), live())  # type: ignore[arg-type]
    assert health is not None
    return health


def store(node_id: int, used: int = 10, available: int = 90, capacity: int = 100) -> Store:
    return Store(node_id, capacity, available, used)


def plan_of(wanted: Spec, state: Observed, nodes: Sequence[Object] | None = WORKERS) -> Plan:
    return plan_cluster(wanted, state, PROFILES[wanted.engine], kube_nodes=nodes)


def plan(state: Observed | None = None, nodes: Sequence[Object] | None = WORKERS, **options: Any) -> Plan:
    """Return the plan of a run with these options on an existing cluster."""
    current = live() if state is None else state
    return plan_of(spec_for(current, **{"confirm": NAMES.name, **options}), current, nodes)


def refusal(state: Observed | None = None, nodes: Sequence[Object] | None = WORKERS, **options: Any) -> TaskError:
    """Return the error with which a run with these options is refused."""
    with pytest.raises(TaskError) as error:
        plan(state, nodes, **options)
    check_resumable(error.value)
    return error.value


def ids(plan: Plan) -> list[str]:
    return [step.id for step in plan.steps]


def step_of(plan: Plan, name: str) -> Any:
    """Return the step with that id, also if this run does not do it."""
    return next(step for step in (*plan.steps, *plan.remaining) if step.id == name)


def remaining_ids(plan: Plan) -> list[str]:
    """Return the ids of the steps that this run does not do."""
    return [step.id for step in plan.remaining]


def journal_during(name: str, step: str = "", **facts: Any) -> Journal:
    """Return a journal in which this operation is under way."""
    return replace(JOURNAL, operation=Operation(name, step=step, who="ann", **facts))


def mid_upgrade(image: str = NEW, *, pulled: Mapping[str, Any] | None = None, **facts: Any) -> Observed:
    """Return the state in the middle of an upgrade of three pods: kw-2 has the new image, and kw-1 is next.

    Args:
        facts: Additional fields of the operation.
    """
    pods = [pod(0), pod(1), pod(2, image=image, revision="r2")]
    under_way = journal_during("upgrade", "upgrade/kw-1", image=image, replicas=3, **facts)
    return live(sts=updated_statefulset(1, image=image), pods=pods, journal=replace(under_way, pulled=pulled or {}))


def mid_scale_in(**journal_fields: Any) -> Observed:
    """Return the state in the middle of a scale-in from four pods to three: kw-3 is being decommissioned."""
    fields = {"leaving": {"pods": ["kw-3"], "replicas": 3}, **journal_fields}
    rows = [row(1, 0), row(2, 1), row(3, 2), row(4, 3, is_decommissioning=True)]
    return live(4, nodes=rows, journal=replace(journal_during("scale_in", "scale_in/kw-3", replicas=3), **fields))


def gate(gates: Iterable[Gate], name: str) -> tuple[str, str, bool]:
    """Return value, limit and result of the gate with this name."""
    found = next(item for item in gates if item.name == name)
    return found.value, found.limit, found.holds


def gate_sentence(gates: Iterable[Gate], name: str) -> str:
    return next(item.sentence for item in gates if item.name == name)


def gate_names(gates: Iterable[Gate]) -> list[str]:
    return [item.name for item in gates]
