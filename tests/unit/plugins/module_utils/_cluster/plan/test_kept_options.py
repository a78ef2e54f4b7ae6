# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Options that are kept from earlier runs or forgotten, and option confirm for a scale-in."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan import kept_options
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

from tests.support.cluster.factories import JOURNAL, ids, live, plan, refusal, spec, spec_for
from tests.support.cluster.runs import refused

# ---- confirmation of a scale in


@pytest.mark.parametrize(
    "requested", [{"confirm": "1"}, {"confirm": "3"}, {"confirm": "kx"}, {"confirm": None, "strict": True}]
)
def test_option_confirm_with_a_wrong_value_is_refused_and_names_the_pods_that_would_leave(requested):
    error = refusal(live(5), replicas=3, **requested)
    assert error.facts["option"] == "confirm" and "(kw-3, kw-4)" in error.msg


def test_missing_option_confirm_gives_a_deprecation_warning_if_replicas_are_lowered():
    found = plan(live(5), replicas=3, confirm=None)
    assert ids(found) == ["scale_in/kw-4", "scale_in/kw-3"]
    (warning,) = found.warnings
    assert all(text in warning for text in ("(kw-3, kw-4)", "2.0.0", "kaiwudb_confirm=2", "kaiwudb_strict=true"))
    assert plan(live(5), replicas=3, confirm="2").warnings == ()


def test_scale_in_under_way_continues_without_confirmation():
    journal = replace(JOURNAL, leaving={"pods": ["kw-3", "kw-4"], "replicas": 3})
    assert ids(plan(live(5, journal=journal), replicas=3, confirm=None, strict=True))[:1] == ["scale_in/kw-4"]


# ---- options that apply without being given


def test_plan_shows_options_kept_from_earlier_runs_and_how_to_forget_them():
    state = live(options=spec(extra_args=["--bogus=1"]))
    rows = kept_options.find_options_kept_from_earlier_runs(spec_for(state), state)
    assert [(row["option"], row["value"]) for row in rows] == [("extra_args", ["--bogus=1"])]
    assert any("forget=extra_args" in line for line in plan(state).format_plan_lines())
    assert kept_options.find_options_kept_from_earlier_runs(spec_for(state, extra_args=["--bogus=1"]), state) == ()
    with refused("not_in_inventory", "extra_args", kept=list(rows)):
        kept_options.refuse_options_kept_from_earlier_runs(rows)
    for reason, options, facts in (
        ("container_crash", rows, {"kept": list(rows)}),
        ("container_crash", (), {}),
        ("timeout", rows, {}),
    ):
        failed = TaskError("x", reason)
        kept_options.add_kept_options_to_crash_error(failed, options)
        assert failed.facts == facts and ("extra_args" in failed.msg) is bool(facts)


@pytest.mark.parametrize(
    ("options", "given_later", "kept"),
    [
        ({"resources": {"limits": {"cpu": "2"}}}, [], []),
        ({"resources": {"limits": {"cpu": "2"}}}, ["resources"], ["resources"]),
        ({"storage_size": "20Gi"}, [], ["storage_size"]),
        ({"storage_size": "20Gi", "storage_limit": "30Gi"}, [], ["storage_limit"]),
    ],
)
def test_values_that_the_collection_chose_itself_do_not_count_as_kept_options(options, given_later, kept):
    journal = replace(JOURNAL, given={name: {"since": "friday", "who": "ben"} for name in given_later})
    state = live(options=spec(**options), journal=journal)
    assert [row["option"] for row in kept_options.find_options_kept_from_earlier_runs(spec_for(state), state)] == kept


@pytest.mark.parametrize(("value", "shown"), [(["订单"], '["订单"]'), ("x" * 80, "x" * 80), ("x" * 81, "x" * 79 + "…")])
def test_value_of_a_kept_option_is_shown_as_typed_unless_it_is_long(value, shown):
    lines = kept_options.format_options_kept_from_earlier_runs([{"option": "cache", "value": value}])
    assert lines[1] == f"  cache={shown}"


def test_forgotten_option_returns_to_its_default():
    state = live(options=spec(extra_args=["--bogus=1"]))
    wanted = spec_for(state, forget=["extra_args"])
    assert wanted.extra_args == () and "extra_args" in wanted.requested
    assert kept_options.find_options_kept_from_earlier_runs(wanted, state) == ()


@pytest.mark.parametrize(
    ("requested", "is_listed"),
    [
        ({"ui": "nodeport"}, False),
        ({"paused": True}, False),
        ({"ui": "nodeport", "strict": True}, True),
        ({"ui": "nodeport", "cache": "1GiB"}, True),
        ({}, True),
    ],
)
def test_run_that_sets_only_ui_or_pause_lists_no_kept_options(requested, is_listed):
    state = live(options=spec(extra_args=["--bogus=1"]))
    assert bool(plan(state, operations="reconfigure", **requested).kept) is is_listed
