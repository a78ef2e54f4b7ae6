# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Open the HTTP port
  ansible.builtin.import_role:
    name: kaiwudb.kubernetes.ui

- name: Show the result
  kaiwudb.kubernetes.kaiwudb_show:
    lines: ["{{ inventory_hostname }}: {{ kaiwudb_result.msg }}"]
    msg: "{{ kaiwudb_result.msg }}"
  when: kaiwudb_ui_forward_seconds | default('') | string is search('[1-9]')

- name: Find the NodePort
  ansible.builtin.import_tasks: status.yml
  when: kaiwudb_ui_forward_seconds | default('') | string is not search('[1-9]') and not (ansible_check_mode and kaiwudb_result is changed) # it is not open yet

- name: Show the NodePort
  kaiwudb.kubernetes.kaiwudb_show:
    lines: ["{{ inventory_hostname }}: {{ __kaiwudb_http }}"]
    msg: "{{ __kaiwudb_http }}"
  when: kaiwudb_result.status is defined
  vars:
    __kaiwudb_address: "{{ kaiwudb_result.status | select('search', '^ *HTTP') | map('trim') | first }}"
    __kaiwudb_http: "{{ 'the NodePort of this playbook is closed' if kaiwudb_ui | default('') == 'none' else __kaiwudb_address }}"
