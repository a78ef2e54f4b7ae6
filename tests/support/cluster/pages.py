# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Invented clusters for the page of clusters: healthy, during an upgrade, unreachable, and with markup in all names."""

from __future__ import annotations

import math
from typing import Any

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import Names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.backups import BackupState
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.finding import sort_by_severity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.findings import list_findings_in_result
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.remedy import Remedy
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc, to_unix_time
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page import report
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.model import (
    ClusterData,
    CurrentOperation,
    MetricLines,
    PageData,
)

Object = dict[str, Any]
NOW = "2026-12-21T09:41:30Z"
AT = to_unix_time(NOW) or 0.0
# The state of backups if there are none.
BACKUP: Object = BackupState().to_dict()
MARKUP = "<script>alert(1)</script>\"'><img src=x onerror=alert(1)>"


def ago(seconds: float) -> str:
    return format_utc(AT - seconds)


def info(
    name: str = "orders", nodes: int = 5, *, down: int | None = None, away: bool = True, old: int = 0, **more: Any
) -> Object:
    """Return a result of kaiwudb_cluster_info.

    Args:
        down: The ordinal of a pod that is down.
        away: Whether it is down because its Kubernetes node is.
        old: How many nodes run the previous release.
    """
    gib = 1024**3
    rows = [
        {
            "pod": f"{name}-{ordinal}",
            "id": ordinal + 1,
            "address": f"{name}-{ordinal}.{name}:27257",
            "kubernetes_node": f"worker-{ordinal + 1}",
            "zone": "abc"[ordinal % 3],
            "ready": ordinal != down,
            "live": ordinal != down,
            "waits_for": f"worker-{ordinal + 1} is not ready" if away and ordinal == down else None,
            "build": "3.2.1" if ordinal < old else "3.2.2",
            "replicas": 204 - 3 * ordinal,
            "volume": f"orders.{name}-{ordinal}",
            "size": "500Gi",
            "decommissioning": False,
            "draining": False,
            "started_at": "2026-12-02 08:14:09.514" if ordinal < old else "2026-12-21 09:33:10.1",
        }
        for ordinal in range(nodes)
    ]
    live = nodes - (down is not None)
    cluster = {
        "name": name,
        "namespace": "orders",
        "version": "3.2.2",
        "image": "kwdb/kwdb:3.2.2",
        "replicas": nodes,
        "nodes_live": live,
        "initialized": True,
        "security": "generated",
        "certificate_days": 341,
        "ranges": "whole" if down is None else "under-replicated",
        "cluster_id": "0a1b",
    }
    stores = [
        {"node": row["id"], "capacity": 500 * gib, "available": (230 - 11 * row["id"]) * gib, "used": 200 * gib}
        for row in rows
    ]
    last = {"at": ago(5 * 3600), "where": "s3://backups/orders", "rows": 48_120_334, "size": 9 * gib}
    return {
        "exists": True,
        "cluster": cluster,
        "nodes": rows,
        "stores": stores,
        "volumes": [],
        "ranges": {"total": 341, "unavailable": [], "underreplicated": [] if down is None else list(range(118))},
        "journal": {"operation": None, "history": [past_deployment(), past_upgrade()]},
        "backup": BACKUP | {"schedule": "0 */6 * * * UTC", "last": last, "proved": ago(2 * 86400)},
        "drift": [],
        "status": [],
        **more,
    }


def past_deployment() -> Object:
    steps = [
        {"step": f"create/{kind}/orders", "at": ago(40 * 86400), "seconds": 0.4} for kind in ("ConfigMap", "Service")
    ]
    steps.append({"step": "initialize/orders-0", "at": ago(40 * 86400 - 1), "seconds": 16.0})
    return {"name": "initialize", "who": "ann on laptop", "since": ago(40 * 86400), "until": ago(40 * 86400 - 18), "took": 18.0,
            "outcome": "done", "steps": steps}  # fmt: skip


