# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: A cluster of bini with its Admin UI
  hosts: all
  gather_facts: false
  vars_files: [vars/main.yml]
  tasks:
    - name: Whole
      ansible.builtin.include_tasks: ../shared/tasks/healthy.yml

    - name: The bank
      kaiwudb.kubernetes.kaiwudb_sql:
        kubeconfig: "{{ kubeconfig }}"
        name: kw
        namespace: "{{ kaiwudb_namespace }}"
        query:
          - CREATE DATABASE bank
          - CREATE TABLE bank.accounts (name VARCHAR(255), balance DECIMAL)
          - INSERT INTO bank.accounts VALUES ('Andy',100),('Bob',200),('Chris',300)
          - SELECT * FROM bank.accounts ORDER BY name
      register: bank
      failed_when: bank is failed or bank.rows | map(attribute='name') | list != ['Andy', 'Bob', 'Chris']

    - name: The node port
      ansible.builtin.command:
        argv: "{{ kubectl + ['get', 'service', 'kw-ui', '--output=jsonpath={.spec.ports[*].name} {.spec.ports[0].nodePort}'] }}"
      register: ui
      changed_when: false
      failed_when: ui.stdout.split() | first != 'http' or ui.stdout.split() | length != 2

    - name: A node's address
      ansible.builtin.command:
        argv: "{{ kubectl + ['get', 'nodes', '--output=jsonpath={.items[0].status.addresses[?(@.type==\"InternalIP\")].address}'] }}"
      register: node_address
      changed_when: false

    - name: The Admin UI through the node port
      ansible.builtin.uri:
        url: "http://{{ node_address.stdout }}:{{ ui.stdout.split() | last }}/"
        return_content: true
      register: page
      failed_when: page.status != 200 or '<html' not in page.content | lower

    - name: A port-forward that stays open
      kaiwudb.kubernetes.kaiwudb_port_forward:
        kubeconfig: "{{ kubeconfig }}"
        name: kw
        namespace: "{{ kaiwudb_namespace }}"
        local_port: 18080
        seconds: 12
      async: 60
      poll: 0
      register: forward

    - name: The Admin UI through it
      ansible.builtin.uri:
        url: http://127.0.0.1:18080/
        return_content: true
      register: forwarded
      until: forwarded is succeeded
      retries: 20
      delay: 1
      failed_when: forwarded.status != 200 or '<html' not in forwarded.content | default('') | lower

    - name: It ends by itself
      ansible.builtin.async_status:
        jid: "{{ forward.ansible_job_id }}"
      register: ended
      until: ended.finished
      retries: 30
      delay: 1
