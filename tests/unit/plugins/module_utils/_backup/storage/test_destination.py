# SPDX-License-Identifier: GPL-3.0-or-later
"""Locations of backups as users type them, and writing and listing files in a local directory."""

import io
import os
import stat

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage import destination

from tests.support.failures import refuses_option

ONE = "orders-1c2d3e4f/20261219T080000Z-5a2b"


@pytest.mark.parametrize(
    ("typed", "url", "folder"),
    [
        (f"/backup/{ONE}/", "/backup", ONE),
        (f"S3://lab/kaiwudb/{ONE}", "s3://lab/kaiwudb", ONE),
        (f"s3://lab/{ONE}", "s3://lab", ONE),
        (f"/{ONE}", "/", ONE),
        ("//", "/", None),
        (" /backup/ ", "/backup", None),
        ("/backup/orders-1c2d3e4f", "/backup/orders-1c2d3e4f", None),
    ],
)
def test_location_is_split_into_destination_and_backup_folder(typed, url, folder):
    assert destination.split_off_backup_folder(typed) == (url, folder)


@pytest.mark.parametrize(("location", "prefix"), [("s3://lab", ""), (f"s3://lab/kaiwudb/a/{ONE}", "kaiwudb/a")])
def test_s3_location_is_opened_as_bucket_and_prefix(monkeypatch, location, prefix):
    monkeypatch.setattr(destination, "Bucket", lambda *arguments: arguments[:2])
    assert destination.open_destination({"location": location}) == ("lab", prefix)


@pytest.mark.parametrize(
    "typed", ["", "s3:/lab/x", "S3://", "s3://B", "ftp://host/path", r"\\server\share", "$NOSUCH/x"]
)
def test_invalid_location_is_refused_and_creates_no_directory(typed, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with refuses_option("location"):
        destination.open_destination({"location": typed})
    assert not list(tmp_path.iterdir())


def test_file_written_to_a_local_backup_location_is_closed_and_listed_only_when_it_is_complete(directory):
    seen_while_writing = []

    class Content(io.BytesIO):
        def read(self, size=-1):
            seen_while_writing.append((directory.list_files(), len(os.listdir(f"{directory.url}/a"))))
            return super().read(size)

    open_files = os.listdir("/proc/self/fd")
    directory.write_file("a/b", Content(b"x"))
    # The temporary file is in the same folder, because a file cannot be renamed to another filesystem.
    assert seen_while_writing == [([], 1)] * 2 and directory.list_files() == ["a/b"]
    assert len(os.listdir("/proc/self/fd")) == len(open_files)


def test_file_written_to_a_backup_location_is_private_and_is_synced_to_disk_with_its_folder(directory, monkeypatch):
    synced = list[os.stat_result]()
    monkeypatch.setattr(os, "fsync", lambda handle: synced.append(os.fstat(handle)))
    directory.write_file("a/b", io.BytesIO(b"abc"))
    file, folder = synced
    assert (file.st_size, stat.filemode(file.st_mode), stat.filemode(folder.st_mode)) == (3, "-rw-------", "drwx------")
