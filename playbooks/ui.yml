# SPDX-License-Identifier: GPL-3.0-or-later
# Shows all clusters on a web page that updates itself. For databases with their own Admin UI, or if you ask for a port, it opens the HTTP port instead, by a
# NodePort or by a port-forward for kaiwudb_ui_forward_seconds.
---
- name: Show KaiwuDB clusters on a web page
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  # Ansible ends at a batch that fails as a whole. If all clusters may fail, they form one batch, and take turns in it.
  serial: >-
    {{ '100%' if kaiwudb_serial | default(0) | int and kaiwudb_max_fail_percentage | default('') | string in ['100', '100%']
    else kaiwudb_serial | default('100%', true) }}
  throttle: "{{ kaiwudb_serial | default(0) | int }}"
  max_fail_percentage: "{{ 100 if kaiwudb_max_fail_percentage | default('') in ['', none] else kaiwudb_max_fail_percentage }}"
  vars:
    ansible_python_interpreter: "{{ kaiwudb_python | default(ansible_playbook_python, true) }}"
    ansible_become: "{{ ansible_connection | default('local') != 'local' and hostvars[inventory_hostname].ansible_become | default(false) }}"
  tasks:
    - name: Find databases with their own Admin UI
      ansible.builtin.import_tasks: tasks/live_page.yml
      run_once: true
      check_mode: true

    - name: Open the HTTP port
      ansible.builtin.include_tasks: tasks/http_port.yml
      when: inventory_hostname in kaiwudb_page.others

    - name: Show all other clusters
      ansible.builtin.import_tasks: tasks/live_page.yml
      run_once: true
      when: kaiwudb_page.others | length < ansible_play_hosts | length

    - name: Show the address of the page
      kaiwudb.kubernetes.kaiwudb_show:
        lines: "{{ [kaiwudb_page.msg] }}"
        msg: "{{ kaiwudb_page.msg }}"
      run_once: true
      when: kaiwudb_page.dest is defined

    - name: Open their HTTP ports, too # as 1.0.0 did: jobs rely on it until 2.0.0. At a terminal the page is served instead
      ansible.builtin.include_tasks: tasks/http_port.yml
      when: kaiwudb_page.dest is defined and inventory_hostname not in kaiwudb_page.others
