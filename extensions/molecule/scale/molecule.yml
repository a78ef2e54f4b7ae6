# SPDX-License-Identifier: GPL-3.0-or-later
# Role scale adds a fourth node, and removes it again.
---
ansible:
  playbooks:
    prepare: ../shared/cluster_with_rows.yml
scenario:
  test_sequence: [cleanup, prepare, converge, idempotence, verify, side_effect, cleanup]
