# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Converts client errors into failures of a run, and tells which of them are temporary."""

from __future__ import annotations

import typing as t
from contextlib import contextmanager

from ..._common.errors import Refusal, TaskError
from ..._engine.errors import EngineError
from ..._kube.errors import KubeError

# Temporary errors. The run then reads the cluster and plans again, as the next run would.
TEMPORARY_API_REASONS = (
    "api_conflict",
    "api_connectionfailed",
    "api_internalerror",
    "api_serviceunavailable",
    "api_timeout",
    "api_toomanyrequests",
)
# Errors of a database that is busy, or has just lost a pod. The run tries again for up to `wait_timeout`.
BUSY_DATABASE_REASONS = ("engine_cut", "engine_draining", "engine_pod_gone", "engine_timeout", "engine_unreachable")


def convert_to_task_error(error: TaskError | EngineError | KubeError, step: str = "", pod: str = "") -> TaskError:
    """Return the error as the TaskError with which the run fails.

    `step` and `pod` say where the error occurred; "" if it occurred outside a step, or concerns no pod.
    """
    if isinstance(error, TaskError):
        error.facts["step"] = error.facts.get("step") or step or None
        return error
    if isinstance(error, EngineError):
        return Refusal(str(error), f"engine_{error.reason}", step=step or None, node=error.pod or pod or None)
    return Refusal(str(error), f"api_{error.reason}".lower(), step=step or None, node=pod or None, status=error.status)


@contextmanager
def convert_client_errors(step: str = "", pod: str = "") -> t.Iterator[None]:
    """Convert errors of the Kubernetes and database clients that are raised in the block into a TaskError.

    If a TaskError without a step is raised in the block, add `step` to it.
    """
    try:
        yield
    except (EngineError, KubeError) as error:
        raise convert_to_task_error(error, step, pod) from error
    except TaskError as error:
        convert_to_task_error(error, step)
        raise


def is_temporary_error(error: TaskError) -> bool:
    """Return whether the error is temporary, so that the run may succeed if it tries again."""
    return error.reason in (*TEMPORARY_API_REASONS, *BUSY_DATABASE_REASONS) and bool(error.result()["resumable"])
