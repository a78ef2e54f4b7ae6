# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Shared resources of the benchmarks: the installed collection, settled clusters, a cluster with running pods, and kubernetes.core."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import zipfile
from contextlib import ExitStack
from functools import cached_property
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.bench.fleet import Fleet
from tests.bench.life import Life
from tests.bench.measure import Cost, Unmeasured, measure
from tests.lab.runner import workspace as ws


class Bench(ExitStack):
    """The resources that the benchmarks share. Each one is created at its first use. Use as a context manager."""

    def __init__(self) -> None:
        super().__init__()
        self.home = Path(self.enter_context(TemporaryDirectory(prefix="kaiwudb-bench-", ignore_cleanup_errors=True)))

    @cached_property
    def environment(self) -> ws.Python:
        return ws.python("first")

    @cached_property
    def env(self) -> dict[str, str]:
        """Return the environment of a user who has installed the collection."""
        ws.sync_tree()
        collections = self.home / "collections"
        unneeded = shutil.ignore_patterns(".git", "tests")
        shutil.copytree(ws.TREE / "ansible_collections", collections / "ansible_collections", ignore=unneeded)
        return {**os.environ, **ws.ansible_env(self.environment, collections), "ANSIBLE_FORKS": "10"}

    @cached_property
    def fleet(self) -> Fleet:
        print("  a settled cluster is made …", flush=True)
        return self.enter_context(Fleet(self.home, self.env))

    @cached_property
    def life(self) -> Life:
        return self.enter_context(Life(self.home, self.env))

    @cached_property
    def kubernetes_core(self) -> Path:
        """Return a collections path with kubernetes.core.

        It comes from the PyPI package that contains all collections, because Galaxy is not reachable everywhere.
        """
        place = ws.LAB / "kubernetes.core"
        command = [self.environment.venv / "bin" / "pip", "download", "ansible", "--no-deps", "-q", "-d", place]
        if not list(place.glob("*.whl")) and subprocess.run(command, check=False).returncode:
            raise Unmeasured("kubernetes.core cannot be had: pip download ansible failed")
        wheel = zipfile.ZipFile(next(place.glob("*.whl")))
        names = [name for name in wheel.namelist() if name.startswith("ansible_collections/kubernetes/")]
        wheel.extractall(self.home / "core", names)
        return self.home / "core"

    def play(self, name: str, tasks: list[object]) -> Path:
        """Write a play with these tasks and the settings of our playbooks, and return its path."""
        play = {
            "hosts": "all", "connection": "local", "gather_facts": False, "tasks": tasks,
            "vars": {"ansible_python_interpreter": "{{ ansible_playbook_python }}"},
        }  # fmt: skip
        path = self.home / f"{name}.yml"
        path.write_text(json.dumps([play]))
        return path

    def run(self, playbook: object, clusters: int, *, children: bool = False) -> Cost:
        """Run ansible-playbook for this number of settled clusters, and return its cost."""
        self.fleet.grow(clusters)
        command = ["ansible-playbook", "-i", self.fleet.inventory(clusters), playbook]
        log = self.home / f"{Path(str(playbook)).stem}-{clusters}.log"
        return measure(command, self.fleet.env, log, children=children)

    def deploy(self, clusters: int, *, children: bool = False) -> Cost:
        """Measure a second deploy. Raise Unmeasured if it changed anything."""
        cost = self.run("kaiwudb.kubernetes.deploy", clusters, children=children)
        if cost.output.count("changed=0") != clusters:
            raise Unmeasured(f"not settled: {cost.output[-1500:]}")
        return cost

    def ping(self, clusters: int) -> Cost:
        return self.run(self.play("ping", [{"ansible.builtin.ping": None}]), clusters)
