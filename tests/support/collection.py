# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Lets Python and Ansible find the collection, wherever it was cloned."""

import atexit
import functools
import os
import shutil
import sys
import tempfile
from pathlib import Path

from tests import REPO

PLACE = Path("ansible_collections", "kaiwudb", "kubernetes")


@functools.cache
def find_collections():
    """Return a directory that has the collection at the path that Ansible expects."""
    if installed := os.environ.get("KAIWUDB_COLLECTIONS"):
        return os.path.abspath(installed)
    if REPO.parts[-3:] == PLACE.parts:
        return str(REPO.parents[2])
    collections = tempfile.mkdtemp(prefix="collections-")
    atexit.register(shutil.rmtree, collections)
    (collections / PLACE).parent.mkdir(parents=True)
    (collections / PLACE).symlink_to(REPO)
    return collections


def make_importable():
    """Let Python import this clone, or the collection in KAIWUDB_COLLECTIONS, and find the Ansible beside it."""
    sys.path.insert(0, find_collections())
    os.environ["PATH"] = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
