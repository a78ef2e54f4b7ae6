# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps runs away from the buckets that histories name, which do not exist."""

from unittest.mock import patch

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.bucket import Bucket


@pytest.fixture(autouse=True, scope="session")
def empty_buckets():
    with (
        patch.object(Bucket, "list_file_sizes", return_value={}),
        patch.dict("os.environ", AWS_EC2_METADATA_DISABLED="true"),
    ):
        yield
