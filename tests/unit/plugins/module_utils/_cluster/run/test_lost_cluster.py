# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The warning before an empty cluster is created beside the backups of a lost one."""

from dataclasses import replace

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._cluster.run import lost_cluster

from tests.support.backup.factories import build_backup
from tests.support.cluster.living_world import LivingWorld
from tests.support.cluster.runs import run_once
from tests.support.cluster.stories import NEW

LOST = replace(build_backup().summary, cluster={"name": "kw", "namespace": "db", "id": "lost-id"}, rows=7)


@pytest.mark.parametrize(("confirm", "warns"), [("kw", True), ("lost-id", False)])
def test_deploy_warns_of_an_empty_cluster_unless_the_lost_id_is_confirmed(clock, monkeypatch, confirm, warns):
    monkeypatch.setattr(lost_cluster, "list_backups_of_name", lambda _options, _name: [LOST])
    world = LivingWorld(clock, empty=True)
    result = run_once(world, options=NEW | {"confirm": confirm}, check=True, backup_options={"location": "/backups"})
    assert ("creates an EMPTY cluster" in str(result)) is warns
