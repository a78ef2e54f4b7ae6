# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""A part of a step. Each file in this package ends with the parts of the kinds of steps that it does."""

from __future__ import annotations

import typing as t
from dataclasses import dataclass

from ..context.context import Context
from ..gates.gate import Gate


@dataclass(frozen=True)
class Part:
    """A part of a step, and the gates that the run checks immediately before it."""

    run: t.Callable[[Context, t.Any], None]
    # Evaluates the gates. It returns [] if the part can do no harm, for example because the pod is down anyway.
    gates: t.Callable[[Context, t.Any], list[Gate]] | None = None
    changes_cluster: bool = True  # False for a part that only waits
