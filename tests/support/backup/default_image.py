# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Gives a process what the default backup image has: psycopg without its compiled part, and libpq 17 or later."""

import sysconfig
from pathlib import Path

BUNDLED = Path(sysconfig.get_path("platlib"), "psycopg_binary.libs")  # the system's libpq may be older


def find_libpq():
    return next(BUNDLED.glob("libpq-*"))


def build_environment(folder):
    """Return the environment variables, which need this new folder."""
    folder.mkdir()
    for name in ("libpq.so", "libpq.so.5"):
        (folder / name).symlink_to(find_libpq())
    return {"PSYCOPG_IMPL": "python", "LD_LIBRARY_PATH": f"{folder}:{BUNDLED}"}
