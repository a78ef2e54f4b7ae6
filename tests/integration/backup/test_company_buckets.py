# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Generated histories of a bucket with rules. Their laws:

- Every backup that is shown as good can be restored.
- The next backup heals the chain, or fails with the file and the remedy. Then the one after it succeeds.
- A backup does not fail because old ones cannot be deleted.
"""

import itertools
import os
from contextlib import suppress

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import backup_files, lost_files
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.options import BackupOptions
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import run
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.storage.destination import open_destination
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._common.errors import TaskError
from hypothesis import HealthCheck, example, given, seed, settings
from hypothesis import strategies as st

from tests.support.backup.company_bucket import ARCHIVE_CLASSES, CompanyBucket
from tests.support.failures import Killed

pytestmark = [pytest.mark.subjects("buckets", "backups"), pytest.mark.part("local"), pytest.mark.needs("versitygw")]

RULES = st.sets(st.sampled_from(("no delete", "no overwrite", "cut listings")))
KEEP = st.sampled_from((None, 1, 2))
# Which files a rule of the bucket takes: the oldest percent, and only data files if it has a minimum size.
OLD_FILES = st.sampled_from((20, 50, 100)), st.sampled_from(("", ".csv.gz"))
MOVES = st.one_of(
    st.tuples(st.just("back_up"), KEEP),
    st.tuples(st.just("kill_backup"), st.integers(1, 8)),
    st.tuples(st.just("verify")),
    st.tuples(st.just("change_class"), *OLD_FILES, st.sampled_from((*ARCHIVE_CLASSES, "STANDARD_IA", "GLACIER_IR"))),
    st.tuples(st.just("expire"), *OLD_FILES),
)
_numbers = itertools.count(1)


class History:
    def __init__(self, side, bucket, options):
        self.side, self.bucket, self.options = side, bucket, options
        self.database = f"bucket{next(_numbers)}"
        self.rows = {}  # by the folder of a backup
        side.create_database(self.database, "t", rows=70)

    def read_rows(self, database):
        return self.side.run(f"SELECT * FROM {database}.t ORDER BY id")

    def run_backup(self, keep=None, writes_until_kill=0):
        number = next(_numbers)
        self.side.run(f"INSERT INTO {self.database}.t VALUES ({1000 + number}, 'new')")
        place, writes = open_destination(self.options), itertools.count(1)
        write_file = place.write_file

        def write_or_die(name, content):
            write_file(name, content)
            if name.endswith("/begun.json"):
                self.rows[name.rpartition("/")[0]] = self.read_rows(self.database)
            if 0 < writes_until_kill <= next(writes):
                raise Killed

        place.write_file = write_or_die
        wanted = BackupOptions(name="orders", namespace="shop", databases=[self.database], key="k" * 20, keep=keep)
        return run.make_backup(place, self.side.session, wanted, print).backup

    def back_up(self, keep):
        try:
            backup = self.run_backup(keep)
        except TaskError as error:
            assert ".csv.gz" in error.msg
            assert "Exempt the backups" in error.msg or "Let nothing but" in error.msg
            backup = self.run_backup(keep)
        assert backup.folder in [good.folder for good in self.list_good_backups()]

    def kill_backup(self, writes):
        with suppress(Killed, TaskError):
            self.run_backup(1, writes)

    def verify(self):
        place = open_destination(self.options)
        for backup in self.list_good_backups()[:1]:
            backup_files.save_verification_result(place, backup, {"good": True})
            assert [
                each.verified for each in backup_files.list_backups(place).backups if each.folder == backup.folder
            ] == [{"good": True}]

    def list_old_files(self, percent, ending):
        names = list(self.bucket.files)
        return [name for name in names[: len(names) * percent // 100] if name.endswith(ending)]

    def change_class(self, percent, ending, storage_class):
        self.bucket.classes |= dict.fromkeys(self.list_old_files(percent, ending), storage_class)

    def expire(self, percent, ending):
        for name in self.list_old_files(percent, ending):
            self.bucket.expire(name)

    def list_good_backups(self):
        place = open_destination(self.options)
        listed = backup_files.list_backups(place).backups
        damaged = lost_files.find_backups_with_lost_files(place, listed)
        return [
            backup_files.read_backup(place, each.folder)
            for each in listed
            if each.finished and each.folder not in damaged
        ]

    def assert_good_backups_come_back(self):
        for backup in self.list_good_backups():
            copy = f"copy{next(_numbers)}"
            self.side.restore(open_destination(self.options), backup, databases={self.database: copy})
            assert self.read_rows(copy) == self.rows[backup.folder]
            self.side.run(f"DROP DATABASE {copy} CASCADE")


@seed(int(os.environ.get("KAIWUDB_SEED", "1")))
@settings(
    max_examples=int(os.environ.get("KAIWUDB_BUCKET_HISTORIES", "12")),
    deadline=None,
    database=None,
    suppress_health_check=list(HealthCheck),
)
@given(rules=RULES, moves=st.lists(MOVES, min_size=4, max_size=7))
@example(rules=set(), moves=[("change_class", 100, ".csv.gz", "GLACIER")])
@example(rules=set(), moves=[("change_class", 100, "", "Archive")])
@example(rules={"no delete", "cut listings"}, moves=[("back_up", 1), ("back_up", None)])
@example(rules={"no overwrite"}, moves=[("verify",), ("kill_backup", 3), ("kill_backup", 4)])
@example(rules=set(), moves=[("kill_backup", 5), ("expire", 100, ".csv.gz")])
def test_what_is_shown_as_good_comes_back(alone, rules, moves):
    bucket = CompanyBucket(rules)
    with bucket.served() as options:
        history = History(alone, bucket, options)
        history.back_up(None)
        for name, *arguments in moves:
            getattr(history, name)(*arguments)
        history.assert_good_backups_come_back()
        history.back_up(1)
        history.assert_good_backups_come_back()
    alone.run(f"DROP DATABASE {history.database} CASCADE")
