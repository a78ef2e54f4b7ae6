# SPDX-License-Identifier: GPL-3.0-or-later
# Shows all clusters on a web page that updates itself. For databases with their own Admin UI, or if you ask for a port, it opens the HTTP port instead, by a
# NodePort or by a port-forward for kaiwudb_ui_forward_seconds.
---
- name: Show KaiwuDB clusters on a web page
  hosts: "{{ query('kaiwudb.kubernetes.clusters', kaiwudb_hosts | default('')) }}"
  connection: local
  gather_facts: false
  strategy: linear
  serial: "{{ __kaiwudb_serial }}"
  throttle: "{{ __kaiwudb_throttle }}"
  max_fail_percentage: "{{ __kaiwudb_max_fail_percentage }}"
  vars_files: [vars/controller.yml, vars/batches.yml]
  vars:
    __kaiwudb_playbook: ui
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
      when: not kaiwudb_page.served | default(true) and inventory_hostname not in kaiwudb_page.others
      block:
        - name: Say that this will end
          kaiwudb.kubernetes.kaiwudb_show:
            lines:
              - >-
                [DEPRECATION WARNING]: without a terminal, playbook ui opens the HTTP port of {{ inventory_hostname }} unasked. This ends in 2.0.0.
                To keep the port, set kaiwudb_ui=nodeport; to close it, kaiwudb_ui=none. For a page without it, set kaiwudb_ui_seconds, or use playbook report.

        - name: Open the HTTP port
          ansible.builtin.include_tasks: tasks/http_port.yml
