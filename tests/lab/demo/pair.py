# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Try every way between two releases while devices write (``make pair FROM=IMAGE TO=IMAGE``), and print the table's rows.

The collection does each way that it allows. A way that it refuses is done with kubectl, to see whether the refusal is
needed. The exit code is 1 if the collection allows a way that fails, or restarts a pod before it refuses.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone

import psycopg

from tests.lab.demo.lab import REPO, Failed, Place, check, database_container_status, wait_for
from tests.lab.demo.walk import Walk
from tests.support.devices import Devices
from tests.support.workload.client import Session, describe_error

PLACE = Place("bini", "kaiwudb-demo", "/var/lib/kaiwudb/demo", "tests/lab/demo/pair.yml")
RELEASE_GATES = ("version_path", "rolling_proven", "series_readable")
WAYS = ("rolling", "offline", "rolling downgrade", "offline downgrade", "rollback")
COLUMNS = "(ts TIMESTAMPTZ NOT NULL, reading FLOAT8"
MIXED_SECONDS = 30  # for which nodes of both releases run together
SETTLE_SECONDS = 70  # for which a release runs before it is judged or left: longer than from one checkpoint to the next
START_SECONDS = 240  # in which a pod must serve
# Readings that each release writes in bulk for each of ten devices: enough that the database packs them into blocks.
HISTORY = 20_000


@dataclass(frozen=True)
class Data:
    """A kind of table, with which all ways are tried."""

    name: str
    database: str
    table: str  # what follows the name in CREATE TABLE
    verb: str


KINDS = (
    Data("time series", "TS DATABASE", f"{COLUMNS}) TAGS (device INT NOT NULL) PRIMARY TAGS (device)", "INSERT"),
    Data("relational", "DATABASE", f"{COLUMNS}, device INT, PRIMARY KEY (device, ts))", "UPSERT"),
)


@dataclass
class Outcome:
    """What one way has done."""

    allowed: bool = True  # whether the collection does it
    failure: str = ""
    figures: str = ""

    def __str__(self) -> str:
        verdict = f"FAILS: {self.failure}" if self.failure else "works"
        return "; ".join(filter(None, ("allowed" if self.allowed else "refused", verdict, self.figures)))


