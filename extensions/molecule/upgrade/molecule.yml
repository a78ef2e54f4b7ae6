# SPDX-License-Identifier: GPL-3.0-or-later
# Role upgrade brings a cluster with relational data to the next release, pod by pod. With time series, it upgrades with a snapshot and rolls back.
---
ansible:
  playbooks:
    prepare: ../shared/cluster_with_rows.yml
scenario:
  test_sequence: [cleanup, prepare, converge, idempotence, verify, side_effect, cleanup]
