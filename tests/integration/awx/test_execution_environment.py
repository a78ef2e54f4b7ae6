# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""ansible-builder accepts the example, and finds the Python packages that the modules need."""

import os
import re
import shlex
import shutil
import sys
from pathlib import Path

import pytest

from tests import REPO
from tests.support.background import output_of

pytestmark = pytest.mark.subjects("awx")

BUILDER = Path(sys.executable).parent / "ansible-builder"


def create_build_context(awx, context):
    """Let ansible-builder write the files from which an image is built, and return the Containerfile."""
    words = ("create", "--context", context, "--output-filename", "Containerfile")
    output_of(BUILDER, *words, cwd=awx / "execution-environment")
    return (context / "Containerfile").read_text()


def test_execution_environment_example_is_a_valid_build_context(tmp_path):
    assert "ansible-runner" in create_build_context(REPO / "examples" / "awx", tmp_path)
    assert "kaiwudb.kubernetes" in (tmp_path / "_build" / "requirements.yml").read_text()


def test_ansible_builder_finds_the_python_requirements_of_the_collection(tmp_path):
    parent = tmp_path / "ansible_collections" / "kaiwudb"
    parent.mkdir(parents=True)
    (parent / "kubernetes").symlink_to(REPO)
    found = tmp_path / "packages.txt"
    output_of(BUILDER, "introspect", tmp_path, "--write-pip", found, cwd=tmp_path)
    packages = {line.partition(">=")[0] for line in found.read_text().splitlines() if line}
    assert packages == {"bcrypt", "boto3", "cryptography", "jinja2", "kubernetes", "psycopg[binary]"}


@pytest.mark.parametrize("source", ["file", pytest.param("git", marks=pytest.mark.thorough)])
def test_collection_can_be_installed_from_each_documented_source(source, tmp_path):
    """The requirements file has a line for each source. The image's own install command is run with it."""
    awx, galaxy = tmp_path / "awx", Path(sys.executable).parent / "ansible-galaxy"
    shutil.copytree(REPO / "examples" / "awx", awx)
    requirements = awx / "execution-environment" / "requirements.yml"
    lines = re.findall(r"^  (?:# )?(- .*)$", requirements.read_text(), re.MULTILINE)
    line = next(line for line in lines if f"type: {source}" in line)
    if source == "file":
        output_of(galaxy, "collection", "build", "--output-path", requirements.parent, REPO)
    line = re.sub(r"https:\S+\.git, (.*), version: main", rf"{REPO.as_uri()}, \1", line)
    requirements.write_text(f"collections:\n  {line}")
    containerfile = create_build_context(awx, tmp_path / "context")
    (install,) = re.findall(r"(?m)^RUN \S+ ansible-galaxy (collection install .*) --collections-path", containerfile)
    words = [word for word in shlex.split(install) if not word.startswith("$")]
    # As in a new image. With the PYTHONPATH of the tests, the collection would count as installed.
    empty = {"ANSIBLE_COLLECTIONS_PATH": str(tmp_path), "ANSIBLE_HOME": str(tmp_path / "home"), "PYTHONPATH": ""}
    output_of(galaxy, *words, "--collections-path", tmp_path, cwd=tmp_path / "context/_build", env=os.environ | empty)
    assert (tmp_path / "ansible_collections/kaiwudb/kubernetes/playbooks/deploy.yml").is_file()
