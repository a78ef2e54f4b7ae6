# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The proposed size of a cluster grows with the load, and consists of valid options."""

from __future__ import annotations

from typing import Any

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.allowed_values import (
    parse_requested_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.sizing import (
    DATA_SHARE,
    GIB,
    REPLICAS,
    calculate_cluster_size,
    format_size_proposal,
    parse_load,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import InputError


def test_small_load_gets_the_recommended_minimum_size() -> None:
    size = calculate_cluster_size(parse_load(10, "1m", 1, "1d"))
    assert (size.nodes, size.cores, size.memory, size.disk) == (3, 4, 8, 10)


@pytest.mark.parametrize("asked", [(3000, "1s", 1, "365d"), (3000, "1s", 20, "365d"), (100_000, "1s", 10, "2y")])
def test_proposed_disks_hold_all_replicas_and_a_third_stays_free(asked: Any) -> None:
    load, size = parse_load(*asked), calculate_cluster_size(parse_load(*asked))
    assert size.disk * size.nodes * GIB * DATA_SHARE >= load.disk_bytes_per_data_copy * REPLICAS
    assert size.disk <= 4096 * 1.1 and size.cores <= 16


@pytest.mark.parametrize("more", [(6000, "1s", 4, "90d"), (3000, "500ms", 4, "90d"), (3000, "1s", 9, "90d"), (3000, "1s", 4, "180d")])  # fmt: skip
def test_higher_load_or_longer_retention_needs_more_disk(more: Any) -> None:
    larger, smaller = (calculate_cluster_size(parse_load(*load)) for load in (more, (3000, "1s", 4, "90d")))
    assert larger.disk > smaller.disk


def test_proposed_size_is_printed_as_inventory_variables() -> None:
    lines = format_size_proposal(parse_load("3000", "1s", "4", "1y"))
    assert lines[0] == "# 3,000 devices, 4 values every 1 second, kept for 1 year:"
    variables = yaml.safe_load("\n".join(lines))
    options = {name.removeprefix("kaiwudb_"): value for name, value in variables.items()}
    parsed = parse_requested_options({"name": "kw", "namespace": "db", **options})
    assert parsed["replicas"] == calculate_cluster_size(parse_load(3000, "1s", 4, "365d")).nodes


@pytest.mark.parametrize(
    ("asked", "option"),
    [
        (("", "1s"), "size_devices"), ((0, "1s"), "size_devices"), (("3_000", "1s"), "size_devices"),
        ((1, "often"), "size_every"), ((1, 0), "size_every"), ((1, "1s", -1), "size_values"), ((1, "1s", 1, "ever"), "size_retention"),
        ((1, "1s", 1, "365"), "write 365d for days"), ((1, "1s", 1, 365), "write 365d for days"),
    ],
)  # fmt: skip
def test_invalid_load_is_refused_with_the_name_of_its_option(asked: Any, option: str) -> None:
    with pytest.raises(InputError, match=option):
        parse_load(*asked)


def test_load_that_needs_too_many_nodes_is_refused() -> None:
    with pytest.raises(InputError, match="1,613,353 database nodes"):
        calculate_cluster_size(parse_load(10_000_000, "1s", 100, "10y"))
