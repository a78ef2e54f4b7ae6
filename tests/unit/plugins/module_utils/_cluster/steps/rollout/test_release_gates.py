# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Time series and pairs of releases: which rolling upgrades, ways back and new pods are refused, and the warnings."""

import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import planning
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import release_pairs
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.release_pairs import Ability

from tests.support.cluster.factories import cluster_with_builds
from tests.support.cluster.living_world import BEFORE_NEW_ROWS as OLD
from tests.support.cluster.living_world import BROKEN, LivingWorld
from tests.support.cluster.living_world import NEW_ROWS as NEW
from tests.support.cluster.runs import failure, killed, refused, run_once
from tests.support.cluster.single_steps import context_with_settings

WAS, NOW = "kwdb/kwdb:3.1.0", "kwdb/kwdb:3.2.1"
FUTURE, LATEST, DIGEST = "kwdb/kwdb:3.2.3", "kwdb/kwdb:latest", "kwdb/kwdb@sha256:" + "a" * 64
OFFLINE = {"upgrade_offline": True}
WAIVE_ALL = {"waive": ["rolling_proven", "series_readable"]}


def cluster_with_series(clock, image=OLD, replicas=3, **builds):
    world = LivingWorld(clock, replicas, replicas + 1)
    world.builds = {LATEST: "V3.2.2", DIGEST: "V3.2.2", **builds}
    run_once(world, options={"image": image, **OFFLINE})
    world.series, world.devices_write = ["meters"], True
    world.writes.clear()
    return world


@pytest.mark.parametrize(
    "how", [{}, {"pause_after": 1}, {"restart_together": "zone"}, {"on_failure": "rollback"}, {"replicas": 4}, WAIVE_ALL], ids=str
)  # fmt: skip
@pytest.mark.parametrize("check", [False, True])
def test_rolling_upgrade_of_a_pair_that_fails_is_refused_before_any_write(clock, how, check):
    world = cluster_with_series(clock)
    before = world.uids()
    with refused("version_path", "3.2.1 and 3.2.2 cannot run together: the older nodes crash"):
        run_once(world, options={"image": NEW, **how}, check=check)
    assert world.uids() == before and not [write for write in world.writes if "Lease" not in write]


def test_refusal_gives_the_command_that_works_with_its_downtime_and_the_newest_backup(clock, monkeypatch):
    monkeypatch.setenv("KAIWUDB_INVENTORY_ARGUMENTS", "-i hosts.yml --limit kw")
    world = cluster_with_series(clock)
    message = failure(run_once, world, options={"image": NEW, "pause_after": 1}).msg
    assert re.search(r"plant.meters.*Backup: there is none yet.* down for about \d+ s", message)
    assert "ansible-playbook -i hosts.yml --limit kw kaiwudb.kubernetes.upgrade" in message
    assert (
        f"-e kaiwudb_image={NEW} -e kaiwudb_upgrade_offline=true -e kaiwudb_upgrade_snapshot=true -e kaiwudb_pause_after=0"
        in message
    )
    run_once(world, options={"image": NEW, **OFFLINE})
    assert world.images() == {NEW} and not world.poisoned


def test_refusal_in_awx_names_the_job_template_instead_of_a_command(clock, monkeypatch):
    monkeypatch.setenv("AWX_JOB_ID", "7")
    message = failure(run_once, cluster_with_series(clock), options={"image": NEW}).msg
    assert f"the job template of upgrade.yml, with kaiwudb_image={NEW}, kaiwudb_upgrade_offline=true" in message
    assert "ansible-playbook" not in message


def test_relational_cluster_keeps_its_rolling_upgrade_and_its_way_back(clock):
    world = LivingWorld(clock)
    for image in (NEW, OLD):
        steps = run_once(world, options={"image": image})["steps"]
        assert [step for step in steps if "/kw-" in step][-3:] == ["upgrade/kw-2", "upgrade/kw-1", "upgrade/kw-0"]


@pytest.mark.parametrize(
    ("source", "target", "how", "gate", "ability"),
    [
        (NEW, FUTURE, {}, "rolling_proven", Ability.RUN_TOGETHER),
        (FUTURE, NEW, OFFLINE, "series_readable", Ability.GO_BACK),
    ],
)
@pytest.mark.parametrize("by", ["waiver", "proof"])
def test_unknown_pair_needs_a_waiver_or_a_proof(clock, monkeypatch, source, target, how, gate, ability, by):
    world = cluster_with_series(clock, source)
    with refused(gate, f"not proven .* waive to {gate}"):
        run_once(world, options={"image": target, **how})
    if by == "proof":
        monkeypatch.setattr(release_pairs, "PROVEN", {((3, 2, 2), (3, 2, 3), ability)})
    run_once(world, options={"image": target, "waive": [gate] if by == "waiver" else [], **how})
    assert world.images() == {target}


@pytest.mark.parametrize("image", [LATEST, DIGEST])
def test_image_without_a_release_in_its_name_is_asked_and_refused_before_the_first_restart(clock, image):
    world = cluster_with_series(clock)
    before = world.uids()
    assert "prepull asks the image" in "".join(run_once(world, options={"image": image}, check=True)["warnings"])
    with refused("version_path", "3.2.1 and 3.2.2 cannot run together"):
        run_once(world, options={"image": image, **WAIVE_ALL})
    assert world.uids() == before and world.images() == {OLD}


