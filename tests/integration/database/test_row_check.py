# SPDX-License-Identifier: GPL-3.0-or-later
"""The workload notices lost rows: emptying two stores carelessly loses some, doing it carefully loses none."""

import pytest

from tests.support.local_cluster import Cluster, until
from tests.support.workload import Options, Workload

pytestmark = [pytest.mark.subjects("simulator"), pytest.mark.needs("simulated")]


def await_full_replication(cluster):
    until("every range is whole", cluster.whole, 60, 0.5)


def empty_two_stores_at_once(cluster):
    """Kill two nodes and empty their stores without decommissioning them. Start one of them again."""
    for number in (4, 3):
        cluster.kill(number)
        cluster.wipe(number)
    cluster.start(3)


def empty_two_stores_after_decommission(cluster):
    """Decommission and empty two nodes, one after the other."""
    for number in (4, 3):
        done = cluster.cli("node", "decommission", str(number), "--wait=all", seconds=120)
        assert done.returncode == 0, done.stderr
        cluster.kill(number)
        cluster.wipe(number)
        cluster.start(number)
        cluster.await_ready(number)
        await_full_replication(cluster)


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("empty_two_stores", "loses"), [(empty_two_stores_at_once, True), (empty_two_stores_after_decommission, False)]
)
def test_workload_detects_lost_rows_if_two_stores_are_emptied_without_a_decommission(
    kwbase, tmp_path, empty_two_stores, loses
):
    with Cluster(kwbase, tmp_path / "data", env={"KWDB_LAB_MOVE_INTERVAL": "300ms"}) as cluster:
        cluster.form(1, 2, 3)
        cluster.start(4)
        cluster.await_ready(4)
        await_full_replication(cluster)
        addresses = [cluster.nodes[number].sql for number in (1, 2)]
        load = Workload(Options(addresses, rate=200, statement_seconds=3, verify_seconds=10))
        load.start()
        assert load.await_rows(300, 60)
        await_full_replication(cluster)
        empty_two_stores(cluster)
        load.phase("after")
        load.await_rows(300, 15)  # after a loss of rows, writes may no longer be possible
        rows = load.finish().rows
    assert rows.acknowledged >= 300 and bool(rows.lost) is loses, rows.as_dict()
