# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of module kaiwudb_live_page: which clusters are on the page, and whether it is served or written."""

from types import SimpleNamespace

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_live_page

from tests.support.failures import refuses_option

ORDERS = {"name": "orders", "namespace": "db"}


@pytest.fixture(autouse=True)
def only_bini_has_an_admin_ui(monkeypatch):
    monkeypatch.setattr(kaiwudb_live_page, "detect_admin_ui", lambda cluster: cluster.names.name == "bini")


def module_in_check_mode(*clusters, **options):
    given = {"clusters": list(clusters), **options}
    checked = ArgumentSpecValidator(kaiwudb_live_page.MODULE.arguments).validate(given)
    return SimpleNamespace(params=checked.validated_parameters, check_mode=True)


def run(*clusters, **options):
    return kaiwudb_live_page.run_module(module_in_check_mode(*clusters, **options), ModuleCall())


def test_clusters_with_an_admin_ui_or_with_page_false_are_left_out():
    others = ORDERS | {"name": "bini"}, ORDERS | {"inventory_host": "orders-us", "page": False}
    expected = {"changed": False, "others": ["bini", "orders-us"], "msg": "would write the page of 1 cluster"}
    assert run(ORDERS, *others) == expected | {"served": False}
    assert "would" not in run(*others)["msg"]


@pytest.mark.parametrize(
    ("options", "action"),
    [({"port": 0}, "write"), ({"seconds": 1}, "serve"), ({"serve": True, "port": 65535}, "serve"), ({"serve": False, "seconds": 9}, "write")],
)  # fmt: skip
def test_page_is_served_with_option_serve_or_seconds_and_otherwise_written_to_a_file(options, action):
    assert run(ORDERS, **options)["msg"].startswith(f"would {action} ")


@pytest.mark.parametrize(("option", "value"), [("port", -1), ("port", 65536), ("seconds", 0)])
def test_live_page_refuses_options_port_and_seconds_out_of_range(option, value):
    with refuses_option(option, str(value)):
        run(ORDERS, **{option: value})


def test_huge_option_seconds_of_the_live_page_is_refused_with_the_limit():
    with refuses_option("seconds", str(65535**2)):
        run(ORDERS, seconds=10**400)


def test_live_page_module_refuses_two_clusters_with_the_same_host_name():
    with refuses_option("clusters", "orders"):
        run(ORDERS, ORDERS | {"namespace": "other"})


def test_connection_of_a_cluster_overrides_that_of_the_module():
    own = {"connection": {"context": "eu-1", "api_key": "t0ken"}}
    module = module_in_check_mode(ORDERS | own, context="default", host="https://k8s.example")
    [cluster] = kaiwudb_live_page.parse_watched_clusters(module)
    assert cluster.connection.items() >= {"context": "eu-1", "api_key": "t0ken", "host": "https://k8s.example"}.items()
