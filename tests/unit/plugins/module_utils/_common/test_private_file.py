# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files that only their owner can read, and that one process at a time can write."""

from concurrent.futures import ThreadPoolExecutor

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.private_file import (
    hold_file_lock,
    write_private_file,
)

from tests.support.failures import refuses_option


def test_parallel_writers_with_the_file_lock_lose_no_update(tmp_path):
    path = tmp_path / "numbers"
    path.write_text("")

    def append_number(number):
        with hold_file_lock(str(path)):
            write_private_file(str(path), f"{path.read_text()}{number}\n".encode())

    with ThreadPoolExecutor(16) as pool:
        list(pool.map(append_number, range(200)))
    assert sorted(map(int, path.read_text().split())) == list(range(200))
    assert [item.name for item in tmp_path.iterdir()] == ["numbers"]


def test_lock_of_a_private_file_refuses_an_unwritable_path_with_its_option(tmp_path):
    with refuses_option("dest"), hold_file_lock(str(tmp_path / "missing" / "file")):
        pass


def test_file_and_its_lock_are_private(tmp_path):
    with hold_file_lock(str(tmp_path / "file")):
        write_private_file(str(tmp_path / "file"), b"")
        assert [item.stat().st_mode & 0o7777 for item in tmp_path.iterdir()] == [0o600, 0o600]
