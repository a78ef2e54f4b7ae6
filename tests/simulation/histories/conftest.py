# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures of invented and known histories."""

from unittest.mock import patch

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.bucket import Bucket
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.client import Client

pytest.register_assert_rewrite(f"{__package__}.machine")


@pytest.fixture(autouse=True)
def empty_buckets():
    """Keep runs away from the buckets that histories name, which do not exist."""
    with (
        patch.object(Bucket, "list_file_sizes", return_value={}),
        patch.dict("os.environ", AWS_EC2_METADATA_DISABLED="true"),
    ):
        yield


@pytest.fixture(scope="session")
def api_client(plain_api):
    for namespace in ("db", "apps"):
        plain_api.namespace(namespace)
    return Client({"kubeconfig": str(plain_api.kubeconfig)})
