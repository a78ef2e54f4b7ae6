# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Sets the environment of all tests, and spares them repeated work."""

import functools
import gc
import os

import botocore.session
import pytest

from tests.support.collection import find_collections, make_importable

pytest_plugins = [
    "tests.lab.runner.markers",
    "tests.lab.apiserver.plain_api",
    "tests.support.fixtures",
    "tests.support.cluster.fixtures",
]

pytest.register_assert_rewrite("tests.support.cluster")  # so that their assertions show the values
make_importable()
os.environ["ANSIBLE_COLLECTIONS_PATH"] = find_collections()
os.environ["AWS_EC2_METADATA_DISABLED"] = "true"  # or boto3 asks the machine's metadata service for keys
os.environ["KWBASE_SKIP_ENABLING_DIAGNOSTIC_REPORTING"] = "true"  # or the real database calls its vendor

gc.set_threshold(50_000)  # each collection walks over the objects of thousands of tests
# Each client of a bucket would parse the description of all of S3 again.
botocore.session.create_loader = functools.cache(botocore.session.create_loader)
