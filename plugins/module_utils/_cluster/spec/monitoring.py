# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Defines alerts and a dashboard, and renders them for Prometheus and Grafana. Pure.

The metrics are those of the database (KWDB/KWDB, kwbase/pkg), with the same names from 2.2 to 3.2. Queries contain
placeholders, which `fill_query_placeholders` replaces. `SERIES` selects the database's own series. `SET`, `BACKUP` and
`CRON` select series of kube-state-metrics: those of the StatefulSet, of the newest backup's Lease, and of the CronJob
for backups. `CLUSTER` stands for the labels that identify a cluster. A PodMonitor and scraping by annotations both set
these labels. `EXPECTED` is a query for the clusters that should have nodes.
"""

from __future__ import annotations

import hashlib
import json
import typing as t
from dataclasses import dataclass

PATH = "/_status/vars"  # served without a login, and not before the cluster is initialised
MONITORS = ("PrometheusRule", "PodMonitor")  # kinds of the Prometheus Operator
ANNOTATIONS = ("prometheus.io/scrape", "prometheus.io/port", "prometheus.io/path", "prometheus.io/scheme")
TARGET_LABELS = ("app.kubernetes.io/name", "app.kubernetes.io/instance")
# A Prometheus for several Kubernetes clusters adds the label `cluster`. Elsewhere, no series has it.
_CLUSTER = "cluster, namespace, app_kubernetes_io_instance"

# ---- queries that alerts and dashboard share

_OF_SET = '"app_kubernetes_io_instance", "$1", "statefulset", "(.+)"'
# The replicas of the StatefulSet, with the labels of the database's own series.
_REPLICAS = f"max by (CLUSTER) (label_replace(kube_statefulset_replicas{{SET}}, {_OF_SET}))"
# The number of nodes that should exist. Prometheus does not scrape Pending pods, so only kube-state-metrics can tell.
_DESIRED_NODES = f"{_REPLICAS} or count by (CLUSTER) (up{{SERIES}})"
# The number of live nodes. A node that is not live reports 0. If no node answers, there is no series, and the result is
# 0, too.
_LIVE_NODES = "max by (CLUSTER) (liveness_livenodes{SERIES} or 0 * up{SERIES})"
# Seconds until the disk is full, if it fills as fast as in the last six hours. For a younger cluster, the time before
# it existed counts as unchanged. The functions deriv and predict_linear would extrapolate its first minutes, and so
# predict a full disk. The minimum of one byte prevents a division by zero.
_TIME_LEFT = "capacity_available{SERIES} / clamp_min(max_over_time(capacity_available{SERIES}[6h]) - capacity_available{SERIES}, 1) * 6 * 3600"
_FREE_SHARE = "capacity_available{SERIES} / capacity{SERIES}"
_NODES_DOWN = f"({_DESIRED_NODES}) - {_LIVE_NODES} > 0"
# Without a majority no node counts as live, and none reports its ranges as unavailable. So count the survivors' replicas.
_RANGES_UNAVAILABLE = (
    "(max by (CLUSTER) (replicas{SERIES}) and max by (CLUSTER) (liveness_livenodes{SERIES}) == 0)"
    " or sum by (CLUSTER) (ranges_unavailable{SERIES})"
)
_RANGES_UNDERREPLICATED = "sum by (CLUSTER) (ranges_underreplicated{SERIES}) > 0"
# The time at which the next backup is due. Each backup records it in a Lease, which kube-state-metrics exports.
_OF_LEASE = '"app_kubernetes_io_instance", "$1", "lease", "(.+)-kaiwudb-backup"'
_BACKUP_DUE = f"max by (CLUSTER) (label_replace(kube_lease_renew_time{{BACKUP}}, {_OF_LEASE}))"
# The time of the scheduled backup that failed, or that should have begun more than an hour ago. CronJobs of other
# applications may have the same name, so the alert also checks that there is such a cluster.
_FAILED = (
    "kube_cronjob_status_last_schedule_time{CRON} > (kube_cronjob_status_last_successful_time{CRON} or kube_cronjob_created{CRON})"
    " unless kube_cronjob_status_active{CRON} > 0"
)
_MISSED = "kube_cronjob_next_schedule_time{CRON} < time() - 3600"
_OF_CRON = '"app_kubernetes_io_instance", "$1", "cronjob", "(.+)-backups"'
_BACKUP_FAILED = f"min by (CLUSTER) (label_replace(({_FAILED}) or ({_MISSED}), {_OF_CRON}))"
# CronJobs that back up everything. Others have an annotation (names.EXCERPT), which kube-state-metrics only exports if
# configured so.
_COMPLETE_BACKUPS = (
    "kube_cronjob_created{CRON} unless on (cluster, namespace, cronjob) "
    'kube_cronjob_annotations{CRON, annotation_kaiwudb_kubernetes_excerpt!=""}'
)
_SCHEDULED = f"label_replace({_COMPLETE_BACKUPS}, {_OF_CRON})"
# kube-state-metrics does not export the time of a manual backup, so this is the time at which its Lease changed. The
# last line ignores a Lease that only seems new, because Prometheus or kube-state-metrics did not run before.
_LEASE_CHANGED = (
    "max(kube_lease_renew_time{BACKUP}) unless max(kube_lease_renew_time{BACKUP}) == max(kube_lease_renew_time{BACKUP} offset 5m)"
    " unless on () absent(kube_statefulset_replicas{SET} offset 5m)"
)
_LAST_MANUAL_BACKUP = f"max_over_time(timestamp({_LEASE_CHANGED})[15d:5m])"
_LAST_SCHEDULED_BACKUP = f"kube_cronjob_status_last_successful_time{{CRON}} and on () ({_COMPLETE_BACKUPS})"
_STOPPED = f"{_REPLICAS} == 0"  # clusters that playbook stop has stopped
# The last time within ten minutes at which a cluster was stopped or created, and at which it had a live node.
_LAST_STOPPED = (
    "max by (CLUSTER) (label_replace(max_over_time(timestamp(kube_statefulset_replicas{SET} == 0)[10m:10s])"
    f" or kube_statefulset_created{{SET}} > time() - 600, {_OF_SET}))"
)
_LAST_LIVE = "max by (CLUSTER) (max_over_time(timestamp(liveness_livenodes{SERIES} > 0)[10m:10s]))"
# Clusters that do not serve on purpose: they are stopping, stopped or starting.
_PLANNED_OUTAGE = f"({_LAST_STOPPED} unless {_LAST_STOPPED} < {_LAST_LIVE})"
_ANSWERS = "up{SERIES} == 1"
# Prometheus has no target for a pod that is deleted or Pending. A cluster's own rules prove that it should exist. Rules
# for all clusters remember its targets instead: for an hour, and for a day if its StatefulSet still exists.
_HAD_TARGETS = "max by (CLUSTER) (last_over_time(up{SERIES}[1h]))"
_THIS_CLUSTER = f"{_HAD_TARGETS} or {_REPLICAS} or on () max by (CLUSTER) (absent(up{{SERIES}}))"
_ALL_CLUSTERS = f"{_HAD_TARGETS} or ({_REPLICAS} and on (CLUSTER) last_over_time(up{{SERIES}}[1d]))"
_OFFSET = "clock_offset_meannanos{SERIES} / 1e9"
# Successful writes within half an hour, including those of time series.
_RECENT_WRITES = "sum by (CLUSTER) (increase(sql_insert_count{SERIES}[30m]))"
# How many threads of a node are storing rows on average, and how many processors the whole node uses.
_STORING = "sum by (CLUSTER, instance) (rate(raft_process_applycommitted_latency_sum{SERIES}[5m])) / 1e9"
_COMPUTING = "sum by (CLUSTER, instance) (rate(sys_cpu_user_ns{SERIES}[5m])) / 1e9"


def fill_query_placeholders(query: str, namespace: str = "", name: str = "", kubernetes: str = "") -> str:
    """Replace the placeholders in a Prometheus query with label selectors for one cluster, or all if `name` is "".

    `kubernetes` limits the query to the Kubernetes cluster with this value of the label `cluster`.
    """
    series = 'app_kubernetes_io_name="kaiwudb"'
    owner = ""
    backup = 'lease=~".+-kaiwudb-backup"'
    cron = 'cronjob=~".+-backups"'
    if name:
        series += f',namespace="{namespace}",app_kubernetes_io_instance="{name}"'
        owner = f'namespace="{namespace}",statefulset="{name}"'
        backup = f'namespace="{namespace}",lease="{name}-kaiwudb-backup"'
        cron = f'namespace="{namespace}",cronjob="{name}-backups"'
    if kubernetes:
        series = f'{series},cluster="{kubernetes}"'
        owner = f'{owner},cluster="{kubernetes}"'.lstrip(",")
        backup = f'{backup},cluster="{kubernetes}"'
        cron = f'{cron},cluster="{kubernetes}"'
    query = query.replace("EXPECTED", _THIS_CLUSTER if name else _ALL_CLUSTERS)
    labels = {"SERIES": series, "{SET}": f"{{{owner}}}", "{BACKUP}": f"{{{backup}}}", "CRON": cron, "CLUSTER": _CLUSTER}
    for word, replacement in labels.items():
        query = query.replace(word, replacement)
    return query


# ---- alerts


@dataclass(frozen=True)
class Alert:
    """An alert for Prometheus."""

    name: str
    severity: str
    expr: str  # the alert fires for each result that lasts as long as `wait`
    wait: str
    summary: str  # one line, a template of Prometheus
    means: str  # what it means for the database
    todo: str  # what the user should do


_WHO = (
    "{{ $labels.app_kubernetes_io_instance }} in {{ $labels.namespace }}{{ with $labels.cluster }} of {{ . }}{{ end }}"
)
_NODE = "{{ $labels.instance }} of " + _WHO

ALERTS: tuple[Alert, ...] = (
    Alert(
        "KaiwuDBDown",
        "critical",
        f"(EXPECTED) unless on (CLUSTER) {_ANSWERS} unless {_PLANNED_OUTAGE}",
        "30s",  # Prometheus needs up to 90 seconds to notice that its targets have vanished
        f"{_WHO}: no node answers",
        "The database is down, or Prometheus cannot reach any of its nodes.",
        "Playbook `status` says which pods are down, and why. Delete no volume. If all nodes are live, look at the page Targets in Prometheus.",
    ),
    Alert(
        "KaiwuDBRangesUnavailable",
        "critical",
        f"({_RANGES_UNAVAILABLE}) > 0 unless {_PLANNED_OUTAGE}",
        "1m",
        f"{_WHO}: {{{{ $value }}}} ranges have lost their majority",
        "Most replicas of some ranges are on nodes that are down, and statements that need these ranges hang.",
        "Bring the nodes back. Playbook `status` says which pods are down, and why. Delete no volume before all ranges have their replicas again.",
    ),
    Alert(
        "KaiwuDBNoLeaseholder",
        "critical",
        f"sum by (CLUSTER) (requests_slow_lease{{SERIES}}) > 0 unless {_PLANNED_OUTAGE}",
        "1m",
        f"{_WHO}: {{{{ $value }}}} requests find no leaseholder",
        "Clients hang, because their requests have waited for more than a minute for a range without a leaseholder.",
        "Bring back all nodes that playbook `status` shows as down. If all nodes are live, run playbook `restart`.",
    ),
    Alert(
        "KaiwuDBNodeDown",
        "warning",
        f"{_NODES_DOWN} and on (CLUSTER) {_ANSWERS}",
        "5m",
        f"{_WHO}: {{{{ $value }}}} nodes are down",
        "The database keeps serving while its ranges have a majority of their replicas. If one more node fails, some data may be unavailable.",
        "Playbook `status` says what the pod waits for. If the Kubernetes node or its disk is lost for good, run playbook `replace_node`.",
    ),
    Alert(
        "KaiwuDBRangesUnderReplicated",
        "warning",
        f"{_RANGES_UNDERREPLICATED} and on (CLUSTER) {_NODES_DOWN}",
        "1h",
        f"{_WHO}: {{{{ $value }}}} ranges lack replicas for an hour",
        "The database could not replace the replicas of a node that is down, because there are too few other nodes, or their disks are full.",
        "Bring the node back, replace it (playbook `replace_node`), or add another node (playbook `scale`).",
    ),
    Alert(
        "KaiwuDBRangesDoNotMove",
        "warning",
        f"{_RANGES_UNDERREPLICATED} unless on (CLUSTER) {_NODES_DOWN}",
        "20m",
        f"{_WHO}: {{{{ $value }}}} ranges lack replicas, although all nodes are live",
        "The database has not created missing replicas, which normally takes only minutes. If a disk fails now, tables may be lost.",
        "Playbook `status` shows the tables, the cause, and the command that corrects the cause.",
    ),
    Alert(
        "KaiwuDBNodeRestarts",
        "warning",
        "resets(sys_uptime{SERIES}[6h]) > 3",
        "1m",
        f"{_NODE}: restarted {{{{ $value }}}} times within six hours",
        "The node restarts again and again, usually because it has too little memory.",
        "Playbook `status` shows why the pod stopped. If the reason is `OOMKilled`, run playbook `deploy` with a larger `kaiwudb_memory`.",
    ),
    Alert(
        "KaiwuDBDiskAlmostFull",
        "critical",
        f"{_FREE_SHARE} < 0.1",
        "5m",
        f"{_NODE}: {{{{ $value | humanizePercentage }}}} of the disk is free",
        "A database node stops when its disk is full. The other nodes have the same data, so their disks will soon be full, too.",
        "Run playbook `deploy`. It enlarges volumes up to `kaiwudb_storage_limit`. Without this limit, set a larger `kaiwudb_storage_size` first. "
        "With local volumes, free space on the disk first.",
    ),
    Alert(
        "KaiwuDBDiskFillsUp",
        "warning",
        # Ignore disks that are less than half full. Otherwise a first import of data would cause an alert.
        f"{_TIME_LEFT} < 4 * 86400 and {_FREE_SHARE} < 0.5",
        "1h",
        f"{_NODE}: the disk is full in {{{{ $value | humanizeDuration }}}}",
        "If the data grows as in the last six hours, the disk is full within four days.",
        "Add nodes (playbook `scale`), or enlarge the volumes (playbook `deploy` with a larger `kaiwudb_storage_size`).",
    ),
    Alert(
        "KaiwuDBWritesStopped",
        "warning",
        # Only if the cluster was written to in every half hour of a whole day, until this time yesterday. Others may
        # have pauses.
        f"{_RECENT_WRITES} == 0 and min_over_time(({_RECENT_WRITES})[1d:30m] offset 1d) > 0",
        "5m",
        f"{_WHO}: nothing has been written for half an hour",
        "This cluster normally receives data around the clock, but now its devices send nothing, or the database refuses their data.",
        "Playbook `status` shows the newest value of each table, and why statements fail.",
    ),
    Alert(
        "KaiwuDBWritesWaitForDisk",
        "warning",
        f"{_STORING} > 3 and {_STORING} > 10 * {_COMPUTING}",
        "10m",
        f"{_NODE}: writes wait for the disk",
        "The node spends its time waiting for syncs, so writes are slow and devices may fall behind. More processors do not help.",
        "Send several rows of a device in one statement, or run playbook `deploy` with `kaiwudb_durability=journal`, which needs ext4 with "
        "`data=journal` on Linux 5.10 or later.",
    ),
    Alert(
        "KaiwuDBClocksApart",
        "warning",
        f"abs({_OFFSET}) > 0.2",
        "5m",
        f"{_NODE}: its clock is {{{{ $value | humanizeDuration }}}} from the others",
        "A database node stops itself if its clock differs by 400 ms from most other nodes.",
        "Repair the time service (chrony, NTP) of the Kubernetes node on which the pod runs.",
    ),
    Alert(
        "KaiwuDBCertificateExpires",
        "warning",
        # 0 means that there is no such certificate.
        'min by (CLUSTER, instance) ({__name__=~"security_certificate_expiration_.+",SERIES} > 0) - time() < 30 * 86400',
        "1h",
        f"{_NODE}: a certificate ends in {{{{ $value | humanizeDuration }}}}",
        "Once the certificate has expired, the node accepts no new connections. Open connections keep working.",
        "Run playbook `deploy`, which renews the certificate. If you use certificates of your own, renew them in their Secret first.",
    ),
    Alert(
        "KaiwuDBBackupFailed",
        "warning",
        f"time() - {_BACKUP_FAILED} and on (CLUSTER) up{{SERIES}}",
        "10m",
        f"{_WHO}: the backup that was due {{{{ $value | humanizeDuration }}}} ago failed, or never began",
        "The scheduled backup has failed or did not start. If the cluster is lost now, so is all data since the last good backup.",
        "Correct the cause that playbook `status` shows. Then run playbook `backup`, or wait for the next scheduled backup.",
    ),
    Alert(
        "KaiwuDBBackupOverdue",
        "warning",
        f"time() - {_BACKUP_DUE} > 0 unless on (CLUSTER) {_SCHEDULED} unless on (CLUSTER) {_STOPPED}",
        "10m",
        f"{_WHO}: a new backup is {{{{ $value | humanizeDuration }}}} overdue",
        "The newest backup is older than `kaiwudb_backup_max_age`. If the cluster is lost now, so is all data since that backup.",
        "Check the job that makes the backups, then run playbook `backup`, which continues an interrupted backup.",
    ),
    Alert(
        "KaiwuDBNotScraped",
        "warning",
        f"{_LIVE_NODES} - sum by (CLUSTER) (up{{SERIES}}) > 0 or absent(up{{SERIES}}) unless on () sum(kube_statefulset_replicas{{SET}}) == 0",
        "10m",
        f"{_WHO}: Prometheus does not see every live node",
        "Prometheus gets no metrics from some live nodes, so the other alerts do not work for these nodes.",
        "Look at the page Targets in Prometheus: usually a NetworkPolicy closes the HTTP port.",
    ),
)


def build_alert_rules(namespace: str = "", name: str = "", *, replicated: bool = True) -> dict[str, t.Any]:
    """Return the alert rules for Prometheus, for one cluster, or for all if `name` is "".

    Unless the cluster is `replicated`, leave out the alerts about missing replicas, because they would always fire.
    """
    rules = [
        {
            "alert": alert.name,
            "expr": fill_query_placeholders(alert.expr, namespace, name),
            "for": alert.wait,
            "labels": {"severity": alert.severity},
            "annotations": {"summary": alert.summary, "description": f"{alert.means} {alert.todo}"},
        }
        for alert in ALERTS
        if replicated or _RANGES_UNDERREPLICATED not in alert.expr
    ]
    return {"groups": [{"name": "kaiwudb", "rules": rules}]}


# ---- dashboard


@dataclass(frozen=True)
class Panel:
    """A panel of the dashboard."""

    title: str
    queries: t.Mapping[str, str]  # query: its legend, a template of Grafana
    unit: str = "short"  # Grafana's name for the unit
    stat: bool = False  # a single number instead of a graph
    steps: tuple[tuple[float | None, str], ...] = ((None, "green"),)  # lowest value (None: any) and its colour
    low: float | None = 0  # the lowest value of the axis
    text: str = ""  # the panel's description


_BAD_ABOVE_0 = ((None, "green"), (1, "red"))
_INSTANCE_LEGEND = "{{instance}}"
# Without this mapping, Grafana gives a tile without data the colour of its lowest step.
_NO_DATA = {"type": "special", "options": {"match": "null+nan", "result": {"text": "no data", "color": "orange"}}}

PANELS: tuple[Panel, ...] = (
    Panel(
        "Nodes down",
        {f"({_DESIRED_NODES}) - {_LIVE_NODES}": "down"},
        stat=True,
        steps=((None, "green"), (1, "orange"), (2, "red")),
        text="Nodes that should be there, less those that the engine calls live.",
    ),
    Panel("Ranges unavailable", {_RANGES_UNAVAILABLE: "ranges"}, stat=True, steps=_BAD_ABOVE_0),
    Panel(
        "Ranges under-replicated",
        # Nodes without a majority report 0.
        {"sum(ranges_underreplicated{SERIES}) and on () liveness_livenodes{SERIES} > 0": "ranges"},
        stat=True,
        steps=((None, "green"), (1, "orange")),
    ),
    Panel(
        "Least free disk",
        {f"min({_FREE_SHARE})": "free"},
        unit="percentunit",
        stat=True,
        steps=((None, "red"), (0.1, "orange"), (0.25, "green")),
    ),
    Panel(
        "Until a disk is full",
        {f"clamp_max(min({_TIME_LEFT}), 365 * 86400)": "left"},
        unit="s",
        stat=True,
        steps=((None, "red"), (4 * 86400, "orange"), (14 * 86400, "green")),
        text="At the pace of the last six hours. One year stands for: not in sight.",
    ),
    Panel(
        "Restarts in 24 h",
        {f"sum(resets(sys_uptime{{SERIES}}[24h])) and on () {_ANSWERS}": "restarts"},
        stat=True,
        text="An upgrade restarts every node once.",
    ),
    Panel(
        "Age of the last backup",
        {f"time() - max(({_LAST_SCHEDULED_BACKUP}) or {_LAST_MANUAL_BACKUP})": "age"},
        unit="s",
        stat=True,
        steps=((None, "green"), (26 * 3600, "orange"), (8 * 86400, "red")),
        text="Needs kube-state-metrics. Playbook backup only counts if it has a kaiwudb_backup_max_age, up to five minutes later.",
    ),
    Panel(
        "SQL statements per second",
        {
            "sum(rate(sql_query_count{SERIES}[$__rate_interval]))": "executed",
            "sum(rate(sql_insert_count{SERIES}[$__rate_interval]))": "INSERT",
            "sum(rate(sql_failure_count{SERIES}[$__rate_interval]))": "failed",
        },
        unit="ops",
        text="Failed writes of time series are not in the database's metrics. Playbook status counts them.",
    ),
    Panel(
        "SQL latency, 99th percentile",
        # One line per node: the database leaves out empty buckets of the histogram, so those of several nodes cannot be
        # added.
        {
            "histogram_quantile(0.99, rate(sql_service_latency_bucket{SERIES}[$__rate_interval])) / 1e9": _INSTANCE_LEGEND
        },
        unit="s",
        text="Writes of time series are not in this metric. It is empty while only devices write.",
    ),
    Panel(
        "Processors in use",
        {
            "(rate(sys_cpu_user_ns{SERIES}[$__rate_interval]) + rate(sys_cpu_sys_ns{SERIES}[$__rate_interval])) / 1e9": _INSTANCE_LEGEND
        },
    ),
    Panel("Memory in use", {"sys_rss{SERIES}": _INSTANCE_LEGEND}, unit="bytes"),
    Panel("SQL connections", {"sql_conns{SERIES}": _INSTANCE_LEGEND}),
    Panel("Replicas", {"sum by (instance) (replicas{SERIES})": _INSTANCE_LEGEND}),
    Panel("Free disk", {_FREE_SHARE: _INSTANCE_LEGEND}, unit="percentunit"),
    Panel(
        "Clock offset",
        {_OFFSET: _INSTANCE_LEGEND},
        unit="s",
        low=None,
        text="From the mean of the other nodes. At 0.4 s a node ends itself.",
    ),
)


def calculate_panel_position(index: int) -> dict[str, int]:
    """Return the position of a panel on Grafana's grid of 24 columns.

    Single numbers are in the first row, below them two graphs per row.
    """
    stat_count = sum(panel.stat for panel in PANELS)
    if index < stat_count:
        left = index * 24 // stat_count
        right = (index + 1) * 24 // stat_count
        return {"x": left, "y": 0, "w": right - left, "h": 4}
    row, column = divmod(index - stat_count, 2)
    return {"x": column * 12, "y": 4 + row * 7, "w": 12, "h": 7}


def _build_panel(index: int, panel: Panel, namespace: str, name: str) -> dict[str, t.Any]:
    source = {"type": "prometheus", "uid": "${datasource}"}
    defaults: dict[str, t.Any] = {
        "unit": panel.unit,
        "min": panel.low,
        "color": {"mode": "thresholds" if panel.stat else "palette-classic"},
        "thresholds": {"mode": "absolute", "steps": [{"value": value, "color": color} for value, color in panel.steps]},
    }
    if panel.stat:
        defaults["mappings"] = [_NO_DATA]
        options = {"reduceOptions": {"calcs": ["last"]}, "colorMode": "background", "graphMode": "none"}
    else:
        options = {
            "legend": {"displayMode": "list", "placement": "bottom"},
            "tooltip": {"mode": "multi", "sort": "desc"},
        }
    return {
        "id": index + 1,
        "type": "stat" if panel.stat else "timeseries",
        "title": panel.title,
        "description": panel.text,
        "gridPos": calculate_panel_position(index),
        "datasource": source,
        "fieldConfig": {"defaults": defaults, "overrides": []},
        "options": options,
        "targets": [
            {
                "refId": chr(65 + number),
                "datasource": source,
                "expr": fill_query_placeholders(expr, namespace, name, "$kubernetes"),
                "legendFormat": legend,
                "instant": panel.stat,  # over a range of time, a tile would keep the last value before an outage
                "range": not panel.stat,
            }
            for number, (expr, legend) in enumerate(panel.queries.items())
        ],
    }


def _build_dashboard_variable(name: str, label: str, selector: str) -> dict[str, t.Any]:
    """Return a drop-down of the dashboard that offers the values of a label in Prometheus."""
    return {
        "name": name,
        "type": "query",
        "datasource": {"type": "prometheus", "uid": "${datasource}"},
        "query": f"label_values(sys_uptime{{{selector}}}, {label})",
        "refresh": 2,
    }


def build_dashboard(namespace: str = "", name: str = "") -> dict[str, t.Any]:
    """Return the Grafana dashboard for one cluster. If `name` is "", the user chooses the cluster in the dashboard."""
    labels = 'app_kubernetes_io_name="kaiwudb"'
    selector = f'{labels},namespace="{namespace}",app_kubernetes_io_instance="{name}"' if name else labels
    choices = [_build_dashboard_variable("kubernetes", "cluster", selector)]
    if not name:
        labels += ',cluster="$kubernetes"'
        choices += [
            _build_dashboard_variable("namespace", "namespace", labels),
            _build_dashboard_variable("cluster", "app_kubernetes_io_instance", f'{labels},namespace="$namespace"'),
        ]
    chosen = (namespace, name) if name else ("$namespace", "$cluster")
    return {
        # Grafana requires a unique uid of at most 40 characters.
        "uid": "kaiwudb-" + hashlib.sha256(f"{namespace}/{name}".encode()).hexdigest()[:16],
        "title": f"KaiwuDB {name} in {namespace}" if name else "KaiwuDB",
        "tags": ["kaiwudb"],
        "schemaVersion": 39,
        "editable": True,
        "refresh": "30s",
        "time": {"from": "now-6h", "to": "now"},
        "templating": {"list": [{"name": "datasource", "type": "datasource", "query": "prometheus"}, *choices]},
        "panels": [_build_panel(index, panel, *chosen) for index, panel in enumerate(PANELS)],
    }


def format_dashboard_json(namespace: str = "", name: str = "") -> str:
    """Return the dashboard as JSON text, which Grafana can import."""
    return json.dumps(build_dashboard(namespace, name), indent=1, sort_keys=True) + "\n"
