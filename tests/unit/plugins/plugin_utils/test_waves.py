# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A rollout in waves: variables, freeze windows, waves and its table."""

from datetime import date, datetime, timezone

import pytest
from ansible.utils.helpers import pct_to_int
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils import waves
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.freeze import find_freeze_end


def utc(text):
    return datetime.fromisoformat(text).replace(tzinfo=timezone.utc)


# ---- freeze windows (2026-12-24 is a Thursday)

CHRISTMAS = {"from": "2026-12-24", "to": "2026-12-25"}


@pytest.mark.parametrize(
    ("windows", "now", "until"),
    [
        ([], "2026-12-24T12:00", None),
        ("", "2026-12-24T12:00", None),
        ([CHRISTMAS], "2026-12-23T23:59", None),
        ([CHRISTMAS], "2026-12-24T00:00", "2026-12-26T00:00"),
        ([CHRISTMAS], "2026-12-26T00:00", None),
        ([{"from": date(2026, 12, 24), "to": datetime(2026, 12, 24, 18)}], "2026-12-24T12:00", "2026-12-24T18:00"),
        ([{"from": "2026-12-24T12:00+02:00", "to": "2026-12-24T20:00Z"}], "2026-12-24T10:00", "2026-12-24T20:00"),
        ([CHRISTMAS, {"days": ["sat", "sun"]}], "2026-12-24T12:00", "2026-12-28T00:00"),
        ([{"hours": "08:00-18:00"}], "2026-12-24T17:59", "2026-12-24T18:00"),
        ([{"hours": "08:00-18:00"}], "2026-12-24T18:00", None),
        ([{"days": "thu", "hours": "22:00-06:00"}], "2026-12-25T05:00", "2026-12-25T06:00"),
        ([{"days": "thu", "hours": "22:00-06:00"}], "2026-12-24T05:00", None),
        ([{"days": "thu", "hours": "08:30-08:30"}], "2026-12-25T05:00", "2026-12-25T08:30"),
        ('[{"days": "thu"}]', "2026-12-24T05:00", "2026-12-25T00:00"),
        ([{"days": "Thursday, fri"}], "2026-12-24T05:00", "2026-12-26T00:00"),
    ],
)
def test_freeze_lasts_until_the_end_of_all_adjoining_windows(windows, now, until):
    assert find_freeze_end(windows, utc(now)) == (utc(until) if until else None)


@pytest.mark.parametrize("windows", [
    "weekends", {"days": "sat"}, ["sat"], [{}], [{"days": "sun, saturn"}], [{"hours": "8-18"}],
    [{"from": "2026-12-24", "to": "2026-12-23"}], [{"from": "christmas", "to": "2026-12-23"}], [{"days": "sat", "until": "sun"}],
    [{"from": "2026-12-24"}], [{"hours": "00:00-24:00"}],
])  # fmt: skip
def test_invalid_freeze_window_is_refused_with_advice(windows):
    with pytest.raises(ValueError, match=r"; (write|leave) "):
        find_freeze_end(windows, utc("2026-12-24T12:00"))


# ---- variables


@pytest.mark.parametrize(("value", "found"), [
    (None, list(waves.WAVES)), ("", list(waves.WAVES)), ([1, "10%"], [1, "10%"]), ('[1, "10%"]', [1, "10%"]),
    ("1, 10%, 100%", [1, "10%", "100%"]), (5, [5]), ("50%", ["50%"]),
])  # fmt: skip
def test_sizes_of_waves_are_parsed(value, found):
    assert waves.parse_wave_sizes(value) == found


@pytest.mark.parametrize(
    ("name", "value"),
    [
        *(("kaiwudb_waves", value) for value in ([0], "all", ["101%"], [-1], [True], {"a": 1}, "1;2", ["0%"])),
        ("kaiwudb_freeze", "weekends"),
        ("kaiwudb_soak", "10 x"),
        ("kaiwudb_wave_soak", -1),
        ("kaiwudb_wave_soak", "1.5s"),
        ("kaiwudb_wave_tasks", "nowhere.yml"),
    ],
)
def test_invalid_variable_of_a_rollout_is_refused_with_its_name(name, value, tmp_path):
    with pytest.raises(ValueError, match=f"^{name}: "):
        waves.refuse_invalid_variables({name: value}, str(tmp_path))


@pytest.mark.parametrize("soak", [300, "300", " 5m ", "1h30m", "", None])
def test_soak_time_of_a_rollout_in_waves_may_be_a_duration(soak, tmp_path):
    waves.refuse_invalid_variables({"kaiwudb_soak": soak, "kaiwudb_wave_soak": soak}, str(tmp_path))


def test_query_between_waves_requires_the_url_of_prometheus(tmp_path):
    with pytest.raises(ValueError, match=r"^kaiwudb_prometheus_url: "):
        waves.refuse_invalid_variables({"kaiwudb_wave_query": "up == 0"}, str(tmp_path))
    (tmp_path / "after.yml").touch()
    url = "http://prometheus.example.com:9090"
    asked = {"kaiwudb_wave_query": "up == 0", "kaiwudb_prometheus_url": url, "kaiwudb_wave_tasks": "after.yml"}
    waves.refuse_invalid_variables(asked, str(tmp_path))


