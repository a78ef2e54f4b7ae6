# SPDX-License-Identifier: GPL-3.0-or-later
# Ansible ends a run at a batch that fails as a whole. If all clusters may fail, it hears of that only in a last play (fail.yml).
---
- name: Let the next clusters have their turn
  ansible.builtin.meta: clear_host_errors
  when: __kaiwudb_limits | unique == [100]
