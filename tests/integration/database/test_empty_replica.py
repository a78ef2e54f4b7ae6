# SPDX-License-Identifier: GPL-3.0-or-later
"""The simulated database shows an empty replica as the real one does: in its counts, its log and its answers."""

import subprocess

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import series_log

from tests.support.local_cluster import Cluster, until

pytestmark = [pytest.mark.subjects("simulator"), pytest.mark.needs("simulated")]

DEVICES = 20
SERIES = "create table plant.m (ts timestamptz not null, v int) tags (device int not null) primary tags (device)"
RANGE = "select range_id, table_id, replicas from kwdb_internal.ranges_no_leases where range_type = 'TS_RANGE'"


def run_script(cluster, node, script):
    return subprocess.check_output(["sh", "-c", script, "sh", cluster.nodes[node].store], text=True)


def insert_rows(cluster):
    cluster.sql("insert into plant.m values " + ", ".join(f"(now(), 1, {device})" for device in range(DEVICES)))


def test_node_that_cannot_write_a_received_range_has_an_empty_replica(kwbase, tmp_path):
    with Cluster(kwbase, tmp_path, env={"KWDB_LAB_MOVE_INTERVAL": "100ms"}) as cluster:
        cluster.form(1, 2, 3)
        until("every range is whole", cluster.whole, 90, 1)
        cluster.sql(f"create ts database plant; {SERIES} with hash(40)")
        cluster.sql("set cluster setting lab.failing_receivers = '4'")
        insert_rows(cluster)
        cluster.start(4)
        cluster.await_ready(4)
        cluster.cli("node", "decommission", "3", seconds=120).check_returncode()
        [[range_id, table_id, _replicas]] = cluster.sql(RANGE)
        span = series_log.Span(int(table_id), 0, 39)

        insert_rows(cluster)
        counts = f"select {', '.join(f'get_range_count({range_id}, {node})' for node in (1, 2, 4))}"
        until("the new rows count everywhere", lambda: cluster.sql(counts) == [["40", "40", "20"]])
        assert "node have no replica" in cluster.cli("sql", "-e", f"select get_range_count({range_id}, 3)").stderr

        def read_log(node):
            return series_log.parse_events(run_script(cluster, node, series_log.build_events_script(2)))

        assert {event.span for event in read_log(4).failed_writes} == {span}
        assert read_log(4).received[-1].span == span
        cluster.sql("set cluster setting ts.wal.checkpoint_interval = '1s'")
        until("the leaving node has written a checkpoint", lambda: not read_log(3).needs_checkpoint)
        last_checkpoints = series_log.READ_LAST_CHECKPOINTS
        until(
            "they are frequent", lambda: series_log.has_frequent_checkpoints(run_script(cluster, 3, last_checkpoints))
        )

        for node in (1, 2):
            cluster.cli("node", "drain", at=node, seconds=60).check_returncode()
        assert cluster.sql("select count(*) from plant.m", at=4) == [["20"]]
        assert cluster.sql(counts, at=4) == [["40", "40", "20"]]
