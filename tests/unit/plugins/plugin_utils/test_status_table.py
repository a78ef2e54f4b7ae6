# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The state of one or many clusters, with problems first."""

import re
from datetime import datetime, timezone

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.tables import measure_display_width
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page import document
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import status_table

from tests.support.cluster import pages

NOW = datetime(2026, 12, 22, 4, tzinfo=timezone.utc)
UPGRADE = {"name": "upgrade", "step": "upgrade/kw-2"}


def cluster_info(name="kw", *, ready=3, operation=None, interrupted=False, **cluster):
    """Return a result of kaiwudb_cluster_info for a cluster of three nodes."""
    nodes = [
        {"pod": f"{name}-{pod}", "id": pod + 1, "ready": pod < ready, "live": pod < ready, "build": "V3.2.1"}
        for pod in range(3)
    ]
    known = {"name": name, "namespace": "shop", "image": "kwdb/kwdb:3.2.1", "replicas": 3, "nodes_live": ready, "ranges": "whole",
             "initialized": True, "paused": None, "security": "generated", "certificate_days": 300} | cluster  # fmt: skip
    lacking = {"unavailable": [7] if known["ranges"] == "unavailable" else []}
    lacking["underreplicated"] = [8] if known["ranges"] == "under-replicated" else []
    return {
        "exists": True,
        "cluster": known,
        "nodes": nodes,
        "ranges": known["ranges"] and {"total": 90, **lacking},
        "journal": {"operation": operation, "interrupted": interrupted},
        "backup": {"last": {"at": "2026-12-21T23:00:00Z"}, "failed": "", "overdue": 0},
        "drift": [],
        "status": [f"{name}   KaiwuDB V3.2.1", "  SQL"],
    }


def format_status(results, *arguments):
    with_findings = {host: pages.add_findings(item) if "exists" in item else item for host, item in results.items()}
    return status_table.format_status(with_findings, *arguments)


STOPPED = cluster_info(nodes_live=None, ranges=None, ready=0, stopped="2026-12-21T20:00:00Z by ann")


def render_page(info, cluster=""):
    data = pages.cluster("orders", report=pages.build_report(info, "kw"), insight=None)
    return document.render_main_element_content(pages.page([data]), language="en", cluster=cluster)


def test_table_of_clusters_shows_those_with_problems_first():
    fleet = {f"shop-{number:02}": cluster_info() for number in range(16)}
    fleet["eu"] = cluster_info(ready=2)
    fleet["us"] = cluster_info(operation=UPGRADE, ready=2)
    fleet["north"] = {"failed": False, "msg": "https://north:6443\ncannot be reached", "reason": "api_connectionfailed"}
    fleet["south"] = cluster_info(ready=1, ranges="unavailable")
    lines = format_status(fleet, "", NOW)
    assert len(lines) == 22 and max(map(measure_display_width, lines[3:])) <= 120
    assert re.split("  +", lines[0]) == [
        "cluster", "state", "version", "nodes", "data", "under way", "backup", "certificates", "note"
    ]  # fmt: skip
    assert [line.split()[0] for line in lines[1:5]] == ["south", "north", "eu", "us"]
    north = ["north", "unknown", "cannot be read: https://north:6443 cannot be reached"]
    assert re.split("  +", lines[2]) == north
    eu = ["eu", "needs attention", "3.2.1", "2/3", "whole", "5 h ago", "300 days", "kw-2 not ready"]
    assert re.split("  +", lines[3]) == eu
    assert "being changed" in lines[4] and "upgrade kw-2" in lines[4]
    assert lines[-1].startswith("17 of 20 clusters have ")


