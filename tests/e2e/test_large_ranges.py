# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Operations on a database that reports the sizes and the lag of a real plant."""

import pytest

from tests.support.kind.kindlab import until

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("scaling", "upgrades"), pytest.mark.needs("simulated")]
NAME = "kw"


def test_scale_out_and_in_count_bytes(place):
    place.good(NAME)
    for number in range(8):
        place.sql(NAME, f"CREATE TABLE t{number} (id INT PRIMARY KEY)")
    place.sql(NAME, f"SET CLUSTER SETTING lab.range_size = {38 * 2**30}")
    place.await_full_replication(NAME)
    assert "GiB now move to each new node" in " ".join(place.good(NAME, replicas="4").data["progress"])
    query = f"SELECT range_id FROM kwdb_internal.ranges_no_leases WHERE table_name != '' AND {place.node_id(NAME, 3)} = ANY (replicas)"
    until("the new node has a table", lambda: place.sql(NAME, query).splitlines()[1:], 120, 1)
    progress = " ".join(place.good(NAME, replicas="3").data["progress"])
    assert ".0 GiB" in progress


def test_no_pod_restarts_while_a_node_is_behind(place):
    pods = place.uids(NAME)
    place.sql(NAME, "RESET CLUSTER SETTING lab.range_size")  # with it, the run would wait for seven hours
    place.sql(NAME, "SET CLUSTER SETTING lab.entries_behind = 3200000")
    place.refused(NAME, "nodes_caught_up", restart_id="1", wait_timeout="10")
    assert place.uids(NAME) == pods
    place.sql(NAME, "RESET CLUSTER SETTING lab.entries_behind")
    place.good(NAME, restart_id="1")
    assert place.uids(NAME).items().isdisjoint(pods.items())
