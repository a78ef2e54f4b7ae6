# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A cluster whose operations are disturbed, and the checks of the result."""

from __future__ import annotations

import copy
import json
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.e2e.faults import figures, runner
from tests.e2e.faults.injectors import NAME, Injector, NeverUnderWay
from tests.e2e.faults.kill import state
from tests.e2e.faults.kill.state import Wanted
from tests.e2e.faults.network import Network
from tests.e2e.faults.runner import Answer, ModuleRun
from tests.support.kind.kindlab import IMAGE, UPGRADE_IMAGE, Place, until, workers
from tests.support.workload import Options, Workload

AGAIN = 2  # number of further runs if the first one does not succeed
SECONDS = 420.0  # timeout of a run, which may have to wait for a node for more than a minute


@dataclass(frozen=True)
class Operation:
    """An operation that is disturbed.

    Args:
        before: number of nodes before it.
        after: number of nodes after it.
        ordinal: the pod whose claim or Kubernetes node is disturbed.
        begun: returns whether the operation has begun, seen from outside.
        brief_runtime: a max_runtime that ends a run in the middle of it. A scale in checks the replicas before it begins.
    """

    name: str
    before: int
    after: int
    ordinal: int
    begun: Callable[[Bed], bool]
    brief_runtime: str = "5"


OPERATIONS = {
    operation.name: operation
    for operation in (
        Operation("deploy", 0, 3, 1, lambda bed: bool(bed.place.get("pod", bed.pod(1)))),
        Operation("upgrade", 3, 3, 1, lambda bed: bed.template_image() == bed.image),
        Operation("scale_out", 3, 4, 1, lambda bed: bed.size() == 4),
        Operation("scale_in", 4, 3, 3, lambda bed: bed.place.row_of(NAME, 3).get("is_decommissioning") == "true", brief_runtime="30"),
    )
}  # fmt: skip


@dataclass(frozen=True)
class Kind:
    """A kind of fault.

    Args:
        network: faults of requests, in all runs but the last.
        injectors: other faults, for the first run, the second run and so on.
        clocks: difference of the clock of the run's machine, for each run.
        interrupted: whether max_runtime ends the first run.
        smooth: whether the run must succeed in spite of the fault.
        disturbs: whether the fault stops database nodes or the connections to them.
        whole: whether it disturbs the whole Kubernetes cluster.
        spoils: whether the next test needs a new cluster.
    """

    name: str
    network: Callable[[], Network] = Network
    injectors: tuple[Injector, ...] = ()
    clocks: tuple[str, ...] = ()
    interrupted: bool = False
    smooth: bool = False
    disturbs: bool = False
    whole: bool = False
    spoils: bool = False


