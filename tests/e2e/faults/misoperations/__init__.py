# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Mistakes of operators, and their expected results. See ../MISOPERATIONS.md."""

from tests.e2e.faults.misoperations import destroying, hands, scaling, upgrading
from tests.e2e.faults.misoperations.stage import ROWS, SHAPES, Stage

__all__ = ["ROWS", "SHAPES", "Stage", "destroying", "hands", "scaling", "upgrading"]
