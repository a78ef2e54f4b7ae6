# SPDX-License-Identifier: GPL-3.0-or-later
"""Write and read rows, and check at the end that the database still has every row that it acknowledged."""

from tests.support.workload.run import Options, Workload

__all__ = ["Options", "Workload"]
