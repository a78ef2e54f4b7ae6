# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups are complete even if the database deletes old row versions between them."""

import json
import urllib.request

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

from tests.support.local_cluster import until

pytestmark = pytest.mark.subjects("backups")

KEPT = 20  # seconds for which the database keeps old rows; a backup must not take longer


def run_garbage_collection(side, name):
    """Run the garbage collection for all ranges of a database, and wait for its end."""
    node = next(iter(side.cluster.nodes.values()))
    for row in side.run(f"SELECT range_id FROM kwdb_internal.ranges_no_leases WHERE database_name = '{name}'"):
        asked = {"queue": "gc", "range_id": row["range_id"], "skip_should_queue": True}
        url, headers = f"http://{node.http}/_admin/v1/enqueue_range", {"Content-Type": "application/json"}
        urllib.request.urlopen(urllib.request.Request(url, json.dumps(asked).encode(), headers), timeout=60).close()


def is_garbage_collected(side, table, moment):
    """Return whether the table can no longer be read as of the moment."""
    try:
        side.run(f"SELECT count(*) FROM {table} AS OF SYSTEM TIME '{moment}'")
    except TaskError as error:
        assert error.reason == "too_old", error
        return True
    return False


@pytest.mark.thorough
def test_backup_after_a_garbage_collection_has_exactly_the_current_rows(alone, other, place, name, small_row_groups):
    alone.require_product("garbage collection")
    table = f"{name}.things"
    alone.run(
        f"CREATE DATABASE {name}",
        f"ALTER DATABASE {name} CONFIGURE ZONE USING gc.ttlseconds = {KEPT}",
        f"CREATE TABLE {table} (id INT8 PRIMARY KEY, amount INT8, note STRING, FAMILY (id, amount), FAMILY (note))",
        f"INSERT INTO {table} SELECT i, 0, 'note' FROM generate_series(1, 500) AS g(i)",
        f"ALTER TABLE {table} SPLIT AT VALUES (200), (350)",
    )
    alone.back_up(place, databases=(name,))
    for hour in range(1, 3):
        then = alone.value("SELECT cluster_logical_timestamp()::STRING")
        alone.run(
            f"DELETE FROM {table} WHERE id > {hour * 100} AND id <= {hour * 100 + 30}",
            f"UPDATE {table} SET amount = {hour} WHERE id % 100 = {hour}",
            f"UPDATE {table} SET note = NULL WHERE id = {hour * 100 + 50}",
        )
        until("old rows may go", lambda then=then: is_garbage_collected(alone, table, then), 10 * KEPT, 1)
        run_garbage_collection(alone, name)
        backup, copy = alone.back_up(place, databases=(name,)), f"{name}_{hour}"
        assert all(item.same for item in other.restore(place, backup, databases={name: copy}))
        asked = "SELECT * FROM {}.things ORDER BY id"
        assert other.run(asked.format(copy)) == alone.run(asked.format(name))
