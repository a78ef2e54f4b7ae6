# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The Molecule scenarios of the roles."""

import os
import shutil
import subprocess

import pytest

from tests import REPO
from tests.lab.runner import database
from tests.lab.runner import workspace as ws
from tests.lab.runner.stages import ROLE_SCENARIOS, SCENARIOS

pytestmark = [pytest.mark.thorough, pytest.mark.independent]

SUBJECTS = {
    "bini": "connections",
    "local_pv": "volumes",
    "prepare_ssh": "volumes",
    "scale": "scaling",
    "upgrade": "upgrades",
}


def mark_scenario(name):
    marks = [pytest.mark.subjects(SUBJECTS.get(name, "core"), "roles")]
    marks += (
        [pytest.mark.quick, pytest.mark.part("roles")] if name in ROLE_SCENARIOS else [pytest.mark.part("scenarios")]
    )
    return pytest.param(name, marks=marks)


@pytest.mark.parametrize("scenario", list(map(mark_scenario, SCENARIOS)))
def test_scenario_passes(scenario):
    home = ws.LAB / "ansible" / scenario  # Molecule's state, which simultaneous scenarios must not share
    shutil.rmtree(home / "tmp", ignore_errors=True)  # Molecule would take an interrupted run for a prepared one
    env = {**os.environ, **ws.ansible_env(ws.first()), "ANSIBLE_HOME": str(home)}
    if not database.is_real():
        env.update(zip(database.VARIABLES, database.STAND_IN, strict=True))
    assert subprocess.call([ws.first().bin / "molecule", "test", "-s", scenario], cwd=REPO, env=env, timeout=900) == 0
