# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Follows docs/en/move-in.md: a secure node with 300 writing devices moves into three nodes."""

import json
import shlex
import time
from contextlib import suppress

import psycopg
import pytest

from tests.support.background import in_background
from tests.support.backup.outside_node import connect, run_outside_node, run_sql
from tests.support.kind.kindlab import REPO, temporary_place, until
from tests.support.kind.manual import BLOCK, adapt_to_lab
from tests.support.kind.plant import KEY, Plant
from tests.support.local_cluster import find_binary

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("rebuilds", "backups"),
    pytest.mark.part("move-in"),
    pytest.mark.needs("real"),
]
DEVICES = 300
WRITER = ("writer", "Old-pass-1")
SCHEMA = (
    "SET CLUSTER SETTING server.sql_connections.max_limit = 300",
    "CREATE TS DATABASE plant",
    "CREATE TABLE plant.m (ts TIMESTAMPTZ NOT NULL, v FLOAT8) TAGS (device VARCHAR(20) NOT NULL) PRIMARY TAGS (device)",
    "CREATE TABLE defaultdb.halls (id INT PRIMARY KEY)",
    "INSERT INTO defaultdb.halls VALUES (7)",
    "CREATE USER {} WITH PASSWORD '{}'".format(*WRITER),
    "GRANT INSERT, SELECT ON TABLE plant.m TO writer",
)


class Meters:
    """Devices that keep their login and CA, and a ledger of the acknowledged rows."""

    def __init__(self, address):
        self.address = address
        self.ledger = set()

    def write(self, times):
        rows = [(moment, moment % 9973 / 7 + device, f"d{device}") for moment in times for device in range(DEVICES)]
        with connect(self.address, *WRITER) as connection:
            connection.execute(f"INSERT INTO plant.m VALUES {', '.join(map(str, rows))}")
        self.ledger.update(rows)

    def keep_writing(self, over):
        self.first_write = None
        moment = int(time.time() * 1000)
        while not over.wait(2):
            with suppress(psycopg.Error):
                self.write([moment])
                self.first_write = self.first_write or time.monotonic()
                moment = int(time.time() * 1000)

    def read(self):
        with connect(self.address, *WRITER) as connection:
            connection.execute("SET extra_float_digits = 3")
            rows = connection.execute("SELECT ts, v, device FROM plant.m")
            return {(round(moment.timestamp() * 1000), value, device) for moment, value, device in rows}


def follow_page(plant, source):
    """Write the page's files, and return the arguments of its commands."""
    place = plant.place
    text = (REPO / "docs/en/move-in.md").read_text(encoding="utf-8")
    for theirs, ours in {
        "old-db.example.com": source["login_host"],
        "db.example.com": plant.host,
        "30257": plant.port,
        "26257": source["login_port"],
        "namespace: plant": f"namespace: {place.namespace}",
        "-i inventory.yml": f"-i {place.home}/inventory.yml -e @{place.home}/lab.json",
        "@source.yml": f"@{place.home}/source.yml",
    }.items():
        text = text.replace(theirs, str(ours))
    small = {"kaiwudb_resources": {}, "kaiwudb_cache": "256MiB", "kaiwudb_max_sql_memory": "512MiB"}
    certs = place.home / "certs"
    vault = {
        "vault_backup_key": KEY,
        "vault_ca_certificate": (certs / "ca.crt").read_text(),
        "vault_ca_key": (certs / "ca.key").read_text(),
    }
    (place.home / "lab.json").write_text(json.dumps(vault | small))
    blocks = BLOCK.findall(adapt_to_lab(text, place))
    for _language, title, block in blocks:
        if title:
            (place.home / title).write_text(block)
    return [shlex.split(block)[1:] for language, _title, block in blocks if language == "bash"]


def move_in(binary, folder, minutes):
    """Migrate a database with this much history, and return the seconds without writes."""
    folder.mkdir()
    with temporary_place(folder) as place, run_outside_node(binary, place.home) as source:

        def play(words, *more, fails=False):
            print(output := place.playbook(*words, *more, fails=fails, seconds=900))
            return " ".join(output.split())

        plant = Plant(place)
        backup, verification, last_backup, rebuild, check = follow_page(plant, source)
        run_sql(source, *SCHEMA)
        meters = Meters(source)
        start = (int(time.time()) - 60 * minutes) * 1000
        for first in range(0, minutes, 50):
            meters.write([start + 60_000 * minute for minute in range(first, first + 50)])
        with in_background(meters.keep_writing):
            play(backup, "-e", "kaiwudb_context=none")
            assert "same as in the backup" in play(verification)
            assert "somebody has changed plant.m" in play(rebuild, fails=True)
            play(backup)
        stopped = time.monotonic()
        play(last_backup)
        meters.address = source | {"login_host": plant.host, "login_port": plant.port}
        with in_background(meters.keep_writing):
            said = play(rebuild)
            assert "clients keep their logins" in said
            assert "durability is fast" not in said
            until("the devices write", lambda: meters.first_write)

        assert len(meters.ledger ^ meters.read()) == 0
        with connect(meters.address) as root:
            assert root.execute("SELECT id FROM defaultdb.halls").fetchall() == [(7,)]
            fewest = "SELECT min(array_length(replicas, 1)) FROM kwdb_internal.ranges_no_leases"
            assert "num_replicas = 3" in str(root.execute("SHOW ZONE CONFIGURATION FOR RANGE default").fetchall())
            until("all ranges have three replicas", lambda: root.execute(fewest).fetchone() == (3,), 300, 2)
        assert "shows no writes" in play(check)
        Meters(source).write([start - 1])
        assert "cannot tell whether somebody wrote" in play(check[:-2])  # without -e @source.yml
        assert "rebuilt without these changes" in play(check, fails=True)
        print(f"{len(meters.ledger):,} rows, 0 lost, {meters.first_write - stopped:.0f} s without writes")
        return meters.first_write - stopped


def test_no_row_is_lost_and_the_pause_hardly_grows_with_the_history(tmp_path):
    binary = find_binary(tmp_path / "kwbase")
    short, long = (move_in(binary, tmp_path / str(minutes), minutes) for minutes in (350, 3500))
    assert long <= 1.5 * short
