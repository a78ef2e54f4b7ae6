# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pods without a user of their own, for OpenShift."""

import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan import openshift

from tests.support.cluster.factories import live, spec
from tests.support.cluster.runs import refused, run_once
from tests.support.cluster.world import World

PROJECT = {"metadata": {"name": "db", "annotations": {openshift.UID_RANGE: "1000680000/10000"}}}


@pytest.mark.parametrize(
    ("namespace", "options", "run_as"),
    [
        (PROJECT, {}, "openshift"),
        (PROJECT, {"run_as": "image"}, "image"),
        (PROJECT, {"pod_security_context": {"fsGroup": 7}}, None),
        ({"metadata": {"name": "db"}}, {}, None),
        (None, {}, None),
    ],
)
def test_new_cluster_recognises_openshift_unless_the_user_has_chosen(namespace, options, run_as):
    assert openshift.choose_run_as(spec(**options), namespace).run_as == run_as


@pytest.mark.parametrize("kind", ["StatefulSet", "CronJob"])
@pytest.mark.parametrize("security", ["insecure", "generated"])
def test_pods_name_no_user_and_no_group(kind, security):
    manifest = str(live(options=spec(run_as="openshift", security=security, backup_schedule="hourly")).objects[kind])
    assert re.findall(r"'(runAsUser|runAsGroup|fsGroup)'", manifest) == []
    assert "restricted-v2" in manifest


def test_other_kubernetes_is_refused_before_a_pod_restarts(clock):
    world = World(clock)
    with refused("invalid_option", option="run_as", untouched=world):
        run_once(world, options={"run_as": "openshift"})
