# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The protection against deletion, on the real database."""

import pytest

from tests.support.kind.plant import NAME, Plant
from tests.support.kind.rollbacks import SINGLE_NODE

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("removal", "series"),
    pytest.mark.part("damaged-stores"),
    pytest.mark.needs("real"),
]


def test_table_in_the_range_of_a_dropped_time_series_protects_the_cluster(place):
    plant = Plant(place, **SINGLE_NODE)
    plant.play("deploy")
    plant.create_table()
    plant.sql("CREATE TABLE defaultdb.orders (id INT PRIMARY KEY)")
    plant.sql("CREATE VIEW defaultdb.without_rows AS SELECT 1 AS one")
    plant.sql(f"DROP DATABASE {NAME} CASCADE")
    assert "1 table (defaultdb.orders)" in plant.play("remove", confirm=NAME, fails=True)
    plant.sql("DROP TABLE defaultdb.orders")
    plant.play("remove", confirm=NAME)
