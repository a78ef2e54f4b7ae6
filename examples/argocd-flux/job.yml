# SPDX-License-Identifier: GPL-3.0-or-later
# Shows the plan of the inventory in its log, and then carries it out. It fails if either fails.
---
apiVersion: batch/v1
kind: Job
metadata:
  name: kaiwudb-deploy
  annotations:
    argocd.argoproj.io/sync-options: Force=true,Replace=true # a Job cannot be changed, only replaced
spec:
  backoffLimit: 0
  podFailurePolicy: # a run whose Kubernetes node is drained continues in another pod
    rules:
      - {action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}
  template:
    spec:
      serviceAccountName: kaiwudb-ansible
      restartPolicy: Never
      containers:
        - name: ansible
          image: registry.example.com/kaiwudb-ee:1.6.0 # from examples/awx/execution-environment
          env:
            - {name: HOME, value: /tmp}
            - {name: OPTIONS, value: ""} # daily.yml has its own
          command: [sh, -ec]
          args:
            - |
              ansible-playbook -i /inventory/inventory.yml kaiwudb.kubernetes.deploy $OPTIONS --check --diff
              ansible-playbook -i /inventory/inventory.yml kaiwudb.kubernetes.deploy $OPTIONS
          volumeMounts: [{name: inventory, mountPath: /inventory}]
      volumes:
        - name: inventory
          configMap: {name: kaiwudb-inventory}
