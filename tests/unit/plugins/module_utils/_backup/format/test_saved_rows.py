# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Rows of time series are loaded device by device."""

import gzip
import io
import itertools
import random
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import saved_rows, table_csv

from tests.support.backup.factories import build_backup, build_part
from tests.support.backup.meters import MEASUREMENTS

TEXTS = ["a", "a,b", "b", '"c', "\n", 'd",\n"e', "\r", ""]


@pytest.mark.parametrize("most_bytes", [1 << 20, 5000])
def test_rows_of_a_device_come_together_and_unchanged(directory, monkeypatch, most_bytes):
    monkeypatch.setattr(saved_rows, "_MOST_GROUPED_BYTES", most_bytes)
    table = replace(MEASUREMENTS, columns=tuple(replace(each, type="VARCHAR") for each in MEASUREMENTS.columns))
    chance = random.Random(1)
    rows = [[f"{number:03}", chance.choice([*TEXTS, None]), chance.choice(TEXTS)] for number in range(500)]
    lines = [table_csv.format_csv_header(table), *table_csv.format_csv_lines(table, list(zip(*rows, strict=True))), ""]
    backup, part = build_backup(table), build_part(None)
    directory.write_file(backup.path_of_data_file(part), io.BytesIO(gzip.compress("\n".join(lines).encode())))

    grouped = list(saved_rows.read_rows_of_part(directory, backup, table, part, by_device=True))
    assert sorted(grouped, key=lambda row: row[2]) == sorted(rows, key=lambda row: row[2])
    assert (len(list(itertools.groupby(row[2] for row in grouped))) == len(TEXTS)) == (most_bytes > 5000)
