# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Local volumes grow: the claims are replaced one by one, and data and directories stay.

A plain run continues a killed one.
"""

import pytest

NAME = "kw"
# Each test continues where the last one ended.
pytestmark = [pytest.mark.thorough, pytest.mark.subjects("volumes"), pytest.mark.part("volumes")]


def read_sizes(place):
    """Return for each pod the size that its claim requests and the size of its volume."""
    found = []
    for ordinal in range(3):
        claim, volume = place.claim(NAME, ordinal), place.volume(NAME, ordinal)
        assert claim["status"]["phase"] == "Bound"
        assert volume["spec"]["claimRef"]["uid"] == claim["metadata"]["uid"]
        found.append((claim["spec"]["resources"]["requests"]["storage"], volume["spec"]["capacity"]["storage"]))
    return found


def read_row_ids(place):
    return place.sql(NAME, "SELECT id FROM bank.accounts ORDER BY id").split()[1:]


def read_volume_directories(place):
    return [place.volume(NAME, ordinal)["spec"]["local"]["path"] for ordinal in range(3)]


def read_node_ids(place):
    return sorted(row["id"] for row in place.node_rows(NAME))


def test_enlarging_local_volumes_keeps_their_data_and_directories(place):
    place.good(NAME, replicas="3")
    place.sql(NAME, "CREATE DATABASE bank; CREATE TABLE bank.accounts (id INT PRIMARY KEY)")
    place.sql(NAME, "INSERT INTO bank.accounts VALUES (1), (2)")
    ids, before, uids = read_node_ids(place), read_volume_directories(place), place.uids(NAME)
    how = {"storage_size": "2Gi", "operations": ["reconfigure"]}
    foreseen = place.await_gates(NAME, **how)
    assert foreseen.steps == [f"template/{NAME}", f"rebind/{NAME}-2", f"rebind/{NAME}-1", f"rebind/{NAME}-0"]
    assert foreseen.writes == []
    done = place.good(NAME, **how)
    assert done.steps == foreseen.steps and place.template_size(NAME) == "2Gi"
    assert read_sizes(place) == [("2Gi", "2Gi")] * 3 and read_volume_directories(place) == before
    assert read_row_ids(place) == ["1", "2"] and read_node_ids(place) == ids
    assert not set(place.uids(NAME).values()) & set(uids.values())
    assert place.good(NAME, storage_size="2Gi").writes == []
    assert not place.journal(NAME).get("recreate")


def test_statefulset_missing_after_a_killed_resize_is_recreated_by_the_next_run(place):
    """This is the worst moment for a failure: the old StatefulSet is deleted, and the new one does not exist yet.

    The pods keep running.
    """
    place.defaults["storage_size"] = None
    uids = place.uids(NAME)
    how = {"storage_size": "3Gi", "operations": ["reconfigure"]}
    place.kill_when(NAME, "the note is written", lambda: place.journal(NAME).get("recreate"), pause=0.02, **how)
    place.kubectl("delete", "statefulset", NAME, "--cascade=orphan", "--ignore-not-found")
    if not place.journal(NAME).get("recreate"):
        pytest.skip("the run was faster than its killer")
    assert place.uids(NAME) == uids
    done = place.good(NAME)
    assert done.steps[0] == f"template/{NAME}" and place.template_size(NAME) == "3Gi"
    assert read_sizes(place) == [("3Gi", "3Gi")] * 3 and read_row_ids(place) == ["1", "2"]
    assert not place.journal(NAME).get("recreate") and place.good(NAME).writes == []
