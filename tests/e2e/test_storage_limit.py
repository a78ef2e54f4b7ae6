# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Volumes grow by themselves before they are full. If they cannot, the run says why and changes nothing."""

import re

import pytest

from tests.support.kind.disks import growing_disks
from tests.support.kind.kindlab import until

pytestmark = [pytest.mark.subjects("volumes"), pytest.mark.part("volumes")]

NAME = "kw"
EXPAND = [f"template/{NAME}", f"expand/{NAME}"]
DATA = "/kaiwudb/deploy/kaiwudb-container"


@pytest.mark.thorough
def test_nearly_full_volume_grows_while_its_pod_runs(place):
    def free_mib():
        return int(place.exec(f"{NAME}-0", "df", "-m", DATA).split()[-3])

    with growing_disks(place.namespace):
        del place.defaults["local_path"]
        place.defaults.update(storage="dynamic", storage_class=place.namespace)
        place.defaults.update(storage_size="640Mi", storage_limit="1Gi")
        place.good(NAME, single_node=True)
        uids = place.uids(NAME)
        assert place.good(NAME).writes == []

        place.exec(f"{NAME}-0", "dd", "if=/dev/zero", f"of={DATA}/other-data", "bs=1M", "count=500")
        assert free_mib() < 160
        quota = {"hard": {"requests.storage": "800Mi"}}
        place.create({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "team"}, "spec": quota})
        until("the quota is counted", lambda: place.get("resourcequota", "team").get("status", {}).get("used"))

        def read_cannot_grow_warning():
            found = place.good(NAME)
            assert found.writes == [] and found.steps == []
            return " ".join(found.output.split()) if "cannot grow" in found.output else ""

        told = until("the database reports its disk", read_cannot_grow_warning, 90, 1)
        assert re.search(r"kw-0: .* \d+ % .*quota team .*requests.storage=800Mi", told)

        place.kubectl("delete", "resourcequota", "team")
        planned = place.good(NAME, check=True)
        assert planned.steps == EXPAND and planned.writes == [] and free_mib() < 160
        grown = place.good(NAME)
        assert grown.steps == EXPAND and free_mib() > 160 + 300
        assert place.uids(NAME) == uids and place.good(NAME).writes == []
