# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The status of a cluster as text, and its list of database nodes and volumes."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import status
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.result import range_state_of
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.status_lines import (
    format_data_kept_after_removal,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import manifests, names, volume_manifests
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import backups, store_identity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal, Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.modules import kaiwudb_cluster_info
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.factories import (
    ID,
    JOURNAL,
    NAMES,
    NEW,
    OLD,
    claim,
    deep,
    during,
    gone,
    live,
    observed,
    pod,
    ranges,
    row,
    silent,
    spec,
    statefulset,
    volume,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.fakes import Client, Clock
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.living_world import LivingWorld
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.runs import KW, context, go
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.world import World, stop_clocks


def lines_of(seen: Any, known: Any = None, drift: Any = (), **requested: Any) -> list[str]:
    ctx = context(Client(Clock()), seen, spec(**requested))
    return status.format_status_lines(ctx, status.build_node_entries(seen, {"w1": "a"}), known, drift)


def lines_with(word: str, seen: Any, **requested: Any) -> list[str]:
    """Return the lines of the status that begin with this word."""
    return [line for line in lines_of(seen, **requested) if line.split()[0] == word]


def test_commands_in_the_status_contain_nothing_that_json_escapes() -> None:
    """The Ansible module C(debug) prints the lines as JSON, so that users would copy the backslashes too."""
    lines = lines_of(live(), security="generated")
    assert any("PGPASSWORD=$(" in line for line in lines)
    assert not [line for line in lines if json.dumps(line, ensure_ascii=False) != f'"{line}"']


def test_commands_in_the_status_fit_ports_login_and_context_of_the_cluster() -> None:
    options = {"security": "generated", "sql_port": 5432, "http_port": 9090, "ui": "nodeport", "ui_node_port": 30080}
    seen = live(of=spec(**options), pods=[pod(0, ready=False), pod(1), pod(2)])
    for item in seen.pods.values():
        item["status"]["hostIP"] = "2001:db8::1"
    client = Client(Clock())
    client.context = "my lab"
    lines = [line.strip() for line in status.format_status_lines(context(client, seen, spec(**options)), [], None, [])]
    kubectl = "kubectl --context 'my lab' -n db"
    shell = f"{kubectl} exec -it kw-1 -- /kaiwudb/bin/kwbase sql --certs-dir=/kaiwudb/certs --host=localhost:5432"
    assert shell in lines and f"{kubectl} port-forward service/kw-public 5432 9090" in lines
    assert lines[-1].startswith("HTTP     https://[2001:db8::1]:30080/health (every Kubernetes node has this port; ")


@pytest.mark.parametrize("limits", [None, {}])
def test_figures_of_time_series_are_read_only_on_request(
    world: World, monkeypatch: pytest.MonkeyPatch, limits: Any
) -> None:
    asked: list[Any] = []
    monkeypatch.setattr(status.figures, "read_series_and_error_statistics", lambda *what: asked.append(what[2]) or status.figures.Figures())
    status.read_cluster_info(world, KW, ModuleCall(), limits)  # type: ignore[arg-type]
    assert asked == ([] if limits is None else [{}])


def test_status_shows_a_volume_that_is_being_deleted() -> None:
    going = volume(1, uid="claim-1")
    going["metadata"]["deletionTimestamp"] = "2026-11-24T10:00:00Z"
    (line,) = lines_with("volume", live(extra=[going]))
    assert line.startswith("  volume   PersistentVolume db.kw-1 ") and lines_with("volume", live()) == []


@pytest.mark.parametrize(
    ("replicas", "away", "spread"),
    [
        ((1, 2, 3), False, "whole"),
        ((1,), False, "spreading"),
        ((1, 2, 3), True, "under-replicated"),
        ((3,), True, "unavailable"),
    ],
)
def test_ranges_of_a_new_cluster_are_spreading_and_not_under_replicated(
    replicas: tuple[int, ...], away: bool, spread: str
) -> None:
    seen, known = live(nodes=[row(1, 0), row(2, 1), row(3, 2, is_live=not away)]), deep(ranges(replicas))
    assert range_state_of(known, seen) == spread
    assert ("spreading" in lines_of(seen, known)[0]) is (spread == "spreading")


def test_status_shows_nodes_operations_and_connection_commands() -> None:
    history = (Operation("upgrade", outcome="done", until="09:12", who="awx-job-1"),)
    working = replace(during("scale_in", "scale_in/kw-2", since="09:41"), history=history)
    rows = [
        row(1, 0, started_at="2026-11-23 09:00:01.123456+00:00"),
        row(2, 1, is_live=False),
        row(7, 2, is_decommissioning=True),
        gone(8),  # history: the engine lists it for ever
        gone(9, gossiped_replicas=3),
    ]
    seen = live(nodes=rows, journal=working, pods=[pod(0), pod(1, ready=False), pod(2)])
    lines = lines_of(seen, deep(ranges((1, 2, 7), 4)), ["settle"])
    ranges_lack = "ranges 4, 0 unavailable, 4 under-replicated"
    assert lines[0] == f"kw   KaiwuDB V3.2.1 · 1 of 3 nodes live · {ranges_lack} · insecure (!)"
    head, first, second, third, stray = (" ".join(line.split()) for line in lines[1:6])
    assert head == "pod node kubernetes node zone volume size build live replicas started"
    assert first == "kw-0 1 w1 a db.kw-0 10Gi V3.2.1 yes 20 2026-11-23 09:00:01+00:00"
    assert second == "kw-1 2 w2 - db.kw-1 10Gi V3.2.1 no 20 - not ready"
    assert third.endswith(" leaving") and stray.startswith("- 9 ")
    assert lines[6] == (
        "  last     upgrade done, 09:12, awx-job-1     running  scale_in at scale_in/kw-2 since 09:41, ann     drift  settle"
    )
    assert [line.strip() for line in lines[7:] if line.startswith("    ")] == [
        "kubectl -n db exec -it kw-0 -- /kaiwudb/bin/kwbase sql --insecure",
        "kubectl -n db get secret kw-app -o jsonpath='{.data.uri}' | base64 --decode",
        "kubectl -n db port-forward service/kw-public 26257 8080",
        "psql -h localhost -p 26257 -U root defaultdb",
        "jdbc:postgresql://localhost:26257/defaultdb?user=root&sslmode=disable",
    ]
    assert lines[-1].startswith("  HTTP     http://localhost:8080/health ")


@pytest.mark.parametrize(
    ("last", "change"),
    [
        ({"name": "upgrade", "was": {"image": OLD, "replicas": 3}, "image": NEW, "replicas": 3, "took": 41.0}, "upgrade 3.2.1 → 3.2.2 done, 41 s, "),
        ({"name": "scale_in", "was": {"image": OLD, "replicas": 5}, "image": OLD, "replicas": 3, "took": 192}, "scale_in 5 → 3 done, 3 min 12 s, "),
        ({"name": "scale_out", "was": {"replicas": 3}, "replicas": 5}, "scale_out 3 → 5 done, "),
        ({"name": "upgrade", "was": {"image": "a/kwdb:1"}, "image": "b/kwdb:1"}, "upgrade a/kwdb:1 → b/kwdb:1 done, "),
        ({"name": "upgrade", "was": {"image": "a@sha256:1"}, "image": "a:2"}, "upgrade a@sha256:1 → a:2 done, "),
        ({"name": "upgrade", "was": {"image": OLD}, "image": OLD}, "upgrade done, "),
        ({"name": "reconfigure", "was": {"image": OLD, "replicas": 3}, "image": OLD, "replicas": 3}, "reconfigure done, "),
        ({"name": "upgrade", "was": "x", "image": NEW, "took": "x"}, "upgrade done, "),
        ({"name": "upgrade", "was": {"image": None}, "image": NEW}, "upgrade done, "),
    ],
)  # fmt: skip
def test_status_shows_change_and_duration_of_the_last_operation(last: dict[str, Any], change: str) -> None:
    ended = Operation.read({**last, "outcome": "done", "until": "2026-11-23T09:12:00Z", "who": "ann"})
    lines = lines_with("last", live(journal=replace(JOURNAL, history=(ended,))))
    assert lines == [f"  last     {change}2026-11-23T09:12:00Z, ann     running  nothing     drift  none"]


def test_sql_command_in_the_status_uses_the_first_ready_pod() -> None:
    for ready, shown in ((1, "kw-1"), (None, "kw-0")):
        seen = live(pods=[pod(ordinal, ready=ordinal == ready) for ordinal in range(3)])
        assert any(f"exec -it {shown} --" in line for line in lines_of(seen))


def test_status_distinguishes_silent_from_uninitialized_clusters() -> None:
    assert " · no node answers: cannot dial server · " in lines_of(silent(live()))[0]
    fresh = silent(live(pods=[pod(number, ready=False) for number in range(3)], journal=Journal()))
    assert lines_of(fresh)[0] == f"kw   KaiwuDB {OLD} · not initialised · insecure (!)"
    assert lines_with("last", live()) == ["  last     nothing     running  nothing     drift  none"]


def test_status_shows_a_pause_and_a_version_that_is_not_finalized() -> None:
    marked = statefulset(spec())
    marked["metadata"]["annotations"]["kaiwudb.kubernetes/paused"] = "09:00 by ann"
    held = replace(JOURNAL, unfinalized={"version": "20.1-3", "image": OLD, "since": "08:00", "who": "ann"})
    seen = live(sts=marked, journal=held)
    (paused,), (version,) = lines_with("paused", seen), lines_with("version", seen)
    assert "09:00 by ann" in paused and "kaiwudb_pause=false" in paused
    assert "20.1-3 since 08:00" in version and OLD in version
    assert lines_with("paused", live()) == lines_with("version", live()) == []
    (rising,) = lines_with("version", live(journal=replace(JOURNAL, unfinalized={**held.unfinalized, "set": False})))
    assert "20.1-3" in rising and OLD not in rising


def test_status_of_a_lost_store_names_the_playbook_to_run() -> None:
    lost = live(nodes=[row(1, 0), row(2, 1, is_live=False), row(3, 2), row(4, 1)])
    (line,) = lines_with("lost", lost)
    assert line.endswith("node 2, run playbook replace_node with kaiwudb_node=kw-1") and lines_with("lost", live()) == []


def test_status_omits_a_dead_node_without_ranges() -> None:
    """The database never updates the replica count that the node reported last."""
    seen = live(nodes=[row(1, 0), row(3, 2), row(4, 1), gone(2, gossiped_replicas=28)])
    assert [node["id"] for node in status.build_node_entries(seen, {}, deep(ranges((1, 3, 4))))] == [1, 4, 3]
    assert [node["id"] for node in status.build_node_entries(seen, {}, deep(ranges((1, 2, 4))))] == [1, 4, 3, 2]


def test_status_shows_dynamically_provisioned_volumes() -> None:
    made = claim(0)
    made["spec"]["volumeName"], made["status"] = "pvc-1", {"capacity": {"storage": "20Gi"}}
    seen = live(of=spec(storage="dynamic"), extra=[made], without=["PersistentVolume/db.kw-0"])
    assert [(node["volume"], node["size"]) for node in status.build_node_entries(seen, {})][0] == ("pvc-1", "20Gi")


def test_status_shows_an_operation_without_a_run_as_interrupted() -> None:
    ctx = context(Client(Clock()), live(journal=during("upgrade", "prepull", since="09:41")))
    lines = status.format_status_lines(ctx, [], None, [], has_active_run=False)
    (line,) = (item for item in lines if item.startswith("  last"))
    assert "interrupted: upgrade at prepull since 09:41, ann" in line


@pytest.mark.parametrize(
    ("hours", "due", "shown"), [(2, None, "2 h old{}"), (2, 1, "2 h old{}"), (26, -1, "26 h old{}; A NEW ONE IS 60 min OVERDUE")]
)  # fmt: skip
def test_status_shows_the_newest_backup_and_whether_the_next_is_overdue(
    hours: int, due: int | None, shown: str
) -> None:
    """C(hours) is the age of the backup. The next one is due in C(due) hours."""
    ctx = context(Client(Clock()))
    now = ctx.observed.at.timestamp()
    lease = manifests.build_backup_lease(
        NAMES, now - hours * 3600, None if due is None else now + due * 3600, "s3://backups"
    )
    lines = status.format_status_lines(ctx, [], None, [], backup=backups.build_backup_state(lease, None, (), now))
    assert f"  backup   the newest is {shown.format(', in s3://backups')}" in lines


def test_status_of_a_removed_cluster_names_its_kept_volumes() -> None:
    assert format_data_kept_after_removal(observed()) == []
    (line,) = format_data_kept_after_removal(observed(volume(0), volume(1)))
    assert "db.kw-0, db.kw-1" in line
    client = Client(Clock())
    client.put({"kind": "PersistentVolume", **volume(0)})
    lines = status.read_cluster_info(client, KW, ModuleCall())["status"]
    assert len(lines) == 2 and "removed" in lines[0] and "db.kw-0" in lines[1]


def test_status_shows_the_http_address() -> None:
    seen = live(of=spec(ui="nodeport", ui_node_port=30080))
    assert "http://NODE:30080/health " in lines_with("HTTP", seen)[0]
    assert "http://NODE:30080 " in lines_with("HTTP", seen, engine="bini")[0]  # it has an Admin UI
    for address, host in (("172.18.0.3", "172.18.0.3"), ("fd00::3", "[fd00::3]")):
        for each in seen.pods.values():
            each["status"]["hostIP"] = address
        assert f"http://{host}:30080/health" in lines_with("HTTP", seen)[0]


def test_node_list_includes_nodes_without_pod_and_missing_pods() -> None:
    rows = [row(1, 0), row(2, 1), row(3, 2), gone(7), gone(8, gossiped_replicas=1)]
    first, *_rest, stray = status.build_node_entries(live(nodes=rows), {"w1": "a"})
    assert first == {
        "pod": "kw-0", "ordinal": 0, "id": 1, "kubernetes_node": "w1", "zone": "a", "ready": True, "volume": "db.kw-0", "size": "10Gi", "image": OLD,
        "address": "kw-0.kw.db.svc.cluster.local:26257", "build": "V3.2.1", "live": True, "available": True, "replicas": 20, "decommissioning": False,
        "draining": False, "started_at": None, "locality": None, "waits_for": None, "restarts": 0, "trouble": None,
    }  # fmt: skip
    assert (stray["pod"], stray["id"], stray["decommissioning"]) == (None, 8, True)
    missing = status.build_node_entries(live(pods=[pod(0), pod(1, image=NEW)]), {})
    assert [(item["pod"], item["image"], item["ready"]) for item in missing] == [
        ("kw-0", OLD, True),
        ("kw-1", NEW, True),
        ("kw-2", None, False),
    ]


def test_status_returns_volumes_as_documented() -> None:
    """The documented sample is compared with a volume that has the annotations of a run."""
    documented = yaml.safe_load(kaiwudb_cluster_info.RETURN)["volumes"]
    (sample,) = documented["sample"]
    of = spec(name="orders", namespace="orders", storage_size="500Gi")
    noted = store_identity.StoreIdentity(ID, 4, 4, 3, "orders/orders", "2026-11-23T09:00:00Z")
    made = volume_manifests.build_local_volume(of, 3, "w4")
    made["metadata"]["annotations"] = {names.STORE_IDENTITY: noted.to_json(), names.RETIRED: sample["retired"]}
    made["status"] = {"phase": "Released"}
    returned = status._build_volume_entry(made)
    assert returned == sample and list(returned) == list(documented["contains"])
    assert list(returned["fingerprint"]) == list(documented["contains"]["fingerprint"]["contains"])


def test_status_compares_options_only_if_some_are_given(monkeypatch: pytest.MonkeyPatch) -> None:
    """A user who gives only the cluster's name does not mean that the inventory lacks all other options."""
    world = LivingWorld(stop_clocks(monkeypatch))
    go(world, asked={"cache": "1GiB"})
    plans = [
        status.read_cluster_info(world, {**KW, **requested}, ModuleCall())["plan"]  # type: ignore[arg-type]
        for requested in ({}, {"replicas": 3})
    ]
    assert [[item["option"] for item in plan["kept"]] for plan in plans] == [[], ["cache"]]


def test_status_returns_the_options_and_the_held_version_that_are_in_force(world: World) -> None:
    """The inventory has another option, and somebody has released the version without the journal."""
    journal = replace(world.journal, unfinalized={"version": "20.1-3", "image": OLD})
    world._put(manifests.build_journal_configmap(NAMES, journal.to_configmap_data()))
    found = status.read_cluster_info(world, {**KW, "cache": ".1"}, ModuleCall())  # type: ignore[arg-type]
    assert "reconfigure/kw-0" in found["drift"] and found["cluster"]["options"].get("cache") != ".1"
    assert found["journal"]["unfinalized"]["set"] is False


def test_status_of_a_missing_cluster_needs_no_right_to_list_volumes() -> None:
    client = Client(Clock())
    client.fail["list", "PersistentVolume"] = KubeError(403, "Forbidden", "no")
    assert status.read_cluster_info(client, KW, "ann")["exists"] is False  # type: ignore[arg-type]
