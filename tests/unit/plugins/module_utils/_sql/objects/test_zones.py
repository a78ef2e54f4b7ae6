# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Changes of zone configurations."""

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import Refusal

from tests.support.failures import refuses_option
from tests.support.sql.recorded_database import plan_changes, plan_statements


def test_only_values_that_differ_from_the_own_zone_configuration_are_set():
    given = [
        {"range": "default", "num_replicas": 5, "gc_ttlseconds": 90000},
        {"database": "shop", "constraints": {"+region=east": 2, "+region=west": 1}, "num_replicas": 3},
        {"database": "my-shop", "state": "absent"},
        {"database": "plant", "state": "absent"},
    ]
    assert plan_statements(zones=given) == [
        'ALTER RANGE "default" CONFIGURE ZONE USING num_replicas = 5',
        'ALTER DATABASE "shop" CONFIGURE ZONE USING num_replicas = 3',
        'ALTER DATABASE "shop" CONFIGURE ZONE = \'{"constraints": {"+region=east": 2, "+region=west": 1}}\'',
        'ALTER DATABASE "my-shop" CONFIGURE ZONE DISCARD',
    ]


@pytest.mark.parametrize(
    "typed",
    ["-region=east,+disk=ssd", " -region=east, +disk=ssd ", ["-region=east", "+disk=ssd"], ["-region=east,+disk=ssd"]],
)
def test_constraints_of_a_zone_may_be_typed_as_text(typed):
    """The engine refuses a constraint with a comma in it."""
    assert plan_statements(zones=[{"database": "shop", "constraints": typed}]) == [
        'ALTER DATABASE "shop" CONFIGURE ZONE = \'{"constraints": ["-region=east", "+disk=ssd"]}\''
    ]


def test_diff_of_a_zone_has_its_old_and_new_values():
    rows = [{"target": "TABLE shop.own.t", "raw_config_yaml": "num_replicas: 5\nconstraints: [+region=东]"}]
    zone = {"table": "shop.own.t", "num_replicas": 1, "gc_ttlseconds": "1m", "constraints": ["+region=西"]}
    changes = plan_changes({"SELECT target, raw_config_yaml FROM kwdb_internal.zones": rows}, zones=[zone])
    assert [change.diff for change in changes] == [
        {"zone/shop.own.t num_replicas": ("5", "1"), "zone/shop.own.t gc.ttlseconds": (None, "60")},
        {"zone/shop.own.t constraints": ('["+region=东"]', '["+region=西"]')},
    ]


@pytest.mark.parametrize(("given", "option"), [
    ({"num_replicas": "three"}, "num_replicas"), ({"num_replicas": 2}, "num_replicas"), ({"table": "a.b"}, "database"),
    ({"database": None, "table": "a.b.c.d"}, "table"), ({"database": None, "table": "a."}, "table"),
    ({"database": None, "range": "other"}, "range"), ({"gc_ttlseconds": 0}, "gc_ttlseconds"),
    ({"range_min_bytes": "64Mi", "range_max_bytes": "64Mi"}, "range_min_bytes"),
    ({"constraints": ["+ssd", "region=x"]}, "constraints"), ({"constraints": {"+ssd": 0}}, "constraints"),
])  # fmt: skip
def test_invalid_zone_option_is_refused(given, option):
    with refuses_option(f"zones[0].{option}"):
        plan_changes(zones=[{"database": "shop", "num_replicas": 3, **given}])


def test_database_tries_all_zones_together_in_a_transaction_that_is_rolled_back():
    given = [{"range": "default", "num_replicas": 5}, {"table": "shop.nope", "gc_ttlseconds": 600}]
    with pytest.raises(Refusal, match=r"refuses a zone: no table in BEGIN; ALTER RANGE .*; ALTER TABLE .*; ROLLBACK"):
        plan_changes(refusal="no table", zones=given)


def test_zone_is_not_tried_if_the_run_creates_its_database_or_changes_the_nodes_for_its_constraints():
    assert plan_changes(
        refusal="no database", databases=[{"name": "new"}], zones=[{"database": "new", "num_replicas": 3}]
    )
    for constraints in (["+zone=d"], {"+zone=d,+ssd": 1}):
        zones = [{"database": "shop", "constraints": constraints}]
        assert plan_changes(refusal="no node", open_constraints=("+zone=",), zones=zones)
