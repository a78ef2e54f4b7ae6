# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A cluster with data becomes secure, by a run that is killed and another one that continues it, and then insecure again."""

import pytest

from tests.support.kind.kindlab import SQL, until

NAME = "sw"

pytestmark = [pytest.mark.thorough, pytest.mark.subjects("security"), pytest.mark.part("security")]


def read_rows(place):
    return place.good(NAME, module=SQL, query="SELECT id FROM defaultdb.orders").data["rows"]


@pytest.fixture
def known(place):
    """Return the rows of an insecure cluster whose ranges are fully replicated."""
    place.good(NAME)
    place.await_full_replication(NAME)
    place.sql(NAME, "CREATE TABLE IF NOT EXISTS defaultdb.orders (id INT PRIMARY KEY)")
    place.sql(NAME, "UPSERT INTO defaultdb.orders VALUES (1), (2)")
    return read_rows(place)


def test_turning_tls_on_and_off_keeps_the_data(place, known):
    before = place.uids(NAME)
    assert place.refused(NAME, "invalid_option", security="generated", confirm=None).writes == []

    killed = place.start(NAME, security="generated")
    until("the first pods are new", lambda: place.uids(NAME).items() - before.items(), 120, 0.1)
    killed.kill()
    place.good(NAME, security="generated")
    assert read_rows(place) == known and len(place.get("secret", f"{NAME}-app")["data"]["password"]) > 20
    assert place.good(NAME, security="generated").writes == []

    assert place.good(NAME, security="insecure").steps == [f"security/{NAME}", f"repair/Secret/{NAME}-app"]
    assert read_rows(place) == known
    assert place.first_row(NAME, "SELECT count(*) FROM defaultdb.orders") == "2"
    assert place.get("secret", f"{NAME}-certificates") is None and place.get("networkpolicy", NAME) is None
    assert place.good(NAME).writes == []


def test_failed_attempt_to_turn_tls_on_is_rolled_back(place, known):
    run = place.start(NAME, security="generated")
    secret = until("there are certificates", lambda: place.get("secret", f"{NAME}-certificates"), 60, 0.05)
    broken = {key: "YnJva2Vu" for key in secret["data"] if key.endswith(".crt")}
    place.patch("secret", f"{NAME}-certificates", {"data": broken})
    ended = run.wait(300)

    assert ended.failed and ended.data["rolled_back"], ended.msg
    assert read_rows(place) == known and place.get("secret", f"{NAME}-certificates") is None
    last = place.journal(NAME)["history"][-1]
    assert (last["name"], last["outcome"]) == ("reconfigure", "rolled back")
    assert place.good(NAME).writes == []
    place.good(NAME, security="generated")
    assert read_rows(place) == known
