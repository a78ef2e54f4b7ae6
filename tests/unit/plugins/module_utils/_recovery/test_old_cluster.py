# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a rebuild says if the old cluster's data still exists."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.spec.names import Names
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.state.journal import Journal
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._recovery.old_cluster import refuse_existing_cluster

from tests.support.backup.factories import build_part, create_backup
from tests.support.cluster.factories import ID, observed
from tests.support.cluster.runs import failure


@pytest.mark.parametrize("has_namespace", [True, False])
def test_advice_to_archive_volumes_says_if_their_namespace_must_be_created(tmp_path, has_namespace):
    location = Directory(str(tmp_path))
    create_backup(location, 1, build_part(None))
    state = observed(journal=Journal(cluster_id=ID), has_namespace=has_namespace)
    message = failure(refuse_existing_cluster, replace(state, names=Names("orders", "shop")), location).msg
    assert "kaiwudb_volumes=archive" in message
    assert ("create the namespace shop" in message) is not has_namespace
