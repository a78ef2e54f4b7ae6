# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""How pods on volumes of a storage class learn their zones: from the plan, from a run that waits, and in their script."""

import os
import subprocess

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.context.locality import tell_pods_their_zones
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine import start_command, start_script

from tests.support.cluster.factories import NAMES, ids, kube_node, live, plan, pod, refusal, spec
from tests.support.cluster.fakes import Client
from tests.support.cluster.runs import context

NODES = [kube_node(f"w{number}", zone=zone) for number, zone in enumerate("abc", 1)]
PLACES = {"kw-0": "zone=a\nw1\n", "kw-1": "zone=b\nw2\n", "kw-2": "zone=c\nw3\n"}
WITH_ZONES = spec(storage="dynamic", locality="node")


def topology(last_entry):
    return NAMES.build_manifest("ConfigMap", NAMES.topology, data={**PLACES, "kw-2": last_entry})


def test_existing_cluster_restarts_for_its_zones_only_if_asked():
    state = live(options=spec(storage="dynamic"))
    assert ids(plan(state, NODES)) == []
    first, *restarts = plan(state, NODES, locality="node").steps
    assert first.desired["data"] == PLACES
    assert [step.pod for step in restarts] == ["kw-2", "kw-1", "kw-0"]
    assert refusal(state, None, locality="node").reason == "api_forbidden"


@pytest.mark.parametrize(("entry", "steps"), [("zone=c\nw9\n", []), ("zone=a\nw9\n", ["repair/ConfigMap/kw-topology"])])
def test_pod_on_another_machine_is_drift_only_in_another_zone(entry, steps):
    assert ids(plan(live(options=WITH_ZONES, extra=[topology(entry)]), NODES)) == steps


@pytest.mark.parametrize(("may_read_nodes", "entry"), [(True, "zone=c\nw3\n"), (False, "zone=a\nw3\n")])
def test_starting_pod_is_told_its_place_once(clock, may_read_nodes, entry):
    objects = [topology("zone=a\nw9\n"), pod(2, ready=False)]
    client = Client(clock, *NODES, *objects)
    if not may_read_nodes:
        client.forbid("get", "Node")
    ctx = context(client, live(options=WITH_ZONES, extra=objects), WITH_ZONES)
    tell_pods_their_zones(ctx)
    tell_pods_their_zones(ctx)
    assert client.objects["ConfigMap", NAMES.topology]["data"] == {**PLACES, "kw-2": entry}
    assert [kind for verb, kind, _name in client.sent if verb == "patch"] == ["ConfigMap", "Pod"]
    assert ("warnings" in ctx.handover.first) != may_read_nodes


@pytest.mark.parametrize(
    ("stored", "entry", "output"),
    [
        ("lost+found", "zone=a\nw1\n", "start --locality=zone=a"),
        ("lost+found", "\nw1\n", "start"),
        ("lost+found", "zone=b\nw2\n", "waits"),
        ("lost+found", None, "waits"),
        ("CURRENT", "zone=a\nw2\n", "start --locality=zone=a"),
        ("CURRENT", None, "start"),
    ],
)
def test_only_a_pod_without_data_depends_on_a_run(tmp_path, stored, entry, output):
    (tmp_path / "store" / stored).mkdir(parents=True)
    if entry:
        (tmp_path / "kw-0").write_text(entry)
    preparation = start_script.Preparation(store="store", sql_port=5, adds_locality=True, awaits_locality=True)
    argv = start_script.wrap_in_start_script(["echo", "start"], preparation)
    fake_sleep = 'sleep() { [ "$1" = 1 ] || exit; [ "$seconds" -lt 150 ] || { echo waits; exit; }; }\n'
    argv[2] = fake_sleep + argv[2].replace(start_command.TOPOLOGY, ".")
    env = {**os.environ, "POD_NAME": "kw-0", "KAIWUDB_KUBE_NODE": "w1"}
    assert subprocess.check_output(argv, cwd=tmp_path, env=env, text=True, timeout=60).strip() == output
