# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A cluster with a workload on which an operator makes mistakes, and the checks of the results."""

from __future__ import annotations

import csv
import json
import random
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import psycopg

from tests.e2e.faults.figures import Row
from tests.support.kind.kindlab import IMAGE, Place, Process, Result, is_ready, kubectl, until, workers
from tests.support.workload import Options, Workload

NAME = "kw"
BACK = 2  # maximum number of runs to restore the cluster
BOOKS = ("leases", "configmaps")  # the run's own lock and journal; writes to them do not change the cluster
DECOMMISSION = "kaiwudb.kubernetes.kaiwudb_node_decommission"
FAULTS = ("decommission.stuck", "replica_away", "running_job")  # settings of the stand-in database that inject faults
KWBASE = "timeout -s KILL 15 /kaiwudb/bin/kwbase"
RANGES = "SELECT replicas FROM kwdb_internal.ranges_no_leases"
ASK = f"{KWBASE} node status --decommission --insecure --format=csv && echo ---- && {KWBASE} sql --insecure --format=tsv -e '{RANGES}'"
DEAD = "kaiwudb.lab/off"  # finalizer that keeps a pod Terminating, as if its machine were off
NONE = "localhost:1/none:3.2.9"  # there is no registry at this address, so the pull fails immediately


@dataclass(frozen=True)
class Misoperation:
    """A mistake and its expected results.

    Args:
        stage: the cluster on which it happens.
        does: what the operator does.
        expected: all allowed outcomes.
        disturbs: whether the mistake itself stops database nodes or the connections to them.
        human: why only a human can repair the cluster, if that is right.
    """

    row: str
    stage: str
    does: str
    expected: tuple[str, ...]
    act: Callable[[Stage], None]
    disturbs: bool = False
    human: str = ""


ROWS: dict[str, Misoperation] = {}


@dataclass(frozen=True)
class Shape:
    """The initial state of a stage.

    Args:
        nodes: number of database nodes.
        options: further options of the cluster.
        rate: statements per second of the workload.
        prepare: called before the cluster is created.
        undo: removes what would remain after the namespace is deleted.
    """

    nodes: int = 3
    options: dict[str, Any] = field(default_factory=dict)
    rate: float = 12.0
    prepare: Callable[[Place], None] | None = None
    undo: Callable[[Place], None] | None = None


SHAPES: dict[str, Shape] = {}


def misoperation(
    *expected: str, stage: str = "", shape: Shape | None = None, disturbs: bool = False, human: str = "",
) -> Callable[[Callable[[Stage], None]], Callable[[Stage], None]]:  # fmt: skip
    """Register a function as a row. Its name is the row's name, and its docstring says what the operator does.

    With ``shape`` the row gets its own cluster.
    """

    def register(act: Callable[[Stage], None]) -> Callable[[Stage], None]:
        name = act.__name__.strip("_").replace("_", "-")
        assert name not in ROWS, f"two rows {name}"
        if shape:
            SHAPES[name] = shape
        does = " ".join((act.__doc__ or "").split())
        ROWS[name] = Misoperation(name, stage or name, does, expected, act, disturbs, human)
        return act

    return register


def free_port() -> int:
    """Return a node port that no Service uses."""
    services = json.loads(kubectl("get", "services", "--all-namespaces", "--output=json"))["items"]
    used = {port.get("nodePort") for service in services for port in service["spec"].get("ports", ())}
    return random.choice([port for port in range(30000, 32768) if port not in used])


@dataclass
class View:
    """The state according to Kubernetes and the engine.

    Args:
        asked: replicas of the StatefulSet; None if there is none.
        rows: the output of `node status --decommission`.
        ranges: ids of the nodes that have the replicas of each range.
    """

    asked: int | None
    pods: dict[str, dict[str, Any]]
    rows: list[dict[str, str]] = field(default_factory=list)
    ranges: list[set[str]] = field(default_factory=list)

    @property
    def ready(self) -> list[str]:
        """The names of pods that are Ready and not being deleted."""
        return [
            name
            for name, pod in sorted(self.pods.items())
            if not pod["metadata"].get("deletionTimestamp") and is_ready(pod)
        ]

    @property
    def live(self) -> list[str]:
        """The ids of live nodes that are not being decommissioned."""
        return [
            row["id"]
            for row in self.rows
            if (row["is_live"], row["is_available"], row["is_decommissioning"]) == ("true", "true", "false")
        ]

    @property
    def whole(self) -> bool:
        return bool(self.ranges) and all(len(ids) >= 3 and ids <= set(self.live) for ids in self.ranges)

    @property
    def text(self) -> str:
        images = [pod["spec"]["containers"][0]["image"].rsplit(":", 1)[-1] for pod in self.pods.values()]
        builds = "/".join(sorted(set(images)))
        if self.asked == len(self.pods) == len(self.ready) == len(self.live):
            return f"{self.asked} nodes of {builds}"
        asked = "no StatefulSet" if self.asked is None else f"{self.asked} asked"
        live = f"{len(self.live)} live" if self.rows else "none answers"
        return f"{asked}, {len(self.pods)} pods of {builds or 'nothing'}, {len(self.ready)} ready, {live}"

    def node(self, ordinal: int) -> dict[str, str]:
        """Return the newest row of an ordinal; {} if the engine does not know it."""
        rows = [row for row in self.rows if row["address"].startswith(f"{NAME}-{ordinal}.")]
        return max(rows, key=lambda row: int(row["id"]), default={})


