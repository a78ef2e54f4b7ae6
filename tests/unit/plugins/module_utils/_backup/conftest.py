# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Fixtures for tests of backups."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import Directory


@pytest.fixture
def directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Directory:
    """Return an empty directory for backups. Its files are not synced to disk, which would take most of the time."""
    monkeypatch.setattr("os.fsync", lambda _handle: None)
    return Directory(str(tmp_path))
