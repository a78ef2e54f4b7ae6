# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Each alert fires when it should, and only then. promtool simulates hours of a cluster in a moment.

A scenario changes the metrics of a healthy cluster with three nodes, and names all alerts that fire then.
"""

import json
from dataclasses import dataclass

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import monitoring
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.alerts import ALERTS, build_alert_rules
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.dashboard import PANELS

from tests.support.background import output_of
from tests.support.prometheus import CLUSTER, NAME, NAMESPACE, target_labels

pytestmark = [pytest.mark.subjects("monitoring"), pytest.mark.needs("promtool")]

GB, DAY = 10**9, 86400
PODS = [f"{NAME}-{ordinal}" for ordinal in range(3)]
HEALTHY = {
    "up": 1,
    "liveness_livenodes": 3,
    "replicas": 40,
    "ranges_unavailable": 0,
    "ranges_underreplicated": 0,
    "requests_slow_lease": 0,
    "capacity": 1000 * GB,
    "capacity_available": 600 * GB,
    "clock_offset_meannanos": 1_000_000,
    "sys_uptime": "7200+60x600",
    "sql_insert_count": None,
    "raft_process_applycommitted_latency_sum": None,
    "sys_cpu_user_ns": None,
    "security_certificate_expiration_ca": 0,
    "security_certificate_expiration_node": 0,
}
DAILY_LOAD = " ".join(f"{load}x1410 {load}+9x30" for load in (0, 270, 540))
ABSENT_POD = {(metric, PODS[2]): None for metric in HEALTHY} | {"liveness_livenodes": 2}
LATE_BACKUP = {"kube_lease_renew_time": 3600}
BEGUN_BACKUP = {"kube_cronjob_status_last_schedule_time": 3600, "kube_cronjob_status_last_successful_time": 60}


def alert(name, summary, pod=None, labels=None):
    """Return an expected alert about the cluster or one of its pods, as name, labels and summary."""
    about = f"{pod} of orders in db" if pod else "orders in db"
    return f"KaiwuDB{name}", labels or (target_labels(pod) if pod else CLUSTER), f"{about}: {summary}"


ONE_DOWN = alert("NodeDown", "1 nodes are down")
DOWN = alert("Down", "no node answers")
NO_METRICS = dict.fromkeys(HEALTHY)
# The pods are deleted or Pending from minute 5 on.
VANISHED = NO_METRICS | {"up": "1x4 stale", "liveness_livenodes": "3x4 stale"}
OVERDUE = alert("BackupOverdue", "a new backup is 1h 0m 0s overdue")
UNSEEN = "Prometheus does not see every live node"
NO_TARGETS = alert("NotScraped", UNSEEN, labels={**CLUSTER, "app_kubernetes_io_name": "kaiwudb"})


@dataclass(frozen=True)
class Scenario:
    """A simulated cluster and the alerts that it should cause.

    Args:
        changes: metric, or (metric, pod), with its values in promtool's format; None if the series does not exist.
        minutes: time at which the alerts are checked.
        fires: all alerts that fire then.
        not_at: an earlier time at which they must not fire yet.
    """

    changes: dict
    minutes: int
    fires: list | tuple = ()
    not_at: int | None = None


SCENARIOS = {
    "healthy": Scenario({}, 480),
    "a rolling upgrade": Scenario(
        {("up", pod): f"1x{3 + 4 * turn} 0 0 1x400" for turn, pod in enumerate(PODS)}
        | {"liveness_livenodes": "3x3 2 2 3x1 2 2 3x1 2 2 3x400", "ranges_underreplicated": "0x3 20x12 0x400"},
        13,
    ),
    "ranges without a majority": Scenario(
        {("ranges_unavailable", PODS[0]): 2}, 2, [alert("RangesUnavailable", "2 ranges have lost their majority")], 0
    ),
    "the only survivor reports no live node and no unavailable range": Scenario(
        {"liveness_livenodes": 0},
        2,
        [alert("RangesUnavailable", "40 ranges have lost their majority")],
        0,
    ),
    "nobody leads a range": Scenario(
        {("requests_slow_lease", PODS[1]): 4}, 2, [alert("NoLeaseholder", "4 requests find no leaseholder")], 0
    ),
    "a pod waits for its Kubernetes node": Scenario(ABSENT_POD, 6, [ONE_DOWN], not_at=4),
    "a pod that does not answer, without kube-state-metrics": Scenario(
        ABSENT_POD | {("up", PODS[2]): 0, "kube_statefulset_replicas": None}, 6, [ONE_DOWN], not_at=4
    ),
    "all nodes have just ended": Scenario(VANISHED | {"up": "1x4 0x20"}, 6, [DOWN], not_at=4),
    "all nodes are down for long": Scenario(NO_METRICS | {"up": 0}, 480, [DOWN]),
    "all nodes are down, without kube-state-metrics": Scenario(
        NO_METRICS | {"up": 0, "kube_statefulset_replicas": None}, 6, [DOWN]
    ),
    "the targets vanish": Scenario(VANISHED, 6, [DOWN], not_at=4),
    "the StatefulSet is deleted": Scenario(VANISHED | {"kube_statefulset_replicas": "3x4 stale"}, 6, [DOWN], not_at=4),
    "the StatefulSet was deleted hours ago": Scenario(
        VANISHED | {"kube_statefulset_replicas": "3x4 stale"}, 480, [DOWN, NO_TARGETS]
    ),
    "a stop whose last nodes wait for a majority": Scenario(
        {"kube_statefulset_replicas": "3x4 0x20", "liveness_livenodes": "3x5 0x20", "requests_slow_lease": "0x5 4x20"},
        9,
    ),
    "a start that takes minutes": Scenario(VANISHED | {"kube_statefulset_replicas": "3x3 0x4 3x30"}, 14),
    "a start that never succeeds": Scenario(
        NO_METRICS | {"kube_statefulset_replicas": "0x4 3x30", "up": "_x6 0x30"}, 16, [DOWN], not_at=13
    ),
    "an outage soon after a start": Scenario(
        NO_METRICS
        | {"kube_statefulset_replicas": "0x2 3x30", "up": "_x3 1 1 0x9", "liveness_livenodes": "_x3 3 3 stale"},
        6,
        [DOWN],
        not_at=4,
    ),
    "a new cluster that is not initialised yet": Scenario(NO_METRICS | {"up": 0, "kube_statefulset_created": 0}, 8),
    "a node is down for long, and its replicas are not made anew": Scenario(
        {("ranges_underreplicated", PODS[0]): 7, "liveness_livenodes": 2, ("up", PODS[2]): 0},
        61,
        [alert("RangesUnderReplicated", "7 ranges lack replicas for an hour"), ONE_DOWN],
        not_at=4,
    ),
    "a range that is never copied": Scenario(
        {("ranges_underreplicated", PODS[0]): 1},
        61,
        [alert("RangesDoNotMove", "1 ranges lack replicas, although all nodes are live")],
        not_at=19,
    ),
    "a node that is killed every 21 minutes": Scenario(
        {("sys_uptime", PODS[1]): " ".join(["0+60x20"] * 10)},
        90,
        [alert("NodeRestarts", "restarted 4 times within six hours", PODS[1])],
        not_at=83,
    ),
    "an upgrade, and two changes of options on the same day": Scenario({"sys_uptime": " ".join(["0+60x60"] * 4)}, 200),
    "little room": Scenario(
        {("capacity_available", PODS[1]): 50 * GB}, 6, [alert("DiskAlmostFull", "5% of the disk is free", PODS[1])], 4
    ),
    "a disk that is full in three days": Scenario(
        {("capacity_available", PODS[1]): f"{400 * GB}x99 {400 * GB}-{GB // 10}x480"},
        420,
        [alert("DiskFillsUp", "the disk is full in 2d 21h 0m 0s", PODS[1])],
        not_at=390,
    ),
    "an import into an empty cluster": Scenario({"capacity_available": f"{950 * GB}-{GB}x300"}, 300),
    "devices that fall silent after two days": Scenario(
        {"sql_insert_count": f"0+600x{2 * DAY // 60} {1200 * DAY // 60}x60"},
        2 * DAY // 60 + 37,
        [alert("WritesStopped", "nothing has been written for half an hour")],
        not_at=2 * DAY // 60 + 25,
    ),
    "a table that is loaded every night": Scenario({"sql_insert_count": DAILY_LOAD}, 2 * DAY // 60 + 1000),
    "a disk that cannot take the syncs": Scenario(  # the rates of KWDB 3.2.2 with one writer
        {("raft_process_applycommitted_latency_sum", PODS[0]): "0+284e9x30", "sys_cpu_user_ns": "0+2.4e9x30"},
        20,
        [alert("WritesWaitForDisk", "writes wait for the disk", PODS[0], CLUSTER | {"instance": PODS[0]})],
        not_at=9,
    ),
    "writes that keep the processors busy": Scenario(
        {"raft_process_applycommitted_latency_sum": "0+284e9x30", "sys_cpu_user_ns": "0+200e9x30"}, 20
    ),
    "a clock that is behind": Scenario(
        {("clock_offset_meannanos", PODS[0]): -250_000_000},
        6,
        [alert("ClocksApart", "its clock is 250ms from the others", PODS[0])],
        not_at=4,
    ),
    "a certificate near its end": Scenario(
        {"security_certificate_expiration_ca": 3650 * DAY, ("security_certificate_expiration_node", PODS[0]): 20 * DAY},
        120,
        [alert("CertificateExpires", "a certificate ends in 19d 22h 0m 0s", PODS[0], {**CLUSTER, "instance": PODS[0]})],
        not_at=58,
    ),
    "no backup since": Scenario(LATE_BACKUP, 120, [OVERDUE], not_at=68),
    "no backup since, but a schedule": Scenario(LATE_BACKUP | {"kube_cronjob_created": 30}, 120),
    "no backup since, but a schedule for some tables": Scenario(
        LATE_BACKUP | {"kube_cronjob_annotations": 1}, 120, [OVERDUE], not_at=68
    ),
    "a scheduled backup that failed": Scenario(
        BEGUN_BACKUP | LATE_BACKUP,
        120,
        [alert("BackupFailed", "the backup that was due 1h 0m 0s ago failed, or never began")],
        not_at=0,
    ),
    "a scheduled backup that still runs": Scenario(BEGUN_BACKUP | {"kube_cronjob_status_active": 1}, 120),
    "a schedule that nobody keeps": Scenario(
        BEGUN_BACKUP | {"kube_cronjob_next_schedule_time": 3600, "kube_cronjob_status_last_schedule_time": 30},
        140,
        [alert("BackupFailed", "the backup that was due 1h 20m 0s ago failed, or never began")],
        not_at=115,
    ),
    "a live node that Prometheus does not reach": Scenario({("up", PODS[1]): 0}, 11, [alert("NotScraped", UNSEEN)], 9),
    "a cluster that playbook stop has stopped, with an old backup": Scenario(
        {**NO_METRICS, "kube_statefulset_replicas": 0, "kube_lease_renew_time": 60}, 480
    ),
    "no node that Prometheus knows of": Scenario(NO_METRICS, 11, [DOWN, NO_TARGETS], not_at=0),
}


def format_labels(labels):
    return "{" + ",".join(f'{name}="{value}"' for name, value in labels.items()) + "}"


def build_series(scenario):
    """Return the series for promtool: those of the cluster, and of another cluster of the same name in a different
    namespace.
    """
    wanted = scenario.changes.get("kube_statefulset_replicas", 3)
    statefulset = format_labels({"namespace": NAMESPACE, "statefulset": NAME})
    found = {
        f"kube_statefulset_replicas{statefulset}": wanted,
        f"kube_statefulset_created{statefulset}": scenario.changes.get("kube_statefulset_created"),
        'kube_statefulset_replicas{namespace="db",statefulset="no-database"}': 1,
    }
    lease = f'kube_lease_renew_time{{namespace="{NAMESPACE}",lease="{NAME}-kaiwudb-backup"}}'
    found[lease] = scenario.changes.get("kube_lease_renew_time", 30 * DAY)
    schedule = {metric: value for metric, value in scenario.changes.items() if str(metric).startswith("kube_cronjob")}
    for metric, value in ({"kube_cronjob_created": 30} | schedule).items() if schedule else ():
        about = {"namespace": NAMESPACE, "cronjob": f"{NAME}-backups"}
        if metric == "kube_cronjob_annotations":
            about["annotation_kaiwudb_kubernetes_excerpt"] = "some"
        found[f"{metric}{format_labels(about)}"] = value
    for pod in PODS:
        for metric, healthy in HEALTHY.items():
            values = scenario.changes.get((metric, pod), scenario.changes.get(metric, healthy))
            found[f"{metric}{format_labels(target_labels(pod))}"] = values
    theirs = format_labels({**target_labels(PODS[0]), "namespace": "other"})
    found |= {f"up{theirs}": 1, f"liveness_livenodes{theirs}": 3, f"ranges_unavailable{theirs}": 9}
    return [
        {"series": name, "values": values if isinstance(values, str) else f"{values}x{max(600, scenario.minutes)}"}
        for name, values in found.items()
        if values is not None
    ]


def check_alerts(directory, rules, series, scenario, only=None):
    """Check with promtool that exactly the scenario's alerts fire. `only` is the name of the one alert to look at."""
    tests, fires = [], {name: (labels, summary) for name, labels, summary in scenario.fires}
    for rule in (rule for rule in ALERTS if only in (None, rule.name)):
        fired = []
        if rule.name in fires:
            labels, summary = fires[rule.name]
            notes = {"summary": summary, "description": f"{rule.means} {rule.todo}"}
            fired = [{"exp_labels": {**labels, "severity": rule.severity}, "exp_annotations": notes}]
        tests.append({"alertname": rule.name, "eval_time": f"{scenario.minutes}m", "exp_alerts": fired})
        if fired and scenario.not_at is not None:
            tests.append({"alertname": rule.name, "eval_time": f"{scenario.not_at}m", "exp_alerts": []})
    if scenario.minutes > DAY // 60:  # nobody stops the cluster in these, and fine subqueries take long over days
        rules = json.loads(json.dumps(rules).replace("[10m:10s]", "[10m:2m]"))
    run_promtool(directory, rules, {"input_series": series, "alert_rule_test": tests})


