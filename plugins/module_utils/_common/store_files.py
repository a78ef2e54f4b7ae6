# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Names of the database's volume and of the collection's own files in it."""

from __future__ import annotations

CLAIM_TEMPLATE_NAME = "datadir"  # name in volumeClaimTemplates of the StatefulSet
IDENTITY_FILE = "kaiwudb.kubernetes.json"  # beside the engine's own files

SNAPSHOT_DIRECTORY = "kaiwudb.kubernetes.snapshot"  # the copy of the store from before an upgrade

# Old data is kept by renaming its directory. A mount point cannot be renamed, so its old files move into this directory.
ARCHIVE_DIRECTORY = "kaiwudb.kubernetes.archive"
