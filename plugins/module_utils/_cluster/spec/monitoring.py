# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Says how Prometheus scrapes the database, and has the queries that alerts and dashboard share. Pure.

The metrics are those of the database (KWDB/KWDB, kwbase/pkg), with the same names from 2.2 to 3.2. Queries contain
placeholders, which `fill_query_placeholders` replaces. `SERIES` selects the database's own series. `SET`, `BACKUP` and
`CRON` select series of kube-state-metrics: those of the StatefulSet, of the newest backup's Lease, and of the CronJob
for backups. `CLUSTER` stands for the labels that identify a cluster. A PodMonitor and scraping by annotations both set
these labels. `EXPECTED` is a query for the clusters that should have nodes.
"""

from __future__ import annotations

PATH = "/_status/vars"  # served without a login, and not before the cluster is initialised
MONITORS = ("PrometheusRule", "PodMonitor")  # kinds of the Prometheus Operator
ANNOTATIONS = ("prometheus.io/scrape", "prometheus.io/port", "prometheus.io/path", "prometheus.io/scheme")
TARGET_LABELS = ("app.kubernetes.io/name", "app.kubernetes.io/instance")
# A Prometheus for several Kubernetes clusters adds the label `cluster`. Elsewhere, no series has it.
_CLUSTER = "cluster, namespace, app_kubernetes_io_instance"

OF_SET = '"app_kubernetes_io_instance", "$1", "statefulset", "(.+)"'
# The replicas of the StatefulSet, with the labels of the database's own series.
REPLICAS = f"max by (CLUSTER) (label_replace(kube_statefulset_replicas{{SET}}, {OF_SET}))"
# The number of nodes that should exist. Prometheus does not scrape Pending pods, so only kube-state-metrics can tell.
DESIRED_NODES = f"{REPLICAS} or count by (CLUSTER) (up{{SERIES}})"
# The number of live nodes. A node that is not live reports 0. If no node answers, there is no series, and the result is
# 0, too.
LIVE_NODES = "max by (CLUSTER) (liveness_livenodes{SERIES} or 0 * up{SERIES})"
# Seconds until the disk is full, if it fills as fast as in the last six hours. For a younger cluster, the time before
# it existed counts as unchanged. The functions deriv and predict_linear would extrapolate its first minutes, and so
# predict a full disk. The minimum of one byte prevents a division by zero.
TIME_LEFT = "capacity_available{SERIES} / clamp_min(max_over_time(capacity_available{SERIES}[6h]) - capacity_available{SERIES}, 1) * 6 * 3600"
FREE_SHARE = "capacity_available{SERIES} / capacity{SERIES}"
# Without a majority no node counts as live, and none reports its ranges as unavailable. So count the survivors' replicas.
RANGES_UNAVAILABLE = (
    "(max by (CLUSTER) (replicas{SERIES}) and max by (CLUSTER) (liveness_livenodes{SERIES}) == 0)"
    " or sum by (CLUSTER) (ranges_unavailable{SERIES})"
)
# CronJobs that back up everything. Others have an annotation (names.EXCERPT), which kube-state-metrics only exports if
# configured so.
COMPLETE_BACKUPS = (
    "kube_cronjob_created{CRON} unless on (cluster, namespace, cronjob) "
    'kube_cronjob_annotations{CRON, annotation_kaiwudb_kubernetes_excerpt!=""}'
)
ANSWERS = "up{SERIES} == 1"
# Prometheus has no target for a pod that is deleted or Pending. A cluster's own rules prove that it should exist. Rules
# for all clusters remember its targets instead: for an hour, and for a day if its StatefulSet still exists.
_HAD_TARGETS = "max by (CLUSTER) (last_over_time(up{SERIES}[1h]))"
_THIS_CLUSTER = f"{_HAD_TARGETS} or {REPLICAS} or on () max by (CLUSTER) (absent(up{{SERIES}}))"
_ALL_CLUSTERS = f"{_HAD_TARGETS} or ({REPLICAS} and on (CLUSTER) last_over_time(up{{SERIES}}[1d]))"
OFFSET = "clock_offset_meannanos{SERIES} / 1e9"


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
