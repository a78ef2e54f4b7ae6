# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nothing is open to the outside by accident: confirmations, warnings and source ranges."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan import exposure

from tests.support.cluster.factories import NEW, ids, live, observed, plan, refusal, spec
from tests.support.cluster.runs import run_once
from tests.support.cluster.world import World

PLANT = ["203.0.113.0/24"]
BALANCER = {"outside": "loadbalancer"}
DEVICES = {"ipBlock": {"cidr": PLANT[0]}}
APPS = {"namespaceSelector": {"matchLabels": {"team": "apps"}}}


@pytest.mark.parametrize(
    ("before", "change"),
    [
        (None, BALANCER),
        ({}, {"outside": "nodeport"}),
        ({}, {"service_type": "LoadBalancer"}),
        ({}, {**BALANCER, "image": NEW, "operations": ["upgrade"]}),
        ({"outside": "nodeport"}, BALANCER),
        ({**BALANCER, "outside_sources": PLANT}, {"outside_sources": []}),
        ({**BALANCER, "outside_sources": PLANT}, {"outside_sources": ["0.0.0.0/0"]}),
        ({**BALANCER, "outside_sources": PLANT}, {"outside_sources": [*PLANT, "2001:db8::/32"]}),
    ],
)
def test_opening_an_insecure_cluster_needs_its_name(before, change):
    state = observed() if before is None else live(options=spec(**before))
    assert refusal(state, confirm=None, **change).facts["option"] == "confirm"
    assert plan(state, confirm="kw", **change).steps


def test_service_of_an_open_cluster_is_repaired_without_a_confirmation():
    state = live(options=spec(**BALANCER), without=["Service/kw-outside"])
    assert ids(plan(state, confirm=None, **BALANCER)) == ["create/Service/kw-outside"]


def test_secure_cluster_opens_without_confirmation_or_warning():
    assert "create/Service/kw-outside" in ids(plan(observed(), confirm=None, security="generated", **BALANCER))
    assert exposure.warn_of_open_insecure_cluster(spec(security="generated", **BALANCER)) == []


def test_run_without_a_change_warns_of_an_open_cluster(clock):
    world = World(clock)
    run_once(world, options=BALANCER)
    assert "root without a password" in str(run_once(world)["warnings"])


@pytest.mark.parametrize(
    ("options", "ranges", "peers"),
    [
        (BALANCER, PLANT, None),
        ({**BALANCER, "sql_clients": [APPS]}, PLANT, [APPS, DEVICES]),
        ({"outside": "nodeport"}, None, [{"namespaceSelector": {}}, DEVICES]),
    ],
)
def test_sources_keep_their_addresses_and_pass_the_policy(options, ranges, peers):
    objects = live(options=spec(security="generated", outside_sources=PLANT, **options)).objects
    service = objects["Service"]["kw-outside"]["spec"]
    assert service["externalTrafficPolicy"] == "Local"
    assert service.get("loadBalancerSourceRanges") == ranges
    assert objects["NetworkPolicy"]["kw"]["spec"]["ingress"][1].get("from") == peers


@pytest.mark.parametrize("before", [[], ["192.0.2.0/24", "2001:db8::/32"]])
def test_admitting_fewer_addresses_needs_no_confirmation(before):
    state = live(options=spec(**BALANCER, outside_sources=before))
    assert plan(state, confirm=None, outside_sources=["192.0.2.128/25"]).steps


def test_sources_of_an_earlier_run_are_not_dropped_by_a_switch_to_a_node_port():
    state = live(options=spec(**BALANCER, outside_sources=PLANT))
    assert refusal(state, outside="nodeport").facts["option"] == "outside_sources"


def test_addresses_in_sql_clients_get_a_warning_that_names_the_right_option():
    assert "outside_sources" in str(plan(observed(), security="generated", sql_clients=[DEVICES], **BALANCER).warnings)
