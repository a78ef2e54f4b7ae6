# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Files of a backup: names of folders, manifests, and formats of earlier releases."""

from __future__ import annotations

import io
import json
import re
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import backup_files, older_formats, retention
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.destination import Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.parts import Part
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import fails_with
from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.backup.factories import (
    HOUR,
    Killed,
    KilledDirectory,
    build_backup,
    build_table,
    create_backup,
    create_backup_chain,
    part,
    read_all_backups,
)


def test_summary_that_does_not_match_its_manifest_is_ignored(place: Directory) -> None:
    *_older, four = create_backup_chain(place)
    killed = KilledDirectory(place.url)
    killed.left = 1
    with suppress(Killed):
        backup_files.save_verification_result(killed, four, {"good": True})
    assert backup_files.list_backups(place).backups[0].verified is None
    backup_files.save_verification_result(place, four, {"good": True})
    assert backup_files.list_backups(place).backups[0].verified == {"good": True}


def test_manifest_of_another_program_is_not_listed_as_a_backup(place: Directory) -> None:
    place.write_file("orders-web/dist/manifest.json", io.BytesIO(b'{"name": "app"}'))
    assert backup_files.list_backups(place) == ([], {})


def test_backup_in_a_newer_format_is_refused_and_an_older_one_is_converted(place: Directory) -> None:
    one = create_backup(place, 1, part(None))
    path = Path(place.url, one.folder, "manifest.json")
    data = json.loads(path.read_text())
    path.write_text(json.dumps(data | {"format": older_formats.FORMAT + 1}))
    assert one.folder in backup_files.list_backups(place).unreadable
    with fails_with("format"):
        backup_files.read_backup(place, one.folder)
    first = {name: value for name, value in data.items() if name not in ("added", "before", "follows")}
    flat = ("file", "rows", "sum", "size", "sha256", "last")
    first["parts"] = {"54": [{name: known[name] for name in flat} for known in data["parts"]["54"]]}
    path.write_text(json.dumps(first | {"format": 1}))
    lifted = backup_files.read_backup(place, one.folder)
    assert lifted == replace(one, parts={54: (replace(one.parts[54][0], mark=""),)})
    # The release that created the backup can still read it after this release has verified it.
    backup_files.save_verification_result(place, lifted, {"good": True})
    assert json.loads(path.read_text()) == first | {"format": 1, "verified": {"good": True}}
    assert backup_files.list_backups(place).backups == [replace(lifted, verified={"good": True}).summary]


def test_backups_of_the_same_moment_have_different_folders(place: Directory) -> None:
    """For example, two databases are saved as of the same time."""
    cluster = {"name": "orders", "id": "0a1b2c3d-1"}
    asked: list[dict[str, object]] = [{"databases": ["shop"]}, {"databases": ["crm"]}]
    begun_at_once = {backup_files.choose_new_folder(place, cluster, HOUR, one) for one in asked}
    assert len(begun_at_once) == 2
    folders = set[str]()
    for _turn in range(3):
        folder = backup_files.choose_new_folder(place, cluster, HOUR, asked[0])
        place.write_file(f"{folder}/removed.json", io.BytesIO(b"{}"))
        folders.add(folder)
    assert len(folders) == 3 and all(
        re.fullmatch(r"orders-0a1b2c3d/19700101T010000Z-[0-9a-f]{4}", one) for one in folders
    )


def test_finished_backup_is_read_as_it_was_written_until_it_is_removed(place: Directory) -> None:
    whole = build_backup(build_table(), parts_of={54: (Part("data/54/000001.csv.gz", 2, 3, 4, "ab", ("9",)),)})
    backup_files.mark_as_begun(place, whole)
    assert backup_files.finish_backup(place, whole, whole.parts) == read_all_backups(place, "orders")[0]
    assert read_all_backups(place, "order") == []
    backup_files.mark_as_removed(place, whole)
    assert read_all_backups(place) == []
    retention.delete_unneeded_files(place, "orders-1")
    assert place.list_files() == []
