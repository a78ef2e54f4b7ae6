# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Whole runs of playbook deploy that repair an edited pod, a deleted StatefulSet, claim or pod, or an interrupted
rollout.
"""

import re
from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import store_identity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError

from tests.support.cluster.factories import JOURNAL, NEW, OLD, spec
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import killed, run_once

DEPLOY = {"image": OLD, "security": "insecure", "operations": ["create", "initialize", "reconfigure", "scale_out"]}


def record_options(world):
    """Write the options into the journal, as a run does."""
    world["ConfigMap/kw-journal"]["data"] = replace(JOURNAL, options=spec().options_to_record()).to_configmap_data()


def test_deploy_repairs_the_image_of_a_pod_and_the_selector_of_a_service(world):
    """This needs no permission for an upgrade. The Service comes first, because clients cannot connect without it."""
    world["Pod/kw-1"]["spec"]["containers"][0]["image"] = "elsewhere/kwdb:3.2.1"
    world["Service/kw-public"]["spec"]["selector"] = {"wrong": "label"}
    assert run_once(world, options=DEPLOY)["steps"] == ["repair/Service/kw-public", "reconfigure/kw-1"]
    assert world["Pod/kw-1"]["spec"]["containers"][0]["image"] == OLD
    assert "wrong" not in world["Service/kw-public"]["spec"]["selector"]
    assert run_once(world, options=DEPLOY)["steps"] == []


def test_deploy_restores_a_deleted_statefulset_and_claim_with_the_data(world):
    record_options(world)
    world.delete("PersistentVolumeClaim", "datadir-kw-1")
    del world.objects["StatefulSet", "kw"]
    foreseen = run_once(world, options=DEPLOY, check=True)["steps"]
    assert run_once(world, options=DEPLOY)["steps"] == foreseen == ["create/StatefulSet/kw", "settle", "reclaim/kw-1"]
    assert "deletionTimestamp" not in world["PersistentVolumeClaim/datadir-kw-1"]["metadata"]
    assert world.node_id_on(1) == 2 and world.ranges_whole(), "with its data"
    stamp = store_identity.identity_from_annotations(world["PersistentVolumeClaim/datadir-kw-1"])
    assert stamp is not None and stamp.node_id == 2, "the new claim says whose data it has"
    assert run_once(world, options=DEPLOY)["steps"] == []


def test_deploy_reads_options_from_pods_if_statefulset_and_journal_are_gone(world):
    """Zones and resources were decided when the cluster was created, and the inventory does not have them."""
    amounts = {"requests": {"cpu": "1"}}
    for name in ("kw-0", "kw-1", "kw-2"):
        pod = world["Pod/" + name]["spec"]
        pod["volumes"] = [*(pod.get("volumes") or ()), {"name": "topology", "configMap": {"name": "kw-topology"}}]
        pod["containers"][0]["resources"] = amounts
    del world.objects["StatefulSet", "kw"], world.objects["ConfigMap", "kw-journal"]
    result = run_once(world, options=DEPLOY)
    made = world["StatefulSet/kw"]["spec"]["template"]["spec"]
    assert "topology" in [volume["name"] for volume in made["volumes"]]
    assert made["containers"][0]["resources"] == amounts
    assert any("journal" in line for line in result["warnings"])


def test_deploy_repairs_a_manually_deleted_statefulset_even_if_a_volume_is_being_deleted(world):
    """The data can only be moved away with a StatefulSet."""
    record_options(world)
    world.delete("PersistentVolume", "db.kw-1")
    world.delete("PersistentVolumeClaim", "datadir-kw-1")
    del world.objects["StatefulSet", "kw"]
    assert run_once(world, options=DEPLOY)["steps"] == ["create/StatefulSet/kw", "settle"]


@pytest.mark.parametrize("check", [True, False])
def test_deploy_of_an_existing_cluster_says_nothing_was_changed_if_the_api_server_is_unreachable(world, check):
    unreachable = KubeError(0, "ConnectionFailed", "https://world cannot be reached: Connection refused", unsent=True)
    world.get = world.list = Mock(side_effect=unreachable)
    with pytest.raises(TaskError, match=r"Connection refused\. Nothing was changed\.$"):
        run_once(world, options=DEPLOY, check=check)


def test_deploy_that_repairs_a_deleted_claim_and_pod_reports_that_the_data_was_lost(world):
    """Somebody deleted the claim, its pod and the content of the directory."""
    record_options(world)
    world.delete("PersistentVolumeClaim", "datadir-kw-1")
    world.delete("Pod", "kw-1")
    world.erase_store(1)
    progress = run_once(world, options=DEPLOY)["progress"]
    (lost,) = (line for line in progress if re.match("kw-1 .*lost.* node 2, .*replace_node .*kaiwudb_node=kw-1$", line))
    assert "with its data" not in str(progress)
    assert lost in run_once(world, options=DEPLOY)["warnings"], "as long as it is so"


def test_plan_after_an_interrupted_rollout_checks_the_gates_for_the_next_pod(clock):
    """The first pod has already restarted."""
    world = LivingWorld(clock)
    with killed(world, after="patch StatefulSet/kw"):
        run_once(world, options={"cache": ".1"})
    world["Node/w2"]["spec"]["unschedulable"] = True
    plan = run_once(world, options={"cache": ".1"}, check=True)["plan"]
    assert [step["id"] for step in plan["steps"]] == ["reconfigure/kw-2", "reconfigure/kw-1", "reconfigure/kw-0"]
    assert [gate["name"] for gate in plan["gates"] if not gate["holds"]] == ["ranges_steady", "place_kept"]


def test_run_also_restores_pods_that_the_controller_replaces_after_the_plan_was_made(clock):
    """Somebody has set another image with kubectl. One pod has it, and the next one gets it while the run begins."""
    world = LivingWorld(clock)
    record_options(world)
    statefulset, how = world["StatefulSet/kw"]["spec"], {"image": OLD, "pre_pull": False}
    statefulset["template"]["spec"]["containers"][0]["image"] = NEW
    statefulset["updateStrategy"]["rollingUpdate"] = {"partition": 2}
    world.settle()
    assert run_once(world, options=how, check=True)["steps"] == ["upgrade/kw-2"]

    def replace_pod_before_the_template_is_written(_counter, write=""):
        if "StatefulSet" in write:
            del world._begin_request
            world["Pod/kw-1"]["spec"]["containers"][0]["image"] = NEW
            world["Pod/kw-1"]["metadata"]["labels"]["controller-revision-hash"] = "r2"

    world._begin_request = replace_pod_before_the_template_is_written
    assert run_once(world, options=how)["steps"] == ["upgrade/kw-2", "upgrade/kw-1"]
    assert world.images() == {OLD}
