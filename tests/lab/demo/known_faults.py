# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Try the faults of docs/en/known-issues.md on each of these images: ``known_faults IMAGE...``, a part of ``make pair``.

The exit code is 1 if an image has a fault that the collection's check of replicas does not report.
"""

import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import psycopg

from tests.support.kind.kindlab import INFO, Place, on_node, temporary_place, until
from tests.support.kind.lostnodes import kill_container
from tests.support.workload.client import Session

NAME = "faults"
TABLE = "(ts TIMESTAMPTZ NOT NULL, v INT8) TAGS (d INT NOT NULL) PRIMARY TAGS (d)"
_RANGES = "SELECT range_id, replicas FROM kwdb_internal.ranges_no_leases WHERE range_type = 'TS_RANGE'"


class Cluster:
    """A cluster with the table p.m, whose 60 devices have their own number as their value."""

    def __init__(self, place: Place, image: str, **options: object) -> None:
        databases = [{"name": "p", "engine": "time_series"}]
        place.good(NAME, image=image, service_type="NodePort", durability="sync", databases=databases, **options)
        self.place, self.session = place, Session(place.addresses(f"{NAME}-public"), 60.0)
        self.execute(f"CREATE TABLE p.m {TABLE}")
        self.write(0)

    def execute(self, statement: str) -> list[tuple]:
        """Run a statement as soon as the database answers."""

        def attempt() -> list[list[tuple]]:
            with suppress(psycopg.OperationalError):
                return [self.session.execute(statement)]
            return []

        return until(f"an answer to {statement[:40]}", attempt, 300, 1)[0]

    def write(self, second: int) -> None:
        rows = (f"('2026-01-01 00:00:{second:02}', {device}, {device})" for device in range(1, 61))
        self.execute(f"INSERT INTO p.m VALUES {', '.join(rows)}")

    def check_replicas(self) -> str:
        until("all pods are ready", lambda: self.place.ready(NAME, len(self.place.pods(NAME))), 300)
        return str(self.place.good(NAME, module=INFO).data["replica_check"]["answer"])


def kill_after_devices_have_left(place: Place, image: str) -> tuple[str, str]:
    """Return the damage, or "" if there is none, and the answer of the check."""
    cluster = Cluster(place, image, single_node=True, replicas=1)
    cluster.execute("SET CLUSTER SETTING ts.wal.checkpoint_interval = '10m'")
    time.sleep(65)  # the running interval ends first, and the database tells that only in its log
    for second in range(1, 11):
        cluster.write(second)
    for device in range(51, 61):
        cluster.execute(f"DELETE FROM p.m WHERE d = {device}")
    kill_container(place.get("pod", f"{NAME}-0"))
    until("a new container", lambda: place.get("pod", f"{NAME}-0")["status"]["containerStatuses"][0]["restartCount"])
    answer = cluster.check_replicas()
    rows = cluster.execute("SELECT v, d FROM p.m")
    wrong = sum(value != device for value, device in rows)
    return f"{wrong} of {len(rows)} rows have the value of another device" * bool(wrong), answer


def move_to_node_that_cannot_write(place: Place, image: str) -> tuple[str, str]:
    """Return the damage, or "" if there is none, and the answer of the check."""
    cluster = Cluster(place, image)
    until("three replicas", lambda: all(len(nodes) == 3 for _number, nodes in cluster.execute(_RANGES)), 300, 1)
    cluster.execute("SET CLUSTER SETTING kv.allocator.ts_consider_rebalance.enabled = false")
    place.good(NAME, image=image, replicas=4)
    receiver = place.node_id(NAME, 3)
    with refusing_new_files(place, 3):
        for number, _nodes in cluster.execute(_RANGES):
            with suppress(psycopg.Error):  # a mended database refuses the move
                cluster.execute(f"SELECT relocate_range({number}, 3, {receiver})")
    moved = [number for number, nodes in cluster.execute(_RANGES) if receiver in nodes]
    counts = [cluster.execute(f"SELECT get_range_count({n}, {receiver}), get_range_count({n}, 2)")[0] for n in moved]
    missing = sum(expected - found for found, expected in counts)
    return f"the receiver lacks {missing} of 60 rows" * bool(missing), cluster.check_replicas()


@contextmanager
def refusing_new_files(place: Place, ordinal: int) -> Iterator[None]:
    """Let a node fail where a full disk would hit it: after its temporary copy of a range."""
    worker, store = place.kube_node_of_volume(NAME, ordinal), place.directory(NAME, ordinal)
    script = 'find "$1"/tsdb/vg* -type d -exec chattr "$2" {} +'
    on_node(worker, "sh", "-c", script, "sh", store, "+i")
    try:
        yield
    finally:
        on_node(worker, "sh", "-c", script, "sh", store, "-i")


FAULTS = {"mixed-up devices": kill_after_devices_have_left, "empty replica": move_to_node_that_cannot_write}


def main(images: list[str]) -> int:
    unreported = 0
    for image in images:
        for name, provoke in FAULTS.items():
            with tempfile.TemporaryDirectory() as home, temporary_place(Path(home)) as place:
                damage, answer = provoke(place, image)
            verdict = f"HAS IT: {damage}" if damage else "does not have it"
            print(f"{image}  {name:<17} {verdict}; the check says {answer}", flush=True)
            unreported += bool(damage) and answer not in ("damaged", "suspect")
    return min(unreported, 1)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
