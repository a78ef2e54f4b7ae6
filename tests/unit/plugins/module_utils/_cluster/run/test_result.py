# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of a run: the summary of its operations, its steps, requests and seconds, and whether it was held."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.plan import Plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run.result import (
    build_plan_result,
    build_run_result,
)

from tests.support.cluster.factories import ID, NEW, OLD, live, observed, plan, spec
from tests.support.cluster.fakes import Client
from tests.support.cluster.runs import context, run_once
from tests.support.cluster.world import World

UPGRADE = plan(image=NEW)


def result_of(clock, newest_plan, cluster=None, check=False, **options):
    """Return the result of a run that has done no step yet, after 7 requests in an earlier call and 2 in this one."""
    ctx = context(Client(clock), cluster, check=check)
    ctx.handover.first, ctx.handover.began = build_plan_result(newest_plan), clock.time() - 12.34
    ctx.handover.requests, ctx.client.counts = {"reads": 7}, {"reads": 2, "writes": 1}
    return build_run_result(ctx, newest_plan, **options)


def test_result_has_requests_and_seconds_of_all_calls_and_a_summary_of_the_cluster(clock):
    cluster = live(1, options=spec(replicas=1, single_node=True, ui="nodeport", ui_node_port=30080))
    result = result_of(clock, Plan("kw", ()), cluster, range_state="whole")
    assert (result["did"], result["requests"], result["seconds"]) == ("nothing to do", {"reads": 9, "writes": 1}, 12.3)
    assert " exec -it kw-0 " in result["sql_shell"] and result["cluster"] == {
        "name": "kw", "namespace": "db", "replicas": 1, "image": OLD, "ready": 1, "nodes_live": 1, "version": "V3.2.1",
        "initialized": True, "cluster_id": ID, "security": "insecure", "certificate_days": None, "ui_node_port": 30080,
        "ranges": "whole", "ranges_whole": True, "other_database": None, "single_replica": False,
    }  # fmt: skip


def test_check_mode_for_a_new_cluster_reports_planned_steps_and_no_live_state(clock):
    result = result_of(clock, UPGRADE, observed(), check=True)
    assert result["did"].startswith("would: ") and result["changed"]
    assert (result["sql_shell"], result["cluster"]["nodes_live"], result["cluster"]["ranges_whole"]) == (None,) * 3


@pytest.mark.parametrize(("is_held", "is_time_over"), [(False, False), (True, False), (True, True)])
def test_result_is_held_only_if_the_run_reached_the_pause_in_its_plan(clock, is_held, is_time_over):
    step = UPGRADE.steps[0] if is_time_over else None
    result = result_of(clock, Plan("kw", UPGRADE.steps, held=is_held), current_step=step)
    assert (result["held"], result["in_progress"]) == (is_held and not is_time_over, is_time_over)
    assert (result["did"], result["at"]) == ("waiting", step and step.id)


def test_result_summarizes_the_operations_that_were_done_or_planned(clock):
    world = World(clock, 4)
    run_once(world)
    requested = {"replicas": 3}
    did = [run_once(world, options=requested, check=check)["did"] for check in (True, False, True, False)]
    assert did == ["would: scale_in", "scale_in", "nothing to do", "nothing to do"]
