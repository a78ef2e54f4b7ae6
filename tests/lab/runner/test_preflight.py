# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""``make demo`` and ``make e2e`` name all that is missing, and all that they change, before they change it."""

from dataclasses import replace

import pytest

from tests.lab.runner import database, preflight, programs, workspace
from tests.lab.runner.preflight import GIB, Machine, describe_changes, find_problems
from tests.lab.runner.programs import CONDA, DEBIAN, GO

FRESH = Machine(
    system="Linux",
    processor="x86_64",
    memory=24 * GIB,
    free_disk=50 * GIB,
    is_root=True,
    is_privileged=True,
    is_debian=True,
    docker_answers=False,
    engine_forbidden_by="",
    adopts_cluster=False,
    has_registry=False,
    has_kubernetes=False,
    installed=frozenset({"git", programs.PYTHON}),
    sources=frozenset({CONDA, DEBIAN, GO}),
)
USER = {"is_root": False, "is_privileged": False, "sources": {CONDA, GO}}


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({}, []),
        ({"processor": "aarch64"}, []),
        ({**USER, "docker_answers": True, "has_registry": True}, []),
        ({**USER, "adopts_cluster": True, "sources": set()}, []),
        ({"system": "Darwin"}, ["needs Linux"]),
        ({"processor": "riscv64", "is_privileged": False}, ["riscv64", "unprivileged container"]),
        ({"engine_forbidden_by": "DOCKER_HOST"}, ["unset DOCKER_HOST"]),
        ({"sources": {DEBIAN}}, ["kind is missing", "coredns is missing", "go is missing"]),
        (USER, ["group docker", "dockerd is missing", "docker is missing", "mmdebstrap is missing"]),
        ({**USER, "adopts_cluster": True, "installed": set()}, ["git is missing"]),
        ({"adopts_cluster": True, "installed": {"git"}, "sources": {DEBIAN}}, ["Python 3.15"]),
        ({**USER, "docker_answers": True, "is_debian": False}, ["KAIWUDB_LAB_NODE_IMAGE", "mmdebstrap", "busybox"]),
    ],
)
def test_all_problems_of_a_machine_are_named_at_once(changes, words):
    for problem, word in zip(find_problems(replace(FRESH, **changes), []), words, strict=True):
        assert word in problem


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({}, "jq, kind, coredns, go (from conda-forge"),
        ({}, "dockerd, docker, mmdebstrap (with apt-get"),
        ({}, "versitygw (compiled"),
        ({}, "Kubernetes and etcd (from conda-forge"),
        ({}, "start     dockerd"),
        ({"sources": {DEBIAN, GO}}, "Kubernetes and etcd (compiled"),
        ({"memory": 2 * GIB}, "2.0 GiB of memory"),
        ({"processor": "aarch64"}, "not on aarch64"),
    ],
)
def test_changes_of_a_machine_are_announced(changes, words):
    assert words in "\n".join(describe_changes(replace(FRESH, **changes), ["jq", "versitygw"]))


def test_machine_with_a_problem_gets_no_program(monkeypatch):
    monkeypatch.setattr(preflight, "inspect_machine", lambda: replace(FRESH, is_privileged=False))
    monkeypatch.setattr(programs, "install", lambda names: pytest.fail(f"installed {names}"))
    with pytest.raises(workspace.StageError, match="unprivileged container"):
        preflight.prepare_machine()


@pytest.mark.parametrize(
    ("named", "is_served", "word"),
    [
        (("", ""), True, "REAL"),
        (("", ""), False, "SIMULATED"),
        (database.STAND_IN, True, "SIMULATED"),
        (("a:1", "a:2"), False, "REAL"),
    ],
)
def test_choice_of_images_says_whether_the_database_is_real(monkeypatch, named, is_served, word):
    monkeypatch.setattr(database, "have", lambda image: is_served)
    for variable, image in zip(database.VARIABLES, named, strict=True):
        monkeypatch.setenv(variable, image)
    assert database.choose().startswith(f"The database is {word}")