def run_promtool(directory, rules, test):
    test = {"interval": "1m", **test}
    whole = {"rule_files": ["rules.yml"], "evaluation_interval": "1m", "tests": [test]}
    (directory / "rules.yml").write_text(json.dumps(rules), encoding="utf-8")  # JSON is YAML
    (directory / "test.yml").write_text(json.dumps(whole), encoding="utf-8")
    output_of("promtool", "test", "rules", directory / "test.yml", seconds=600)


@pytest.mark.parametrize("name", SCENARIOS)
def test_each_scenario_fires_exactly_the_expected_alerts(name, tmp_path):
    scenario = SCENARIOS[name]
    check_alerts(tmp_path, build_alert_rules(NAMESPACE, NAME), build_series(scenario), scenario)


def test_every_alert_is_covered_by_a_test_scenario():
    fired = {name for scenario in SCENARIOS.values() for name, _labels, _summary in scenario.fires}
    assert fired == {rule.name for rule in ALERTS}


def test_alert_from_the_shared_rule_file_names_the_affected_cluster(tmp_path):
    """Without the Prometheus Operator there is one rule file for all clusters.

    An alert says which cluster it is about.
    """
    name = "KaiwuDBRangesUnavailable"
    theirs = (name, {**CLUSTER, "namespace": "other"}, "orders in other: 9 ranges have lost their majority")
    series = build_series(SCENARIOS["healthy"])
    check_alerts(tmp_path, build_alert_rules(), series, Scenario({}, 2, [theirs]), name)


