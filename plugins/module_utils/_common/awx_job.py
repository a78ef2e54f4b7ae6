# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Recognises a job of AWX."""

from __future__ import annotations

import os


def read_awx_job_id() -> str:
    """Return the number of the AWX job in which this process runs; "" outside AWX."""
    return os.environ.get("AWX_JOB_ID") or os.environ.get("JOB_ID", "")
