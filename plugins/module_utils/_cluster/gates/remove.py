# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The gates before a cluster is removed. Pure."""

from __future__ import annotations

import typing as t

from ..._common.remedy import Remedy, build_confirmation
from ..._common.wording import pluralize, user_option_name
from .gate import UNKNOWN, Gate, build_gate_that_fails_if_any


def describe_required_confirmation(cluster_name: str) -> str:
    """Return what the option `confirm` must contain, as part of an error message."""
    return f"must repeat the cluster's name to remove it; allowed is {cluster_name!r}"


def check_removal_confirmed(cluster_name: str, confirm: str | None) -> Gate:
    """Return the gate that holds if option `confirm` repeats the cluster's name."""
    explanation = f"{user_option_name('confirm')} {describe_required_confirmation(cluster_name)}."
    remedies = (build_confirmation(cluster_name),)
    return Gate(
        "confirmed", confirm or "nothing", cluster_name, confirm == cluster_name, explanation, remedies=remedies
    )


def check_deletion_protection(tables: t.Sequence[str] | None, *, is_enabled: bool) -> Gate:
    """Return the gate that forbids the removal of a cluster in which users have tables.

    `tables` is None if the tables are unknown, which also forbids it.
    """
    if not is_enabled:
        return Gate("protected", "off", "no tables, or off", True)
    remedy = f"To remove it anyway, set {user_option_name('deletion_protection')} to false."
    remedies = (Remedy("", {"deletion_protection": False}, is_decision=True),)
    if tables is None:
        explanation = f"no node answers, so the cluster may still have tables. {remedy}"
        return Gate("protected", UNKNOWN, "no tables, or off", False, explanation, remedies=remedies)
    count, first_tables = pluralize(len(tables), "table"), ", ".join(tables[:3]) + (" …" if tables[3:] else "")
    explanation = f"the cluster has {count} ({first_tables}). {remedy}"
    return Gate("protected", count, "no tables, or off", not tables, explanation, remedies=remedies)


def check_no_backup_running(running_backups: t.Sequence[str]) -> Gate:
    explanation = f"A backup or restore is running: {', '.join(running_backups)}. Wait until it ends, or stop it."
    return build_gate_that_fails_if_any("jobs_running", running_backups, explanation)
