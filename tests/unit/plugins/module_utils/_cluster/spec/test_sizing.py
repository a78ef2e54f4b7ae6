# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The proposed size of a cluster grows with the load, and consists of valid options."""

import re
from collections import Counter

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import allowed_values, sizing
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import InputError


@pytest.mark.parametrize(
    ("load", "nodes_cores_memory_disk"),
    [
        ((10, "1m", 1, "1d"), (3, 4, 8, 10)),  # the minimum
        ((3000, "1s", 1, "7d"), (3, 4, 8, 15)),
        ((3000, "1s", 1, "365d"), (3, 4, 8, 680)),
        ((30_000, "1s", 1, "1d"), (3, 6, 12, 55)),
        ((200_000, "1s", 1, "1d"), (7, 16, 32, 160)),  # more nodes for their cores
        ((3000, "1s", 20, "365d"), (10, 4, 8, 4100)),  # more nodes for their disks
        ((100_000, "1s", 10, "2y"), (328, 4, 8, 4100)),  # rounded up beyond the largest disk
        ((32_000_000, "1s", 1, "1h"), (1000, 16, 32, 180)),  # the maximum
    ],
)
def test_proposed_cluster_size_grows_with_the_load(load, nodes_cores_memory_disk):
    assert sizing.calculate_cluster_size(sizing.parse_load(*load, "fast")) == sizing.Size(*nodes_cores_memory_disk)


def propose_for_plant(*arguments):
    return "\n".join(sizing.format_size_proposal(sizing.parse_load(3000, "1s", 10, "90d", *arguments)))


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        ((), ["kaiwudb_durability: journal", "At 2 ms", "about 500 single rows", "data=journal"]),
        (("auto", "0.1ms"), ["kaiwudb_durability: sync", "about 9,600 single rows"]),
        (("sync",), ["send 12 rows of a device together", "a restore 16 days"]),
        (("sync", "4 ms"), ["send 24 rows of a device together", "a restore 32 days"]),
        (("fast",), ["power failure can lose"]),
    ],
)
def test_proposal_follows_the_time_of_a_sync_and_adds_no_cores_for_it(arguments, words):
    proposal = propose_for_plant(*arguments)
    assert [text for text in [*words, 'kaiwudb_cpu: "4"'] if text not in proposal] == []


@pytest.mark.parametrize(
    ("durability", "words"),
    [
        ("", ["kaiwudb_storage_size: 2900Gi", "With VolumeSnapshots, 1900Gi are enough"]),
        ("sync", ["kaiwudb_storage_size: 1900Gi", "It needs disks of 2900Gi"]),
    ],
)
def test_proposal_counts_the_space_and_downtime_of_a_snapshot(durability, words):
    proposal = propose_for_plant(durability)
    assert [text for text in [*words, "about 2 h of downtime"] if text not in proposal] == []


@pytest.mark.parametrize("typed", [2, "2", "0.5", "0ms", "-1ms", "fast", "2m"])
def test_sync_time_without_a_plausible_unit_is_refused(typed):
    with pytest.raises(InputError, match=r"size_sync_time.*such as 2ms"):
        propose_for_plant("", typed)


def simulate_peak_days(retention, interval):
    """Return the most days of rows that a disk holds.

    A partition goes when its end has expired and is two days old. The hourly vacuum may need three rounds for that.
    """
    days_by_end, held, peak = Counter(), 0, 0
    for day in range(retention + 3 * interval + 3):
        days_by_end[day - day % interval + interval] += 1
        held += 1
        peak = max(peak, held + 3 / 24)
        age = day + 1 - (oldest := next(iter(days_by_end)))
        if age >= retention and age >= 2:
            held -= days_by_end.pop(oldest)
    return peak


@pytest.mark.exhaustive
def test_peak_use_of_the_proposed_disk_is_at_most_75_percent_for_retentions_up_to_five_years():
    for days in range(1, 5 * 365 + 2):
        text = "\n".join(sizing.format_size_proposal(sizing.parse_load(3000, "1s", 10, f"{days}d", "fast")))
        printed = {name: int(number) for name, number in re.findall(r"(\w+): (\d+)", text)}
        peak_bytes = simulate_peak_days(days, printed.get("partition_interval", 10)) * 86400 * 3000 * 10 * 5 * 3
        assert 0.6 < peak_bytes / (printed["kaiwudb_replicas"] * printed["kaiwudb_storage_size"] * 2**30) <= 0.75, text


@pytest.mark.parametrize(("retention", "advice"), [("1h", ["1d"]), ("30d", ["3d"]), ("90d", []), ("5y", [])])
def test_shorter_partitions_are_proposed_for_short_retentions(retention, advice):
    lines = sizing.format_size_proposal(sizing.parse_load(3000, retention=retention))
    assert re.findall(r"partition_interval: (\w+)", str(lines)) == advice


def test_proposed_size_is_printed_as_inventory_variables():
    lines = sizing.format_size_proposal(sizing.parse_load("3000", "1s", "4", "1y"))
    assert lines[0] == "# 3,000 devices, 4 values every 1 second, kept for 1 year:"
    variables = yaml.safe_load("\n".join(lines))
    options = {name.removeprefix("kaiwudb_"): value for name, value in variables.items()}
    parsed = allowed_values.parse_requested_options({"name": "kw", "namespace": "db", **options})
    load = sizing.parse_load(3000, "1s", 4, "365d", "journal")
    assert parsed["replicas"] == sizing.calculate_cluster_size(load).nodes


@pytest.mark.parametrize(("devices", "rate"), [(5, "0.5"), (100, "10"), (1234, "123")])
def test_proposal_shows_decimals_only_for_low_rates(devices, rate):
    assert sizing.format_size_proposal(sizing.parse_load(devices, "10s"))[1].startswith(f"# {rate} rows a second")


@pytest.mark.parametrize(
    ("requested", "option"),
    [
        (("", "1s"), "size_devices"), ((0, "1s"), "size_devices"), (("3_000", "1s"), "size_devices"),
        ((1, "often"), "size_every"), ((1, 0), "size_every"), ((1, "1s", -1), "size_values"), ((1, "1s", 1, "ever"), "size_retention"),
        ((1, "1s", 1, "365"), "365d"), ((1, "1s", 1, 365), "365d"),
    ],
)  # fmt: skip
def test_invalid_load_is_refused_with_the_name_of_its_option(requested, option):
    with pytest.raises(InputError, match=option):
        sizing.parse_load(*requested)


def test_sizing_refuses_a_load_that_needs_too_many_nodes():
    with pytest.raises(InputError, match="1,617,773 database nodes"):
        sizing.calculate_cluster_size(sizing.parse_load(10_000_000, "1s", 100, "10y"))
