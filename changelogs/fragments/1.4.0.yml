# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  After the update, install ``requirements.txt`` again and run ``deploy``. It restarts no pod.
