# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  Operations that move time series compare the replicas, and a damaged replica is found and repaired. ``docs/en/update.md`` says what to check.
