# SPDX-License-Identifier: GPL-3.0-or-later
# One host is one KaiwuDB cluster. After a job has scaled or upgraded a cluster, write the new value here, because the next deploy uses this file.
---
kaiwudb:
  vars:
    kaiwudb_image: docker.io/kwdb/kwdb:3.2.2
    kaiwudb_security: generated # TLS and passwords
    kaiwudb_create_namespace: true
    # A job loses its local files when it ends, so backups and reports go into a bucket. Its keys are in the AWX credential "KaiwuDB bucket".
    kaiwudb_s3_endpoint: https://minio.example.com # leave it out for AWS
    kaiwudb_backup_location: s3://backups/kaiwudb
    kaiwudb_backup_keep_for: 14d
    kaiwudb_backup_max_age: 26h
    kaiwudb_backup_max_verified_age: 8d
    kaiwudb_verify_namespace: "{{ kaiwudb_namespace }}" # the jobs' account has rights only here
    kaiwudb_report_dest: s3://backups/reports
    kaiwudb_support_bundle_dest: s3://backups/support
    kaiwudb_migrations: migrations # a folder of this project, with files like V1__create_tables.sql
  children:
    staging:
      hosts:
        orders-staging: {kaiwudb_context: staging, kaiwudb_namespace: orders}
    production:
      vars: {kaiwudb_replicas: 5, kaiwudb_storage_size: 500Gi}
      hosts:
        orders-eu: {kaiwudb_context: eu-1, kaiwudb_namespace: orders}
        orders-us: {kaiwudb_context: us-1, kaiwudb_namespace: orders}
