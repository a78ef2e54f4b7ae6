# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""What backups and restores learn about wrong values in time series."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import packing
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving.faults import LogCheck
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import Names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.observed import Observed
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.replica_check import (
    LoadedBackup,
    ReplicaCheck,
    describe_way_through_backup,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.replica_findings import (
    build_changed_entries,
    list_suspect_periods,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import Reason, TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import checked_starts
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.findings import (
    Fault,
    Finding,
    format_entry,
    join_numerous_findings,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.series_log import ALL_TABLES, Span
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.suspect_periods import (
    KEY,
    SuspectPeriod,
    format_ended_periods,
    list_periods,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery.suspect_replicas import (
    check_logs,
    read_suspect_periods,
)

from tests.support.cluster.factories import row
from tests.support.cluster.runs import KW, run_once
from tests.support.cluster.series_runs import (
    accept_values,
    read_status,
    repair,
    with_empty_replica,
    with_unnoticed_kill,
)
from tests.support.cluster.series_world import SeriesWorld

NAMES = Names(KW["name"], KW["namespace"])


@pytest.mark.parametrize("check", [False, True])
def test_backup_finds_a_suspect_node_that_no_check_has_seen(clock, check):
    world = with_unnoticed_kill(clock)
    logs = check_logs(world, NAMES, ModuleCall(check=check))
    assert ({period.node for period in logs.periods}, logs.warnings) == ({1}, ())
    assert ("findings-of-node-1" in world["ConfigMap/kw-journal"]["data"]) != check
    assert world.counted == 0


def test_backup_of_a_healthy_cluster_finds_and_writes_nothing(clock):
    world = SeriesWorld(clock)
    assert (check_logs(world, NAMES, ModuleCall()), world.writes) == (LogCheck([]), [])


def test_backup_names_the_pod_whose_log_it_cannot_read(clock):
    world = SeriesWorld(clock)
    world.series_logs[2].run_script = lambda _script: ""
    logs = check_logs(world, NAMES, ModuleCall())
    assert "could not read the log of kw-1 " in logs.warnings[0]
    assert logs.checked_time == 0


def read_checked_time(world):
    return checked_starts.read_checked_time(world["ConfigMap/kw-journal"]["data"])


@pytest.fixture
def world(clock, monkeypatch):
    """Return a cluster with time series and a backup schedule."""
    monkeypatch.setattr(packing, "build_archive", lambda name, max_pieces: [name.encode()])
    world = SeriesWorld(clock)
    run_once(world, options={"backup_schedule": "hourly", "backup_options": {"location": "s3://backups"}})
    return world


def test_check_tells_scheduled_backups_of_each_start_once(world):
    world.kill(1)
    assert read_checked_time(world) <= world.started_at[1]
    read_status(world)
    assert world.started_at[1] < read_checked_time(world) <= world.started_at[1] + 1
    world.writes.clear()
    read_status(world)
    assert world.writes == []


def test_start_stays_unchecked_while_a_log_cannot_be_read(world):
    read_status(world)
    checked_time = read_checked_time(world)
    world.kill(1)
    world.series_logs[1].run_script = lambda _script: ""
    assert check_logs(world, NAMES, ModuleCall()).checked_time == checked_time
    assert 0 < read_checked_time(world) == checked_time


@pytest.mark.parametrize("request_name", ["exec", "list"])
def test_backup_with_fewer_rights_warns_and_uses_the_stored_findings(clock, request_name):
    def forbid(*_arguments, **_options):
        raise KubeError(403, "Forbidden", "this request is forbidden")

    world = with_unnoticed_kill(clock)
    read_status(world)
    setattr(world, request_name, forbid)
    logs = check_logs(world, NAMES, ModuleCall())
    assert {period.node for period in logs.periods} == {1}
    assert "this request is forbidden" in logs.warnings[0]


def read_periods(world, call=None, **changes):
    cluster_id = Journal.from_configmap(world["ConfigMap/kw-journal"]).cluster_id
    return read_suspect_periods(
        world, {"name": NAMES.name, "namespace": NAMES.namespace, "id": cluster_id} | changes, call
    )


@pytest.mark.parametrize("end", [lambda world: repair(world, "kw-0"), accept_values], ids=["repair", "acceptance"])
def test_period_of_wrong_values_outlives_its_finding(clock, end):
    world = with_unnoticed_kill(clock)
    read_status(world)
    [found] = [period for period in read_periods(world) if not period.has_ended]
    clock.now += 100
    end(world)
    ended = max(read_periods(world), key=lambda period: period.until)
    assert (ended.table_id, ended.since) == (ALL_TABLES, found.since)
    assert ended.has_ended
    assert ended.until >= found.since + 99
    clock.now += 100
    assert read_status(world)["replica_check"]["answer"] == "equal"
    assert "findings-of-node-1" not in world["ConfigMap/kw-journal"]["data"]
    assert read_periods(world) == check_logs(world, NAMES, ModuleCall()).periods == [ended]


def test_acceptance_before_any_check_leaves_the_backups_since_the_fault_suspect(clock):
    world = with_unnoticed_kill(clock)
    fault = clock.time()
    clock.now += 100
    accept_values(world)
    assert read_status(world)["replica_check"]["answer"] == "equal"
    [period] = read_periods(world)
    assert period.since <= fault < fault + 100 <= period.until
    clock.now += 100
    read_status(world)
    assert read_periods(world) == [period]


def test_acceptance_of_an_earlier_time_clears_no_backup_from_before_the_check(clock):
    world = with_unnoticed_kill(clock)
    fault = clock.time()
    clock.now += 100
    read_status(world)
    world["ConfigMap/kw-journal"]["data"]["wrong-values-accepted-until"] = format_utc(fault + 10)
    assert read_status(world)["replica_check"]["answer"] == "equal"
    [period] = read_periods(world)
    assert period.until >= fault + 100


@pytest.mark.parametrize("check", [False, True])
@pytest.mark.parametrize("tables", [["meters"], []], ids=["kept", "dropped"])
def test_restore_finds_a_fault_that_no_check_has_seen(clock, tables, check):
    world = with_unnoticed_kill(clock)
    world.series = tables
    assert read_periods(world) == []
    assert {period.table_id for period in read_periods(world, ModuleCall(check=check))} == {ALL_TABLES}
    assert bool(read_periods(world)) != check
    world.writes.clear()
    read_periods(world, ModuleCall(check=check))
    assert world.writes == []


@pytest.mark.parametrize(("seconds_after_fault", "is_suspect"), [(-10, False), (10, True), (10**9, False)])
def test_status_asks_for_a_backup_if_the_newest_is_from_before_the_repair(clock, seconds_after_fault, is_suspect):
    world = with_unnoticed_kill(clock)
    backed_up = format_utc(clock.time() + seconds_after_fault)
    world.create(NAMES.build_manifest("Lease", NAMES.backup, spec={"acquireTime": backed_up}))
    clock.now += 100

    def list_kinds():
        return [finding["kind"] for finding in read_status(world)["findings"]]

    assert "backup_suspect" not in list_kinds()
    repair(world, "kw-0")
    assert ("backup_suspect" in list_kinds()) == is_suspect


def test_period_ends_by_the_clock_of_the_database():
    finding = Finding(2, Fault.RISKY_START, "plant.meters", Span(78), 100.0, "it was killed")
    journal = {"data": {"findings-of-node-2": format_entry([finding])}}
    observed = Observed(NAMES, None, {}, Journal(), nodes=(row(1, 0, seen_at=200.0),)).with_replaced_objects(
        ConfigMap={NAMES.journal: journal}
    )
    assert [(period.since, period.until) for period in list_suspect_periods(observed, [])] == [(100.0, 200.0)]


def test_restore_uses_the_stored_periods_if_the_check_of_logs_fails(clock, monkeypatch):
    def fail(*_arguments):
        raise TaskError("the database does not answer", Reason.SQL)

    world = with_unnoticed_kill(clock)
    read_status(world)
    monkeypatch.setattr(f"{check_logs.__module__}.check_logs", fail)
    assert {period.table_id for period in read_periods(world, ModuleCall())} == {ALL_TABLES}


def test_periods_of_another_cluster_with_the_same_name_do_not_count(clock):
    world = with_unnoticed_kill(clock)
    read_status(world)
    assert read_periods(world, id="another") == []


def test_missing_rows_leave_no_period(clock):
    world = with_empty_replica(clock)
    assert (read_status(world)["replica_check"]["answer"], read_periods(world)) == ("damaged", [])


def test_journal_keeps_the_last_periods_and_joins_those_that_overlap():
    periods = [SuspectPeriod(78, "plant.meters", 1, "it was killed", since, since + 5) for since in range(0, 3000, 10)]
    periods.append(replace(periods[-1], node=2, since=2992, until=4000))
    stored = list_periods({KEY: format_ended_periods(periods)}, 5000)
    expected = [*periods[100:299], replace(periods[299], until=4000)]
    assert stored == [period.for_all_tables() for period in expected]


@pytest.mark.parametrize("nodes", [1, 100])
def test_journal_forgets_none_of_thousands_of_suspect_tables(nodes):
    tables = range(100, 5100)
    findings = [
        Finding(table % nodes, Fault.BAD_COPY, f"plant.t{table}", Span(table), 100.0, "it got a copy")
        for table in tables
    ]
    entries = {}

    def check(now, found):
        observed = Observed(NAMES, None, {}, Journal(), nodes=(row(1, 0, seen_at=now),))
        observed = observed.with_replaced_objects(ConfigMap={NAMES.journal: {"data": entries}})
        changed = build_changed_entries(observed, join_numerous_findings(found))
        entries.update(changed)
        for key in [key for key, text in changed.items() if text is None]:
            del entries[key]
        return changed

    def is_each_table_suspect_at(moment):
        periods = [each for each in list_periods(entries, 900) if each.since <= moment <= each.until]
        return all(any(period.concerns(table) for period in periods) for table in tables[49::50])

    check(200.0, findings)
    assert check(300.0, findings) == {}
    assert is_each_table_suspect_at(350)
    check(400.0, [])
    assert [is_each_table_suspect_at(moment) for moment in (50, 150, 350, 450)] == [False, True, True, False]


def test_check_stores_one_finding_for_all_tables_if_a_node_has_too_many_bad_copies(clock):
    world = SeriesWorld(clock)
    copies = [
        Finding(1, Fault.BAD_COPY, "plant.meters", Span(78, first, first), 100.0, "it got a copy")
        for first in range(120)
    ]
    entries = world["ConfigMap/kw-journal"]["data"]
    entries["findings-of-node-1"] = format_entry(copies[:60])
    entries["findings-of-node-1-more"] = format_entry(copies[60:])
    [node] = read_status(world)["replica_check"]["nodes"]
    assert node["tables"] == ["all time series"]


def test_way_through_a_backup_ends_with_an_acceptance_if_a_node_was_killed():
    killed = Finding(1, Fault.RISKY_START, "plant.meters", Span(78), 100.0, "it was killed").for_all_tables()
    short = Finding(1, Fault.SHORT, "plant.meters", Span(78), 100.0, "it lacks rows")
    sentences = [
        describe_way_through_backup(ReplicaCheck(findings=(each,)), ["plant.meters"])[0] for each in (killed, short)
    ]
    assert ["accept the values" in sentence for sentence in sentences] == [True, False]


@pytest.mark.parametrize(
    ("tables", "names"),
    [
        (["copy.t0", "other.t0"], {"restore_tables": "plant.t0=copy.t0_restored"}),
        ([f"copy.t{number}" for number in range(100)], {"restore_databases": "plant=copy_restored"}),
    ],
)
def test_repair_after_a_restore_takes_the_same_backup_by_its_own_names(tables, names):
    short = Finding(1, Fault.SHORT, "copy.t0", Span(78), 100.0, "it lacks rows")
    loaded = LoadedBackup("plant-1a2b/first", {f"copy.t{number}": f"plant.t{number}" for number in range(100)})
    sentence, repair = describe_way_through_backup(ReplicaCheck(findings=(short,)), tables, loaded)
    assert ("the other tables from a complete backup" in sentence) == ("other.t0" in tables)
    assert repair.variables == {**names, "restore_cluster": "plant-1a2b", "restore_backup": "first"}


def test_finding_of_wrong_values_is_stored_beside_many_short_replicas():
    short = [
        Finding(2, Fault.SHORT, f"plant.t{table}", Span(table), 50.0, "it lacks rows") for table in range(100, 300)
    ]
    killed = Finding(2, Fault.RISKY_START, "plant.meters", Span(78), 100.0, "it was killed")
    [period] = list_periods({"findings-of-node-2": format_entry([*short, killed])}, 200)
    assert period.concerns(78)
