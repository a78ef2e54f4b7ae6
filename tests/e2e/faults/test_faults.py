# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Plain runs reach the desired state after every kind of fault during every operation, and no row is lost.

The ids of faults that disturb the whole Kubernetes cluster begin with ``whole``. No other test may run at the same
time.
"""

import pytest

from tests.e2e.faults import injectors, network
from tests.e2e.faults.bed import OPERATIONS, Bed, Kind

pytestmark = [pytest.mark.thorough, pytest.mark.needs("faketime")]

KINDS = (
    Kind("409", network.conflicts),
    Kind("429", network.busy, smooth=True),
    Kind("500", network.broken),
    Kind("reset", network.resets),
    Kind("slow", network.slow, smooth=True),
    Kind("far", network.far, smooth=True),
    Kind("watch-cut", network.cut_watches, smooth=True),
    Kind("exec-cut", network.cut_execs),
    Kind("pod-0-deleted", injectors=(injectors.delete_pod_0,), disturbs=True),
    Kind("pod-evicted", injectors=(injectors.evict,), disturbs=True),
    Kind("claim-terminating", injectors=(injectors.delete_claim,), spoils=True),
    Kind("engine-hangs", injectors=(injectors.hang_engine_commands,)),
    Kind("clock-ahead", clocks=("+10m",), injectors=(injectors.describe_clock_ahead,), smooth=True),
    Kind("clock-behind", clocks=("-10m",), injectors=(injectors.describe_clock_behind,), smooth=True),
    Kind(
        "clocks-apart", clocks=("-10m", "+10m"), injectors=(injectors.stall_decommission, injectors.resume_decommission), smooth=True,
        interrupted=True,
    ),
    # Without an API server a Service keeps sending clients to a pod that stops, so a retry can fail.
    Kind("whole-api-server", injectors=(injectors.restart_api_server,), whole=True, disturbs=True),
    Kind("whole-kubelet", injectors=(injectors.stop_kubelet,), whole=True, disturbs=True),
    Kind("whole-worker", injectors=(injectors.stop_worker,), whole=True, disturbs=True),
)  # fmt: skip
QUICK = {("reset", "deploy"), ("pod-0-deleted", "scale_out")}


@pytest.fixture(scope="session")
def beds():
    """Keep the cluster of the previous test, as the only item of a list."""
    kept = []
    yield kept
    for bed in kept:
        bed.place.clean()


def mark_fault(kind):
    if kind.whole:
        part = "faults-api-server" if kind.name == "whole-api-server" else "faults-workers"
        return [pytest.mark.subjects("replacement", "kubernetes"), pytest.mark.part(part), pytest.mark.needs("alone")]
    if kind.injectors:
        return [pytest.mark.subjects("scaling", "upgrades"), pytest.mark.part("faults-pods")]
    return [pytest.mark.subjects("kubernetes"), pytest.mark.part("faults-network")]


def list_cases():
    """Yield every operation for each kind of fault. The state after one operation is the state before the next."""
    for kind in KINDS:
        for operation in OPERATIONS:
            marks = [pytest.mark.xdist_group(kind.name), *mark_fault(kind)]
            marks += [pytest.mark.quick] if (kind.name, operation) in QUICK else []
            yield pytest.param(kind, operation, id=f"{kind.name}-{operation}", marks=marks)


@pytest.mark.parametrize(("kind", "operation"), list(list_cases()))
def test_requested_state_is_reached_despite_a_fault(beds, kind, operation, tmp_path_factory):
    if beds and (beds[0].broken or operation == "deploy"):
        beds.pop().place.clean()
    if not beds:
        beds.append(Bed(tmp_path_factory.mktemp("bed")))  # it outlasts this test
    complaints = beds[0].cell(kind, OPERATIONS[operation])
    assert not complaints, "\n".join(complaints)
