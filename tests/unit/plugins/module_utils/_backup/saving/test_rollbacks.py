# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files of tables whose ids a rollback has given out again."""

from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import periods
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format.backup_files import (
    Backup,
    format_backup_time,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format.parts import Part
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import rollbacks
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.catalogue import Catalogue


@pytest.mark.parametrize("is_in_newer_index", [False, True])
@pytest.mark.parametrize(
    ("created", "modified", "is_reused"), [(0, 100, True), (0, 101, False), (99, 200, True), (101, 200, False)]
)
def test_no_file_is_older_than_its_table(directory, monkeypatch, is_in_newer_index, created, modified, is_reused):
    backup = Backup(f"kw-1/{format_backup_time(300)}-0000", {}, "", 300, 0, {}, Catalogue())
    part = Part("80/a.csv.gz", 1, 0, 1, "sum", ("2026-01-01T00:00:00Z",), backup=f"{format_backup_time(100)}-0000")
    if is_in_newer_index:
        part = periods._write_index(directory, backup, 80, None, [part]).copy_for_reuse(backup.name)
    descriptors = {80: {"createAsOfTime": {"wallTime": str(created * 10**9)}}}
    monkeypatch.setattr(rollbacks, "read_descriptors", Mock(return_value=descriptors))
    answers = [[{"moment": "2026-01-01 00:00:00"}], [{"table_id": 80, "moment": f"{modified * 10**9}.0"}]]
    planned = rollbacks.omit_files_of_other_tables(
        Mock(run_sql=Mock(side_effect=answers)), directory, replace(backup, before={80: (part,)}), opens_indexes=True
    )
    assert bool(planned.before) == is_reused
