# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Module `kaiwudb_local_volume` creates, changes or removes only the volumes of a cluster."""

from __future__ import annotations

import functools

from .._cluster.spec.options import VOLUME_OPTIONS, argument_spec
from .kaiwudb_cluster import create_task
from .task_module import build_task_module

STATE = {"type": "str", "default": "present", "choices": ["present", "absent"]}  # volumes cannot be stopped
MODULE = build_task_module(
    {**argument_spec(*VOLUME_OPTIONS), "state": STATE}, functools.partial(create_task, volumes_only=True)
)
