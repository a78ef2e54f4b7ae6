# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""ansible-builder accepts the example, and finds the Python packages that the modules need."""

import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

REPO = Path(__file__).resolve().parents[3]
BUILDER = Path(sys.executable).parent / "ansible-builder"


def run_ansible_builder(*words, cwd):
    done = subprocess.run(
        [BUILDER, *map(str, words)], cwd=cwd, capture_output=True, text=True, timeout=120, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr


def test_execution_environment_example_is_a_valid_build_context(tmp_path):
    run_ansible_builder(
        "create",
        "--context",
        tmp_path,
        "--output-filename",
        "Containerfile",
        cwd=REPO / "examples" / "awx" / "execution-environment",
    )
    assert "kaiwudb.kubernetes" in (tmp_path / "_build" / "requirements.yml").read_text()
    assert "ansible-runner" in (tmp_path / "Containerfile").read_text()


def test_ansible_builder_finds_the_python_requirements_of_the_collection(tmp_path):
    parent = tmp_path / "ansible_collections" / "kaiwudb"
    parent.mkdir(parents=True)
    (parent / "kubernetes").symlink_to(REPO)
    found = tmp_path / "packages.txt"
    run_ansible_builder("introspect", tmp_path, "--write-pip", found, cwd=tmp_path)
    assert {line.partition(">=")[0] for line in found.read_text().splitlines() if line} == {
        "boto3",
        "cryptography",
        "kubernetes",
        "psycopg[binary]",
    }


@pytest.mark.parametrize("source", ["file", pytest.param("git", marks=pytest.mark.thorough)])
def test_collection_can_be_installed_from_each_documented_source(source, tmp_path):
    """The requirements file has a line for each source. The image's own install command is run with it."""
    awx, galaxy = tmp_path / "awx", Path(sys.executable).parent / "ansible-galaxy"
    shutil.copytree(REPO / "examples" / "awx", awx)
    requirements = awx / "project" / "collections" / "requirements.yml"
    lines = re.findall(r"^  # (- .*)$", requirements.read_text(), re.MULTILINE)
    line = next(line for line in lines if f"type: {source}" in line)
    if source == "file":
        command = [galaxy, "collection", "build", "--output-path", requirements.parent, REPO]
        subprocess.run(command, check=True, capture_output=True, timeout=120)
    requirements.write_text(
        "collections:\n  " + re.sub(r"https:\S+\.git, (.*), version: main", rf"{REPO.as_uri()}, \1", line)
    )
    context = tmp_path / "context"
    run_ansible_builder(
        "create", "--context", context, "--output-filename", "Containerfile", cwd=awx / "execution-environment"
    )
    (install,) = re.findall(
        r"^RUN \S+ (ansible-galaxy collection install .*) --collections-path",
        (context / "Containerfile").read_text(),
        re.MULTILINE,
    )
    words = [word for word in shlex.split(install)[1:] if not word.startswith("$")]
    done = subprocess.run(
        [galaxy, *words, "--collections-path", tmp_path],
        cwd=context / "_build",
        env={
            **os.environ,
            "ANSIBLE_COLLECTIONS_PATH": str(tmp_path),
            "ANSIBLE_HOME": str(tmp_path / "home"),
            "PYTHONPATH": "",  # otherwise the collection under test would count as installed
        },  # like in a new image
        capture_output=True,
        text=True,
        timeout=180,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    assert (tmp_path / "ansible_collections/kaiwudb/kubernetes/playbooks/deploy.yml").is_file()
