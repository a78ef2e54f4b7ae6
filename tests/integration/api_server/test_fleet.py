# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Settled clusters on a kube-apiserver without running pods: AWX's job slices, and the reaction to a lost node in examples/eda.

A job is split over several execution nodes, one of them fails, and the job is launched again. As in AWX, a slice is
every n-th host by name (Inventory.get_script_data), and its job runs as `ansible-runner transmit` on the controller,
`worker` on the execution node and `process` on the controller (awx/main/tasks). They communicate over receptor, with a
process for each machine. KAIWUDB_SLICES sets the numbers of
clusters and slices, such as 200/4.
"""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path

import pytest

from tests import REPO
from tests.bench.fleet import NAME, Fleet, namespace
from tests.lab.apiserver.plain_api import kubectl
from tests.support.background import kill_process_tree, running
from tests.support.local_cluster import reserve_port, until

pytestmark = pytest.mark.subjects("awx", "replacement")

CLUSTERS, SLICES = map(int, os.environ.get("KAIWUDB_SLICES", "8/2").split("/"))
RUNNER = Path(sys.executable).with_name("ansible-runner")


class Mesh(contextlib.ExitStack):
    """The receptor nodes: the controller, and one execution node for each slice."""

    def __init__(self, home, env):
        super().__init__()
        self.home, self.env = home, env
        self.nodes = {}
        self.control = [RUNNER.with_name("receptorctl"), "--socket", home / "control"]

    def form(self):
        port = self.enter_context(reserve_port()).getsockname()[1]
        listener = ("--tcp-listener", "bindaddr=127.0.0.1", f"port={port}")
        self._start("controller", f"filename={self.home / 'control'}", *listener)
        work = ["--work-command", "worktype=ansible-runner", f"command={RUNNER}", "params=worker"]
        for name in (f"node-{number}" for number in range(SLICES)):
            self.nodes[name] = self._start(name, "--tcp-peer", f"address=127.0.0.1:{port}", *work)
        until("the controller knows a way to every node", lambda: self._reachable_nodes() == set(self.nodes))

    def worker(self, number):
        """Return the command that reads a slice's job from its standard input and writes the results to its standard output."""
        node = list(self.nodes)[number % len(self.nodes)]
        return [*self.control, "work", "submit", "ansible-runner", "--node", node, "--payload", "-", "--follow", "--rm"]

    def lose(self, job):
        """Kill the newest execution node and the connection to its job.

        AWX also gives up such a job, after some missed heartbeats.
        """
        kill_process_tree(self.nodes.popitem()[1])
        kill_process_tree(job.worker)

    def _reachable_nodes(self):
        argv = [*self.control, "status", "--json"]
        told = subprocess.run(argv, capture_output=True, text=True, timeout=60, check=False).stdout
        return set(json.loads(told)["RoutingTable"] or ()) if told else set()

    def _start(self, name, *words):
        argv = ["receptor", "--node", f"id={name}", f"datadir={self.home / name}", "--log-level", "error"]
        argv += ["--control-service", "service=control", *words]
        return self.enter_context(running(argv, self.home / f"{name}.log", env=self.env))


class Slice:
    """The job of one slice, and the events that the controller has received from it."""

    def __init__(self, number, mesh, inventory):
        here, self.known = (mesh.home / f"{part}-{number}" for part in ("controller", "known"))
        for place in (here / "inventory", self.known):
            shutil.rmtree(place, ignore_errors=True)
            place.mkdir(parents=True)
        shutil.copytree(REPO / "examples" / "awx" / "project", here / "project", dirs_exist_ok=True)
        hosts = dict(sorted(inventory["hosts"].items())[number::SLICES])
        (here / "inventory" / "hosts.yml").write_text(json.dumps({"kaiwudb": {**inventory, "hosts": hosts}}))
        self.hosts = set(hosts)
        pipe = {"stdout": subprocess.PIPE, "env": mesh.env}
        # Few forks, so that an execution node can fail before it has started all clusters.
        forks = f"--forks {min(5, len(hosts) // 2)}"
        self.sent = subprocess.Popen([RUNNER, "transmit", here, "--playbook", "deploy.yml", "--cmdline", forks], **pipe)
        self.worker = subprocess.Popen(mesh.worker(number), stdin=self.sent.stdout, **pipe)
        process = [RUNNER, "process", self.known]
        self.end = subprocess.Popen(process, stdin=self.worker.stdout, stdout=subprocess.DEVNULL, env=mesh.env)
        for stream in (self.sent.stdout, self.worker.stdout):  # the other processes use them now
            stream.close()

    def done(self):
        """Return the number of clusters whose results the controller has received."""
        return sum('"did"' in path.read_text() for path in self.known.rglob("job_events/*-*.json"))

    def succeeded(self):
        for process in (self.sent, self.worker, self.end):
            process.wait(1800)
        return [path.read_text() for path in self.known.rglob("status")] == ["successful"]


