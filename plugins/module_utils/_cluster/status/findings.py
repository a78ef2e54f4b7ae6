# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds the problems and hints that follow from the result of `kaiwudb_cluster_info`, with their remedies. Pure.

Those that need more than this result are in `observed_findings.py`.
"""

from __future__ import annotations

import typing as t

from ..._common.remedy import Remedy
from ..._tls import expiry
from ..plan.step_kinds import Kind, parse_step_id
from ..spec.operation_names import OperationName
from ..state.engine_health import MAX_FILL_PERCENT
from ..state.journal import NODE_OPERATIONS, Operation
from ..state.pause import END_PAUSE
from ..state.replica_check import build_options_of_restore
from ..state.stuck_ranges import choose_remedy_for_stuck_ranges
from ..state.way_back import build_end_of_maintenance
from .condition import ClusterInfo, State
from .finding import Finding, FindingKind

Data = t.Mapping[str, t.Any]
RemediesByPod = t.Mapping[str, t.Sequence[Remedy]]
MAX_NAMED_TABLES = 5  # tables that are listed by name
_DISK_WARNING_DAYS = 30  # days before the disks are full: time enough to buy one
_PLAYBOOKS: t.Mapping[str, str] = {
    OperationName.CREATE: "deploy",
    OperationName.INITIALIZE: "deploy",
    OperationName.ADOPT: "adopt",
    OperationName.UPGRADE: "upgrade",
    OperationName.RECONFIGURE: "deploy",
    OperationName.SCALE_OUT: "scale",
    OperationName.SCALE_IN: "scale",
    OperationName.FINALIZE: "finalize",
    OperationName.DECOMMISSION: "decommission",
    OperationName.RECOMMISSION: "decommission",
    OperationName.REPLACE_NODE: "replace_node",
    OperationName.STOP: "stop",
    OperationName.START: "start",
}


def list_findings_in_result(cluster_info: ClusterInfo, remedies_by_pod: RemediesByPod) -> list[Finding]:
    """Return the problems and hints. `remedies_by_pod` has the remedies for pods that are down or leaving."""
    cluster = cluster_info.get("cluster") or {}
    nodes = cluster_info.get("nodes") or ()
    rebuild = cluster_info.get("rebuild")
    return [
        *_find_cluster_problems(cluster),
        *_find_replica_problems(cluster_info.get("replica_check") or {}),
        *_find_stuck_ranges(cluster_info.get("ranges") or {}, nodes),
        *_find_node_problems(cluster_info, remedies_by_pod),
        *_find_restarts(nodes),
        *_find_unfinished_changes(cluster, cluster_info.get("journal") or {}),
        *_find_silent_tables(cluster_info.get("time_series") or ()),
        *_find_stopped_streams(cluster_info.get("streams") or ()),
        *_find_filling_disks(cluster_info.get("disks") or {}, nodes),
        *(_find_rebuild_problems(rebuild) if rebuild else _find_backup_problems(cluster_info.get("backup") or {})),
        *_find_certificate_problems(cluster),
        *_find_drift(cluster_info),
    ]


def _find_cluster_problems(cluster: Data) -> t.Iterator[Finding]:
    if cluster.get("stopped"):
        yield Finding(FindingKind.ASLEEP, State.HINT, remedies=[Remedy("start")])
    elif cluster.get("initialized") is False:
        yield Finding(FindingKind.UNINITIALISED, State.WARNING, remedies=[Remedy("deploy")])
    for pod in cluster.get("deleted_claims") or ():
        yield Finding(FindingKind.CLAIM_DELETED, State.BAD, about=pod, remedies=[Remedy("deploy")])
    if cluster.get("upgrade_stuck"):
        image = {"image": cluster["image"]}
        yield Finding(FindingKind.UPGRADE_STUCK, State.BAD, facts=image, remedies=[Remedy("upgrade", image)])


def _find_stopped_streams(streams: t.Iterable[Data]) -> t.Iterator[Finding]:
    for stream in streams:
        if stream["trouble"]:
            facts = {"name": stream["name"], "why": stream["trouble"]}
            yield Finding(FindingKind.STREAM_STOPPED, State.WARNING, facts=facts, remedies=[Remedy("start")])


def _find_replica_problems(check: Data) -> t.Iterator[Finding]:
    """Yield the nodes with damaged or suspect replicas. Only the one that comes first has a remedy."""
    for node in check.get("nodes") or ():
        is_next = node["pod"] and node["pod"] == check["replace"]
        yield Finding(
            FindingKind(f"replicas_{node['answer']}"),
            State.BAD,
            about=_name_node(node),
            facts={"tables": node["tables"], "why": node["evidence"]},
            remedies=[Remedy("replace_node", {"node": node["pod"]})] if is_next else [],
        )
    if crashes := check.get("crashes"):
        yield Finding(FindingKind.LOST_WRITE, State.WARNING, facts={"crashes": crashes})
    if tables := check.get("restore"):
        restore = Remedy("restore", build_options_of_restore(tables))
        yield Finding(FindingKind.NO_SOUND_REPLICA, State.BAD, facts={"tables": tables}, remedies=[restore])
    if check.get("gaps"):
        facts = {"compared": check["compared"], "ranges": check["ranges"], "why": "; ".join(check["gaps"])}
        yield Finding(FindingKind.REPLICAS_UNKNOWN, State.HINT, facts=facts)


def _find_stuck_ranges(ranges: Data, nodes: t.Sequence[Data]) -> t.Iterator[Finding]:
    """Yield a warning for each cause that keeps the database from replicating ranges."""
    for item in ranges.get("stuck") or ():
        yield Finding(
            FindingKind(f"stuck_{item['cause']}"),
            State.WARNING,
            facts={name: item[name] for name in ("tables", "setting", "value", "why")},
            remedies=[choose_remedy_for_stuck_ranges(item["cause"], _count_pods(nodes))],
        )


def judge_node(node: Data) -> Finding | None:
    """Return what is wrong with a node of a running cluster, without remedies; None if nothing is."""
    about = _name_node(node)
    if node.get("decommissioning"):
        return Finding(FindingKind.LEAVING, State.WARNING, about=about)
    if node.get("waits_for"):
        return Finding(FindingKind.WAITS, State.BAD, about=about, facts={"why": node["waits_for"]})
    if not node["pod"]:
        return Finding(FindingKind.PODLESS, State.WARNING, about=about)
    if not node["ready"] and node.get("trouble"):
        return Finding(FindingKind.NOT_READY_WHY, State.BAD, about=about, facts={"why": node["trouble"]})
    if not node["ready"]:
        return Finding(FindingKind.NOT_READY, State.BAD, about=about)
    if node.get("live") is False:
        return Finding(FindingKind.NOT_LIVE, State.BAD, about=about)
    return Finding(FindingKind.DRAINING, State.WARNING, about=about) if node.get("draining") else None


def _find_node_problems(cluster_info: ClusterInfo, remedies_by_pod: RemediesByPod) -> t.Iterator[Finding]:
    """Yield the problems of nodes and their disks. For the cluster, one node that is down is only a warning."""
    cluster = cluster_info.get("cluster") or {}
    if cluster.get("stopped"):
        return
    nodes = cluster_info.get("nodes") or ()
    has_majority = not ((cluster_info.get("ranges") or {}).get("unavailable") or cluster.get("upgrade_stuck"))
    pod_by_address = {node["address"]: node["pod"] for node in nodes if node["pod"] and node.get("address")}
    stores = {store["node"]: store for store in cluster_info.get("stores") or ()}
    for node in nodes:
        if not node["pod"] and (successor := pod_by_address.get(node["address"])):
            yield Finding(
                FindingKind.STORE_LOST,
                State.WARNING,
                about=successor,
                facts={"id": node["id"]},
                remedies=[Remedy("replace_node", {"node": successor})],
            )
        elif problem := judge_node(node):
            remedies = _choose_remedies_for_node(node, remedies_by_pod, has_majority=has_majority)
            yield Finding(problem.kind, State.WARNING, about=problem.about, facts=problem.facts, remedies=remedies)
        percent = calculate_disk_percent(stores.get(node.get("id"), {}))
        if percent and percent >= MAX_FILL_PERCENT:
            yield Finding(
                FindingKind.DISK_FULL,
                State.WARNING,
                about=_name_node(node),
                facts={"percent": percent},
                remedies=[_build_scale_out(nodes)],
            )


def _choose_remedies_for_node(node: Data, remedies_by_pod: RemediesByPod, *, has_majority: bool) -> list[Remedy]:
    """Return the remedies that can work. Only a member of a cluster with a majority can be replaced or removed."""
    if node["pod"]:
        can_be_replaced = has_majority and node.get("id")
        remedies = remedies_by_pod.get(node["pod"], ())
        return [remedy for remedy in remedies if can_be_replaced or remedy.playbook != "replace_node"]
    if has_majority and not node.get("decommissioning"):
        return [Remedy("decommission", {"node": f"id={node['id']}"}, is_decision=True)]
    return []


def calculate_disk_percent(store: Data) -> int | None:
    """Return how full the disk of a store is; None if that is not known."""
    capacity = store.get("capacity")
    return round(100 * (1 - store["available"] / capacity)) if capacity else None


def _name_node(node: Data) -> str:
    return str(node["pod"] or f"node {node['id']}")


def _count_pods(nodes: t.Sequence[Data]) -> int:
    return sum(bool(node["pod"]) for node in nodes)


def _build_scale_out(nodes: t.Sequence[Data]) -> Remedy:
    return Remedy("scale", {"replicas": _count_pods(nodes) + 1}, is_decision=True, changes_inventory=True)


def _find_restarts(nodes: t.Sequence[Data]) -> t.Iterator[Finding]:
    """Yield one hint for all restarted containers, because one support bundle has the logs of all."""
    if restarts := {node["pod"]: node["restarts"] for node in nodes if node.get("restarts")}:
        yield Finding(
            FindingKind.RESTARTED,
            State.HINT,
            about=", ".join(restarts),
            facts={"count": sum(restarts.values())},
            remedies=[Remedy("support_bundle")],
        )


def _find_unfinished_changes(cluster: Data, journal: Data) -> t.Iterator[Finding]:
    """Yield each change that was begun and not finished, such as a pause or a maintenance."""
    if journal.get("operation") and journal.get("interrupted"):
        operation = Operation.from_dict(journal["operation"])
        facts = {"operation": operation.name, "step": operation.step, "since": operation.since, "who": operation.who}
        remedies = (
            [END_PAUSE] if cluster.get("paused") else list_remedies_to_continue(operation, cluster.get("replicas"))
        )
        yield Finding(FindingKind.INTERRUPTED, State.WARNING, facts=facts, remedies=remedies)
    if why := cluster.get("paused"):
        yield Finding(FindingKind.PAUSED, State.HINT, facts={"why": why}, remedies=[END_PAUSE])
    held = journal.get("unfinalized") or {}
    if held and held.get("set", True):
        yield Finding(
            FindingKind.VERSION_HELD,
            State.HINT,
            facts={name: held.get(name) for name in ("version", "since", "image")},
            remedies=[Remedy("finalize", is_decision=True)],
        )
    elif held:
        yield Finding(FindingKind.VERSION_RELEASED, State.HINT, facts={"version": held.get("version")})
    if window := journal.get("window"):
        yield Finding(
            FindingKind.WINDOW,
            State.WARNING,
            facts={name: window.get(name) for name in ("node", "since", "who", "raised", "was")},
            remedies=[Remedy("maintain_node", {"kubernetes_node": window.get("node"), "maintenance_state": "ready"})],
        )
    for pod, replacement in sorted((journal.get("replacing") or {}).items()):
        yield Finding(
            FindingKind.REPLACING,
            State.WARNING,
            about=pod,
            facts={name: replacement.get(name) for name in ("since", "who")},
            remedies=[Remedy("replace_node", {"node": pod})],
        )


def list_remedies_to_continue(operation: Operation, current_replicas: int | None) -> list[Remedy]:
    """Return the run that continues an interrupted operation; [] if the journal does not tell enough."""
    step = parse_step_id(operation.step)
    # An eviction is named after its pod. Then the finding of the maintenance window names the Kubernetes node.
    if operation.name == OperationName.MAINTAIN_NODE and step.subject and step.kind is not Kind.EVICT:
        return [build_end_of_maintenance(step.subject)]
    playbook = _PLAYBOOKS.get(operation.name)
    if not playbook or (operation.name in NODE_OPERATIONS and not operation.pod):
        return []
    variables: dict[str, t.Any] = {}
    if operation.name == OperationName.UPGRADE and operation.image:
        variables["image"] = operation.image
    if operation.name in (OperationName.SCALE_OUT, OperationName.SCALE_IN) and operation.replicas is not None:
        variables["replicas"] = operation.replicas
        if (leaving := (current_replicas or 0) - operation.replicas) > 0:
            variables["confirm"] = leaving
    if operation.name in NODE_OPERATIONS:
        variables["node"] = operation.pod
    if operation.name == OperationName.RECOMMISSION:
        variables["node_state"] = "active"
    return [Remedy(playbook, variables)]


def _find_silent_tables(tables: t.Sequence[Data]) -> t.Iterator[Finding]:
    """Yield a warning for each of the first tables that receive no rows, and one with the number of the others."""
    silent = [item for item in tables if item["silent"]]
    for item in silent[:MAX_NAMED_TABLES]:
        kind = FindingKind.TABLE_SILENT if item["newest"] else FindingKind.TABLE_EMPTY
        yield Finding(kind, State.WARNING, about=f"{item['database']}.{item['table']}", facts={"since": item["newest"]})
    if silent[MAX_NAMED_TABLES:]:
        yield Finding(FindingKind.TABLES_SILENT, State.WARNING, facts={"tables": len(silent) - MAX_NAMED_TABLES})


def _find_filling_disks(disks: Data, nodes: t.Sequence[Data]) -> t.Iterator[Finding]:
    days = disks.get("days_left")
    if days is not None and days < _DISK_WARNING_DAYS:
        facts = {"days": days, "day": disks["full_at"][:10]}
        yield Finding(FindingKind.DISKS_FILL, State.WARNING, facts=facts, remedies=[_build_scale_out(nodes)])


def _find_rebuild_problems(rebuild: Data) -> t.Iterator[Finding]:
    progress = {"percent": rebuild["percent"]}
    if not rebuild["loading"]:
        yield Finding(FindingKind.REBUILD_UNFINISHED, State.WARNING, facts=progress, remedies=[Remedy("rebuild")])
    elif rebuild["seconds_left"]:
        yield Finding(FindingKind.HISTORY_LOADS, State.WARNING, facts={**progress, "left": rebuild["seconds_left"]})
    else:
        yield Finding(FindingKind.HISTORY_BEGINS, State.WARNING)
    if rebuild["reaches"]:
        yield Finding(FindingKind.HISTORY_REACHES, State.WARNING, facts={"reaches": rebuild["reaches"]})


def _find_backup_problems(backup: Data) -> t.Iterator[Finding]:
    back_up = [Remedy("backup")]
    if backup.get("hides"):
        rebuild = Remedy("rebuild", is_decision=True)
        yield Finding(FindingKind.HIDES_BACKUPS, State.WARNING, facts={"earlier": backup["hides"]}, remedies=[rebuild])
    if backup.get("failed"):
        facts = {"since": backup["failed"], "why": backup["why"]}
        yield Finding(FindingKind.BACKUP_FAILED, State.WARNING, facts=facts, remedies=back_up)
    if backup and not any(backup.get(what) for what in ("last", "schedule", "running", "failed", "hides")):
        yield Finding(FindingKind.NO_BACKUP, State.HINT, remedies=back_up)
    if backup.get("suspect"):
        yield Finding(FindingKind.BACKUP_SUSPECT, State.WARNING, facts={"tables": backup["suspect"]}, remedies=back_up)
    if backup.get("overdue"):
        yield Finding(FindingKind.BACKUP_OVERDUE, State.WARNING, facts={"late": backup["overdue"]}, remedies=back_up)


def _find_certificate_problems(cluster: Data) -> t.Iterator[Finding]:
    days = cluster.get("certificate_days")
    renew = [Remedy("deploy")]
    if cluster.get("security") == "insecure":
        yield Finding(FindingKind.INSECURE, State.HINT)
    elif days is not None and days < 0:
        yield Finding(FindingKind.CERTIFICATES_ENDED, State.BAD, facts={"days": -days}, remedies=renew)
    elif days is not None and days < expiry.WARNING_DAYS:
        yield Finding(FindingKind.CERTIFICATES_END, State.WARNING, facts={"days": days}, remedies=renew)


def _find_drift(cluster_info: ClusterInfo) -> t.Iterator[Finding]:
    """Yield the difference from the inventory. During an operation, that is only what it has still to do."""
    drift = cluster_info.get("drift")
    if not drift or (cluster_info.get("journal") or {}).get("operation"):
        return
    yield Finding(FindingKind.DRIFT, State.HINT, facts={"steps": drift}, remedies=[Remedy("deploy")])
    if any(parse_step_id(step).kind is Kind.DURABILITY for step in drift):
        yield Finding(FindingKind.DURABILITY_DRIFT, State.WARNING, remedies=[Remedy("deploy")])
