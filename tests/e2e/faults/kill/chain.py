# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Kills runs at one request after the other on the same cluster.

A point is an operation and the number of a write or exec request. Each operation ends in the state in which another one
begins, such as scaling out and in.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from tests.e2e.faults import figures, runner
from tests.e2e.faults.kill import state
from tests.e2e.faults.kill.state import Wanted
from tests.e2e.faults.runner import Answer, Kill, Start
from tests.support.kind.kindlab import Place
from tests.support.workload import Options, Workload

NAME = "kw"
NOTHING = Wanted(0)
REMOVE = {"state": "absent", "confirm": NAME, "deletion_protection": "false", "volumes": "wipe"}
# All points are tested once this many runs in a row end before their point. One is not enough: the number of requests varies.
AGAIN = 2


class Broken(Exception):
    """The cluster is not in the desired state. The next points need a new one."""


@dataclass
class Walk:
    """The points of one operation.

    Args:
        number: number of the next request at which a run is killed.
        step: distance between two points.
        counted: number of requests of an undisturbed run; 0 before that run.
    """

    number: int
    step: int
    counted: int = 0
    over: bool = False
    tries: int = 0
    points: int = 0
    takeover_seen: bool = False

    def ended_early(self) -> None:
        """Record that a run ended before its point."""
        self.tries += 1
        self.over = self.tries == AGAIN or self.number > self.counted

    def killed(self) -> None:
        """Go to the next point."""
        self.number, self.tries, self.points = self.number + self.step, 0, self.points + 1

    def said(self, operation: str) -> str:
        """Describe the result."""
        end = "to the last" if self.over else "and then given up"
        return f"{operation}: {self.counted} writes and execs undisturbed; killed at {self.points}, {end}"


