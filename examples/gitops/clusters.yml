# SPDX-License-Identifier: GPL-3.0-or-later
# One host is one KaiwuDB cluster. The first wave is the first cluster that changes.
---
kaiwudb:
  vars:
    kaiwudb_image: docker.io/kwdb/kwdb:3.2.2
    kaiwudb_security: generated # TLS and passwords
    kaiwudb_waves: [1, "10%", "50%", "100%"]
    kaiwudb_wave_soak: 600
  children:
    staging:
      hosts:
        orders-staging: {kaiwudb_context: staging, kaiwudb_namespace: orders}
    production:
      vars: {kaiwudb_replicas: 5}
      hosts:
        orders-eu: {kaiwudb_context: eu-1, kaiwudb_namespace: orders}
        orders-us: {kaiwudb_context: us-1, kaiwudb_namespace: orders}
