# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Forward the HTTP port
  kaiwudb.kubernetes.kaiwudb_port_forward:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    address: "{{ kaiwudb_ui_address | default('127.0.0.1', true) }}"
    local_port: "{{ kaiwudb_ui_port | default(8080, true) }}"
    port: http
    seconds: "{{ kaiwudb_ui_forward_seconds }}"
  vars:
    # The action plugin takes these options from the variables kaiwudb_OPTION. "connection" is kubeconfig, context and so on.
    __kaiwudb_reads: [connection]
  register: kaiwudb_result
