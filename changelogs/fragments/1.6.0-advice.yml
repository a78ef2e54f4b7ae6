minor_changes:
  - Failures return ``remedies``, each with a playbook, its variables, what you must do first, and the command to paste.
bugfixes:
  - A run that continues an interrupted change of an option which the inventory no longer has warns of it, and prints the command that undoes the change.
  - With fewer nodes and another image in the inventory, ``scale`` and ``upgrade`` named each other. Both now name ``rollout``.
  - While a decommissioned node still has its pod, ``stop`` and rolling changes waited for the whole time limit, and then advised to wait. They now refuse at once and print the commands that lead on.
  - A cluster whose first ``deploy`` asked for more nodes than Kubernetes can place can be scaled in before it is initialised.
  - If all pods are down because of a wrong option, ``deploy`` with the corrected option no longer times out after the first pods.
  - A failure beside a failed Kubernetes node, a maintenance or a damaged store prints the command for that cause.
  - After a scale out failed beside pods that a wrong option keeps down, ``deploy`` with the corrected option restarts them, instead of waiting for them.
  - A pod that joined after its replacement had stopped could fail to start again after ``upgrade`` or ``stop``. These runs now write its start mode first.
  - A pod that never joined can be scaled in during an unfinished rollout.
  - An upgrade that began while no node answered, and that has not reached every pod, can be undone.
  - An unfinished rollout that another operation follows is recorded as interrupted, and a change of a stopped cluster as held until it has started. Failures can then print the way back.
  - If an interrupted change of the volumes has deleted the StatefulSet, ``deploy`` creates it again also while a node is down.
  - After an interrupted restart, ``deploy`` completes it before it replaces volumes, instead of refusing both.