@pytest.fixture(scope="module")
def fleet(tmp_path_factory):
    with Fleet(tmp_path_factory.mktemp("fleet"), dict(os.environ)) as made:
        made.grow(CLUSTERS)
        yield made


@pytest.mark.thorough
@pytest.mark.part("automation")
@pytest.mark.needs("receptor")
def test_relaunched_awx_job_changes_every_cluster_only_once(fleet, tmp_path):
    inventory = json.loads(fleet.inventory(CLUSTERS).read_text())["all"]
    # This restarts nothing and writes one Service of each cluster.
    inventory["vars"]["kaiwudb_monitoring"] = "annotations"
    namespaces, mark = {namespace(number) for number in range(CLUSTERS)}, fleet.api.audit.mark()

    def count_service_writes():
        requests = fleet.api.audit.since(mark, user="kubernetes-admin")
        return Counter(item.namespace for item in requests if (item.kind, item.resource) == ("write", "services"))

    with Mesh(tmp_path, fleet.env) as mesh:
        mesh.form()
        *others, lost = slices = [Slice(number, mesh, inventory) for number in range(SLICES)]
        assert set().union(*(each.hosts for each in slices)) == namespaces
        while lost.done() < len(lost.hosts) // 3:
            assert lost.worker.poll() is None
            time.sleep(0.1)
        mesh.lose(lost)
        assert not lost.succeeded()
        assert all(each.succeeded() for each in others)
        assert len(count_service_writes()) < CLUSTERS

        again = [Slice(number, mesh, inventory) for number in range(SLICES)]
        assert all(each.succeeded() for each in again)
        assert count_service_writes() == dict.fromkeys(namespaces, 1)


def test_alert_playbook_replaces_a_node_only_after_kubernetes_reports_its_machine_as_lost(fleet):
    """The playbook runs in check mode, because a new pod would never start here."""
    here, pod = ("-n", namespace(0)), f"{NAME}-2"

    def run_replace_playbook():
        playbook, host = REPO / "examples" / "eda" / "replace_node.yml", f"kaiwudb_hosts={namespace(0)}"
        argv = [RUNNER.with_name("ansible-playbook"), "--check", "-i", fleet.inventory(1), "-e", host, playbook]
        done = subprocess.run(argv, env=fleet.env, capture_output=True, text=True, timeout=300, check=False)
        print(done.stdout, done.stderr)  # shown if the test fails
        return done.stdout

    fleet.worker("w4")
    assert "0 nodes are down" in run_replace_playbook()
    # A range with replicas on only two nodes would lose its majority.
    until("all ranges are on three nodes", fleet.nodes.whole, 120)
    fleet.nodes.kill(2)
    away = {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}
    kubectl(fleet.api.kubeconfig, "patch", "pod", pod, *here, "--subresource=status", "-p", json.dumps(away))
    until("a person decides", lambda: "It may come back: a person decides" in run_replace_playbook(), 120)

    kubectl(fleet.api.kubeconfig, "delete", "node", "w3")
    said = run_replace_playbook()
    assert "PLAY [Replace a lost node" in said and f"volume/{pod}" in said and "failed=0" in said, said
