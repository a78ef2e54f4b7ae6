# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The report on one cluster as data: the page shows it, and programs read it as JSON. Pure."""

from __future__ import annotations

import typing as t
from collections import defaultdict

from .._cluster.spec.names import Names
from .._cluster.state.backups import BackupState, describe_backup_state
from .._cluster.state.journal import Operation, Outcome
from .._cluster.state.kube_nodes import zones_by_kube_node
from .._cluster.state.pods import find_condition, restart_count_of
from .._cluster.state.scheduling import is_kube_node_ready
from .._cluster.status.condition import ClusterInfo, Condition, State, judge_cluster_health
from .._cluster.status.findings import (
    calculate_disk_percent,
    judge_node,
    list_findings_in_result,
    list_remedies_to_continue,
)
from .._cluster.status.status_lines import format_operation_change
from .._common.quantities import format_bytes
from .._common.times import to_unix_time
from .._common.types import Object
from .._kube.answers import get_last_event_time
from . import attention
from .attention import build_sentence
from .language import Translator
from .model import Sentence

Data = t.Mapping[str, t.Any]
ObjectsByKind = t.Mapping[str, t.Sequence[Object]]
_SETTLING_SECONDS = 60  # seconds after an operation in which Kubernetes' warnings still count as its effects
_MAX_EVENTS = 12
_CLUSTER_FIELDS = ("version", "image", "replicas", "nodes_live", "security", "certificate_days", "ranges", "cluster_id")
_NODE_FIELDS = ("pod", "id", "zone", "build", "replicas", "started_at", "address", "volume", "size")


def build_report(
    cluster_info: ClusterInfo | None,
    objects: ObjectsByKind,
    missing: t.Mapping[str, str],
    *,
    created_at: str,
    names: Names,
    server: str,
) -> dict[str, t.Any]:
    """Return the report on a cluster as data that can be written as JSON.

    `cluster_info` is the result of kaiwudb_cluster_info; None if it could not be read. `objects` are Kubernetes
    objects by kind and may be empty. `missing` says for each thing that could not be read why.
    """
    known_info = cluster_info or {}
    cluster = known_info.get("cluster") or {}
    known_nodes = known_info.get("nodes") or [_build_node_from_pod(pod) for pod in objects.get("Pod", ())]
    nodes = [_build_node_entry(node, known_info, objects) for node in known_nodes]
    if known_info.get("nodes"):
        concerns = attention.list_concerns(known_info)
    else:
        concerns = [attention.render_finding(item) for item in list_findings_in_result({"nodes": known_nodes}, {})]
    journal, english = known_info.get("journal") or {}, Translator("en", created_at)
    operations = (journal.get("operation"), *reversed(journal.get("history") or ()))
    return {
        "made": created_at,
        "server": server,
        **build_verdict(cluster_info),
        "cluster": {
            "name": names.name,
            "namespace": names.namespace,
            **{key: cluster.get(key) for key in _CLUSTER_FIELDS},
        },
        "total_ranges": (known_info.get("ranges") or {}).get("total"),
        "replica_check": known_info.get("replica_check"),
        "backups": known_info.get("backup"),
        "backup": _describe_backups(known_info.get("backup"), created_at),
        "attention": concerns,
        "warnings": [": ".join(filter(None, (item["about"], english.translate_sentence(item)))) for item in concerns],
        "zones": _build_zones(nodes, known_info, objects),
        "nodes": nodes,
        "disks": known_info.get("disks"),
        "time_series": known_info.get("time_series") or [],
        "operations": _build_operation_entries(operations, cluster.get("replicas")),
        "events": _summarize_warning_events(objects.get("Event", ()), journal.get("history") or ()),
        "missing": dict(missing),
    }


def build_verdict(cluster_info: ClusterInfo | None) -> dict[str, t.Any]:
    """Return the report's fields `state`, `verdict` and `headline`, which say how healthy the cluster is."""
    state, verdict = State.UNKNOWN, [build_sentence("unread")]
    if cluster_info is not None:
        condition = judge_cluster_health(cluster_info)
        state, verdict = condition.state, _build_condition_sentences(condition, cluster_info)
    return {"state": state, "verdict": verdict, "headline": Translator("en").translate_and_join(verdict)}


