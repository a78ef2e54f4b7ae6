# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Create or remove the local volumes
  kaiwudb.kubernetes.kaiwudb_local_volume:
    name: "{{ kaiwudb_name | default(inventory_hostname, true) }}"
    namespace: "{{ kaiwudb_namespace | default('') }}"
    state: "{{ kaiwudb_local_pv_state | default('present', true) }}"
  vars:
    # The action plugin gives every other option of the module the value of the variable kaiwudb_OPTION, if that is set.
    __kaiwudb_reads: ["*"]
  register: kaiwudb_result
