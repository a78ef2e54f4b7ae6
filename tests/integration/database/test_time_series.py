# SPDX-License-Identifier: GPL-3.0-or-later
"""The stand-in database loses time series in the same case as the real one: in a range that is neither split nor
copied.
"""

import pytest

from tests.support.local_cluster import Cluster, until

pytestmark = [pytest.mark.subjects("simulator"), pytest.mark.needs("simulated")]

SERIES = "create table plant.{} (ts timestamptz not null, v int) tags (device int not null) primary tags (device)"
RANGES = "select table_name, start_pretty, end_pretty, replicas from kwdb_internal.ranges where table_name in ('few', 'later', 'many')"


def test_tables_created_after_a_small_time_series_share_its_unreplicated_range(kwbase, tmp_path):
    """On a new cluster that range has only one replica, until kv.kvserver.ts_split_interval lets it be split."""
    with Cluster(kwbase, tmp_path) as cluster:
        cluster.form(1, 2, 3)
        cluster.sql("create ts database plant")
        cluster.sql(SERIES.format("few") + " with hash(10)")
        cluster.sql("create table later (id int primary key)")
        cluster.sql("insert into plant.few values (now(), 1, 1), (now(), 2, 2)")
        cluster.sql("insert into later values (1)")

        def others_are_whole():
            rows = cluster.sql("select table_name, replicas from kwdb_internal.ranges")
            return all(table == "few" or replicas.count(",") >= 2 for table, replicas in rows)

        until("all other ranges have three copies", others_are_whole, 90, 1)
        assert cluster.sql(RANGES) == [["few", "/Table/54", "/Max", "{1}"]]

        cluster.sql("set cluster setting kv.kvserver.ts_split_interval = 1")
        until("every range is whole", cluster.whole, 90, 1)
        assert [row[:3] for row in cluster.sql(RANGES)] == [
            ["few", "/Table/54", "/Table/55"],
            ["later", "/Table/55", "/Max"],
        ]
        cluster.kill(1)
        assert cluster.sql("select count(*) from plant.few", at=2, seconds=60) == [["2"]]
        assert cluster.sql("select * from later", at=2, seconds=60) == [["1"]]
