# SPDX-License-Identifier: GPL-3.0-or-later
"""Local paths, and texts that only look like paths."""

import os

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.paths import (
    parse_file_path,
    parse_local_path,
    refuse_path_in_installed_collection,
)

from tests.support.failures import refuses_option


def test_path_becomes_absolute_with_home_and_variables_expanded(monkeypatch):
    monkeypatch.setenv("HOME", "/home/dba")
    typed = {
        "/backup ": "/backup",
        "/reports/": "/reports/",
        "$HOME/x": "/home/dba/x",
        "~/x": "/home/dba/x",
        "backups": os.path.abspath("backups"),
        "/mnt/b$": "/mnt/b$",  # a hidden share
        "/备份/12:30": "/备份/12:30",
    }
    assert {text: parse_local_path("dest", text) for text in typed} == typed


def test_local_path_of_a_directory_gets_the_default_file_name(tmp_path):
    typed = {str(tmp_path): f"{tmp_path}/page.html", "/new/": "/new/page.html", "/new/a.html": "/new/a.html"}
    assert {text: parse_file_path("dest", text, "page.html") for text in typed} == typed


@pytest.mark.parametrize(
    "typed",
    [
        "",
        " ",
        "s3:/company-backups/x",
        "s3：//x",
        "file:///x",
        "nas:/backup",
        "D:/backup",
        r"D:\backup",
        "D:\backup",  # as -e reads it
        r"\\server\share",
        "$NOSUCH_VARIABLE/x",
        "${NOSUCH_VARIABLE}/x",
        "~nosuchuser/x",
        '"/backup"',
        "/home/dba/s3:/x",  # as playbooks join it to the directory that they were started in
    ],
)
def test_url_or_empty_text_is_refused_as_a_path(typed):
    with refuses_option("dest"):
        parse_local_path("dest", typed)


def test_path_is_refused_in_an_installed_collection_but_not_in_a_clone(tmp_path):
    collection = tmp_path / "ansible_collections" / "kaiwudb" / "kubernetes"
    collection.mkdir(parents=True)
    refuse_path_in_installed_collection("location", f"{collection}/playbooks/backups")
    (collection / "MANIFEST.json").touch()
    refuse_path_in_installed_collection("location", f"{tmp_path}/backups")
    with refuses_option("location"):
        refuse_path_in_installed_collection("location", f"{collection}/playbooks/backups")
