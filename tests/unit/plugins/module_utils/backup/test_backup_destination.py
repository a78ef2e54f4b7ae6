# SPDX-License-Identifier: GPL-3.0-or-later
"""Locations of backups in the forms in which users type or paste them."""

from __future__ import annotations

import io
import os
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.destination import (
    Directory,
    open_destination,
    split_off_backup_folder,
)
from ansible_collections.kaiwudb.kubernetes.tests.unit.failures import refuses_option

ONE = "orders-1c2d3e4f/20261219T080000Z-5a2b"


def test_location_of_one_backup_is_split_into_directory_and_backup() -> None:
    assert split_off_backup_folder(f"/backup/{ONE}/") == ("/backup", ONE)
    assert split_off_backup_folder(f"S3://lab/kaiwudb/{ONE}") == ("s3://lab/kaiwudb", ONE)
    assert split_off_backup_folder(f"s3://lab/{ONE}") == ("s3://lab", ONE)
    assert split_off_backup_folder(f"/{ONE}") == ("/", ONE)
    assert split_off_backup_folder(" /backup/ ") == ("/backup", None)
    assert split_off_backup_folder("/backup/orders-1c2d3e4f") == ("/backup/orders-1c2d3e4f", None)


@pytest.mark.parametrize(
    "typed", ["", "s3:/lab/x", "S3://", "s3://B", "ftp://host/path", r"\\server\share", "$NOSUCH/x"]
)
def test_invalid_location_is_refused_and_creates_no_directory(
    typed: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    with refuses_option("location"):
        open_destination({"location": typed})
    assert not list(tmp_path.iterdir())


def test_written_file_is_closed_and_listed_only_when_it_is_complete(place: Directory) -> None:
    seen_while_writing = []

    class Content(io.BytesIO):
        def read(self, size: int | None = -1) -> bytes:
            seen_while_writing.append((place.list_files(), len(os.listdir(f"{place.url}/a"))))
            return super().read(size)

    open_files = os.listdir("/proc/self/fd")
    place.write_file("a/b", Content(b"x"))
    # The temporary file is in the same folder, because a file cannot be renamed to another filesystem.
    assert seen_while_writing == [([], 1)] * 2 and place.list_files() == ["a/b"]
    assert len(os.listdir("/proc/self/fd")) == len(open_files)
