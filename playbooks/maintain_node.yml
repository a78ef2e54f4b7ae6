# SPDX-License-Identifier: GPL-3.0-or-later
# Drains one Kubernetes node for maintenance, or takes it back. kaiwudb_kubernetes_node is its name, kaiwudb_maintenance_state drained or ready.
---
- name: Maintain a Kubernetes node under KaiwuDB clusters
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: maintain_node
  tasks:
    - name: Maintain
      block:
        - name: Drain the node, or take it back
          ansible.builtin.import_role:
            name: kaiwudb.kubernetes.maintain_node
      always: # failed clusters belong to the table too
        - name: Note what was asked of the cluster
          ansible.builtin.set_fact:
            __kaiwudb_asked: "{{ kaiwudb_kubernetes_node | default('?') }} {{ kaiwudb_maintenance_state | default('?') }}"

        - name: Show the results
          ansible.builtin.import_tasks: tasks/summary.yml
          vars:
            kaiwudb_asked: maintain_node
            __kaiwudb_by_host: "{{ __kaiwudb_asked_by_host }}"
