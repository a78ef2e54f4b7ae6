# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""Every operation after every other, on one node of 3.2.1 and 3.2.2. KAIWUDB_SEED chooses the walk and the contents.

Clients write before each move. After it, all tables are compared with a ledger of the acknowledged statements. The
ledger gives something up only where a run has announced that. The walk goes on after a difference, and fails at its end.
"""

import os
import re
import subprocess
import time
from contextlib import suppress
from copy import deepcopy
from pathlib import Path

import psycopg
import pytest

from tests.e2e.pairs.contents import Contents
from tests.e2e.pairs.ledger import Ledger, Table, read_tables
from tests.e2e.pairs.walk import find_first_change_of_release, find_short_walk
from tests.lab.runner.database import list_pair
from tests.support.kind.kindlab import until
from tests.support.kind.plant import NAME, Plant

SEED = int(os.environ.get("KAIWUDB_SEED", "12"))
OLD, NEW = list_pair()
DATABASES = ("series", "relational")
# Numbers of tables, by prefix. Migrations have their own, so that a file still fits when it is due again.
BY_HAND = {"series.by_hand": 3, "relational.by_hand": 1}
MIGRATED = {"series.migrated": 1, "relational.migrated": 1}

pytestmark = [
    pytest.mark.thorough,
    pytest.mark.subjects("snapshots", "migrations", "rebuilds"),
    pytest.mark.part("pairs"),
    pytest.mark.needs("real", "pair"),
]


def test_no_move_after_another_changes_what_its_run_has_not_announced(place):
    user = User(place, find_short_walk(SEED))
    user.create_cluster()
    while user.coming_moves:
        user.make_next_move()
    assert not user.faults, "\n".join([f"KAIWUDB_SEED={SEED}", *user.faults])


class User:
    """Somebody who runs the playbooks, reads what they print, and keeps the ledger."""

    def __init__(self, place, walk):
        self.migrations = place.home / "migrations"
        unused = dict.fromkeys(("outside", "outside_port", "outside_hosts", "databases", "users", "grants"))
        self.plant = Plant(place, **unused, single_node=True, security="insecure", service_type="NodePort")
        self.plant.options |= {"image": OLD, "waive": ["ranges_steady"], "backup_keep": 1}
        self.contents = Contents(SEED)
        self.past_moves = ["deploy"]
        self.coming_moves = walk
        self.ledger = Ledger()
        self.snapshot = None  # the ledger at the last upgrade
        self.backups = {}  # the ledger at each backup, by its folder, the newest last
        self.files = {}  # the changes of each migration, by its version
        self.faults = []

    def create_cluster(self):
        self.migrations.mkdir()
        self.play("deploy")
        self.run_sql("CREATE TS DATABASE series", "CREATE DATABASE relational")
        for prefix, table_count in (BY_HAND | MIGRATED).items():
            self.make_changes([self.contents.draw_table(f"{prefix}{number}") for number in range(table_count)])

    def make_next_move(self):
        began = time.monotonic()
        self.past_moves.append(self.coming_moves.pop(0))
        spare_tables = {name for name, table in self.ledger.tables.items() if table.is_spare}
        self.make_changes(self.contents.draw_writes(self.ledger.tables))
        getattr(self, self.past_moves[-1])()
        found = self.read_tables()
        for difference in self.ledger.list_differences(found):
            self.report(difference)
        self.ledger.continue_from(found)
        self.drop_tables(spare_tables & found.keys())  # they have seen one move, and would slow down all others
        print(f"{self.describe_move()} took {time.monotonic() - began:.0f} s; {len(self.coming_moves)} to come")

    # ---- the moves

    def change_schema(self):
        for prefix, table_count in BY_HAND.items():
            self.make_changes(self.contents.draw_changes(self.ledger.tables, prefix, 3 * table_count))

    def migrate(self):
        """Add a file. Afterwards each statement of each file must have taken effect exactly once."""
        lacking = {version: self.enter_lacking_changes(changes) for version, changes in self.files.items()}
        self.enter_lacking_changes(self.write_migration())
        while (run := self.try_to_play("migrate", migrations=str(self.migrations), migrations_baseline="0")).returncode:
            repair = re.search(r"UPDATE \S+ SET finished_at = .*? WHERE version = '(\d+)'", run.stdout)
            if "migration_incomplete" not in run.stdout or not repair or int(repair[1]) not in lacking:
                self.report(f"migrate has failed: {run.stdout}")
                self.give_up_migrations()
                return
            self.run_sql(*(change.sql for change in lacking.pop(int(repair[1]))), repair[0])

    def back_up(self):
        output = self.play("backup")
        assert self.enter_new_backups(output)

    def restore(self):
        """Restore one of the last two backups beside the live databases."""
        folder = self.contents.chance.choice(list(self.backups)[-2:])
        suffix = f"_copy{len(self.past_moves)}"
        copies = {database: database + suffix for database in DATABASES}
        self.play("restore", restore_cluster=folder.parent.name, restore_backup=folder.name, restore_databases=copies)
        for name, table in self.backups[folder].tables.items():
            if name.partition(".")[0] in copies:
                copy = Table(table.columns, table.retention, table.rows, is_spare=True)
                self.ledger.tables[name.replace(".", f"{suffix}.")] = copy

    def lose_and_rebuild(self):
        """Rebuild from the newest backup: with the old release if the walk will upgrade it, or else with the new one."""
        folder = list(self.backups)[-1]
        self.plant.lose_everything()
        self.plant.options["image"] = OLD if find_first_change_of_release(self.coming_moves) == "upgrade" else NEW
        output = self.play("rebuild", restore_cluster=folder.parent.name)
        if f"rebuilt from backup {folder.parent.name}/{folder.name}" in output:
            self.ledger = deepcopy(self.backups[folder])

    def upgrade(self):
        self.plant.options["image"] = NEW
        self.play("upgrade", upgrade_snapshot=True)
        self.snapshot = deepcopy(self.ledger)

    def roll_back(self):
        self.plant.options["image"] = OLD
        run = self.try_to_play("upgrade", confirm=NAME)
        output = run.stdout
        if run.returncode:
            self.report(f"the rollback has failed: {output}")
            output += self.play("upgrade", confirm=NAME, waive=["ranges_steady", "rollback_backup"])
        assert self.enter_new_backups(output)
        if "go: relational tables" in output:
            self.ledger.return_relational_tables_to(self.snapshot)
        if "Dropped tables and deleted rows come back" in output:
            self.ledger.accept_what_came_back(self.snapshot, self.read_tables())

    def stop_and_start(self):
        self.play("stop", "kaiwudb.kubernetes.start")

    # ---- migrations and backups

    def write_migration(self):
        """Write a file that changes time series, relational tables or both, and return its changes."""
        series, relational = (self.contents.draw_changes(self.ledger.tables, prefix, 2) for prefix in MIGRATED)
        changes = self.contents.chance.choice([series, series + relational, relational + series, relational])
        version = len(self.past_moves)
        self.files[version] = changes
        text = "".join(f"{change.sql};\n" for change in changes)
        print(f"V{version}:\n{text}")
        (self.migrations / f"V{version}__change.sql").write_text(text, encoding="utf-8")
        return changes

    def enter_lacking_changes(self, changes):
        """Apply to the ledger those changes of a file whose effects it lacks, and return them."""
        lacking = [change for change in changes if change not in self.ledger.applied]
        for change in lacking:
            change.apply(self.ledger.tables)
        self.ledger.applied.update(lacking)
        return lacking

    def give_up_migrations(self):
        self.run_sql("DELETE FROM kaiwudb_migrations WHERE finished_at IS NULL")
        self.files.clear()
        for file in self.migrations.iterdir():
            file.unlink()

    def enter_new_backups(self, output):
        """Remember the ledger for each new backup, and return their folders. Forget the pruned ones."""
        manifests = Path(self.plant.options["backup_location"]).glob("*/*/manifest.json")
        folders = [file.parent for file in sorted(manifests, key=os.path.getmtime)]
        for folder in self.backups.keys() - folders:
            del self.backups[folder]
            if f"deleted backup {folder.parent.name}/{folder.name}" not in output:
                self.report(f"backup {folder.name} is gone")
        new = {folder: deepcopy(self.ledger) for folder in folders if folder not in self.backups}
        self.backups |= new
        return list(new)

    # ---- playbooks and SQL

    def try_to_play(self, playbook, *words, **options):
        """Return the result of one ansible-playbook, with its output in one line."""
        run = subprocess.run(
            ["ansible-playbook", *self.plant.list_arguments(playbook, options), *words],
            env=self.plant.place.environment(), cwd=self.plant.place.home, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=1200, check=False,
        )  # fmt: skip
        print(run.stdout)
        run.stdout = " ".join(run.stdout.split()).replace('\\"', '"')  # Ansible prints a failure as JSON
        return run

    def play(self, playbook, *words, **options):
        run = self.try_to_play(playbook, *words, **options)
        assert run.returncode == 0, "\n".join([*self.faults, f"{self.describe_move()}: {run.stdout}"])
        return run.stdout

    def connect(self):
        port = self.plant.place.get("service", f"{NAME}-public")["spec"]["ports"][0]["nodePort"]
        url = f"postgresql://root@{self.plant.host}:{port}/defaultdb"

        def try_to_connect():
            with suppress(psycopg.OperationalError):
                return psycopg.connect(url, autocommit=True, prepare_threshold=None, connect_timeout=10)

        return until("the Service leads to the database", try_to_connect)

    def run_sql(self, *statements):
        with self.connect() as connection:
            for statement in statements:
                print(f"{statement};")
                connection.execute(statement)

    def make_changes(self, changes):
        self.run_sql(*(change.sql for change in changes))
        for change in changes:
            change.apply(self.ledger.tables)

    def read_tables(self):
        assert self.plant.place.images(NAME) == [self.plant.options["image"]]
        with self.connect() as connection:
            return read_tables(connection)

    def drop_tables(self, names):
        statements = set()
        for name in names:
            database = name.partition(".")[0]
            statements.add(f"DROP TABLE {name}" if database in DATABASES else f"DROP DATABASE {database} CASCADE")
            del self.ledger.tables[name]
        self.run_sql(*sorted(statements))

    def describe_move(self):
        return f"move {len(self.past_moves) - 1} ({', then '.join(self.past_moves[-2:])})"

    def report(self, fault):
        self.faults.append(f"{self.describe_move()}: {fault}")
        print(f"FAULT in {self.faults[-1]}")
