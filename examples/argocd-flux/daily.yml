# SPDX-License-Identifier: GPL-3.0-or-later
# Repeats the Job of job.yml every day, because only a run renews certificates and enlarges volumes.
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: kaiwudb-daily
  annotations:
    options: -e kaiwudb_operations=reconfigure,scale_out # fail for a lost cluster, instead of creating an empty one
spec:
  schedule: "17 4 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec: {} # kustomization.yml copies it from the Job
