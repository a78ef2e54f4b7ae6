# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Names and labels of a cluster's objects."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import (
    Names,
    has_cluster_labels,
    ordinal_in_name,
)

from tests.support.cluster.factories import LABELS

KW = Names("kw", "db")


def test_names_of_objects_are_derived_from_the_cluster():
    assert (KW.public, KW.backup, KW.scheduled_backups) == ("kw-public", "kw-kaiwudb-backup", "kw-backups")
    # With a dash instead of the dot, the clusters a-b/c and a/b-c would have the same volumes.
    assert (KW.pod_name(3), KW.claim_name(3), KW.volume_name(3)) == ("kw-3", "datadir-kw-3", "db.kw-3")
    assert (KW.volume_preparer_pod_name(3), KW.image_puller_pod_name(3)) == ("kw.volume-3", "kw.pull-3")
    assert KW.pod_dns_name(10) == "kw-10.kw.db.svc.cluster.local"
    assert Names("kw", "db", "corp.example").pod_address(1, 26258) == "kw-1.kw.db.svc.corp.example:26258"


def test_selectors_contain_labels_of_the_cluster():
    assert KW.labels == LABELS
    assert KW.selector == {key: LABELS[key] for key in ("app.kubernetes.io/name", "app.kubernetes.io/instance")}
    assert KW.pod_selector == {**KW.selector, "app.kubernetes.io/component": "database"}
    assert KW.volume_selector == {**KW.selector, "kaiwudb.kubernetes/namespace": "db"}


ORDINALS = {"kw-0": 0, "kw-12": 12, "datadir-a-b-3": 3, "db.kw-4": 4, "kw": None, "kw-x": None, "kw-": None, "7": 7}


@pytest.mark.parametrize(("name", "ordinal"), ORDINALS.items())
def test_ordinal_is_read_from_the_end_of_a_name(name, ordinal):
    assert ordinal_in_name(name) == ordinal


@pytest.mark.parametrize(
    ("labels", "ours"),
    [(LABELS, True), ({**LABELS, "more": "x"}, True), (None, False), ({}, False)]
    + [({key: value for key, value in LABELS.items() if key != left_out}, False) for left_out in LABELS]
    + [({**LABELS, "app.kubernetes.io/instance": "other"}, False)],
)
def test_object_belongs_to_the_cluster_only_with_all_three_labels(labels, ours):
    metadata = {} if labels is None else {"labels": labels}
    assert has_cluster_labels({"metadata": metadata}, KW) is ours