@dataclass
class Trial:
    """A cluster of three nodes into which devices write."""

    data: Data
    cluster: Walk = field(default_factory=lambda: Walk(PLACE))
    history: int = 0  # readings of each device in the table plant.history

    def __post_init__(self) -> None:
        self.kubernetes = self.cluster.kubernetes

    @contextmanager
    def running(self, image: str) -> Iterator[Trial]:
        self.cluster.clear()
        self.cluster.play("kaiwudb.kubernetes.deploy", f"kaiwudb_image={image}", "kaiwudb_service_type=NodePort")
        self.session = Session([self.cluster.address()], 120.0)
        # An upgrade to 3.2 needs this for five minutes, also if it is done by hand.
        self.session.execute("SET CLUSTER SETTING ts.raft_log.sync_period = '0s'")
        self.session.execute(f"CREATE {self.data.database} plant")
        for table in ("meters", "history"):
            self.session.execute(f"CREATE TABLE plant.{table} {self.data.table}")
        self.devices = Devices(self.cluster.address(), "plant.meters", self.data.verb)
        self.devices.start()
        try:
            self.write_history()
            wait_for(self.is_whole, "three replicas of every range")
            yield self
        finally:
            self.devices.finish()

    def execute(self, statement: str) -> list[tuple]:
        """Run a statement at the next node."""
        self.session.drop()
        return self.session.execute(statement)

    def write_history(self) -> None:
        """Add the next readings to the history, a second apart."""
        first = datetime.now(timezone.utc).replace(hour=0, minute=0, second=0, microsecond=0) - timedelta(days=30)
        self.session.drop()
        for start in range(self.history, self.history + HISTORY, 200):
            numbers = range(start, start + 200)
            rows = (f"('{first + timedelta(seconds=n)}', {n}, {device})" for n in numbers for device in range(10))
            self.session.execute(f"INSERT INTO plant.history VALUES {', '.join(rows)}")
        self.history += HISTORY

    def is_whole(self) -> bool:
        rows = self.cluster.engine.table("sql", "--execute=SELECT replicas FROM kwdb_internal.ranges_no_leases")
        return all(row["replicas"].count(",") >= 2 for row in rows)

    def pods(self) -> list[dict]:
        return self.kubernetes.items("pods", f"{PLACE.pods},app.kubernetes.io/component=database")

    def read_build(self) -> str:
        return self.cluster.engine.live()[f"{PLACE.name}-0"]["build"].removeprefix("V")

    # ---- the ways

    def go(self, image: str, *, offline: bool) -> Outcome:
        """Bring the cluster to this image, and judge the result."""
        outcome, self.devices.longest_gap = Outcome(), 0.0
        outcome.allowed = self.is_allowed(image, f"kaiwudb_upgrade_offline={offline}")
        try:
            if offline:
                self.restart_all(image, outcome.allowed)
            else:
                self.restart_one_by_one(image, outcome.allowed)
            outcome.figures = self.judge()
        except (Failed, psycopg.Error) as error:
            outcome.failure = self.find_crash() or describe_error(error)
        return outcome

    def go_and_return_by_snapshot(self, old: str, new: str) -> Outcome:
        """Upgrade with a snapshot, let the new release write, and roll back."""
        outcome, self.devices.longest_gap = Outcome(), 0.0
        try:
            self.upgrade(new, "kaiwudb_upgrade_snapshot=true")
            self.watch(0)
            self.write_history()
            with tempfile.TemporaryDirectory() as backups:
                self.upgrade(old, f"kaiwudb_confirm={PLACE.name}", f"kaiwudb_backup_location={backups}")
            outcome.figures = self.judge()
        except (Failed, psycopg.Error) as error:
            outcome.failure = self.find_crash() or describe_error(error)
        return outcome

    def is_allowed(self, image: str, *variables: str) -> bool:
        """Return whether the collection does this upgrade. Exit if it refuses only after it has restarted a pod."""
        command = [
            *PLACE.play.split(),
            "kaiwudb.kubernetes.upgrade",
            "-e",
            " ".join((f"kaiwudb_image={image}", *variables)),
        ]
        plan = subprocess.run([*command, "--check"], cwd=REPO, capture_output=True, text=True, check=False)
        if not any(f"gate {gate}" in plan.stdout for gate in RELEASE_GATES):
            return True
        before = [pod["metadata"]["uid"] for pod in self.pods()]
        is_refused = subprocess.run(command, cwd=REPO, check=False).returncode != 0
        if not is_refused or before != [pod["metadata"]["uid"] for pod in self.pods()]:
            sys.exit("pair: the plan was refused, but the run has restarted a pod")
        return False

    def upgrade(self, image: str, *variables: str) -> None:
        self.cluster.play("kaiwudb.kubernetes.upgrade", f"kaiwudb_image={image}", *variables)

    def restart_all(self, image: str, is_allowed: bool) -> None:
        """Stop all nodes while their newest rows are only in the write-ahead log, which a lucky checkpoint would hide."""
        # A node reads this setting at each checkpoint and at its start. So only the running processes skip checkpoints.
        self.execute("SET CLUSTER SETTING ts.wal.checkpoint_interval = '1h'")
        self.watch(SETTLE_SECONDS)
        self.execute("RESET CLUSTER SETTING ts.wal.checkpoint_interval")
        if is_allowed:
            self.upgrade(image, "kaiwudb_upgrade_offline=true")
        else:
            self.cluster.play("kaiwudb.kubernetes.stop")
            self.set_image(image, partition=0)
            self.cluster.play("kaiwudb.kubernetes.start", f"kaiwudb_wait_timeout={START_SECONDS}")

    def restart_one_by_one(self, image: str, is_allowed: bool) -> None:
        for done, ordinal in enumerate((2, 1, 0), 1):
            if is_allowed:
                self.upgrade(image, f"kaiwudb_pause_after={done % 3}")
            else:
                self.restart_by_hand(image, ordinal)
            self.watch(MIXED_SECONDS if ordinal else 0)

    def set_image(self, image: str, partition: int) -> None:
        template = {"spec": {"containers": [{"name": "kaiwudb", "image": image}]}}
        strategy = {"type": "RollingUpdate", "rollingUpdate": {"partition": partition}}
        patch = json.dumps({"spec": {"template": template, "updateStrategy": strategy}})
        self.kubernetes("patch", "statefulset", PLACE.name, "--field-manager=kaiwudb.kubernetes", f"--patch={patch}")

    def restart_by_hand(self, image: str, ordinal: int) -> None:
        old, deadline = self.pods()[ordinal]["metadata"]["uid"], time.monotonic() + START_SECONDS
        print(f"$ kubectl patch statefulset {PLACE.name}   # {image} from pod {ordinal} on", flush=True)
        self.set_image(image, ordinal)
        while not self.has_replaced(old):
            check(not self.find_crash() and time.monotonic() < deadline, f"pod {ordinal} does not serve")
            time.sleep(1)

    def has_replaced(self, uid: str) -> bool:
        pods = self.pods()
        are_ready = all(
            pod["status"].get("containerStatuses") and database_container_status(pod)["ready"] for pod in pods
        )
        return len(pods) == 3 and are_ready and uid not in [pod["metadata"]["uid"] for pod in pods]

    # ---- the judge

    def watch(self, seconds: float) -> None:
        """Raise an error if a node crashes or a query fails in this time, or if the devices cannot write."""
        written = len(self.devices.moments)
        wait_for(lambda: self.find_crash() or len(self.devices.moments) > written, "a write of the devices")
        deadline = time.monotonic() + seconds
        while not (crash := self.find_crash()) and time.monotonic() < deadline:
            self.check_history()
            time.sleep(1)
        check(not crash, crash)

    def check_history(self) -> None:
        """Compare number, sum and largest of the readings of each device, as the next node computes them."""
        query = "SELECT count(*), sum(reading), max(reading) FROM plant.history GROUP BY device"
        expected = (self.history, self.history * (self.history - 1) / 2, self.history - 1)
        try:
            found = self.execute(query)
        except psycopg.Error as error:  # a client retries once, as in all tests of restarts
            print(f"retrying a query after: {describe_error(error)}", flush=True)
            found = self.execute(query)
        check(found == [expected] * 10, "aggregates are wrong")

    def judge(self) -> str:
        """Let the release work for a while, compare all values, and return the figures."""
        self.watch(0)
        downtime = self.devices.longest_gap
        self.write_history()
        self.watch(SETTLE_SECONDS)
        found = sorted(self.session.execute("SELECT device, reading FROM plant.history"))
        check(found == [(device, n) for device in range(10) for n in range(self.history)], "the history has changed")
        sent, lost = self.devices.compare()
        check(not lost, f"{lost} of {sent} acknowledged values are lost")
        return f"0 of {sent + len(found):,} values lost, longest pause of the devices {downtime:.0f} s"

    def find_crash(self) -> str:
        """Return which database has ended twice in its pod; "" if none has."""
        for pod in self.pods():
            if pod["status"].get("containerStatuses") and database_container_status(pod)["restartCount"] > 1:
                return f"{pod['metadata']['name']} crashes with {pod['spec']['containers'][0]['image']}"
        return ""

    def recover(self, image: str) -> str:
        """Complete an upgrade that has failed, as the collection advises, and return the figures."""
        subprocess.run([*PLACE.play.split(), "kaiwudb.kubernetes.status"], cwd=REPO, check=False)
        offline = () if self.is_allowed(image) else ("kaiwudb_upgrade_offline=true",)
        repairs = self.play_and_repair("upgrade", f"kaiwudb_image={image}", *offline)
        return f"after playbook upgrade and {repairs} repairs {self.judge()}"

    def play_and_repair(self, playbook: str, *variables: str) -> int:
        """Run a playbook and the repairs that it prints, and return their number. A crash can cost a node rows."""
        lines: list[str] = []
        try:
            self.cluster.play(f"kaiwudb.kubernetes.{playbook}", *variables, each_line=lines.append)
        except Failed:
            repair = re.search(r"all steps are done.*replace_node -e (kaiwudb_node=[\w-]+)", "".join(lines))
            if not repair:
                raise
            return 1 + self.play_and_repair("replace_node", repair[1])
        return 0


