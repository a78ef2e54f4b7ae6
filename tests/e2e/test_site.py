# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""examples/site.yml creates, grows and upgrades a cluster. It works in check mode before, and changes nothing after."""

import re

import pytest

from tests.support.kind.kindlab import REPO, UPGRADE_IMAGE

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("roles", "manual")]


def test_five_roles_follow_the_inventory(place):
    def play(*words, fails=False, **options):
        variables = {f"kaiwudb_{name}": value for name, value in (place.defaults | options).items()}
        inventory = place.inventory({"site": {}}, **variables)
        return place.playbook("-i", inventory, REPO / "examples/site.yml", *words, fails=fails, seconds=900)

    def list_changed_roles(output):
        tasks = [task for task in output.split("TASK [") if re.match(r"\S+ : (?!Validating)", task)]
        return [number for number, task in enumerate(tasks) if "changed: [site]" in task]

    assert list_changed_roles(play("--check")) == [0, 1, 2, 3, 4]
    assert list_changed_roles(play()) == [0, 1, 2]
    place.await_full_replication("site")
    later = {"replicas": 4, "image": UPGRADE_IMAGE}
    assert list_changed_roles(play(**later)) == [0, 3, 4]
    again = play(**later)
    assert "changed=0" in again
    assert "WARNING" not in again
    assert "playbooks stop, start and remove" in play("-e", "kaiwudb_state=stopped", fails=True, **later)
