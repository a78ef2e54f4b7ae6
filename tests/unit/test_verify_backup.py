# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The name of the temporary cluster in which a backup is verified."""

import hashlib
from pathlib import Path

import pytest
import yaml
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import allowed_values
from jinja2 import Environment

PLAYBOOK = Path(__file__).parents[2] / "playbooks/verify_backup.yml"


def render_temporary_cluster_name(name):
    variables = yaml.safe_load(PLAYBOOK.read_text())[0]["vars"]
    templates = Environment()
    templates.filters["hash"] = lambda text, kind: hashlib.new(kind, text.encode()).hexdigest()
    proven = templates.from_string(variables["__kaiwudb_proven"]).render(kaiwudb_name=name)
    return templates.from_string(variables["__kaiwudb_scratch"]).render(__kaiwudb_proven=proven)


@pytest.mark.parametrize("length", [1, 33, 34, 40])
def test_temporary_cluster_has_a_valid_name_for_any_length_of_the_original(length):
    name = "a" * length
    temporary_name = render_temporary_cluster_name(name)
    assert allowed_values.parse_requested_options({"name": temporary_name, "namespace": "db"})["name"] == temporary_name
    assert temporary_name.endswith("-verify")
    assert temporary_name.startswith(name if length < 34 else name[:26])


def test_temporary_clusters_of_two_long_names_have_different_names():
    long = "orders-of-the-european-warehouses"
    assert render_temporary_cluster_name(f"{long}-1") != render_temporary_cluster_name(f"{long}-2")