@pytest.mark.parametrize(
    ("changes", "minutes", "fires"),
    [
        ({}, 6, []),
        (VANISHED, 6, [DOWN]),
        (VANISHED, 180, [DOWN]),
        (VANISHED | {"kube_statefulset_replicas": None}, 6, [DOWN]),
        (VANISHED | {"kube_statefulset_replicas": "3x3 0x60"}, 30, []),
        (VANISHED | {"kube_statefulset_replicas": "3x4 stale"}, 70, []),
    ],
    ids=["healthy", "vanished", "vanished for hours", "no kube-state-metrics", "stopped", "removed an hour ago"],
)
def test_shared_rule_file_remembers_a_cluster_whose_targets_vanish(tmp_path, changes, minutes, fires):
    scenario = Scenario(changes, minutes, fires)
    check_alerts(tmp_path, build_alert_rules(), build_series(scenario), scenario, "KaiwuDBDown")


@pytest.mark.parametrize(
    ("changes", "minutes"),
    [
        ({"kube_lease_renew_time": None}, None),
        ({}, None),
        ({"kube_lease_renew_time": "_x30 90000x100"}, 90),
        ({"kube_lease_renew_time": "90000x59 99000x100"}, 60),
        ({"kube_cronjob_status_last_successful_time": 600}, 110),
        ({"kube_cronjob_status_last_successful_time": 600, "kube_cronjob_annotations": 1}, None),
        ({"kube_cronjob_status_last_successful_time": 600, "kube_lease_renew_time": "90000x59 99000x100"}, 60),
        ({"kube_cronjob_status_last_successful_time": 6000, "kube_lease_renew_time": "90000x59 99000x100"}, 20),
    ],
    ids=["none", "before Prometheus", "first", "second", "scheduled", "partial", "manual is newer", "manual is older"],
)
def test_dashboard_shows_the_age_of_the_newest_backup(tmp_path, changes, minutes):
    (query,) = next(panel.queries for panel in PANELS if panel.title == "Age of the last backup")
    check = {
        "expr": monitoring.fill_query_placeholders(query, NAMESPACE, NAME),
        "eval_time": "120m",
        "exp_samples": [{"labels": "{}", "value": minutes * 60}] if minutes else [],
    }
    test = {"input_series": build_series(Scenario(changes, 120)), "promql_expr_test": [check]}
    run_promtool(tmp_path, {"groups": []}, test)


def test_alerts_distinguish_kubernetes_clusters_in_one_prometheus(tmp_path):
    """Two Kubernetes clusters have a database with the same name and namespace.

    If one lacks a node, the other does not hide that.
    """
    missing, name = "a pod that does not answer, without kube-state-metrics", "KaiwuDBNodeDown"
    found = []
    for kubernetes, scenario in (("beijing", SCENARIOS["healthy"]), ("jinan", SCENARIOS[missing])):
        found += [
            {**item, "series": item["series"].replace("{", f'{{cluster="{kubernetes}",')}
            for item in build_series(scenario)
        ]
    theirs = (name, {**CLUSTER, "cluster": "jinan"}, "orders in db of jinan: 1 nodes are down")
    check_alerts(tmp_path, build_alert_rules(NAMESPACE, NAME), found, Scenario({}, 6, [theirs]), name)
