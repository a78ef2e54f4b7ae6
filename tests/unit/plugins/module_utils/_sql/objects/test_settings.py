# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Changes of cluster settings."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import Refusal

from tests.support.sql.recorded_database import plan_changes


def test_only_settings_that_differ_are_written():
    given = {
        "server.time_until_store_dead": "5m",
        "cluster.secret": "new",
        "sql.defaults.vectorize": "on",
        "audit.enabled": None,
        "new.one": 5,
    }
    changes = plan_changes(settings=given)
    assert [change.statement for change in changes] == [
        "SET CLUSTER SETTING server.time_until_store_dead = '5m'",
        "SET CLUSTER SETTING cluster.secret = %s",
        "SET CLUSTER SETTING sql.defaults.vectorize = 'on'",
        "RESET CLUSTER SETTING audit.enabled",
        "SET CLUSTER SETTING new.one = '5'",
    ]
    assert changes[0].diff == {"setting/server.time_until_store_dead": ("45m0s", "5m")}
    assert changes[1].diff == {"setting/cluster.secret": ("(set)", "(another one)")}


@pytest.mark.parametrize(
    ("kind", "stored", "same", "other"),
    [
        ("z", "16000000", "16 MB", "-16 MB"),
        ("z", "-16000000", "-16 MB", "16 MB"),
        ("d", "300ms", "100ms200ms", "200ms"),
        ("d", "1ns", "1ns", "2ns"),
        ("b", "true", "on", "off"),
        ("b", "false", "off", "on"),
        ("b", "false", "0", "1"),
    ],
)
def test_values_of_cluster_settings_are_compared_by_their_meaning(kind, stored, same, other):
    row = {"name": "new.one", "value": stored, "valueType": kind}
    answers = {'SELECT name, value, "valueType" FROM system.settings': [row]}
    assert not plan_changes(answers, settings={"new.one": same})
    assert plan_changes(answers, settings={"new.one": other})


def test_database_checks_a_value_before_anything_changes_but_never_sees_a_secret_in_a_statement():
    with pytest.raises(Refusal, match=r"refuses setting new\.one: no number in EXPLAIN SET CLUSTER SETTING new\.one"):
        plan_changes(refusal="no number", settings={"new.one": "many"})
    assert len(plan_changes(refusal="no number", settings={"cluster.secret": "new", "audit.enabled": None})) == 2


@pytest.mark.parametrize(
    ("kind", "right", "wrong", "form"),
    [
        ("z", "1,000 kb", "fast", "a size such as 16MiB"),
        ("e", "Leases and Replicas", "leases and", "one of off, leases, leases and replicas"),
        ("e", "2", "3", "one of off, leases, leases and replicas"),
    ],
)
def test_sizes_and_choices_are_checked_without_the_database(kind, right, wrong, form):
    description = "whether to rebalance [off = 0, leases = 1, leases and replicas = 2]"
    answers = {"SHOW ALL CLUSTER SETTINGS": [{"variable": "new.one", "setting_type": kind, "description": description}]}
    assert plan_changes(answers, settings={"new.one": right})
    with pytest.raises(Refusal, match=f"'{wrong}' is not {form}"):
        plan_changes(answers, settings={"new.one": wrong})
