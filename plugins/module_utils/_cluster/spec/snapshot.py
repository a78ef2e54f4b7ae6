# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""What the snapshot of an upgrade costs if it is a plain copy, for plans and for the proposed size of a cluster."""

from __future__ import annotations

FULLEST_DISK = 0.85  # with the copy on it
COPY_SPEED = 200e6  # assumed bytes per second
