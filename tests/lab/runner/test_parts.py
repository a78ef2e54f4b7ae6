# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Each long test has a part and a subject, and a change finds its tests."""

import subprocess

import pytest

from tests.lab.runner import changed, markers, needs, parts, programs, subjects
from tests.lab.runner import workspace as ws
from tests.lab.runner.job import Job

UTILS = "plugins/module_utils"


@pytest.fixture(scope="module")
def tests(worker_id):
    return changed.collect_long_tests(Job(f"collected-{worker_id}"))


def test_part_is_chosen_by_number_or_name():
    assert parts.select("3") == parts.select("manual") == ["manual"]
    assert parts.select("faults-kill") == [f"faults-kill-{n}" for n in (1, 2, 3, 4)]
    assert len(parts.select("all")) == len(parts.PARTS)
    assert parts.select("commit") == ["changed"]


@pytest.mark.parametrize("word", ["0", "99", "", "volume"])
def test_unknown_part_is_refused_with_the_list_of_parts(word):
    with pytest.raises(ws.StageError, match=" 1  volumes"):
        parts.select(word)


@pytest.mark.parametrize("name", ["backups-restores", "migrations"])
def test_part_is_not_ended_before_twice_its_measured_time(name, monkeypatch):
    limits = []
    monkeypatch.setattr(ws, "run", lambda *_arguments, seconds, **_options: limits.append(seconds))
    parts.Part(name, [lambda job: job.run("true", seconds=60)])(Job(name))
    assert limits == [2 * 60 * parts.MINUTES[name]]


def test_markers_and_tables_agree(tests):
    with_tests = {name for test in tests for part in test.parts for name in parts.select(part)}
    without = {*parts.select("ansible-test"), "oldest-kubernetes", "newest-kubernetes"}
    assert with_tests == set(parts.select("all")) - without
    assert {name for test in tests for name in test.subjects} == set(subjects.SUBJECTS)
    assert {name for test in tests for name in test.needs} <= {*markers.NEEDS, *programs.PACKAGES, *needs.BUILDS}
    assert {test.file for test in tests if not test.subjects and "/simulation/" not in test.file} == set()


@pytest.mark.parametrize(
    ("path", "nearest"),
    [
        (f"{UTILS}/_cluster/state/zones.py", ["tests/e2e/test_zones.py"]),
        (f"{UTILS}/_backup/restoring/restore.py", ["tests/integration/backup/test_restore.py"]),
        (f"{UTILS}/_kube/client.py", ["tests/integration/api_server/test_kube_client.py"]),
        (f"{UTILS}/_cluster/steps/decommission.py", ["tests/e2e/test_damaged_replicas.py"]),
        ("roles/scale/tasks/main.yml", ["tests/e2e/test_molecule.py"]),
        ("docs/en/backup.md", ["tests/e2e/test_docs.py"]),
        ("tests/e2e/test_workers.py", ["tests/e2e/test_workers.py"]),
        ("CONTRIBUTING.md", []),
    ],
)
def test_change_finds_its_nearest_test(tests, path, nearest):
    assert [group[0].file for group in changed.group_nearest_first(tests, [path])][:1] == nearest


@pytest.mark.parametrize(
    ("path", "file"),
    [
        (f"{UTILS}/_cluster/steps/volumes/directories.py", "test_volumes.py"),
        ("playbooks/tasks/restore.yml", "test_backup.py"),
        ("playbooks/drift.yml", "test_awx.py"),
    ],
)
def test_tests_of_a_changed_folder_or_playbook_begin_at_once(tests, path, file):
    groups = changed.group_nearest_first(tests, [path])
    assert f"tests/e2e/{file}" in [group[0].file for group in groups[: changed.LANES]]


def test_changed_module_finds_the_long_unit_test_of_its_options_and_tests_on_a_cluster(tests):
    groups = changed.group_nearest_first(tests, [f"{UTILS}/_modules/kaiwudb_cluster.py"])
    assert f"tests/unit/{UTILS}/_modules/test_module_options.py" in [group[0].file for group in groups]
    assert any("cluster" in group[0].needs for group in groups)


def test_change_is_what_is_not_pushed_or_else_the_last_commit(tmp_path, monkeypatch):
    def list_after(script, base=""):
        commit = "commit() { echo 1 > $1; git add $1; git -c user.name=t -c user.email=t@example.com commit -m $1; }"
        subprocess.run(["sh", "-ec", f"{commit}; {script}"], cwd=tmp_path, check=True)
        return changed.list_changed_files(base)

    monkeypatch.setattr(ws, "REPO", tmp_path)
    assert list_after("git init; commit a; commit b; git branch pushed; git branch -u pushed") == ["b"]
    assert list_after("commit c; commit d; echo 2 > a; touch e") == ["a", "c", "d", "e"]
    assert list_after("rm e", base="HEAD") == ["a"]
    assert changed.list_changed_files("0" * 40) == changed.list_changed_files("")
    with pytest.raises(ws.StageError, match="BASE=nothing"):
        changed.list_changed_files("nothing")
