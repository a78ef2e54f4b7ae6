# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Within three remedies, a wish comes true or the user has a choice that works, and no row is lost.

KAIWUDB_HISTORIES is the number of invented histories, and KAIWUDB_SEED the number of the first.
"""

import os
from contextlib import closing
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.gates import disruption
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan import plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.remedy import Remedy

from tests.simulation.histories.advice import BadAdvice, Command, User, live_history, read_operations
from tests.simulation.histories.limits import LimitedSite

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
    ("spoil", "circle"),
    [
        (name_playbook_of_one_step, "scale: operation_not_allowed, upgrade: operation_not_allowed"),
        (advise_waiting_for_decommissioned_node, "stop: nodes_settled, stop: nodes_settled"),
    ],
)
def test_histories_find_wrong_advice(monkeypatch, spoil, circle):
    spoil(monkeypatch)
    assert any(circle in failure.partition("\n")[0] for failure in list_failures(range(1000)))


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
