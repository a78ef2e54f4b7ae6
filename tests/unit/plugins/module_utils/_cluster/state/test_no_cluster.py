# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The error for a cluster that does not exist, with the other clusters and contexts that it names."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import no_cluster

from tests.support.cluster.factories import NAMES
from tests.support.cluster.fakes import Client, Clock
from tests.support.cluster.runs import failure, run_once


@pytest.mark.parametrize(("count", "ending"), [(10, "c8, c9."), (12, "c8, c9 and 2 more.")])
def test_error_for_a_missing_cluster_lists_at_most_ten_other_contexts(count, ending):
    client = Client(Clock())
    client.contexts = [f"c{number}" for number in range(count)]
    error = no_cluster.build_missing_cluster_error(client, NAMES)
    assert (error.reason, error.facts) == ("no_cluster", {"resumable": False}) and ending in error.msg


@pytest.mark.parametrize("operations", [["scale_in", "scale_out"], ["upgrade"], ["finalize"], ["reconfigure"]])
def test_missing_cluster_error_names_other_clusters_and_contexts(operations, world):
    world.context, world.contexts = "eu-2", ("eu-1", "eu-2")
    error = failure(run_once, world, options={"name": "orders", "operations": operations, "paused": True})
    assert error.reason == "no_cluster" and error.facts["resumable"] is False
    assert all(text in error.msg for text in ("https://world (context eu-2)", "kw in db.", ": eu-1."))
