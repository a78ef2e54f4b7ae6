# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The variants of the pods' start script."""

from __future__ import annotations

import itertools

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.start_script import Preparation


def list_preparations() -> list[Preparation]:
    """Return each combination that needs a script."""
    flags = [name for name, kind in Preparation.__annotations__.items() if kind == "bool"]
    preparations = (
        Preparation(store="/store", sql_port=5, only_namespace=namespace, **dict(zip(flags, values, strict=True)))
        for namespace in ("", "start")
        for values in itertools.product((False, True), repeat=len(flags))
    )
    return [
        item for item in preparations if item.only_namespace or item.is_secure or item.adds_locality or item.syncs_store
    ]
