# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Operations that users start with a release, and may not have finished when they update the collection.

They are plain data, so that the code of every release can use them.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from tests.support.cluster.living_world import BROKEN

IMAGE, NEWER = "kwdb/kwdb:3.2.1", "kwdb/kwdb:3.2.2"


@dataclass(frozen=True)
class Command:
    """One run of a module.

    Args:
        kind: One of cluster, remove, replace, maintain and decommission.
        options: The options of the cluster.
        module_options: The other options of the module.
    """

    kind: str = "cluster"
    options: dict[str, Any] = field(default_factory=dict)
    module_options: dict[str, Any] = field(default_factory=dict)


@dataclass(frozen=True)
class Story:
    """An operation in a certain situation.

    Args:
        command: The run that is killed.
        before: Changes the world before the run.
        world: Arguments for LivingWorld.
        fails: The reason with which the run fails, if it does.
        then: The runs that the user starts afterwards, one after the other.
    """

    name: str
    command: Command
    before: Callable[[Any], None] = lambda _world: None
    world: dict[str, Any] = field(default_factory=dict)
    fails: str = ""
    then: tuple[Command, ...] = ()


NEW = {"image": IMAGE, "security": "insecure", "storage": "local"}
REPLACE_KW_2 = Command("replace", module_options={"node": "kw-2"})
W3 = {"kubernetes_node": "w3", "window": 10800}
SCALE_AND_UPGRADE = (
    Command(options={"replicas": 4}),
    Command(options={"image": NEWER}),
    Command(options={"replicas": 3, "volumes": "wipe"}),
)
# Options in forms that need parsing. A release that parsed one differently would restart the pods of existing clusters.
AS_TYPED = {
    "cache": "1GiB",
    "max_sql_memory": 0.25,
    "extra_args": "--vmodule,raft=1",
    "env": {"TZ": "UTC"},
    "pod_labels": {"team": "sales"},
    "tolerations": [{"key": "dedicated", "operator": "Exists"}],
    "resources": {"requests": {"cpu": 1, "memory": "2Gi"}},
    "image_pull_secrets": "one, two",
    "termination_grace_period": "180",
    "pod_security_context": {"fsGroup": 1000},
}
STORIES = (
    Story("create", Command(options=NEW), world={"empty": True}),
    # A certificate is renewed when a third of its time is left.
    Story(
        "create_secure",
        Command(options={**NEW, "security": "generated", "certificate_days": 3600}),
        world={"empty": True},
    ),
    Story("scale_out", Command(options={"replicas": 4, "volumes": "wipe"})),
    Story("scale_in", Command(options={"replicas": 3}), world={"replicas": 4}),
    Story("scale_in_wipe", Command(options={"replicas": 3, "volumes": "wipe"}), world={"replicas": 4}),
    Story("upgrade", Command(options={"image": NEWER})),
    Story(
        "canary",
        Command(options={"image": NEWER, "pause_after": 1}),
        then=(Command(options={"image": IMAGE}), Command(options={"image": NEWER})),
    ),
    Story("upgrade_that_fails", Command(options={"image": BROKEN}), fails="container_crash"),
    Story("larger_volumes", Command(options={"storage_size": "20Gi"})),
    Story("options", Command(options=AS_TYPED)),
    Story("lost_node", REPLACE_KW_2, lambda world: world.node_dies("w3", gone=True)),
    Story("lost_disk", REPLACE_KW_2, lambda world: world.disk_dies(2)),
    Story(
        "drain",
        Command("maintain", module_options={**W3, "state": "drained"}),
        then=(Command("maintain", module_options={**W3, "state": "ready"}),),
    ),
    Story(
        "decommission",
        Command("decommission", module_options={"node": "kw-3", "state": "decommissioned"}),
        world={"replicas": 4},
        then=(Command("decommission", module_options={"node": "kw-3", "state": "active"}),),
    ),
    Story("pause", Command(options={"paused": True}), then=(Command(), Command(options={"paused": False}))),
    Story("settled", Command(), then=SCALE_AND_UPGRADE),
    Story("remove", Command("remove", {"deletion_protection": False})),
)
# Options of clusters that have most kinds of objects. After an update of the collection, they must show no drift.
CLUSTERS = {
    "insecure": {
        **NEW,
        "ui": "nodeport",
        "monitoring": "annotations",
        "backup_schedule": "30 2 * * *",
        "backup_claim": "backups",
        "backup_options": {"keep": 7},
    },
    "secure": {
        **NEW,
        "security": "generated",
        "certificate_days": 3600,
        "memory": "2Gi",
        "outside": "nodeport",
        "sql_clients": [{"podSelector": {"matchLabels": {"app": "shop"}}}],
        "monitoring": "pod_monitor",
        "backup_schedule": "daily",
        "backup_options": {
            "location": "s3://backups/kw",
            "s3_access_key": "an-access-key",
            "s3_secret_key": "a-secret-key",
        },
    },
}
