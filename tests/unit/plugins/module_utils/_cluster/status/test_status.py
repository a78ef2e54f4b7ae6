# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The status of one cluster as text and data: headline, nodes, volumes, operations, commands to connect, and
options that the inventory lacks.
"""

import json
import re
from dataclasses import replace
from datetime import date
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.lock import build_lock_lease
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.result import classify_replication_state
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import manifests, names, volume_manifests
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import backups, store_identity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal, Operation
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status import observed_findings, status
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status import status_lines as status_text
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.figures import Figures
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_lease_time
from ansible_collections.kaiwudb.kubernetes.plugins.modules import kaiwudb_cluster_info

from tests.support.cluster.factories import (
    ID,
    JOURNAL,
    NAMES,
    NEW,
    OLD,
    claim,
    engine_health,
    journal_during,
    live,
    observed,
    pod,
    ranges,
    removed_row,
    row,
    spec,
    statefulset,
    volume,
    without_engine,
)
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import KW, context, run_once
from tests.support.cluster.statuses import build_status
from tests.support.cluster.volume_factories import with_metadata


def status_lines(cluster, health=None, drift=(), **requested):
    ctx = context(Client(Clock()), cluster, spec(**requested))
    return build_status(ctx, health, drift)["status"]


def lines_beginning_with(word, cluster, **requested):
    return [line for line in status_lines(cluster, **requested) if line.split()[0] == word]


def read_info(client, **requested):
    return status.read_cluster_info(client, KW | requested, ModuleCall())


def test_commands_in_the_status_contain_nothing_that_json_escapes():
    """The Ansible module `debug` prints the lines as JSON, so that users would copy the backslashes too."""
    lines = status_lines(live(), security="generated")
    assert any("PGPASSWORD=$(" in line for line in lines)
    assert not [line for line in lines if json.dumps(line, ensure_ascii=False) != f'"{line}"']


def test_commands_in_the_status_fit_ports_login_and_context_of_the_cluster():
    options = {"security": "generated", "sql_port": 5432, "http_port": 9090, "ui": "nodeport", "ui_node_port": 30080}
    cluster = live(options=spec(**options), pods=[pod(0, ready=False), pod(1), pod(2)])
    for item in cluster.pods.values():
        item["status"]["hostIP"] = "2001:db8::1"
    client = Client(Clock())
    client.context = "my lab"
    ctx = context(client, cluster, spec(**options))
    lines = [line.strip() for line in build_status(ctx)["status"]]
    kubectl = "kubectl --context 'my lab' -n db"
    shell = f"{kubectl} exec -it kw-1 -- /kaiwudb/bin/kwbase sql --certs-dir=/kaiwudb/certs --host=localhost:5432"
    assert shell in lines and f"{kubectl} port-forward service/kw-public 5432 9090" in lines
    assert lines[-1].startswith("HTTP     https://[2001:db8::1]:30080/health (every Kubernetes node ")


@pytest.mark.parametrize(("limits", "requests"), [(None, []), ({}, [{}])])
def test_status_reads_statistics_of_time_series_only_if_requested(world, monkeypatch, limits, requests):
    monkeypatch.setattr(status.figures, "read_series_and_error_statistics", read := Mock(return_value=Figures()))
    status.read_cluster_info(world, KW, ModuleCall(), limits)
    assert [call.args[2] for call in read.call_args_list] == requests


@pytest.mark.parametrize(
    ("replicas", "is_node_3_live", "state"),
    [((1, 2, 3), True, "whole"), ((1,), True, "spreading"), ((1, 2, 3), False, "under-replicated"), ((3,), False, "unavailable")],
)  # fmt: skip
def test_status_shows_missing_replicas_as_spreading_only_if_all_nodes_are_live(replicas, is_node_3_live, state):
    cluster = live(nodes=[row(1, 0), row(2, 1), row(3, 2, is_live=is_node_3_live)])
    health = engine_health(ranges(replicas))
    assert classify_replication_state(health, cluster) == state
    assert ("spreading" in status_lines(cluster, health)[0]) is (state == "spreading")


def test_status_shows_nodes_operations_and_connection_commands():
    history = (Operation("upgrade", outcome="done", until="09:12", who="awx-job-1"),)
    working = replace(journal_during("scale_in", "scale_in/kw-2", since="09:41"), history=history)
    rows = [
        row(1, 0, started_at="2026-11-23 09:00:01.123456+00:00"),
        row(2, 1, is_live=False),
        row(7, 2, is_decommissioning=True),
        removed_row(8),  # history: the engine lists it for ever
        removed_row(9, gossiped_replicas=3),
    ]
    cluster = live(nodes=rows, journal=working, pods=[pod(0), pod(1, ready=False), pod(2)])
    lines = status_lines(cluster, engine_health(ranges((1, 7, 9), 4)), ["settle"])
    ranges_lack = "ranges 4, 0 unavailable, 4 under-replicated"
    assert lines[0] == f"kw   KaiwuDB V3.2.1 · 1 of 3 nodes live, plus 1 leaving · {ranges_lack} · insecure (!)"
    head, first, second, third, podless = (" ".join(line.split()) for line in lines[1:6])
    assert head == "pod id kubernetes node zone volume size build live replicas started"
    assert first == "kw-0 1 w1 a db.kw-0 10Gi V3.2.1 yes 20 2026-11-23 09:00:01+00:00"
    assert second == "kw-1 2 w2 - db.kw-1 10Gi V3.2.1 no 20 - not ready"
    assert third.endswith(" leaving") and podless.startswith("- 9 ")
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
def test_status_shows_change_and_duration_of_the_last_operation(last, change):
    ended = Operation.from_dict({**last, "outcome": "done", "until": "2026-11-23T09:12:00Z", "who": "ann"})
    lines = lines_beginning_with("last", live(journal=replace(JOURNAL, history=(ended,))))
    assert lines == [f"  last     {change}2026-11-23T09:12:00Z, ann     running  nothing     drift  none"]


def test_sql_command_in_the_status_uses_the_first_pod_if_none_is_ready():
    cluster = live(pods=[pod(ordinal, ready=False) for ordinal in range(3)])
    assert any("exec -it kw-0 --" in line for line in status_lines(cluster))


@pytest.mark.parametrize(("days", "validity"), [(0, "for 0 days"), (-1, "expired 1 day ago (!)")])
def test_status_shows_certificates_as_expired_only_after_their_last_day(days, validity):
    assert status_text._format_security("generated", days) == f"generated certificates {validity}"


HELD = {"version": "20.1-3", "image": OLD, "since": "08:00", "who": "ann"}
PAUSED = with_metadata(statefulset(spec()), annotations={"kaiwudb.kubernetes/paused": "09:00 by ann"})
DELETED_VOLUME = with_metadata(volume(1, uid="claim-1"), deletionTimestamp="2026-11-24T10:00:00Z")


@pytest.mark.parametrize(
    ("word", "cluster", "pattern"),
    [
        ("majority", without_engine(live(pods=[pod(0)])), r"2 of 3 .*\(kw-1, kw-2\)"),
        ("paused", live(sts=PAUSED), "09:00 by ann.*kaiwudb_pause=false"),
        ("version", live(journal=replace(JOURNAL, unfinalized=HELD)), f"20.1-3 since 08:00.*{OLD}"),
        ("version", live(journal=replace(JOURNAL, unfinalized=HELD | {"set": False})), f"^(?!.*{OLD}).*20.1-3"),
        ("window", live(journal=replace(JOURNAL, window={"node": "w2"})), "w2"),
        ("replace", live(journal=replace(JOURNAL, replacing={"kw-1": {"who": "ann"}})), "kw-1"),
        ("copies", live(nodes=[row(1, 0, start_mode="start-single-replica")]), "3 nodes"),
        ("lost", live(nodes=[row(1, 0), row(2, 1, is_live=False), row(4, 1)]), "node 2, .*replace_node .*_node=kw-1$"),
        ("volume", live(extra=[DELETED_VOLUME]), "^  volume   PersistentVolume db.kw-1 "),
    ],
)
def test_status_has_a_line_about_a_problem_or_unfinished_change_only_if_it_applies(word, cluster, pattern):
    [line] = lines_beginning_with(word, cluster)
    assert re.search(pattern, line)
    assert lines_beginning_with(word, live()) == []


def test_headline_tells_a_cluster_that_does_not_answer_from_one_that_is_not_initialized():
    assert " · no node answers: cannot dial server · " in status_lines(without_engine(live()))[0]
    fresh = without_engine(live(pods=[pod(number, ready=False) for number in range(3)], journal=Journal()))
    assert status_lines(fresh)[0] == f"kw   KaiwuDB {OLD} · not initialised · insecure (!)"
    assert lines_beginning_with("last", live()) == ["  last     nothing     running  nothing     drift  none"]


@pytest.mark.parametrize(
    ("podless", "replicas", "listed"),
    [
        (row(2, is_live=False), (1, 3, 4), [2]),
        (row(2, is_decommissioning=True), (1, 2, 4), [2]),
        pytest.param(row(2, is_decommissioning=True), (1, 3, 4), [], id="seconds after a scale-in"),
        (removed_row(2, gossiped_replicas=28), (1, 2, 4), [2]),
        (removed_row(2, gossiped_replicas=28), (1, 3, 4), []),
    ],
)
def test_node_without_a_pod_is_listed_until_it_is_leaving_and_has_no_ranges(podless, replicas, listed):
    """The database never updates the replica count that a dead node reported last."""
    cluster = live(nodes=[row(1, 0), row(3, 2), row(4, 1), podless])
    entries = status.build_node_entries(cluster, {}, engine_health(ranges(replicas)))
    assert [node["id"] for node in entries] == [1, 4, 3, *listed]


def test_status_shows_dynamically_provisioned_volumes():
    made = claim(0)
    made["spec"]["volumeName"], made["status"] = "pvc-1", {"capacity": {"storage": "20Gi"}}
    cluster = live(options=spec(storage="dynamic"), extra=[made], without=["PersistentVolume/db.kw-0"])
    assert [(node["volume"], node["size"]) for node in status.build_node_entries(cluster, {})][0] == ("pvc-1", "20Gi")


@pytest.mark.parametrize(
    ("step", "holder", "interrupted"), [("", "", False), ("prepull", "ann/1", False), ("prepull", "", True)]
)
def test_status_shows_an_operation_as_interrupted_if_no_run_holds_the_lock(world, step, holder, interrupted):
    journal = journal_during("upgrade", step, since="09:41") if step else JOURNAL
    world.put(manifests.build_journal_configmap(NAMES, journal.to_configmap_data()))
    world.put(build_lock_lease(NAMES, holder, format_lease_time(), 20))
    info = read_info(world)
    assert info["journal"]["interrupted"] is interrupted and info["msg"] == info["status"][0]
    assert ("interrupted: upgrade at prepull since 09:41, ann" in str(info["status"])) is interrupted


def test_status_of_a_paused_cluster_lists_the_steps_that_wait_for_the_end_of_the_pause(world):
    world["StatefulSet/kw"]["metadata"]["annotations"][names.PAUSED] = "09:00 by ann"
    info = read_info(world, cache=".1")
    assert info["cluster"]["paused"] == "09:00 by ann" and "reconfigure/kw-0" in info["drift"]


@pytest.mark.parametrize(("replicas", "overdue"), [(3, 60), (0, 0)])
def test_status_text_of_a_stopped_cluster_says_since_when_and_omits_the_overdue_warning(replicas, overdue):
    stateful_set = statefulset(spec(), replicas=replicas)
    stateful_set["metadata"]["annotations"][names.STOPPED] = '{"since": "09:00", "who": "ann"}'
    ctx, backup = context(Client(Clock()), live(sts=stateful_set)), backups.BackupState(overdue=60)
    info = status.build_cluster_info(
        ctx, None, {}, status.NO_PLAN, backup, has_active_run=True, database_figures=Figures()
    )
    assert info["backup"]["overdue"] == overdue
    assert ("stopped since 09:00 by ann" in info["msg"]) is ("OVERDUE" not in str(info["status"])) is (replicas == 0)


@pytest.mark.parametrize(
    ("changes", "source"),
    [
        ({"ready": True, "restarts": 2}, ""),
        ({"restarts": 1}, "log"),
        ({"waiting": ("ImagePullBackOff", "no such image"), "restarts": 1}, ""),
        ({"phase": "Pending", "waiting": ("ContainerCreating", "")}, "events"),
        ({}, ""),
    ],
)
def test_status_reads_the_log_of_a_crashed_pod_and_the_events_of_one_that_never_started(changes, source):
    client, troubled = Client(Clock()), pod(0, **{"ready": False, **changes})
    client.log_text[True], client.event_list = "ERROR: log", [{"reason": "FailedMount", "message": "events"}]
    ctx = context(client, live(pods=[troubled]))
    problem = status._read_pod_start_problems(ctx, status._read_crash_logs(ctx))["kw-0"]
    assert problem.rpartition(" ")[2] == source


@pytest.mark.parametrize(("phases", "day"), [("replace distrust", "2027-01-01"), ("trust replace", "2027-01-08")])
def test_status_names_a_later_day_for_the_new_ca_if_pods_do_not_trust_it_yet(monkeypatch, phases, day):
    steps = [SimpleNamespace(subject=phase, operation="finalize") for phase in phases.split()]
    monkeypatch.setattr(observed_findings, "plan_certificates", lambda *_state: steps)
    monkeypatch.setattr(
        observed_findings,
        "calculate_time_of_automatic_ca_switch",
        lambda _observed, is_new_ca_trusted: date(2027, 1, 1 if is_new_ca_trusted else 8),
    )
    [line] = lines_beginning_with("CA", live(), security="generated")
    assert day in line and not lines_beginning_with("CA", live())


def test_status_of_a_removed_cluster_names_its_kept_volumes():
    assert status_text.format_data_kept_after_removal(observed()) == []
    (line,) = status_text.format_data_kept_after_removal(observed(volume(0), volume(1)))
    assert "db.kw-0, db.kw-1" in line and NAMES.users not in line
    lines = read_info(Client(Clock(), volume(0)))["status"]
    assert len(lines) == 2 and "removed" in lines[0] and "db.kw-0" in lines[1]


def test_status_shows_the_http_address():
    cluster = live(options=spec(ui="nodeport", ui_node_port=30080))
    assert "http://NODE:30080/health " in lines_beginning_with("HTTP", cluster)[0]
    assert "http://NODE:30080 " in lines_beginning_with("HTTP", cluster, engine="bini")[0]  # it has an Admin UI
    for each in cluster.pods.values():
        each["status"]["hostIP"] = "172.18.0.3"
    assert "http://172.18.0.3:30080/health" in lines_beginning_with("HTTP", cluster)[0]


def test_node_list_includes_nodes_without_pod_and_missing_pods():
    rows = [row(1, 0), row(2, 1), row(3, 2), removed_row(7), removed_row(8, gossiped_replicas=1)]
    first, *_rest, podless = status.build_node_entries(live(nodes=rows), {"w1": "a"})
    assert first == {
        "pod": "kw-0", "ordinal": 0, "id": 1, "kubernetes_node": "w1", "zone": "a", "ready": True, "volume": "db.kw-0", "size": "10Gi", "image": OLD,
        "address": "kw-0.kw.db.svc.cluster.local:26257", "build": "V3.2.1", "live": True, "available": True, "replicas": 20, "decommissioning": False,
        "draining": False, "started_at": None, "locality": None, "waits_for": None, "restarts": 0, "trouble": None,
    }  # fmt: skip
    assert (podless["pod"], podless["id"], podless["ready"], podless["decommissioning"]) == (None, 8, False, True)
    missing = status.build_node_entries(live(pods=[pod(0), pod(1, image=NEW)]), {})
    pods = [(item["pod"], item["image"], item["ready"], item["restarts"]) for item in missing]
    assert pods == [("kw-0", OLD, True, 0), ("kw-1", NEW, True, 0), ("kw-2", None, False, 0)]


def test_status_returns_volumes_as_documented():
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


def test_status_lists_options_missing_from_the_inventory_unless_only_the_name_is_given(clock):
    """A user who gives only the cluster's name does not mean that the inventory lacks all other options."""
    world = LivingWorld(clock)
    run_once(world, options={"cache": "1GiB"})
    results = [read_info(world), read_info(world, replicas=3)]
    assert [[item["option"] for item in result["plan"]["kept"]] for result in results] == [[], ["cache"]]
    assert ["1GiB" in str(result["status"]) for result in results] == [False, True]


