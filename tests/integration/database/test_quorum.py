# SPDX-License-Identifier: GPL-3.0-or-later
"""The stand-in database keeps acknowledged rows if a majority of nodes survives, and reports an error if not."""

import os
import shutil
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.support.local_cluster import Cluster, ClusterError, until

pytestmark = [pytest.mark.subjects("simulator"), pytest.mark.needs("simulated")]


@pytest.fixture(scope="module")
def formed(kwbase, tmp_path_factory):
    """Create a cluster of three nodes, kill it, and keep copies of the stores in `saved`.

    A new cluster needs 20 s until all ranges have three replicas, so the tests begin with these copies.
    """
    root = tmp_path_factory.mktemp("formed")
    with Cluster(kwbase, root) as three:
        three.form(1, 2, 3)
        three.sql("create table t (id int primary key, text varchar(64))")
        until("every range is whole", three.whole, 60, 0.3)
        three.kill(1, 2, 3)
        for node in three.nodes.values():
            shutil.copytree(node.store, root / "saved" / str(node.number))
        yield three


@pytest.fixture
def cluster(formed):
    """Start the three nodes with new copies of the stores."""
    for node in formed.nodes.values():
        shutil.rmtree(node.store, ignore_errors=True)
        shutil.copytree(formed.root / "saved" / str(node.number), node.store)
    formed.start(1, 2, 3)
    try:
        formed.await_ready(1, 2, 3)
        await_query(formed)
        yield formed
    finally:
        formed.kill(1, 2, 3)


def read_keys(cluster, at=1, seconds=30):
    """Return the table's keys in their order."""
    return [int(row[0]) for row in cluster.sql("select id from t order by id", at=at, seconds=seconds)]


def await_query(cluster, at=1):
    """Wait until a node answers a query on the table."""
    query = ("sql", "-e", "select id from t")
    until(f"node {at} serves", lambda: cluster.cli(*query, at=at, seconds=5).returncode == 0, 40, 0.3)


def test_database_without_a_majority_acknowledges_no_write(cluster):
    """If two of three nodes are killed, reads and writes fail. When they are back, all acknowledged rows are there."""
    cluster.sql("insert into t values (1, 'before')")
    cluster.kill(2, 3)
    for statement in ("insert into t values (2, 'alone')", "select id from t"):
        with pytest.raises(ClusterError):
            cluster.sql(statement, seconds=6)
    cluster.start(2, 3)
    cluster.await_ready(2, 3)
    await_query(cluster)
    assert 1 in read_keys(cluster)
    cluster.sql("insert into t values (3, 'after')")
    assert {1, 3} <= set(read_keys(cluster, at=2))


def test_queries_fail_if_the_majority_of_stores_is_empty(cluster):
    """If two of three stores are emptied, the rows are lost.

    Queries fail instead of returning no rows, and `init` refuses.
    """
    cluster.sql("insert into t values (1, 'lost')")
    cluster.kill(2, 3)
    for number in (2, 3):
        cluster.wipe(number)
    cluster.start(2, 3)
    for number in (1, 2, 3):
        with pytest.raises(ClusterError):
            read_keys(cluster, at=number, seconds=6)
    done = cluster.cli("init", at=1, seconds=6)
    assert done.returncode != 0
    assert "already been initialized" in done.stderr


def test_node_that_missed_a_write_answers_no_query_without_a_majority(cluster):
    cluster.sql("insert into t values (1, 'old')")
    cluster.kill(3)
    await_query(cluster)
    cluster.sql("update t set text = 'new' where id = 1")
    cluster.kill(1, 2)
    cluster.start(3)
    with pytest.raises(ClusterError):
        cluster.sql("select text from t", at=3, seconds=6)
    cluster.start(1, 2)
    cluster.await_ready(1, 2)
    await_query(cluster, at=3)
    assert cluster.sql("select text from t", at=3) == [["new"]]


def test_leader_returns_no_stale_values_after_it_was_suspended(cluster):
    """A node that was paused (SIGSTOP) while the others wrote does not return old values afterwards."""
    cluster.sql("insert into t values (1, 'old')")
    paused = cluster.nodes[1].process
    assert paused is not None
    paused.send_signal(signal.SIGSTOP)
    try:
        os.waitpid(paused.pid, os.WUNTRACED)  # its threads run on for a moment after the signal
        await_query(cluster, at=2)
        cluster.sql("update t set text = 'new' where id = 1", at=2)
    finally:
        paused.send_signal(signal.SIGCONT)
    await_query(cluster)
    assert cluster.sql("select text from t", at=1) == [["new"]]


def test_concurrent_updates_on_two_nodes_are_not_lost(cluster):
    """Two clients increase the same value fifty times each, on different nodes."""
    cluster.sql("create table n (id int primary key, v int)")
    cluster.sql("insert into n values (1, 0)")
    add = "; ".join(["update n set v = v + 1 where id = 1"] * 50)
    with ThreadPoolExecutor() as writers:
        list(writers.map(lambda node: cluster.sql(add, at=node, seconds=60), (1, 2)))
    assert cluster.sql("select v from n", at=3) == [["100"]]


def test_node_that_was_down_for_long_receives_all_rows(cluster):
    """The other nodes no longer have the log entries that it missed, so it gets a snapshot.

    Then it becomes the leader.
    """
    cluster.kill(3)
    await_query(cluster)
    cluster.sql("; ".join(f"insert into t values ({key}, 'missed')" for key in range(1, 1501)), seconds=120)
    cluster.start(3)
    cluster.await_ready(3)
    for leaving in (1, 2):  # a drained node gives its leases to nodes that have all rows
        assert cluster.cli("node", "drain", at=leaving, seconds=60).returncode == 0
    assert cluster.sql("select lease_holder from kwdb_internal.ranges where table_name = 't'", at=3) == [["3"]]
    assert read_keys(cluster, at=3) == list(range(1, 1501))
