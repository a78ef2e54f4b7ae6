# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Checks of errors by reason and facts, so that a reworded message changes no test."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._engine.errors import EngineError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._kube.errors import KubeError
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._sql.errors import SqlError

# Reasons of refusals after which another run fails in the same way, until the user changes something.
FINAL_REASONS = {
    "address_family", "cert_manager_missing", "certificates_invalid", "claim_mismatch", "database_fixed", "database_not_empty",
    "foreign_object", "format", "invalid_option", "monitoring_missing", "no_cluster", "node_gone", "not_adoptable",
    "not_in_inventory", "not_kaiwudb", "operation_not_allowed", "orphaned_pods", "orphaned_volumes", "paused",
    "secret_missing", "security_alone", "several_clusters", "several_pods", "single_node", "single_replica", "stopped",
    "store_retired", "tolerates_cordon", "two_clusters", "unfinished", "unknown_node", "volume_going", "volume_lost",
    "volumes_in_use",
}  # fmt: skip


class Killed(BaseException):
    """The run was killed, or was dead already."""


def check_resumable(error: BaseException) -> None:
    """Check that an error with a final reason tells automation not to repeat the run."""
    if isinstance(error, TaskError) and error.reason in FINAL_REASONS:
        assert error.facts.get("resumable") is False, error.reason


@contextmanager
def fails_with(reason: str, value: str = "", **facts: Any) -> Iterator[pytest.ExceptionInfo[Exception]]:
    """Check that the block raises an error of the collection with this reason and these facts.

    Args:
        value: A value that the message must contain, such as a name or an option.
    """
    with pytest.raises((TaskError, KubeError, SqlError, EngineError)) as caught:
        yield caught
    error = caught.value
    check_resumable(error)
    actual = error.facts if isinstance(error, TaskError) else vars(error)
    assert (error.reason, {name: actual.get(name) for name in facts}) == (reason, facts)
    assert value in str(error)


def refuses_option(option: str, value: str = "") -> Any:
    """Check that the block refuses the value of this option."""
    return fails_with("invalid_option", value, option=option)
