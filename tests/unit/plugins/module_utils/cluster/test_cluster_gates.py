# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What all gates have in common, and the gates before initialization, finalize and removal."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates import disruption, scale
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates import remove as removal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.cluster_version import (
    check_before_finalizing_upgrade,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.gate import (
    Gate,
    mark_waived,
    refusing_gates,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.initialize import (
    check_before_initialization,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates.replace import check_before_replacement
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import gate_catalog
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.engine_health import Job
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.lost_node import (
    PodDiagnosis,
    Replacement,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.observed import Observed
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.factories import (
    FAR,
    ID,
    JOURNAL,
    OLD,
    claim,
    deep,
    gate,
    gate_names,
    gate_sentence,
    live,
    observed,
    pod,
    ranges,
    row,
    silent,
    spec,
    store,
    volume,
)


def test_only_failed_and_waivable_gates_are_waived() -> None:
    names = [rule.name for rule in gate_catalog.GATE_RULES]
    found = [Gate(name, "0", "1", False, "no") for name in names]
    judged = mark_waived(found, names)
    assert [item.name for item in judged if item.waived] == list(gate_catalog.WAIVABLE)
    assert gate_names(refusing_gates(judged)) == [rule.name for rule in gate_catalog.GATE_RULES if rule.why_not]
    assert [item.name for item in mark_waived(found, ["space"]) if item.waived] == ["space"]
    passed = Gate("space", "0", "1", True, "fine")
    assert mark_waived([passed], ["space"]) == [passed]


def test_gate_is_shown_as_a_line_and_as_data() -> None:
    found, recovers = Gate("space", "3", "≤ 2", False, "too little"), Gate("jobs_running", "1", "≤ 0", False)
    assert found.format_gate_line() == "space 3 (≤ 2) REFUSES"
    assert recovers.format_gate_line() == "jobs_running 1 (≤ 0) waited for"
    assert replace(recovers, waived=True).format_gate_line() == "jobs_running 1 (≤ 0) (waived)"
    assert replace(recovers, holds=True).format_gate_line() == "jobs_running 1 (≤ 0)"
    fields = {"name": "space", "value": "3", "limit": "≤ 2", "holds": False, "sentence": "too little", "waived": False}
    assert found.to_module_result() == {**fields, "waits": False}


def test_gate_catalog_contains_every_gate() -> None:
    found = [
        *scale.check_before_scale_in(live(4), deep(stores=[store(1), store(4)]), 4, "kw-3"),
        *scale.check_node_is_empty(deep(), 4),
        *check_before_replacement(live(), deep(), Replacement("kw-2"), PodDiagnosis("store", "x")),
        *check_before_initialization(observed()),
        *check_before_finalizing_upgrade(live(), deep(), None),
        disruption.check_pods_have_volumes(live()),
        disruption.build_gate_from_restart_obstacles({}),
        disruption.check_majority_without_node(live(), deep(), 1),
        removal.check_removal_confirmed("kw", "kw"),
        removal.check_deletion_protection([], is_enabled=True),
    ]
    # These gates query the API server or the database.
    elsewhere = {"version_path", "series_readable", "setting_lasts", "image_pullable", "template_expected"}
    assert {item.name for item in found} | elsewhere == set(gate_catalog.BY_NAME)
    assert len(gate_catalog.BY_NAME) == len(gate_catalog.GATE_RULES)


def test_every_gate_rule_has_steps_and_a_description() -> None:
    for rule in gate_catalog.GATE_RULES:
        assert rule.before and rule.text and not rule.text.endswith("."), rule.name
        assert rule.name.replace("_", "").isalpha(), rule.name


@pytest.mark.parametrize(
    ("seen", "trace"),
    [
        (observed(), ""),
        (observed(pod(0, ready=False)), ""),
        (observed(journal=Journal(initializing={"since": "t"})), ""),
        (observed(journal=JOURNAL), f"cluster id {ID}"),
        (observed(journal=Journal(initialized={"at": "t"})), "journal"),
        (observed(claim(1, **{"kaiwudb.kubernetes/cluster-id": "id"})), "cluster id id"),
        (observed(volume(2, **{"kaiwudb.kubernetes/cluster-id": "id"})), "cluster id id"),
        (observed(pod(0)), "a pod that serves"),
        (observed(nodes=[row(1, 0)]), "a pod that serves"),
    ],
)
def test_cluster_with_traces_of_an_initialization_is_not_initialized_again(seen: Observed, trace: str) -> None:
    found = check_before_initialization(seen)
    assert gate(found, "never_initialised") == (trace or "no trace", "no trace", not trace)
    assert not trace or f"({trace})" in gate_sentence(found, "never_initialised")


def cluster_of_builds(*builds: str | None, image: str = FAR, **more: Any) -> Observed:
    """Return a cluster whose three nodes report these builds, on pods with the image."""
    rows = [row(number, number - 1, build=build) for number, build in enumerate(builds, 1)]
    return live(of=spec(image=image), nodes=rows, **more)


RIGHT = ("V3.3.0",) * 3


@pytest.mark.parametrize(
    ("builds", "version", "value", "holds"),
    [
        (RIGHT, (3, 3, 0), "V3.3.0", True),
        (("V3.3.0-28-gabc",) * 3, (3, 3, 0), "V3.3.0-28-gabc", True),
        pytest.param(RIGHT, (3, 3), "V3.3.0", True, id="tag-with-two-numbers"),
        pytest.param(RIGHT, None, "V3.3.0", True, id="tag-without-version"),
        (("V3.3.0", "V3.3.0", "V3.2.2"), (3, 3, 0), "V3.2.2, V3.3.0", False),
        (("V3.3.0", "V3.3.0", None), (3, 3, 0), "V3.3.0, unknown", False),
        (("V3.2.2",) * 3, (3, 3, 0), "V3.2.2", False),
        (("V3.3.1",) * 3, (3, 3, 0), "V3.3.1", False),
        ((None,) * 3, None, "unknown", False),
        ((None,) * 3, (3, 3, 0), "unknown", False),
    ],
)
def test_finalize_needs_the_requested_build_on_every_node(
    builds: tuple[str | None, ...], version: tuple[int, ...] | None, value: str, holds: bool
) -> None:
    found = check_before_finalizing_upgrade(cluster_of_builds(*builds), deep(), version)
    assert gate(found, "one_build") == (value, "one", holds)
    assert gate_names(found) == ["engine_answers", "nodes_live", "nodes_settled", "ranges_unavailable", "one_build"]


def test_finalize_is_refused_while_pods_run_the_old_image() -> None:
    """The new image has no version in its name, so the images of the pods are compared."""
    image, pods = f"kwdb/kwdb@sha256:{'a' * 64}", [pod(number, image=OLD) for number in range(3)]
    found = check_before_finalizing_upgrade(cluster_of_builds(*("V3.2.1",) * 3, image=image, pods=pods), deep(), None)
    assert gate(found, "one_build") == ("V3.2.1", "one", False)


def test_finalize_needs_live_nodes_but_ignores_jobs_and_missing_replicas() -> None:
    seen = cluster_of_builds(*RIGHT)
    busy = deep(ranges((1, 2)), jobs=[Job("7", "IMPORT")], apart=15.0)
    assert refusing_gates(check_before_finalizing_upgrade(seen, busy, (3, 3, 0))) == []
    rows = [*(seen.nodes or ())[:2], row(3, 2, build="V3.3.0", is_live=False)]
    dead = check_before_finalizing_upgrade(replace(seen, nodes=rows), deep(), (3, 3, 0))
    assert gate_names(refusing_gates(dead)) == ["nodes_live"]


def test_finalize_is_refused_if_no_database_node_answers() -> None:
    found = check_before_finalizing_upgrade(silent(live()), None, (3, 3, 0))
    assert [(item.name, item.value) for item in refusing_gates(found)] == [
        ("engine_answers", "unknown"),
        ("one_build", "unknown"),
    ]


@pytest.mark.parametrize(
    ("confirm", "value", "holds"), [("kw", "kw", True), (None, "nothing", False), ("", "nothing", False), ("kw-1", "kw-1", False), ("KW", "KW", False)]
)  # fmt: skip
def test_removal_needs_the_cluster_name_as_confirmation(confirm: str | None, value: str, holds: bool) -> None:
    found = removal.check_removal_confirmed("kw", confirm)
    assert gate([found], "confirmed") == (value, "kw", holds) and "'kw'" in found.sentence


@pytest.mark.parametrize(
    ("tables", "value", "listed"),
    [
        ([], "0 tables", ""),
        (["bank.accounts"], "1 table", "(bank.accounts)"),
        (["a.a", "a.b", "a.c"], "3 tables", "(a.a, a.b, a.c)"),
        (["a.a", "a.b", "a.c", "a.d"], "4 tables", "(a.a, a.b, a.c …)"),
        (None, "unknown", ""),
    ],
)
def test_cluster_with_tables_is_protected_from_removal(tables: list[str] | None, value: str, listed: str) -> None:
    found = removal.check_deletion_protection(tables, is_enabled=True)
    assert gate([found], "protected") == (value, "no tables, or off", tables == [])
    assert listed in found.sentence and "deletion_protection" in found.sentence
    off = removal.check_deletion_protection(tables, is_enabled=False)
    assert gate([off], "protected") == ("off", "no tables, or off", True)


@pytest.mark.parametrize(
    ("is_live", "diagnosis", "value"),
    [(True, "none", "live: 3"), (True, "store", "unknown"), (False, "store", "dead")],
    ids=["pod-serves", "pod-has-just-stopped", "dead"],
)
def test_gate_node_dead_shows_whether_the_lost_node_is_live(is_live: bool, diagnosis: str, value: str) -> None:
    seen = live(nodes=[row(1, 0), row(2, 1), row(3, 2, is_live=is_live)])
    found = check_before_replacement(seen, deep(), Replacement("kw-2", before=(3,)), PodDiagnosis(diagnosis, "x"))
    assert gate(found, "node_dead") == (value, "dead", value == "dead")
    assert gate(found, "process_ended")[0] == diagnosis
