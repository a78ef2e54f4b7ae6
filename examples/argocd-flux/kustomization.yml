# SPDX-License-Identifier: GPL-3.0-or-later
# The name of the ConfigMap ends with a hash of the inventory. So a change of the inventory changes the Job, and the Job runs again.
---
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: orders
resources: [job.yml, daily.yml]
configMapGenerator:
  - {name: kaiwudb-inventory, files: [inventory.yml]}
replacements:
  - source: {kind: Job, fieldPath: spec}
    targets: [{select: {kind: CronJob}, fieldPaths: [spec.jobTemplate.spec]}]
  - source: {kind: CronJob, fieldPath: metadata.annotations.options}
    targets: [{select: {kind: CronJob}, fieldPaths: ["spec.jobTemplate.spec.template.spec.containers.0.env.[name=OPTIONS].value"]}]
