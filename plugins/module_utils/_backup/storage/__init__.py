# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Stores files under names such as `a/b/c`, in a directory or a bucket. It knows nothing of their content.

A file is written completely or not at all. A bucket may refuse to replace or delete it, or may archive it.
"""
