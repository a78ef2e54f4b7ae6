# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which fields of an imported pod template the collection takes back."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.managed_fields import (
    extract_template_fields,
    look_up_field,
    reclaim_template_fields,
)

OWN = {"volumes": [{"name": "own"}]}
LIVE = {"volumes": [{"name": "own", "defaultMode": 420}, {"name": "added"}]}
OWN_FIELDS = {".": {}, 'k:{"name":"own"}': {".": {}, "f:name": {}, "f:defaultMode": {}}}
ADDED_FIELDS = {'k:{"name":"added"}': {".": {}, "f:name": {}}}
TEMPLATE_FIELDS = {"f:template": {"f:volumes": OWN_FIELDS | ADDED_FIELDS}}


def reclaim(*entries):
    return reclaim_template_fields({"metadata": {"managedFields": list(entries)}, "spec": {"template": LIVE}}, OWN)


def test_importer_keeps_only_what_others_have_added():
    entries = reclaim({"manager": "velero", "fieldsV1": {"f:spec": {"f:selector": {}, **TEMPLATE_FIELDS}}})
    owned = {entry["manager"]: extract_template_fields(entry)["f:volumes"] for entry in entries}
    assert owned == {"velero": ADDED_FIELDS, "kaiwudb.kubernetes": OWN_FIELDS}
    assert reclaim(*entries) == []


def test_editor_keeps_its_fields():
    assert reclaim({"manager": "kubectl-edit", "fieldsV1": {"f:spec": TEMPLATE_FIELDS}}) == []


@pytest.mark.parametrize(
    ("image", "policy"),
    [("a", "Always"), ("host:80/a", "Always"), ("a:latest", "Always"), ("a:1", None), ("a@sha256:0", None)],
)
def test_default_pull_policy_depends_on_the_tag(image, policy):
    assert look_up_field("f:imagePullPolicy", {}, {"image": image, "imagePullPolicy": "Always"})[1] == policy
