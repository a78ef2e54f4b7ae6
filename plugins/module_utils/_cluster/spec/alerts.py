# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The alert rules for Prometheus. `monitoring.py` explains the placeholders in their queries. Pure."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass

from .monitoring import (
    ANSWERS,
    COMPLETE_BACKUPS,
    DESIRED_NODES,
    FREE_SHARE,
    LIVE_NODES,
    OF_SET,
    OFFSET,
    RANGES_UNAVAILABLE,
    REPLICAS,
    TIME_LEFT,
    fill_query_placeholders,
)

_NODES_DOWN = f"({DESIRED_NODES}) - {LIVE_NODES} > 0"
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
_SCHEDULED = f"label_replace({COMPLETE_BACKUPS}, {_OF_CRON})"
_STOPPED = f"{REPLICAS} == 0"  # clusters that playbook stop has stopped
# The last time within ten minutes at which a cluster was stopped or created, and at which it had a live node.
_LAST_STOPPED = (
    "max by (CLUSTER) (label_replace(max_over_time(timestamp(kube_statefulset_replicas{SET} == 0)[10m:10s])"
    f" or kube_statefulset_created{{SET}} > time() - 600, {OF_SET}))"
)
_LAST_LIVE = "max by (CLUSTER) (max_over_time(timestamp(liveness_livenodes{SERIES} > 0)[10m:10s]))"
# Clusters that do not serve on purpose: they are stopping, stopped or starting.
_PLANNED_OUTAGE = f"({_LAST_STOPPED} unless {_LAST_STOPPED} < {_LAST_LIVE})"
# Successful writes within half an hour, including those of time series.
_RECENT_WRITES = "sum by (CLUSTER) (increase(sql_insert_count{SERIES}[30m]))"
# How many threads of a node are storing rows on average, and how many processors the whole node uses.
_STORING = "sum by (CLUSTER, instance) (rate(raft_process_applycommitted_latency_sum{SERIES}[5m])) / 1e9"
_COMPUTING = "sum by (CLUSTER, instance) (rate(sys_cpu_user_ns{SERIES}[5m])) / 1e9"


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
        f"(EXPECTED) unless on (CLUSTER) {ANSWERS} unless {_PLANNED_OUTAGE}",
        "30s",  # Prometheus needs up to 90 seconds to notice that its targets have vanished
        f"{_WHO}: no node answers",
        "The database is down, or Prometheus cannot reach any of its nodes.",
        "Playbook `status` says which pods are down, and why. Delete no volume. If all nodes are live, look at the page Targets in Prometheus.",
    ),
    Alert(
        "KaiwuDBRangesUnavailable",
        "critical",
        f"({RANGES_UNAVAILABLE}) > 0 unless {_PLANNED_OUTAGE}",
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
        f"{_NODES_DOWN} and on (CLUSTER) {ANSWERS}",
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
        f"{FREE_SHARE} < 0.1",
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
        f"{TIME_LEFT} < 4 * 86400 and {FREE_SHARE} < 0.5",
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
        f"abs({OFFSET}) > 0.2",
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
        f"{LIVE_NODES} - sum by (CLUSTER) (up{{SERIES}}) > 0 or absent(up{{SERIES}}) unless on () sum(kube_statefulset_replicas{{SET}}) == 0",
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
