# SPDX-License-Identifier: GPL-3.0-or-later
# Role local_pv creates volumes, on which a cluster then starts.
---
scenario:
  test_sequence: [cleanup, converge, idempotence, verify, cleanup]
