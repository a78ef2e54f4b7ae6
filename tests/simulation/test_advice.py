# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Within three remedies, a wish comes true or the user has a choice that works, and no row is lost.

KAIWUDB_HISTORIES is the number of invented histories, and KAIWUDB_SEED the number of the first.
"""

import os
from contextlib import closing
from dataclasses import replace
from operator import itemgetter

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates import disruption
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan import plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.remedy import Remedy

from tests.simulation.histories.advice import BadAdvice, Command, User, live_history, read_operations
from tests.simulation.histories.limits import MISSING_IMAGE, LimitedSite
from tests.support.cluster.living_world import BROKEN

OLD_IMAGE = "kwdb/kwdb:3.2.1"
NEW_IMAGE = "kwdb/kwdb:3.2.2"
DEPLOY = Command("deploy")


@pytest.fixture
def site():
    with closing(LimitedSite()) as opened:
        yield opened


def deploy(site, storage="local", **options):
    user = User(site, storage)
    user.edit_inventory(**options)
    user.pursue(DEPLOY)
    return user


def list_commands(outcome):
    return [
        remedy["command"].removeprefix("ansible-playbook kaiwudb.kubernetes.") for remedy in outcome.result["remedies"]
    ]


def list_failures(seeds):
    for seed in seeds:
        try:
            live_history(seed)
        except BadAdvice as error:
            yield f"KAIWUDB_SEED={seed}: {error}"


@pytest.mark.parametrize("count", [2, pytest.param(100, marks=pytest.mark.exhaustive)])
def test_advice_leads_on(count):
    first = int(os.environ.get("KAIWUDB_SEED", "0"))
    count = int(os.environ.get("KAIWUDB_HISTORIES", count)) if count > 2 else count
    if failures := list(list_failures(range(first, first + count))):
        pytest.fail("\n\n".join(failures), pytrace=False)


def run(playbook, kill_at=0, **variables):
    """Return a move in which the user does not read the result."""
    return lambda user: user.run(Command(playbook, variables), kill_at)


def wish(playbook, **variables):
    return lambda user: user.pursue(Command(playbook, variables))


def edit(**values):
    return lambda user: user.edit_inventory(**values)


def suffer(accident, ordinal):
    return lambda user: user.suffer(accident, ordinal)


def drain(ordinal, kill_at=0):
    return lambda user: user.run(user.maintain(ordinal, "drained"), kill_at)


THREE = [User.deploy_until_it_serves]
FOUR = [edit(replicas=4), *THREE]
FIVE = [edit(replicas=5), *THREE]
STORIES = {
    "scale and upgrade": [*FOUR, edit(replicas=3, image=NEW_IMAGE), wish("scale")],
    "stop after decommission": [*FOUR, run("decommission", node="kw-1"), wish("stop")],
    "upgrade beside a leaving node": [
        *FOUR,
        edit(replicas=3),
        run("scale", 5),
        edit(replicas=4, image=NEW_IMAGE),
        wish("upgrade"),
    ],
    "larger volumes after decommission": [
        *FOUR,
        run("decommission", node="kw-3"),
        edit(storage_size="2Gi", cpu="1"),
        wish("deploy"),
    ],
    "scale in during a restart": [*FOUR, run("restart", 7), edit(replicas=3), wish("scale")],
    "scale out beside a lost machine": [*THREE, suffer("machine lost", 1), edit(replicas=4), wish("scale")],
    "start on a lost machine": [*THREE, run("stop"), suffer("machine lost", 1), wish("start")],
    "scale in of a lost machine": [*FOUR, suffer("machine lost", 3), edit(replicas=3), wish("scale")],
    "pause during a restart": [*THREE, run("restart", 7), run("pause")],
    "restart during maintenance": [*FIVE, drain(1), wish("restart")],
    "replacement during maintenance": [*THREE, drain(1), wish("replace_node", node="kw-1")],
    "interrupted maintenance": [*THREE, drain(1, kill_at=6)],
    "stop on a cordoned machine": [*FOUR, drain(1, kill_at=8), run("deploy"), wish("stop")],
    "too much memory at start": [*THREE, run("stop"), edit(memory="1Ti"), run("deploy"), wish("start")],
    "crashing option at start": [*THREE, run("stop"), edit(env={"CRASH": "yes"}), run("deploy"), wish("start")],
    "first deploy with too many nodes": [edit(replicas=6), wish("deploy")],
    "pause beside a lost machine": [
        *THREE,
        suffer("machine lost", 2),
        wish("pause"),
        wish("replace_node", node="kw-2"),
    ],
    "pause of a stopped cluster": [*THREE, run("pause"), run("stop"), wish("stop"), wish("pause"), wish("start")],
    "upgrade that is called off": [
        *FOUR,
        edit(image=BROKEN),
        run("upgrade", on_failure="stop"),
        edit(image=OLD_IMAGE),
        wish("stop"),
    ],
    "replacement without a machine": [*FIVE, suffer("machine deleted", 2), wish("replace_node", node="kw-2")],
    "start on a damaged store": [*THREE, run("stop"), suffer("damaged store", 0), wish("start")],
    "smaller volumes": [edit(storage_size="2Gi"), *THREE, edit(storage_size="1Gi"), wish("deploy")],
    "killed stop and lost machine": [*THREE, run("stop", 5), suffer("machine lost", 0), wish("stop")],
    "crashing upgrade beside a damaged decommissioned node": [
        *FOUR,
        run("decommission", node="kw-3"),
        suffer("damaged store", 3),
        edit(image=BROKEN),
        wish("upgrade"),
    ],
    "scale out beside a crashing option": [
        *THREE,
        edit(env={"CRASH": "yes"}),
        run("deploy"),
        edit(env=None, replicas=5),
        wish("scale"),
    ],
    "fewer nodes and too much memory at start": [
        *FOUR,
        run("stop"),
        edit(replicas=3, memory="1Ti"),
        run("deploy"),
        wish("start"),
    ],
    "scale out onto the directory of a replaced node": [
        *FOUR,
        run("decommission", node="kw-3"),
        wish("replace_node", node="kw-3"),
        edit(replicas=3),
        wish("scale"),
        edit(replicas=4),
        wish("scale"),
    ],
    "upgrade during a replacement": [
        *FIVE,
        suffer("machine deleted", 2),
        run("replace_node", node="kw-2"),
        lambda user: user.world.add_machine(),
        edit(image=NEW_IMAGE),
        wish("upgrade"),
    ],
    "stop during a replacement": [
        *FIVE,
        suffer("machine deleted", 2),
        run("replace_node", node="kw-2"),
        lambda user: user.world.add_machine(),
        wish("stop"),
        wish("start"),
    ],
    "too many nodes during a restart": [*FIVE, run("restart", 7), edit(replicas=6), wish("scale")],
    "quota without room for a deleted pod": [
        *FOUR,
        lambda user: user.set_quota({"requests.memory": "768Mi"}),
        lambda user: user.world.delete("Pod", "kw-3", "db"),
    ],
    "fewer nodes and a crashing option at start": [
        *FOUR,
        run("stop"),
        edit(replicas=3, env={"CRASH": "yes"}),
        run("deploy"),
        run("start"),
        edit(env=None),
        wish("deploy", forget="env"),
    ],
    "change that is undone beside a deleted machine": [
        *THREE,
        suffer("machine deleted", 2),
        edit(env={"CRASH": "yes"}),
        wish("deploy"),
    ],
    "missing image while no node answers": [
        *THREE,
        run("stop"),
        edit(memory="1Ti"),
        run("deploy"),
        run("start"),
        edit(memory="256Mi", image=MISSING_IMAGE),
        wish("upgrade"),
    ],
    "start with an option that the inventory no longer has": [
        *THREE,
        run("stop"),
        edit(node_selector={"planet": "mars"}),
        run("deploy"),
        edit(node_selector=None),
        wish("start"),
    ],
    "damaged store and too much memory at start": [
        *THREE,
        run("stop"),
        suffer("damaged store", 1),
        edit(memory="1Ti"),
        run("deploy"),
        wish("start"),
    ],
    "deleted machine and a crashing option at start": [
        *FOUR,
        run("stop"),
        suffer("machine deleted", 0),
        edit(env={"CRASH": "yes"}),
        run("deploy"),
        wish("start"),
    ],
    "lost machine and too much memory at start": [
        *THREE,
        run("stop"),
        suffer("machine lost", 0),
        edit(memory="1Ti"),
        run("deploy"),
        wish("start"),
    ],
    "scale of a stopped cluster": [*FOUR, run("stop"), edit(replicas=3, memory="1Ti"), wish("scale")],
    "start after a failed change": [*THREE, edit(memory="1Ti"), run("deploy"), wish("start")],
    "start after a failed scale out": [*FIVE, edit(replicas=6), run("scale"), edit(replicas=5), wish("start")],
    "maintenance of a crashing pod's machine": [
        *THREE,
        suffer("damaged store", 2),
        lambda user: user.pursue(user.maintain(2, "drained")),
    ],
    "damaged store without a StatefulSet": [
        *THREE,
        edit(storage_size="2Gi"),
        run("deploy", 5),
        suffer("damaged store", 1),
        wish("replace_node", node="kw-1"),
    ],
    "upgrade with another option that is undone": [
        *THREE,
        edit(image=BROKEN, cpu="500m"),
        run("upgrade"),
        edit(image=OLD_IMAGE),
        wish("upgrade"),
    ],
    "upgrade after too much memory": [
        *FOUR,
        edit(memory="1Ti"),
        run("deploy"),
        edit(image=NEW_IMAGE),
        wish("upgrade"),
    ],
    "smaller volumes during a restart": [
        edit(storage_size="2Gi"),
        *FOUR,
        run("restart", 7),
        edit(storage_size="1Gi"),
        wish("deploy"),
    ],
}


@pytest.mark.exhaustive
@pytest.mark.parametrize(("storage", "choice"), [("local", 0), ("dynamic", -1), ("local", -1), ("dynamic", 0)])
@pytest.mark.parametrize("story", STORIES)
def test_advice_leads_out_of_known_dead_ends(site, story, storage, choice):
    user = User(site, storage, itemgetter(choice))
    for move in STORIES[story]:
        move(user)
    user.follow_status()
    user.deploy_until_it_serves()


def name_playbook_of_one_step(monkeypatch):
    def build_remedy(spec, steps, **_state):
        refused = next(step for step in steps if step.operation not in spec.operations)
        return Remedy(plan.playbook_for_operation(refused.operation))

    monkeypatch.setattr(plan, "_build_remedy_for_steps", build_remedy)


def advise_waiting_for_decommissioned_node(monkeypatch):
    check = disruption._check_nodes_settled
    wrong = {"sentence": "Wait until they have finished.", "hopeless": False, "remedies": ()}
    monkeypatch.setattr(disruption, "_check_nodes_settled", lambda *arguments: replace(check(*arguments), **wrong))


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("spoil", "first_seed", "circle"),
    [
        (name_playbook_of_one_step, 138, "scale: operation_not_allowed, upgrade: operation_not_allowed"),
        (advise_waiting_for_decommissioned_node, 58, "stop: nodes_settled, stop: nodes_settled"),
    ],
)
def test_histories_find_wrong_advice(monkeypatch, spoil, first_seed, circle):
    """About one history in a hundred meets each case, so the search begins at one that is known to."""
    spoil(monkeypatch)
    failures = list_failures(range(first_seed, first_seed + 1000))
    assert any(circle in failure.partition("\n")[0] for failure in failures)


@pytest.mark.parametrize("playbook", [name for name in plan.OPERATIONS_BY_PLAYBOOK if name != "remove"])
def test_advice_knows_what_each_playbook_allows(playbook):
    assert list(plan.OPERATIONS_BY_PLAYBOOK[playbook]) == read_operations(playbook)


def test_fewer_nodes_and_another_image_need_rollout(site):
    user = deploy(site, replicas=4)
    user.edit_inventory(replicas=3, image=NEW_IMAGE)
    for playbook in ("scale", "upgrade"):
        assert list_commands(user.run(Command(playbook))) == [
            f"rollout -e kaiwudb_image={NEW_IMAGE} -e kaiwudb_replicas=3"
        ]


def test_stop_after_decommission_is_refused_at_once(site):
    user = deploy(site, replicas=4)
    user.pursue(Command("decommission", {"node": "kw-3"}))
    began = site.clock.now
    assert list_commands(user.run(Command("stop"))) == [
        "scale -e kaiwudb_replicas=3 -e kaiwudb_confirm=1",
        "decommission -e kaiwudb_node=kw-3 -e kaiwudb_node_state=active",
    ]
    assert site.clock.now - began < 1


@pytest.mark.parametrize(
    ("earlier", "variable"),
    [(None, "kaiwudb_forget=cpu"), pytest.param("1", "kaiwudb_cpu=1", marks=pytest.mark.exhaustive)],
)
def test_run_that_continues_an_abandoned_change_prints_the_way_back(site, earlier, variable):
    user = deploy(site, cpu=earlier)
    before = site.options_in_force()
    user.edit_inventory(cpu="500m")
    assert user.run(DEPLOY, kill_at=7).is_killed
    user.edit_inventory(cpu=None)
    [warning] = user.run(DEPLOY).result["warnings"]
    assert warning.endswith(f"To undo the change: ansible-playbook kaiwudb.kubernetes.deploy -e {variable}")
    assert user.run(Command("deploy", dict([variable.removeprefix("kaiwudb_").split("=")])))
    assert site.options_in_force() == before


def test_run_that_continues_a_change_of_the_inventory_does_not_warn(site):
    user = deploy(site)
    user.edit_inventory(cpu="500m")
    assert user.run(DEPLOY, kill_at=7).is_killed
    assert user.run(DEPLOY).result["warnings"] == []
