# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Recognises a job of AWX."""

from __future__ import annotations

import os


def read_awx_job_id() -> str:
    """Return the number of the AWX job in which this process runs; "" outside AWX."""
    if job_id := os.environ.get("AWX_JOB_ID"):
        return job_id
    # Other schedulers set JOB_ID, too. AWX always sets INVENTORY_ID with it.
    return os.environ.get("JOB_ID", "") if os.environ.get("INVENTORY_ID") else ""
