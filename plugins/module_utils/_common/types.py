# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Types that all packages share."""

from __future__ import annotations

import typing as t
from enum import Enum

Object = t.Mapping[str, t.Any]  # a Kubernetes object


class StrEnum(str, Enum):
    """An enum whose members are the texts that are stored and returned. Python has this class only since 3.11."""

    def __str__(self) -> str:
        return str(self.value)
