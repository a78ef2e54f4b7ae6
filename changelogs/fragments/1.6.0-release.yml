# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - "``ansible-doc`` shows an example for each role, and the release that added an option."
