# SPDX-License-Identifier: GPL-3.0-or-later
# One host is one KaiwuDB cluster. Each change of this file starts the Job of job.yml.
---
kaiwudb:
  vars:
    kaiwudb_in_cluster: true # with the Job's service account
    kaiwudb_image: docker.io/kwdb/kwdb:3.2.2
    kaiwudb_security: generated # TLS and passwords
    kaiwudb_storage: dynamic
    kaiwudb_storage_size: 100Gi
    kaiwudb_storage_limit: 1Ti # the daily run enlarges volumes up to this size
  hosts:
    orders: {kaiwudb_namespace: orders}
