# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""If a run is killed during an engine command, the command ends after its timeout and is not done twice.

Closing an exec stream does not end the command in the container. Only its own timeout does.
"""

import time

import pytest

from tests.e2e.faults.kill.chain import NAME, Chain
from tests.e2e.faults.kill.state import Wanted
from tests.e2e.faults.runner import KillInside
from tests.support.kind.kindlab import IMAGE, until

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("lock")]

# Replace the engine's program by one that hangs. The server continues, because it is already running.
HANG = "cd /kaiwudb/bin && mv kwbase kwbase.aside && printf '#!/bin/sh\\nexec sleep 999\\n' >kwbase && chmod +x kwbase"
ANSWER = "cd /kaiwudb/bin && mv kwbase.aside kwbase"
STUCK = "/kaiwudb/lab/stuck-decommission"
SLACK = 15.0  # seconds by which a command may exceed its timeout on a busy machine


def list_extra_processes(chain, pod):
    """Return the commands of all processes in the database container that somebody has started there.

    These are all except the server, the loops of its start script with their commands, zombies and this ps.
    """
    lines = [line.split(None, 3) for line in chain.place.exec(pod, "ps", "-o", "pid,ppid,stat,args").splitlines()[1:]]
    loops = {pid for pid, _parent, _stat, words in lines if "sleep 3600" in words or "ts.wal.wal_level" in words}
    return [
        words
        for pid, parent, stat, words in lines
        if pid != "1" and stat[0] != "Z" and not words.startswith("ps ") and loops.isdisjoint((pid, parent))
    ]


class Hanging:
    """Lets an engine command hang when the run starts it."""

    def __init__(self, chain, *words):
        self.chain = chain
        self.asked = self.bound = 0.0
        self.pod = ""
        self.kill = KillInside(words, self._hang, self._is_hanging)

    def _hang(self, request):
        self.pod, self.asked = request.name, time.monotonic()
        command = request.query["command"]
        assert command[:3] == ["timeout", "-s", "KILL"], command
        self.bound = float(command[3])
        self.chain.place.exec(self.pod, "sh", "-c", HANG)

    def _is_hanging(self, request):
        return "sleep 999" in list_extra_processes(self.chain, request.name)

    def ends(self):
        """Wait until the command has ended by its timeout, and repair the engine's program."""
        assert self.kill.victim, "the run ended before the call"
        left = self.asked + self.bound + SLACK - time.monotonic()
        until(f"{self.pod} is empty of calls", lambda: not list_extra_processes(self.chain, self.pod), left, 0.2)
        self.chain.place.exec(self.pod, "sh", "-c", ANSWER)


def kill_during_command(chain, operation, words, wanted, **options):
    """Kill a run inside a command, and check that the next run succeeds."""
    hanging = Hanging(chain, *words.split())

    def await_command_end():
        hanging.ends()
        if words == "init":  # an old command must not initialise the cluster while the next run does it
            assert chain.place.ready_count(NAME) == 0, "initialised by a call that nobody waits for"

    row = f"{operation}: killed inside {words}"
    chain.kill_and_repeat(row, hanging.kill, wanted, mend=await_command_end, **options)


def test_engine_command_of_a_killed_run_ends_after_its_timeout(tmp_path):
    """Each kind of command is tested once on the same cluster. Each time the test waits for the command's timeout."""
    chain = Chain("inside", 1, tmp_path)
    out, back = {"replicas": "4"}, {"replicas": "3", "volumes": "wipe"}
    with chain.living():
        # Forbid SQL sessions, so that queries run as commands in pods.
        chain.place.kubeconfig = chain.place.account("no-sessions", ("pods/portforward", "get", "create"))
        chain.plain(operations=["create"])
        kill_during_command(chain, "init", "init", Wanted(3, IMAGE), operations=["initialize"])
        kill_during_command(chain, "scale_out", "node status", Wanted(4, IMAGE), **out)
        kill_during_command(chain, "scale_in", "sql", Wanted(3, IMAGE), **back)
        chain.plain(**out)
        kill_during_command(chain, "scale_in", "node decommission", Wanted(3, IMAGE), **back)
        chain.plain(**out)
        chain.place.exec(f"{NAME}-3", "sh", "-c", f"mkdir -p {STUCK.rpartition('/')[0]} && touch {STUCK}")
        until("it holds replicas", lambda: chain.place.row_of(NAME, 3).get("gossiped_replicas", "0") != "0", 90, 1)
        begun = chain.run("scale_in", **back, max_runtime="10")
        assert begun.data.get("in_progress"), begun.why
        until("the node is leaving", lambda: chain.place.row_of(NAME, 3).get("is_decommissioning") == "true", 5)
        kill_during_command(chain, "undo", "node recommission", Wanted(4, IMAGE), **out)
    assert not chain.failures, "\n".join(chain.failures)
