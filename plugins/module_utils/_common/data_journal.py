# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""On which kernels ext4 with the mount option data=journal is safe for the database."""

from __future__ import annotations

import re

DATA_JOURNAL = "data=journal"
# Earlier kernels let a program change a mapped page while the journal commits it, which spoils its checksum (mended by
# commits afb585a97f81 and b5b18160a3e7 of Linux). The database writes through such mappings.
_FIRST_SAFE_KERNEL = (5, 10)
SAFE_KERNELS = "Linux 5.10 or later"
KERNEL_RISK = "after a crash, the file system may not mount until it is repaired"


def is_kernel_too_old(release: str) -> bool:
    """Return whether a kernel, such as `4.19.90-52.ky10`, is known to be older than the first safe one."""
    found = re.match(r"(\d+)\.(\d+)", release)
    return found is not None and (int(found[1]), int(found[2])) < _FIRST_SAFE_KERNEL
