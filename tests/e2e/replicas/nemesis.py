# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Hits the senders and receivers of moving ranges with faults."""

import time
from contextlib import contextmanager, suppress
from dataclasses import dataclass

import psycopg

from tests.e2e.replicas.cluster import DISK_SIZE, NAME
from tests.support.background import in_background
from tests.support.kind.kindlab import on_node, until
from tests.support.kind.lostnodes import kill_container
from tests.support.workload.client import Session

KILL, FULL_DISK, AWAY = "SIGKILL", "full disk", "away for 10 min"
SENDER, RECEIVER = "sender", "receiver"
_PATIENCE = 150  # seconds; if no range moves for so long, any node is hit
_FULL_SECONDS = 25
_AWAY_SECONDS = 600


@dataclass
class Fault:
    """A fault, and once it has happened, its pod and time."""

    kind: str
    role: str
    pod: str = ""
    began: float = 0.0
    ended: float = 0.0


class Nemesis:
    """`copy_bytes` is about the size of a range's copy."""

    def __init__(self, site, random, copy_bytes):
        self.site, self.place, self.random, self.copy_bytes = site, site.place, random, copy_bytes
        self.first_hit = 0.0

    @contextmanager
    def lurking(self, fault, patience=_PATIENCE):
        """Let the fault happen at the first move during the block, and wait for its end."""

        def strike(over):
            if pod := self._await_victim(fault, over, patience):
                fault.pod, fault.began = pod, time.time()
                self.first_hit = self.first_hit or fault.began
                print(f"nemesis: {fault.kind} for the {fault.role} {pod}", flush=True)
                {KILL: self._kill, FULL_DISK: self._fill_disk, AWAY: self._keep_away}[fault.kind](pod)
                fault.ended = time.time()

        with in_background(strike):
            yield
            until("the end of the fault", lambda: fault.ended or not fault.pod, 2 * _AWAY_SECONDS, 1)

    def move_range(self, fault):
        """Move a replica as the database does to balance its load: any before the fault, and onto a full receiver."""
        if fault.ended or (fault.pod and (fault.kind, fault.role) != (FULL_DISK, RECEIVER)):
            return
        receivers = {node for node, pod in self.site.list_pods_by_node().items() if fault.pod in ("", pod)}
        holders = {number: place[0] for number, place in self.site.readings.read_placement().items()}
        moves = [(number, old, new) for number, nodes in holders.items() for old in nodes for new in receivers - nodes]
        if moves:
            with suppress(psycopg.Error):
                Session(self.site.readings.addresses, 30.0).execute(f"SELECT relocate_range{self.random.choice(moves)}")

    def _await_victim(self, fault, over, patience):
        """Return a pod that a range has just left, or one that receives ranges; "" if the block has ended."""
        readings = self.site.readings
        session, deadline = Session(readings.addresses, 10.0), time.monotonic() + patience
        before = readings.read_placement(session)
        while not over.wait(0.5):
            now = readings.read_placement(session)
            changes = [(before.get(number, state)[0], *state) for number, state in now.items()]
            left = {node for old, new, _learners in changes for node in old - new}
            arriving = {node for old, new, learners in changes for node in learners | new - old}
            victims = left if fault.role == SENDER else arriving
            if victims or time.monotonic() > deadline:
                pods = self.site.list_pods_by_node()
                if left and not victims & pods.keys():  # the ranges of a dead node come from its peers
                    victims = {node for old, new, _learners in changes if old - new for node in old & new}
                fault.role = fault.role if victims & pods.keys() else "bystander"
                return pods[self.random.choice(sorted(victims & pods.keys() or pods))]
            before = now
        return ""

    def _kill(self, pod):
        kill_container(self.place.get("pod", pod))

    def _fill_disk(self, pod):
        """Leave room for between a half and two copies of a range, so that any of the receiver's writes may fail."""
        worker, disk = self.place.kube_node_of_volume(NAME, _ordinal_of(pod)), self.place.local_path
        room = int(self.copy_bytes * self.random.uniform(0.5, 2))
        shrink = f'mount -o remount,size=$(($(df -B1 --output=used "$1" | tail -n 1) + {room})) "$1"'
        # The kernel refuses the size if the node has written more than that in between.
        on_node(worker, "sh", "-c", f"for try in $(seq 20); do {shrink} && exit; done; exit 1", "sh", disk)
        time.sleep(_FULL_SECONDS)
        on_node(worker, "mount", "-o", f"remount,size={DISK_SIZE}", disk)

    def _keep_away(self, pod):
        """Hide the pod's directory, so that no new pod can mount it."""
        worker = self.place.kube_node_of_volume(NAME, _ordinal_of(pod))
        directory = self.place.directory(NAME, _ordinal_of(pod))
        on_node(worker, "mv", directory, f"{directory}.away")
        self.place.kubectl("delete", "pod", pod, "--grace-period=1", "--wait=false")
        end = time.monotonic() + _AWAY_SECONDS

        def is_over():
            return time.monotonic() > end or self.place.get("statefulset", NAME)["spec"]["replicas"] <= _ordinal_of(pod)

        until("the pod may return, or a scale in has removed it", is_over, 2 * _AWAY_SECONDS, 2)
        on_node(worker, "mv", "--no-target-directory", f"{directory}.away", directory, check=False)


def _ordinal_of(pod):
    return int(pod.rpartition("-")[2])
