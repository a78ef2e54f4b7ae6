# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Clusters with the same name that share a location, because they are in two namespaces or one has replaced the other."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.summary import Summary
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_backup_info import (
    _list_other_clusters_with_same_name,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_restore import (
    select_backups_of_cluster,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import refuses_option


def build_summary(id: str, day: int, tables: int = 3, namespace: str = "db") -> Summary:
    cluster = {"name": "orders", "namespace": namespace, "id": id * 8, "version": ""}
    rest: dict[str, Any] = dict.fromkeys(("window", "rows", "size", "added"), 0)
    rest |= {"asked": {}, "finished": "then", "follows": "", "lies_with": [], "verified": None, "databases": []}
    folder = f"orders-{id * 8}/2026122{day}T000000Z-0001"
    return Summary(folder, cluster, 86400.0 * day, tables=tables, left_out={}, **rest)


NEW, LOST, OTHER = build_summary("a", 3), build_summary("b", 2), build_summary("c", 1, namespace="test")


@pytest.mark.parametrize(
    ("backups", "own", "chosen", "mentioned"),
    [
        ([NEW, LOST], "a" * 8, [NEW], "orders-bbbbbbbb"),
        ([NEW, LOST], "b" * 8, [LOST], "orders-aaaaaaaa"),
        ([NEW], "a" * 8, [NEW], None),
        ([LOST], "a" * 8, [LOST], None),  # restore into a new cluster
        ([LOST], "", [LOST], None),
        # A schedule has saved the new, empty cluster before the data of the lost one was restored.
        ([build_summary("a", 4, tables=0), LOST], "a" * 8, [LOST], "orders-bbbbbbbb"),
        ([], "a" * 8, [], None),
    ],
)
def test_restore_uses_the_backups_of_one_cluster_and_mentions_others(
    backups: list[Summary], own: str, chosen: list[Summary], mentioned: str | None
) -> None:
    warnings = list[str]()
    assert select_backups_of_cluster(backups, "orders", own, warnings.append) == chosen
    assert len(warnings) == bool(mentioned) and all(str(mentioned) in warning for warning in warnings)


def test_restore_is_refused_if_several_other_clusters_have_the_same_name() -> None:
    with refuses_option("cluster", "orders-bbbbbbbb") as error:
        select_backups_of_cluster([LOST, OTHER], "orders", "a" * 8, print)
    assert "orders-cccccccc" in str(error.value)


@pytest.mark.parametrize(
    ("journal", "others"),
    [('{"format": 1, "cluster_id": "bbbbbbbb"}', ["orders-aaaaaaaa", "orders-cccccccc"]), (None, ["orders-cccccccc"])],
)
def test_backups_of_other_clusters_with_the_same_name_are_recognized(journal: str | None, others: list[str]) -> None:
    """Without a journal, the namespace distinguishes the clusters."""
    client: Any = SimpleNamespace(get=lambda *_what: journal and {"data": {"journal": journal}})
    asked = {"cluster": "orders", "namespace": "db"}
    assert _list_other_clusters_with_same_name([NEW, LOST, OTHER], asked, client) == others
    assert _list_other_clusters_with_same_name([NEW, LOST, OTHER], asked | {"namespace": None}, None) == []