class Stage:
    """A cluster. It is replaced after a row that has broken it. All actions of the operator are methods."""

    def __init__(self, shape: Shape, home: Path, collections: Path | None = None) -> None:
        self.shape, self.home, self.collections = shape, home, collections
        self.broken = True
        self.place: Place = None  # type: ignore[assignment]  # made by ready()
        self.workload: Workload | None = None
        self._lost = 0
        self._reset()

    def _reset(self) -> None:
        self.seen: list[str] = []
        self.operations = self.faults = 0
        self.sent: list[str] = []

    # ---- the cluster

    @property
    def base(self) -> dict[str, Any]:
        """The options of the run that restores the cluster before and after each row."""
        return {"replicas": str(self.shape.nodes), "image": IMAGE}

    def ready(self) -> None:
        """Create the cluster and start its workload, unless there is a healthy one."""
        if not self.broken:
            return
        self.close()
        self.home.mkdir(parents=True, exist_ok=True)
        self.place = Place(self.home, {
            "anti_affinity": "preferred", "service_type": "NodePort", "sql_node_port": str(free_port()), "volumes": "wipe",
            "termination_grace_period": "15", "pre_stop_seconds": "2", "wait_timeout": "90", **self.shape.options,
        })  # fmt: skip
        if self.collections:
            self.place.collections = self.collections
        if self.shape.prepare:
            self.shape.prepare(self.place)
        self.place.good(NAME, **self.base)
        until("the new cluster is whole", self.whole, 120, 1)
        for row in self.look().rows:
            if row["address"] == "NULL":  # a node id without a node, because the answer to its join was lost
                decommission = f"{KWBASE} node decommission {row['id']} --wait=none --insecure"
                self.place.exec(f"{NAME}-0", "sh", "-c", decommission)
        self.cluster_id = self.place.journal(NAME)["cluster_id"]
        addresses = [f"{address}:{self.place.defaults['sql_node_port']}" for address in workers().values()]
        self.workload = Workload(Options(addresses, connections=3, rate=self.shape.rate, max_seconds=7200))
        self.workload.start()
        until("tables are whole", self.whole, 120, 1)
        self._lost, self.broken = 0, False

    def close(self) -> None:
        """Delete everything."""
        if self.workload is not None:
            self.workload.stopped.set()
            self.workload = None
        if self.place is not None:
            if self.shape.undo:
                self.shape.undo(self.place)
            with suppress(AssertionError, subprocess.TimeoutExpired):
                self.mends()
            self.place.clean()
            self.place = None  # type: ignore[assignment]

    def look(self) -> View:
        """Read the state with as few commands as possible, because they disturb a busy machine."""
        found = json.loads(kubectl(
            "--namespace", self.place.namespace, "get", "statefulsets,pods", f"--selector=app.kubernetes.io/instance={NAME}", "--output=json",
        ))["items"]  # fmt: skip
        sets = [item for item in found if item["kind"] == "StatefulSet" and item["metadata"]["name"] == NAME]
        pods = {
            item["metadata"]["name"]: item
            for item in found
            if item["kind"] == "Pod" and item["metadata"]["labels"].get("app.kubernetes.io/component") == "database"
        }
        view = View(sets[0]["spec"]["replicas"] if sets else None, pods)
        for name in view.ready:
            with suppress(AssertionError, subprocess.TimeoutExpired):
                rows, ranges = self.place.exec(name, "sh", "-c", ASK).split("----\n")
                view.rows = list(csv.DictReader(rows.splitlines()))
                view.ranges = [set(line.strip('"{}').split(",")) for line in ranges.splitlines()[1:]]
                break
        return view

    def query(self, statement: str) -> list[list[str]]:
        """Run a query in a pod that is Ready and return its rows as texts."""
        ready = self.look().ready
        assert ready, "no pod is ready"
        words = ("timeout", "-s", "KILL", "15", "/kaiwudb/bin/kwbase", "sql", "--insecure", "--format=tsv", "-e")
        return [line.split("\t") for line in self.place.exec(ready[0], *words, statement).splitlines()[1:]]

    def node(self, ordinal: int) -> dict[str, str]:
        """Return the newest row of an ordinal; {} if the engine does not know it."""
        return self.look().node(ordinal)

    def whole(self) -> bool:
        """Return whether every range has at least three replicas, all of them on live nodes that stay."""
        return self.look().whole

    def state(self) -> str:
        """Describe the cluster, such as `3 nodes of 3.2.90`, or how its views differ."""
        return self.look().text

    def sound(self) -> bool:
        """Return whether the cluster is in the state in which every row begins."""
        view = self.look()
        return view.text == self.normal and view.whole

    @property
    def normal(self) -> str:
        """The description of the state in which every row begins and ends."""
        return f"{self.shape.nodes} nodes of {IMAGE.rsplit(':', 1)[-1]}"

    # ---- actions of an operator, and their outcomes

    def run(self, cluster: str = NAME, **options: Any) -> Result:
        """Run the collection to its end, without noting the outcome."""
        self.operations += 1
        result = self.place.run(cluster, **options)
        self.sent.append(f"{result.msg} {result.steps}")
        return result

    def asks(self, cluster: str = NAME, **options: Any) -> Result:
        """Run the collection to its end and note the outcome."""
        result = self.run(cluster, **options)
        self.note(describe_outcome(result))
        return result

    def asks_and_looks(self, **options: Any) -> None:
        """Run the collection to its end, and note the outcome and the state of the cluster."""
        self.asks(**options)
        self.note_state()

    def asks_until(self, what: str, holds: Callable[[], Any], seconds: float, **options: Any) -> None:
        """Repeat a run until a condition is true after it, and note only the last outcome."""

        def try_once() -> Result | None:
            result = self.run(**options)
            return result if holds() else None

        self.note(describe_outcome(until(what, try_once, seconds)))

    def decommission(self, node: str, **options: Any) -> Result:
        """Run the module `kaiwudb_node_decommission`."""
        return self.asks(module=DECOMMISSION, node=node, waive=self.place.defaults["waive"], **options)

    def begins(self, **options: Any) -> Process:
        """Start a run in the background."""
        self.operations += 1
        return self.place.start(NAME, **options)

    def ends(self, process: Process) -> Result:
        """Wait for a run in the background and note its outcome."""
        result = process.wait()
        self.note(f"stopped: {result.data.get('reason')}" if result.failed else describe_outcome(result))
        self.sent.append(result.msg)
        return result

    def run_kubectl(self, *words: str) -> str:
        """Run kubectl in the cluster's namespace, without the collection."""
        self.faults += 1
        return self.place.kubectl(*words)

    def stop_node(self, ordinal: int) -> None:
        """Stop a node for ever, as if its machine were off: its process ends, but its pod stays Terminating."""
        pod = f"{NAME}-{ordinal}"
        self._hold(pod, [DEAD])
        self.run_kubectl("delete", "pod", pod, "--wait=false", "--grace-period=1")
        until(f"{pod} is down", lambda: self.down(ordinal), 90, 1)

    @contextmanager
    def held(self, ordinal: int) -> Iterator[None]:
        """Keep a pod that is deleted inside the block Terminating until the end of the block."""
        pod = f"{NAME}-{ordinal}"
        self._hold(pod, [DEAD])
        try:
            yield
        finally:
            self._hold(pod, None)

    def mends(self) -> None:
        """Let pods that stayed Terminating end, so that the StatefulSet creates them again."""
        for name, pod in self.place.pods(NAME).items():
            if DEAD in (pod["metadata"].get("finalizers") or ()):
                self._hold(name, None)

    def _hold(self, pod: str, finalizers: list[str] | None) -> None:
        self.faults += 1
        self.place.patch("pod", pod, {"metadata": {"finalizers": finalizers}})

    def down(self, ordinal: int) -> bool:
        """Return whether a pod is not Ready and the engine regards its node as dead."""
        view = self.look()
        row = view.node(ordinal)
        dead = not row or (row["is_live"], row["is_available"]) == ("false", "false")
        return dead and f"{NAME}-{ordinal}" not in view.ready

    def stuck(self, on: bool) -> None:
        """Stall all decommissionings, or let them continue."""
        self.query(f"SET CLUSTER SETTING lab.decommission.stuck = '{str(on).lower()}'")

    def remove_faults(self) -> None:
        """Remove all faults from the stand-in database."""
        self.query("; ".join(f"RESET CLUSTER SETTING lab.{name}" for name in FAULTS))

    def note(self, text: str) -> None:
        """Add a text to the outcome."""
        self.seen.append(text)

    def sees(self, what: str, holds: Callable[[], Any], seconds: float = 30) -> None:
        """Wait until a condition is true, and note whether that has happened."""
        with suppress(AssertionError):
            until(what, holds, seconds, 1)
            self.note(what)
            return
        self.note(f"not: {what}")

    def sees_same_cluster_id(self) -> None:
        self.sees("the same cluster id", lambda: self.place.journal(NAME)["cluster_id"] == self.cluster_id)

    def note_state(self) -> None:
        """Wait until the pods have settled, and note the state of the cluster."""
        with suppress(AssertionError):
            until("the views agree", lambda: " asked, " not in self.state(), 30, 1)
        self.note(self.state())

    # ---- running and checking a row

    def play(self, row: Misoperation) -> Row:
        """Run a row, restore the cluster, and return the record of both."""
        self._reset()
        self.ready()
        assert self.workload is not None
        self.workload.phase(row.row)
        try:
            row.act(self)
        except (AssertionError, KeyError, subprocess.SubprocessError, psycopg.Error) as error:
            problem = f"{type(error).__name__}: {error}".strip()
            self.note(f"failed: {problem.splitlines()[0][:200]}")
        humans = self._restore_cluster()
        figures = self.workload.phase("between")
        lost, unreadable = self.search()
        outcome = "; ".join(self.seen)
        held = outcome in row.expected
        if humans:
            outcome += "; needs a person" + (f" ({row.human})" if row.human else "")
        if lost:
            outcome += f"; {lost} acknowledged rows lost"
        if unreadable:
            outcome += f"; unreadable: {', '.join(unreadable)}"
        self.broken = bool(humans or lost or unreadable) or self._has_suspect_node()
        return Row(
            "misoperation", row.row, " or ".join(row.expected), outcome, held and not lost and bool(row.human) >= humans,
            operations=self.operations, faults=self.faults, acknowledged=figures["acknowledged"], lost=lost,
            retries_failed=figures["retries_failed"], humans=int(humans), disturbs_nodes=row.disturbs,
            does=row.does,
        )  # fmt: skip

    def _has_suspect_node(self) -> bool:
        """Return whether a finding is stored, which would stop the runs of the following rows."""
        journal = self.place.get("configmap", f"{NAME}-journal") or {}
        return any(key.startswith("findings-of-node-") for key in journal.get("data", ()))

    def _restore_cluster(self) -> bool:
        """Restore the cluster by plain runs. Return whether a human would be needed."""
        with suppress(AssertionError, subprocess.TimeoutExpired):
            self.mends()
        for turn in range(BACK + 1):
            with suppress(AssertionError, subprocess.TimeoutExpired):
                self.remove_faults()
            with suppress(AssertionError, subprocess.TimeoutExpired):
                # After a successful run ranges may still be copied. Then waiting is enough.
                if turn or self.state() == self.normal:
                    until("the cluster is as before", self.sound, 60 if turn else 30, 2)
                    return False
            if turn < BACK:
                self.sent.append("back:")
                with suppress(AssertionError, subprocess.TimeoutExpired):
                    self.run(**self.base)
        self.sent.append(f"not back: {self.state()}")
        return True

    def search(self) -> tuple[int, list[str]]:
        """Return how many rows were lost since the last search, and the tables that cannot be read."""
        found = self.workload.search(30)
        new = found.lost - self._lost
        self._lost = found.lost
        return max(0, new), sorted(found.unreadable)


def describe_outcome(result: Result) -> str:
    """Return the outcome of a run in a few words. "refused" means that it changed only its journal and its lock."""
    if result.failed:
        touched = any(request.kind == "write" and request.resource not in BOOKS for request in result.requests)
        return f"{'stopped' if touched else 'refused'}: {result.data.get('reason')}"
    if result.data.get("held"):
        return "held"
    if result.data.get("in_progress"):
        return "unfinished"
    return "done" if result.steps else "nothing to do"
