# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The examples in the module's documentation result in a plan."""

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.remove import plan_removal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.plan.sleep import plan_cluster_stop
from ansible_collections.kaiwudb.kubernetes.plugins.modules import kaiwudb_cluster

from tests.support.cluster.factories import live, observed, plan_of, spec_for

EXAMPLES = {
    task["name"]: task["kaiwudb.kubernetes.kaiwudb_cluster"] for task in yaml.safe_load(kaiwudb_cluster.EXAMPLES)
}


@pytest.mark.parametrize("example", EXAMPLES.values(), ids=EXAMPLES)
def test_documented_example_can_be_planned(example):
    """The name and namespace are replaced by those of the cluster in `factories.py`."""
    requested = {**example, "name": "kw", "namespace": "db"}
    state = requested.pop("state", "present")
    cluster = observed(has_namespace=False) if "create_namespace" in requested else live(4)
    if state == "absent":
        requested |= {"confirm": "kw", "operations": ["remove"]}
    make_plan = {"stopped": plan_cluster_stop, "absent": plan_removal}.get(state, plan_of)
    made = make_plan(spec_for(cluster, **requested), cluster)
    assert made.steps or "finalize" in requested.get("operations", ())  # finalize may have no steps
