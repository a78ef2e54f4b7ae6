# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Comparison of live objects with manifests, the smallest patch for a difference, and merging of overrides."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec import diff


@pytest.mark.parametrize(
    ("desired", "live", "expected"),
    [
        ({"a": 1}, {"a": 1, "added by the server": 2}, {}),
        ({"a": 1}, {"a": 2}, {"a": (2, 1)}),
        ({"a": 1}, {}, {"a": (None, 1)}),
        ({"a": {"b": 1, "c": 2}}, {"a": {"b": 1, "c": 3, "d": 4}}, {"a.c": (3, 2)}),
        ({"a": {"b": 1}}, {"a": None}, {"a": (None, {"b": 1})}),
        ({"a": {"b": 1}}, {"a": "text"}, {"a": ("text", {"b": 1})}),
        ({"a": {}}, {}, {}),
        ({"a": {}}, {"a": None}, {}),
        ({"a": []}, {}, {}),
        ({"a": []}, {"a": [1]}, {"a": ([1], [])}),
        ({"a": [1]}, {}, {"a": (None, [1])}),
        ({"a": [1, 2]}, {"a": [1]}, {"a": ([1], [1, 2])}),
        ({"a": [1, 2]}, {"a": [2, 1]}, {"a[0]": (2, 1), "a[1]": (1, 2)}),
        ({"a": [{"b": 1}]}, {"a": [{"b": 1, "default": 3}]}, {}),
        ({"a": [{"b": 1}]}, {"a": [{"b": 2}]}, {"a[0].b": (2, 1)}),
        ({"a": False}, {"a": False}, {}),
        ({"a": False}, {}, {"a": (None, False)}),
        ({"data": {"size": "1Gi"}}, {"data": {"size": "1024Mi"}}, {"data.size": ("1024Mi", "1Gi")}),  # no quantity
    ],
)
def test_only_fields_that_the_manifest_sets_are_compared(desired, live, expected):
    assert diff.find_differences(desired, live) == expected


@pytest.mark.parametrize("name", ["selector", "matchLabels", "data"])
def test_additional_key_in_a_selector_is_a_difference(name):
    differences = diff.find_differences({"spec": {name: {"a": "1"}}}, {"spec": {name: {"a": "1", "b": "2"}}})
    assert differences == {f"spec.{name}.b": ("2", None)}


@pytest.mark.parametrize("name", ["requests", "limits", "capacity"])
def test_quantities_are_compared_by_value(name):
    live = {"cpu": "500m", "memory": "1Gi", "more": "1"}
    assert diff.find_differences({name: {"cpu": "0.5", "memory": "1024Mi"}}, {name: live}) == {}
    assert diff.find_differences({name: {"cpu": "0.5"}}, {name: {"cpu": "0.6"}}) == {f"{name}.cpu": ("0.6", "0.5")}
    assert diff.find_differences({name: {"cpu": "0.5"}}, {name: {}}) == {f"{name}.cpu": (None, "0.5")}


@pytest.mark.parametrize(
    ("desired", "live", "patch"),
    [
        ({"spec": {"type": "ClusterIP"}}, {"spec": {"type": "ClusterIP", "clusterIP": "10.0.0.1"}}, {}),
        ({"spec": {"type": "A", "b": 1}}, {"spec": {"type": "B", "b": 1, "c": 2}}, {"spec": {"type": "A"}}),
        ({"metadata": {"labels": {"a": "1"}}}, {"metadata": {"labels": {"b": "2"}}}, {"metadata": {"labels": {"a": "1"}}}),
        ({"metadata": {"labels": {"a": "1"}}}, {"metadata": {}}, {"metadata": {"labels": {"a": "1"}}}),
        ({"spec": {"ports": [{"port": 1}]}}, {"spec": {"ports": [{"port": 2, "x": 3}]}}, {"spec": {"ports": [{"port": 1}]}}),
        ({"spec": {"selector": {"a": "1"}}}, {"spec": {"selector": {"a": "1", "b": "2"}}}, {"spec": {"selector": {"b": None}}}),
        ({"spec": {"selector": {"a": "1"}}}, {"spec": {"selector": {"a": "9", "b": "2"}}}, {"spec": {"selector": {"a": "1", "b": None}}}),
        ({"matchLabels": {"a": "1"}}, {"matchLabels": {"a": "1", "b": "2"}}, {"matchLabels": {"b": None}}),
        ({"apiVersion": "v1", "kind": "X", "a": 1}, {"a": 1}, {}),
    ],
)  # fmt: skip
def test_patch_contains_only_differences(desired, live, patch):
    assert diff.build_merge_patch(desired, live) == patch


