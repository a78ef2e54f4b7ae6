# SPDX-License-Identifier: GPL-3.0-or-later
# Reports the failures that end.yml has put off.
---
- name: Fail if the cluster has failed in its turn
  kaiwudb.kubernetes.kaiwudb_show:
    failure: "{{ inventory_hostname }} has failed. Its error is further up."
  when: not __kaiwudb_succeeded | default(false)
