# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The archives from which backup pods get their program and its libraries: content, size and hash."""

import ast
import io
import re
import subprocess
import sys
import tarfile

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup import packing

from tests.support.failures import fails_with


def test_archive_has_the_libraries_as_files_that_any_user_can_read(monkeypatch):
    monkeypatch.setattr(packing, "_LIBRARIES", {"s3": ("keyword", "json")})
    with tarfile.open(fileobj=io.BytesIO(*packing.build_archive("s3"))) as archive:
        assert {"keyword.py", "json/decoder.py"} <= set(archive.getnames())
        assert {entry.mode for entry in archive} == {0o644}  # the pods' user is not the owner


def test_archive_is_built_without_libraries_that_only_some_versions_of_the_others_need(monkeypatch):
    monkeypatch.setattr(packing, "_LIBRARIES", {"s3": ("keyword", "six", "typing_extensions")})
    find_spec = packing.find_spec
    monkeypatch.setattr(packing, "find_spec", lambda library: find_spec(library) if library == "keyword" else None)
    with tarfile.open(fileobj=io.BytesIO(*packing.build_archive("s3"))) as archive:
        assert archive.getnames() == ["keyword.py"]


def test_archive_for_backup_pods_is_refused_with_the_package_to_install_if_a_library_is_missing(monkeypatch):
    monkeypatch.setattr(packing, "find_spec", lambda _library: None)
    with fails_with("library_missing", "'boto3'", resumable=False):
        packing.build_archive("s3")


def test_hash_of_the_program_changes_with_its_code(tmp_path, monkeypatch):
    file, hashes = tmp_path / "a.py", set[str]()
    monkeypatch.setattr(packing, "_read_program_files", lambda: {"a.py": file.read_bytes()})
    for code in ("old", "new", "new"):
        file.write_text(code)
        hashes.add(packing.hash_collection_code())
    assert list(map(len, hashes)) == [16, 16]


def test_backup_program_fits_into_a_configmap_and_needs_no_installed_library(tmp_path):
    """A Kubernetes object holds at most 1 MiB."""
    (packed,) = packing.build_archive("program")
    assert len(packed) < 700_000
    with tarfile.open(fileobj=io.BytesIO(packed)) as content:
        names = content.getnames()
        content.extractall(tmp_path)
    assert "kaiwudb_backup/_backup/scheduled.py" in names and "psycopg/__init__.py" in names
    assert not [
        name for name in names if re.search("ansible|^kubernetes|^kaiwudb_backup/_(modules|cluster|page)/", name)
    ]
    code = f"import sys; sys.path.append({str(tmp_path)!r}); import kaiwudb_backup._backup.scheduled, yaml"
    subprocess.run([sys.executable, "-I", "-S", "-c", code], check=True)


@pytest.mark.exhaustive
def test_large_libraries_are_split_into_pieces_that_fit(monkeypatch):
    monkeypatch.setattr(packing, "_LIBRARIES", {"s3": ("email",)})
    (whole,) = packing.build_archive("s3")
    monkeypatch.setattr(packing, "_MAX_PIECE_BYTES", len(whole) // 2)
    pieces = packing.build_archive("s3", max_pieces=8)
    assert max(map(len, pieces)) <= len(whole) // 2
    assert sorted(name for piece in pieces for name in list_names(piece)) == list_names(whole)
    with fails_with("library_missing", "2 ConfigMaps"):
        packing.build_archive("s3", max_pieces=2)


def list_names(packed):
    with tarfile.open(fileobj=io.BytesIO(packed)) as archive:
        return archive.getnames()


def test_no_packed_file_imports_another_inside_a_function():
    """The pods would not get that file."""
    for name, code in packing._read_program_files().items():
        functions = [node for node in ast.walk(ast.parse(code)) if isinstance(node, ast.FunctionDef)]
        assert not [node for function in functions for node in ast.walk(function) if getattr(node, "level", 0)], name
