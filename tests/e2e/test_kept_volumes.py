# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A cluster is removed, and deployed again on its volumes with another release."""

import subprocess

import pytest

from tests.support.kind.kindlab import REPO, temporary_place
from tests.support.kind.plant import NAME, Plant
from tests.support.kind.rollbacks import NEW, OLD, SINGLE_NODE

pytestmark = [
    pytest.mark.independent,
    pytest.mark.thorough,
    pytest.mark.subjects("volumes", "upgrades"),
    pytest.mark.part("failing-pair"),
    pytest.mark.needs("pair", "real"),
]


def hide_release(image, tag):
    alias = f"{image.rpartition(':')[0]}:{tag}"
    subprocess.run(["docker", "tag", image, alias], check=True)
    subprocess.run([REPO / "tests/lab/kind/load", alias], check=True)
    return alias


def test_older_release_does_not_start_under_any_name(tmp_path):
    newer = hide_release(NEW, "newer")
    with temporary_place(tmp_path) as place:
        plant = Plant(place, image=newer, waive=[], **SINGLE_NODE)
        plant.play("deploy")
        plant.create_table()
        plant.play("remove", confirm=NAME, deletion_protection=False, volumes="retain")
        for older in (OLD, hide_release(OLD, "older")):
            assert "last used by 3.2.2" in plant.play("deploy", image=older, fails=True)
            assert not place.get("statefulsets")
        plant.play("deploy")
