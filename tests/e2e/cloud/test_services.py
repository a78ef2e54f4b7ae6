# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Storage classes, the autoscaler, load balancers and OpenShift's rules, as a user meets them."""

import re

import psycopg
import pytest
import yaml

from tests.e2e.cloud.restricted_v2 import make_project
from tests.e2e.cloud.zonal_disks import CLASS
from tests.support.admission import find_host_address
from tests.support.kind.controller_image import build_python_image
from tests.support.kind.kindlab import IMAGE, INFO, REPO, until, workers

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("providers"),
    pytest.mark.part("cloud-services"),
    pytest.mark.needs("cloud", "local-path-provisioner", "busybox", "psql"),
]

NAME = "orders"
PAGE = (REPO / "docs" / "en" / "cloud.md").read_text(encoding="utf-8")
PROVIDERS = dict(re.findall(r"^### (\w+)[^#]*?```yaml\n(.*?)```", PAGE, re.MULTILINE | re.DOTALL))


def plan_quick_start(place, variables, fails=False):
    host = {"kaiwudb_namespace": place.namespace, "kaiwudb_image": IMAGE, "kaiwudb_security": "generated"}
    inventory = place.inventory({NAME: host | variables})
    return place.playbook("-i", inventory, "kaiwudb.kubernetes.deploy", "--check", fails=fails)


def test_quick_start_without_a_default_class_names_the_class_and_then_plans_with_it(place):
    refusal = plan_quick_start(place, {}, fails=True)
    plan = plan_quick_start(place, {"kaiwudb_storage_class": CLASS})
    print(refusal, plan)
    assert f"Set it to {CLASS}." in refusal
    assert "will survive the loss of a zone, with 1 node in a, 1 node in b, 1 node in c" in plan


@pytest.mark.parametrize("provider", ["EKS", "ACK", "GKE", "AKS", "OpenShift", "k3s"])
def test_inventory_of_the_manual_gives_a_plan(place, provider):
    if provider == "OpenShift":
        make_project(place.namespace)
    variables = yaml.safe_load(PROVIDERS[provider]) | {"kaiwudb_storage_class": CLASS, "kaiwudb_strict": True}
    assert f"create/StatefulSet/{NAME}" in plan_quick_start(place, variables)


def test_pod_that_fits_on_no_machine_ends_the_run_and_the_corrected_run_works(place):
    failed = place.refused(NAME, "unschedulable", node_selector={"pool": "none"})
    assert failed.data["waited"] < 60
    assert "didn't trigger scale-up" in failed.msg
    place.good(NAME, node_selector={})


def test_scale_out_that_gets_no_machine_can_be_taken_back(place):
    rule = {"key": "kubernetes.io/hostname", "operator": "In", "values": sorted(workers())[:3]}
    nodes = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [{"matchExpressions": [rule]}]}}
    place.good(NAME, pod_overrides={"spec": {"affinity": {"nodeAffinity": nodes}}})
    place.refused(NAME, "unschedulable", replicas=4)
    place.good(NAME, replicas=3)
    place.assert_settled(NAME, replicas=3)


def test_load_balancer_needs_a_confirmation_and_admits_only_its_sources(place):
    place.good(NAME, single_node=True)
    assert place.refused(NAME, "invalid_option", outside="loadbalancer", confirm=None).writes == []
    place.good(NAME, outside="loadbalancer", outside_sources=[find_host_address()])
    [ingress] = until(
        "an address", lambda: place.get("service", f"{NAME}-outside")["status"]["loadBalancer"].get("ingress")
    )

    def can_connect():
        try:
            psycopg.connect(host=ingress["ip"], port=26257, user="root", connect_timeout=3).close()
        except psycopg.OperationalError:
            return False
        return True

    until("this machine is admitted", can_connect)
    assert ingress["hostname"] in "".join(place.good(NAME, module=INFO).data["status"])
    assert "is insecure and open" in place.good(NAME, outside_sources=["203.0.113.0/24"]).output
    until("this machine is refused", lambda: not can_connect())
    place.good(NAME, outside_sources=[])
    until("everybody is admitted", can_connect)
    place.assert_settled(NAME)


def test_secure_cluster_and_its_backups_run_under_restricted_v2_without_a_variable(place, tmp_path):
    make_project(place.namespace)
    assert "not an allowed group" in place.run(NAME, check=True, run_as="restricted").msg
    build_python_image("python:3.13", tmp_path / "root")
    claim = {"storageClassName": CLASS, "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    place.create({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "night"}, "spec": claim})
    place.defaults |= {"security": "generated", "strict": True}
    schedule = {"backup_schedule": "daily 02:30", "backup_claim": "night", "backup_options": {}}
    place.good(NAME, **schedule)
    until("the first backup is made", lambda: place.good(NAME, module=INFO).data["backup"]["last"], 180, 3)
    place.assert_settled(NAME, **schedule)
    place.remove(NAME, volumes="wipe")