class Bed:
    """A cluster in its own namespace. ``replicas`` and ``image`` are the desired state, ``network`` the current rules."""

    def __init__(self, home: Path) -> None:
        self.home = home
        self.place = Place(home, {"service_type": "NodePort", "pre_stop_seconds": "2", "volumes": "wipe"})
        self.broken = False
        self.replicas, self.image = 0, IMAGE
        self.cluster_id = ""
        self.network = Network()

    # ---- reading the state

    def pod(self, ordinal: int) -> str:
        return f"{NAME}-{ordinal}"

    def template_image(self) -> str:
        """Return the image in the StatefulSet's template; "" if there is no StatefulSet."""
        live = self.place.get("statefulset", NAME)
        return str(live["spec"]["template"]["spec"]["containers"][0]["image"]) if live else ""

    def size(self) -> int:
        """Return the StatefulSet's replicas."""
        live = self.place.get("statefulset", NAME)
        return int(live["spec"]["replicas"]) if live else 0

    def victim(self, operation: Operation) -> str:
        """Return the Kubernetes node to disturb: that of the operation's pod, or the one that a new pod must use."""
        if operation.name == "scale_out":
            older = {self._kube_node_of(ordinal) for ordinal in range(operation.before)}
            return next(name for name in workers() if name not in older)
        ordinal = operation.ordinal
        return until(f"{self.pod(ordinal)} has its node", lambda: self._kube_node_of(ordinal), 60, 0.1)

    def _kube_node_of(self, ordinal: int) -> str:
        return str((self.place.get("pod", self.pod(ordinal)) or {"spec": {}})["spec"].get("nodeName", ""))

    def complaints(self) -> list[str]:
        """Return all differences from the desired state."""
        said, self.cluster_id = state.compare(self.place, NAME, Wanted(self.replicas, self.image), self.cluster_id)
        return said

    # ---- running

    def run(self, network: Network | None = None, clock: str = "", direct: bool = False, **options: Any) -> Answer:
        """Run the module with the desired state. ``direct`` omits the proxy, which would hide a missing API server."""

        def start(place: Place, arguments: dict[str, Any]) -> ModuleRun:
            if direct:
                arguments = {key: value for key, value in arguments.items() if key not in ("host", "api_key")}
                arguments["kubeconfig"] = str(place.kubeconfig)
            return ModuleRun(with_wrong_clock(place, clock) if clock else place, arguments)

        asked = {"replicas": str(self.replicas), "image": self.image, **options}
        return runner.run(self.place, NAME, kill=network, start=start, seconds=SECONDS, **asked)

    def settle(self, replicas: int) -> None:
        """Bring the cluster to the state before an operation, without faults."""
        self.replicas = replicas
        answer = self.run()
        assert answer.good, f"an undisturbed run to {replicas} nodes: {answer.why}"
        complaints = self.complaints()
        assert not complaints, f"after an undisturbed run to {replicas} nodes: {complaints}"

    def workload(self, without: str = "") -> Workload:
        """Start a workload that uses all workers but one."""
        addresses = self.place.addresses(f"{NAME}-public", without)
        load = Workload(Options(addresses, connections=3, tables=6, rate=12, verify_seconds=60))
        load.start()
        return load

    def cell(self, kind: Kind, operation: Operation) -> list[str]:
        """Disturb an operation and record the result. Return a sentence for each problem."""
        load = None
        if operation.before:
            self.settle(operation.before)
            load = self.workload(self.victim(operation) if kind.whole and kind.disturbs else "")
            assert load.await_rows(12, 60), "the workload wrote nothing before the fault"
        self.broken = True  # until the checks at the end succeed
        self.replicas = operation.after
        if operation.name == "upgrade":
            self.image = UPGRADE_IMAGE if self.image == IMAGE else IMAGE
        self.network = kind.network()
        answers, told = self._disturb(kind, operation)
        self._save_details(kind, operation, answers, told)
        said, humans = self._find_problems(kind, answers)
        load = load or self.workload()
        if not load.await_rows(24, 60):
            said.append("the workload wrote nothing more afterwards")
        summary = load.finish()
        retries = sum(phase.retries_failed for phase in summary.phases)
        if summary.exit_code:
            said.append(f"rows: {summary.rows.as_dict()}, read wrong: {summary.wrong_reads}")
        if retries and not kind.disturbs:
            said.append(f"{retries} retries failed: {[dict(phase.errors) for phase in summary.phases]}")
        missed = [text for text in told if text.startswith("never: ")]
        faults = len(self.network.injected) + len(told) - len(missed)
        if missed or not faults:
            said.append("nothing was injected: the cell says nothing")
        figures.record(figures.Row(
            "fault", f"{kind.name} / {operation.name}", "at once" if kind.smooth else "at once, or refused with a reason and reached by the next run",
            "; ".join([describe_endings(answers), *told, *said]), held=not said, operations=len(answers) + 1, faults=faults,
            acknowledged=summary.rows.acknowledged, lost=summary.rows.lost, retries_failed=retries, humans=humans,
            disturbs_nodes=kind.disturbs,
        ))  # fmt: skip
        self.broken = bool(said) or kind.spoils
        return said

    def _disturb(self, kind: Kind, operation: Operation) -> tuple[list[Answer], list[str]]:
        """Repeat the run until it succeeds or says that a repetition is useless, and inject the faults meanwhile.

        Return the results of the runs, and the descriptions of the faults.
        """
        answers: list[Answer] = []
        told: list[str] = []
        with ThreadPoolExecutor(1) as pool:
            for turn in range(1 + AGAIN):
                clock = kind.clocks[min(turn, len(kind.clocks) - 1)] if kind.clocks else ""
                self.network.resting = turn == AGAIN
                options = {"max_runtime": operation.brief_runtime} if kind.interrupted and not turn else {}
                running = pool.submit(self.run, self.network, clock, kind.whole and not turn, **options)
                if turn < len(kind.injectors):
                    try:
                        told.append(kind.injectors[turn](self, operation, lambda run=running: not run.done()))  # type: ignore[misc]
                    except NeverUnderWay as never:
                        told.append(f"never: {never}")
                answers.append(running.result())
                if answers[-1].good or not is_resumable(answers[-1]):
                    break
        return answers, told

    def _find_problems(self, kind: Kind, answers: list[Answer]) -> tuple[list[str], int]:
        """Return the problems of the runs and of the final state, and whether a human would be needed."""
        said, humans = [], 0
        for answer in answers:
            failed = answer.code != 0
            if failed and not (answer.data.get("reason") and answer.data.get("msg")):
                said.append(f"a failure without a reason: {answer.why}")
            if failed and kind.smooth:
                said.append(f"should not have given up: {answer.why}")
        if not answers[-1].good:
            said.append(f"not reached by {len(answers)} runs: {answers[-1].why}")
            humans = int(not self.run().good)
        complaints: list[str] = []

        def has_reached_desired_state() -> bool:
            complaints[:] = self.complaints()
            return not complaints

        with suppress(AssertionError):  # a disturbed pod may need some time to recover
            until("reached", has_reached_desired_state, 120 if kind.disturbs or kind.whole else 15, 1)
        said += complaints
        if not humans:
            second = self.run()
            for _turn in range(AGAIN if kind.spoils else 0):
                if second.writes and (second.good or is_resumable(second)):
                    second = self.run()
            if second.changes:
                said.append(f"one more run: {second.changes}")
        return said, humans

    def _save_details(self, kind: Kind, operation: Operation, answers: list[Answer], told: list[str]) -> None:
        """Save the details of a test for its analysis."""
        kept = {"told": told, "injected": self.network.injected, "runs": [answer.details() for answer in answers]}
        file = self.home / f"{kind.name}-{operation.name}.json"
        file.write_text(json.dumps(kept, indent=1, default=str), encoding="utf-8")


