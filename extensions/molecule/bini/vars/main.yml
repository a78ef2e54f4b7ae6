# SPDX-License-Identifier: GPL-3.0-or-later
# The older engine, whose binary is the image's entrypoint and whose HTTP port serves an Admin UI.
---
kaiwudb_engine: bini
kaiwudb_security: insecure
kaiwudb_image: bini-standin:release2.0
