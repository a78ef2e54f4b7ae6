# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""The blocks of the documentation, for tests that follow them."""

import re

from tests.support.kind.kindlab import IMAGE, UPGRADE_IMAGE, workers

BLOCK = re.compile(r'^```(bash|yaml|sql) ?(?:title="(.+?)")?\n(.*?)^```$', re.MULTILINE | re.DOTALL)
IMAGES = {"3.2.2": IMAGE}
# Pages that upgrade begin one release earlier than the others.
UPGRADE_PAGES = ("upgrade.md", "many-clusters.md")
UPGRADE_IMAGES = {"3.2.1": IMAGE, "3.2.2": UPGRADE_IMAGE}


def adapt_to_lab(text, place, page=""):
    """Replace the names in a text of the documentation with those of this cluster."""
    images = UPGRADE_IMAGES if page in UPGRADE_PAGES else IMAGES
    for pattern, ours in {
        r"docker\.io/kwdb/kwdb:([\d.]+)": lambda found: images[found[1]],
        r"kaiwudb_context: [\w-]+": "kaiwudb_context: the-context",
        r"kaiwudb_namespace: orders\b": f"kaiwudb_namespace: {place.namespace}",
        # Local volumes, which can grow in any cluster.
        r"( *)kaiwudb_storage_size: 10Gi\n": rf"\g<0>\1kaiwudb_local_path: {place.local_path}\n",
        r"kaiwudb_ui_seconds=\d+": "kaiwudb_ui_seconds=3",
        r"\bw3\b": list(workers())[-1],
        # The reader's account has rights in only one namespace.
        r"kubernetes\.verify_backup": f"kubernetes.verify_backup -e kaiwudb_verify_namespace={place.namespace}",
    }.items():
        text = re.sub(pattern, ours, text)
    return text
