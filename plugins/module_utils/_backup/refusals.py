# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Handles statements that the database refuses during a restore."""

from __future__ import annotations

import typing as t
from contextlib import contextmanager

from .._common.errors import TaskError
from .._common.log import log_ignored_error
from .reconnecting_session import REFUSAL_REASONS

Refused = t.TypeVar("Refused")


@contextmanager
def ignore_failures(*reasons: str) -> t.Iterator[None]:
    """Ignore a TaskError in the block if it has one of these reasons."""
    try:
        yield
    except TaskError as error:
        if error.reason not in reasons:
            raise
        log_ignored_error(depth=1)


@contextmanager
def catch_and_record_refusal(
    left_out: dict[Refused, str], key: Refused, reasons: t.Container[str] = REFUSAL_REASONS
) -> t.Iterator[None]:
    """Catch a TaskError in the block if it has one of these reasons, and store its message in `left_out[key]`."""
    try:
        yield
    except TaskError as error:
        if error.reason not in reasons:
            raise
        left_out[key] = error.msg
