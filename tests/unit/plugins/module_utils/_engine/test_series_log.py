# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The scripts that read the log of the time series engine, run by a real shell, and the parsers of their output."""

import itertools

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import series_log
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.series_log import Span

from tests.support.cluster.series_logs import SeriesLog

START = 1_798_934_400  # 2027-01-03, a day that the log pads with a space


@pytest.fixture
def log():
    return SeriesLog(itertools.count(START).__next__).starts()


def read(log):
    return series_log.parse_events(log.run_script(series_log.build_events_script(20)))


def list_risky_tables(log):
    return [event.span.table_id for event in read(log).risky_starts]


def test_start_after_a_range_has_left_is_risky(log):
    log.checkpoints().gives_up().gives_up(table=80).starts()
    assert list_risky_tables(log) == [78, 80]
    assert read(log).risky_starts[0].at == START + 6


def test_checkpoint_ends_the_risk(log):
    assert read(log.gives_up()).needs_checkpoint
    assert not read(log.checkpoints()).needs_checkpoint
    assert list_risky_tables(log.starts()) == []


def test_checkpoint_covers_only_what_came_before_its_start(log):
    assert list_risky_tables(log.begins_checkpoint().gives_up().ends_checkpoint().starts()) == [78]


def test_checkpoint_that_has_not_ended_covers_nothing(log):
    assert list_risky_tables(log.gives_up().begins_checkpoint().starts()) == [78]


def test_failed_checkpoint_covers_nothing(log):
    log.gives_up().begins_checkpoint().add("ts_engine.cpp:1300", "Failed to flush metric file.", "E").ends_checkpoint()
    assert list_risky_tables(log.starts()) == [78]


def test_receiver_that_is_killed_is_no_risk(log):
    assert list_risky_tables(log.receives().starts()) == []


def test_start_of_a_release_without_the_fault_is_no_risk(log):
    assert list_risky_tables(log.gives_up().starts("3.2.1", tables_with_deleted_devices=[78])) == []


def test_replay_of_deleted_devices_is_reported_once_for_each_table(log):
    assert list_risky_tables(log.starts(tables_with_deleted_devices=[78, 78, 80])) == [78, 80]


def test_device_that_a_query_does_not_find_is_no_risk(log):
    assert list_risky_tables(log.add("ts_vgroup.cpp:1856", "getEntityIdByPTag failed, table id[78]")) == []


def test_failed_write_names_its_range(log):
    [event] = read(log.receives().receives("400 ~ 799", fails=True)).failed_writes
    assert (event.text, event.span) == ("WriteBatchData failed", Span(78, 400, 799))


def test_lines_that_a_full_disk_has_cut_are_skipped(log):
    log.lines += ["I2701 3 01:3", "\0\0\0 DeleteTotalRange begin\n"]
    assert len(read(log.receives(fails=True)).failed_writes) == 1


def test_missing_log_is_unknown_and_not_clean():
    assert read(SeriesLog(float)) is None


def test_transfers_are_listed_from_a_moment_on(log):
    log.sends().sends("400 ~ 799").receives("800 ~ 1199")
    transfers = series_log.parse_transfers(log.run_script(series_log.build_transfers_script(20, START + 3)))
    assert [(item.span.first, item.is_sent) for item in transfers] == [(400, True), (800, False)]


@pytest.mark.parametrize(("pause", "is_frequent"), [(5, True), (60, False)])
def test_interval_in_force_is_the_pause_before_the_last_checkpoint(pause, is_frequent):
    log = SeriesLog(itertools.count(START, pause).__next__).checkpoints().checkpoints()
    assert series_log.has_frequent_checkpoints(log.run_script(series_log.READ_LAST_CHECKPOINTS)) == is_frequent


@pytest.mark.parametrize(
    ("release", "may_mix"), [((3, 2, 1), False), ((3, 2, 2), True), ((3, 3, 0), True), (None, True)]
)
def test_only_old_releases_are_known_to_keep_devices_apart(release, may_mix):
    assert series_log.may_mix_devices(release) == may_mix


@pytest.mark.parametrize(
    ("write_lines", "expected"),
    [
        (lambda log: log.starts(), (1, 0)),
        (lambda log: log.checkpoints(), (1, 1)),
        (lambda log: log.checkpoints().begins_checkpoint(), (3, 1)),
        (lambda log: log.begins_checkpoint().add("ts_engine.cpp:1", "Failed to flush", "E").ends_checkpoint(), (1, 0)),
    ],
)
def test_only_a_successful_checkpoint_covers_the_time_before_it(write_lines, expected):
    log = write_lines(SeriesLog(itertools.count(1).__next__))
    assert series_log.parse_checkpoints(log.run_script(series_log.READ_CHECKPOINTS)) == expected
