# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Each alert fires when it should, and only then. promtool simulates hours of a cluster in a moment.

A scenario changes the metrics of a healthy cluster with three nodes, and names all alerts that fire then.
"""

from __future__ import annotations

import json
import subprocess
from dataclasses import dataclass, field, replace
from typing import Any

import pytest

from monitoring.prometheus import NAME, NAMESPACE, monitoring, target_labels

GB, DAY = 10**9, 86400
PODS = [f"{NAME}-{ordinal}" for ordinal in range(3)]
HEALTHY = {
    "up": 1,
    "liveness_livenodes": 3,
    "ranges_unavailable": 0,
    "ranges_underreplicated": 0,
    "requests_slow_lease": 0,
    "capacity": 1000 * GB,
    "capacity_available": 600 * GB,
    "clock_offset_meannanos": 1_000_000,
    "sys_uptime": "7200+60x600",
    "sql_insert_count": None,
    "security_certificate_expiration_ca": 0,
    "security_certificate_expiration_node": 0,
}
CLUSTER = {"namespace": NAMESPACE, "app_kubernetes_io_instance": NAME}


def pod_labels(pod, **more):
    return {**target_labels(pod), **more}


@dataclass(frozen=True)
class Scenario:
    """A simulated cluster and the alerts that it should cause.

    Args:
        changes: metric, or (metric, pod), with its values in promtool's format; None if the series does not exist.
        minutes: time at which the alerts are checked.
        fires: expected alert -> its labels and its summary.
        before: a time in minutes at which these alerts must not fire yet.
        without: beginnings of metrics that do not exist.
    """

    changes: dict[Any, Any]
    minutes: int
    fires: dict[str, tuple[dict[str, str], str]] = field(default_factory=dict)
    before: int | None = None
    without: tuple[str, ...] = ()


SCENARIOS = {
    "healthy": Scenario({}, 480),
    "a rolling upgrade": Scenario(
        {("up", pod): f"1x{3 + 4 * turn} 0 0 1x400" for turn, pod in enumerate(PODS)}
        | {"liveness_livenodes": "3x3 2 2 3x1 2 2 3x1 2 2 3x400", "ranges_underreplicated": "0x3 20x12 0x400"},
        13,
    ),
    "ranges without a majority": Scenario(
        {("ranges_unavailable", PODS[0]): 2},
        2,
        {"KaiwuDBRangesUnavailable": (CLUSTER, "orders in db: 2 ranges have lost their majority")},
        0,
    ),
    "nobody leads a range": Scenario(
        {("requests_slow_lease", PODS[1]): 4},
        2,
        {"KaiwuDBNoLeaseholder": (CLUSTER, "orders in db: 4 requests find no leaseholder")},
        0,
    ),
    "a pod waits for its Kubernetes node": Scenario(
        {(metric, PODS[2]): None for metric in HEALTHY} | {"liveness_livenodes": 2},
        6,
        {"KaiwuDBNodeDown": (CLUSTER, "orders in db: 1 nodes are down")},
        4,
    ),
    "a pod that does not answer, without kube-state-metrics": Scenario(
        {(metric, PODS[2]): None for metric in HEALTHY} | {"liveness_livenodes": 2, ("up", PODS[2]): 0},
        6,
        {"KaiwuDBNodeDown": (CLUSTER, "orders in db: 1 nodes are down")},
        4,
        without=("kube_statefulset_replicas",),
    ),
    "all nodes are down": Scenario(
        {**dict.fromkeys(HEALTHY), "up": 0}, 6, {"KaiwuDBNodeDown": (CLUSTER, "orders in db: 3 nodes are down")}, 4
    ),
    "a node is down for long, and its replicas are not made anew": Scenario(
        {("ranges_underreplicated", PODS[0]): 7, "liveness_livenodes": 2, ("up", PODS[2]): 0},
        61,
        {
            "KaiwuDBRangesUnderReplicated": (CLUSTER, "orders in db: 7 ranges lack replicas for an hour"),
            "KaiwuDBNodeDown": (CLUSTER, "orders in db: 1 nodes are down"),
        },
        4,
    ),
    "a range that is never copied": Scenario(
        {("ranges_underreplicated", PODS[0]): 1},
        61,
        {"KaiwuDBRangesDoNotMove": (CLUSTER, "orders in db: 1 ranges lack replicas, although all nodes are live")},
        19,
    ),
    "a node that is killed every 21 minutes": Scenario(
        {("sys_uptime", PODS[1]): " ".join(["0+60x20"] * 10)},
        90,
        {"KaiwuDBNodeRestarts": (pod_labels(PODS[1]), "orders-1 of orders in db: restarted 4 times within six hours")},
        83,
    ),
    "an upgrade, and two changes of options on the same day": Scenario({"sys_uptime": " ".join(["0+60x60"] * 4)}, 200),
    "little room": Scenario(
        {("capacity_available", PODS[1]): 50 * GB},
        6,
        {"KaiwuDBDiskAlmostFull": (pod_labels(PODS[1]), "orders-1 of orders in db: 5% of the disk is free")},
        4,
    ),
    "a disk that is full in three days": Scenario(
        {("capacity_available", PODS[1]): f"{400 * GB}x99 {400 * GB}-{GB // 10}x480"},
        420,
        {"KaiwuDBDiskFillsUp": (pod_labels(PODS[1]), "orders-1 of orders in db: the disk is full in 2d 21h 0m 0s")},
        390,
    ),
    "an import into an empty cluster": Scenario({"capacity_available": f"{950 * GB}-{GB}x300"}, 300),
    "devices that fall silent after two days": Scenario(
        {"sql_insert_count": f"0+600x{2 * DAY // 60} {1200 * DAY // 60}x60"},
        2 * DAY // 60 + 37,
        {"KaiwuDBWritesStopped": (CLUSTER, "orders in db: nothing has been written for half an hour")},
        2 * DAY // 60 + 25,
    ),
    "a table that is loaded every night": Scenario(
        {"sql_insert_count": " ".join(f"{load}x1410 {load}+9x30" for load in (0, 270, 540))}, 2 * DAY // 60 + 1000
    ),
    "a clock that is behind": Scenario(
        {("clock_offset_meannanos", PODS[0]): -250_000_000},
        6,
        {"KaiwuDBClocksApart": (pod_labels(PODS[0]), "orders-0 of orders in db: its clock is 250ms from the others")},
        4,
    ),
    "a certificate near its end": Scenario(
        {"security_certificate_expiration_ca": 3650 * DAY, ("security_certificate_expiration_node", PODS[0]): 20 * DAY},
        120,
        {
            "KaiwuDBCertificateExpires": (
                {**CLUSTER, "instance": PODS[0]},
                "orders-0 of orders in db: a certificate ends in 19d 22h 0m 0s",
            )
        },
        58,
    ),
    "no backup since": Scenario(
        {"kube_lease_renew_time": 3600},
        120,
        {"KaiwuDBBackupOverdue": (CLUSTER, "orders in db: a new backup is 1h 0m 0s overdue")},
        68,
    ),
    "no backup since, but a schedule": Scenario({"kube_lease_renew_time": 3600, "kube_cronjob_created": 30}, 120),
    "no backup since, but a schedule for some tables": Scenario(
        {"kube_lease_renew_time": 3600, "kube_cronjob_annotations": 1},
        120,
        {"KaiwuDBBackupOverdue": (CLUSTER, "orders in db: a new backup is 1h 0m 0s overdue")},
        68,
    ),
    "a scheduled backup that failed": Scenario(
        {
            "kube_cronjob_status_last_schedule_time": 3600,
            "kube_cronjob_status_last_successful_time": 60,
            "kube_lease_renew_time": 3600,
        },
        120,
        {"KaiwuDBBackupFailed": (CLUSTER, "orders in db: the backup that was due 1h 0m 0s ago failed, or never began")},
        0,
    ),
    "a scheduled backup that still runs": Scenario(
        {
            "kube_cronjob_status_last_schedule_time": 3600,
            "kube_cronjob_status_last_successful_time": 60,
            "kube_cronjob_status_active": 1,
        },
        120,
    ),
    "a schedule that nobody keeps": Scenario(
        {
            "kube_cronjob_next_schedule_time": 3600,
            "kube_cronjob_status_last_schedule_time": 30,
            "kube_cronjob_status_last_successful_time": 60,
        },
        140,
        {
            "KaiwuDBBackupFailed": (
                CLUSTER,
                "orders in db: the backup that was due 1h 20m 0s ago failed, or never began",
            )
        },
        115,
    ),
    "a live node that Prometheus does not reach": Scenario(
        {("up", PODS[1]): 0},
        11,
        {"KaiwuDBNotScraped": (CLUSTER, "orders in db: Prometheus does not see every live node")},
        9,
    ),
    "a cluster that playbook stop has stopped, with an old backup": Scenario(
        {**dict.fromkeys(HEALTHY), "kube_statefulset_replicas": 0, "kube_lease_renew_time": 60}, 480
    ),
    "no node that Prometheus knows of": Scenario(
        dict.fromkeys(HEALTHY),
        11,
        {
            "KaiwuDBNotScraped": (
                {**CLUSTER, "app_kubernetes_io_name": "kaiwudb"},
                "orders in db: Prometheus does not see every live node",
            )
        },
        9,
    ),
}


def format_labels(labels):
    return "{" + ",".join(f'{name}="{value}"' for name, value in labels.items()) + "}"


def build_series(scenario):
    """Return the series for promtool: those of the cluster, and of another cluster of the same name in a different
    namespace.
    """
    wanted = scenario.changes.get("kube_statefulset_replicas", 3)
    found = {f'kube_statefulset_replicas{{namespace="{NAMESPACE}",statefulset="{NAME}"}}': wanted}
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
            found[f"{metric}{format_labels(pod_labels(pod))}"] = scenario.changes.get(
                (metric, pod), scenario.changes.get(metric, healthy)
            )
    theirs = {**pod_labels(PODS[0]), "namespace": "other"}
    found |= {
        f"up{format_labels(theirs)}": 1,
        f"liveness_livenodes{format_labels(theirs)}": 3,
        f"ranges_unavailable{format_labels(theirs)}": 9,
    }
    return [
        {"series": name, "values": values if isinstance(values, str) else f"{values}x{max(600, scenario.minutes)}"}
        for name, values in found.items()
        if values is not None and not name.startswith(scenario.without or "-")
    ]


def build_alert_tests(scenario):
    tests = []
    for alert in monitoring.ALERTS:
        fired = []
        if alert.name in scenario.fires:
            labels, summary = scenario.fires[alert.name]
            notes = {"summary": summary, "description": f"{alert.means} {alert.todo}"}
            fired = [{"exp_labels": {**labels, "severity": alert.severity}, "exp_annotations": notes}]
        tests.append({"alertname": alert.name, "eval_time": f"{scenario.minutes}m", "exp_alerts": fired})
        if fired and scenario.before is not None:
            tests.append({"alertname": alert.name, "eval_time": f"{scenario.before}m", "exp_alerts": []})
    return tests


def run_promtool(directory, rules, played, tests):
    """Test the rules with promtool."""
    test = {"interval": "1m", "input_series": played, "alert_rule_test": tests}
    whole = {"rule_files": ["rules.yml"], "evaluation_interval": "1m", "tests": [test]}
    (directory / "rules.yml").write_text(json.dumps(rules), encoding="utf-8")  # JSON is YAML
    (directory / "test.yml").write_text(json.dumps(whole), encoding="utf-8")
    done = subprocess.run(
        ["promtool", "test", "rules", directory / "test.yml"], capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("name", SCENARIOS)
def test_each_scenario_fires_exactly_the_expected_alerts(name, tmp_path):
    run_promtool(
        tmp_path,
        monitoring.build_alert_rules(NAMESPACE, NAME),
        build_series(SCENARIOS[name]),
        build_alert_tests(SCENARIOS[name]),
    )


def test_every_alert_is_covered_by_a_test_scenario():
    fired = {name for scenario in SCENARIOS.values() for name in scenario.fires}
    assert fired == {alert.name for alert in monitoring.ALERTS}


def test_alert_from_the_shared_rule_file_names_the_affected_cluster(tmp_path):
    """Without the Prometheus Operator there is one rule file for all clusters.

    An alert says which cluster it is about.
    """
    healthy, name = SCENARIOS["healthy"], "KaiwuDBRangesUnavailable"
    theirs = ({**CLUSTER, "namespace": "other"}, "orders in other: 9 ranges have lost their majority")
    fired = [
        item
        for item in build_alert_tests(replace(healthy, minutes=2, fires={name: theirs}))
        if item["alertname"] == name
    ]
    run_promtool(tmp_path, monitoring.build_alert_rules(), build_series(healthy), fired)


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
    theirs = ({**CLUSTER, "cluster": "jinan"}, "orders in db of jinan: 1 nodes are down")
    fired = [item for item in build_alert_tests(Scenario({}, 6, {name: theirs})) if item["alertname"] == name]
    run_promtool(tmp_path, monitoring.build_alert_rules(NAMESPACE, NAME), found, fired)
