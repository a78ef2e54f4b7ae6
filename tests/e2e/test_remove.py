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


def test_table_without_its_own_range_or_with_a_name_like_system_protects_the_cluster_but_no_view(place):
    plant = Plant(place, **SINGLE_NODE)
    plant.play("deploy")
    plant.create_table()
    plant.sql("CREATE TABLE defaultdb.orders (id INT PRIMARY KEY)")
    plant.sql("CREATE VIEW defaultdb.without_rows AS SELECT 1 AS one")
    plant.sql(f"DROP DATABASE {NAME} CASCADE")
    assert "1 table (defaultdb.orders)" in plant.play("remove", confirm=NAME, fails=True)
    plant.sql("DROP TABLE defaultdb.orders")
    plant.sql('CREATE DATABASE "system.prod"')
    plant.sql('CREATE TABLE "system.prod".orders (id INT PRIMARY KEY)')
    assert "1 table (system.prod.orders)" in plant.play("remove", confirm=NAME, fails=True)
    plant.sql('DROP DATABASE "system.prod" CASCADE')
    plant.play("remove", confirm=NAME)
