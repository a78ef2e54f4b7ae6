# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Kubernetes accepts all names that derive from an accepted name and namespace.

A history has one name and one namespace, and verifies no backup, so it cannot show this.
"""

import inspect
import re
from types import SimpleNamespace

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.allowed_values import (
    parse_requested_options,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import Names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.options import MAX_REPLICAS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import InputError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery.drill import Drill

from tests.simulation.histories.neighbours import list_possible_objects
from tests.simulation.histories.simulation import SimulatedSite

LABEL = "[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?"
LONGEST_NAMES = {"Service": 63, "StatefulSet": 63, "CronJob": 52}


def is_accepted(names):
    try:
        parse_requested_options({"name": names.name, "namespace": names.namespace})
    except InputError:
        return False
    return True


def list_clusters():
    """Return names of all lengths, which differ only at their end, or have a hyphen wherever they may be cut."""
    words = sorted({f"a{filler * length}{end}" for length in range(70) for filler in "a-" for end in "a0"})
    names = [word for word in words if is_accepted(Names(word, "db"))]
    namespaces = [word for word in words if is_accepted(Names("kw", word))]
    longest = Names(max(names, key=len), max(namespaces, key=len))
    return {Names(name, longest.namespace) for name in names} | {Names(longest.name, word) for word in namespaces}


def name_test_cluster(names):
    task = SimpleNamespace(names=names, options=SimpleNamespace(test_namespace=None))
    return Drill(task=task, deploy=None, remove=None, time_limit=None)._test_names


def test_all_derived_names_are_valid():
    functions = filter(inspect.isfunction, vars(Names).values())
    numbered = [
        function for function in functions if list(inspect.signature(function).parameters) == ["self", "ordinal"]
    ]
    for names in list_clusters():
        derived = {name for _kind, name in list_possible_objects(names)}
        derived |= {function(names, MAX_REPLICAS - 1) for function in numbered}
        assert [name for name in derived if len(name) > 253 or not re.fullmatch(rf"{LABEL}(\.{LABEL})*", name)] == []


def test_dry_run_of_the_longest_name_has_valid_names_and_labels(request):
    site = SimulatedSite()
    request.addfinalizer(site.close)
    site.name = max((names.name for names in list_clusters()), key=len)
    objects = []
    site.client.validate = objects.append
    schedule = site.complete_change("backup_schedule", "daily 02:30")
    options = {"security": "generated", "ui": "nodeport", "outside": "nodeport", "create_namespace": True}
    for site.namespace in ("db", "missing".ljust(63, "x")):
        outcome = site.run(site.defaults("local") | schedule | options, check=True)
        assert outcome, outcome
    assert {item["kind"] for item in objects} >= LONGEST_NAMES.keys()
    for item in objects:
        assert len(item["metadata"]["name"]) <= LONGEST_NAMES.get(item["kind"], 253)
        assert all(len(value) <= 63 for value in item["metadata"].get("labels", {}).values())


def test_each_cluster_has_a_valid_test_cluster_of_its_own():
    clusters = list_clusters()
    test_clusters = set(map(name_test_cluster, clusters))
    assert [names for names in test_clusters if not is_accepted(names)] == []
    assert len(test_clusters) == len(clusters)
