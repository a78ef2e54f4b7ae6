# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Runs short shell scripts inside the database pods."""

from __future__ import annotations

import typing as t

from ..._common.log import suppress
from ..._common.parallel import run_parallel
from ..._kube.errors import KubeError
from ..state.pods import data_mount_path
from .context import Context

_TIME_LIMIT = 20  # seconds


def run_in_each_pod(ctx: Context, pods: t.Iterable[str], script: str) -> dict[str, str]:
    """Return what the script prints in each pod that answers. Its $1 is the directory of the store."""

    def run(pod: str) -> str:
        store = data_mount_path(ctx.observed.pods.get(pod)) or ctx.profile.store
        command = ["timeout", "-s", "KILL", str(_TIME_LIMIT), "sh", "-c", script, "sh", store]
        with suppress(KubeError):
            return ctx.engine.run(pod, command, _TIME_LIMIT + 5).stdout.strip()
        return ""

    return {pod: output for pod, output in run_parallel(run, pods).items() if output}
