# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Files of a backup: names of folders, manifests, summaries, marks of begun and abandoned backups, and formats of
earlier releases.
"""

import io
import json
import re
import time
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import (
    backup_files,
    older_formats,
    part_files,
    retention,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format.parts import Part
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format.slices import Slice

from tests.support.backup.factories import (
    HOUR,
    KilledDirectory,
    build_backup,
    build_part,
    build_table,
    build_unfinished_backup,
    create_backup,
    create_backup_chain,
    read_all_backups,
)
from tests.support.failures import Killed, fails_with


def test_summary_that_does_not_match_its_manifest_is_ignored(directory):
    *_older, four = create_backup_chain(directory)
    with suppress(Killed):
        backup_files.finish_backup(KilledDirectory(directory, writes_left=1), four, {})
    assert backup_files.list_backups(directory).backups[0].rows == four.row_count


def test_newest_verification_counts_before_that_in_the_manifest_of_an_earlier_release(directory):
    four = create_backup(directory, 4, build_part(None), verified={"good": False})
    assert backup_files.list_backups(directory).backups[0].verified == {"good": False}
    backup_files.save_verification_result(directory, four, {"good": True})
    assert backup_files.list_backups(directory).backups[0].verified == {"good": True}


def test_manifest_of_another_program_is_not_listed_as_a_backup(directory):
    directory.write_file("orders-web/dist/manifest.json", io.BytesIO(b'{"name": "app"}'))
    assert backup_files.list_backups(directory) == ([], {})


def test_backup_in_a_newer_format_is_refused_and_an_older_one_is_converted(directory):
    one = create_backup(directory, 1, build_part(None))
    path = Path(directory.url, one.folder, "manifest.json")
    data = json.loads(path.read_text())
    path.write_text(json.dumps(data | {"format": older_formats.FORMAT + 1}))
    assert one.folder in backup_files.list_backups(directory).unreadable
    with fails_with("format", resumable=False):
        backup_files.read_backup(directory, one.folder)
    first = {name: value for name, value in data.items() if name not in ("added", "before", "follows")}
    first_fields = ("file", "rows", "sum", "size", "sha256", "last")
    first["parts"] = {"54": [{name: part[name] for name in first_fields} for part in data["parts"]["54"]]}
    path.write_text(json.dumps(first | {"format": 1}))
    converted = backup_files.read_backup(directory, one.folder)
    assert converted == replace(one, parts={54: (replace(one.parts[54][0], mark=""),)})
    # The release that created the backup can still read it after this release has verified it.
    backup_files.save_verification_result(directory, converted, {"good": True})
    assert json.loads(path.read_text()) == first | {"format": 1}
    assert backup_files.list_backups(directory).backups == [replace(converted, verified={"good": True}).summary]


def test_backups_of_the_same_moment_have_different_folders(directory):
    """For example, two databases are saved as of the same time."""

    def choose_folder(database):
        cluster = {"name": "orders", "id": "0a1b2c3d-1"}
        return backup_files.choose_new_folder(directory, cluster, HOUR, {"databases": [database]})

    assert choose_folder("shop") != choose_folder("crm")
    for _turn in range(3):
        directory.write_file(f"{choose_folder('shop')}/removed.json", io.BytesIO(b"{}"))
    assert len(re.findall(r"orders-0a1b2c3d/19700101T010000Z-[0-9a-f]{4}/", str(directory.list_files()))) == 3


def test_finished_backup_is_read_as_it_was_written_until_it_is_removed(directory):
    backup = build_backup(build_table(), parts_of={54: (Part("data/54/000001.csv.gz", 2, 3, 4, "ab", ("9",)),)})
    backup = replace(backup, folder="orders-1/19700101T000001Z-abcd")
    backup_files.mark_as_begun(directory, backup)
    assert backup_files.finish_backup(directory, backup, backup.parts) == read_all_backups(directory, "orders")[0]
    assert read_all_backups(directory, "order") == []
    backup_files.mark_as_removed(directory, backup)
    assert read_all_backups(directory) == []
    retention.delete_unneeded_files(directory, "orders-1")
    assert directory.list_files() == []


def test_summary_of_a_backup_counts_tables_rows_and_own_and_reused_bytes(directory):
    one, two, three, _four = create_backup_chain(directory)
    assert [(each.size, each.added) for each in (one.summary, two.summary, three.summary)] == [(2, 2), (2, 1), (2, 0)]
    assert (three.summary.tables, three.summary.rows) == (1, 10)


def test_backup_folder_marked_as_abandoned_is_listed_as_not_continuable(directory):
    backup = build_unfinished_backup(directory, time.time() / HOUR, build_table("订单"))
    backup_files.mark_as_begun(directory, backup)
    assert "订单" in Path(directory.url, backup.folder, "begun.json").read_text(encoding="utf-8")
    assert backup_files.list_backups(directory).backups[0].can_be_continued
    backup_files.mark_as_abandoned(directory, backup, "too old")
    assert backup_files.list_backups(directory).backups == [replace(backup.summary, window=0)]


def test_manifest_without_the_cluster_id_is_damaged(directory):
    backup = create_backup(directory, 1, cluster={"name": "orders"})
    with fails_with("damaged", "manifest.json", resumable=False):
        backup_files.read_backup(directory, backup.folder)


def test_damaged_file_of_an_older_backup_is_named_with_that_backup(directory):
    one, two, *_newer = create_backup_chain(directory)
    reused, own = (part_files.describe_damaged_files(directory, two, part) for part in two.parts[54])
    assert f"000001.csv.gz of backup {one.name} has" in reused and "000002.csv.gz has" in own


@pytest.mark.parametrize(
    ("bounds", "is_used"),
    [({}, True), ({"until": ("8",)}, True), ({"until": ("6",)}, False), ({"after": ("4",)}, False)],
)
@pytest.mark.parametrize("rows", [999, 1000])
def test_interrupted_part_of_a_time_series_is_used_if_it_is_large_and_fits_the_slice(directory, bounds, is_used, rows):
    backup, part = build_unfinished_backup(directory, 1), build_part("7", rows)
    slice = Slice(build_table(series=True), after=("5",))
    part_files.write_part_metadata(directory, backup, slice, part, {})
    found = part_files.read_part_of_interrupted_run(directory, backup, replace(slice, **bounds))
    assert found == (part if is_used and rows == 1000 else None)


@pytest.mark.parametrize(("format_number", "reusable"), [(2, ["54"]), (3, ["80", "54"])])
def test_conversion_of_an_earlier_backup_format_drops_the_reusable_files_of_time_series(format_number, reusable):
    items = [{"id": 80, "series": True}, {"id": 54}]
    data = {"format": format_number, "catalogue": {"items": items}, "before": {"80": [], "54": []}}
    assert list(older_formats.convert_to_current_format(data)["before"]) == reusable
    with fails_with("format", "99", resumable=False):
        older_formats.convert_to_current_format({"format": 99})
