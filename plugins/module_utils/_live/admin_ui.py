# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Finds out whether a cluster's database has an Admin UI."""

from __future__ import annotations

import contextlib
import json

from .._cluster.spec.names import OPTIONS, annotations_of
from .._cluster.state.pods import find_database_container
from .._common.log import log_ignored_error
from .._common.types import Object
from .._engine.profiles import PROFILES, choose_profile
from .._kube.client import Client
from .._kube.errors import KubeError
from .watcher import WatchedCluster

_ANSWER_TIMEOUT = 3.0  # seconds for an answer; short, because the page waits for all clusters


def detect_admin_ui(cluster: WatchedCluster) -> bool:
    """Return whether the engine in the cluster's StatefulSet has an Admin UI; False if that cannot be read."""
    try:
        with contextlib.closing(
            Client(cluster.connection, retry_seconds=0, first_retry_seconds=0, answer_seconds=_ANSWER_TIMEOUT)
        ) as client:
            statefulset = client.get("StatefulSet", cluster.names.name, cluster.names.namespace)
    except KubeError:
        log_ignored_error()
        return False
    return statefulset is not None and supports_admin_ui(statefulset)


def supports_admin_ui(statefulset: Object) -> bool:
    try:
        profile = PROFILES[json.loads(annotations_of(statefulset)[OPTIONS])["engine"]]
    except (ValueError, KeyError, TypeError):  # the collection has not created this cluster
        log_ignored_error()
        profile = choose_profile(str(find_database_container(statefulset["spec"]["template"])["image"]))
    return profile.has_admin_ui