def test_status_returns_options_and_held_version_of_the_live_cluster_and_not_of_the_inventory(world):
    """The inventory has another option, and somebody has released the version without the journal."""
    journal = replace(world.journal, unfinalized={"version": "20.1-3", "image": OLD})
    world.put(manifests.build_journal_configmap(NAMES, journal.to_configmap_data()))
    found = read_info(world, cache=".1")
    assert "reconfigure/kw-0" in found["drift"] and found["cluster"]["options"].get("cache") != ".1"
    assert found["journal"]["unfinalized"]["set"] is False


def test_status_of_a_missing_cluster_needs_no_right_to_list_volumes():
    client = Client(Clock())
    client.forbid("list", "PersistentVolume")
    assert read_info(client)["exists"] is False


def test_dead_decommissioning_node_is_counted_in_the_status():
    rows = [row(1, 0), row(2, 1), row(3, 2), row(4, 3, is_live=False, is_available=False, is_decommissioning=True)]
    assert " 3 of 4 nodes live " in status_lines(live(4, nodes=rows), engine_health())[0]


def test_headline_names_live_nodes_that_are_leaving():
    rows = [row(1, 0), row(2, 1), row(3, 2), row(4, 3, is_decommissioning=True)]
    assert " 3 of 4 nodes live, plus 1 leaving " in status_lines(live(4, nodes=rows), engine_health())[0]
