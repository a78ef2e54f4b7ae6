# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook rebuild takes the backups of all released commits, and goes on after a damaged file."""

import shutil

import pytest

from tests.support.kind.kindlab import REPO
from tests.support.kind.plant import Plant

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("rebuilds", "releases"), pytest.mark.part("rebuild-logins")]
KEY = "a key with enough 字符 in it"  # of the backups that have an identity
NEEDS_PRODUCT = pytest.mark.needs("real")  # the stand-in has no sequences, foreign keys and views


def lose_cluster(place, commit, folder):
    shutil.unpack_archive(REPO / f"tests/fixtures/backups/{commit}.zip", folder)
    undeclared = dict.fromkeys(("databases", "users", "grants"))
    plant = Plant(
        place, single_node=True, backup_location=str(folder), restore_cluster="orders", backup_key=KEY, **undeclared
    )
    plant.lose_everything()
    return plant


@pytest.mark.parametrize(
    ("commit", "table", "rows"),
    [
        pytest.param("d5d7d12", "shop.owners", 2, marks=NEEDS_PRODUCT),
        ("911faa0", "plant.meters", 482),
        ("9149474", "plant.meters", 480),
        ("3316a73", "plant.meters", 480),
        ("fba328b", "plant.meters", 480),
    ],
)
def test_released_backup_is_rebuilt_and_the_new_logins_are_named(place, tmp_path, commit, table, rows):
    plant = lose_cluster(place, commit, tmp_path)
    assert "the CA is new" in plant.play("rebuild")
    assert len(plant.sql(f"SELECT * FROM {table}")) == rows


def test_gap_in_the_history_must_be_accepted(place, tmp_path):
    plant = lose_cluster(place, "9149474", tmp_path)
    next(tmp_path.rglob("000009.*.gz")).write_bytes(b"damaged")
    assert "1 part of the history did not come back whole" in plant.play("rebuild", fails=True)
    assert "not restored: 1 part of the history" in plant.play("rebuild", restore_accept_differences=True)
    assert 400 < len(plant.sql("SELECT * FROM plant.meters")) < 480
