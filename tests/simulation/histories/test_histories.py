# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Invented histories of a cluster break none of the seven laws.

KAIWUDB_HISTORIES is their number, and KAIWUDB_SEED chooses others. A failure shows a short history that leads to it.
"""

import os
import random
import sys
from functools import cache, partial

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.client import Client
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.objects import password_hashes
from hypothesis import HealthCheck, Phase, seed, settings
from hypothesis.errors import UnsatisfiedAssumption
from hypothesis.stateful import invariant, run_state_machine_as_test

from tests.simulation.histories.api_server import ApiServerSite
from tests.simulation.histories.kind import KindSite
from tests.simulation.histories.machine import History
from tests.simulation.histories.simulation import SimulatedSite

MOVES = 10
# From its tenth example on, Hypothesis mostly varies earlier ones, and gives up half of these after a few moves.
PER_ROUND = 9


def live_round(open_site, count, round_seed, phases):
    """Live some histories, and return how many of them had all their moves."""
    lengths = []

    @seed(round_seed)
    class HistoryAtSite(History):
        def __init__(self):
            super().__init__(open_site)
            lengths.append(-1)  # the creation of the cluster is no move

        @invariant()
        def count_move(self):
            lengths[-1] += 1

        def teardown(self):
            error = sys.exc_info()[1]
            if isinstance(error, Exception) and not isinstance(error, UnsatisfiedAssumption):
                print(f"after move {lengths[-1]}: {error!r}", flush=True)  # Hypothesis hides one that does not repeat
            super().teardown()

    options = settings(
        max_examples=count,
        stateful_step_count=1 + MOVES,
        phases=phases,
        deadline=None,
        database=None,
        report_multiple_bugs=False,
        suppress_health_check=list(HealthCheck),
    )
    run_state_machine_as_test(HistoryAtSite, settings=options)
    return lengths.count(MOVES)


def live_histories(open_site, count, phases=(Phase.generate, Phase.shrink)):
    """Go on after a failure, so that a frequent fault hides no rare one. Only the first history is shortened."""
    wanted = int(os.environ.get("KAIWUDB_HISTORIES", count))
    seeds = random.Random(int(os.environ.get("KAIWUDB_SEED", "1")))
    done = 0
    failures = {}
    while done < wanted:
        try:
            done += live_round(open_site, min(PER_ROUND, wanted - done), seeds.getrandbits(64), phases)
        except AssertionError as error:
            failures.setdefault(str(error).partition("\n")[0], error)
            done += 1
            phases = [Phase.generate]
        print(f"{done} histories of {MOVES} moves, {len(failures)} failures", flush=True)
    if failures:
        reports = ["\n".join([str(error), *error.__notes__]) for error in failures.values()]
        pytest.fail("\n\n".join(["\n".join(failures), *reports]), pytrace=False)


def test_no_law_breaks_in_a_sample():
    assert live_round(SimulatedSite, 3, round_seed=1, phases=[Phase.generate])


@pytest.mark.exhaustive
def test_no_law_breaks_in_simulation():
    live_histories(SimulatedSite, 36)


@pytest.mark.thorough
@pytest.mark.subjects("histories", "removal", "core")
@pytest.mark.part("histories-api-server")
def test_no_law_breaks_with_api_server(api_client):
    live_histories(partial(ApiServerSite, api_client), 36)


@pytest.mark.thorough
@pytest.mark.subjects("histories", "core")
@pytest.mark.part("histories-kind")
@pytest.mark.needs("cluster")
def test_no_law_breaks_on_kind(monkeypatch):
    """It takes too long here to shorten a history."""
    # bcrypt is slow by design, and a history compares the same passwords in each of its runs.
    monkeypatch.setattr(password_hashes, "is_hash_of_password", cache(password_hashes.is_hash_of_password))
    live_histories(partial(KindSite, Client({"kubeconfig": os.environ["KUBECONFIG"]})), 2, [Phase.generate])
