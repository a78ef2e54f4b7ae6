# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Mistakes of operators, and their expected results. See ../MISOPERATIONS.md."""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "integration" / "kind"))  # kindlab

from . import destroying, hands, scaling, upgrading
from .stage import ROWS, SHAPES, Misoperation, Stage, explain_unusable_cluster

__all__ = [
    "ROWS",
    "SHAPES",
    "Misoperation",
    "Stage",
    "destroying",
    "explain_unusable_cluster",
    "hands",
    "scaling",
    "upgrading",
]
