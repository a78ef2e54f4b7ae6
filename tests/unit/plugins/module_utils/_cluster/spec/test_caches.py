# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The caches of a new cluster follow the memory of its pods; those of other clusters stay as they are."""

import re

import pytest

from tests.support.cluster.factories import REQUIRED, spec, statefulset
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import run_once


def requesting(memory, **more):
    return {"resources": {"requests": {"memory": memory}, **more}}


def sizes_in(item):
    return re.findall(r"--(?:cache|max-sql-memory)=([\w.%]+)", str(item["spec"]))


@pytest.fixture
def world(clock):
    return LivingWorld(clock, empty=True)


def deploy(world, **options):
    """Return the sizes of both caches after a run, and check that one run is enough."""
    run_once(world, options={**REQUIRED, **options})
    assert not run_once(world, options={**REQUIRED, **options})["changed"]
    return sizes_in(world["StatefulSet/kw"])


@pytest.mark.parametrize(
    ("options", "size"),
    [
        ({}, ".25"),
        ({"memory": "8Gi"}, ".25"),
        (requesting("8Gi"), "2048MiB"),
        (requesting("8G", limits={"cpu": "4"}), "1907MiB"),
        (requesting("8Gi", limits={"memory": "16Gi"}), ".25"),
        (requesting("64Mi"), "128MiB"),
        (requesting("0"), ".25"),
        (requesting("much"), ".25"),
        ({**requesting("8Gi"), "pod_overrides": {"spec": {"containers": [{"name": "kaiwudb", **requesting("4Gi")}]}}}, "1024MiB"),
        ({**requesting("8Gi"), "pod_overrides": {"spec": {"containers": [{"name": "agent", **requesting("4Gi")}]}}}, "2048MiB"),
    ],
)  # fmt: skip
def test_automatic_cache_is_a_quarter_of_the_limit_or_else_of_the_request(options, size):
    assert sizes_in(statefulset(spec(cache="auto", max_sql_memory="auto", **options))) == [size, size]


def test_caches_of_a_new_cluster_follow_every_change_of_its_memory(world):
    assert deploy(world, **requesting("8Gi"), strict=True) == ["2048MiB"] * 2
    assert deploy(world, **requesting("16Gi"), strict=True) == ["4096MiB"] * 2
    assert deploy(world, memory="2Gi") == [".25"] * 2
    assert deploy(world, **requesting("8Gi")) == ["2048MiB"] * 2


@pytest.mark.parametrize(
    ("options", "sizes"),
    [
        ({"cache": ".25"}, [".25", "2048MiB"]),
        ({"max_sql_memory": "1GiB"}, ["2048MiB", "1GiB"]),
        ({"profile": "trial"}, ["128MiB", "128MiB"]),
        ({"forget": ["cache"]}, ["2048MiB", "2048MiB"]),
    ],
)
def test_given_sizes_win(world, options, sizes):
    assert deploy(world, **requesting("8Gi"), **options) == sizes


def test_forgotten_size_follows_the_memory_again(world):
    deploy(world, **requesting("8Gi"), cache="1GiB")
    assert deploy(world, forget=["cache"]) == ["2048MiB"] * 2


def test_cluster_that_remembers_a_share_keeps_it_until_auto_is_given(world):
    deploy(world, **requesting("8Gi"), cache=".25", max_sql_memory=".25")
    assert not run_once(world, options={**REQUIRED, "forget": ["cache"], "strict": True})["changed"]
    assert deploy(world, cache="auto") == ["2048MiB", ".25"]


def test_auto_is_remembered_even_if_it_changes_no_argument(world):
    deploy(world, memory="8Gi", cache=".25")
    assert deploy(world, cache="auto") == [".25"] * 2
    assert deploy(world, **requesting("8Gi")) == ["2048MiB"] * 2


def test_caches_stay_if_statefulset_and_journal_are_lost(world):
    before = deploy(world, **requesting("8Gi"), cache=".25")
    world["Pod/kw-0"]["spec"]["containers"] = world["StatefulSet/kw"]["spec"]["template"]["spec"]["containers"]
    del world.objects["StatefulSet", "kw"], world.objects["ConfigMap", "kw-journal"]
    run_once(world, options=REQUIRED)
    assert sizes_in(world["StatefulSet/kw"]) == before
