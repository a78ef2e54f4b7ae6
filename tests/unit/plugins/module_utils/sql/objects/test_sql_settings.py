# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Changes of cluster settings."""

import pytest

from .recorded_database import plan_changes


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


@pytest.mark.parametrize(("kind", "stored", "declared", "is_same"), [
    ("z", "-16000000", "16 MB", False), ("z", "16000000", "16 MB", True),
    ("d", "300ms", "100ms200ms", True), ("d", "1ns", "2ns", False),
])  # fmt: skip
def test_values_of_cluster_settings_are_compared_by_their_meaning(kind, stored, declared, is_same):
    rows = [{"name": "new.one", "value": stored, "valueType": kind}]
    changes = plan_changes(
        {'SELECT name, value, "valueType" FROM system.settings': rows}, settings={"new.one": declared}
    )
    assert (changes == []) is is_same


@pytest.mark.parametrize("stored", ["true", "false"])
@pytest.mark.parametrize(("typed", "meaning"), [("on", "true"), ("off", "false")])
def test_boolean_setting_changes_only_if_its_meaning_differs(stored, typed, meaning):
    rows = [{"name": "new.one", "value": stored, "valueType": "b"}]
    changes = plan_changes({'SELECT name, value, "valueType" FROM system.settings': rows}, settings={"new.one": typed})
    assert bool(changes) is (stored != meaning)
