# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which backups of a namesake are those of a lost cluster. The whole story: tests/e2e/test_lost_cluster.py."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import predecessors
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving.run import describe_cluster_hidden_by

from tests.support.backup.factories import build_backup, build_part, create_backup

LIVE = {"name": "orders", "namespace": "shop", "id": "new"}
LOST = replace(build_backup().summary, folder="orders-old/1", cluster=LIVE | {"id": "old"}, seconds=10, rows=7)
EMPTY = replace(LOST, folder="orders-new/1", cluster=LIVE, seconds=90, rows=0)
CREATED = 60


def restore_lost(cluster, minute):
    return replace(LOST, verified={"cluster": cluster, "at": f"1970-01-01T00:0{minute}:30Z"})


@pytest.mark.parametrize(
    ("backups", "is_hidden"),
    [
        ([LOST], True),
        ([EMPTY, LOST], True),
        ([restore_lost("orders-verify in shop-verify", 1)], True),
        ([restore_lost("orders in shop", 0)], True),
        ([restore_lost("orders in shop", 1)], False),
        ([replace(EMPTY, rows=2), LOST], True),
        ([replace(EMPTY, rows=7), LOST], False),
        ([replace(EMPTY, rows=1000), replace(LOST, rows=10**9)], False),
        ([replace(LOST, rows=0)], False),
        ([replace(LOST, seconds=70), LOST], False),
        ([replace(LOST, cluster=LOST.cluster | {"namespace": "staging"})], False),
    ],
)
def test_only_an_empty_successor_hides_backups(backups, is_hidden):
    assert predecessors.find_hidden_backup(backups, LIVE, CREATED) == (backups[-1] if is_hidden else None)


def test_clusters_with_rows_are_offered_first():
    assert predecessors.find_newest_of_each_cluster([EMPTY, LOST]) == [LOST, EMPTY]


def test_empty_backup_names_the_predecessor(directory):
    create_backup(directory, 1, build_part(None))
    empty = create_backup(directory, 2, cluster=LIVE, folder=EMPTY.folder)
    assert describe_cluster_hidden_by(directory, empty).startswith("orders-0a1b2c3d (5 rows")
