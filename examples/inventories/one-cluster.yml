# SPDX-License-Identifier: GPL-3.0-or-later
# One cluster for production, with what one usually wants to say.
---
all:
  vars:
    ansible_connection: local
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  hosts:
    orders:
      # Which Kubernetes cluster, and a guard: any other API server is refused before the first request.
      kaiwudb_kubeconfig: ~/.kube/config
      kaiwudb_context: eu-1
      kaiwudb_expect_server: https://eu-1.example.com:6443

      kaiwudb_namespace: orders
      kaiwudb_image: docker.io/kwdb/kwdb:3.2.2
      kaiwudb_security: generated # TLS and passwords; the collection makes the certificates and renews them
      kaiwudb_replicas: 3

      # Local disks, mounted at this directory on the nodes that are named; one volume a node, pinned on both sides.
      kaiwudb_storage: local
      kaiwudb_storage_size: 500Gi
      kaiwudb_local_path: /data/kaiwudb
      kaiwudb_local_nodes: [w1, w2, w3, w4, w5]
      kaiwudb_volumes: retain # nothing this collection does erases data unless wipe is said

      kaiwudb_cpu: "4"
      kaiwudb_memory: 16Gi
      kaiwudb_tolerations:
        - {key: dedicated, operator: Equal, value: database, effect: NoSchedule}
      kaiwudb_node_selector: {node-role/database: "true"}
