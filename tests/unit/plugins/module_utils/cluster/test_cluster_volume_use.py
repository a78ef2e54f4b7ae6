# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""How a run measures the use of volumes, before it lets them grow."""

from __future__ import annotations

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import growth
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.engine_health import Store
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.factories import claim, live
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.fakes import Client, Clock
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.runs import context

GIB = 1024**3


def test_measured_volume_use_takes_the_larger_one_of_requested_and_actual_size(clock: Clock) -> None:
    """A storage class may round the size up. While a volume is expanded, it is smaller than requested."""
    claims = [{**claim(0), "status": {"capacity": {"storage": "16Gi"}}}]
    claims += [{**claim(1), "status": {"capacity": {"storage": "5Gi"}}}]
    stores = [Store(node, 10 * GIB, GIB, 9 * GIB) for node in (1, 2, 3)]
    usages = growth._measure_volume_use(context(Client(clock), live(extra=claims)), "10Gi", stores)
    assert list(usages) == [
        growth.VolumeUsage(f"kw-{ordinal}", size * GIB, 9 * GIB, 10 * GIB) for ordinal, size in enumerate((16, 10, 10))
    ]
