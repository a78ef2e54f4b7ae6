# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The playbook rollout against a real kube-apiserver without nodes: refusals before any change, the plan in check mode, and the stop after a failure."""

import json
import re

import pytest

pytestmark = pytest.mark.subjects("fleets")


@pytest.fixture
def inventory(fleet):
    """Return an inventory with three clusters that do not exist yet, and with the waves."""
    return fleet("canary", "orders", "sales", waves=[1, "100%"])


@pytest.fixture
def rollout(play, inventory):
    def run(*words, **variables):
        return play("-i", inventory, "kaiwudb.kubernetes.rollout", *words, "-e", json.dumps(variables))

    return run


@pytest.mark.parametrize(
    ("name", "value"), [("kaiwudb_waves", ["some"]), ("kaiwudb_freeze", "weekends"), ("kaiwudb_wave_query", "up == 0")]
)
def test_invalid_rollout_variable_is_refused_before_any_request(rollout, plain_api, name, value):
    mark = plain_api.audit.mark()
    done = rollout(**{name: value})
    refused = "kaiwudb_prometheus_url" if name == "kaiwudb_wave_query" else name
    assert done.returncode and f"{refused}: " in done.stdout, done.stdout
    assert plain_api.audit.take(mark, user="kubernetes-admin")[0] == []


def test_check_mode_shows_all_waves(rollout):
    done = rollout("--check")
    assert done.returncode == 0, done.stdout
    rows = re.findall(r"(?m)^(\d) +(\w+) +would: create", done.stdout)
    assert rows == [("1", "canary"), ("2", "orders"), ("2", "sales")]


def test_rollout_does_not_start_in_a_freeze_window(rollout, admin, api_namespace):
    done = rollout(kaiwudb_freeze=[{"from": "2020-01-01", "to": "2999-12-30"}])
    assert done.returncode and "2999-12-31T00:00:00Z" in done.stdout
    assert re.search(r"(?m)^1 +canary .*kaiwudb_freeze", done.stdout)
    assert re.search(r"(?m)^2 +sales +not begun", done.stdout)
    assert admin.list("Service", api_namespace)[0] == []


def test_rollout_stops_at_the_first_incomplete_wave(rollout, admin, api_namespace):
    """Pods never run here, so the first wave cannot end."""
    done = rollout(kaiwudb_max_runtime=10)
    assert done.returncode and re.search(r"(?m)^1 +canary +create.*kaiwudb_max_runtime", done.stdout), done.stdout
    assert re.search(r"(?m)^2 +orders +not begun", done.stdout)
    services = admin.list("Service", api_namespace)[0]
    assert {item["metadata"]["labels"]["app.kubernetes.io/instance"] for item in services} == {"canary"}


@pytest.fixture
def with_unreachable_cluster(inventory):
    """Add a last cluster to the inventory, whose API server does not answer."""
    fleet = json.loads(inventory.read_text())
    nowhere = {"kubeconfig": "", "host": "https://127.0.0.1:1", "api_key": "x"}
    fleet["kaiwudb"]["hosts"]["dead"] = {f"kaiwudb_{name}": value for name, value in nowhere.items()}
    inventory.write_text(json.dumps(fleet))


def test_unreachable_cluster_stops_the_rollout_before_the_first_wave(
    with_unreachable_cluster, rollout, admin, api_namespace
):
    done = rollout()
    assert done.returncode and re.search(r"(?m)^dead +.*127.0.0.1:1", done.stdout), done.stdout
    assert "--limit '!dead'" in done.stdout and admin.list("Service", api_namespace)[0] == []


def test_rollout_omits_an_unreachable_cluster_if_failures_are_allowed(
    with_unreachable_cluster, rollout, admin, api_namespace
):
    done = rollout(kaiwudb_max_fail_percentage=100, kaiwudb_max_runtime=5)
    assert done.returncode and re.search(r"(?m)^1 +canary +create", done.stdout), done.stdout
    assert "left out: dead" in done.stdout and not re.search(r"(?m)^\d +dead", done.stdout)
    assert admin.list("Service", api_namespace)[0]


def test_status_has_a_line_for_each_cluster_and_shows_an_error_once(with_unreachable_cluster, play, inventory):
    done = play("-i", inventory, "kaiwudb.kubernetes.status")
    assert done.returncode == 2 and re.search(r"dead +.*failed=1", done.stdout), done.stdout
    assert done.stdout.count("127.0.0.1:1") == 1 and "0 of 4 clusters" in done.stdout
    assert "Origin:" not in done.stdout
