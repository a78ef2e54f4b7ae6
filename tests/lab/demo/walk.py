# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of the demo. Each runs a playbook like a user, and checks the result without the collection."""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from urllib.parse import quote

import psycopg

from tests.lab.demo.lab import (
    PATIENCE,
    REPO,
    Engine,
    Failed,
    Kubernetes,
    Place,
    check,
    database_container_status,
    fetch,
    find_database_container,
    wait_for,
)
from tests.support.devices import DEVICES, Devices
from tests.support.workload import Options, Workload

SQL = "kaiwudb.kubernetes.sql"
CLIENT_FILES = {"sslrootcert": "ca.crt", "sslcert": "client.root.crt", "sslkey": "client.root.key"}


@dataclass
class Walk:
    """A run of the demo. The docstring of each step is its title in the output.

    Args:
        others: objects in the namespace that do not belong to the cluster.
        rows: title, seconds and outcome of each finished step.
    """

    place: Place
    others: list[str] = field(default_factory=list)
    rows: list[tuple[str, float, str]] = field(default_factory=list)
    workload: Workload | None = None
    devices: Devices | None = None
    totals: list[str] = field(default_factory=list)  # how many rows were written and lost
    first_id: str = ""
    old: str = field(default_factory=lambda: os.environ["KAIWUDB_IMAGE"])
    new: str = field(default_factory=lambda: os.environ["KAIWUDB_UPGRADE_IMAGE"])

    def __post_init__(self) -> None:
        self.name, self.pods_of, self.volumes_of = self.place.name, self.place.pods, self.place.volumes
        self.kubernetes = Kubernetes(self.place.namespace)
        self.engine = Engine(self.kubernetes, f"{self.name}-0", is_secure=self.place.is_secure)

    def play(self, playbook: str, *variables: str, each_line: Callable[[str], None] | None = None) -> None:
        """Run a playbook by the command that a user would type. Raise Failed if it fails.

        `each_line` is called with every line of the output.
        """
        quoted = [re.sub(r'([$`"\\])', r"\\\1", each) for each in variables]
        command = " ".join(
            [self.place.play, playbook, *(f'-e "{each}"' if " " in each else f"-e {each}" for each in quoted)]
        )
        print(f"$ {command}", flush=True)
        if each_line is None:
            code = subprocess.run(command, shell=True, cwd=REPO, check=False).returncode
        else:
            with subprocess.Popen(command, shell=True, cwd=REPO, stdout=subprocess.PIPE, text=True) as process:
                for line in process.stdout or ():
                    print(line, end="", flush=True)
                    each_line(line)
            code = process.returncode
        check(code == 0, f"{playbook} ended with exit code {code}")

    def play_remove(self) -> None:
        """Remove the cluster with its data."""
        with_data = ("kaiwudb_deletion_protection=false", "kaiwudb_volumes=wipe")
        self.play("kaiwudb.kubernetes.remove", f"kaiwudb_confirm={self.name}", *with_data)

    # ---- the steps, in the order in which they run

    def volumes(self) -> None:
        """Create three local volumes, one for each pod"""
        self.play("examples/steps/local_pv.yml")
        self.kubernetes.show("get", "persistentvolumes", f"--selector={self.volumes_of}")
        found = self.kubernetes.items("persistentvolumes", self.volumes_of)
        pinned = {item["spec"]["claimRef"]["name"]: item["metadata"]["name"] for item in found}
        check(pinned == self.expected_volumes(), pinned)

    def pods(self) -> None:
        """Create the StatefulSet: three pods run and wait for the initialisation"""
        self.play("examples/steps/statefulset.yml")
        self.show_pods()
        self.kubernetes.show("get", "persistentvolumeclaims")
        states = [
            (pod["status"]["phase"], database_container_status(pod)["ready"])
            for pod in self.kubernetes.items("pods", self.pods_of)
        ]
        check(states == [("Running", False)] * 3, states)
        self.check_three_volumes()

    def init(self) -> None:
        """Initialise the cluster: three pods become ready"""
        self.play("examples/steps/init.yml")
        self.show_pods()
        self.ready(3)
        if self.place.is_secure:
            self.kubernetes.save_secret(f"{self.name}-certificates", CLIENT_FILES.values(), self.place.certificates)

    def bank(self) -> None:
        """Create a database with three accounts by SQL"""
        table = "bank.accounts (name VARCHAR(255), balance DECIMAL)"
        self.play(SQL, f"kaiwudb_query='CREATE DATABASE bank; CREATE TABLE {table}'")
        insert = "INSERT INTO bank.accounts VALUES ('Andy',100),('Bob',200),('Chris',300)"
        self.play(SQL, f'kaiwudb_query="{insert}; SELECT * FROM bank.accounts"')
        self.accounts()

    def accounts(self) -> None:
        rows = self.engine.table("sql", "--execute=SELECT name, balance FROM bank.accounts ORDER BY name")
        found = [(row["name"], float(row["balance"])) for row in rows]
        check(found == [("Andy", 100), ("Bob", 200), ("Chris", 300)], found)

    def address(self) -> str:
        """Return where clients outside of Kubernetes reach the database; with TLS, as a URL with root's certificate."""
        host = self.kubernetes.address()
        if not self.place.is_secure:
            return f"{host}:{self.kubernetes.node_port(f'{self.name}-public', 'sql')}"
        port = self.kubernetes.node_port(f"{self.name}-outside", "sql")
        directory = quote(str(self.place.certificates))
        files = "&".join(f"{option}={directory}/{name}" for option, name in CLIENT_FILES.items())
        return f"postgresql://root@{host}:{port}/defaultdb?sslmode=verify-ca&{files}"

    def node_port(self) -> None:
        """Open the HTTP port by a NodePort, and close it again"""
        self.play("kaiwudb.kubernetes.ui", "kaiwudb_ui=nodeport")
        [host, *_others] = [pod["status"]["hostIP"] for pod in self.kubernetes.items("pods", self.pods_of)]
        self.page(f"{host}:{self.kubernetes.node_port(f'{self.name}-ui', 'http')}")
        lines = list[str]()
        self.play("kaiwudb.kubernetes.ui", "kaiwudb_ui=none", each_line=lines.append)
        check("is closed" in "".join(lines), "the run does not say that the port is closed")
        check(not self.kubernetes("get", "service", f"{self.name}-ui", "--ignore-not-found"), "the port is still open")

    def port_forward(self) -> None:
        """Open the HTTP port by a port-forward for some time"""
        seen: list[str] = []
        scheme = "https" if self.place.is_secure else "http"

        def fetch_forwarded_page(line: str) -> None:
            if address := re.search(rf"(?<={scheme}://)127\.0\.0\.1:\d+(?= leads to)", line):
                with contextlib.suppress(OSError, Failed):
                    self.page(address[0])
                    seen.append(line)

        for seconds in (8, 60, 600):  # try a longer time if the machine is too slow
            self.play("kaiwudb.kubernetes.ui", f"kaiwudb_ui_forward_seconds={seconds}", each_line=fetch_forwarded_page)
            if seen:
                return
        raise Failed("the forwarded port never answered")

    def page(self, address: str) -> None:
        url = f"https://{address}" if self.place.is_secure else f"http://{address}"
        ca_file = self.place.certificates / "ca.crt"
        status, _text = fetch(f"{url}/health", ca_file)
        check(status == 200, f"{url}/health answers {status}")
        status, text = fetch(f"{url}/", ca_file)
        if status == 200 and "<html" in text.lower():
            print(f"{url}/ serves the Admin UI ({len(text)} bytes)", flush=True)
        else:
            print(f"{url}/health answers 200; this build has no Admin UI (/ answers {status})", flush=True)

    def rolling_upgrade(self) -> None:
        """Upgrade the nodes one by one, while clients write to relational tables"""
        self.start_workload(tables=2)  # the third table would be a time series
        self.begin_phase("rolling upgrade")
        self.play("kaiwudb.kubernetes.upgrade", f"kaiwudb_image={self.new}")
        self.ready(3)
        self.check_image(self.new)

    def downgrade(self) -> None:
        """Downgrade with all nodes stopped, which is allowed as long as there are no time series"""
        self.begin_phase("offline downgrade")
        self.play("kaiwudb.kubernetes.upgrade", f"kaiwudb_image={self.old}", "kaiwudb_upgrade_offline=true")
        self.ready(3)
        self.check_image(self.old)
        self.finish_workload("rows before the time series")

    def measurements(self) -> None:
        """Create a time series table; ten devices write to it until the end"""
        table = "plant.meters (ts TIMESTAMPTZ NOT NULL, reading FLOAT8) TAGS (device INT NOT NULL) PRIMARY TAGS (device) WITH HASH(10)"
        self.play(SQL, f"kaiwudb_query='CREATE TS DATABASE plant RETENTIONS 90d; CREATE TABLE {table}'")
        self.devices = Devices(self.address(), "plant.meters")
        self.devices.start()
        wait_for(lambda: self.devices.moments, "measurements of the devices")

    def four(self) -> None:
        """Scale out to four nodes, under a workload that runs until the end"""
        self.start_workload(tables=12)
        self.begin_phase("scale out")
        self.play("kaiwudb.kubernetes.scale", "kaiwudb_replicas=4")
        self.show_pods()
        self.ready(4)

    def status(self) -> None:
        """Show the status after the new node has got data"""

        def count_moved_replicas() -> int:
            held = int(self.engine.live()[f"{self.name}-3"]["gossiped_replicas"] or 0)
            return held if held >= 5 else 0

        held = wait_for(count_moved_replicas, "five replicas on the new node")
        print(f"{self.name}-3 holds {held} replicas", flush=True)
        self.play("kaiwudb.kubernetes.status")
        live = self.engine.live()
        check(sorted(live) == [f"{self.name}-{i}" for i in range(4)], live)
        self.first_id = live[f"{self.name}-3"]["id"]

    def decommission(self) -> None:
        """Decommission the node with the highest ordinal until it has no replicas"""
        self.begin_phase("decommission")
        self.play("kaiwudb.kubernetes.decommission", f"kaiwudb_node={self.name}-3")
        # The engine updates this table only every few seconds.
        row = wait_for(self.left, f"node {self.first_id} with 0 replicas in the engine's own table")
        cells = ", ".join(f"{key} {value}" for key, value in row.items())
        print(f"node {self.first_id} in the engine's own table: {cells}", flush=True)

    def left(self) -> dict[str, str] | None:
        """Return the engine's row of the decommissioned node; None as long as it has replicas."""
        row = self.engine.row(self.first_id)
        said = {key: row[key] for key in ("address", "is_live", "gossiped_replicas", "is_decommissioning")}
        return said if row["gossiped_replicas"] == "0" and row["is_decommissioning"] == "true" else None

    def three(self) -> None:
        """Scale in to three nodes and wipe the volume of the removed one"""
        self.begin_phase("scale in")
        self.play("kaiwudb.kubernetes.scale", "kaiwudb_replicas=3", "kaiwudb_confirm=1", "kaiwudb_volumes=wipe")
        self.show_pods()
        self.ready(3)
        self.check_three_volumes()

    def four_again(self) -> None:
        """Scale out to four nodes again: the new one has an empty store and a new node id"""
        self.begin_phase("scale out again")
        self.play("kaiwudb.kubernetes.scale", "kaiwudb_replicas=4")
        self.ready(4)
        new = self.engine.live()[f"{self.name}-3"]["id"]
        print(f"{self.name}-3 was node {self.first_id} and is node {new}", flush=True)
        check(int(new) > int(self.first_id), f"{self.name}-3 is node {new}, and was {self.first_id}")

    def refused_upgrade(self) -> None:
        """Ask for the rolling upgrade again: now it is refused, because it would harm the time series"""
        before, lines = self.read_pod_uids(), list[str]()
        with contextlib.suppress(Failed):
            self.play("kaiwudb.kubernetes.upgrade", f"kaiwudb_image={self.new}", each_line=lines.append)
        check("kaiwudb_upgrade_snapshot=true" in "".join(lines), "the upgrade with a snapshot was not advised")
        check(self.read_pod_uids() == before, "a pod was restarted")

    def read_pod_uids(self) -> set[str]:
        return {pod["metadata"]["uid"] for pod in self.kubernetes.items("pods", self.pods_of)}

    def upgrade(self) -> None:
        """Upgrade with all nodes stopped, and with a snapshot for the way back; the writers go on afterwards"""
        self.begin_phase("offline upgrade")
        self.play("kaiwudb.kubernetes.upgrade", f"kaiwudb_image={self.new}", "kaiwudb_upgrade_snapshot=true")
        lines = list[str]()
        self.play("kaiwudb.kubernetes.status", f"kaiwudb_image={self.new}", each_line=lines.append)
        check("snapshot of" in "".join(lines), "status shows no snapshot")
        self.ready(4)
        self.check_image(self.new)

    def check_image(self, image: str) -> None:
        """Check that all pods have this image, and that all nodes report the same build."""
        images = {find_database_container(pod)["image"] for pod in self.kubernetes.items("pods", self.pods_of)}
        check(len(images) == 1 and images.pop().endswith(image), images)  # a policy may have added a registry
        builds = {row["build"] for row in self.engine.live().values()}
        check(len(builds) == 1, builds)

    def no_row_lost(self) -> None:
        """Check that no acknowledged row and no measurement is lost"""
        assert self.devices
        self.finish_workload("rows since the first scale out")
        written = len(self.devices.moments)
        wait_for(lambda: len(self.devices.moments) > written, "a measurement after the upgrade")
        self.devices.finish()
        sent, lost = self.devices.compare()
        self.record_total(f"measurements of {DEVICES} devices", acknowledged=sent, lost=lost)
        check(not lost, self.totals[-1])
        self.accounts()

    def second_run(self) -> None:
        """Repeat the deployment: nothing changes"""
        before = self.read_resource_versions()
        self.play("kaiwudb.kubernetes.deploy", f"kaiwudb_image={self.new}")
        check(self.read_resource_versions() == before, "an object was written")

    def read_resource_versions(self) -> dict[str, str]:
        kinds = "statefulsets,services,poddisruptionbudgets,serviceaccounts,persistentvolumeclaims"
        items = self.kubernetes.items(kinds, self.pods_of) + self.kubernetes.items("persistentvolumes", self.volumes_of)
        return {item["metadata"]["uid"]: item["metadata"]["resourceVersion"] for item in items}

    def remove(self) -> None:
        """Remove the cluster and check that nothing is left"""
        self.play_remove()
        left = [item for item in self.kubernetes.left_over(self.name) if item not in self.others]
        check(not left, f"left: {', '.join(left)}")
        files = self.kubernetes.on_nodes("find", self.place.directory, "-mindepth", "1")
        check(files is None or not any(files.values()), files)
        print(f"nothing is left of any API kind{'' if files is None else ', nor in the directories of the nodes'}")

    # ---- helpers of the steps

    def check_three_volumes(self) -> None:
        """Check that exactly three volumes exist, each bound to its claim."""
        claims = {
            claim["metadata"]["name"]: (claim["spec"].get("volumeName"), claim["status"]["phase"])
            for claim in self.kubernetes.items("persistentvolumeclaims")
        }
        check(claims == {claim: (volume, "Bound") for claim, volume in self.expected_volumes().items()}, claims)
        volumes = [item["metadata"]["name"] for item in self.kubernetes.items("persistentvolumes", self.volumes_of)]
        check(volumes == list(self.expected_volumes().values()), volumes)

    def expected_volumes(self) -> dict[str, str]:
        """Return the names of the volumes of three pods, by claim."""
        return {f"datadir-{self.name}-{i}": f"{self.place.namespace}.{self.name}-{i}" for i in range(3)}

    def start_workload(self, tables: int) -> None:
        self.workload = Workload(
            Options([self.address()], tables=tables, setup_seconds=PATIENCE, verify_seconds=PATIENCE, max_seconds=36000)
        )
        self.workload.start()

    def finish_workload(self, title: str) -> None:
        """Stop the workload, print its phases, and check that the database has every acknowledged row."""
        assert self.workload
        self.begin_phase("after")
        self.await_rows()
        summary = self.workload.finish()
        print("phase             acknowledged  longest gap  first attempts failed  retries failed")
        for p in summary.phases:
            failed = f"{p.first_attempts_failed:>22} {p.retries_failed:>15}"
            print(f"{p.name:<17} {p.acknowledged:>12} {p.longest_gap:>10.2f} s {failed}")
        for p in summary.phases:
            if p.retries_failed:
                print(f"most frequent error during the {p.name}: {p.errors.most_common(1)[0][0]}")
        self.record_total(title, acknowledged=summary.rows.acknowledged, lost=summary.rows.lost)
        check(summary.exit_code == 0, summary.lines())

    def record_total(self, title: str, *, acknowledged: int, lost: int) -> None:
        self.totals.append(f"{title}: {acknowledged} acknowledged, {lost} lost")
        print(self.totals[-1], flush=True)

    def await_rows(self) -> None:
        """Wait until the workload's current phase has 300 acknowledged rows."""
        assert self.workload
        is_enough = self.workload.await_rows(300, PATIENCE)
        check(is_enough, f"the workload has written too few rows: {self.workload.status()}")

    def begin_phase(self, name: str) -> None:
        assert self.workload
        self.await_rows()
        self.workload.phase(name)

    def show_pods(self) -> None:
        self.kubernetes.show("get", "pods", f"--selector={self.pods_of}")

    def ready(self, count: int) -> None:
        states = [
            (pod["metadata"]["name"], database_container_status(pod)["ready"])
            for pod in self.kubernetes.items("pods", self.pods_of)
        ]
        check(states == [(f"{self.name}-{i}", True) for i in range(count)], states)

    def clear(self) -> None:
        """Empty the namespace, where an earlier demo may have left something."""
        print(f"emptying namespace {self.place.namespace}", flush=True)
        # Orphan the pods first. If the garbage collector deletes them, they use their whole grace period.
        self.kubernetes("delete", "statefulsets", "--all", "--cascade=orphan", "--ignore-not-found")
        self.kubernetes("delete", "pods", "--all", "--grace-period=1", "--ignore-not-found")
        self.kubernetes("delete", "namespace", self.place.namespace, "--ignore-not-found")
        of_namespace = f"--selector=kaiwudb.kubernetes/namespace={self.place.namespace}"
        self.kubernetes("delete", "persistentvolumes", of_namespace)
        self.kubernetes.on_nodes("rm", "-rf", self.place.directory)
        # The demo's cluster uses a namespace that exists before it.
        self.kubernetes("create", "namespace", self.place.namespace)

    def list_steps(self) -> list[Callable[[], None]]:
        return [
            self.volumes, self.pods, self.init, self.bank, self.node_port, self.port_forward, self.rolling_upgrade,
            self.downgrade, self.measurements, self.four, self.status, self.decommission, self.three, self.four_again,
            self.refused_upgrade, self.upgrade, self.no_row_lost, self.second_run, self.remove,
        ]  # fmt: skip

    def whole(self) -> bool:
        """Run all steps. Return whether every check succeeded."""
        steps = self.list_steps()
        for number, step in enumerate(steps, 1):
            title = (step.__doc__ or "").strip()
            print(f"\n=== {number}/{len(steps)}  {title}\n", flush=True)
            began, outcome = time.monotonic(), "ok"
            try:
                step()
            except (Failed, subprocess.SubprocessError, OSError, LookupError, psycopg.Error) as error:
                outcome = f"FAILED: {error}"
            seconds = time.monotonic() - began
            self.rows.append((title, seconds, outcome))
            print(f"--- {outcome} after {seconds:.1f} s", flush=True)
            if outcome != "ok":
                return False
        return True

    def tell(self) -> None:
        """Print a table of the steps, and how many rows were written and lost."""
        width = max(len(title) for title, _seconds, _outcome in self.rows)
        print(f"\n{'step':<{width}}  seconds  ok")
        for title, seconds, outcome in self.rows:
            print(f"{title:<{width}}  {seconds:>7.1f}  {'yes' if outcome == 'ok' else outcome}")
        print("", *self.totals, sep="\n")
