# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Deletes objects during a run: only the cluster's own, and only those that the current step has named."""

from __future__ import annotations

from ..._common.errors import Reason, TaskError
from ..._common.types import Object
from ..._kube.client import Propagation
from ..._kube.deletion import delete_if_own
from ..plan.deletions import is_temporary, list_deletions, name_object
from ..state.ownership import is_own
from .context import Context


def delete_object(
    ctx: Context,
    live: Object | None,
    *,
    grace: int | None = None,
    propagation: Propagation | None = None,
    evict: bool = False,
    is_adopted: bool = False,
) -> bool:
    """Delete an object if it is the cluster's own, and return whether it was deleted.

    Raise TaskError if the step has not named it, and KubeError (409) if another object has its name by now.
    `is_adopted` says that the user has handed it over with an adoption, so that it has no labels of the cluster.
    """

    def check_owner_and_name(obj: Object) -> bool:
        if not (is_adopted or is_own(ctx.names, obj)):
            return False
        name = name_object(ctx.names, obj)
        named = (each for step in ctx.current_steps for each in list_deletions(ctx.spec, ctx.observed, step))
        if not is_temporary(ctx.names, obj) and name not in named:
            cause = f"{name} was not deleted, because the plan of this run does not name it"
            raise TaskError(cause, Reason.UNPLANNED_DELETION, "Look at the new plan with --check, and run again.")
        return True

    return delete_if_own(ctx.client, live, check_owner_and_name, grace=grace, propagation=propagation, evict=evict)


def delete_by_name(ctx: Context, kind: str, name: str, *, propagation: Propagation | None = None) -> bool:
    """Read an object, and delete it like `delete_object`."""
    return delete_object(ctx, ctx.read_object(kind, name), propagation=propagation)