@pytest.mark.parametrize(
    ("one", "other", "expected"),
    [
        ({"a": 1}, {"a": 1}, set()),
        ({"a": 1}, {"a": 2}, {"a"}),
        ({"a": 1}, {"a": 1, "b": 2}, {"b"}),
        ({"a": {"b": 1}}, {"a": {"c": 1}}, {"a.b", "a.c"}),
        ({"a": [1]}, {"a": [1, 2]}, {"a"}),
        ({"a": [{"b": 1}]}, {"a": [{"b": 1, "c": 2}]}, {"a[0].c"}),
        ({"a": {}}, {}, set()),
        ({"limits": {"cpu": "0.5"}}, {"limits": {"cpu": "500m"}}, set()),
    ],
)
def test_differing_paths_are_the_same_in_both_directions(one, other, expected):
    assert diff.find_differing_paths(one, other) == diff.find_differing_paths(other, one) == expected


@pytest.mark.parametrize(
    ("base", "overrides", "result"),
    [
        ({"a": 1, "b": 2}, {"b": 3, "c": 4}, {"a": 1, "b": 3, "c": 4}),
        ({"a": {"b": 1, "c": 2}}, {"a": {"c": None}}, {"a": {"b": 1}}),
        ({"a": 1}, {"a": None, "b": None}, {}),
        ([{"name": "a", "x": 1}, {"name": "b"}], [{"name": "a", "y": 2}, {"name": "c"}], [{"name": "a", "x": 1, "y": 2}, {"name": "b"}, {"name": "c"}]),
        ([1, 2], [3], [3]), ([{"name": "a"}], [{"key": "b"}], [{"key": "b"}]), ([], [{"name": "a"}], [{"name": "a"}]),
        ({"a": {"b": 1}}, {"a": 5}, {"a": 5}), (1, 2, 2),
    ],
)  # fmt: skip
def test_overrides_are_merged_into_dictionaries_and_into_lists_of_named_items(base, overrides, result):
    assert diff.merge_overrides(base, overrides) == result


STORE = {"name": "data", "mountPath": "/store"}
SQL = {"name": "sql", "containerPort": 1, "protocol": "TCP"}


@pytest.mark.parametrize(
    ("field", "item", "override", "is_merged"),
    [
        ("volumeMounts", STORE, {"name": "data", "mountPath": "/logs"}, False),
        ("volumeMounts", STORE, {"mountPath": "/store", "subPath": "a"}, True),
        ("volumeMounts", STORE, {"name": "data", "subPath": "a"}, True),
        ("ports", SQL, {"name": "sql", "containerPort": 2}, True),
        ("ports", SQL, {"containerPort": 1, "hostPort": 1}, True),
        ("ports", SQL, {"containerPort": 1, "protocol": "UDP"}, False),
        ("ports", SQL, {"containerPort": 2}, False),
    ],
)
def test_mounts_and_ports_are_merged_by_their_own_keys(field, item, override, is_merged):
    merged = diff.merge_overrides({field: [item]}, {field: [override]})[field]
    assert merged == ([item | override] if is_merged else [item, override])


def test_merging_overrides_changes_neither_of_its_inputs():
    base = {"a": [{"name": "x", "d": {}}]}
    overrides = {"a": [{"name": "x", "d": {"e": 1}}]}
    diff.merge_overrides(base, overrides)["a"][0]["d"]["f"] = 2
    assert base == {"a": [{"name": "x", "d": {}}]} and overrides == {"a": [{"name": "x", "d": {"e": 1}}]}
