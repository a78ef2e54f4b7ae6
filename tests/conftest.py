# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Lets Python and Ansible find the collection, wherever it was cloned, and spares the tests repeated work."""

import atexit
import functools
import gc
import os
import shutil
import sys
import tempfile
from pathlib import Path

import botocore.session

from tests import REPO

pytest_plugins = ["tests.support.cluster.fixtures", "tests.lab.apiserver.plain_api"]

PLACE = Path("ansible_collections", "kaiwudb", "kubernetes")


def find_or_link_collection():
    """Return a directory that has the collection at the path that Ansible expects."""
    if REPO.parts[-3:] == PLACE.parts:
        return str(REPO.parents[2])
    collections = tempfile.mkdtemp(prefix="collections-")
    atexit.register(shutil.rmtree, collections)
    (collections / PLACE).parent.mkdir(parents=True)
    (collections / PLACE).symlink_to(REPO)
    return collections


os.environ["ANSIBLE_COLLECTIONS_PATH"] = os.environ.get("KAIWUDB_COLLECTIONS") or find_or_link_collection()
sys.path.insert(0, os.environ["ANSIBLE_COLLECTIONS_PATH"])

gc.set_threshold(50_000)  # each collection walks over the objects of thousands of tests
# Each client of a bucket would parse the description of all of S3 again.
botocore.session.create_loader = functools.cache(botocore.session.create_loader)


def pytest_configure(config):
    """Register the marker `thorough`, because ansible-test does not read pyproject.toml."""
    config.addinivalue_line("markers", "thorough: too long for `make test`")
