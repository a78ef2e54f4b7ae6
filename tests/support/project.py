# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Runs ansible-playbook on a simulated Kubernetes."""

import json
import re

from tests import REPO
from tests.support.ansible_playbook import run_playbook
from tests.support.cluster.fakes import Clock
from tests.support.cluster.living_world import LivingWorld

# The simulation knows only this cluster.
TARGET = (
    "kaiwudb_name=kw kaiwudb_namespace=db ansible_connection=local"
    " kaiwudb_context={{inventory_hostname}}"  # each host has its own Kubernetes
    " kaiwudb_kubeconfig=missing kaiwudb_in_cluster=false"  # no real cluster, even if the simulation does not load
)


class Project:
    """A user's folder with an inventory."""

    def __init__(self, folder):
        self.folder = folder
        self.hosts = {}
        self.results = []
        self.output = ""

    def add_host(self, origin, variables, state):
        host = re.sub(r"\W+", "-", origin)
        self.hosts[host] = variables
        self.write(f"{host}.json", state)
        return host

    def write(self, name, content):
        (self.folder / name).write_text(json.dumps(content, default=sorted), encoding="utf-8")

    def run(self, *arguments, unreached=()):
        """Run ansible-playbook, and return its exit status."""
        self.write("hosts.yml", {"kaiwudb": {"hosts": self.hosts}})
        simulation = {"ANSIBLE_CALLBACK_PLUGINS": str(REPO / "tests/support/callback_plugins"), "PYTHONPATH": str(REPO)}
        done = run_playbook(self.folder, "-i", "hosts.yml", "-e", TARGET, *arguments, **simulation)
        self.output = " ".join((done.stdout + done.stderr).split())
        self.results = list(map(json.loads, (self.folder / "results.jsonl").read_text(encoding="utf-8").splitlines()))
        assert {result["host"] for result in self.results} == set(self.hosts) - set(unreached), self.output
        return done.returncode

    def run_plays(self, plays_by_host):
        """Run the plays of each host. A failure would end those of all later hosts, so it is only recorded."""
        plays = [
            play | ({"hosts": host, "ignore_errors": True} if "hosts" in play else {"vars": {"kaiwudb_hosts": host}})
            for host, own_plays in plays_by_host.items()
            for play in own_plays
        ]
        self.write("plays.yml", plays)
        self.run("plays.yml", "-e", "kaiwudb_confirm=kw kaiwudb_node=kw-2")

    def failures(self, field="msg"):
        return {result["host"]: result[field] for result in self.results if result["failed"]}

    def changed_hosts(self):
        return {result["host"] for result in self.results if result["changed"]}

    def world_of(self, host):
        return LivingWorld.from_state(Clock(), json.loads((self.folder / f"{host}.json").read_text(encoding="utf-8")))
