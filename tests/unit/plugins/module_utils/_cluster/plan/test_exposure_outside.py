# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""SQL for clients outside of Kubernetes: a separate Service, and its address in playbook status."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import connection_commands

from tests.support.cluster.factories import ids, live, plan, spec
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.runs import context

HOSTS = ["db.example.com", "203.0.113.7", "2001:db8::7"]


@pytest.mark.parametrize(
    ("requested", "kind", "port"),
    [
        ({"outside": "nodeport"}, "NodePort", {"port": 26257}),
        ({"outside": "nodeport", "outside_port": 30257}, "NodePort", {"port": 26257, "nodePort": 30257}),
        ({"outside": "loadbalancer"}, "LoadBalancer", {"port": 26257}),
        ({"outside": "loadbalancer", "outside_port": 5432}, "LoadBalancer", {"port": 5432}),
    ],
)
def test_outside_service_opens_only_the_sql_port_and_has_the_given_annotations(requested, kind, port):
    service = live(options=spec(**requested, outside_annotations={"a": "b"})).objects["Service"]["kw-outside"]
    assert (service["spec"]["type"], service["metadata"]["annotations"]["a"]) == (kind, "b")
    assert service["spec"]["ports"] == [{"name": "sql", "targetPort": 26257, "protocol": "TCP", **port}]


def test_outside_service_is_created_and_deleted_without_a_restart():
    assert ids(plan(outside="nodeport")) == ["create/Service/kw-outside", "repair/StatefulSet/kw"]
    opened = live(options=spec(outside="nodeport"))
    assert ids(plan(opened)) == []
    assert ids(plan(opened, outside="none")) == ["delete/Service/kw-outside", "repair/StatefulSet/kw"]


def test_outside_address_is_the_given_name_or_the_load_balancer_or_a_node():
    balanced = live(options=spec(outside="loadbalancer"))
    assert connection_commands.find_outside_address(spec(), balanced) is None
    balanced.objects["Service"]["kw-outside"]["status"] = {"loadBalancer": {"ingress": [{"ip": "203.0.113.9"}]}}
    assert connection_commands.find_outside_address(spec(), balanced) == ("203.0.113.9", 26257)
    assert connection_commands.find_outside_address(spec(outside_hosts=HOSTS), balanced) == ("db.example.com", 26257)
    opened = live(options=spec(outside="nodeport", outside_port=30257))
    for pod in opened.pods.values():
        pod["status"]["hostIP"] = "192.0.2.1"
    assert connection_commands.find_outside_address(spec(), opened) == ("192.0.2.1", 30257)
    assert connection_commands.find_outside_address(spec(), live()) is None


@pytest.mark.parametrize(
    ("requested", "address"),
    [
        ({}, "postgresql://root@[2001:db8::1]:30257/defaultdb?sslmode=disable"),
        ({"security": "generated"}, "postgresql://app@[2001:db8::1]:30257/defaultdb?sslmode=require (so that "),
        (
            {"security": "generated", "outside_hosts": ["require.example.com"]},
            "postgresql://app@require.example.com:30257/defaultdb?sslmode=verify-full&sslrootcert=ca.crt",
        ),
    ],
)
def test_status_advises_sslmode_verify_full_only_if_the_certificate_has_the_outside_host(requested, address):
    options = spec(outside="nodeport", outside_port=30257, **requested)
    state = live(options=options)
    for pod in state.pods.values():
        pod["status"]["hostIP"] = "2001:db8::1"
    lines = connection_commands.format_connection_commands(context(Client(Clock()), state, options))
    assert lines[lines.index("  from outside Kubernetes") + 1].startswith(f"    {address}")
    assert any(line.endswith("> ca.crt") for line in lines) is ("ca.crt" in address)
