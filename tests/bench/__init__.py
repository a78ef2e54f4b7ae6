# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The benchmarks. Some of them call the collection's functions."""

from tests.support.collection import make_importable

make_importable()