def past_upgrade() -> Object:
    steps = [
        {"step": f"upgrade/orders-{4 - place}", "at": ago(19 * 86400 - 45 * place), "seconds": 44.0 - place}
        for place in range(5)
    ]
    return {"name": "upgrade", "who": "awx-job-4702", "since": ago(19 * 86400), "until": ago(19 * 86400 - 238), "took": 238.0, "outcome": "done",
            "steps": steps, "image": "kwdb/kwdb:3.2.1", "was": {"image": "kwdb/kwdb:3.2.0"}}  # fmt: skip


def metric_lines(level: float = 2100.0, *, points: int = 120, gap: range = range(0)) -> MetricLines:
    at = [AT - 5 * (points - 1 - place) for place in range(points)]

    def line(value: float, swing: float, period: float) -> list[float | None]:
        return [
            None
            if place in gap
            else max(0.0, value + swing * (math.sin(place / period) + 0.4 * math.sin(place * period)))
            for place in range(points)
        ]

    errors: list[float | None] = [None if place in gap else 0.4 * (place % 41 == 7) for place in range(points)]
    return {
        "at": at,
        "statements": line(level, level / 12, 9.0),
        "errors": errors,
        "latency": line(14, 2.5, 7.0),
        "connections": line(240, 6, 31.0),
        "clock": line(0.8, 0.3, 5.0),
    }


def insight(mark: str = "", *, lacking: int = 0, **chart_options: Any) -> Any:
    """Return figures about tables, statements and jobs.

    Args:
        mark: A text to add to each name.
        lacking: The number of ranges in the largest table that lack a replica.
    """
    names = ("shop", "orders"), ("shop", "order_lines"), ("shop", "customers"), ("metrics", "cpu"), ("metrics", "disk")
    tables = [
        {"database": database + mark, "name": name + mark, "size": 48 * 1024**3 // (3**place), "ranges": 120 // (place + 1),
         "underreplicated": lacking if place == 0 else 0, "unavailable": 0, "bad_replicas": False,
         "newest": ago(7200 * (place - 3) + 2) if database == "metrics" else None, "rate": 3000.0 * (4 - place) if database == "metrics" else None,
         "age": 7200.0 * (place - 3) + 2, "silent": name == "disk"}
        for place, (database, name) in enumerate(names)
    ]  # fmt: skip
    texts = (
        "SELECT c.name, sum(l.price * l.quantity) FROM order_lines AS l JOIN customers AS c ON c.id = l.customer WHERE l.at > _ GROUP BY c.name",
        "INSERT INTO orders(customer, at, total) VALUES (_, _, _) RETURNING id",
        "SELECT time_bucket(at, _), avg(usage) FROM cpu WHERE host = _ GROUP BY _",
    )
    statements = [
        {"text": text + mark, "database": "metrics" if "cpu" in text else "shop", "count": 9_214 * (place + 1), "mean": 412.0 / 8**place}
        for place, text in enumerate(texts)
    ]  # fmt: skip
    job = {"id": 7, "type": "IMPORT", "description": f"shop.customers from nodelocal{mark}", "state": "running"}
    job |= {"done": 0.64, "since": ago(300)}
    return {
        "lines": metric_lines(**chart_options),
        "tables": tables,
        "more_tables": 34,
        "statements": statements,
        "jobs": [job],
        "causes": [("42703", 441), (f"XX000{mark}", 2)],
    }


def running_upgrade(*, stopped: bool = False) -> CurrentOperation:
    lacking = {"name": "ranges_underreplicated", "holds": False, "text": "118 (≤ 0)"}
    gates = [{"name": "nodes_live", "holds": True, "text": "4 of 5"}, lacking]
    ids = [("prepull", None), *((f"upgrade/orders-{ordinal}", ordinal + 1) for ordinal in (4, 3, 2, 1, 0))]
    steps: Any = [
        {
            "id": step,
            "node": node,
            "state": "done" if place < 3 else "now" if place == 3 else "next",
            "seconds": (24.0, 41.0, 38.0, 52.0)[place] if place <= 3 else None,
            "waits": "waits until its ranges are whole: 118 left, 9/s" if place == 3 else "",
            "gates": gates if place == 3 else [],
        }
        for place, (step, node) in enumerate(ids)
    ]
    return {
        "name": "upgrade",
        "change": "3.2.1 → 3.2.2",
        "who": "awx-job-4711",
        "since": ago(160),
        "stopped": stopped,
        "pods": "",
        "steps": steps,
    }


