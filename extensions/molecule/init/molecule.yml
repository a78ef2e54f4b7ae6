# SPDX-License-Identifier: GPL-3.0-or-later
# Role init makes one cluster of running pods.
---
ansible:
  playbooks:
    prepare: ../statefulset/converge.yml
scenario:
  test_sequence: [cleanup, prepare, converge, idempotence, verify, cleanup]
