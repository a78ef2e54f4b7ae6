# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""A restored time series table has the same tag indexes, hash points, partitions, encodings, zones and comments as before."""

import json

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import backup_files
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import restore, restore_plan

pytestmark = [pytest.mark.subjects("restores", "series"), pytest.mark.part("backups-restores")]

TABLES = (
    'CREATE TABLE {0}.meters (ts TIMESTAMPTZ NOT NULL, v FLOAT8, "fill" INT4) TAGS (id INT4 NOT NULL, kw FLOAT8, hall INT2) PRIMARY TAGS (id) WITH HASH(30)',
    "CREATE INDEX by_kw ON {0}.meters (kw, hall)",
)
# Statements that the stand-in does not support.
MORE = (
    "COMMENT ON INDEX {0}.meters@by_kw IS 'for the map'",
    "COMMENT ON COLUMN {0}.meters.kw IS 'power'",
    "CREATE TABLE {0}.\"Lines\" (ts TIMESTAMPTZ NOT NULL, on_off BOOL ENCODE 'bit-packing', level INT8 ENCODE simple8b COMPRESS zstd LEVEL high)"
    ' TAGS ("Line" VARCHAR(20) NOT NULL, "comment" INT4) PRIMARY TAGS ("Line") RETENTIONS 90d',
    'CREATE INDEX "By comment" ON {0}."Lines" ("comment")',
    "ALTER TABLE {0}.meters PARTITION BY HASHPOINT (PARTITION p_low VALUES IN [0, 1, 2], PARTITION p_high VALUES FROM (3) TO (30))",
    "ALTER PARTITION p_low OF TABLE {0}.meters CONFIGURE ZONE USING num_replicas = 1, gc.ttlseconds = 7000",
    "ALTER DATABASE {0} CONFIGURE ZONE USING ts_merge.days = '5m'",
)


def read_table_descriptors(side, database):
    """Return the engine's descriptions of a database's tables, without properties that always differ, such as ids."""
    found = {}
    for row in side.run(
        "SELECT t.name, kwdbdb_internal.pb_to_json('kwbase.sql.sqlbase.Descriptor', descriptor)::STRING AS stored"
        f" FROM system.descriptor AS d JOIN kwdb_internal.tables AS t ON t.table_id = d.id WHERE t.database_name = '{database}'"
    ):
        table = json.loads(row["stored"])["table"]
        found[row["name"]] = (
            [(index["name"], index["columnNames"]) for index in table["indexes"]],
            table["primaryIndex"]["partitioning"],
            {name: table["tsTable"].get(name) for name in ("hashNum", "lifetime")},
            [(column["name"], (column.get("tsCol") or {}).get("encodeAlgo")) for column in table.get("columns", ())],
        )
    return found


def test_time_series_table_is_restored_with_all_its_properties(live, other, place, name):
    live.run(f"CREATE TS DATABASE {name} RETENTIONS 365d")
    for statement in TABLES if live.stand_in else TABLES + MORE:
        live.run(statement.format(name))
    live.run(f"INSERT INTO {name}.meters VALUES ('2026-12-01 00:00:00', 1.5, 2, 7, 3.25, 4)")
    backup = backup_files.read_backup(place, live.back_up(place, databases=(name,)).folder)
    assert backup is not None
    plan = restore_plan.plan_restore(backup, {name: f"{name}_new"}, None, ("zones",))
    restored = restore.restore_backup(other.session, place, plan, 2, print)
    assert {table.same for table in restored.tables} == {True}
    assert {why for what, why in restored.left_out.items() if name in what} == set()
    assert read_table_descriptors(other, f"{name}_new") == read_table_descriptors(live, name) != {}
    zones = "SELECT target, raw_config_sql FROM kwdb_internal.zones WHERE target LIKE '%{0}%' ORDER BY target"
    then, now = (side.run(zones.format(f"{name}{suffix}")) for side, suffix in ((live, ""), (other, "_new")))
    assert json.dumps(now).replace(f"{name}_new", name) == json.dumps(then)