def add_findings(cluster_info: Object) -> Object:
    """Return an invented result with the findings that follow from it. The remedy for a pod is to replace it."""
    if "findings" in cluster_info:
        return cluster_info
    pods = [node["pod"] for node in cluster_info.get("nodes", ()) if not (node["ready"] and node["live"])]
    remedies = {pod: [Remedy("replace_node", {"node": pod}, is_decision=True)] for pod in pods}
    findings = sort_by_severity(list_findings_in_result(cluster_info, remedies))
    return cluster_info | {"findings": [finding.to_result() for finding in findings]}


def build_report(cluster_info: Object | None, name: str = "orders", **objects: Any) -> Object:
    """Return a cluster's report in the form that the page receives."""
    return report.build_report(
        cluster_info and add_findings(cluster_info),
        objects,
        {},
        created_at=NOW,
        names=Names(name, "orders"),
        server="https://eu-1:6443",
    )


def cluster(host: str, cluster_info: Object | None = None, **fields: Any) -> Any:
    """Return a cluster on the page. By default it is healthy."""
    data = {"host": host, "seen": ago(1), "trouble": "", "work": None, "insight": insight()}
    return data | {"report": build_report(cluster_info or info())} | fields


def upgrading_cluster(host: str) -> ClusterData:
    """Return a cluster in the middle of an upgrade, while another node than the one being upgraded is down."""
    image = {"image": "kwdb/kwdb:3.2.2", "was": {"image": "kwdb/kwdb:3.2.1"}}
    operation = {"name": "upgrade", "who": "awx-job-4711", "since": ago(160), "step": "upgrade/orders-2", **image}
    cluster_info = info(down=4, old=3, journal={"operation": operation, "history": [past_deployment(), past_upgrade()]})
    event = {"type": "Warning", "reason": "NodeNotReady", "message": "Node is not ready", "count": 3, "lastTimestamp": ago(118),
             "involvedObject": {"name": "orders-4"}, "metadata": {}}  # fmt: skip
    kube_nodes = [
        {"metadata": {"name": f"worker-{number}", "labels": {"topology.kubernetes.io/zone": "abc"[(number - 1) % 3]}}, "spec": {},
         "status": {"conditions": [{"type": "Ready", "status": "False" if number == 5 else "True"}]}}
        for number in range(1, 6)
    ]  # fmt: skip
    report, lines = build_report(cluster_info, Event=[event], Node=kube_nodes), insight(lacking=41, gap=range(96, 100))
    return cluster(host, report=report, work=running_upgrade(), insight=lines)


def page(clusters: list[ClusterData], *, live: bool = True) -> PageData:
    return {"made": NOW, "live": live, "inventory": "fleet.yml", "clusters": clusters}


def page_of_four_clusters(*, live: bool = True) -> PageData:
    with_markup = cluster("orders-test", info(name=f"o{MARKUP}", nodes=3), insight=insight(MARKUP))
    away = cluster("orders-us", seen=ago(290), trouble="https://us-1:6443 cannot be reached: no route to host")
    return page([cluster("orders-asia"), upgrading_cluster("orders-eu"), away, with_markup], live=live)


def page_of_many_clusters() -> PageData:
    clusters = [cluster(f"shop-{number:03}", insight=insight(level=37.0 * number)) for number in range(1, 101)]
    clusters[16] = upgrading_cluster("shop-017")
    clusters[41] = cluster("shop-042", seen=ago(290), trouble="https://us-1:6443 cannot be reached: no route to host")
    clusters[57] = cluster("shop-058", work=running_upgrade())
    clusters[77] = cluster("shop-078", seen="", report=None, insight=None, trouble="")
    return page(clusters)
