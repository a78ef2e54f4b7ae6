# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Detection of the Kubernetes cluster's DNS domain before a new cluster depends on it."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import dns

from tests.support.cluster.factories import OLD
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import run_once
from tests.support.failures import refuses_option

NEW_CLUSTER = {"image": OLD, "security": "insecure", "storage": "local"}
COREFILE = """.:53 {
    errors
    kubernetes corp.internal in-addr.arpa ip6.arpa {
       pods insecure
    }
}
"""
SEVERAL_DOMAINS = COREFILE.replace(".:53", "corp.internal:53") + ".:53 {\n kubernetes cluster.local in-addr.arpa\n}\n"


@pytest.fixture
def world(clock):
    return LivingWorld(clock, empty=True)


def planned_domain(world, corefile, **requested):
    """Return the domain that a plan decides on with this configuration of CoreDNS; None if it keeps the default."""
    world.put({"kind": "ConfigMap", "metadata": {"name": "coredns"}, "data": {"Corefile": corefile}})
    decided = run_once(world, options={**NEW_CLUSTER, **requested}, check=True)["plan"]["decided"]
    return next((row["value"] for row in decided if row["option"] == "cluster_domain"), None)


@pytest.mark.parametrize(
    ("text", "domains"),
    [
        (COREFILE, ["corp.internal"]),
        (SEVERAL_DOMAINS, ["corp.internal", "cluster.local"]),
        ("kubernetes in-addr.arpa cluster.local. {", ["cluster.local"]),
        ("kubernetes {\n", []),
        ("  # kubernetes x\n forward . /etc/resolv.conf", []),
        ("", []),
    ],
)
def test_domains_are_read_from_the_corefile(text, domains):
    assert dns.parse_corefile_domains(text) == domains


@pytest.mark.parametrize(
    ("text", "domain"),
    [
        ("search db.svc.corp.lan svc.corp.lan corp.lan example.com\nnameserver 10.96.0.10\n", "corp.lan"),
        ("nameserver 10.96.0.10\nsearch example.com db.svc.cluster.local svc.cluster.local\n", "cluster.local"),
        pytest.param("search other-db.svc.x svc.x\n", "", id="pod-with-own-dns"),
        ("", ""),
    ],
)
def test_domain_is_read_from_the_resolv_conf_of_a_pod(text, domain):
    assert dns.parse_domain_from_resolv_conf(text, "db") == domain


def test_new_cluster_uses_the_domain_in_the_corefile_unless_it_has_several_or_one_is_requested(world):
    assert planned_domain(world, SEVERAL_DOMAINS) is None
    assert planned_domain(world, COREFILE) == "corp.internal"
    assert planned_domain(world, COREFILE, cluster_domain="cluster.local") is None


def test_deploy_stops_before_initialization_if_pods_have_another_dns_domain(world):
    world.domain = "corp.internal"
    with refuses_option("cluster_domain", "cluster_domain=corp.internal"):
        run_once(world, options=NEW_CLUSTER)
    assert not world.initialized
    again = {**NEW_CLUSTER, "cluster_domain": "corp.internal"}
    steps = [step["id"] for step in run_once(world, options=again, check=True)["plan"]["steps"]]
    assert steps == ["repair/Secret/kw-app", "create/StatefulSet/kw", "initialize"]
