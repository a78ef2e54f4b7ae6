# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Generated histories of a time series whose backups have indexes on several levels, gaps and budgets. Their laws:

- A backup that is called whole has the rows of its time, as long as it is kept.
- Pruning leaves exactly the files that kept backups need, also after kills.
"""

import itertools
import random
from collections import Counter
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.format import (
    backup_files,
    budget,
    lost_files,
    periods,
    retention,
    table_csv,
)
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.reconnecting_session import RetryingSession
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.restoring import history, restore_plan
from ansible_collections.kaiwudb.kubernetes.plugins.module_utils._backup.saving import gaps, planning, take, worker

from tests.support.backup.factories import (
    HOUR,
    KilledDirectory,
    build_unfinished_backup,
    list_needed_paths,
    read_all_backups,
)
from tests.support.backup.meters import METERS, READ_ROWS, Database, read_saved_rows
from tests.support.failures import Killed

MOVES = {  # with the values of their argument
    "write": (1, 3),
    "write_late": range(100),
    "expire": range(1, 51),
    "delete_everywhere": (2, 3),
    "lose_file": range(100),
    "back_up": (1, 2, 9),
    "kill_backup": range(40),
    "kill_pruning": range(20),
    "verify": (1, 9),
    "hire_workers": (0, 2, 12),
}


@pytest.fixture(autouse=True)
def use_small_numbers(monkeypatch):
    monkeypatch.setattr(table_csv, "ROWS_PER_SLICE", 2)
    monkeypatch.setattr(periods, "PARTS_PER_INDEX", 2)
    monkeypatch.setattr(gaps, "MOST_NEW_PARTS", 12)
    monkeypatch.setattr(budget, "_MOST_CHECKED", 6)
    monkeypatch.setattr(budget, "_MOST_REREAD", 2)


class Plant:
    """One device writes a value every ten minutes."""

    def __init__(self, directory, hours=12):
        self.directory, self.database = directory, Database()
        self.now, self.rows_by_backup, self.last = 0, {}, None
        self.share_count, self.helping_shares, self.rows_by_share = 0, (), Counter()
        self.write(hours)

    def hire_workers(self, count):
        """Every third worker never begins."""
        self.share_count, self.helping_shares = count, [share for share in range(count) if share % 3]

    def write(self, hours):
        self.database.rows |= {
            (second, 1): second for second in range(self.now // 600 * 600, self.now + hours * 3600, 600)
        }
        self.now += hours * 3600

    def write_late(self, percent):
        """Backups run before and after, because a count does not show a late row beside a deleted one."""
        self.back_up(9)
        self.database.rows[self.now * percent // 6000 * 60, 2] = 1
        self.back_up(9)

    def expire(self, percent):
        self.database.rows = dict(sorted(self.database.rows.items())[len(self.database.rows) * percent // 100 :])

    def delete_everywhere(self, every):
        self.database.rows = {
            key: value for number, (key, value) in enumerate(sorted(self.database.rows.items())) if number % every
        }

    def lose_file(self, percent):
        """Lose a file. Then backups run until they have noticed it."""
        self.back_up(1)
        paths = sorted(list_needed_paths(self.directory, self.last))
        self.directory.delete_files([paths[len(paths) * percent // 100]])
        for _turn in range(2 + self.last.summary.parts // 6):
            self.back_up(9)
            if self.last.folder not in self.find_damaged():
                return
        pytest.fail("a whole round has not noticed the loss")

    def make_step(self, directory=None):
        self.now += 1
        backup = planning._add_reusable_parts(
            build_unfinished_backup(self.directory, self.now / HOUR, METERS), self.last
        )
        with RetryingSession(self.database.open_session) as session:
            backup = gaps.choose_rows_to_read(session, backup, lambda _values: self.share_count)
        backup_files.mark_as_begun(self.directory, backup)
        for share in self.helping_shares:
            begun = backup_files.read_backup(self.directory, backup.folder)
            self.rows_by_share[share] += worker.help_with_step(
                self.directory, self.database.open_session, begun, share, 1, print
            )
        self.last = take.save_planned_backup(
            self.database.open_session, directory or self.directory, backup, 1, print, print
        )
        self.rows_by_backup[self.last.name] = dict(self.database.rows)
        return self.last

    def back_up(self, keep):
        for _step in range(30):
            self.make_step()
            retention.remove_old_backups(self.directory, self.last, None if self.last.reaches else keep, None)
            if not self.last.reaches:
                return
        pytest.fail("the backups do not catch up")

    def kill_backup(self, writes):
        with suppress(Killed):
            self.make_step(KilledDirectory(self.directory, writes))

    def kill_pruning(self, writes):
        self.back_up(9)
        with suppress(Killed):
            retention.remove_old_backups(KilledDirectory(self.directory, writes), self.last, 1, None)

    def verify(self, keep):
        self.back_up(keep)
        backup_files.save_verification_result(self.directory, self.last, {"good": True})

    def find_damaged(self):
        return lost_files.find_backups_with_lost_files(
            self.directory, backup_files.list_backups(self.directory).backups
        )

    def assert_whole_backups_have_their_rows(self, may_be_damaged):
        damaged = self.find_damaged() if may_be_damaged else ()
        for backup in read_all_backups(self.directory):
            if backup.finished and not backup.reaches and backup.folder not in damaged:
                assert read_saved_rows(self.directory, backup) == self.rows_by_backup[backup.name]


@pytest.mark.parametrize(
    "seed", [*range(6), *(pytest.param(seed, marks=pytest.mark.thorough) for seed in range(6, 40))]
)
@pytest.mark.subjects("backups")
def test_kept_backups_have_their_rows_and_no_other_file_stays(directory, seed):
    chance = random.Random(seed)
    moves = [(name, chance.choice(MOVES[name])) for name in chance.choices(list(MOVES), k=7)]
    plant = Plant(directory)
    plant.back_up(1)
    has_loss = any(name == "lose_file" for name, *_arguments in moves)
    for name, *arguments in moves:
        getattr(plant, name)(*arguments)
    plant.assert_whole_backups_have_their_rows(has_loss)
    plant.back_up(1)
    plant.assert_whole_backups_have_their_rows(has_loss)
    if not has_loss:  # what a lost index has listed cannot be found any more
        needed = set().union(*(list_needed_paths(directory, backup) for backup in read_all_backups(directory)))
        assert {path for path in directory.list_files() if path.endswith(".gz")} == needed


def test_first_backup_saves_the_newest_values_first_and_counts_only_when_it_has_all(directory):
    plant = Plant(directory)
    first = plant.make_step()
    saved = read_saved_rows(directory, first)
    assert 19 <= len(saved) <= 30
    assert sorted(saved) == sorted(plant.database.rows)[-len(saved) :]
    assert list(first.catalogue.left_out) == [f"rows of plant.meters before {first.reaches}"]
    assert backup_files.find_newest_backup_of_whole_databases([first.summary]) is None
    second = plant.make_step()
    assert "" < second.reaches < first.reaches
    assert retention.remove_old_backups(directory, second, None, None) == [first.name]


def test_backup_that_lacks_old_values_replaces_no_whole_one(directory):
    plant = Plant(directory)
    plant.back_up(1)
    whole = plant.last
    plant.write(24)
    assert plant.make_step().reaches
    assert whole.name not in retention.remove_old_backups(directory, plant.last, 1, None)


def test_unchanged_indexes_are_not_written_again_and_each_has_its_turn(directory):
    plant = Plant(directory, hours=24)
    plant.back_up(1)
    plant.back_up(1)
    assert max(part.level for part in plant.last.parts[80]) > 2
    assert len(plant.last.parts[80]) < plant.last.summary.parts / 3
    assert plant.make_step().size_of_new_files == 0
    plant.database.rows[1200, 1] = -1  # no count shows this
    turns = next(turn for turn in itertools.count() if turn > 99 or plant.make_step().size_of_new_files)
    assert turns <= plant.last.summary.parts / 6 + 1
    assert read_saved_rows(directory, plant.last) == plant.database.rows


def test_old_rows_are_read_again_within_the_budget(directory):
    plant = Plant(directory)
    plant.back_up(1)
    plant.now += 15 * 86400
    plant.database.statements = []
    plant.make_step()
    assert plant.database.count_statements(READ_ROWS) <= 2 + 2  # and the newest rows, in two windows


def test_round_is_described_only_if_a_backup_cannot_check_everything(directory, monkeypatch):
    monkeypatch.undo()
    summary = replace(build_unfinished_backup(directory, 2, METERS).summary, follows="19700101T010000Z-0000")
    assert budget.describe_round(replace(summary, parts=2000)) == ""
    assert "in 5 days, and read all old rows again in 97 days" in budget.describe_round(replace(summary, parts=233_280))


def test_parts_keep_their_numbers_if_an_index_is_lost(directory):
    plant = Plant(directory)
    plant.back_up(1)
    parts = history.list_newest_parts_first(directory, restore_plan.plan_restore(plant.last, None, None, ()))
    whole = dict(parts.walk())
    assert list(whole) == list(range(parts.count))
    assert [each.end for each in whole.values()] == sorted((each.end for each in whole.values()), reverse=True)
    assert dict(parts.walk(range(7, 20))) == {number: whole[number] for number in range(7, 20)}
    assert parts.count_rows(range(7, 20)) == sum(whole[number].part.rows for number in range(7, 20))
    assert parts.find_newest_end(range(7, parts.count)) == whole[7].end
    index = [part for part in plant.last.parts[80] if part.period][-1]
    Path(directory.url, plant.last.path_of_data_file(index)).unlink()
    damaged = dict(parts.walk())
    assert sum(damaged[number] != whole[number] for number in whole) == index.part_count
    assert sum(each.part.rows for each in damaged.values()) == parts.rows


def test_workers_read_equal_shares_which_the_first_one_does_not_read_again(directory):
    plant = Plant(directory, hours=16)
    plant.share_count, plant.helping_shares = 4, (1, 2, 3)
    plant.back_up(1)
    plant.assert_whole_backups_have_their_rows(may_be_damaged=False)
    reads = [statement for statement in plant.database.statements if statement.startswith(READ_ROWS)]
    assert len(reads) <= 1.2 * plant.last.summary.parts
    assert all(0.2 <= rows / plant.last.row_count <= 0.3 for rows in plant.rows_by_share.values())
