# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The option restart_together: which pods restart at the same time, and whole runs that do so."""

import collections
import functools
import itertools
import random
import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.restart_batches import (
    RestartBatch,
    choose_restart_batch,
    cut_locality_after_zone,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.rollout import plan_rollout
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step import RestartStep
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Kind
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import execution
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.operation_names import OperationName
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.ranges import Range
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.rollout.restart import restart_pods
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules.kaiwudb_node_maintenance import (
    MaintenanceTask,
)

from tests.support.cluster.factories import NEW, OLD, engine_health, live, mid_upgrade, pod, row, spec, spec_for
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.living_world import BROKEN, LivingWorld
from tests.support.cluster.runs import context, failure, killed, run_in_calls, run_once

TOGETHER = {"image": NEW, "restart_together": "zone"}


def ranges_on(*replicas):
    return [Range(number, "bank.accounts", frozenset(ids), 3) for number, ids in enumerate(replicas, 1)]


# ---- which nodes


def keeps_majorities(found, live, away):
    """Return whether each range on these nodes keeps more than half of its replicas. This is independent of the tested code."""
    concerned = [item.replicas for item in found if item.replicas & set(away)]
    return all(2 * len([node for node in ids if node in live and node not in away]) > len(ids) for ids in concerned)


def test_largest_batch_that_keeps_all_majorities_is_chosen_in_random_clusters():
    chance = random.Random(44)
    sizes = collections.Counter()
    for _turn in range(3000):
        count = chance.randint(3, 12)
        nodes = list(range(1, count + 1))
        zones = {
            node: chance.choice(("a", "b", "c", "")) if chance.random() < 0.3 else "abc"[node % 3] for node in nodes
        }
        by_zone = [[node for node in nodes if zones[node] == zone] for zone in "abc"]
        found = []
        for number in range(chance.randint(0, 12)):
            if all(by_zone) and chance.random() < 0.85:  # as the allocator places them
                replicas = {chance.choice(members) for members in by_zone}
            else:
                replicas = set(chance.sample(nodes, min(count, chance.choice((1, 2, 3, 3, 4, 5, 7)))))
            found.append(Range(number, "t", frozenset(replicas), 3))
        live = set(nodes) if chance.random() < 0.7 else set(nodes) - {chance.choice(nodes)}
        candidates = chance.sample(nodes, chance.randint(1, count))
        limit = chance.choice((None, None, 2, 3))
        batch = choose_restart_batch(candidates, zones, found, live, limit)
        chosen = batch.nodes
        # The largest of all sets, found by trying each.
        largest = 1
        for zone in "abc":
            members = [node for node in candidates if zones[node] == zone and node in live]
            for size in range(2, min(len(members), limit or 99) + 1):
                if any(keeps_majorities(found, live, away) for away in itertools.combinations(members, size)):
                    largest = max(largest, size)
        assert len(chosen) == len(set(chosen)) == largest and set(chosen) <= set(candidates)
        if len(chosen) > 1:
            assert len({zones[node] for node in chosen}) == 1 and keeps_majorities(found, live, chosen)
        if batch.left_out:
            assert not keeps_majorities(batch.endangered_ranges, live, {*chosen, batch.left_out})
        sizes[largest] += 1
    assert min(sizes[size] for size in (1, 2, 3)) > 100, "each size was tried"


def test_zone_with_two_replicas_of_a_range_does_not_restart_at_once():
    zones = {1: "a", 2: "b", 3: "c", 4: "a", 5: "b", 6: "c", 7: "a"}
    spread = ranges_on((1, 2, 3), (4, 5, 6), (7, 2, 6))
    assert choose_restart_batch([7, 4, 1], zones, spread, zones).nodes == (7, 4, 1)
    batch = choose_restart_batch([7, 4, 1], zones, [*spread, *ranges_on((1, 4, 5))], zones)
    assert len(batch.nodes) == 2 and [sorted(item.replicas) for item in batch.endangered_ranges] == [[1, 4, 5]]
    assert choose_restart_batch([4, 1], zones, ranges_on((1, 4, 5)), zones).nodes == (4,)


def test_node_with_a_range_that_has_no_spare_replica_stays_out_of_the_batch():
    zones, fragile = dict.fromkeys((1, 4, 7), "a"), ranges_on((7, 2))
    assert choose_restart_batch([7, 4, 1], zones, fragile, range(1, 8)) == RestartBatch((4, 1), 7, tuple(fragile))
    assert choose_restart_batch([7, 4, 1], zones, fragile, range(1, 8), limit=2) == RestartBatch((4, 1))


@pytest.mark.parametrize(
    ("requested", "batches"),
    [
        ({"restart_together": "zone"}, [(5, 2), (4, 1), (3, 0)]),
        ({"restart_together": 2}, [(5, 2), (4, 1), (3, 0)]),
        ({"restart_together": 1}, [(5,), (4,), (3,), (2,), (1,), (0,)]),
        ({"restart_together": "zone", "pause_after": 4}, [(5,), (4,), (3,), (2,)]),
    ],
)
def test_each_restart_step_has_its_batch_and_the_pods_after_it(requested, batches):
    snapshot = live(6, nodes=[row(number + 1, number, locality=f"zone=z{number % 3}") for number in range(6)])
    wanted = spec_for(snapshot, cache="1GiB", **requested)
    steps, _held = plan_rollout(wanted, snapshot, PROFILES["kwdb"], {}, engine_health())
    expected = [tuple(f"kw-{ordinal}" for ordinal in batch) for batch in batches]
    assert [step.batch or (step.pod,) for step in steps] == expected
    assert steps[0].later_pods == tuple(itertools.chain(*expected[1:]))


def test_restart_batch_of_90_nodes_is_chosen_quickly():
    chance = random.Random(1)
    nodes = list(range(1, 91))
    zones = {node: "abc"[node % 3] for node in nodes}
    found = ranges_on(*(chance.sample(nodes, 3) for _number in range(5000)))
    batch = choose_restart_batch(nodes, zones, found, nodes)
    assert batch.nodes and keeps_majorities(found, nodes, batch.nodes)


@pytest.mark.parametrize(
    ("locality", "zone"),
    [
        ("region=eu,zone=a", "region=eu,zone=a"),
        ("region=eu,zone=a,rack=7", "region=eu,zone=a"),
        ("zone=a,region=kw-0", "zone=a"),  # with the option locality=node
        ("region=eu", ""),
        (None, ""),
    ],
)
def test_locality_is_cut_after_its_zone(locality, zone):
    assert cut_locality_after_zone(locality) == zone


# ---- whole runs


def cluster_in_three_zones(clock):
    """Create a cluster of six nodes in three zones, whose ranges have a replica in each zone."""
    made = LivingWorld(clock, 6, 8)
    made.zones = 3
    return made


@pytest.fixture
def world(clock):
    return cluster_in_three_zones(clock)


def deleted_together(world):
    """Return the database pods that the run has deleted, those without another write between them in one list."""
    found = [re.fullmatch(r"delete Pod/(kw-\d+)", write) for write in world.writes]
    return [[item[1] for item in group if item] for is_pod, group in itertools.groupby(found, bool) if is_pod]


def strategy(world):
    return world["StatefulSet/kw"]["spec"]["updateStrategy"]


DONE = {"type": "RollingUpdate", "rollingUpdate": {"partition": 0}}  # the update strategy after a rollout


def test_all_pods_of_a_zone_restart_together(world):
    planned = run_once(world, options=TOGETHER, check=True)["plan"]["steps"]
    assert [step["title"] for step in planned if step["id"].startswith("upgrade")] == [
        f"together with kw-{low} (region=eu,zone=z{low}): {OLD} → {NEW}" for low in (2, 1, 0)
    ]
    result = run_once(world, options=TOGETHER)
    assert result["steps"] == ["prepull", "upgrade/kw-5", "upgrade/kw-4", "upgrade/kw-3"]
    assert deleted_together(world) == [["kw-5", "kw-2"], ["kw-4", "kw-1"], ["kw-3", "kw-0"]]
    assert world.images() == {NEW} and strategy(world) == DONE
    assert any(line.startswith("kw-5, kw-2 run V3.2.2 ") for line in result["progress"])
    assert run_once(world, options=TOGETHER)["steps"] == []


def test_batch_shrinks_if_replicas_have_moved_since_the_plan(world):
    world.ranges[7] = {6, 3, 1}  # the nodes of kw-5 and kw-2
    ctx = context(world, options=spec(replicas=6, **TOGETHER))
    ctx.refresh_observed_state()
    restart_pods(
        ctx,
        RestartStep(
            Kind.UPGRADE, "kw-5", title="", operation=OperationName.UPGRADE, pod="kw-5", batch=("kw-5", "kw-2")
        ),
    )
    assert deleted_together(world) == [["kw-5"]] and ctx.handover.lines[0].startswith("kw-2 ")


def test_plan_says_why_fewer_pods_restart_together(world):
    world.ranges[7] = {1, 4, 2}  # nodes 1 and 4 are in the same zone
    titles = [step["title"] for step in run_once(world, options=TOGETHER, check=True)["plan"]["steps"]]
    assert re.match(rf"node 4: {OLD} → {NEW}; node 1 .* range 7 \(bank.accounts\) ", titles[-2])
    run_once(world, options=TOGETHER)
    assert world.images() == {NEW}


@pytest.mark.parametrize("again", [TOGETHER, {"image": NEW}], ids=["together", "one-by-one"])
def test_killed_restart_of_whole_zones_is_completed_by_the_next_run(clock, again, kill_at_each_write):
    upgrade = functools.partial(run_once, options=TOGETHER)
    for at, world in kill_at_each_write(lambda: cluster_in_three_zones(clock), upgrade):
        run_once(world, options=again)
        assert world.images() == {NEW} and world.ranges_whole(), at
        assert strategy(world) == DONE, at
        assert run_once(world, options=again)["steps"] == [], at


def test_run_waits_if_another_node_dies_while_a_zone_restarts(world):
    def kill_node_after_first_deletion():
        if any(write.startswith("delete Pod/kw-") for write in world.writes) and world.node_id_on(0):
            world.node_dies("w1")

    world.after_request = kill_node_after_first_deletion
    failure(run_once, world, options={**TOGETHER, "wait_timeout": 60})
    new = {name for name in world.uids() if world["Pod/" + name]["spec"]["containers"][0]["image"] == NEW}
    assert new == {"kw-5", "kw-2"}, "no other pod has restarted"
    world.after_request = lambda: None
    world["Node/w1"]["status"]["conditions"][0]["status"] = "True"
    world.settle()
    run_once(world, options=TOGETHER)
    assert world.images() == {NEW} and world.ranges_whole()


def test_restart_of_whole_zones_continues_over_short_calls(world):
    run_in_calls(world, options=TOGETHER, seconds=5.0)
    assert world.images() == {NEW} and strategy(world)["type"] == "RollingUpdate"


def test_zone_whose_pods_do_not_start_with_a_new_image_is_rolled_back(world):
    error = failure(run_once, world, options={**TOGETHER, "image": BROKEN, "on_failure": "rollback"})
    assert error.facts["rolled_back"] and world.images() == {OLD} and world.ranges_whole()
    assert strategy(world) == DONE


def test_canary_after_a_killed_run_with_restart_together_stays_the_only_new_pod(world):
    """With the update strategy OnDelete, each evicted pod would come back with the new image."""
    with killed(world, after=lambda: strategy(world)["type"] == "OnDelete"):
        run_once(world, options=TOGETHER)
    run_once(world, options={"image": NEW, "pause_after": 1})
    assert strategy(world) == {"type": "RollingUpdate", "rollingUpdate": {"partition": 5}}
    world["Pod/kw-4"]["metadata"]["deletionTimestamp"] = "2026-11-23T10:00:00Z"
    world.settle()
    assert [world[f"Pod/kw-{at}"]["spec"]["containers"][0]["image"] for at in (4, 5)] == [OLD, NEW]


def test_restart_together_sets_the_strategy_back_to_rolling_update_even_if_a_pod_stays_down(world):
    world.disk_dies(5)
    assert failure(run_once, world, options=TOGETHER).reason == "nodes_live"
    assert strategy(world) == {"type": "RollingUpdate", "rollingUpdate": {"partition": 5}}


def test_drain_is_refused_until_the_pods_of_a_killed_restart_batch_are_back(world):
    """The first run is killed, and one of its pods comes back late. Until then no other pod is evicted."""
    with killed(world, after="delete Pod/kw-2"):
        run_once(world, options=TOGETHER)
    late, other = (world[f"Pod/kw-{at}"]["spec"]["nodeName"] for at in (2, 4))
    world.node_dies(late)
    how = {"kubernetes_node": other, "window": 10800}
    assert failure(run_once, world, MaintenanceTask, state="drained", **how).reason == "nodes_live"
    assert world.node_id_on(4)
    world[f"Node/{late}"]["status"]["conditions"][0]["status"] = "True"
    world.settle()
    assert "evict/kw-4" in run_once(world, MaintenanceTask, state="drained", **how)["steps"]
    run_once(world, MaintenanceTask, state="ready", **how)
    run_once(world, options=TOGETHER)
    assert world.images() == {NEW} and world.ranges_whole() and strategy(world)["type"] == "RollingUpdate"


ONE_DOWN = {"kw-0": pod(0), "kw-1": pod(1), "kw-2": pod(2, ready=False)}


@pytest.mark.parametrize(
    ("snapshot", "is_planned_again"),
    [
        (mid_upgrade(), True),
        pytest.param(mid_upgrade().with_replaced_objects(Pod=ONE_DOWN), False, id="one-pod-is-down"),
        pytest.param(live(options=spec(image=NEW)), False, id="all-pods-have-restarted"),
    ],
)
def test_next_batch_is_chosen_again_after_all_pods_of_a_batch_serve(snapshot, is_planned_again):
    step = RestartStep(
        Kind.UPGRADE, "kw-2", title="x", operation=OperationName.UPGRADE, pod="kw-2", batch=("kw-2", "kw-1")
    )
    assert execution._needs_new_plan(context(Client(Clock()), snapshot, spec(image=NEW)), step, []) is is_planned_again
