# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Lines of the log of KWDB's time series engine, as the real one writes them, and the scripts that read them."""

import subprocess
import tempfile
from datetime import datetime, timezone
from pathlib import Path

_TIMES = "ts[-9223372036854775808 ~ 9223372036854775807]"
_RECOVERY_LINE = {"3.2.1": 2280, "3.2.2": 2337}


class SeriesLog:
    """The log of one node. `now` returns the Unix time for the next line."""

    def __init__(self, now):
        self.now, self.lines = now, []

    def add(self, place, text, level="I"):
        moment = datetime.fromtimestamp(self.now(), timezone.utc)
        self.lines.append(f"{level}{moment:%y%m}{moment.day:2} {moment:%H:%M:%S.%f} 11804 {place} {text}\n")
        return self

    def creates_store(self):
        return self.add("sys_utils.cpp:110", "Make directory [/kaiwudb/data/tsdb/schema] succeeded")

    def starts(self, release="3.2.2", tables_with_deleted_devices=()):
        self.add(f"ts_engine.cpp:{_RECOVERY_LINE[release]}", "Recover start.")
        for table in tables_with_deleted_devices:
            self.add("ts_vgroup.cpp:1856", f"getEntityIdByPTag failed, table id[{table}]")
        return self.add("ts_engine.cpp:2445", "Recover success.")

    def gets_wal_level(self, level):
        return self.checkpoints().add("ts_engine.cpp:2407", f"update wal level to {level}")

    def closes(self):
        return self.add("db.cpp:1289", "TSClose").checkpoints()

    def begins_checkpoint(self):
        return self.add("ts_engine.cpp:1427", "WAL Checkpoint Start.")

    def ends_checkpoint(self):
        return self.add("ts_engine.cpp:1429", "WAL Checkpoint Complete.")

    def checkpoints(self):
        return self.begins_checkpoint().ends_checkpoint()

    def sends(self, hashes="0 ~ 399", table=78):
        text = f"CreateSnapshotForRead [{table}] version[1] range hash[{hashes}], {_TIMES} need imgrating rows[1260]."
        return self.add("ts_engine.cpp:2554", text)

    def gives_up(self, hashes="0 ~ 399", table=78):
        return self.add("ts_table_v2_impl.cpp:580", f"DeleteTotalRange begin. table[{table}] hash[{hashes}].")

    def receives(self, hashes="0 ~ 399", table=78, *, fails=False):
        self.add("ts_engine.cpp:2594", f"CreateSnapshotForWrite [{table}] succeeded. range hash[{hashes}], {_TIMES}.")
        self.gives_up(hashes, table)
        text = f"WriteSnapshotSuccess [1] table[{table}] range hash[{hashes}], {_TIMES} row count[1260]."
        self.add("ts_engine.cpp:2788", text)
        if fails:
            self.add("ts_batch_data_worker.cpp:675", f"WriteBatchData failed, table_id[{table}], entity_id[3]", "E")
        return self

    def run_script(self, script):
        """Return what a script prints in a pod whose store has this log, or none if it has no lines."""
        with tempfile.TemporaryDirectory() as store:
            if self.lines:
                Path(store, "logs").mkdir()
                Path(store, "logs/TsEngine.db-0.root.2027-01-03T01_33_46Z.log").write_text("".join(self.lines), "utf-8")
            done = subprocess.run(["sh", "-c", script, "sh", store], capture_output=True, text=True, check=False)
        return done.stdout.strip()
