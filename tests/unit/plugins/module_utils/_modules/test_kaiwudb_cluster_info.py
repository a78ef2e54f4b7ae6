# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module kaiwudb_cluster_info: it either lists a cluster's problems, or checks that it stays healthy."""

from types import SimpleNamespace

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._modules import kaiwudb_cluster_info

from tests.support.cluster.world import World, use_fake_clock


@pytest.mark.parametrize(("healthy_for", "problems"), [(None, []), (0, None)])
def test_module_returns_problems_only_without_healthy_for(monkeypatch, healthy_for, problems):
    world = World(use_fake_clock(monkeypatch))
    monkeypatch.setattr(kaiwudb_cluster_info, "Client", lambda _connection: world)
    options = {"name": "kw", "namespace": "db", "healthy_for": healthy_for}
    checked = ArgumentSpecValidator(kaiwudb_cluster_info.MODULE.arguments).validate(options)
    module = SimpleNamespace(params=checked.validated_parameters)
    result = kaiwudb_cluster_info.run_module(module, ModuleCall())
    assert (result["changed"], result.get("problems"), result["requests"]["writes"]) == (False, problems, 0)
