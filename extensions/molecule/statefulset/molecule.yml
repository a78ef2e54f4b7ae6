# SPDX-License-Identifier: GPL-3.0-or-later
# Role statefulset starts pods, and does not initialise them.
---
scenario:
  test_sequence: [cleanup, converge, idempotence, verify, cleanup]
