# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What every backup, restore and rebuild gets from its module."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass

from .._backup.reconnecting_session import OpenSession
from .._backup.storage.destination import Destination
from .._cluster.spec.names import Names
from .._cluster.spec.options import Options
from .._common.call import ModuleCall
from .._kube.client import Client

Result = dict[str, t.Any]
ChangeCluster = t.Callable[[Options, ModuleCall], Result]  # deploys or removes one, as kaiwudb_cluster does


@dataclass(frozen=True, kw_only=True, repr=False)
class BackupTask:
    """A task on one cluster and one location."""

    params: t.Mapping[str, t.Any]  # the module's options
    names: Names
    client: Client
    call: ModuleCall
    location: Destination
    warn: t.Callable[[str], None]
    connect: t.Callable[[Names], OpenSession]  # raises SqlError if no pod of that cluster runs
