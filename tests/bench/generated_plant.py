# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Runs the real code of backups on a generated history of the reference plant, and prints its costs as JSON.

usage: generated_plant.py FILE DAYS generate|back_up|restore

The plant has as many parts as the real one, 2,618 a day, but each has 11 rows instead of 100,000. So what is measured
is the bookkeeping. The database is a formula, and the bucket is a file of SQLite behind the interface of boto3's client.
"""

import io
import json
import math
import re
import sqlite3
import sys
import threading
import time
from collections import Counter
from dataclasses import replace
from hashlib import sha256
from pathlib import Path

from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import (
    backup_files,
    periods,
    retention,
    table_csv,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format.parts import (
    UNKNOWN,
    Part,
    format_time_key,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.reconnecting_session import RetryingSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import history, restore_plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import gaps, planning, take
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.schema.items import Column, Item
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.bucket import Bucket
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.times import format_utc, parse_time
from botocore.exceptions import ClientError

from tests.support.backup.factories import FakeDatabase, build_unfinished_backup

DAY, HOUR, NOW = 86400, 3600, 1_800_000_000
ROW_SECONDS, PART_ROWS = 3, 11
PART_SECONDS = ROW_SECONDS * PART_ROWS
VALUES = [math.pi * number for number in range(1, 11)]
COLUMNS = (
    Column("ts", "TIMESTAMPTZ(3)"),
    *(Column(f"v{number}", "FLOAT8") for number in range(10)),
    Column("device", "INT4"),
)
CREATE = "CREATE TABLE meters (\n) TAGS (\n\tdevice INT4 NOT NULL ) PRIMARY TAGS(device)"
METERS = Item("plant", "public", "meters", "table", 80, CREATE, columns=COLUMNS, key=("ts",), series=True)


class Store:
    """The calls of boto3's client that a bucket makes. It counts them, and the bytes of all files but those with rows."""

    def __init__(self, file):
        self.database, self.lock = sqlite3.connect(file, check_same_thread=False), threading.Lock()
        self.run("CREATE TABLE IF NOT EXISTS files (name TEXT PRIMARY KEY, size INT, content BLOB) WITHOUT ROWID")
        self.costs = Counter()

    def run(self, statement, *values):
        with self.lock:
            return self.database.execute(statement, values).fetchall()

    def count(self, name, content=b""):
        self.costs.update(requests=1, bytes=0 if name.endswith(".csv.gz") else len(content))

    def upload_fileobj(self, file, _bucket, name, **_more):
        self.count(name, content := file.read())
        self.run("REPLACE INTO files VALUES (?, ?, ?)", name, len(content), content)

    def get_object(self, **request):
        rows = self.run("SELECT content FROM files WHERE name = ?", request["Key"])
        self.count(request["Key"], rows[0][0] if rows else b"")
        if not rows:
            raise ClientError({"ResponseMetadata": {"HTTPStatusCode": 404}}, "GetObject")
        return {"Body": io.BytesIO(rows[0][0])}

    def delete_object(self, **request):
        self.count(request["Key"])
        self.run("DELETE FROM files WHERE name = ?", request["Key"])

    def list_objects_v2(self, **request):
        self.count("")
        first = max(request["Prefix"], request.get("StartAfter", "") + "\1")
        query = "SELECT name, size FROM files WHERE name >= ? AND name < ? ORDER BY name LIMIT 1001"
        rows = self.run(query, first, request["Prefix"] + "~")
        return {
            "Contents": [{"Key": name, "Size": size} for name, size in rows[:1000]],
            "IsTruncated": len(rows) > 1000,
        }

    list_objects = None


class Database(FakeDatabase):
    """One device has written the same values every three seconds, for the days before `now`."""

    def __init__(self, days, now):
        super().__init__()
        self.first, self.now = now - days * DAY, now

    def answer(self, sql):
        self.statements.clear()
        if "meters" not in sql:
            return []
        if "SHOW TAG VALUES" in sql:
            return [("1",)]
        bounds = {sign: int(parse_time(text).timestamp()) for sign, text in re.findall(r"(>=|<) '([^']+)'", sql)}
        seconds = list_row_times(max(self.first, bounds.get(">=", 0)), min(self.now, bounds.get("<", self.now)))
        if sql.startswith("SELECT count(*)"):
            return [{"rows": len(seconds)}]
        if " GROUP BY " in sql:
            return [dict(enumerate(aggregate(seconds)))]
        return [(format_utc(second), *map(str, VALUES), "1") for second in seconds]