def _build_condition_sentences(condition: Condition, cluster_info: ClusterInfo) -> list[Sentence]:
    code, nodes = condition.code, condition.nodes
    if code in ("absent", "uninitialised", "silent", "other_database"):
        return [build_sentence(code)]
    if code == "stopped":
        return [build_sentence("stopped_since", why=cluster_info["cluster"]["stopped"])]
    if code == "whole" and nodes == 1:
        return [build_sentence("one_whole")]
    if code in ("whole", "nodes_down") and (nodes == 1 or cluster_info["cluster"].get("single_replica")):
        return [build_sentence("live", live=condition.live, wanted=nodes), build_sentence("data_one_copy")]
    if code == "whole":
        return [build_sentence("all_whole", nodes=nodes)]
    counted = {"ranges": condition.ranges} if code in ("no_majority", "stuck", "few_replicas") else {}
    data = build_sentence("data_whole" if code == "nodes_down" else code, **counted)
    return [build_sentence("live", live=condition.live, wanted=nodes), data]


# ---- nodes


def _build_node_from_pod(pod: Object) -> Data:
    """Return what the pod itself tells about its database node, for a cluster whose status could not be read."""
    is_ready = find_condition(pod, "Ready").get("status") == "True"
    return {
        "pod": pod["metadata"]["name"],
        "kubernetes_node": pod["spec"].get("nodeName"),
        "ready": is_ready,
        "restarts": restart_count_of(pod),
    }


def _find_item_by_field(items: t.Iterable[Data] | None, field: str, value: object) -> Data:
    """Return the first item whose field has this value; {} if there is none."""
    return next((item for item in items or () if item[field] == value), {})


def _build_node_entry(node: Data, cluster_info: ClusterInfo, objects: ObjectsByKind) -> dict[str, t.Any]:
    """Return one database node: its IDs, where it runs, and the state of the node and its disk."""
    store = _find_item_by_field(cluster_info.get("stores"), "node", node.get("id"))
    volume = _find_item_by_field(cluster_info.get("volumes"), "name", node.get("volume"))
    pod = next((item for item in objects.get("Pod", ()) if item["metadata"]["name"] == node["pod"]), None)
    state, condition = _judge_node_state(node, is_stopped=bool((cluster_info.get("cluster") or {}).get("stopped")))
    capacity = store.get("capacity")
    return {
        **{name: node.get(name) for name in _NODE_FIELDS},
        "state": state,
        "condition": condition,
        "note": Translator("en").translate_sentence(condition) if condition else "",
        # A node without a pod will start again where its volume is.
        "kubernetes_node": node.get("kubernetes_node") or volume.get("kubernetes_node"),
        "restarts": restart_count_of(pod) if pod else 0,
        "disk_percent": calculate_disk_percent(store),
        # Size of the whole disk. Local volumes are directories on it and share it with other data.
        "disk_size": format_bytes(capacity) if capacity else None,
    }


def _judge_node_state(node: Data, *, is_stopped: bool) -> tuple[str, Sentence | None]:
    """Return the node's state, and a sentence that says what is wrong with it; the sentence is None if nothing is."""
    if is_stopped:
        return State.STOPPED, None
    problem = judge_node(node)
    return (problem.severity, build_sentence(str(problem.kind), **problem.facts)) if problem else (State.GOOD, None)


