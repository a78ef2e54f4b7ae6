# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""On the real database: a new node takes no ranges of a dropped database, and the manual's remedy ends that."""

import pytest

from tests.e2e.replicas.cluster import NAME, Site
from tests.support.kind.kindlab import IMAGE

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("scaling", "series"),
    pytest.mark.part("replicas-faults"),
    pytest.mark.needs("docker", "real"),
]


def test_stalled_decommission_names_the_dropped_database_and_ends_with_a_short_time_to_live(place):
    site = Site(place, IMAGE, seed=1)
    site.readings.write_history(10_000)
    site.readings.execute(f"DROP DATABASE {NAME} CASCADE")
    site.options["databases"] = []
    site.must_play("scale", replicas=4)
    has_succeeded, output = site.run(site.build_command("decommission", node=f"{NAME}-0", stall_timeout=60))
    if has_succeeded:
        pytest.skip("this release moves the ranges of a dropped database")
    assert "Some belong to a dropped database" in output
    site.readings.execute("ALTER RANGE default CONFIGURE ZONE USING gc.ttlseconds = 120")
    site.must_play("decommission", node=f"{NAME}-0", stall_timeout=300)