def is_resumable(answer: Answer) -> bool:
    """Return whether the run's result says that the same run can continue."""
    return bool(answer.data.get("in_progress") or answer.data.get("resumable"))


def describe_endings(answers: list[Answer]) -> str:
    """Describe how the runs ended."""
    ends = [
        "in progress" if item.data.get("in_progress") else f"{item.data.get('reason')} at {item.data.get('step')}"
        for item in answers
        if not item.good
    ]
    if not answers[-1].good:
        return f"not reached: {', '.join(ends)}"
    return f"{', '.join(ends)}; reached by run {len(answers)}" if ends else "reached at once"


def with_wrong_clock(place: Place, offset: str) -> Place:
    """Return the same place with a wrong clock (libfaketime). Durations are still measured correctly."""
    shifted = copy.copy(place)
    libraries = sorted(Path("/usr/lib").glob("*/faketime/libfaketime.so.1"))
    assert libraries, "libfaketime is not installed (Debian package: faketime)"
    fake = {"LD_PRELOAD": str(libraries[0]), "FAKETIME": offset, "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
    fake["PYTHONPATH"] = f"{place.collections}:{Path(__file__).with_name('under_faketime')}"
    shifted.environment = lambda *args, **more: place.environment(*args, **{**more, **fake})  # type: ignore[method-assign]
    return shifted