def _build_zones(nodes: t.Sequence[Data], cluster_info: ClusterInfo, objects: ObjectsByKind) -> list[dict[str, t.Any]]:
    """Return the zones with their Kubernetes nodes, and for each of these its pods and unused volumes."""
    kube_nodes = {item["metadata"]["name"]: item for item in objects.get("Node", ())}
    zones = zones_by_kube_node(kube_nodes.values())
    zones |= {node["kubernetes_node"]: node["zone"] for node in nodes if node["zone"]}
    content: defaultdict[str, dict[str, list[str]]] = defaultdict(lambda: {"pods": [], "unused_volumes": []})
    for node in nodes:
        content[node["kubernetes_node"] or ""]["pods"].append(node["pod"] or f"node {node['id']}")
    used = {node["volume"] for node in nodes}
    for volume in cluster_info.get("volumes") or ():
        if volume["name"] not in used:
            content[volume["kubernetes_node"] or ""]["unused_volumes"].append(volume["name"])
    by_zone: dict[str, list[dict[str, t.Any]]] = {}
    for name in sorted(content):
        problems = _find_kube_node_problems(kube_nodes[name]) if name in kube_nodes else []
        entry = {"name": name, "wrong": problems, "note": ", ".join(map(Translator("en"), problems)), **content[name]}
        by_zone.setdefault(zones.get(name, ""), []).append(entry)
    return [{"name": zone, "kubernetes_nodes": by_zone[zone]} for zone in sorted(by_zone)]


def _find_kube_node_problems(node: Object) -> list[str]:
    """Return whether a Kubernetes node is not ready or cordoned, as a list of codes in words.py."""
    cordoned = ["machine_cordoned"] if node["spec"].get("unschedulable") else []
    return cordoned if is_kube_node_ready(node) else ["machine_not_ready", *cordoned]


# ---- what was done, and what went wrong


def _describe_backups(backup: Data | None, created_at: str) -> str | None:
    state = BackupState.from_dict(backup or {})
    return next(iter(describe_backup_state(state, to_unix_time(created_at) or 0.0)), None)


def _summarize_warning_events(events: t.Sequence[Object], history: t.Iterable[Data]) -> list[dict[str, t.Any]]:
    """Return Kubernetes' warning events, newest first, with one entry for each object and reason.

    Warnings during an operation that succeeded are left out, because restarts of pods cause them.
    """
    newest: dict[tuple[str, str], dict[str, t.Any]] = {}
    succeeded = [item for item in history if item.get("outcome") == Outcome.DONE]
    spans = [(to_unix_time(item["since"]), to_unix_time(item["until"])) for item in succeeded]
    for event in sorted(events, key=get_last_event_time):
        at = to_unix_time(get_last_event_time(event))
        expected = at and any(start and end and start - 1 <= at <= end + _SETTLING_SECONDS for start, end in spans)
        if event.get("type") != "Warning" or expected:
            continue
        about, reason = event["involvedObject"].get("name") or "", event.get("reason") or ""
        count = int((event.get("series") or {}).get("count") or event.get("count") or 1)
        count += newest.pop((about, reason), {"count": 0})["count"]
        entry = {"about": about, "reason": reason, "message": event.get("message") or "", "count": count}
        newest[about, reason] = {**entry, "at": get_last_event_time(event)}
    return list(reversed(newest.values()))[:_MAX_EVENTS]


def _build_operation_entries(newest_first: t.Iterable[Data | None], replicas: int | None) -> list[dict[str, t.Any]]:
    """Return the report's operations. One that has made way for another and was completed later counts as done."""
    entries = []
    later_outcomes: dict[tuple[str, str], str] = {}
    for item in filter(None, newest_first):
        entry = _build_operation_entry(item, replicas)
        work = (entry["kind"], item.get("pod", ""))
        if entry["outcome"] == Outcome.INTERRUPTED and later_outcomes.get(work) == Outcome.DONE:
            entry["outcome"] = str(Outcome.DONE)
        later_outcomes[work] = entry["outcome"]
        entries.append(entry)
    return entries


def _build_operation_entry(journal_entry: Data, current_replicas: int | None) -> dict[str, t.Any]:
    """Return the report's entry for an operation in the journal."""
    operation = Operation.from_dict(journal_entry)
    return {
        "kind": operation.name,
        "name": operation.name.replace("_", " "),
        "change": format_operation_change(operation),
        "who": operation.who,
        "since": operation.since,
        "until": operation.until,
        "took": operation.took,
        "outcome": operation.outcome or f"under way: {operation.step or 'at its end'}",
        "step": operation.step,  # current step; empty if the operation has ended
        "remedy": attention.format_first_remedy(list_remedies_to_continue(operation, current_replicas)),
        "steps": [dict(step) for step in operation.steps],
    }
