minor_changes:
  - Failures return ``remedies``, each with a playbook, its variables, what you must do first, and the command to paste.
