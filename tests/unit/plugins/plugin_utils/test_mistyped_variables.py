# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Hints for mistyped names of variables, and for values that Ansible has cut at a space."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.plugin_utils.mistyped_variables import (
    explain_misspelt_prefixes,
    explain_unknown_variables,
    explain_values_cut_at_a_space,
    explain_wrong_pause_variable,
)


def test_unknown_variable_is_reported_with_the_nearest_known_one():
    [message] = explain_unknown_variables(["kaiwudb_replica", "kaiwudb_replicas", "other", "kaiwudb_result"])
    assert "kaiwudb_replica;" in message and message.endswith(" kaiwudb_replicas?")
    [message] = explain_unknown_variables(["kaiwudb_xyzzy"])
    assert message.endswith(" kaiwudb_xyzzy")


def test_version_is_taken_for_the_image():
    [message] = explain_unknown_variables(["kaiwudb_version"])
    assert message.endswith(" kaiwudb_image?")


@pytest.mark.parametrize(
    "name", ["kaiwdb_replicas", "kwdb_replicas", "kaiwudb-replicas", "KaiwuDB_replicas", "kaiwu_replicas"]
)
def test_misspelt_prefix_of_a_variable_is_reported(name):
    others = ["kube_context", "kafka_replicas", "k8s_namespace", "kubeconfig", "kaiwudb_imag", "_kaiwudb_cpu"]
    [message] = explain_misspelt_prefixes([name, *others])
    assert message.startswith(f"{name} ") and message.endswith(" kaiwudb_replicas?")
    # With both, it is the user's own variable, from which the other one is made.
    assert explain_misspelt_prefixes([name, "kaiwudb_replicas"]) == []


@pytest.mark.parametrize(
    ("typed", "right"),
    [
        ('kaiwudb_restore_databases={"shop": "old"}', """-e '{"kaiwudb_restore_databases": {"shop": "old"}}'"""),
        ("kaiwudb_as_of=2026-12-21 14:30", '-e \'{"kaiwudb_as_of": "2026-12-21 14:30"}\''),
        ("a=1 kaiwudb_as_of=2026-12-21T14:30 +08:00 b=2", '-e \'{"kaiwudb_as_of": "2026-12-21T14:30 +08:00"}\''),
        ("kaiwudb_backup_databases=shop, crm, 订单", '-e \'{"kaiwudb_backup_databases": "shop, crm, 订单"}\''),
    ],
)
def test_hint_is_given_for_a_variable_whose_value_ansible_cuts_off_at_a_space(typed, right):
    [message] = explain_values_cut_at_a_space([typed])
    assert message.endswith(f" {right}")


def test_quoted_json_and_foreign_extra_vars_get_no_hint_about_a_value_cut_at_a_space():
    whole = ["kaiwudb_as_of='2026-12-21 14:30' kaiwudb_name=kw", '{"kaiwudb_name": "a b"}', "@my kaiwudb_x=a b"]
    assert explain_values_cut_at_a_space([*whole, "mine=1 2", ""]) == []


def test_mix_up_of_kaiwudb_pause_and_kaiwudb_paused_is_reported():
    for typed, read in (("kaiwudb_paused", "kaiwudb_pause"), ("kaiwudb_pause", "kaiwudb_paused")):
        [message] = explain_wrong_pause_variable({typed: "true"}, read)
        assert message.startswith(f"{typed}: ") and message.endswith(f"-e {read}=…")
    for harmless in ({"kaiwudb_paused": 1, "kaiwudb_pause": 1}, {}, {"kaiwudb_paused": ""}):
        assert explain_wrong_pause_variable(harmless, "kaiwudb_pause") == []