@dataclass
class Chain:
    """A series of operations on one cluster. It gets a new cluster only after the old one was broken.

    Args:
        label: first word of its rows.
        start: number of the first request at which a run is killed.
        walks: the points of each operation.
        failures: all failures.
        home: directory for the results of the runs.
        disturbs_nodes: whether the operations themselves stop the database, so that statements fail.
    """

    label: str
    every: int
    home: Path
    defaults: dict[str, Any] = field(default_factory=dict)
    start: int = 1
    failures: list[str] = field(default_factory=list)
    walks: dict[str, Walk] = field(default_factory=dict)
    cluster_id: str = ""
    workload: Workload | None = None
    disturbs_nodes: bool = False
    place: Place = None  # type: ignore[assignment]  # set by living()
    _runs: int = 0

    # ---- the cluster's life

    @contextmanager
    def living(self) -> Iterator[None]:
        """Create a namespace. At the end look for every acknowledged row and delete everything."""
        self.place = Place(self.home, {"service_type": "NodePort", **self.defaults})
        self.cluster_id = ""
        try:
            yield
        finally:
            try:
                self.check_acknowledged_rows()
            finally:
                self.place.clean()

    def deploy(self, image: str) -> None:
        """Create the cluster and start a workload."""
        answer = self.run("deploy", image=image)
        complaints = self._complaints(Wanted(3, image))
        if not answer.good or complaints:
            self._record_failure("deploy", f"undisturbed: {answer.why} {complaints}")
            raise Broken
        addresses = self.place.addresses(f"{NAME}-public")
        self.workload = Workload(
            Options(addresses, connections=2, tables=4, rate=10, max_seconds=7200, verify_seconds=60)
        )
        self.workload.start()

    def check_acknowledged_rows(self) -> None:
        """Stop the workload. Record a failure if a row was lost or wrong."""
        if self.workload is None:
            return
        summary, self.workload = self.workload.finish(), None
        outcome = (
            f"{summary.rows.acknowledged} acknowledged, {summary.rows.lost} lost, {summary.wrong_reads} read wrong"
        )
        if summary.exit_code:
            self.failures.append(f"{self.label}: {outcome}: {summary.rows.as_dict()}")
        last = summary.phases[-1]
        figures.record(figures.Row(
            "kill", f"{self.label}: the workload's rows, {self.place.namespace}", "none lost", outcome,
            held=not summary.exit_code, acknowledged=last.acknowledged, lost=summary.rows.lost,
            retries_failed=last.retries_failed, disturbs_nodes=self.disturbs_nodes,
        ))  # fmt: skip

    # ---- points

    def pending(self, *operations: str) -> bool:
        """Return whether one of these operations has points left."""
        return any(not self._walk(operation).over for operation in operations)

    def _walk(self, operation: str) -> Walk:
        return self.walks.setdefault(operation, Walk(self.start, self.every))

    def kill_at_next_point(self, operation: str, wanted: Wanted, *, partial: bool = False, **options: Any) -> None:
        """Kill a run at the operation's next point, then repeat it without a kill.

        If no point is left, only run it once.

        With ``partial`` the options include only the beginning of the operation, so an early end does not mean that no
        point is left. Raise Broken if the desired state is not reached.
        """
        walk = self._walk(operation)
        if not walk.counted and not partial:
            plain = self.run(operation, **options)
            walk.counted = len(plain.counted)
            outcome = f"{walk.counted} writes and execs"
            self._check_recovery(f"{operation}: undisturbed", plain, wanted, options, outcome)
            return
        if walk.over:
            self._check_recovery("", self.run(operation, **options), wanted, options)
            return
        kill = Kill(walk.number)
        row = f"{operation}: killed at request {walk.number}"
        takeover = not walk.takeover_seen and kill.number > walk.counted // 3
        try:
            _killed, plain = self.kill_and_repeat(row, kill, wanted, takeover=takeover, **options)
        finally:
            if kill.victim:
                walk.killed()  # each point is tested only once, even if it breaks the cluster
            elif not partial:
                walk.ended_early()
        walk.takeover_seen |= takeover and kill.victim is not None and bool(plain.writes)

    def kill_and_repeat(
        self, row: str, kill: Kill, wanted: Wanted, *, takeover: bool = False, start: Start | None = None,
        mend: Callable[[], None] = lambda: None, **options: Any,
    ) -> tuple[Answer, Answer]:  # fmt: skip
        """Kill a run, repeat it without a kill, check the result, and return both answers.

        If the first run ends before its point, both are the same answer. With ``takeover`` the second run must take
        over the lock of the first one. ``mend`` is called between the two runs.
        """
        killed = self.run(row.partition(":")[0], kill=kill, start=start, **options)
        mend()
        if killed.victim is None:
            self._check_recovery("", killed, wanted, options, start=start)
            return killed, killed
        holder = self.place.holder(NAME)
        if holder and not takeover:
            self.place.release_lock(NAME)
        plain = self.run(row.partition(":")[0], start=start, **options)
        outcome = f"{killed.victim.method} {killed.victim.resource} {killed.victim.name}".strip()
        if holder and takeover and not plain.writes:
            self.place.release_lock(NAME)  # nothing was left to do, so the run did not need the lock
        elif holder and takeover and plain.good:
            outcome += ", the lock taken over"
            if not any(holder in line for line in plain.data["progress"]):
                self._record_failure(row, f"{holder} held the lock, and no takeover was said: {plain.data['progress']}")
        self._check_recovery(row, plain, wanted, options, outcome, start)
        return killed, plain

    def _check_recovery(
        self, row: str, plain: Answer, wanted: Wanted, options: dict[str, Any], outcome: str = "", start: Start | None = None
    ) -> None:  # fmt: skip
        """Check that the plain run succeeded, that the state is the desired one, and that a second run writes nothing."""
        said = [] if plain.good else [f"the plain run failed: {plain.why}"]
        humans = 0
        if said:
            if self.place.holder(NAME):
                self.place.release_lock(NAME)
            third = self.run("again", start=start, **options)
            humans = int(not third.good)
            said.append("the run after it " + ("reached it" if third.good else f"failed too: {third.why}"))
        wrong = self._complaints(wanted)
        said += wrong
        if not humans and wanted.replicas and (changes := self.run("second", start=start, **options).changes):
            said.append(f"the second run: {changes}")
        execs = (item for item in plain.requests if item.sort == "exec")
        unbounded = [str(item) for item in execs if item.query.get("command", [])[:3] != ["timeout", "-s", "KILL"]]
        said += [f"engine calls without a bound in the container: {unbounded}"] if unbounded else []
        for text in said:
            self._record_failure(row or "no kill", text)
        if row:
            phase = self.workload.phase(row) if self.workload else {}
            figures.record(figures.Row(
                "kill", f"{self.label} {row}", "the next plain run reaches what was asked for; a second one writes nothing",
                "; ".join([outcome, *said]), held=not said, operations=3, faults=int("killed" in row), humans=humans,
                acknowledged=phase.get("acknowledged", 0), retries_failed=phase.get("retries_failed", 0),
                disturbs_nodes=self.disturbs_nodes,
            ))  # fmt: skip
        if humans or wrong:
            raise Broken

    def _complaints(self, wanted: Wanted) -> list[str]:
        """Return all differences from the desired state."""
        said, self.cluster_id = state.compare(self.place, NAME, wanted, self.cluster_id)
        return said

    def plain(self, **options: Any) -> Answer:
        """Run the module without a kill. It must succeed."""
        answer = self.run("plain", **options)
        assert answer.good, answer.why
        return answer

    def run(self, what: str, *, kill: Kill | None = None, start: Start | None = None, **options: Any) -> Answer:
        """Run the module and save its requests and its result in a file."""
        answer = runner.run(self.place, NAME, kill=kill, start=start, **options)
        self._runs += 1
        details = json.dumps({"options": options, **answer.details()}, indent=1, default=str)
        (self.home / f"{self._runs:04}-{what}.json").write_text(details, encoding="utf-8")
        return answer

    def _record_failure(self, row: str, text: str) -> None:
        self.failures.append(f"{self.label} {row}: {text}")
