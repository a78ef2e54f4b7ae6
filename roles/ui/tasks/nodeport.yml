# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Open the HTTP port on every Kubernetes node
  kaiwudb.kubernetes.kaiwudb_cluster:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    ui: "{{ kaiwudb_ui | default('nodeport', true) }}"
    operations: reconfigure
    state: present
  vars:
    # The action plugin takes these options from the variables kaiwudb_OPTION. "connection" is kubeconfig, context and so on.
    __kaiwudb_reads: [connection, ui_node_port, wait_timeout]
  register: kaiwudb_result
