# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options cannot take the store away from the database."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan import sleep, store_place
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.pod_template import (
    build_database_pod_template,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES

from tests.support.cluster.factories import live, plan, spec, spec_for
from tests.support.cluster.runs import refused

STORE = "/kaiwudb/deploy/kaiwudb-container"
START = ["/kaiwudb/bin/kwbase", "start", "--insecure"]
OWN = {"name": "datadir", "mountPath": STORE}
LOGS = {"name": "datadir", "mountPath": "/var/log/kaiwudb", "subPath": "logs"}
SCRATCH = ({"name": "scratch", "emptyDir": {}},)


def override(*mounts, volumes=SCRATCH, **fields):
    container = {"name": "kaiwudb", "volumeMounts": list(mounts), **fields}
    return {"pod_overrides": {"spec": {"containers": [container], "volumes": list(volumes)}}}


@pytest.mark.parametrize(
    ("options", "mounts"),
    [
        (override(LOGS), [OWN, LOGS]),
        (override({"name": "datadir", "subPath": "a"}), [OWN | {"subPath": "a"}]),
        (override(OWN | {"mountPath": "/kaiwudb/deploy"}), [OWN | {"mountPath": "/kaiwudb/deploy"}]),
        (override(OWN | {"mountPath": "/d"}, command=[*START, "--store=/d"]), [OWN | {"mountPath": "/d"}]),
        (override({"name": "scratch", "mountPath": f"{STORE}/logs"}), [OWN]),
        (override(command=["/start.sh"]), [OWN]),
        ({"extra_args": [f"--ts-store={STORE}"]}, [OWN]),
        (override(OWN | {"mountPath": "/kaiwudb"}, command=["/start.sh"]), [OWN | {"mountPath": "/kaiwudb"}]),
        (override(command=[*START, "--store=$(STORE)"]), [OWN]),
        (override(command=[*START, f"--store=path={STORE},size=1GiB"]), [OWN]),
    ],
)
def test_overrides_that_keep_the_store_on_its_volume_are_accepted_and_restart_nothing_later(options, mounts):
    container = build_database_pod_template(spec(**options))["spec"]["containers"][0]
    assert [mount for mount in container["volumeMounts"] if mount["name"] == "datadir"] == mounts
    state = live(options=spec(**options))
    assert not plan(state, **options).steps
    assert plan(state, memory="4Gi").steps
    assert not store_place.warn_of_misplaced_store(state)


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({"extra_args": [f"--store=path={STORE},size=1GiB"]}, "twice"),
        ({"extra_args": ["-s", f"{STORE}/"]}, "twice"),
        ({"extra_args": [f"-s{STORE}"]}, "twice"),
        ({"extra_args": ["--store=/other"]}, "ends with the pod"),
        ({"extra_args": ["--store=type=mem,size=1GiB"]}, "ends with the pod"),
        ({"extra_args": ["--ts-store=/tmp/ts"]}, "ends with the pod"),
        ({"extra_args": ["--ts-store", "path=/other"]}, "ends with the pod"),
        (override(args=[f"--store={STORE}"]), "twice"),
        (override(OWN | {"mountPath": "/d"}, args=["--store=/d"]), "twice"),
        (override(command=START), "not on volume datadir"),
        (override(command=[*START, "--store=/other"]), "not on volume datadir"),
        (override(volumeMounts=None), "not mounted"),
        (override(OWN | {"name": "scratch"}), "not mounted"),
        (override({"name": "scratch", "mountPath": f"{STORE}/"}), "not on volume datadir"),
        (override({"name": "scratch", "mountPath": f"{STORE}/tsdb"}), "ends with the pod"),
        (override(OWN | {"readOnly": True}), "read-only"),
        (override(volumes=[{"name": "datadir", "emptyDir": {}}]), "another volume"),
    ],
)
def test_options_that_lose_the_store_or_open_it_twice_are_refused_even_if_confirmed(options, words):
    with refused("invalid_option", words, option=next(iter(options))):
        plan(live(), confirm="kw", **options)


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ({}, override(OWN | {"subPath": "a"})),
        ({}, override(OWN | {"mountPath": "/kaiwudb/deploy"})),
        ({}, override(LOGS | {"mountPath": f"{STORE}/tsdb"})),
        (override({"name": "datadir", "subPath": "a"}), override(LOGS)),
        ({}, {"extra_args": [f"--ts-store={STORE}/series"]}),
        ({"extra_args": [f"--ts-store={STORE}/series"]}, {"extra_args": []}),
    ],
)
def test_store_moves_within_its_volume_only_if_confirmed(before, after):
    state = live(options=spec(**before))
    with refused("invalid_option", "would look for it", option=next(iter(after))):
        plan(state, confirm="kw", **after)
    assert plan(state, confirm=state.cluster_id, **after).steps


def test_stopped_cluster_keeps_its_store_too():
    state = live(pods=[])
    with refused("invalid_option", "twice", option="extra_args"):
        sleep.plan_change_of_stopped_cluster(spec_for(state, extra_args=["-s", STORE]), state, PROFILES["kwdb"])


def test_cluster_whose_store_is_misplaced_already_gets_a_warning_and_can_be_changed():
    state = live(options=spec(extra_args=["--store=/other"]))
    assert "directory /other of the container" in store_place.warn_of_misplaced_store(state)[0]
    assert plan(state, memory="4Gi").steps


@pytest.mark.parametrize("fields", [{"command": 5}, {"volumeMounts": [{"name": "a"}]}, {"volumeMounts": [3]}])
def test_invalid_container_is_left_to_the_api_server(fields):
    state = live()
    overrides = {"spec": {"containers": [{"name": "kaiwudb", **fields}]}}
    store_place.refuse_template_without_store(spec_for(state, pod_overrides=overrides), state)
