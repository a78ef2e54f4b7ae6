# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Playbook status warns before a node of the database reaches the limit of memory maps, which a pod cannot change."""

import re

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.memory_maps import (
    read_memory_map_warning,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.status.status import read_cluster_info
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.call import ModuleCall

from tests.support.cluster.factories import spec
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.runs import KW, context


@pytest.mark.parametrize(("maps", "warnings"), [(611, 0), (32764, 0), (32765, 1)])
def test_status_warns_when_half_of_the_memory_maps_are_used(world, maps, warnings):
    world.maps = maps
    lines = [line for line in read_cluster_info(world, KW, ModuleCall("ann"))["status"] if "memory maps" in line]
    assert len(lines) == warnings
    for line in lines:
        assert re.search(r"kw-0 .*32,765 .*65,530 .* w1 .*sysctl -w vm\.max_map_count=10000000$", line)


def test_memory_maps_are_not_read_on_an_engine_without_mapped_files():
    client = Client(Clock())
    assert read_memory_map_warning(context(client, options=spec(engine="bini"))) == client.sent == []