def list_row_times(first, end):
    return range(first + -first % ROW_SECONDS, end, ROW_SECONDS)


def aggregate(seconds):
    if not seconds:
        return (0, *[None] * 35)
    floats = (each for value in VALUES for each in (value * len(seconds), value, value))
    return (len(seconds), format_utc(seconds[0]), format_utc(seconds[-1]), *floats, str(len(seconds)), 1, 1)


def generate(bucket, store, days):
    """Write the indexes that daily backups would have left, and the manifest of the last one. Files with rows are empty."""
    root, start = (), NOW - days * DAY
    for day_end in range(start + DAY, NOW + 1, DAY):
        backup = build_unfinished_backup(bucket, day_end / HOUR, METERS)
        parts = []
        while start + PART_SECONDS <= day_end:
            digest = sha256(str(start).encode()).hexdigest()
            file = f"80/{format_time_key((format_utc(start),))}.{digest[:8]}.csv.gz"
            seen, start = aggregate(list_row_times(start, start + PART_SECONDS)), start + PART_SECONDS
            parts.append(
                Part(
                    file,
                    PART_ROWS,
                    UNKNOWN,
                    1,
                    digest,
                    (format_utc(start),),
                    mark=digest[::-1],
                    seen=seen,
                    read=backup.name,
                )
            )
            store.run("INSERT INTO files VALUES (?, 1, NULL)", backup.path_of_new_file(file))
        closed = periods.close_periods(bucket, backup, 80, [*root, *parts], {})
        root = [part.copy_for_reuse(backup.name) for part in closed]
    backup_files.finish_backup(
        bucket, backup, {80: (replace(Part.without_files(None), devices=1), *closed, Part.without_files(None))}
    )
    return {}


def back_up(bucket, store, days):
    """Make hourly backups that keep three. Return the mean costs of the last three, which also prune."""
    for hour in range(1, 8):
        if hour == 5:
            store.costs.clear()
            began = time.process_time()
        database = Database(days, NOW + hour * HOUR)
        previous = backup_files.read_backup(bucket, backup_files.list_backups(bucket, "orders").backups[0].folder)
        backup = planning._add_reusable_parts(build_unfinished_backup(bucket, database.now / HOUR, METERS), previous)
        with RetryingSession(database.open_session) as session:
            backup = gaps.choose_rows_to_read(session, backup)
        backup_files.mark_as_begun(bucket, backup)
        backup = take.save_planned_backup(database.open_session, bucket, backup, 2, lambda _line: None, sys.exit)
        retention.remove_old_backups(bucket, backup, 3, None, sys.exit)
        assert (backup.row_count, backup.reaches) == (days * DAY // ROW_SECONDS, "")
    return {name: amount / 3 for name, amount in {**store.costs, "CPU": time.process_time() - began}.items()}


def restore(bucket, _store, _days):
    """Go through all parts, as a restore does."""
    backup = backup_files.read_backup(bucket, backup_files.list_backups(bucket, "orders").backups[0].folder)
    parts = history.list_newest_parts_first(bucket, restore_plan.plan_restore(backup, None, None, ()))
    assert sum(each.part.rows for _number, each in parts.walk()) == backup.row_count
    return {}


def main(file, days, action):
    table_csv.ROWS_PER_SLICE = PART_ROWS
    bucket = Bucket(
        "plant", "", {"s3_endpoint": "http://127.0.0.1:9", "s3_access_key": "none", "s3_secret_key": "none"}
    )
    bucket._client = store = Store(file)
    costs = {"generate": generate, "back_up": back_up, "restore": restore}[action](bucket, store, int(days))
    store.database.commit()
    [peak] = re.findall(r"VmHWM:\s+(\d+)", Path("/proc/self/status").read_text())
    print(json.dumps(costs | {"MiB": int(peak) / 1024}))


if __name__ == "__main__":
    main(*sys.argv[1:])
