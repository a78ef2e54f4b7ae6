# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The short and the full name of an image."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.images import keep_spelling_of_image
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.images import qualify_image
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall

from tests.support.cluster.factories import OLD, live, spec
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import KW, run_once
from tests.support.cluster.stories import NEW

FULL = f"docker.io/{OLD}"


@pytest.mark.parametrize(
    ("image", "full_name"),
    [
        (OLD, FULL),
        (FULL, FULL),
        ("python:3.13", "docker.io/library/python:3.13"),
        ("docker.io/python:3.13", "docker.io/library/python:3.13"),
        *((name, name) for name in ("ghcr.io/kwdb/kwdb:3", "localhost/kwdb:3", "registry:5000/kwdb:3")),
    ],
)
def test_only_a_name_without_registry_means_docker_hub(image, full_name):
    assert qualify_image(image) == full_name


@pytest.mark.parametrize(
    "options", [{}, {"operations": ("reconfigure",), "defer": True}, {"operations": ("upgrade",), "defer": True}]
)
def test_full_name_changes_nothing_in_a_running_cluster(world, options):
    result = run_once(world, options={"image": FULL, **options})
    assert (result["steps"], result["remaining"], world.writes) == ([], [], [])
    assert read_cluster_info(world, KW | {"image": FULL}, ModuleCall("ann", "r1"))["drift"] == []


def test_playbook_upgrade_writes_the_full_name(clock):
    world = LivingWorld(clock)
    run_once(world, options={"image": FULL, "operations": ("upgrade",)})
    assert world.images() == {FULL}
    assert run_once(world, options={"image": OLD})["steps"] == []


def test_cluster_that_was_never_initialised_gets_the_full_name(clock):
    world = LivingWorld(clock, empty=True)
    run_once(world, options={**NEW, "operations": ("create",)})
    run_once(world, options={**NEW, "image": FULL})
    assert world.images() == {FULL}


def test_full_name_is_a_change_if_a_pod_cannot_pull_the_short_one():
    observed = live()
    assert keep_spelling_of_image(spec(image=FULL), observed).image == OLD
    status = {"name": "kaiwudb", "image": OLD, "state": {"waiting": {"reason": "ImageInspectError"}}}
    observed.pods["kw-2"]["status"] = {"phase": "Pending", "containerStatuses": [status]}
    assert keep_spelling_of_image(spec(image=FULL), observed).image == FULL
