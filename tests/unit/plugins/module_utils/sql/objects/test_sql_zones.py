# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Changes of zone configurations."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.sql.objects.recorded_database import (
    plan_statements,
)


def test_only_values_that_differ_from_the_own_zone_configuration_are_set() -> None:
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
def test_constraints_of_a_zone_may_be_typed_as_text(typed: Any) -> None:
    """The engine refuses a constraint with a comma in it."""
    assert plan_statements(zones=[{"database": "shop", "constraints": typed}]) == [
        'ALTER DATABASE "shop" CONFIGURE ZONE = \'{"constraints": ["-region=east", "+disk=ssd"]}\''
    ]