def try_all_ways(data: Data, old: str, new: str) -> tuple[list[str], dict[str, Outcome]]:
    """Return the builds in both images, and the outcome of each way."""
    outcomes = {}
    with Trial(data).running(old) as trial:
        builds = [trial.read_build()]
        if data.name == "time series":
            outcomes["rollback"] = trial.go_and_return_by_snapshot(old, new)
            check(trial.read_build() == builds[0], f"the rollback fails: {outcomes['rollback'].failure}")
        outcomes["offline"] = trial.go(new, offline=True)
        check(not outcomes["offline"].failure, f"even the offline upgrade fails: {outcomes['offline'].failure}")
        builds.append(trial.read_build())
        outcomes["offline downgrade"] = trial.go(old, offline=True)
    with Trial(data).running(old) as trial:
        outcomes["rolling"] = trial.go(new, offline=False)
        if outcomes["rolling"].failure:
            outcomes["rolling"].figures = trial.recover(new)
        outcomes["rolling downgrade"] = trial.go(old, offline=False)
        trial.cluster.clear()
    return builds, outcomes


def main(old: str, new: str) -> int:
    os.environ["KAIWUDB_IMAGE"], os.environ["KAIWUDB_UPGRADE_IMAGE"] = old, new
    began, results = time.monotonic(), {data.name: try_all_ways(data, old, new) for data in KINDS}
    print(f"\n{old} → {new}, {(time.monotonic() - began) / 60:.0f} min")
    for name, (_builds, outcomes) in results.items():
        print(*(f"{name:<12} {way:<17} {outcomes[way]}" for way in WAYS if way in outcomes), sep="\n")
    print("\nFor the table in docs/en/upgrade.md; CONTRIBUTING.md says what else a new release needs:\n")
    for name, (builds, outcomes) in results.items():
        verdicts = {way: "no" if outcome.failure else "yes" for way, outcome in outcomes.items()}
        print("|", " | ".join((*builds, name, *(verdicts.get(way, "not needed") for way in WAYS))), "|")
    return any(item.allowed and item.failure for _builds, outcomes in results.values() for item in outcomes.values())


if __name__ == "__main__":
    try:
        sys.exit(main(*sys.argv[1:]))
    except (Failed, psycopg.Error) as error:
        sys.exit(f"pair: {error}")
