# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Whole runs that create, repair and remove the monitoring of a cluster.

tests/integration/monitoring checks the queries and alerts themselves.
"""

import json
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.remove import plan_removal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import monitoring
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.alerts import ALERTS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.dashboard import (
    PANELS,
    build_dashboard,
    calculate_panel_position,
    format_dashboard_json,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import KEPT_BY_ARGO
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import ids, live, spec, spec_for
from tests.support.cluster.runs import refused, run_once
from tests.support.cluster.world import World

ON, OFF = {"monitoring": "pod_monitor"}, {"monitoring": "none"}
NO_OPERATOR = {("list", kind): KubeError(404, "NotFound", "404 page not found") for kind in monitoring.MONITORS}
OBJECTS = ["ConfigMap/kw-dashboard", "PodMonitor/kw", "PrometheusRule/kw"]


def list_monitoring_objects(world):
    return sorted(filter(world.has, OBJECTS))


@pytest.fixture
def world(clock):
    """Create a settled cluster that remembers its options."""
    world = World(clock)
    run_once(world)
    world.writes.clear()
    return world


def test_monitoring_is_switched_on_and_off_without_pod_restart(world):
    pods = [world[f"Pod/kw-{ordinal}"]["metadata"]["uid"] for ordinal in range(3)]
    assert run_once(world, options=ON)["changed"]
    assert list_monitoring_objects(world) == OBJECTS
    world.writes.clear()
    assert not run_once(world, options=ON)["changed"]
    assert not run_once(world)["changed"]  # an option that is not given keeps its value
    assert world.writes == []
    assert run_once(world, options=OFF)["changed"]
    assert list_monitoring_objects(world) == []
    assert pods == [world[f"Pod/kw-{ordinal}"]["metadata"]["uid"] for ordinal in range(3)]


def test_deploy_sends_no_request_for_pod_monitors_if_monitoring_is_off(world):
    world.list = Mock(wraps=world.list)
    run_once(world, options=OFF)
    assert not set(monitoring.MONITORS) & {call.args[0] for call in world.list.call_args_list}


def test_deploy_repairs_edited_monitoring_objects_and_shows_the_difference(world):
    run_once(world, options=ON)
    world["PrometheusRule/kw"]["spec"]["groups"][0]["rules"][0]["for"] = "9h"
    del world.objects["PodMonitor", "kw"]
    world["ConfigMap/kw-dashboard"]["data"] = {"mine.json": "{}"}
    result = run_once(world)
    assert "PrometheusRule/kw spec.groups[0].rules[0].for: 9h\n" in result["diff"]["before"]
    assert len(result["diff"]["after"]) < 1000  # the text of the dashboard is not shown
    assert world["PrometheusRule/kw"]["spec"]["groups"][0]["rules"][0]["for"] == ALERTS[0].wait
    assert list(world["ConfigMap/kw-dashboard"]["data"]) == ["mine.json", "kaiwudb.db.kw.json"]
    assert list_monitoring_objects(world) == OBJECTS


@pytest.mark.parametrize(("before", "requested"), [({}, ON), (ON, OFF)])
def test_monitoring_is_removed_completely_after_a_run_killed_at_any_write(clock, before, requested, kill_at_each_write):
    def create_world():
        world = World(clock)
        run_once(world, options=before)
        return world

    for at, world in kill_at_each_write(create_world, lambda world: run_once(world, options=requested)):
        clock.now += 3600  # the lock expires
        run_once(world, options=OFF)
        assert not any(map(world.has, OBJECTS)), f"killed at {at}"


def test_pod_monitor_is_refused_without_prometheus_operator(world):
    world.fail = NO_OPERATOR
    with refused("monitoring_missing", untouched=world):
        run_once(world, options=ON)


def test_deploy_succeeds_after_prometheus_operator_was_removed(world):
    run_once(world, options=ON)
    world.fail = NO_OPERATOR
    assert not run_once(world)["changed"]
    assert run_once(world, options={"monitoring": "annotations"})["changed"]


def test_run_adds_monitoring_annotations_to_the_headless_service_and_removes_only_its_own(world):
    run_once(world, options={"monitoring": "annotations"})
    assert world["Service/kw"]["metadata"]["annotations"] == {
        **KEPT_BY_ARGO,
        "prometheus.io/scrape": "true",
        "prometheus.io/port": "8080",
        "prometheus.io/path": "/_status/vars",
    }
    assert "prometheus.io/scrape: true" in run_once(world, options=OFF)["diff"]["before"]
    assert world["Service/kw"]["metadata"]["annotations"] == KEPT_BY_ARGO
    world["Service/kw"]["metadata"]["annotations"] = {"prometheus.io/scrape": "true"}
    assert not run_once(world)["changed"]  # annotations of the user, and no monitoring option is given


@pytest.mark.parametrize(("security", "scheme"), [("insecure", None), ("generated", "https")])
def test_prometheus_uses_https_only_for_a_secure_cluster(security, scheme):
    monitor = live(options=spec(security=security, **ON)).objects["PodMonitor"]["kw"]
    service = live(options=spec(security=security, monitoring="annotations")).objects["Service"]["kw"]
    assert monitor["spec"]["podMetricsEndpoints"][0].get("scheme") == scheme
    assert service["metadata"]["annotations"].get("prometheus.io/scheme") == scheme


def test_cluster_without_replicas_gets_no_alerts_about_missing_replicas():
    def alerts(**requested):
        rules = live(options=spec(**ON, **requested)).objects["PrometheusRule"]["kw"]["spec"]["groups"][0]["rules"]
        return {rule["alert"] for rule in rules}

    assert alerts() - alerts(single_replica=True) == {"KaiwuDBRangesUnderReplicated", "KaiwuDBRangesDoNotMove"}


def test_cluster_removal_deletes_monitoring_objects():
    state = live(options=spec(**ON))
    steps = ids(plan_removal(spec_for(state, operations=["remove"]), state))
    assert steps[3:] == ["remove/objects", "delete/PodMonitor/kw", "delete/PrometheusRule/kw", "remove/journal"]


def test_run_with_monitoring_adds_monitoring_labels_to_each_object_that_it_creates(world):
    run_once(world, options={**ON, "monitoring_labels": {"release": "stack", "app.kubernetes.io/instance": "not mine"}})
    for name in OBJECTS:
        labels = world[name]["metadata"]["labels"]
        assert (labels["release"], labels["app.kubernetes.io/instance"]) == ("stack", "kw")
    assert world["ConfigMap/kw-dashboard"]["metadata"]["labels"]["grafana_dashboard"] == "1"


def test_each_cluster_has_a_dashboard_with_a_unique_uid():
    made = [build_dashboard(*which) for which in (("db", "kw"), ("db", "kw2"), ("db2", "kw"), ())]
    assert len({item["uid"] for item in made}) == 4
    assert max(len(item["uid"]) for item in made) <= 40
    assert json.loads(format_dashboard_json("db", "kw")) == made[0]


def test_dashboard_panels_fill_their_rows_without_overlap():
    places = [calculate_panel_position(index) for index in range(len(PANELS))]
    rows = {place["y"]: [other for other in places if other["y"] == place["y"]] for place in places}
    for row in rows.values():
        ends = [0, *(place["x"] + place["w"] for place in row)]
        assert [place["x"] for place in row] == ends[:-1] and ends[-1] in (12, 24)
