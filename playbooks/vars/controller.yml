# SPDX-License-Identifier: GPL-3.0-or-later
# For plays whose hosts are clusters. Their tasks run on the machine that runs Ansible, or on a jump host.
---
ansible_python_interpreter: "{{ kaiwudb_python | default(ansible_playbook_python, true) }}"
# Inventories often set ansible_become for all hosts, but mean only remote machines.
ansible_become: "{{ ansible_connection | default('local') != 'local' and hostvars[inventory_hostname].ansible_become | default(false) }}"
__kaiwudb_in_playbook: true # a failure is printed as one line
__kaiwudb_asked_by_host: >-
  {{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars) | map(attribute='__kaiwudb_asked', default=''))) }}
__kaiwudb_results: >-
  {{ dict(ansible_play_hosts_all | zip(ansible_play_hosts_all | map('extract', hostvars) | map(attribute='kaiwudb_result', default={}))) }}
