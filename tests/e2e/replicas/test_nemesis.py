# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""On the real database, in the manner of Jepsen: devices write while nodes come and go, and faults hit their moves.

No run may succeed over a damaged replica, and after the printed repairs every replica must equal the ledger.
KAIWUDB_SEEDS, such as "4 5", chooses the faults and the values. The test ends with a table of faults and outcomes.
"""

import os
import random
import re
import time

import pytest

from tests.e2e.replicas.cluster import (
    LOST_WRITE,
    NAME,
    WRITE_START_MODE,
    Site,
    find_printed_repair,
    playbook_of,
    small_disks,
)
from tests.e2e.replicas.nemesis import AWAY, FULL_DISK, KILL, RECEIVER, SENDER, Fault, Nemesis
from tests.support.background import repeating
from tests.support.kind.kindlab import IMAGE, is_ready, temporary_place, until

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("scaling", "replacement", "series"),
    pytest.mark.part("replicas-faults"),
    pytest.mark.needs("docker", "real"),
]
SEEDS = list(map(int, os.environ.get("KAIWUDB_SEEDS", "1 2 3").split()))
ROWS = 1_000_000
COPY_BYTES = 1_500_000
LAST_CHECK_SECONDS = 15  # a fault that comes so late in a run may come after its last check
MOST_ATTEMPTS = 8
SPLIT_GOSSIP = "exchange no gossip"
NO_START_MODE = re.compile(rf"pod {NAME}-(\d+) cannot start.*cluster start mode file does not exist")


class Operator:
    """Somebody who runs a playbook again until it succeeds, and follows each printed repair."""

    def __init__(self, site, nemesis):
        self.site, self.nemesis = site, nemesis
        self.outcomes = []

    def achieve(self, playbook, faults, **options):
        """Run a playbook to its success. Each run meets the next fault, and faults that are left come afterwards."""
        for _attempt in range(MOST_ATTEMPTS):
            fault = faults.pop(0) if faults else None
            has_succeeded, output = self._run_with_fault(self.site.build_command(playbook, **options), fault)
            if has_succeeded:
                return
            if command := find_printed_repair(output):
                self._repair(command)
        pytest.fail(f"{playbook} does not succeed")

    def _run_with_fault(self, command, fault):
        if fault is None:
            has_succeeded, output = self.site.run(command)
            ended = time.time()
        else:
            with self.nemesis.lurking(fault, patience=20 if playbook_of(command) == "restart" else 150):
                has_succeeded, output = self.site.run(command)
                ended = time.time()
        if found := NO_START_MODE.search(output):
            self._write_start_mode(int(found[1]))
        if SPLIT_GOSSIP in output:
            self._delete_ready_pod(output)  # a pod that is being replaced stays down until the next run
        else:
            self.site.await_calm()
        outcome = "succeeded" if has_succeeded else f"stopped: {summarize_failure(output)}"
        if has_succeeded and LOST_WRITE in output:
            self._correct_values()
        if has_succeeded and self.site.readings.find_wrong_devices():
            assert fault and fault.ended > ended - LAST_CHECK_SECONDS, "a run has succeeded over a damaged replica"
            outcome += f" before the fault ended; {self.look_at_status()}"
        self._record(playbook_of(command), fault, outcome)
        return has_succeeded, output

    def let_ranges_spread(self, fault):
        """Let a fault hit one of the moves that go on after a scale out, when no run watches."""
        with self.nemesis.lurking(fault), repeating(lambda: self.nemesis.move_range(fault), 10):
            until("the fault has happened", lambda: fault.ended, 900, 1)
        self.site.await_calm()
        self._record("between runs", fault, self.look_at_status())

    def look_at_status(self):
        """Check that the status reports whatever the ledger finds, and follow its repair."""
        wrong = self.site.readings.find_wrong_devices()
        _has_succeeded, output = self.site.run(self.site.build_command("status", alert=True))
        command = find_printed_repair(output)
        if command:
            self._repair(command)
            finding = summarize_failure(output)
        elif LOST_WRITE in output:
            self._correct_values()
            finding = LOST_WRITE
        else:
            assert not wrong, f"the status does not report the wrong values of devices {wrong}"
            finding = "no finding"
        return f"status: {finding}; {len(wrong)} devices wrong"

    def _repair(self, command):
        for _attempt in range(MOST_ATTEMPTS):
            if playbook_of(command) == "restore":
                self._correct_values()
                return
            has_succeeded, output = self._run_with_fault(command, None)
            if has_succeeded:
                return
            command = find_printed_repair(output) or command
        pytest.fail("the repairs do not end")

    def _write_start_mode(self, ordinal):
        """Write the start mode file, as the manual says, for a node that was killed during its first start."""
        self.site.change_start_mode_file(ordinal, WRITE_START_MODE)
        self._record("no start mode", None, f"wrote the file of {NAME}-{ordinal}")

    def _delete_ready_pod(self, output):
        place = self.site.place
        ready_pods = [name for name, pod in sorted(place.pods(NAME).items()) if is_ready(pod)]
        pod = next((name for name in ready_pods if f"delete pod {name}" in output), ready_pods[0])
        place.kubectl("delete", "pod", pod)
        self._record("split gossip", None, f"deleted {pod}")

    def _correct_values(self):
        """Do what the manual says for a range whose bad replica the database has copied over all others."""
        self.site.readings.send_again(self.nemesis.first_hit - 120)
        self.site.accept_values()
        self._record("no sound replica", None, "the devices sent their rows again")
        if command := find_printed_repair(self.site.run(self.site.build_command("status"))[1]):
            assert playbook_of(command) == "replace_node", "no sound replica is left"
            self._repair(command)

    def _record(self, during, fault, outcome):
        hit = f"{fault.kind} | {fault.role} {fault.pod}" if fault and fault.pod else "- | -"
        self.outcomes.append(f"| {during} | {hit} | {outcome} |")


def summarize_failure(output):
    found = re.search(r"\S+ \(node \d+\) is (damaged|suspect) for \S+ [a-z ]+|gate \w+", output)
    return found[0].strip() if found else "by another error"


@pytest.fixture
def place(tmp_path):
    with temporary_place(tmp_path) as own:
        yield own


@pytest.mark.parametrize("seed", SEEDS)
def test_no_run_succeeds_over_a_damaged_replica_and_no_value_is_lost(place, seed):
    chance = random.Random(seed)
    kinds = [(KILL, SENDER)] * 3 + [(FULL_DISK, RECEIVER)] * 3 + [(KILL, RECEIVER), (FULL_DISK, SENDER)]
    faults = [Fault(*kind) for kind in chance.sample(kinds, len(kinds))]
    faults.insert(chance.choice((0, 1, 4, 5)), Fault(AWAY, chance.choice((SENDER, RECEIVER))))
    with small_disks(place):
        site = Site(place, IMAGE, seed)
        operator = Operator(site, Nemesis(site, chance, COPY_BYTES))
        site.readings.write_history(ROWS)
        try:
            with site.readings.writing():
                operator.achieve("scale", [], replicas=5)
                for fault in faults[:3]:
                    operator.let_ranges_spread(fault)
                ordinal = chance.randrange(1, 5)
                place.lose_disk(NAME, ordinal)
                site.excuse(f"{NAME}-{ordinal}")
                operator.achieve("replace_node", faults[3:4], node=f"{NAME}-{ordinal}")
                operator.achieve("scale", faults[4:6], replicas=4, volumes="wipe")
                operator.achieve("scale", faults[6:8], replicas=3, volumes="wipe")
                operator.achieve("restart", faults[8:])
                operator.look_at_status()
                assert site.readings.find_wrong_devices() == []
        finally:
            hits = sum(bool(fault.pod) for fault in faults)
            print(f"\n{IMAGE}, seed {seed}: {hits} faults, {site.readings.count:,} acknowledged values")
            print("| During | Fault | Node | Outcome |", *operator.outcomes, sep="\n")
