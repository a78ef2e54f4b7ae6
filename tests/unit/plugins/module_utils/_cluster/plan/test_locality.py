# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The locality of database nodes: labels, the topology ConfigMap and the start of a pod with it; the table of
placements in a plan.

No node restarts because others are added or removed.
"""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.new_cluster import (
    choose_default_locality,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.plan import format_volume_table
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.step_kinds import Trait
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import manifests, pod_template
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.kube_nodes import (
    localities_by_kube_node,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status import status
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.profiles import PROFILES
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import (
    NEW,
    RETIRED,
    WORKERS,
    ZONED,
    ids,
    kube_node,
    live,
    observed,
    plan,
    plan_of,
    spec,
    spec_for,
    statefulset,
    step_of,
    store_annotation,
    volume,
)
from tests.support.cluster.fakes import client_with
from tests.support.cluster.runs import run_once
from tests.support.cluster.single_steps import run_start_command

REGION = {"topology.kubernetes.io/region": "eu-1"}
CREATE, REPAIR = "create/ConfigMap/kw-topology", "repair/ConfigMap/kw-topology"


# ---- placement of volumes


def test_plan_with_new_volumes_shows_their_placement():
    found = plan_of(spec(local_path="/data"), observed(volume(1, "b1")), ZONED)
    rows = found.to_module_result()["placement"]
    assert [{name: value for name, value in row.items() if name != "why"} for row in rows] == [
        {"ordinal": 0, "kubernetes_node": "a1", "zone": "a", "directory": "/data/db.kw-0", "size": "10Gi"},
        {"ordinal": 1, "kubernetes_node": "b1", "zone": "b", "directory": "/var/lib/kaiwudb/db.kw-1", "size": "10Gi"},
        {"ordinal": 2, "kubernetes_node": "c1", "zone": "c", "directory": "/data/db.kw-2", "size": "10Gi"},
    ]
    assert rows[1]["why"] == "kept"
    lines = found.format_plan_lines()
    header = next(index for index, line in enumerate(lines) if "ordinal" in line)
    assert lines[header + 1 : header + 3] == [
        f"  0        a1               a     /data/db.kw-0             10Gi  {rows[0]['why']}",
        "  1        b1               b     /var/lib/kaiwudb/db.kw-1  10Gi  kept",
    ]


def test_scale_out_shows_the_placement_of_new_and_kept_volumes():
    found = plan(live(extra=[volume(4, "w5", **RETIRED)]), replicas=4)
    assert [row["kubernetes_node"] for row in found.placement] == ["w1", "w2", "w3", "w4", "w5"]
    reasons = [row["why"] for row in found.placement]
    assert reasons[:3] == ["kept"] * 3 and reasons[3].endswith("0 on w4") and reasons[4].startswith("kept, ")
    assert all(row["zone"] is None for row in found.placement)
    assert plan(live()).placement == () and format_volume_table(()) == [], "no table without a new volume"


# ---- locality of database nodes


def test_localities_are_read_from_labels_of_kubernetes_nodes():
    nodes = [kube_node("w1", zone="a", **REGION), kube_node("w2", zone="b"), kube_node("w3", **REGION)]
    found = localities_by_kube_node([*nodes, {"metadata": {"name": "w4"}}])
    assert found == {"w1": "region=eu-1,zone=a", "w2": "zone=b"}
    assert localities_by_kube_node(None) == {}


def test_new_cluster_gets_its_topology_configmap_before_its_pods():
    found = plan_of(choose_default_locality(spec(), ZONED), observed(), ZONED)
    assert ids(found).index("volume/kw-2") < ids(found).index(CREATE) < ids(found).index("create/StatefulSet/kw")
    step = step_of(found, CREATE)
    assert step.operation == "create"
    assert step.desired["data"] == {"kw-0": "zone=a\n", "kw-1": "zone=b\n", "kw-2": "zone=c\n"}
    assert found.changes["ConfigMap/kw-topology kw-1"] == (None, "zone=b")
    assert CREATE not in ids(plan_of(spec(), observed(), ZONED))


ZONED_VOLUMES = [
    volume(number, node, uid=f"claim-{number}", **store_annotation(number))
    for number, node in enumerate(("a1", "b1", "c1"))
]


def cluster_in_three_zones(*extra, **more):
    made = choose_default_locality(spec(), ZONED)
    topology = manifests.build_topology_configmap(made, {"kw-0": "zone=a", "kw-1": "zone=b", "kw-2": "zone=c"})
    return live(options=made, extra=[topology, *ZONED_VOLUMES, *extra], **more)


def test_locality_of_a_new_node_is_added_to_the_topology_configmap_without_restarts():
    assert ids(plan(cluster_in_three_zones())) == []
    found = plan(cluster_in_three_zones(), nodes=ZONED, replicas=4)
    assert ids(found) == ["volume/kw-3", REPAIR, "scale_out/kw-3"]
    step = found.steps[1]
    assert step.operation == "scale_out" and step.patch == {"data": {"kw-3": "zone=a\n"}}
    assert step.title == "kw-3 zone=a" and not step.has(Trait.DISRUPTIVE)
    three, four = (statefulset(choose_default_locality(spec(replicas=count), ZONED)) for count in (3, 4))
    assert three["spec"]["template"] == four["spec"]["template"]


def test_topology_configmap_keeps_the_zone_of_a_missing_kubernetes_node():
    others = [node for node in ZONED if node["metadata"]["name"] != "b1"]
    found = plan(cluster_in_three_zones(), nodes=[*others, kube_node("d1", zone="d")], replicas=4)
    assert found.steps[1].patch == {"data": {"kw-3": "zone=d\n"}}


def test_scale_out_removes_pods_that_no_longer_exist_from_the_topology_configmap():
    old = manifests.build_topology_configmap(spec(), {f"kw-{number}": "zone=z" for number in (0, 1, 2, 4)})
    found = plan(cluster_in_three_zones(old, volume(4, "b1", **RETIRED)), nodes=ZONED, replicas=4)
    data = {"kw-0": "zone=a\n", "kw-1": "zone=b\n", "kw-2": "zone=c\n", "kw-3": "zone=a\n", "kw-4": None}
    assert step_of(found, REPAIR).patch == {"data": data}


def test_cluster_without_locality_gets_no_topology_configmap_when_it_grows():
    state = live()
    wanted = spec_for(state, replicas=4)
    assert wanted.locality is None
    assert [name for name in ids(plan_of(wanted, state, [*WORKERS, *ZONED])) if "topology" in name] == []


def test_locality_that_is_enabled_later_restarts_the_pods():
    found = plan(live(extra=ZONED_VOLUMES), ZONED, locality="zone")
    assert ids(found) == [CREATE, "reconfigure/kw-2", "reconfigure/kw-1", "reconfigure/kw-0"]
    assert found.steps[0].operation == "reconfigure" and found.steps[1].has(Trait.DISRUPTIVE)


# ---- start of a pod


def start_command(**requested):
    pod = pod_template.build_pod_template(spec(**requested), PROFILES["kwdb"], supports_sleep_action=True)
    return pod["spec"]["containers"][0]["command"]


def start_arguments(tmp_path, text, locality):
    """Return the arguments with which the engine would start."""
    command = start_command(locality=locality)
    assert command[0] == "/bin/sh" and command[4] == "/kaiwudb/bin/kwbase"
    if text is not None:
        (tmp_path / "kw-1").write_text(text)
    script = command[2].replace("/etc/kaiwudb.kubernetes/topology", str(tmp_path))
    words = ["/bin/sh", "-c", script, "sh", "/usr/bin/printf", "%s\\n", *command[5:]]
    done = run_start_command(words, {"POD_NAME": "kw-1"})
    assert (done.returncode, done.stderr) == (0, "")
    return done.stdout.splitlines()


@pytest.mark.parametrize(
    ("locality", "text", "added"),
    [
        ("zone", "region=eu-1,zone=a\n", ["--locality=region=eu-1,zone=a"]),
        ("zone", "zone=a", ["--locality=zone=a"]),
        ("zone", "", []),
        ("zone", None, []),
        # REBALANCE of KWDB 3.2.1 uses the last region, and needs a different one for each node.
        ("node", "region=eu-1,zone=a\n", ["--locality=region=eu-1,zone=a,region=kw-1"]),
    ],
)
def test_pod_starts_the_database_with_its_locality_if_it_is_known(tmp_path, locality, text, added):
    assert start_arguments(tmp_path, text, locality) == [*start_command()[1:], *added]


def test_locality_in_extra_args_takes_precedence():
    command = start_command(locality="zone", extra_args=["--locality=rack=7"])
    assert command[0] == "/kaiwudb/bin/kwbase" and command[-1] == "--locality=rack=7"


# ---- whole runs and status


FORBIDDEN = KubeError(403, "Forbidden", "no")


@pytest.mark.parametrize("steps", [[], [CREATE], [REPAIR]], ids=["complete", "deleted", "emptied"])
def test_lost_configmap_of_localities_is_recreated_by_a_run_without_options(steps):
    """Otherwise new pods would start without their zone. Kubernetes nodes are listed only if the topology is lost."""
    client = client_with(
        *ZONED, *(item for kind in cluster_in_three_zones().objects.values() for item in kind.values())
    )
    if steps == [CREATE]:
        del client.objects["ConfigMap", "kw-topology"]
    elif steps:
        client.objects["ConfigMap", "kw-topology"]["data"] = {}

    def topology_steps():
        return [step for step in run_once(client, check=True)["steps"] if "topology" in step]

    assert topology_steps() == steps
    assert (("list", "Node", "") in client.sent) is bool(steps)
    client.fail["list", "Node"] = FORBIDDEN
    assert topology_steps() == []


def test_upgrade_recreates_the_lost_configmap_with_the_locality_of_nodes_before_pods_restart():
    state = cluster_in_three_zones(without=["ConfigMap/kw-topology"])
    names = ids(plan(state, nodes=ZONED, image=NEW, operations=["upgrade"]))
    assert names.index(CREATE) < names.index("upgrade/kw-2")


def test_kubernetes_nodes_for_the_locality_are_an_empty_list_if_listing_is_forbidden():
    client = client_with(*ZONED)
    assert len(status.list_kube_nodes_if_allowed(client)) == 4
    client.fail["list", "Node"] = FORBIDDEN
    assert status.list_kube_nodes_if_allowed(client) == []
    client.fail["list", "Node"] = KubeError(500, "InternalError", "no")
    with pytest.raises(KubeError):
        status.list_kube_nodes_if_allowed(client)