@pytest.mark.parametrize("count", [1, 2, 3, 7, 10, 25, 101])
@pytest.mark.parametrize("serial", [[1, "10%", "50%", "100%"], [1], ["30%"], [2, 3]])
def test_hosts_are_assigned_to_the_same_waves_as_by_ansibles_serial(count, serial):
    hosts, made, turn = [f"h{number}" for number in range(count)], {}, 0
    left = list(hosts)
    while left:  # as PlaybookExecutor._get_serialized_batches does
        size = pct_to_int(serial[min(turn, len(serial) - 1)], count)
        turn += 1
        made |= dict.fromkeys(left[:size], turn)
        left = left[size:]
    assert waves.assign_waves(hosts, serial) == made


# ---- gates and table


def test_answer_of_prometheus_with_rows_or_zero_stops_the_rollout():
    explain = waves.explain_why_query_stops_rollout

    def objection(kind, result):
        return explain({"status": "success", "data": {"resultType": kind, "result": result}})

    assert objection("vector", []) == objection("scalar", [1, "1"]) == ""
    assert objection("vector", [{"metric": {"job": "a"}, "value": [1, "3"]}]) == '1 rows: {"job": "a"} 3'
    assert objection("scalar", [1, "0"]) and objection("scalar", [1, "NaN"]) and objection("matrix", [])
    assert explain({}) and explain({"error": "parse error"})


def test_table_of_a_stopped_rollout_shows_each_wave():
    done = {"did": "upgrade ×3", "took": "2 min 1 s", "cluster": {"nodes_live": 3, "replicas": 3, "ranges": "whole"}}
    results = {"a": done, "b": {"failed": True, "msg": "no"}, "c": {"did": "nothing to do"}, "d": {}}
    found = waves.build_rollout_summary(results, ["", "no image", "", ""], [1, 2, "100%"])
    assert found["over"] and found["stopped"] == ["b"]
    assert [line.split("  ")[0] for line in found["lines"]] == ["wave", "1", "2", "2", "3"]
    assert "no image" in found["lines"][2] and "nothing to do" in found["lines"][3] and "not begun" in found["lines"][4]
    paused = {"failed": True, "reason": "paused"}
    refused = waves.build_rollout_summary({"a": paused, "b": {"held": True}}, ["x", ""], [1])
    assert [line.split()[-1] for line in refused["lines"]] == ["note", "paused", "held"]
    assert not waves.build_rollout_summary({"a": done, "b": {}}, ["", ""], [1])["over"]
    assert waves.build_rollout_summary({"a": done, "b": done}, ["", ""], [1])["over"]
    assert "not begun  frozen" in waves.build_rollout_summary({"a": {"skipped": True}}, ["frozen"], [1])["lines"][1]


# ---- before the first wave


def cluster_status(**cluster):
    known = {"initialized": True, "nodes_live": 3, "replicas": 3, "ranges": "whole"}
    return {"exists": True, "cluster": known | cluster, "journal": {"operation": None}}


def test_broken_cluster_is_reported_before_the_first_wave():
    half_done = cluster_status(nodes_live=2) | {"journal": {"operation": {"name": "upgrade"}}}
    infos = {
        "well": cluster_status(),
        "new": {"exists": False},
        "half-done": half_done,
        "healing": cluster_status(ranges="under-replicated"),
        "checked": {"skipped": True},
        "dead": {"msg": "cannot be reached", "reason": "api_connectionfailed"},
        "broken": cluster_status(nodes_live=2),
        "lost": cluster_status(ranges="unavailable"),
        "silent": cluster_status(nodes_live=None, ranges=None),
    }
    found = waves.find_clusters_to_leave_out(infos)
    assert found["hosts"] == ["dead", "broken", "lost", "silent"]
    assert found["lines"][:2] == ["dead    cannot be reached", "broken  2 of 3 nodes are live"]
    assert "--limit '!dead:!broken:!lost:!silent'" in found["lines"][-1]
    assert not any(waves.find_clusters_to_leave_out({"well": cluster_status()}).values())


def test_stopped_cluster_is_left_out_of_a_rollout_without_a_failure():
    asleep = cluster_status(nodes_live=None, ranges=None, stopped="2026-12-22T20:00:00Z by ann")
    found = waves.find_clusters_to_leave_out({"well": cluster_status(), "asleep": asleep})
    assert (found["hosts"], found["lines"], found["stopped"]) == ([], [], ["asleep"])
    [line] = found["stopped_lines"]
    assert line.startswith("asleep ") and "2026-12-22T20:00:00Z by ann" in line


@pytest.mark.parametrize(("limit", "wanted"), [("", "!dead"), ("eu", "eu:!dead"), ("eu,us", "eu,us,!dead")])
def test_limit_suggested_for_a_rollout_in_waves_excludes_broken_clusters_and_keeps_the_current_limit(limit, wanted):
    looks = {"well": cluster_status(), "dead": {"msg": "cannot be reached"}}
    assert f"--limit '{wanted}'," in waves.find_clusters_to_leave_out(looks, limit)["lines"][-1]
    assert waves.find_clusters_to_leave_out({"dead": looks["dead"]}, limit)["lines"] == ["dead  cannot be reached"]
