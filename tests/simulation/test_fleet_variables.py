# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The variables of each cluster count, even if the first cluster of a play has others."""

import json
import re
from http.server import BaseHTTPRequestHandler
from urllib.parse import parse_qs

import pytest

from tests.support.ansible_playbook import run_playbook
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import run_once
from tests.support.cluster.world import use_fake_clock
from tests.support.idle_relay import serve
from tests.support.project import Project

pytestmark = pytest.mark.exhaustive


class Prometheus(BaseHTTPRequestHandler):
    """A server with an alert for the query `alerts` below the path /us."""

    def do_POST(self):
        form = parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())
        is_firing = self.path.startswith("/us/") and form["query"] == ["alerts"]
        rows = [{"metric": {"alertname": "WritesFail"}}] * is_firing
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps({"data": {"resultType": "vector", "result": rows}}).encode())


@pytest.fixture
def prometheus():
    with serve(Prometheus) as (host, port):
        yield f"http://{host}:{port}"


@pytest.fixture
def play(tmp_path, monkeypatch):
    """Return a function that runs a playbook on settled clusters, and returns its exit status and output."""
    monkeypatch.setenv("PWD", str(tmp_path))
    world = LivingWorld(use_fake_clock(monkeypatch))
    run_once(world)

    def run(playbook, *arguments, unreached=(), **hosts):
        project = Project(tmp_path)
        for host, options in hosts.items():
            project.add_host(host, {f"kaiwudb_{name}": value for name, value in options.items()}, world.state())
        return project.run(f"kaiwudb.kubernetes.{playbook}", *arguments, unreached=unreached), project.output

    return run


@pytest.mark.parametrize(("path", "query"), [("eu", "alerts"), ("us", "others"), ("us", "")])
def test_rollout_stops_at_an_alert_of_the_second_cluster_of_a_wave(play, prometheus, path, query):
    first = {"prometheus_url": f"{prometheus}/{path}", "wave_query": query}
    second = {"prometheus_url": f"{prometheus}/us", "wave_query": "alerts"}
    status, output = play("rollout", "-e", "kaiwudb_waves=2", eu=first, us=second, cn={})
    assert status
    assert re.search("1 us .*WritesFail.* 2 cn not begun", output), output


@pytest.mark.parametrize("is_second_strict", [True, False])
def test_drift_fails_and_reports_as_the_cluster_that_differs_says(play, tmp_path, is_second_strict):
    second = {"cache": "1GiB", "fail_on_drift": is_second_strict, "report_file": "drift.json"}
    status, output = play("drift", eu={"fail_on_drift": not is_second_strict}, us=second)
    assert bool(status) is is_second_strict, output
    assert (tmp_path / "drift.json").exists()


def test_table_shows_what_was_asked_of_each_cluster(play):
    _status, output = play("scale", "--check", eu={"replicas": 3}, us={"replicas": 4})
    assert re.search("eu scale 3 .* us scale 4 ", output), output


def test_lowest_share_of_failures_stops_the_next_batch(play):
    failing = {"max_fail_percentage": 0, "replicas": "many"}
    _status, output = play("deploy", "-e", "kaiwudb_serial=2", eu={}, us=failing, cn={}, unreached=["cn"])
    assert "The run stops before the next cluster" in output


@pytest.mark.parametrize("arguments", [(), ("-e", "kaiwudb_serial=1")])
def test_batches_that_only_the_inventory_asks_for_get_a_warning(play, arguments):
    _status, output = play("deploy", *arguments, eu={}, us={"serial": 1})
    assert ("kaiwudb_serial makes no batches" in output) is not bool(arguments)


@pytest.mark.parametrize("seconds", [0, 60])
def test_ui_opens_no_port_if_any_cluster_asks_for_the_page(tmp_path, seconds):
    (tmp_path / "hosts").write_text(f"eu\nus kaiwudb_ui_seconds={seconds}\n")
    variables = f"kaiwudb_namespace=db kaiwudb_kubeconfig={tmp_path}/missing"
    done = run_playbook(tmp_path, "-i", "hosts", "-e", variables, "--check", "kaiwudb.kubernetes.ui")
    assert ("opens the HTTP port of us" in done.stdout) is not bool(seconds)
    assert not (seconds and done.returncode), done.stdout


def test_check_mode_of_recover_table_refuses_a_paused_cluster(tmp_path, monkeypatch):
    monkeypatch.setenv("PWD", str(tmp_path))
    world = LivingWorld(use_fake_clock(monkeypatch))
    run_once(world, options={"paused": True})
    project = Project(tmp_path)
    project.add_host("eu", {"kaiwudb_table": "shop.orders", "kaiwudb_as_of": "-1h"}, world.state())
    assert project.run("kaiwudb.kubernetes.recover_table", "--check")
    assert "kw is paused (2023-11-14T22:30:00Z by ann)" in project.output, project.output
