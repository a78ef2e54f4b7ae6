# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - A plan shows one gate on each line, and names the playbook for the steps that it leaves. Programs should read ``plan.gates``, which has not changed.
  - >-
    kaiwudb_node_decommission, kaiwudb_node_replace - warn before the first step if a bare number in ``node``, which is an ordinal, is also the id of another
    node. A pod's name gives no warning.
  - status playbook - the column ``node`` is now called ``id``. The first line counts leaving nodes, and a warning says when a run has gone silent.
  - kaiwudb_cluster - if a pod cannot start, the message gives the cause once. ``evidence`` still has the events.
  - In a loop over clusters, progress lines begin with the inventory host and the cluster's name.
bugfixes:
  - The environment variable ``JOB_ID`` of another scheduler no longer makes messages name job templates of AWX instead of commands.
  - ui and pause playbooks - the plan no longer advises writing options into the inventory that are there already.
  - The table at the end of a run no longer cuts a step's name in the middle.
  - restore - names its backup and the time of that backup before it begins.
  - kaiwudb_port_forward - the printed address of a secure cluster begins with ``https``.
  - kaiwudb_cluster - a plan's notices are shown once. Repeating them could keep a run that is made of short calls from ending.
  - remove playbook - no longer advises writing the values of ``-e`` into the inventory.
