# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The helper pods for the directory of a local volume: what they mount, and what their scripts do to it."""

import shutil
import subprocess
from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state import store_identity
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.store_identity import (
    EMPTY,
    MISSING,
    UNKNOWN,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.steps.volumes import directories
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.store_files import (
    ARCHIVE_DIRECTORY,
    IDENTITY_FILE,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import find_crash_cause

from tests.support.cluster.factories import OLD, journal_during, live, spec
from tests.support.cluster.runs import context, refused
from tests.support.cluster.single_steps import run_script

IDENTITY = store_identity.StoreIdentity("7c1f", 4)


def script_exit_code(*what, **how):
    return run_script(*what, **how)[0]


def create_files(directory, *names):
    """Create these files and their directories. Each file contains its name."""
    for name in names:
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(name)


def names_in(directory):
    return {item.name for item in directory.iterdir()}


def test_scripts_create_archive_and_remove_directories_without_losing_data(tmp_path):
    directory = tmp_path / "-odd name; touch x"
    assert script_exit_code("archive", directory) == 0 and script_exit_code("gone", directory) == 0
    assert script_exit_code("make", directory) not in (0, 3) and not directory.exists()
    (directory / "lost+found").mkdir(parents=True)  # as mkfs leaves it
    assert script_exit_code("make", directory) == 0
    (directory / "lost+found").rmdir()
    assert script_exit_code("make", directory) == 0
    for name in ("-n", "\\c"):  # echo would not print these names
        (directory / name).write_text("data")
        assert script_exit_code("make", directory) == 3
        (directory / name).unlink()
    (directory / ".store").write_text("data")
    assert run_script("make", directory) == (3, "not empty:\n.store")
    assert (directory / ".store").read_text() == "data"
    assert script_exit_code("archive", directory) == 0
    assert not directory.exists() and (tmp_path / f"{directory.name}.s" / ".store").read_text() == "data"
    assert script_exit_code("gone", tmp_path / f"{directory.name}.s") != 0
    shutil.rmtree(tmp_path / f"{directory.name}.s")
    directory.mkdir()
    assert script_exit_code("gone", directory) == 0 and list(tmp_path.iterdir()) == []


def test_make_script_prints_the_store_identity_even_after_many_file_names(tmp_path):
    create_files(tmp_path, *(f"{number:06}.sst" for number in range(40)))
    _reason, lines = find_crash_cause(run_script("make", tmp_path)[1])
    assert lines[:2] == ["not empty:", "000000.sst"] and store_identity.find_identity_in_output(lines) is None
    (tmp_path / IDENTITY_FILE).write_text(IDENTITY.to_json() + "\n")
    _reason, lines = find_crash_cause(run_script("make", tmp_path)[1])
    assert store_identity.find_identity_in_output(lines) == IDENTITY


def test_wipe_script_erases_all_files_and_fails_if_one_is_left(tmp_path):
    """It also removes the directory on the Kubernetes node, if one is given and empty."""
    mount, host = tmp_path / "claim", tmp_path / "host dir"
    create_files(mount, "plain", ".hidden", "..odd", "-rf", "with space", "deep/.er/file")
    for _again in range(2):
        assert script_exit_code("wipe", mount, "") == 0 and list(mount.iterdir()) == []
    host.mkdir()
    assert script_exit_code("wipe", mount, str(host)) == 0 and not host.exists() and mount.exists()
    create_files(host, "other")
    assert script_exit_code("wipe", mount, str(host)) == 0 and names_in(host) == {"other"}
    assert script_exit_code("wipe", tmp_path / "missing", "") == 4
    (mount / "stays").write_text("data")
    assert run_script("wipe", mount, "", "rm() { :; }; ") == (4, "not erased: stays")


@pytest.mark.parametrize(("prepare", "stays"), [("pod", False), ("ssh", True), ("none", True)])
def test_erase_script_erases_only_its_directory_and_fails_if_a_file_is_left(tmp_path, prepare, stays):
    """The directory itself is removed only if a helper pod created it."""
    create_files(tmp_path, "db.kw-1/.store", "db.kw-2/.store")
    directory, options = tmp_path / "db.kw-1", spec(local_pv_prepare=prepare)
    made = directories.build_directory_pod(options, 1, "w1", str(directory), "erase", "20261123-100000")
    words = made["spec"]["containers"][0]["command"]
    for _again in range(2):
        subprocess.run(words, check=True, timeout=10)
        assert directory.exists() is stays and list(tmp_path.glob("*/*")) == [tmp_path / "db.kw-2/.store"]
    create_files(directory, ".store")
    words[2] = f"rm() {{ :; }}; {words[2]}"
    left = subprocess.run(words, capture_output=True, text=True, check=False)
    assert (left.returncode, left.stdout) == (4, "not erased: .store\n")


def test_wipe_pod_mounts_a_host_path_only_if_the_collection_created_the_directory():
    directory = directories.DataDirectory(2, "w3", "/data/db.kw-2")
    made = directories.build_wipe_pod(spec(local_pv_prepare="ssh"), 2, directory)["spec"]
    claim = {"name": "claim", "persistentVolumeClaim": {"claimName": "datadir-kw-2"}}
    assert made["nodeName"] == "w3" and made["volumes"] == [claim]
    assert made["containers"][0]["command"][4:6] == ["/claim", ""]
    own = directories.build_wipe_pod(spec(), 2, directory)["spec"]
    assert own["volumes"][1] == {"name": "host", "hostPath": {"path": "/data", "type": "Directory"}}
    assert own["containers"][0]["volumeMounts"][1] == {"name": "host", "mountPath": "/data"}
    assert own["containers"][0]["command"][5] == "/data/db.kw-2"
    assert "nodeName" not in directories.build_wipe_pod(spec(storage="dynamic"), 2, None)["spec"]


def test_wipe_empties_a_mount_point_but_keeps_it(tmp_path):
    create_files(tmp_path, "lost+found/file", ".store")
    busy = "rmdir() { return 1; }; "  # as for a directory on which something is mounted
    assert script_exit_code("wipe", tmp_path, str(tmp_path), busy) == 0 and list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("prepare", ["ssh", "none"])
def test_directory_created_by_an_administrator_is_emptied_but_never_removed(tmp_path, prepare):
    for action, script in (("archive", "archive_content"), ("make", "make"), ("look", "look")):
        made = directories.build_directory_pod(spec(local_pv_prepare=prepare), 0, "w1", "/data/x", action)
        assert made["spec"]["containers"][0]["command"][2] == directories.SCRIPTS[script]
    directory = tmp_path / "-odd name; touch x"
    create_files(directory, ".store/data", "..odd/data", "-x/data", "a/data")
    directory.chmod(0o2710)
    assert script_exit_code("archive_content", directory) == 0
    aside = tmp_path / f"{directory.name}.s"
    assert directory.stat().st_mode == aside.stat().st_mode
    assert list(directory.iterdir()) == [] and len(list(aside.iterdir())) == 4
    assert script_exit_code("archive_content", directory) == 0 and len(list(tmp_path.iterdir())) == 2
    assert script_exit_code("archive_content", directory, suffix="t") == 0
    assert sorted(tmp_path.iterdir()) == [directory, aside]
    directory.rmdir()
    assert script_exit_code("archive_content", directory) == 0 and directory.is_dir()
    for _again in range(2):
        assert script_exit_code("wipe", aside, suffix="") == 0
        assert aside.stat().st_mode == directory.stat().st_mode and list(aside.iterdir()) == []
    assert sorted(tmp_path.iterdir()) == [directory, aside]


@pytest.mark.parametrize("action", ["archive", "archive_content"])
def test_archive_script_refuses_an_existing_archive(tmp_path, action):
    create_files(tmp_path, "x/data", "x.s/data")
    code, output = run_script(action, tmp_path / "x")
    assert code and "is there already" in output
    assert all((tmp_path / name).read_text() == name for name in ("x/data", "x.s/data"))


@pytest.mark.parametrize("action", ["archive", "archive_content"])
def test_archive_script_fails_and_keeps_the_data_if_it_cannot_be_moved(tmp_path, action):
    """For example, a mount point cannot be moved."""
    create_files(tmp_path / "x", "data")
    assert script_exit_code(action, tmp_path / "x", before="mv() { return 1; }; ")
    assert (tmp_path / "x/data").read_text() == "data"


@pytest.mark.parametrize("action", ["archive", "archive_content"])
def test_data_in_a_mount_point_is_archived_into_a_subdirectory(tmp_path, action):
    """A mount point cannot be renamed (EBUSY). Later stores do not use the archive, and it is not erased with them."""
    directory, archive = tmp_path / "db.kw-1", tmp_path / "db.kw-1" / ARCHIVE_DIRECTORY
    create_files(directory, "lost+found/data", ".store/data", "..odd/data", "-x/data", "a b/data")
    (directory / "dangling").symlink_to("nowhere")
    for _again in range(2):
        assert script_exit_code(action, directory, "1", mounted=True) == 0
        assert names_in(directory) == {"lost+found", ARCHIVE_DIRECTORY} and names_in(archive) == {"1"}
        assert names_in(archive / "1") == {".store", "..odd", "-x", "a b", "dangling"}
    assert script_exit_code("make", directory) == 0
    assert script_exit_code(action, directory, "2", mounted=True) == 0
    create_files(directory, "next")
    code, output = run_script(action, directory, "1", mounted=True)
    assert code == 1 and "is there already" in output and (directory / "next").exists()
    assert script_exit_code(action, directory, "3", mounted=True) == 0 and names_in(archive) == {"1", "3"}
    create_files(directory, "next")
    for erase, more in (("wipe", ""), ("erase", str(directory))):
        assert script_exit_code(erase, directory, more) == 0
        assert names_in(directory) == {ARCHIVE_DIRECTORY} and (archive / "1/.store/data").exists()
    assert names_in(tmp_path) == {"db.kw-1", "mountinfo"}


def test_incomplete_archive_in_a_mount_point_is_completed_by_the_next_run(tmp_path):
    """The archive gets its final name only when all files have been moved."""
    directory = tmp_path / "x"
    create_files(directory, "a/data", "b/data", "c/data")
    once = 'mv() { case "$2" in */b) return 1 ;; esac; command mv "$@"; }; '
    assert script_exit_code("archive", directory, "1", before=once, mounted=True) == 1
    archive = directory / ARCHIVE_DIRECTORY
    assert not (archive / "1").exists() and (directory / "b").exists() and (directory / "c").exists()
    assert script_exit_code("make", directory) == 3
    assert script_exit_code("archive", directory, "1", mounted=True) == 0 and names_in(archive / "1") == {"a", "b", "c"}
    (archive / "1").rename(archive / ".2")  # all moved, but not named yet
    assert script_exit_code("archive", directory, "2", mounted=True) == 0 and (archive / "2" / "a").exists()


@pytest.mark.parametrize("action", ["make", "look", "archive", "gone"])
def test_directory_pod_mounts_only_what_its_action_needs(action):
    made = directories.build_directory_pod(spec(), 2, "w3", "/data/db.kw-2", action, "20261123-100000")
    container = made["spec"]["containers"][0]
    mounted = "/data/db.kw-2" if action == "make" else "/data"
    read_only = {"readOnly": True} if action == "look" else {}
    assert (made["metadata"]["name"], made["spec"]["nodeName"], container["image"]) == ("kw.volume-2", "w3", OLD)
    assert container["volumeMounts"] == [{"name": "host", "mountPath": mounted, **read_only}]
    script = ["/bin/sh", "-c", directories.SCRIPTS[action], "sh"]
    assert container["command"] == [*script, "/data/db.kw-2", "20261123-100000"]
    assert made["spec"]["volumes"] == [{"name": "host", "hostPath": {"path": mounted, "type": "DirectoryOrCreate"}}]


def test_look_script_reports_the_content_of_a_directory_and_changes_nothing(tmp_path):
    place = tmp_path / "a store"
    assert run_script("look", place) == (0, MISSING) and not place.exists()
    place.mkdir()
    assert run_script("look", place) == (0, EMPTY)
    (place / ".hidden").write_text("")
    assert run_script("look", place) == (0, UNKNOWN)
    (place / IDENTITY_FILE).write_text(IDENTITY.to_json() + "\n")
    assert run_script("look", place) == (0, IDENTITY.to_json())
    assert names_in(place) == {".hidden", IDENTITY_FILE}
    (place / IDENTITY_FILE).unlink()
    (place / ".hidden").rename(place / "lost+found")
    assert run_script("look", place) == (0, EMPTY), "as mkfs leaves it"


def test_unreadable_directory_is_an_error_instead_of_counting_as_empty(tmp_path):
    """The listing fails, or the directory is a link to a place outside the pod's mount."""
    place = tmp_path / "db.kw-0"
    place.symlink_to(tmp_path / "elsewhere")
    code, said = run_script("look", place)
    assert code == 1 and str(place) in said and "local_pv_prepare" in said
    (tmp_path / "elsewhere").mkdir()
    assert run_script("look", place) == (0, EMPTY)
    for action in ("look", "make"):
        assert run_script(action, place, before="ls() { return 2; }; ") == (1, "")


@pytest.mark.parametrize(("left_at", "suffix"), [("2026-11-23T09:30:00Z", "20261123-093000"), ("", "20261124-100000")])
def test_archive_is_named_after_the_time_when_its_node_left_or_the_operation_began(world, left_at, suffix):
    ctx = context(world, live(journal=journal_during("scale_in", since="2026-11-24T10:00:00Z")))
    directory = directories.DataDirectory(0, "w1", "/var/lib/kaiwudb/db.kw-0", left_at)
    directories.run_script_in_directories(ctx, [directory], "archive", "x")
    assert world.archived == {("w1:/var/lib/kaiwudb/db.kw-0", suffix)}


def test_script_in_the_directory_of_a_volume_is_refused_without_an_image_before_any_write(world):
    ctx = context(world)
    ctx = ctx.with_spec(replace(ctx.spec, values={**ctx.spec.values, "image": None}))
    with refused("invalid_option", "image", untouched=world):
        directories.run_script_in_directories(ctx, [directories.DataDirectory(0, "w1", "/data/0")], "look", "x")
