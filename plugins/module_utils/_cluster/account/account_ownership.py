# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Decides whether an existing object belongs to Ansible's account. Pure.

These objects have no labels, and users may have made them by hand from examples/rbac.
"""

from __future__ import annotations

import typing as t

from ..._common.types import Object
from ..spec.names import INSTANCE, MANAGED_BY, annotations_of
from ..state.ownership import was_written_by_collection

DEFAULT_ACCOUNT = "kaiwudb-ansible"
# pylint: disable-next=unsupported-binary-operation
Pair = tuple[Object, Object | None]  # a desired object, and the existing one of its name


def belongs_to_account(group: t.Sequence[Pair], desired: Object, live: Object) -> bool:
    """Return whether `live` is the account's. `group` has the objects that are made together with it."""
    meta = live["metadata"]
    if live["kind"] == "Secret":
        return annotations_of(desired).items() <= annotations_of(live).items()
    if meta["name"].rpartition(".")[2] == DEFAULT_ACCOUNT:
        return True
    if "rules" in desired:
        return was_written_by_collection(live) or desired["rules"][0] in (live.get("rules") or ())
    has_own_role = any(found and belongs_to_account((), role, found) for role, found in group if "rules" in role)
    if "roleRef" in desired:
        return was_written_by_collection(live) or (has_own_role and live.get("roleRef") == desired["roleRef"])
    # A ServiceAccount without fields has no manager.
    has_other_owner = meta.get("ownerReferences") or {INSTANCE, MANAGED_BY} & set(meta.get("labels") or ())
    return has_own_role and not has_other_owner and meta["name"] != "default"
