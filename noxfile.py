# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""`nox` runs the checks of antsibull-nox.toml."""

import antsibull_nox

antsibull_nox.load_antsibull_nox_toml()
