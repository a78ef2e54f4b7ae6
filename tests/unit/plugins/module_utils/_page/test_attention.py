# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What needs attention in a cluster, and the playbook that the page suggests for it."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.finding import FindingKind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.findings import (
    list_remedies_to_continue,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page import attention
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._page.words import WORDS

from tests.support.cluster import pages

SILENT = {"database": "plant", "table": "meters", "silent": True, "newest": pages.NOW}
SCALE_OUT = "scale -e kaiwudb_replicas=1 --check"
END_MAINTENANCE = "maintain_node -e kaiwudb_kubernetes_node=w1 -e kaiwudb_maintenance_state=ready"


@pytest.mark.parametrize(
    ("cluster_info", "concerns"),
    [
        ({"cluster": {"stopped": "09:00"}, "drift": ["prepull"]}, [("hint", "asleep", "start")]),
        ({"cluster": {"paused": "ann"}}, [("hint", "paused", "pause -e kaiwudb_pause=false")]),
        ({"cluster": {"certificate_days": -1}}, [("bad", "certificates_ended", "deploy")]),
        ({"cluster": {"certificate_days": 0}}, [("warning", "certificates_end", "deploy")]),
        ({"cluster": {"certificate_days": 21}}, []),
        ({"drift": ["prepull"]}, [("hint", "drift", "deploy --check --diff")]),
        ({"drift": ["prepull"], "journal": {"operation": {"name": "upgrade"}}}, []),
        ({"journal": {"unfinalized": {"version": "20.1"}}}, [("hint", "version_held", "finalize")]),
        ({"journal": {"unfinalized": {"version": "20.1", "set": False}}}, []),
        ({"journal": {"window": {"node": "w1"}}}, [("warning", "window", END_MAINTENANCE)]),
        ({"journal": {"replacing": {"kw-1": {}}}}, [("warning", "replacing", "replace_node -e kaiwudb_node=kw-1")]),
        ({"disks": {"days_left": 29, "full_at": pages.NOW}}, [("warning", "disks_fill", SCALE_OUT)]),
        ({"disks": {"days_left": 30, "full_at": pages.NOW}}, []),
        ({"time_series": [SILENT | {"newest": None}]}, [("warning", "table_empty", "")]),
        ({"time_series": [SILENT] * 6}, [*[("warning", "table_silent", "")] * 5, ("warning", "tables_silent", "")]),
        ({"backup": pages.BACKUP}, [("hint", "no_backup", "backup")]),
        ({"streams": [{"name": "a", "trouble": None}, {"name": "b", "trouble": "it has failed"}]}, [("warning", "stream_stopped", "start")]),
        ({"streams": [{"name": "b", "trouble": "a run stopped it"}], "journal": {"operation": {"name": "upgrade"}}}, []),
        ({"cluster": {"upgrade_stuck": True, "image": "a:2"}}, [("bad", "upgrade_stuck", "upgrade -e kaiwudb_image=a:2")]),
    ],
)  # fmt: skip
def test_each_concern_has_a_severity_and_a_playbook(cluster_info, concerns):
    found = attention.list_concerns(pages.add_findings(cluster_info))
    assert [(item["state"], item["code"], item["remedy"]) for item in found] == concerns


@pytest.mark.parametrize(
    ("changes", "code", "remedy"),
    [
        ({"live": False}, "not_live", "replace_node -e kaiwudb_node=orders-2 --check"),
        ({"ready": False, "id": None}, "not_ready", ""),
        ({"draining": True}, "draining", ""),
        ({"pod": None}, "podless", "decommission -e kaiwudb_node=id=3 --check"),
        ({"pod": None, "address": "orders-0.orders:27257"}, "store_lost", "replace_node -e kaiwudb_node=orders-0"),
    ],
)
def test_node_with_a_problem_gets_a_playbook_only_if_it_may_be_lost(changes, code, remedy):
    info = pages.info(nodes=3)
    info["nodes"][2] |= changes
    assert [(item["code"], item["remedy"]) for item in pages.build_report(info)["attention"]] == [(code, remedy)]


def test_attention_items_have_the_number_of_further_silent_tables_and_the_day_when_disks_are_full():
    info = {"time_series": [SILENT] * 7, "disks": {"days_left": 9, "full_at": "2026-12-30T10:00:00Z"}}
    figures = {item["code"]: item["figures"] for item in attention.list_concerns(pages.add_findings(info))}
    assert (figures["tables_silent"], figures["disks_fill"]) == ({"tables": 2}, {"days": 9, "day": "2026-12-30"})


@pytest.mark.parametrize(("tables", "listed"), [("abcde", "a, b, c, d, e"), ("abcdef", "a, b, c, d, e …")])
def test_attention_item_for_stuck_ranges_lists_at_most_five_tables(tables, listed):
    stuck = {"tables": list(tables), "cause": "disks_full", "setting": "", "value": "", "why": ""}
    assert attention.list_concerns(pages.add_findings({"ranges": {"stuck": [stuck]}}))[0]["figures"]["tables"] == listed


@pytest.mark.parametrize(
    ("operation", "playbook"),
    [
        (Operation("upgrade", image="kwdb:3", replicas=5), "upgrade -e kaiwudb_image=kwdb:3"),
        (Operation("reconfigure", image="kwdb:3", replicas=5), "deploy"),
        (Operation("scale_in", replicas=4), "scale -e kaiwudb_replicas=4 -e kaiwudb_confirm=1"),
        (Operation("scale_out", replicas=5), "scale -e kaiwudb_replicas=5"),
        (Operation("replace_node", pod="kw-1"), "replace_node -e kaiwudb_node=kw-1"),
        (Operation("recommission", pod="kw-1"), "decommission -e kaiwudb_node=kw-1 -e kaiwudb_node_state=active"),
        (Operation("decommission"), ""),
    ],
)
def test_suggested_playbook_for_an_interrupted_operation_has_the_options_of_its_journal_entry(operation, playbook):
    """The cluster has five pods at present."""
    assert attention.format_first_remedy(list_remedies_to_continue(operation, 5)) == playbook


def test_page_has_words_for_each_kind_of_finding_that_it_shows():
    assert set(FindingKind) - attention.KINDS_WITHOUT_CONCERN <= set(WORDS)
