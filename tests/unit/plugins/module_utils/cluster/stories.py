# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Operations that users start with a release, and may not have finished when they update the collection.

They are plain data, so that the code of every release can use them.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from ansible_collections.kaiwudb.kubernetes.tests.unit.plugins.module_utils.cluster.living_world import BROKEN

IMAGE, NEWER = "kwdb/kwdb:3.2.1", "kwdb/kwdb:3.2.2"


@dataclass(frozen=True)
class Command:
    """One run of a module.

    Args:
        kind: One of cluster, remove, replace, maintain and decommission.
        asked: The options of the cluster.
        more: The other options of the module.
    """

    kind: str = "cluster"
    asked: dict[str, Any] = field(default_factory=dict)
    more: dict[str, Any] = field(default_factory=dict)


@dataclass(frozen=True)
class Story:
    """An operation in a certain situation.

    Args:
        command: The run that is killed.
        before: Changes the world before the run.
        world: Arguments for LivingWorld.
        fails: The reason with which the run fails, if it does.
        then: The runs that the user starts afterwards, one after the other.
        later: Whether it needs a later release than the first.
    """

    name: str
    command: Command
    before: Callable[[Any], None] = lambda _world: None
    world: dict[str, Any] = field(default_factory=dict)
    fails: str = ""
    then: tuple[Command, ...] = ()
    later: bool = False


NEW = {"image": IMAGE, "security": "insecure", "storage": "local"}
REPLACE_KW_2 = Command("replace", more={"node": "kw-2"})
W3 = {"kubernetes_node": "w3", "window": 10800}
SCALE_AND_UPGRADE = (
    Command(asked={"replicas": 4}),
    Command(asked={"image": NEWER}),
    Command(asked={"replicas": 3, "volumes": "wipe"}),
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
    Story("create", Command(asked=NEW), world={"empty": True}),
    # A certificate is renewed when a third of its time is left.
    Story(
        "create_secure",
        Command(asked={**NEW, "security": "generated", "certificate_days": 3600}),
        world={"empty": True},
        later=True,
    ),
    Story("scale_out", Command(asked={"replicas": 4, "volumes": "wipe"})),
    Story("scale_in", Command(asked={"replicas": 3}), world={"replicas": 4}),
    Story("scale_in_wipe", Command(asked={"replicas": 3, "volumes": "wipe"}), world={"replicas": 4}),
    Story("upgrade", Command(asked={"image": NEWER})),
    Story(
        "canary",
        Command(asked={"image": NEWER, "pause_after": 1}),
        then=(Command(asked={"image": IMAGE}), Command(asked={"image": NEWER})),
    ),
    Story("upgrade_that_fails", Command(asked={"image": BROKEN}), fails="container_crash"),
    Story("larger_volumes", Command(asked={"storage_size": "20Gi"})),
    Story("options", Command(asked=AS_TYPED)),
    Story("lost_node", REPLACE_KW_2, lambda world: world.node_dies("w3", gone=True)),
    Story("lost_disk", REPLACE_KW_2, lambda world: world.disk_dies(2)),
    Story(
        "drain",
        Command("maintain", more={**W3, "state": "drained"}),
        then=(Command("maintain", more={**W3, "state": "ready"}),),
    ),
    Story(
        "decommission",
        Command("decommission", more={"node": "kw-3", "state": "decommissioned"}),
        world={"replicas": 4},
        then=(Command("decommission", more={"node": "kw-3", "state": "active"}),),
    ),
    Story("pause", Command(asked={"paused": True}), then=(Command(), Command(asked={"paused": False}))),
    Story("settled", Command(), then=SCALE_AND_UPGRADE),
    Story("remove", Command("remove", {"deletion_protection": False})),
)
