# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The tests. CONTRIBUTING.md says what lies where."""

from pathlib import Path

REPO = Path(__file__).resolve().parents[1]
