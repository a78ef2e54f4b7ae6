# SPDX-License-Identifier: GPL-3.0-or-later
"""A backup has all rows as of one moment, whatever is written, killed or lost meanwhile, and a restore returns them unchanged."""

import csv
import gzip
import io
import json
import threading
import time
from collections import Counter
from contextlib import suppress
from dataclasses import asdict, replace
from datetime import datetime, timedelta, timezone
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import (
    loading,
    restore_plan,
    table_parts,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving.as_of import parse_past_moment
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema import catalogue
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import Directory
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError

from tests.support.backup.contents import ACCOUNTS, Traffic, bank
from tests.support.backup.factories import FailingDirectory, read_all_backups
from tests.support.failures import Killed, fails_with, refuses_option
from tests.support.local_cluster import until

pytestmark = pytest.mark.subjects("backups", "restores")


def check_accounts_match_transfers(side, traffic):
    """Check that each account matches its log, that each transfer has both entries, and that the total amount is unchanged."""
    wrong, money, ends = 0, 0, Counter()
    for database in traffic.databases:
        balances = {row["id"]: row["balance"] for row in side.run(f"SELECT id, balance FROM {database}.accounts")}
        moved = dict.fromkeys(balances, 1000)
        for row in side.run(f"SELECT id, part, amount FROM {database}.log"):
            moved[row["part"]] += row["amount"]
            ends[row["id"]] += 1
        wrong += sum(balances[account] != moved[account] for account in balances)
        money += sum(balances.values())
    halves = sum(count != 2 for count in ends.values())
    assert len(ends) >= 20
    assert halves <= traffic.max_incomplete_transfers
    assert wrong <= traffic.max_incomplete_transfers
    assert abs(money - 2 * ACCOUNTS * 1000) <= 9 * traffic.max_incomplete_transfers


def test_backup_during_transfers_is_consistent_after_a_restore(live, other, place, name):
    databases = bank(live, name)
    with Traffic(live, databases).running() as traffic:
        before = traffic.done
        backup = live.back_up(place, databases=databases)
        moved = traffic.done - before
    compared = other.restore(place, backup)
    assert [item.same for item in compared] == [True] * 4
    check_accounts_match_transfers(other, traffic)
    assert moved > 0, "nothing moved during the backup, which proves nothing"
    assert any(len(parts) > 1 for parts in backup.parts.values()), "no table was cut into slices"


@pytest.mark.parametrize("error", [Killed, TaskError])
def test_interrupted_backup_is_completed_with_the_same_moment(live, other, tmp_path, name, error):
    """Interrupt each run after up to six writes, until the backup is complete. All runs must use the same moment."""
    databases = bank(live, name)
    root, runs, moments = str(tmp_path / "backups"), 0, set[str]()
    with Traffic(live, databases).running() as traffic:
        while not (found := [known for known in read_all_backups(Directory(root)) if known.finished]):
            runs += 1
            assert runs < 100
            with suppress(error):
                live.back_up(FailingDirectory(root, 1 + runs % 6, error, before=runs % 2 == 0), databases=databases)
            moments |= {known.moment for known in read_all_backups(Directory(root))}
    assert moments == {found[0].moment}
    assert runs > 5
    other.restore(Directory(root), found[0])
    check_accounts_match_transfers(other, traffic)


def test_backup_is_complete_although_a_node_is_killed(live, other, place, name):
    databases = bank(live, name)
    until("every range has three replicas", live.cluster.whole, 120)
    killed = threading.Event()

    class Slow(Directory):
        def write_file(self, name, content):
            super().write_file(name, content)
            if name.endswith(".csv.gz") and not killed.is_set():
                killed.set()
                live.cluster.kill(2)

    with Traffic(live, databases).running() as traffic:
        try:
            backup = live.back_up(Slow(place.url), databases=databases)
        finally:
            live.cluster.start(2)
            live.cluster.await_ready(2, seconds=60)
    assert killed.is_set()
    other.restore(place, backup)
    check_accounts_match_transfers(other, traffic)


def test_damaged_backup_file_is_found_before_the_restore_begins(live, other, place, name):
    databases = bank(live, name)
    backup = live.back_up(place, databases=databases)
    part = next(iter(backup.parts.values()))[0]
    path = Path(place.url, backup.path_of_data_file(part))
    data = bytearray(path.read_bytes())
    data[len(data) // 2] ^= 1
    path.write_bytes(data)
    with fails_with("damaged", part.file):
        other.restore(place, backup)
    assert not {row["database_name"] for row in other.run("SHOW DATABASES")} & set(databases)


TYPES = {
    "b": ("BOOL", ["true", "false"]),
    "i": ("INT8", ["-9223372036854775808", "9223372036854775807"]),
    "s": ("INT2", ["-32768"]),
    "f": ("FLOAT8", ["'NaN'::FLOAT8", "'-Inf'::FLOAT8", "0.1", "1e-300", "-0.0"]),
    "d": ("DECIMAL", ["'NaN'", "12345678901234567890.123456789", "1.10"]),
    "t": ("STRING", ["''", "'NULL'", "'a,b'", "'say \"hi\"'", "e'line\\nbreak\\r\\n'", "'密码 ü'", "e'\\\\'", "' '"]),
    "y": ("BYTES", [r"'\x00ff22'::BYTES", "''::BYTES", r"'\x5c'::BYTES"]),
    "w": ("DATE", ["'2026-12-19'", "'0001-01-01'"]),
    "h": ("TIMESTAMP", ["'2026-12-19 01:02:03.000004'", "'10000-01-01 00:00:00'"]),
    "z": ("TIMESTAMPTZ", ["'2026-12-19 01:02:03.5+08:00'", "'0001-01-01 00:00:00'"]),
    "v": ("INTERVAL", ["'1 year 2 mons 3 days 04:05:06.789'"]),
    "u": ("UUID", ["'63616665-6630-3064-6465-616462656566'"]),
    "j": ("JSONB", ["""'{"a": [1, null, "x\\"y"]}'""", "'null'", "'\"\"'"]),
    "a": ("STRING[]", ["ARRAY['a', NULL, '', 'b c', 'd,e', 'f\"g', 'NULL']", "ARRAY[]:::STRING[]"]),
    "n": ("INT8[]", ["ARRAY[1, NULL, -3]"]),
}
OF_THE_PRODUCT = {  # types that the stand-in does not support
    "h2": ("TIMESTAMP", ["'0044-03-15 12:00:00 BC'", "'0001-12-31 00:00:00 BC'"]),
    "w2": ("DATE", ["'infinity'", "'0044-03-15 BC'"]),
    "e": ("TIME", ["'24:00:00'", "'01:02:03.5'"]),
    "e2": ("TIMETZ", ["'01:02:03.5-05:30'"]),
    "f2": ("FLOAT4", ["1e-38", "0.1"]),
    "p": ("INET", ["'192.168.0.1/24'", "'::1'"]),
    "q": ("VARBIT", ["B'101'", "B''"]),
    "c": ("NCHAR(5)", ["'a '", "''"]),
    "c2": ("CITEXT", ["'AbC'"]),
    "t2": ("STRING COLLATE zh", ["'天津' COLLATE zh"]),
    "t3": ("CLOB", ["e'a\\n\"b\",c'", "''"]),
    "y2": ("BLOB", [r"b'\x00\xff'", "''"]),
    "d2": ("DECIMAL(10,2)", ["-99999999.99", "1.5"]),
    "z2": ("TIMESTAMPTZ(3)", ["'2026-12-19 01:02:03.4567'"]),
    "a2": ("FLOAT4[]", ["ARRAY[1.1, NULL]"]),
    "a3": ("BYTES[]", [r"ARRAY[b'\x00', b'a,b', b'\\']"]),
}


def test_values_of_every_type_are_restored_unchanged(live, other, place, name):
    types = TYPES if live.stand_in else TYPES | OF_THE_PRODUCT
    columns = ", ".join(f"{column} {kind}" for column, (kind, _values) in types.items())
    live.run(f"CREATE DATABASE {name}", f'CREATE TABLE {name}."odd ""name" ({columns})')
    for column, (_kind, values) in types.items():
        for value in (*values, "NULL"):
            live.run(f'INSERT INTO {name}."odd ""name" ({column}) VALUES ({value})')
    backup = live.back_up(place, databases=(name,))
    [item] = backup.catalogue.items
    parts = table_parts.list_table_parts(backup, [restore_plan.RestoredItem(item, name, item.name, item.name)])
    with live.open_retrying_session() as retrying_session:
        assert all(loading.has_same_rows_as_backup(retrying_session, one) for one in parts)
    assert [item.same for item in other.restore(place, backup)] == [True]
    question = ", ".join(f"{column}::STRING AS {column}" for column in types)
    asked = f'SELECT {question} FROM {name}."odd ""name" ORDER BY rowid'
    assert live.run(asked) == other.run(asked)


def test_time_series_are_restored_and_only_changes_are_read_again(alone, place, name):
    alone.require_product("time series")
    table = f"{name}.meters"
    alone.run(
        f"CREATE TS DATABASE {name} RETENTIONS 20000d PARTITION INTERVAL 2d",
        f"CREATE TABLE {table} (ts TIMESTAMP(9) NOT NULL, watt FLOAT8, ok BOOL, note VARCHAR(30), raw VARBYTES(9), at TIMESTAMP(6))"
        " TAGS (meter INT8 NOT NULL, place NCHAR(10)) PRIMARY TAGS (meter)",
    )
    first = alone.cluster.cli("sql", "-e", f"INSERT INTO {table} (ts, meter) VALUES ('2001-01-01 02:00:00', 3)")
    if "bad connection" in first.stderr:
        pytest.skip("this build of the database has no time series: it ended when it was given a row")
    for meter in (1, 2):  # an old row, then one for each hour of a week, which ends in the future
        when = "'2001-01-01'::TIMESTAMPTZ(9), now()::TIMESTAMPTZ(9) + (i - 140) * '1h'::INTERVAL"
        for moment, rows in zip(when.split(", "), (1, 168), strict=True):
            alone.run(
                f"INSERT INTO {table} SELECT {moment}, i::FLOAT8 / 7, i % 2 = 0, 'a,\"' || i::STRING, e'\\\\x00ff'::BYTES, '2026-12-19 01:02:03.5',"
                f" {meter}, '密码' FROM generate_series(1, {rows}) AS g(i)"
            )
    alone.run(f"INSERT INTO {table} (ts, meter) VALUES ('2026-12-01 01:00:00.123456789', 3)")
    alone.back_up(place, databases=(name,))
    alone.run(f"INSERT INTO {table} (ts, meter) VALUES ('2001-01-01 01:00:00', 3)")
    backup = alone.back_up(place, databases=(name,))
    [parts] = backup.parts.values()
    assert len(parts) > 5 and 0 < sum(not part.backup for part in parts) < 4
    copy = f"{name}_copy"
    [compared] = alone.restore(place, backup, databases={name: copy})
    assert compared.same and compared.rows == 2 * 169 + 3
    asked = "SELECT * FROM {}.meters ORDER BY meter, ts"
    assert alone.run(asked.format(copy)) == alone.run(asked.format(name))
    assert "partition interval 2d" in alone.run(f"SHOW CREATE DATABASE {copy}")[0]["create_statement"]
    # The backup has rows that are older than the retention time. They must be compared before the database may delete them.
    text = json.dumps(asdict(backup.catalogue)).replace(f"{20000 * 86400}s", f"{30 * 86400}s")
    aged = replace(backup, catalogue=catalogue.parse_catalogue(json.loads(text)))
    [compared] = alone.restore(place, aged, databases={name: f"{name}_aged"})
    assert compared.same and compared.rows == 2 * 169 + 3
    for what in (f"DATABASE {name}_aged", f"TABLE {name}_aged.meters"):
        assert f"retentions {30 * 86400}s" in alone.run(f"SHOW CREATE {what}")[0]["create_statement"]
    with refuses_option("as_of", name):
        alone.back_up(place, databases=(name,), as_of="-1s")


def test_table_schema_is_restored_completely(live, other, place, name):
    live.run(
        f"CREATE DATABASE {name}",
        f"CREATE TABLE {name}.things (id INT8 PRIMARY KEY, name STRING NOT NULL UNIQUE, note STRING DEFAULT 'none')",
        f"INSERT INTO {name}.things (id, name) VALUES (5, 'a'), (6, 'b')",
    )
    copy = f"{name}_copy"
    backup = live.back_up(place, databases=(name,))
    other.restore(place, backup, databases={name: copy})
    other.run(f"INSERT INTO {copy}.things (id, name) VALUES (7, 'c')")
    assert other.value(f"SELECT note FROM {copy}.things WHERE id = 7") == "none"
    with fails_with("constraint"):
        other.run(f"INSERT INTO {copy}.things (id, name) VALUES (8, 'a')")
    with fails_with("exists", f"database {copy}"):
        other.restore(place, backup, databases={name: copy})


def test_sequences_views_and_foreign_keys_are_restored(live, other, place, name):
    live.require_product("sequences, views and foreign keys")
    live.run(
        f"CREATE DATABASE {name}",
        f"CREATE SEQUENCE {name}.numbers START 5",
        f"CREATE TABLE {name}.things (id INT8 PRIMARY KEY DEFAULT nextval('{name}.numbers'), name STRING)",
        f"CREATE VIEW {name}.names AS SELECT name FROM {name}.things",
        f"CREATE TABLE {name}.parts (id INT8 PRIMARY KEY, thing INT8 REFERENCES {name}.things (id))",
        f"INSERT INTO {name}.things (name) VALUES ('a'), ('b')",
        f"INSERT INTO {name}.parts VALUES (1, 5), (2, NULL)",
    )
    copy = f"{name}_copy"
    other.restore(place, live.back_up(place, databases=(name,)), databases={name: copy})
    assert other.run(f"SELECT name FROM {copy}.names ORDER BY name") == [{"name": "a"}, {"name": "b"}]
    other.run(f"INSERT INTO {copy}.things (name) VALUES ('c')")
    assert other.run(f"SELECT id FROM {copy}.things WHERE name = 'c'") == [{"id": 7}], "the sequence goes on"
    with fails_with("constraint"):
        other.run(f"INSERT INTO {copy}.parts VALUES (3, 99)")


@pytest.mark.parametrize("accident", ["DELETE FROM", "DROP TABLE"])
def test_emptied_or_dropped_table_is_recovered(live, place, name, accident):
    live.create_database(name, "lost")
    then = live.value("SELECT cluster_logical_timestamp()::STRING")
    live.run(f"{accident} {name}.lost")
    backup = live.back_up(place, tables=(f"{name}.lost",), as_of=then)
    live.restore(place, backup, tables={f"{name}.lost": "lost_before"})
    found = live.run(f"SELECT count(*) AS rows, max(text) AS last FROM {name}.lost_before")
    assert found == [{"rows": 130, "last": "row 99"}]


def test_table_is_recovered_as_of_a_time_in_any_time_zone(live, place, name):
    live.create_database(name, "lost", rows=2)
    utc = datetime.fromisoformat(live.value("SELECT now()::TIMESTAMPTZ::STRING")).astimezone(timezone.utc)
    then = utc.astimezone(timezone(timedelta(hours=8)))
    live.run(f"DELETE FROM {name}.lost")
    for typed in (then.isoformat(), f"{then.replace(tzinfo=None)} Asia/Shanghai", str(utc.replace(tzinfo=None))):
        backup = live.back_up(place, tables=(f"{name}.lost",), as_of=parse_past_moment("as_of", typed, time.time()))
        assert backup.row_count == 2, typed


def test_users_and_grants_are_restored(live, other, place, name):
    live.create_database(name, "things", rows=1)
    live.run(f"CREATE USER {name}_reader", f"GRANT SELECT ON {name}.things TO {name}_reader")
    backup = live.back_up(place, databases=(name,))
    other.restore(place, backup, include=("users", "grants"))
    [row] = [row for row in other.run(f"SHOW GRANTS ON TABLE {name}.things") if row["grantee"] == f"{name}_reader"]
    assert row["privilege_type"] == "SELECT"


def test_backup_can_be_read_without_the_collection(live, place, name):
    """Any program that supports gzip and CSV can read it."""
    live.run(f"CREATE DATABASE {name}", f"CREATE TABLE {name}.things (id INT8 PRIMARY KEY, text STRING)")
    live.run(f"INSERT INTO {name}.things VALUES (1, 'a,b'), (2, 'say \"hi\"')")
    backup = live.back_up(place, databases=(name,))
    part = next(iter(backup.parts.values()))[0]
    text = gzip.decompress(Path(place.url, backup.path_of_data_file(part)).read_bytes()).decode()
    assert list(csv.reader(io.StringIO(text))) == [["id", "text"], ["1", "a,b"], ["2", 'say "hi"']]


def test_comment_of_a_replaced_index_does_not_stop_a_backup_and_stays(alone, place):
    alone.require_product("changes of primary keys")
    alone.run(
        "CREATE DATABASE shop",
        "CREATE TABLE shop.notes (k INT4 NOT NULL)",
        "CREATE TABLE shop.items (k INT4 PRIMARY KEY)",
        """COMMENT ON INDEX shop.notes@"primary" IS 'orphaned'""",
        """COMMENT ON INDEX shop.items@"primary" IS 'kept'""",
        "ALTER TABLE shop.notes ADD PRIMARY KEY (k)",
    )
    with pytest.raises(TaskError, match="index"):
        for _attempt in range(1000):  # until the engine has dropped the old index
            alone.run("SHOW CREATE shop.notes")
    assert ["'kept'" in table.create for table in alone.back_up(place).catalogue.tables] == [False, True]
    assert alone.run("SELECT count(*) AS n FROM system.comments WHERE type = 3") == [{"n": 2}]
