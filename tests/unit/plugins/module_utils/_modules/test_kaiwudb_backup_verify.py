# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The test cluster in which a backup is verified, the space that it leaves, and what the result says."""

from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.options import VerificationOptions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring.limits import Disk
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import Names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery import drill

from tests.support.backup.factories import build_backup, build_part, build_table
from tests.support.failures import fails_with

NOTHING_GIVEN = VerificationOptions(name="a", namespace="db")
TABLES = (build_table("orders"), replace(build_table("meters", series=True), id=55))
BACKUP = build_backup(*TABLES, parts_of={54: (build_part(None, 7),), 55: (build_part(None, 1000),)})


@pytest.mark.parametrize("length", [1, 33, 34, 40])
def test_test_cluster_has_a_valid_name_for_any_length_of_the_original(length):
    name = drill.name_test_cluster("a" * length)
    assert drill.build_test_options(Names(name, "db"), {}, NOTHING_GIVEN)["name"] == name
    assert name.endswith("-verify")
    assert name.startswith("a" * (length if length < 34 else 26))


def test_test_clusters_of_two_long_names_have_different_names():
    long = "orders-of-the-european-warehouses"
    assert drill.name_test_cluster(f"{long}-1") != drill.name_test_cluster(f"{long}-2")


@pytest.mark.parametrize("length", [56, 57, 63])
def test_test_namespaces_are_valid_and_differ(length):
    names = {drill.name_test_namespace(last.rjust(length, "a")) for last in "12"}
    assert [len(name) for name in names] == [63, 63]


def observe_cluster_with(labels):
    return Mock(has_no_cluster=False, options_in_force={"pod_labels": labels})


@pytest.mark.parametrize("more", [{}, {"kaiwudb.kubernetes/verifies": "db"}])
def test_test_cluster_of_this_or_an_earlier_release_is_recognised(more):
    assert drill.is_test_cluster_left(observe_cluster_with(drill.LABEL | more), "db")


@pytest.mark.parametrize("labels", [None, drill.LABEL | {"kaiwudb.kubernetes/verifies": "staging"}])
def test_cluster_of_a_user_or_of_a_namesakes_drill_is_refused(labels):
    with fails_with("exists"):
        drill.is_test_cluster_left(observe_cluster_with(labels), "db")


def test_test_cluster_inherits_image_and_storage_but_nothing_that_reaches_outside():
    live = {
        "image": "kwdb:1",
        "storage_size": "5Gi",
        "security": "insecure",
        "outside": "nodeport",
        "backup_schedule": "hourly",
    }
    options = drill.build_test_options(Names("a", "db"), live, replace(NOTHING_GIVEN, storage_size="9Gi"))
    assert (
        options.items()
        >= {"image": "kwdb:1", "storage_size": "9Gi", "security": "generated", "run_as": "image"}.items()
    )
    assert options.keys().isdisjoint({"outside", "backup_schedule"})


@pytest.mark.parametrize(("available", "reserve"), [(1000, 100), (800, 200), (360, 180), (10, 5), (0, 0)])
def test_drill_leaves_a_tenth_of_an_empty_disk_and_up_to_half_of_a_shared_one(available, reserve):
    assert Disk(1000, available).reserve == reserve


def describe(series_rows, identity="opened", differences=""):
    tables = [
        {"table": name, "rows": rows, "same": not differences, "differences": differences}
        for name, rows in (("shop.orders", 7), ("shop.meters", series_rows))
    ]
    restored = dict.fromkeys(("changed", "backup", "left_out", "warnings"))
    restored |= {"tables": tables, "identity": identity, "seconds": 90, "history_seconds": 60}
    return drill.describe_proof("orders", BACKUP, restored, 30)


@pytest.mark.parametrize(
    ("rows", "extent", "line", "forecast"),
    [
        (1000, "2 tables, 1007 rows", "1000 rows, same", "complete within 2 min"),
        (
            100,
            "1 relational table, and a sample of 100 of 1000 rows",
            "100 of 1000 rows, same",
            "complete within 11 min",
        ),
        (0, "a sample of 0 of 1000 rows", "only its definition", "identity"),
    ],
)
def test_result_says_what_was_proved(rows, extent, line, forecast):
    result = describe(rows)
    assert result["sample"] == (rows < 1000)
    assert extent in result["msg"]
    assert result["status"][2].startswith(f"shop.meters: {line}")
    assert forecast in result["status"][-1]


def test_differences_and_a_wrong_key_fail_the_drill():
    with fails_with("differs", "lacks 1 row"):
        describe(1000, differences="lacks 1 row")
    with fails_with("wrong_key", "does not open"):
        describe(1000, identity="wrong_key")