def test_other_name_for_the_running_release_rolls(clock):
    world = cluster_with_series(clock, NEW)
    assert "upgrade/kw-0" in run_once(world, options={"image": DIGEST})["steps"]


def test_image_whose_tag_lies_is_judged_by_what_it_reports(clock):
    world = cluster_with_series(clock, **{"mirror/kwdb:3.2.1": "V3.2.2"})
    before = world.uids()
    with refused("version_path", "cannot run together"):
        run_once(world, options={"image": "mirror/kwdb:3.2.1"})
    assert world.uids() == before


def test_new_pod_is_refused_if_a_moving_tag_may_give_it_another_release(clock):
    world = cluster_with_series(clock, LATEST)
    with refused("rolling_proven", "may be another release by now"):
        run_once(world, options={"replicas": 4})
    assert "scale_out/kw-3" in run_once(world, options={"replicas": 4, "waive": ["rolling_proven"]})["steps"]


@pytest.mark.parametrize("then", [{"replicas": 4}, {"pause_after": 0}], ids=["scale-out", "continued"])
def test_canary_from_before_the_first_time_series_gets_no_further_pod(clock, then):
    world = LivingWorld(clock, 3, 4)
    run_once(world, options={"image": NEW, "pause_after": 1})
    world.series, before = ["meters"], world.uids()
    with refused("version_path", "cannot run together"):
        run_once(world, options={"image": NEW, **then})
    assert world.uids() == before
    run_once(world, options={"image": NEW, **OFFLINE})
    assert world.images() == {NEW}


@pytest.mark.parametrize("how", [{}, OFFLINE, {**OFFLINE, **WAIVE_ALL}], ids=str)
def test_way_back_that_loses_rows_is_refused(clock, how):
    world = cluster_with_series(clock, NEW)
    world.series = ["meters", "states", "a", "b", "c"]
    before = world.uids()
    with refused("version_path", "loses the rows.*plant.meters, plant.states, plant.a and 2 more.*restore a backup"):
        run_once(world, options={"image": OLD, **how})
    assert world.uids() == before


def test_old_image_is_refused_after_an_interrupted_offline_upgrade_has_started_the_new_one(clock):
    world = cluster_with_series(clock)
    with killed(world, after=lambda: world.images() == {NEW}):
        run_once(world, options={"image": NEW, **OFFLINE})
    with refused("version_path", "loses the rows"):
        run_once(world, options={"image": OLD})
    assert world.images() == {NEW}


@pytest.mark.parametrize("how", [{**OFFLINE, "waive": []}, {"waive": ["rolling_proven"]}], ids=["offline", "rolling"])
def test_failed_upgrade_is_rolled_back_only_with_a_waiver(clock, how):
    world = cluster_with_series(clock, NEW)
    error = failure(run_once, world, options={"image": BROKEN, "on_failure": "rollback", **how})
    assert re.search("not rolled back: .*only crashes.* series_readable", error.msg) and BROKEN in world.images()
    run_once(world, options={"image": NEW, **how, "waive": [*how["waive"], "series_readable"]})
    assert world.images() == {NEW}


@pytest.mark.parametrize(
    ("how", "words"), [({}, "from 3.2.1 to 3.2.2"), ({"on_failure": "rollback"}, "on_failure=rollback")]
)
def test_upgrade_warns_that_time_series_make_it_final(clock, how, words):
    world = cluster_with_series(clock)
    (warning,) = run_once(world, options={"image": NEW, **OFFLINE, **how}, check=True)["warnings"]
    assert words in warning and "plant.meters" in warning
    world.series = []
    assert not run_once(world, options={"image": NEW, **OFFLINE, **how}, check=True)["warnings"]


@pytest.mark.parametrize(("image", "is_warned"), [(NOW, False), ("kwdb/kwdb:3.2.2", True)])
def test_upgrade_names_the_lua_functions_that_it_breaks(image, is_warned):
    ctx = context_with_settings(cluster_with_builds("V3.1.0", "V3.1.0", "V3.1.0", image=WAS), image=image)
    rows = [{"name": "whole", "about": '{"functionBody": "function whole(a) return math.floor(a) end"}'}]
    ctx.engine.run_query = lambda statement: rows if "user_defined_routine" in statement else []
    warnings = planning.plan_deployment(ctx).run_preflight(ctx).warnings
    assert any("from a backup: whole." in text for text in warnings) == is_warned


@pytest.mark.parametrize(("value", "warned"), [("2", True), ("3", False), (None, False)])
def test_upgrade_warns_of_a_setting_whose_value_gets_another_meaning(value, warned):
    ctx = context_with_settings(cluster_with_builds("V3.1.0", "V3.1.0", "V3.1.0", image=WAS), image=NOW)
    rows = [{"value": value}] if value else []
    ctx.engine.run_query = lambda statement: rows if "ts.compress.stage" in statement else []
    warnings = planning.plan_deployment(ctx).run_preflight(ctx).warnings
    assert len(warnings) == warned
    assert all(re.match(r"ts.compress.stage is 2\. .* 3\.2 on 3 ", text) for text in warnings)
