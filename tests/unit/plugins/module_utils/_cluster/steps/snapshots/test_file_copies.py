# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The scripts that copy a store and put it back, in a real shell. Each is killed at every command that changes files."""

import itertools
import os
import shutil
import subprocess

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.snapshots.file_copies import SCRIPTS
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.store_files import SNAPSHOT_DIRECTORY

OLD = {"kwbase.start_mode": "start", "tsdb/schema/a b": "old", ".hidden": "old", "-n": "old"}
NEW = {"tsdb/schema/a b": "newer", "tsdb/added": "new", "MANIFEST-2": "new"}
NOT_COPIED = {"logs/kwbase.log": "log", "extern/rows.csv": "1", "kaiwudb.kubernetes.json": "{}"}
# The shell counts these commands, and kills itself before one of them. Flushing the test's disk would take long.
KILLER = """count() { left=$((left - 1)); [ $left != 0 ] || kill -9 $$; }
sync() { count; }; mv() { count; command mv "$@"; }; cp() { count; command cp "$@"; }; rm() { count; command rm "$@"; }
"""

pytestmark = pytest.mark.skipif(not shutil.which("sha256sum"), reason="needs the tools of Linux")


def write(store, files):
    for name, text in files.items():
        (store / name).parent.mkdir(parents=True, exist_ok=True)
        (store / name).write_text(text)  # in place, as the engine does


def read(store):
    files = (path for path in store.rglob("*") if path.is_file() and SNAPSHOT_DIRECTORY not in path.parts)
    return {str(path.relative_to(store)): path.read_text() for path in files}


def run(action, store, kill_at=0):
    script = KILLER + SCRIPTS[action].replace("/dev/termination-log", "/dev/stdout")
    argv = ["sh", "-c", script, "sh", "20261230-120000", store, ""]
    return subprocess.run(argv, env={**os.environ, "left": str(kill_at)}, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("killed_action", ["take", "return"])
def test_store_comes_back_whole_after_a_kill(tmp_path, killed_action):
    for kill_at in itertools.count(1):
        store = tmp_path / str(kill_at)
        write(store, OLD)
        for action in ("take", "return"):
            if action == killed_action:
                was_killed = run(action, store, kill_at).returncode
            assert [run(action, store).returncode for _again in range(2)] == [0, 0]
            if action == "take":
                write(store, NEW | NOT_COPIED)
                assert run("check", store).stdout == "whole\n"
        assert read(store) == OLD | NOT_COPIED
        if not was_killed:
            break
    assert kill_at > 5


@pytest.mark.parametrize("killed_action", ["return", "undo"])
@pytest.mark.exhaustive
def test_newer_store_comes_back_after_a_kill_and_the_snapshot_stays(tmp_path, killed_action):
    for kill_at in itertools.count(1):
        store = tmp_path / str(kill_at)
        write(store, OLD)
        run("take", store)
        write(store, NEW)
        if killed_action == "undo":
            run("return", store)
        was_killed = run(killed_action, store, kill_at).returncode
        assert run("undo", store).returncode == 0
        assert read(store) == OLD | NEW
        assert run("check", store).stdout == "whole\n"
        run("return", store)
        assert read(store) == OLD
        if not was_killed:
            break
    assert kill_at > 5


def test_changed_or_missing_copy_is_noticed_and_replaces_nothing(tmp_path):
    write(tmp_path, OLD)
    run("take", tmp_path)
    next(tmp_path.glob(f"{SNAPSHOT_DIRECTORY}/*/files/.hidden")).write_text("")
    assert run("check", tmp_path).stdout == "changed\n"
    run("delete", tmp_path)
    assert run("check", tmp_path).stdout == "missing\n"
    assert run("return", tmp_path).returncode == 1
    assert read(tmp_path) == OLD and not (tmp_path / SNAPSHOT_DIRECTORY).exists()


def test_measuring_leaves_no_file(tmp_path):
    write(tmp_path, {"tsdb/rows": "x" * 100_000, "logs/large": "x" * 1_000_000})
    _has_reflinks, kibibytes, *file_system = map(int, run("measure", tmp_path).stdout.split())
    assert kibibytes < 200 and len(file_system) == 5
    assert len(read(tmp_path)) == 2
