# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  After the update, install ``requirements.txt`` again and run ``deploy``. It restarts no pod.
bugfixes:
  - >-
    all playbooks and roles - a variable without the prefix ``kaiwudb_``, such as ``kwdb_host``, no longer stops a run. At most it gets a warning.
