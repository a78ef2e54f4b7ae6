# SPDX-License-Identifier: GPL-3.0-or-later
# The kind cluster of `make demo`.
---
all:
  vars:
    ansible_connection: local
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  hosts:
    bini: # one host is one KaiwuDB cluster; its name is the cluster's
      kaiwudb_kubeconfig: "{{ inventory_dir }}/../../.lab/kubeconfig"
      kaiwudb_namespace: kaiwudb-demo
      kaiwudb_create_namespace: true
      kaiwudb_image: "{{ lookup('ansible.builtin.env', 'KAIWUDB_IMAGE') | default('kwdb-standin:3.2.2', true) }}"
      kaiwudb_security: generated # TLS and passwords
      kaiwudb_outside: nodeport # opens the SQL port to the writers of the demo
      kaiwudb_durability: fast # not safe from power failures; for production, see docs/en/durability.md
      # kaiwudb_replicas is not given: a new cluster has three nodes, and later runs keep their number.
      kaiwudb_storage_size: 1Gi
      kaiwudb_resources: {} # requests nothing, because all nodes of kind share one machine
      kaiwudb_local_path: /var/lib/kaiwudb/demo