@pytest.mark.parametrize(
    ("found", "state", "note"),
    [
        (cluster_info(), "healthy", ""),
        (cluster_info(operation=UPGRADE, ready=2, interrupted=True), "needs attention", "upgrade was interrupted"),
        (cluster_info(certificate_days=20), "needs attention", "certificates end in 20 days"),
        (cluster_info(certificate_days=-1), "trouble", "certificates ended 1 day ago"),
        (cluster_info(nodes_live=None, ranges=None), "trouble", "node answers"),
        (cluster_info(ranges="under-replicated"), "needs attention", "1 range with too few replicas"),
        (cluster_info(paused="ann"), "healthy", ""),
        (STOPPED, "stopped", "Stopped since 2026-12-21T20:00:00Z by ann"),
        (cluster_info() | {"backup": {"last": None, "failed": "2026-12-21T23:00:00Z", "why": "denied"}}, "needs attention", "the last backup failed"),
        (cluster_info() | {"backup": {"last": None, "overdue": 7200.0}}, "needs attention", "a new backup is 2 h overdue"),
        (cluster_info(initialized=False, nodes_live=None), "needs attention", "Not initialised yet"),
    ],
)  # fmt: skip
def test_status_table_has_the_same_state_and_note_as_the_web_page(found, state, note):
    line = next(line for line in format_status({"a": found, "b": cluster_info()}, False, NOW) if line.startswith("a  "))
    assert re.split("  +", line)[1] == state and note in line
    if "interrupted" not in note:  # the live page has that from the run's own notes
        assert note in render_page(found)


@pytest.mark.parametrize(
    ("info", "cells"),
    [
        (STOPPED, ["0/3", "kept", "5 h ago", "300 days"]),
        (cluster_info(nodes_live=None, ranges=None, certificate_days=0), ["?/3", "?", "5 h ago", "0 days"]),
        (cluster_info(certificate_days=-1) | {"drift": ["x"]}, ["3/3", "whole", "5 h ago", "ended", "1 step"]),
        (cluster_info(operation=UPGRADE) | {"drift": ["x"]}, ["3/3", "whole", "upgrade kw-2", "5 h ago", "300 days"]),
    ],
)
def test_row_shows_nodes_data_operation_backup_certificates_and_drift(info, cells):
    row = re.split("  +", format_status({"a": info, "b": info}, False, NOW)[1])
    assert row[3 : 3 + len(cells)] == cells and ("1 step" in row) is ("1 step" in cells)


def test_status_table_and_page_mark_a_backup_of_some_tables_as_partial():
    last = {"at": "2026-12-21T23:00:00Z", "where": "", "rows": None, "size": None, "databases": 0, "tables": 2}
    some = cluster_info() | {"backup": pages.info()["backup"] | {"last": last}}
    lines = format_status({"orders": some, "shop": cluster_info()}, False, NOW)
    assert [" 5 h ago, in part " in line for line in lines[1:3]] == [True, False]
    assert "in part" in render_page(some)
    assert "only some tables: 2" in render_page(some, "orders")


def test_status_shows_several_clusters_in_full_only_with_details():
    assert format_status({"kw": cluster_info()}, "", NOW) == ["kw   KaiwuDB V3.2.1", "  SQL"]
    several = ["kw   KaiwuDB V3.2.1", "  SQL", "", "shop   KaiwuDB V3.2.1", "  SQL"]
    assert format_status({"kw": cluster_info(), "shop": cluster_info("shop")}, "true", NOW) == several
    assert format_status({"north": {"msg": "no way"}}, "", NOW) == ["north   no way"]


def test_missing_cluster_is_shown_with_the_names_of_existing_ones():
    message = "there is no such cluster; there are: shop"
    missing = {"exists": False, "cluster": {"name": "kw", "namespace": "shop"}, "status": [f"kw   {message}"]}
    missing |= {"nodes": [], "ranges": None, "journal": None}
    assert format_status({"a": missing, "b": cluster_info()}, "", NOW)[1].endswith(f"  {message}")


def test_table_of_clusters_names_hosts_that_were_not_reached():
    lines = format_status({"north": {"msg": "no way"}, "later": {}}, "", NOW)
    assert lines[1] == "north    unknown  cannot be read: no way"
    assert lines[2].startswith("0 of 1 cluster has ")
    assert lines[3:] == ["", "The run ended before 1 cluster. Go on with --limit later"]
