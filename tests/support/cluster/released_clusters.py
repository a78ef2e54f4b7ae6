# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The clusters that each release has made of `CLUSTERS` in stories.py, with those options that it had."""

import gzip
import json

from tests import REPO

RELEASED = REPO / "tests" / "fixtures/released"
RELEASES = sorted(path.stem for path in RELEASED.glob("*.json"))
# By names such as 1.2.0-9149474-secure. Each has `options` and `world`.
RELEASED_CLUSTERS = {
    f"{release}-{name}": cluster
    for release in RELEASES
    for name, cluster in json.loads(gzip.decompress((RELEASED / release / "clusters.json.gz").read_bytes())).items()
}
