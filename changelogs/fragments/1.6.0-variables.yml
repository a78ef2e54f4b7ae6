# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The variable reference names the playbooks that read each variable. The warning about ``kaiwudb_version`` names ``kaiwudb_image``.
bugfixes:
  - >-
    Playbooks ignored the variables of other playbooks in silence, so ``stop -e kaiwudb_node=db-2`` stopped the whole cluster. An extra variable that selects
    a node, table, database, time or state now gets a warning if no playbook of the run reads it, and is refused where ignoring it would do harm.
    Other variables of another playbook, such as ``kaiwudb_waves`` for ``upgrade``, get a warning if they are typed on the command line.
  - >-
    An empty extra variable, such as a blank answer of a survey, hid the inventory's value in silence. Options of the cluster and the waves of a rollout now
    take the inventory's value. For others, such as ``kaiwudb_volumes`` and ``kaiwudb_confirm``, the run warns.
  - Two hosts of a run that are the same cluster overwrote each other's changes in silence. The playbooks now warn of them.
