# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  Earlier releases could delete rows, backups and Kubernetes objects without being asked to. ``docs/en/update.md`` says what to check.
